// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/remediate"
)

// TestStep checks the guards that decide whether a particular defragmentation is safe and useful.
func TestStep(t *testing.T) {
	inUse := func(n int64) func(*fixture) { return func(f *fixture) { f.endpoint(2).Status.DBInUse = n } }
	nearQuota := func(f *fixture) {
		f.endpoint(2).Status.DBInUse = 901 * mib
		f.endpoint(2).Quota = 1000 * mib
	}

	// afterDefrags adds finished defragmentations of m3 to the run, one for each duration in seconds.
	afterDefrags := func(size int64, seconds ...int) func(*fixture) {
		return func(f *fixture) {
			for _, n := range seconds {
				f.Run.Steps = append(f.Run.Steps, &remediate.Step{
					Action:     remediate.StepDefrag,
					Member:     "m3",
					AfterBytes: size,
					StartedAt:  noon,
					FinishedAt: noon.Add(time.Duration(n) * time.Second),
				})
			}
		}
	}
	dir := t.TempDir()

	runGuardTests(t, []guardTest{
		{
			guard:  "disk",
			name:   "unknown",
			change: func(f *fixture) { f.Policy.AcceptUnknownDisk = false },
			want:   "free disk space on m1, m2 and m3 is unknown; set data_dirs",
		},
		{
			guard: "disk",
			name:  "full",
			change: func(f *fixture) {
				f.DataDirs = map[string]string{"https://m2:2379": dir}
				inUse(math.MaxInt64)(f)
			},
			want: "a defragmentation needs",
		},
		{
			guard: "disk",
			name:  "no directory",
			change: func(f *fixture) {
				f.DataDirs = map[string]string{"https://m2:2379": "/nowhere"}
				f.Policy.AcceptUnknownDisk = false
			},
			want: "read free space of /nowhere",
		},

		{
			guard:  "queries",
			name:   "non-empty result",
			change: func(f *fixture) { f.requireQuery("up", nil, &model.Sample{}) },
		},
		{
			guard:  "queries",
			name:   "empty result",
			change: func(f *fixture) { f.requireQuery("up", nil) },
			want:   "query up returns nothing",
		},

		{
			guard:  "quota",
			name:   "data nearly fills the quota",
			change: nearQuota,
			want:   "m2 uses 901 MiB of its quota of 1000 MiB",
		},
		{
			guard: "quota",
			name:  "recover_space is exempt",
			change: func(f *fixture) {
				nearQuota(f)
				f.Policy.Action = config.ActionRecoverSpace
			},
		},
		{guard: "quota", name: "unknown", change: func(f *fixture) { f.endpoint(2).Quota = 0 }},

		{guard: "max_pause", name: "short enough", change: inUse(3_000_000_000)},
		{
			guard:  "max_pause",
			name:   "too long",
			change: inUse(3_100_000_000),
			want:   "defragmenting m2 would block it for about 31s (2.9 GiB at an assumed 95 MiB/s), and max_pause is 30s",
		},
		{
			guard:  "max_pause",
			name:   "a slow disk",
			change: afterDefrags(gib, 2, 40, 2),
			want:   "about 40s (1.0 GiB at 26 MiB/s, as measured on m3)",
		},
		{guard: "max_pause", name: "a small database", change: afterDefrags(mib, 10)},
	})
}

