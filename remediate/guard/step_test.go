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

func TestStep(t *testing.T) {
	inUse := func(n int64) func(*scene) { return func(s *scene) { s.m(2).Status.DBInUse = n } }
	nearQuota := func(s *scene) { s.m(2).Status.DBInUse, s.m(2).Quota = 901*mib, 1000*mib }
	after := func(size int64, seconds ...int) func(*scene) {
		return func(s *scene) {
			for _, n := range seconds {
				s.Run.Steps = append(s.Run.Steps, &remediate.Step{
					Action: remediate.StepDefrag, Member: "m3", AfterBytes: size, StartedAt: noon, FinishedAt: noon.Add(time.Duration(n) * time.Second),
				})
			}
		}
	}
	dir := t.TempDir()
	checkRows(t, []row{
		{"disk", "unknown", func(s *scene) { s.Policy.AcceptUnknownDisk = false }, "free disk space of m1, m2 and m3 is unknown; set data_dirs", 0},
		{"disk", "full", func(s *scene) { s.DataDirs = map[string]string{"https://m2:2379": dir}; inUse(math.MaxInt64)(s) }, "a defragmentation needs", 0},
		{"disk", "no directory", func(s *scene) {
			s.DataDirs = map[string]string{"https://m2:2379": "/nowhere"}
			s.Policy.AcceptUnknownDisk = false
		}, "free space of /nowhere", 0},

		{"queries", "something", func(s *scene) { s.query("up", nil, &model.Sample{}) }, "", 0},
		{"queries", "nothing", func(s *scene) { s.query("up", nil) }, "query up returns nothing", 0},

		{"quota", "data fills it", nearQuota, "m2 uses 901 MiB of its quota of 1000 MiB", 0},
		{"quota", "recover_space", func(s *scene) { nearQuota(s); s.Policy.Action = config.ActionRecoverSpace }, "", 0},
		{"quota", "unknown", func(s *scene) { s.m(2).Quota = 0 }, "", 0},

		{"max_pause", "short enough", inUse(3_000_000_000), "", 0},
		{"max_pause", "too long", inUse(3_100_000_000), "m2 would not respond for about 31 s (2.9 GiB at 95 MiB/s, an assumption), and max_pause is 30s", 0},
		{"max_pause", "a slow disk", after(gib, 2, 40, 2), "about 40 s (1.0 GiB at 26 MiB/s, measured on m3)", 0},
		{"max_pause", "a small database", after(mib, 10), "", 0},
	})
}

// TestDiskQuery: only a series that is certainly about m2 shows its free space.
func TestDiskQuery(t *testing.T) {
	const byMount = `node_filesystem_avail_bytes{mountpoint="/var/lib/etcd"} > 3e9`
	const none = "returns no series for m2"
	for _, test := range []struct {
		name, query string
		value       float64
		series      model.Metric
		want        string
	}{
		{"by name", byMount, 4e9, model.Metric{"instance": "m2"}, ""},
		{"by host", byMount, 4e9, model.Metric{"instance": "m2:9100", "mountpoint": "/var/lib/etcd"}, ""},
		{"by id", byMount, 4e9, model.Metric{"instance": "exporter:10379", "member_id": "2"}, ""},
		{"another member", byMount, 4e9, model.Metric{"instance": "m1"}, none},
		{"another member, from this host", byMount, 4e9, model.Metric{"instance": "m2:10379", "url": "https://m1:2380"}, none},
		{"another cluster", byMount, 4e9, model.Metric{"instance": "m2", "cluster": "staging"}, none},
		{"no label", "min(" + byMount + ")", 4e9, model.Metric{}, none},
		{"a label without meaning", byMount, 4e9, model.Metric{"job": "m2"}, none},
		{"false", "node_filesystem_avail_bytes > bool 3e9", 0, model.Metric{"instance": "m2"}, none},
		{"another file system", "node_filesystem_avail_bytes > 3e9", 4e9, model.Metric{"instance": "m2", "mountpoint": "/boot"}, "does not select the mountpoint"},
		{"too little", byMount, 1.5e9, model.Metric{"__name__": "node_filesystem_avail_bytes", "instance": "m2"}, "m2 has 1.4 GiB free"},
		{"inodes", "node_filesystem_files_free > 1000", 4e9, model.Metric{"instance": "m2"}, "free disk space of m1, m2 and m3 is unknown"},
		{"something else", `rate(node_disk_io_time_seconds_total{disk="free"}[5m]) < 0.9`, 1, model.Metric{"instance": "m2"}, "free disk space of m1, m2 and m3 is unknown"},
	} {
		checkRows(t, []row{{"disk", test.name, func(s *scene) {
			s.Policy.AcceptUnknownDisk = false
			s.query(test.query, nil, &model.Sample{Metric: test.series, Value: model.SampleValue(test.value)})
		}, test.want, 0}})
	}
}

