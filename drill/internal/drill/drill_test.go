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
	"github.com/etcdops/etcdops/test/etcdbin"
	"github.com/etcdops/etcdops/test/lab"
)

func TestMain(m *testing.M) {
	if member.Child(context.Background()) {
		return
	}
	os.Exit(m.Run())
}

// runDrill runs a drill, which must leave no files. Tests may change it.
func runDrill(t *testing.T, backups string, change func(*drill)) (backup.Drill, error) {
	t.Helper()
	directory, log := t.TempDir(), slog.New(slog.DiscardHandler)
	s, err := backup.New(backup.Config{Path: backups, Pattern: "*.db*", Verify: true, ScratchDirectory: directory}, log)
	drilltest.Must(t, err)
	d := &drill{Options: Options{Store: s, Name: "local", Directory: directory, Timeout: time.Minute, Log: log}, restore: member.Run}
	if change != nil {
		change(d)
	}
	result, err := run(t.Context(), d)
	if left, readErr := os.ReadDir(directory); len(left) > 0 || readErr != nil {
		t.Errorf("left in the directory: %v, %v", left, readErr)
	}
	return result, err
}

// TestSnapshots restores snapshots of each version, and of clusters with authentication
// and with leases that expire at once.
func TestSnapshots(t *testing.T) {
	type change = func(ctx context.Context, l *lab.Lab, client *clientv3.Client) error
	changes := map[string]change{
		"auth": func(ctx context.Context, l *lab.Lab, _ *clientv3.Client) error {
			return l.EnableAuth(ctx, "a password")
		},
		"lease": func(ctx context.Context, _ *lab.Lab, client *clientv3.Client) error {
			lease, err := client.Grant(ctx, 1)
			drilltest.Must(t, err)
			_, err = client.Put(ctx, "/registry/pods/default/pod-0001", "", clientv3.WithLease(lease.ID))
			return err
		},
	}
	for _, version := range etcdbin.Versions() {
		changes[version] = nil
	}
	for name, change := range changes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			version := lab.DefaultVersion
			if change == nil {
				version = name
			}
			result, err := runDrill(t, filepath.Dir(drilltest.Snapshot(t, version, change)), nil)
			drilltest.Must(t, err)
			if !result.Success || result.Keys != drilltest.Keys || result.Snapshot != "etcd.db" || result.Store != "local" || result.Seconds <= 0 {
				t.Errorf("%+v", result)
			}
			if change == nil && result.Revision != drilltest.Revision {
				t.Errorf("revision %d", result.Revision)
			}
		})
	}
}

// TestAlarms: the drill warns once of each kind of alarm in a snapshot, and checks the rest.
func TestAlarms(t *testing.T) {
	const noSpace, corrupt = etcdserverpb.AlarmType_NOSPACE, etcdserverpb.AlarmType_CORRUPT

	for name, alarms := range map[string][]etcdserverpb.AlarmType{
		"none":                      nil,
		"NOSPACE":                   {noSpace},
		"CORRUPT":                   {corrupt},
		"NOSPACE twice and CORRUPT": {noSpace, noSpace, corrupt},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			snapshot := drilltest.Snapshot(t, lab.DefaultVersion, func(ctx context.Context, _ *lab.Lab, client *clientv3.Client) error {
				return drilltest.Raise(ctx, client, alarms...)
			})

			var log bytes.Buffer
			result, err := runDrill(t, filepath.Dir(snapshot), func(d *drill) {
				d.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
			})
			if err != nil || !result.Success || result.Keys != drilltest.Keys {
				t.Errorf("%+v, %v", result, err)
			}

			for text, wanted := range map[string]bool{
				"alarm=NOSPACE":  slices.Contains(alarms, noSpace),
				"alarm=CORRUPT":  slices.Contains(alarms, corrupt),
				"different data": slices.Contains(alarms, corrupt),
			} {
				count := strings.Count(log.String(), text)
				if count > 1 || (count == 1) != wanted {
					t.Errorf("%d warnings with %q:\n%s", count, text, &log)
				}
			}
		})
	}
}

