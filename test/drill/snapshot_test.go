// SPDX-License-Identifier: Apache-2.0

package drill

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/tools/lab"
)

// The number of keys and the revision in a snapshot from newSnapshot, unless its prepare function writes.
const (
	snapshotKeys     = 304 // the drill needs more than three pages to read them
	snapshotRevision = 309
)

// must fails the test immediately if any of the errors is not nil.
func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// prepareFunc changes a member before its snapshot is taken.
type prepareFunc func(ctx context.Context, l *lab.Lab, client *clientv3.Client) error

// newSnapshot starts a member, writes keys, calls prepare if it is not nil, and returns a
// snapshot. Some keys are overwritten or deleted, some revisions are compacted, and the first key is
// the smallest possible one.
func newSnapshot(t *testing.T, version string, prepare prepareFunc) []byte {
	t.Helper()
	ctx := t.Context()
	l, err := lab.Start(ctx, lab.Options{Members: 1, TLS: lab.Plain, Version: version})
	must(t, err)
	defer l.Close()
	client, err := l.Client()
	must(t, err)

	ops := []clientv3.Op{clientv3.OpPut("\x00", "k8s\x00 a secret")}
	for i := range snapshotKeys + 1 {
		ops = append(ops, clientv3.OpPut(fmt.Sprintf("/registry/pods/default/pod-%04d", i+1), "k8s\x00 a secret"))
	}
	ops = append(ops, clientv3.OpPut("/registry/pods/default/pod-0001", "again"),
		clientv3.OpDelete("/registry/pods/default/pod-0002", clientv3.WithRange("/registry/pods/default/pod-0004")))

	for _, op := range ops {
		_, err := client.Do(ctx, op)
		must(t, err)
	}
	_, err = client.Compact(ctx, 100)
	must(t, err)

	if prepare != nil {
		must(t, prepare(ctx, l, client))
	}

	name := filepath.Join(t.TempDir(), "etcd.db")
	must(t, l.Snapshot(ctx, name))
	snapshot, err := os.ReadFile(name)
	must(t, err)
	return snapshot
}

// raiseAlarms raises the given alarms, each for a different member ID.
func raiseAlarms(ctx context.Context, client *clientv3.Client, alarms ...etcdserverpb.AlarmType) error {
	maintenance := etcdserverpb.NewMaintenanceClient(client.ActiveConnection())

	var id uint64
	for _, alarm := range alarms {
		id++
		request := &etcdserverpb.AlarmRequest{Action: etcdserverpb.AlarmRequest_ACTIVATE, MemberID: id, Alarm: alarm}
		if _, err := maintenance.Alarm(ctx, request); err != nil {
			return err
		}
	}
	return nil
}
