// SPDX-License-Identifier: Apache-2.0

// Package drilltest takes snapshots of real members for the tests of the drill.
package drilltest

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/test/lab"
)

// Contents of a snapshot.
const (
	Keys     = 304 // more than three pages of the drill's requests
	Revision = 309
)

// Must ends the test on any error.
func Must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// Snapshot starts a member, writes keys, calls more, and returns the file name of a snapshot.
// Some keys were changed or deleted, some revisions are compacted, and the first key is the
// smallest possible one.
func Snapshot(t *testing.T, version string, more func(ctx context.Context, l *lab.Lab, client *clientv3.Client) error) string {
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
	if more != nil {
		Must(t, more(ctx, l, client))
	}
	name := filepath.Join(t.TempDir(), "etcd.db")
	Must(t, l.Snapshot(ctx, name))
	return name
}

// Raise raises alarms, each for another member ID.
func Raise(ctx context.Context, client *clientv3.Client, alarms ...etcdserverpb.AlarmType) error {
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