// TestDiskQuery checks that a series counts as m2's free space only if it clearly belongs to m2.
func TestDiskQuery(t *testing.T) {
	const byMount = `node_filesystem_avail_bytes{mountpoint="/var/lib/etcd"} > 3e9`
	const noSeries = "returns no positive value for m2"

	for _, test := range []struct {
		name   string
		query  string
		value  float64
		series model.Metric
		want   string
	}{
		{name: "by name", query: byMount, value: 4e9, series: model.Metric{"instance": "m2"}},
		{
			name:   "by host",
			query:  byMount,
			value:  4e9,
			series: model.Metric{"instance": "m2:9100", "mountpoint": "/var/lib/etcd"},
		},
		{
			name:   "by id",
			query:  byMount,
			value:  4e9,
			series: model.Metric{"instance": "exporter:10379", "member_id": "2"},
		},
		{name: "another member", query: byMount, value: 4e9, series: model.Metric{"instance": "m1"}, want: noSeries},
		{
			name:   "another member, from this host",
			query:  byMount,
			value:  4e9,
			series: model.Metric{"instance": "m2:10379", "url": "https://m1:2380"},
			want:   noSeries,
		},
		{
			name:   "another cluster",
			query:  byMount,
			value:  4e9,
			series: model.Metric{"instance": "m2", "cluster": "staging"},
			want:   noSeries,
		},
		{name: "no label", query: "min(" + byMount + ")", value: 4e9, series: model.Metric{}, want: noSeries},
		{
			name:   "member name in an unrelated label",
			query:  byMount,
			value:  4e9,
			series: model.Metric{"job": "m2"},
			want:   noSeries,
		},
		{
			name:   "comparison returns 0",
			query:  "node_filesystem_avail_bytes > bool 3e9",
			series: model.Metric{"instance": "m2"},
			want:   noSeries,
		},
		{
			name:   "another file system",
			query:  "node_filesystem_avail_bytes > 3e9",
			value:  4e9,
			series: model.Metric{"instance": "m2", "mountpoint": "/boot"},
			want:   "does not select the mountpoint",
		},
		{
			name:   "too little free space",
			query:  byMount,
			value:  1.5e9,
			series: model.Metric{"__name__": "node_filesystem_avail_bytes", "instance": "m2"},
			want:   "m2 has 1.4 GiB free",
		},
		{
			name:   "inodes",
			query:  "node_filesystem_files_free > 1000",
			value:  4e9,
			series: model.Metric{"instance": "m2"},
			want:   "free disk space on m1, m2 and m3 is unknown",
		},
		{
			name:   "query is not about free space",
			query:  `rate(node_disk_io_time_seconds_total{disk="free"}[5m]) < 0.9`,
			value:  1,
			series: model.Metric{"instance": "m2"},
			want:   "free disk space on m1, m2 and m3 is unknown",
		},
	} {
		runGuardTests(t, []guardTest{{
			guard: "disk",
			name:  test.name,
			change: func(f *fixture) {
				f.Policy.AcceptUnknownDisk = false
				f.requireQuery(test.query, nil, &model.Sample{Metric: test.series, Value: model.SampleValue(test.value)})
			},
			want: test.want,
		}})
	}
}

