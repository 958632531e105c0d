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

// Delete deletes the keys whose ModRevision has not changed since they were read. The number of keys must
// not exceed etcd's limit on operations in a transaction (--max-txn-ops, 128 by default).
//
// Delete sends one transaction that either deletes all the keys or reports which keys have changed. In the
// second case, it retries without the changed keys. A nested transaction per key would be simpler but takes
// etcd three times as long.
//
// deleted[i] reports whether this call deleted keys[i]. revision is the revision of the last delete, or 0
// if nothing was deleted. Both results are valid even after an error, but they do not reflect a transaction
// whose response was lost.
//
// etcd accepts delete-only transactions while the NOSPACE alarm is active. However, 3.4 before 3.4.20 and
// 3.5 before 3.5.7 reject every transaction with etcd.ErrNoSpace if the member's own database exceeds the
// quota (#13429). These versions accept an unconditional delete, which is not used because it could remove
// a key that was just written. Use a member whose database is within its quota, such as a freshly
// defragmented member.
func (c *Client) Delete(
	ctx context.Context, url string, keys []etcd.KeyValue,
) (deleted []bool, revision int64, err error) {
	deleted = make([]bool, len(keys))
	pending := make([]int, len(keys)) // indexes into keys
	for i, k := range keys {
		if len(k.Key) == 0 || k.ModRevision <= 0 {
			return deleted, 0, fmt.Errorf("delete: invalid key %.100q with revision %d", k.Key, k.ModRevision)
		}
		pending[i] = i
	}

	for len(pending) > 0 {
		r, err := c.deleteUnchanged(ctx, url, keys, pending)
		if err != nil {
			return deleted, revision, err
		}
		if len(r.GetResponses()) != len(pending) {
			return deleted, revision, fmt.Errorf("delete: got %d responses for %d operations",
				len(r.GetResponses()), len(pending))
		}

		// A successful transaction returns the results of the deletes. A failed transaction returns each
		// key's current revision, which shows whether to retry that key.
		var unchanged []int
		for i, response := range r.GetResponses() {
			index := pending[i]
			current := response.GetResponseRange().GetKvs()
			isUnchanged := len(current) == 1 && current[0].GetModRevision() == keys[index].ModRevision
			switch {
			case r.GetSucceeded():
				deleted[index] = response.GetResponseDeleteRange().GetDeleted() > 0
				revision = max(revision, r.GetHeader().GetRevision())
			case isUnchanged:
				unchanged = append(unchanged, index)
			}
		}

		if len(unchanged) == len(pending) { // retrying would loop forever
			return deleted, revision, errors.New("delete: the member refuses to delete keys that have not changed")
		}
		pending = unchanged
	}
	return deleted, revision, nil
}

// deleteUnchanged deletes the keys at the given indexes if none of them has changed. Otherwise, it reads
// their current revisions.
func (c *Client) deleteUnchanged(
	ctx context.Context, url string, keys []etcd.KeyValue, indexes []int,
) (r *pb.TxnResponse, err error) {
	var unchanged []clientv3.Cmp
	var deletes, reads []clientv3.Op
	for _, i := range indexes {
		key := string(keys[i].Key)
		unchanged = append(unchanged, clientv3.Compare(clientv3.ModRevision(key), "=", keys[i].ModRevision))
		deletes = append(deletes, clientv3.OpDelete(key))
		reads = append(reads, clientv3.OpGet(key, clientv3.WithKeysOnly()))
	}

	err = c.send(ctx, url, anyMember, "Txn", func(ctx context.Context, client *clientv3.Client) error {
		response, err := client.Txn(ctx).If(unchanged...).Then(deletes...).Else(reads...).Commit()
		r = (*pb.TxnResponse)(response)
		return err
	})
	return r, err
}
