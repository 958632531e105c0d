// SPDX-License-Identifier: Apache-2.0

package drill

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/drill/internal/member"
	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/test/drilltest"
	"github.com/etcdops/etcdops/tools/lab"
	"github.com/etcdops/etcdops/tools/lab/etcdbin"
)

func TestMain(m *testing.M) {
	if member.RunIfChild(context.Background()) {
		return
	}
	os.Exit(m.Run())
}

// runDrill runs a drill and checks that it leaves no files behind. If change is not nil, it is called to
// adjust the drill first.
func runDrill(t *testing.T, backups string, change func(*drill)) (backup.DrillResult, error) {
	t.Helper()
	directory := t.TempDir()
	log := slog.New(slog.DiscardHandler)
	s, err := backup.New(backup.Config{Path: backups, Pattern: "*.db*", Verify: true, ScratchDirectory: directory}, log)
	drilltest.Must(t, err)

	d := &drill{
		Options: Options{Store: s, Name: "local", Directory: directory, Timeout: 5 * time.Minute, Log: log},
		restore: member.Run,
	}
	if change != nil {
		change(d)
	}

	result, err := run(t.Context(), d)
	if left, readErr := os.ReadDir(directory); len(left) > 0 || readErr != nil {
		t.Errorf("got leftover files %v and error %v, want an empty directory", left, readErr)
	}
	return result, err
}

// TestSnapshots restores snapshots from each etcd version, from a cluster with authentication, and from a
// cluster with a lease that is about to expire.
func TestSnapshots(t *testing.T) {
	enableAuth := func(ctx context.Context, l *lab.Lab, _ *clientv3.Client) error {
		return l.EnableAuth(ctx, "a password")
	}
	attachShortLease := func(ctx context.Context, _ *lab.Lab, client *clientv3.Client) error {
		lease, err := client.Grant(ctx, 1)
		drilltest.Must(t, err)
		_, err = client.KeepAlive(ctx, lease.ID) // the lease must not expire before the snapshot is taken
		drilltest.Must(t, err)

		_, err = client.Put(ctx, "/registry/pods/default/pod-0001", "", clientv3.WithLease(lease.ID))
		return err
	}

	type testCase struct {
		version string
		prepare drilltest.PrepareFunc // may change the revision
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
			snapshot := drilltest.Snapshot(t, test.version, test.prepare)

			result, err := runDrill(t, filepath.Dir(snapshot), nil)
			drilltest.Must(t, err)
			if !result.Success || result.Keys != drilltest.Keys {
				t.Errorf("got %+v, want a success with %d keys", result, drilltest.Keys)
			}
			if result.Snapshot != "etcd.db" || result.Store != "local" || result.Seconds <= 0 {
				t.Errorf("wrong snapshot, store or duration: %+v", result)
			}
			if test.prepare == nil && result.Revision != drilltest.Revision {
				t.Errorf("got revision %d, want %d", result.Revision, drilltest.Revision)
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
				return drilltest.RaiseAlarms(ctx, client, alarms...)
			}
			snapshot := drilltest.Snapshot(t, lab.DefaultVersion, raise)

			var log bytes.Buffer
			result, err := runDrill(t, filepath.Dir(snapshot), func(d *drill) {
				d.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
			})
			if err != nil || !result.Success || result.Keys != drilltest.Keys {
				t.Errorf("got %+v and error %v, want a success with %d keys", result, err, drilltest.Keys)
			}

			for text, wanted := range map[string]bool{
				"alarm=NOSPACE":     slices.Contains(alarms, noSpace),
				"alarm=CORRUPT":     slices.Contains(alarms, corrupt),
				"inconsistent data": slices.Contains(alarms, corrupt),
			} {
				wantCount := 0
				if wanted {
					wantCount = 1
				}
				if count := strings.Count(log.String(), text); count != wantCount {
					t.Errorf("got %d warnings containing %q, want %d\n%s", count, text, wantCount, &log)
				}
			}
		})
	}
}

