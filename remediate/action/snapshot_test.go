// SPDX-License-Identifier: Apache-2.0

package action_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/remediate"
)

const noon = "prod-20261123T120000Z.db"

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

// store is a fake with a directory for snapshots that has two from earlier runs and a file of
// somebody else.
func store(t *testing.T) (*fake, *remediate.RunContext) {
	t.Helper()
	f, dir := newFake(), t.TempDir()
	f.content, f.revision = etcdSnapshot(t), 84
	done := time.Now()
	for _, day := range []int{21, 22} {
		f.snapshots = append(f.snapshots, &remediate.Step{
			Action: remediate.StepSnapshot, StartedAt: done, FinishedAt: done,
			File: filepath.Join(dir, fmt.Sprintf("prod-202611%dT120000Z.db", day)), ClusterID: "0",
		})
	}
	for _, name := range []string{f.snapshots[0].File, f.snapshots[1].File, filepath.Join(dir, "other.db")} {
		if err := os.WriteFile(name, []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p := policy(config.ActionSnapshot)
	p.Snapshot = &config.Snapshot{Store: "local", Keep: 2}
	c := f.cluster(p)
	c.Backups = []*backup.Store{{Config: backup.Config{Name: "offsite", Pattern: "*.db"}}, {Config: backup.Config{Name: "local", Path: dir, Pattern: "*.db"}}}
	c.Now = func() time.Time { return time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC) }
	return f, c
}

func wantFiles(t *testing.T, c *remediate.RunContext, want ...string) {
	t.Helper()
	entries, err := os.ReadDir(c.Backups[1].Config.Path)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	if !slices.Equal(names, want) {
		t.Errorf("files %q\nwant  %q", names, want)
	}
}

func TestSnapshot(t *testing.T) {
	f, c := store(t)
	if err := os.WriteFile(filepath.Join(c.Backups[1].Config.Path, ".partial-prod"), []byte("after a crash"), 0o600); err != nil {
		t.Fatal(err)
	}
	run := execute(t.Context(), t, c)
	wantOutcome(t, run, remediate.Succeeded, "")
	wantCalls(t, f, "snapshot http://m2") // a follower
	wantFiles(t, c, "other.db", "prod-20261122T120000Z.db", noon)
	s := run.Steps[0]
	if s.File != filepath.Join(c.Backups[1].Config.Path, noon) || s.Revision != 84 || s.Keys != 51 || s.AfterBytes != int64(len(f.content)) || len(s.Removed) != 1 {
		t.Errorf("step %+v", s)
	}
	if info, err := os.Stat(s.File); err != nil || info.Mode() != 0o600 {
		t.Errorf("mode %v, %v", info.Mode(), err)
	}
}

// TestSnapshotErrors: no file is left, and no older one is deleted.
func TestSnapshotErrors(t *testing.T) {
	for want, test := range map[string]struct {
		edit    func(*fake, *remediate.RunContext)
		outcome remediate.Outcome
	}{
		"verification failed: checksum_mismatch": {func(f *fake, _ *remediate.RunContext) { f.content[5000] ^= 1 }, remediate.Failed},
		"verification failed: empty":             {func(f *fake, _ *remediate.RunContext) { f.content = nil }, remediate.Failed},
		"the snapshot ends at revision 84":       {func(f *fake, _ *remediate.RunContext) { f.revision = 85 }, remediate.Failed},
		"snapshot of m2: test error":             {func(f *fake, _ *remediate.RunContext) { f.fail["snapshot"] = errTest }, remediate.Failed},
		`its pattern is "etcd-*.db"`:             {func(_ *fake, c *remediate.RunContext) { c.Backups[1].Config.Pattern = "etcd-*.db" }, remediate.Refused},
		"whose path is a directory":              {func(_ *fake, c *remediate.RunContext) { c.Policy.Snapshot.Store = "offsite" }, remediate.Refused},
		"but a snapshot of m2 needs 2.0 EiB":     {func(f *fake, _ *remediate.RunContext) { f.members[1].Status.DBSize = 1 << 60 }, remediate.Refused},
		noon + " already exists": {func(_ *fake, c *remediate.RunContext) {
			_ = os.Rename(filepath.Join(c.Backups[1].Config.Path, "other.db"), filepath.Join(c.Backups[1].Config.Path, noon))
		}, remediate.Refused},
	} {
		t.Run(want, func(t *testing.T) {
			f, c := store(t)
			test.edit(f, c)
			wantOutcome(t, execute(t.Context(), t, c), test.outcome, want)
			if want == noon+" already exists" {
				wantFiles(t, c, "prod-20261121T120000Z.db", "prod-20261122T120000Z.db", noon)
				return
			}
			wantFiles(t, c, "other.db", "prod-20261121T120000Z.db", "prod-20261122T120000Z.db")
		})
	}
}

// TestSnapshotAfterDataLoss: no older snapshot is deleted if one may have what the cluster has lost.
func TestSnapshotAfterDataLoss(t *testing.T) {
	for name, edit := range map[string]func(older []*remediate.Step){
		"another cluster":               func(older []*remediate.Step) { older[0].ClusterID = "7" },
		"lower revision":                func(older []*remediate.Step) { older[1].Revision = 85 },
		"lower revision, higher by now": func(older []*remediate.Step) { older[0].Revision, older[1].Revision = 60, 50 },
		"new raft log":                  func(older []*remediate.Step) { older[1].RaftIndex = 900 },
		"fewer keys":                    func(older []*remediate.Step) { older[0].Keys = 104 },
	} {
		t.Run(name, func(t *testing.T) {
			f, c := store(t)
			edit(f.snapshots)
			wantOutcome(t, execute(t.Context(), t, c), remediate.Succeeded, "kept all older snapshots")
			wantFiles(t, c, "other.db", "prod-20261121T120000Z.db", "prod-20261122T120000Z.db", noon)
		})
	}
}
