// SPDX-License-Identifier: Apache-2.0

package drill

import (
	"bytes"
	"compress/gzip"
	"context"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/etcdbin"
)

// TestSnapshots restores snapshots from each etcd version, from a cluster with authentication, and from a
// cluster with a lease that is about to expire.
func TestSnapshots(t *testing.T) {
	enableAuth := func(ctx context.Context, l *lab.Lab, _ *clientv3.Client) error {
		return l.EnableAuth(ctx, "a password")
	}
	attachShortLease := func(ctx context.Context, _ *lab.Lab, client *clientv3.Client) error {
		lease, err := client.Grant(ctx, 1)
		must(t, err)
		_, err = client.KeepAlive(ctx, lease.ID) // the lease must not expire before the snapshot is taken
		must(t, err)

		_, err = client.Put(ctx, "/registry/pods/default/pod-0001", "", clientv3.WithLease(lease.ID))
		return err
	}

	type testCase struct {
		version string
		prepare prepareFunc // may change the revision
	}
	tests := map[string]testCase{
		"auth":  {version: lab.DefaultVersion, prepare: enableAuth},
		"lease": {version: lab.DefaultVersion, prepare: attachShortLease},
	}
	for _, version := range etcdbin.Versions() {
		tests[version] = testCase{version: version}
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			snapshot := newSnapshot(t, test.version, test.prepare)

			result, _ := newTestDir(t).with(t, "etcd.db", snapshot).run(t, exitSuccess)
			if !result.Success || result.Keys != snapshotKeys {
				t.Errorf("got %+v, want a success with %d keys", result, snapshotKeys)
			}
			if result.Snapshot != "etcd.db" || result.Store != "local" || result.Seconds <= 0 {
				t.Errorf("wrong snapshot, store or duration: %+v", result)
			}
			if test.prepare == nil && result.Revision != snapshotRevision {
				t.Errorf("got revision %d, want %d", result.Revision, snapshotRevision)
			}
		})
	}
}

// TestAlarms checks that the drill warns once about each type of alarm in a snapshot and still succeeds.
func TestAlarms(t *testing.T) {
	const (
		noSpace = etcdserverpb.AlarmType_NOSPACE
		corrupt = etcdserverpb.AlarmType_CORRUPT
	)

	for name, alarms := range map[string][]etcdserverpb.AlarmType{
		"none":                      nil,
		"NOSPACE":                   {noSpace},
		"CORRUPT":                   {corrupt},
		"NOSPACE twice and CORRUPT": {noSpace, noSpace, corrupt},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			raise := func(ctx context.Context, _ *lab.Lab, client *clientv3.Client) error {
				return raiseAlarms(ctx, client, alarms...)
			}
			snapshot := newSnapshot(t, lab.DefaultVersion, raise)

			result, log := newTestDir(t).with(t, "etcd.db", snapshot).run(t, exitSuccess)
			if result.Keys != snapshotKeys {
				t.Errorf("got %+v, want %d keys", result, snapshotKeys)
			}

			for text, wanted := range map[string]bool{
				"reason=nospace_alarm": slices.Contains(alarms, noSpace),
				"reason=corrupt_alarm": slices.Contains(alarms, corrupt),
				"data may be wrong":    slices.Contains(alarms, corrupt),
			} {
				wantCount := 0
				if wanted {
					wantCount = 1
				}
				if count := strings.Count(log, text); count != wantCount {
					t.Errorf("got %d warnings containing %q, want %d\n%s", count, text, wantCount, log)
				}
			}
		})
	}
}

// TestSnapshotSelection checks which of a store's snapshots the drill restores.
func TestSnapshotSelection(t *testing.T) {
	good := newSnapshot(t, lab.DefaultVersion, nil)
	corrupted := bytes.Clone(good)
	corrupted[len(corrupted)/2] ^= 1

	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	_, err := w.Write(good)
	must(t, err, w.Close())

	for name, test := range map[string]struct {
		files        map[string][]byte // b.db is newer than a.db
		wantSnapshot string
		wantReason   string // empty if the drill must succeed
	}{
		"newest snapshot is valid": {
			files:        map[string][]byte{"a.db": corrupted, "b.db": good},
			wantSnapshot: "b.db",
		},
		"only an older snapshot is valid": {
			files:        map[string][]byte{"a.db": good, "b.db": corrupted},
			wantSnapshot: "a.db",
		},
		"compressed": {
			files:        map[string][]byte{"a.db.gz": compressed.Bytes()},
			wantSnapshot: "a.db.gz",
		},
		"none is valid": {
			files:        map[string][]byte{"a.db": good[:len(good)/2], "b.db": corrupted},
			wantSnapshot: "b.db",
			wantReason:   "checksum_mismatch",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newTestDir(t)
			for i, file := range slices.Sorted(maps.Keys(test.files)) {
				date := time.Now().Add(time.Duration(i-2) * time.Hour)
				must(t, os.Chtimes(s.with(t, file, test.files[file]).path("backups/"+file), date, date))
			}

			wantStatus := exitSuccess
			if test.wantReason != "" {
				wantStatus = exitFailed
			}
			result, _ := s.run(t, wantStatus)
			if result.Snapshot != test.wantSnapshot || !strings.Contains(result.Reason, test.wantReason) {
				t.Errorf("got %+v, want snapshot %s and reason %q", result, test.wantSnapshot, test.wantReason)
			}
		})
	}
}