// TestSnapshotSelection checks which of a store's snapshots the drill restores and how it reports each kind of
// failure.
func TestSnapshotSelection(t *testing.T) {
	good, err := os.ReadFile(drilltest.Snapshot(t, lab.DefaultVersion, nil))
	drilltest.Must(t, err)
	corrupted := bytes.Clone(good)
	corrupted[len(corrupted)/2] ^= 1

	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	_, err = w.Write(good)
	drilltest.Must(t, err, w.Close())

	matching := member.Result{Revision: drilltest.Revision, Keys: drilltest.Keys}
	valid := map[string][]byte{"a.db": good}
	lost := []member.UnreadableObjects{
		{Resource: "secrets", Reason: member.ReasonEncryption, Objects: 3},
		{Resource: "x.io/y", Reason: member.ReasonWebhook, Objects: 1},
	}

	for name, test := range map[string]struct {
		files        map[string][]byte // a.db is the newest, followed by b.db
		found        member.Result     // returned by the fake restore
		err          error             // returned by the fake restore
		free         int64             // free disk space in bytes; 0 uses the real value
		wantSnapshot string
		wantReason   string // why the snapshot failed the drill
		wantErr      string // why the drill could not run
	}{
		"newest snapshot is valid": {
			files:        map[string][]byte{"a.db": good, "b.db": corrupted},
			found:        matching,
			wantSnapshot: "a.db",
		},
		"only an older snapshot is valid": {
			files:        map[string][]byte{"a.db": corrupted, "b.db": good},
			found:        matching,
			wantSnapshot: "b.db",
		},
		"compressed": {
			files:        map[string][]byte{"a.db.gz": compressed.Bytes()},
			found:        matching,
			wantSnapshot: "a.db.gz",
		},
		"none is valid": {
			files:        map[string][]byte{"a.db": corrupted, "b.db": good[:len(good)/2]},
			wantSnapshot: "a.db",
			wantReason:   "checksum_mismatch",
		},
		"no files": {
			wantReason: "no snapshot",
		},
		"restored revision differs": {
			files:        valid,
			found:        member.Result{Revision: 310, Keys: matching.Keys},
			wantSnapshot: "a.db",
			wantReason:   "revision 310",
		},
		"restored member has fewer keys": {
			files:        valid,
			found:        member.Result{Revision: matching.Revision, Keys: 303},
			wantSnapshot: "a.db",
			wantReason:   "303 keys",
		},
		"lost objects": {
			files:        valid,
			found:        member.Result{Revision: matching.Revision, Keys: matching.Keys, Unreadable: lost},
			wantSnapshot: "a.db",
			wantReason:   "not return all objects: 3 secrets (encryption_key)",
		},
		"member failed": {
			files:        valid,
			err:          member.FailedErrorf("start etcd: it panicked"),
			wantSnapshot: "a.db",
			wantReason:   "start etcd: it panicked",
		},
		"child process cannot start": {
			files:   valid,
			err:     errors.New("fork failed"),
			wantErr: "fork failed",
		},
		"no space": {
			files:   valid,
			free:    200 << 20,
			wantErr: "200 MiB are free",
		},
	} {
		t.Run(name, func(t *testing.T) {
			backups := t.TempDir()
			for file, data := range test.files {
				path := filepath.Join(backups, file)
				hoursOld := file[0] - 'a' + 1 // 1 for a.db, 2 for b.db
				date := time.Now().Add(-time.Duration(hoursOld) * time.Hour)
				drilltest.Must(t, os.WriteFile(path, data, 0o600), os.Chtimes(path, date, date))
			}

			result, err := runDrill(t, backups, func(d *drill) {
				d.restore = func(
					_ context.Context, dir string, _ *os.File, request member.Request, _ func(member.Stage),
				) (member.Result, error) {
					name := filepath.Join(dir, request.Snapshot)
					data, err := os.ReadFile(name)
					info, statErr := os.Stat(name)
					drilltest.Must(t, err, statErr)
					if !bytes.Equal(data, good) || info.Mode().Perm() != 0o600 {
						t.Errorf("the copy differs from the snapshot or is not private (mode %v)", info.Mode())
					}
					return test.found, test.err
				}
				if test.free > 0 {
					d.freeSpace = func() (int64, error) { return test.free, nil }
				}
			})

			if test.wantErr != "" {
				hasError := err != nil && strings.Contains(err.Error(), test.wantErr)
				if !hasError || !reflect.DeepEqual(result, backup.DrillResult{}) {
					t.Errorf("got %+v and error %v, want an error with %q and no result", result, err, test.wantErr)
				}
				return
			}

			drilltest.Must(t, err)
			wantSuccess := test.wantReason == ""
			hasReason := strings.Contains(result.Reason, test.wantReason)
			if result.Success != wantSuccess || result.Snapshot != test.wantSnapshot || !hasReason {
				t.Errorf("got %+v, want snapshot %s and reason %q", result, test.wantSnapshot, test.wantReason)
			}
		})
	}
}

// TestRestorable checks that unsupported storage versions are recognized so that a snapshot from a newer
// etcd is not reported as invalid.
func TestRestorable(t *testing.T) {
	tests := []struct {
		name    string
		storage string
		wantErr bool
	}{
		{name: "no storage version", storage: ""},
		{name: "same minor version", storage: "3.7.0"},
		{name: "newer minor version", storage: "3.8.0", wantErr: true},
		{name: "newer major version", storage: "4.0.0", wantErr: true},
		{name: "malformed version", storage: "3", wantErr: true},
	}
	for _, test := range tests {
		if err := checkStorageVersion(test.storage); (err != nil) != test.wantErr {
			t.Errorf("%s: got error %v, want an error: %t", test.name, err, test.wantErr)
		}
	}
}