// TestChoice restores the newest valid snapshot of a store, and compares the restored member
// with it.
func TestChoice(t *testing.T) {
	good, err := os.ReadFile(drilltest.Snapshot(t, lab.DefaultVersion, nil))
	drilltest.Must(t, err)
	flipped := bytes.Clone(good)
	flipped[len(flipped)/2] ^= 1
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err = w.Write(good)
	drilltest.Must(t, err, w.Close())
	same := member.Found{Revision: drilltest.Revision, Keys: drilltest.Keys}
	valid := map[string][]byte{"a.db": good}
	lost := []member.Problem{{Resource: "secrets", Reason: member.ReasonEncryption, Objects: 3}, {Resource: "x.io/y", Reason: member.ReasonWebhook, Objects: 1}}
	for name, c := range map[string]struct {
		files  map[string][]byte // the newest is the first in the alphabet
		found  member.Found
		err    error
		free   int64
		taken  string
		reason string // of a failure of the snapshot
		cannot string // why the drill could not run
	}{
		"the newest":     {files: map[string][]byte{"a.db": good, "b.db": flipped}, found: same, taken: "a.db"},
		"an older one":   {files: map[string][]byte{"a.db": flipped, "b.db": good}, found: same, taken: "b.db"},
		"compressed":     {files: map[string][]byte{"a.db.gz": packed.Bytes()}, found: same, taken: "a.db.gz"},
		"none is valid":  {files: map[string][]byte{"a.db": flipped, "b.db": good[:len(good)/2]}, taken: "a.db", reason: "checksum_mismatch"},
		"no files":       {reason: "no snapshot"},
		"other revision": {files: valid, found: member.Found{Revision: 310, Keys: same.Keys}, taken: "a.db", reason: "revision 310"},
		"fewer keys":     {files: valid, found: member.Found{Revision: same.Revision, Keys: 303}, taken: "a.db", reason: "303 keys"},
		"lost objects":   {files: valid, found: member.Found{Revision: same.Revision, Keys: same.Keys, Problems: lost}, taken: "a.db", reason: "not return all objects: 3 secrets (encryption_key)"},
		"member failed":  {files: valid, err: member.Failed("start etcd: it panicked"), taken: "a.db", reason: "start etcd: it panicked"},
		"no child":       {files: valid, err: errors.New("fork failed"), cannot: "fork failed"},
		"no space":       {files: valid, free: 200 << 20, cannot: "200 MiB are free"},
	} {
		t.Run(name, func(t *testing.T) {
			backups := t.TempDir()
			for file, data := range c.files {
				path, date := filepath.Join(backups, file), time.Now().Add(-time.Duration(file[0]-'a'+1)*time.Hour)
				drilltest.Must(t, os.WriteFile(path, data, 0o600), os.Chtimes(path, date, date))
			}
			result, err := runDrill(t, backups, func(d *drill) {
				d.restore = func(_ context.Context, dir string, _ *os.File, request member.Request, _ func(member.Stage)) (member.Found, error) {
					name := filepath.Join(dir, request.Snapshot)
					data, err := os.ReadFile(name)
					info, statErr := os.Stat(name)
					drilltest.Must(t, err, statErr)
					if !bytes.Equal(data, good) || info.Mode().Perm() != 0o600 {
						t.Errorf("the copy with mode %v is not the snapshot, or not private", info.Mode())
					}
					return c.found, c.err
				}
				if c.free > 0 {
					d.free = func() (int64, error) { return c.free, nil }
				}
			})
			if c.cannot != "" {
				if err == nil || !strings.Contains(err.Error(), c.cannot) || !reflect.DeepEqual(result, backup.Drill{}) {
					t.Errorf("%+v, %v; want an error with %q and no result", result, err, c.cannot)
				}
			} else if err != nil || result.Success != (c.reason == "") || result.Snapshot != c.taken || !strings.Contains(result.Reason, c.reason) {
				t.Errorf("%+v, %v; want %s and %q", result, err, c.taken, c.reason)
			}
		})
	}
}

// TestRestorable: snapshots of a later etcd are not reported as unusable.
func TestRestorable(t *testing.T) {
	for storage, ok := range map[string]bool{"": true, "3.7.0": true, "3.8.0": false, "4.0.0": false, "3": false} {
		if err := restorable(storage); (err == nil) != ok {
			t.Errorf("%q: %v", storage, err)
		}
	}
}