// etcdSnapshot returns a snapshot of etcd 3.7.3 with 51 keys, taken at revision 84.
func etcdSnapshot(t *testing.T) []byte {
	t.Helper()
	packed, err := os.ReadFile("../../internal/backup/testdata/etcd-3.7.db.gz")
	if err != nil {
		t.Fatal(err)
	}

	unpacked, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(unpacked)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// newStore returns a store that holds one snapshot, a.db, which is at revision 84 and has the given age.
func newStore(t *testing.T, age time.Duration, damaged bool) *backup.Store {
	t.Helper()
	content := etcdSnapshot(t)
	if damaged {
		content[len(content)/2] ^= 1
	}

	dir := t.TempDir()
	at := time.Now().Add(-age)
	file := filepath.Join(dir, "a.db")
	if err := errors.Join(os.WriteFile(file, content, 0o600), os.Chtimes(file, at, at)); err != nil {
		t.Fatal(err)
	}

	settings := backup.Config{Name: "local", Path: dir, Pattern: "*.db", Verify: true}
	store, err := backup.New(settings, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return store
}

// snapshotMember is the ID of the member in the snapshot that newStore writes.
const snapshotMember = 0xae97826a0762107c

// TestSnapshot checks which snapshots satisfy require_snapshot.
func TestSnapshot(t *testing.T) {
	// pruning sets up a prune step that requires a snapshot from one of the stores and then applies the given
	// change.
	pruning := func(change func(*fixture), stores ...*backup.Store) func(*fixture) {
		return func(f *fixture) {
			f.step.Action = remediate.StepPrune
			f.Policy.RequireSnapshot = 24 * time.Hour
			f.Now = time.Now
			f.Backups = stores
			f.Observation.At = time.Now()
			f.endpoint(1).MemberList.Members[3].ID = snapshotMember
			change(f)
		}
	}

	recent := newStore(t, time.Hour, false)
	old := newStore(t, 25*time.Hour, false)
	noChange := func(*fixture) {}
	taken := func(f *fixture) {
		now := time.Now()
		f.Run.Steps = []*remediate.Step{{
			Action:     remediate.StepSnapshot,
			StartedAt:  now,
			FinishedAt: now,
			File:       "/b/x.db",
		}}
	}

	runGuardTests(t, []guardTest{
		{guard: "snapshot", name: "recent", change: pruning(noChange, old, recent)},
		{
			guard:  "snapshot",
			name:   "old",
			change: pruning(noChange, old),
			want:   "no verified snapshot from the last 24h0m0s (require_snapshot): local: a.db is 25h0m0s old",
		},
		{
			guard:  "snapshot",
			name:   "damaged",
			change: pruning(noChange, newStore(t, time.Hour, true)),
			want:   "local: no file is a verified snapshot: checksum",
		},
		{guard: "snapshot", name: "no store", change: pruning(noChange), want: "no backup store is configured for the cluster"},
		{
			guard:  "snapshot",
			name:   "compaction needs no snapshot",
			change: pruning(func(f *fixture) { f.step.Action = remediate.StepCompact }),
		},
		{guard: "snapshot", name: "not required", change: pruning(func(f *fixture) { f.Policy.RequireSnapshot = 0 })},
		{
			guard: "snapshot",
			name:  "revision is ahead of the cluster",
			change: pruning(func(f *fixture) {
				for n := range 4 {
					f.endpoint(n + 1).Status.Revision = 83
				}
			}, newStore(t, time.Hour, false)),
			want: "a.db has revision 84, but the cluster is at 83",
		},
		{
			guard:  "snapshot",
			name:   "members belong to another cluster",
			change: pruning(func(f *fixture) { f.endpoint(1).MemberList.Members[3].ID = 4 }, newStore(t, time.Hour, false)),
			want:   "other_cluster",
		},
		{
			guard:  "snapshot",
			name:   "recent copy of an old snapshot",
			change: pruning(func(f *fixture) { f.revision = 85 }, recent),
			want:   "it is a copy of an older snapshot",
		},
		{
			guard:  "snapshot",
			name:   "revision matches the file time",
			change: pruning(func(f *fixture) { f.revision = 84 }, recent),
		},
		{guard: "snapshot", name: "taken by this run", change: pruning(taken)},
		{
			guard: "snapshot",
			name:  "failed in this run",
			change: pruning(func(f *fixture) {
				taken(f)
				f.Run.Steps[0].Error = "disk full"
			}),
			want: "no verified snapshot",
		},
		{
			guard:  "snapshot",
			name:   "planned by a dry run",
			change: pruning(func(f *fixture) { f.step.Tentative = true }, old),
		},
	})
}

// TestSnapshotList checks that a store's listing is reused briefly if it includes a usable snapshot.
func TestSnapshotList(t *testing.T) {
	f := newFixture()
	store := newStore(t, time.Hour, false)
	now := time.Now()
	f.step.Action = remediate.StepPrune
	f.Policy.RequireSnapshot = 24 * time.Hour
	f.Backups = []*backup.Store{store}
	f.Observation.At = time.Now()
	f.endpoint(1).MemberList.Members[3].ID = snapshotMember
	f.Now = func() time.Time { return now }

	canceledCtx, cancel := context.WithCancel(t.Context())
	cancel()
	if reason, _ := f.refusal(canceledCtx, "snapshot"); reason == "" {
		t.Error("allowed although the store could not be listed")
	}

	if reason, _ := f.refusal(t.Context(), "snapshot"); reason != "" {
		t.Errorf("a recent snapshot was refused: %s", reason)
	}

	if err := os.Remove(filepath.Join(store.Config.Path, "a.db")); err != nil {
		t.Fatal(err)
	}
	if reason, _ := f.refusal(t.Context(), "snapshot"); reason != "" {
		t.Errorf("the store was listed again for the next step: %s", reason)
	}

	now = now.Add(time.Minute)
	if reason, _ := f.refusal(t.Context(), "snapshot"); reason == "" {
		t.Error("a deleted snapshot was still accepted after a minute")
	}
}
