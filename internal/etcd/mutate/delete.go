// SPDX-License-Identifier: Apache-2.0

package mutate

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/internal/etcd"
)

// Delete deletes those keys that have not changed since they were read (ModRevision). It uses one
// transaction, which deletes all keys or none and returns those that have changed; then it tries
// again without them. One transaction with a nested one per key would be simpler, but takes etcd
// three times as long. The limit of keys is that of operations in a transaction (--max-txn-ops, 128
// by default).
//
// deleted[i] says whether this call deleted keys[i], and revision is that of the last delete, 0 if
// there was none. Both are also valid after an error, except for the keys of a transaction whose
// answer was lost.
//
// With the alarm NOSPACE etcd accepts transactions that only delete. But 3.4 before 3.4.20 and 3.5
// before 3.5.7 refuse every transaction with etcd.ErrNoSpace if the member's own database is larger
// than the quota (#13429). They accept a plain delete, but that could delete a key that was written a
// moment ago. Use a member whose database is smaller than its quota, such as after a
// defragmentation.
func (m *Client) Delete(ctx context.Context, url string, keys []etcd.KeyValue) (deleted []bool, revision int64, err error) {
	deleted = make([]bool, len(keys))
	todo := make([]int, len(keys))
	for i, k := range keys {
		if len(k.Key) == 0 || k.ModRevision <= 0 {
			return deleted, 0, fmt.Errorf("delete: invalid key %.100q with revision %d", k.Key, k.ModRevision)
		}
		todo[i] = i
	}
	for len(todo) > 0 {
		r, err := m.deleteUnchanged(ctx, url, keys, todo)
		if err != nil {
			return deleted, revision, err
		}
		if len(r.GetResponses()) != len(todo) {
			return deleted, revision, fmt.Errorf("delete: got %d responses for %d operations", len(r.GetResponses()), len(todo))
		}
		var unchanged []int
		for i, answer := range r.GetResponses() {
			kvs := answer.GetResponseRange().GetKvs()
			switch {
			case r.GetSucceeded():
				deleted[todo[i]] = answer.GetResponseDeleteRange().GetDeleted() > 0
				revision = max(revision, r.GetHeader().GetRevision())
			case len(kvs) == 1 && kvs[0].GetModRevision() == keys[todo[i]].ModRevision:
				unchanged = append(unchanged, todo[i])
			}
		}
		if len(unchanged) == len(todo) { // it would never end
			return deleted, revision, errors.New("delete: the member refuses to delete keys that have not changed")
		}
		todo = unchanged
	}
	return deleted, revision, nil
}

// deleteUnchanged deletes the keys with these indexes if none has changed, else it reads them.
func (m *Client) deleteUnchanged(ctx context.Context, url string, keys []etcd.KeyValue, indexes []int) (r *pb.TxnResponse, err error) {
	var unchanged []clientv3.Cmp
	var deletes, reads []clientv3.Op
	for _, i := range indexes {
		key := string(keys[i].Key)
		unchanged = append(unchanged, clientv3.Compare(clientv3.ModRevision(key), "=", keys[i].ModRevision))
		deletes = append(deletes, clientv3.OpDelete(key))
		reads = append(reads, clientv3.OpGet(key, clientv3.WithKeysOnly()))
	}

	err = m.send(ctx, url, 0, "Txn", func(ctx context.Context, client *clientv3.Client) error {
		answer, err := client.Txn(ctx).If(unchanged...).Then(deletes...).Else(reads...).Commit()
		r = (*pb.TxnResponse)(answer)
		return err
	})
	return r, err
}
