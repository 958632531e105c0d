// SPDX-License-Identifier: Apache-2.0

// Package drilltest creates snapshots of real etcd members for the restore drill's tests.
package drilltest

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/tools/lab"
)

// The number of keys and the revision in a snapshot from Snapshot, unless its prepare function writes.
const (
	Keys     = 304 // the drill needs more than three pages to read them
	Revision = 309
)

// Must fails the test immediately if any of the errors is not nil.
func Must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// PrepareFunc changes a member before its snapshot is taken.
type PrepareFunc func(ctx context.Context, l *lab.Lab, client *clientv3.Client) error

// Snapshot starts a member, writes keys, calls prepare if it is not nil, and returns the path of a
// snapshot. Some keys are overwritten or deleted, some revisions are compacted, and the first key is
// the smallest possible one.
func Snapshot(t *testing.T, version string, prepare PrepareFunc) string {
	t.Helper()
	ctx := t.Context()
	l, err := lab.Start(ctx, lab.Options{Members: 1, TLS: lab.Plain, Version: version})
	Must(t, err)
	defer l.Close()
	client, err := l.Client()
	Must(t, err)

	ops := []clientv3.Op{clientv3.OpPut("\x00", "k8s\x00 a secret")}
	for i := range Keys + 1 {
		ops = append(ops, clientv3.OpPut(fmt.Sprintf("/registry/pods/default/pod-%04d", i+1), "k8s\x00 a secret"))
	}
	ops = append(ops, clientv3.OpPut("/registry/pods/default/pod-0001", "again"),
		clientv3.OpDelete("/registry/pods/default/pod-0002", clientv3.WithRange("/registry/pods/default/pod-0004")))

	for _, op := range ops {
		_, err := client.Do(ctx, op)
		Must(t, err)
	}
	_, err = client.Compact(ctx, 100)
	Must(t, err)

	if prepare != nil {
		Must(t, prepare(ctx, l, client))
	}

	name := filepath.Join(t.TempDir(), "etcd.db")
	Must(t, l.Snapshot(ctx, name))
	return name
}

// RaiseAlarms raises the given alarms, each for a different member ID.
func RaiseAlarms(ctx context.Context, client *clientv3.Client, alarms ...etcdserverpb.AlarmType) error {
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