// etcdSnapshot is a snapshot of etcd 3.7.3 with 51 keys, taken at revision 84.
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

// newStore returns a store with a snapshot of revision 84.
func newStore(t *testing.T, age time.Duration, damaged bool) *backup.Store {
	t.Helper()
	content := etcdSnapshot(t)
	if damaged {
		content[len(content)/2] ^= 1
	}
	dir, at := t.TempDir(), time.Now().Add(-age)
	file := filepath.Join(dir, "a.db")
	if err := errors.Join(os.WriteFile(file, content, 0o600), os.Chtimes(file, at, at)); err != nil {
		t.Fatal(err)
	}
	store, err := backup.New(backup.Config{Name: "local", Path: dir, Pattern: "*.db", Verify: true}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return store
}

// snapshotMember is the ID of the member in the snapshot of newStore.
const snapshotMember = 0xae97826a0762107c

func TestSnapshot(t *testing.T) {
	with := func(more func(*scene), stores ...*backup.Store) func(*scene) {
		return func(s *scene) {
			s.step.Action, s.Policy.RequireSnapshot, s.Now, s.Backups = remediate.StepPrune, 24*time.Hour, time.Now, stores
			s.Seen.At = time.Now()
			s.m(1).List.Members[3].ID = snapshotMember
			more(s)
		}
	}
	recent, old := newStore(t, time.Hour, false), newStore(t, 25*time.Hour, false)
	nothing := func(*scene) {}
	taken := func(s *scene) {
		now := time.Now()
		s.Run.Steps = []*remediate.Step{{Action: remediate.StepSnapshot, StartedAt: now, FinishedAt: now, File: "/b/x.db"}}
	}
	checkRows(t, []row{
		{"snapshot", "recent", with(nothing, old, recent), "", 0},
		{"snapshot", "old", with(nothing, old), "no verified snapshot is younger than 24h0m0s (require_snapshot): local: a.db is 25h0m0s old", 0},
		{"snapshot", "damaged", with(nothing, newStore(t, time.Hour, true)), "local: no file is a verified snapshot: checksum", 0},
		{"snapshot", "no store", with(nothing), "the cluster has no backups", 0},
		{"snapshot", "another step", with(func(s *scene) { s.step.Action = remediate.StepCompact }), "", 0},
		{"snapshot", "not required", with(func(s *scene) { s.Policy.RequireSnapshot = 0 }), "", 0},
		{"snapshot", "another cluster", with(func(s *scene) {
			for n := range 4 {
				s.m(n + 1).Status.Revision = 83
			}
		}, newStore(t, time.Hour, false)), "a.db has revision 84, but the cluster is at 83", 0},
		{"snapshot", "other members", with(func(s *scene) { s.m(1).List.Members[3].ID = 4 }, newStore(t, time.Hour, false)), "other_cluster", 0},
		{"snapshot", "a copy", with(func(s *scene) { s.revision = 85 }, recent), "it is a copy of an older snapshot", 0},
		{"snapshot", "no copy", with(func(s *scene) { s.revision = 84 }, recent), "", 0},
		{"snapshot", "taken by this run", with(taken), "", 0},
		{"snapshot", "failed in this run", with(func(s *scene) { taken(s); s.Run.Steps[0].Error = "disk full" }), "no verified snapshot", 0},
		{"snapshot", "planned by a dry run", with(func(s *scene) { s.step.Tentative = true }, old), "", 0},
	})
}

// TestSnapshotList: the list of a store is used for a while if it has a usable snapshot.
func TestSnapshotList(t *testing.T) {
	s, store, now := newScene(), newStore(t, time.Hour, false), time.Now()
	s.step.Action, s.Policy.RequireSnapshot, s.Backups = remediate.StepPrune, 24*time.Hour, []*backup.Store{store}
	s.Seen.At = time.Now()
	s.m(1).List.Members[3].ID = snapshotMember
	s.Now = func() time.Time { return now }
	stopped, cancel := context.WithCancel(t.Context())
	cancel()
	if reason, _ := s.ask(stopped, "snapshot"); reason == "" {
		t.Error("allowed without a list")
	}
	if reason, _ := s.ask(t.Context(), "snapshot"); reason != "" {
		t.Error(reason)
	}
	if err := os.Remove(filepath.Join(store.Config.Path, "a.db")); err != nil {
		t.Fatal(err)
	}
	if reason, _ := s.ask(t.Context(), "snapshot"); reason != "" {
		t.Errorf("listed again for the next step: %s", reason)
	}
	now = now.Add(time.Minute)
	if reason, _ := s.ask(t.Context(), "snapshot"); reason == "" {
		t.Error("a deleted snapshot counts")
	}
}
