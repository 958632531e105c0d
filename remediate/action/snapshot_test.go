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

// newSnapshotName is the name of the file written by a run that uses withStore.
const newSnapshotName = "prod-20261123T120000Z.db"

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

// withStore returns a fake cluster and a run context with a snapshot directory. The directory contains two
// snapshots from earlier runs and one unrelated file.
func withStore(t *testing.T) (*fakeCluster, *remediate.RunContext) {
	t.Helper()
	f := newFakeCluster()
	dir := t.TempDir()
	f.content = etcdSnapshot(t)
	f.revision = 84 // matches etcdSnapshot

	done := time.Now()
	for _, day := range []int{21, 22} {
		f.snapshots = append(f.snapshots, &remediate.Step{
			Action:     remediate.StepSnapshot,
			StartedAt:  done,
			FinishedAt: done,
			File:       filepath.Join(dir, fmt.Sprintf("prod-202611%dT120000Z.db", day)),
			ClusterID:  "0",
		})
	}
	for _, name := range []string{f.snapshots[0].File, f.snapshots[1].File, filepath.Join(dir, "other.db")} {
		if err := os.WriteFile(name, []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	p := policy(config.ActionSnapshot)
	p.Snapshot = &config.Snapshot{Store: "local", Keep: 2}
	c := f.runContext(p)
	c.Backups = []*backup.Store{
		{Config: backup.Config{Name: "offsite", Pattern: "*.db"}},
		{Config: backup.Config{Name: "local", Path: dir, Pattern: "*.db"}},
	}
	c.Now = func() time.Time { return time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC) }
	return f, c
}

// wantFiles checks that the snapshot directory holds exactly the given files, in sorted order.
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

// TestSnapshot checks that a run writes a private, verified snapshot and removes both the oldest snapshot and
// a leftover partial file.
func TestSnapshot(t *testing.T) {
	f, c := withStore(t)
	dir := c.Backups[1].Config.Path
	if err := os.WriteFile(filepath.Join(dir, ".partial-prod"), []byte("after a crash"), 0o600); err != nil {
		t.Fatal(err)
	}

	run := execute(t.Context(), t, c)
	wantOutcome(t, run, remediate.Succeeded, "")
	wantCalls(t, f, "snapshot http://m2") // a follower
	wantFiles(t, c, "other.db", "prod-20261122T120000Z.db", newSnapshotName)

	s := run.Steps[0]
	if s.File != filepath.Join(dir, newSnapshotName) || s.AfterBytes != int64(len(f.content)) {
		t.Errorf("the step does not describe the file: %+v", s)
	}
	if s.Revision != 84 || s.Keys != 51 || len(s.Removed) != 1 {
		t.Errorf("want revision 84, 51 keys, and one removed file, got %+v", s)
	}

	info, err := os.Stat(s.File)
	if err != nil {
		t.Fatal(err)
	}
	if info.Mode() != 0o600 {
		t.Errorf("the file has mode %v, want 0600", info.Mode())
	}
}

// TestSnapshotErrors checks that a failed snapshot leaves no file behind and deletes no older snapshots. Each
// case is keyed by the expected reason.
func TestSnapshotErrors(t *testing.T) {
	for want, test := range map[string]struct {
		edit      func(*fakeCluster, *remediate.RunContext)
		outcome   remediate.Outcome
		wantFiles []string // nil if the files from withStore must be unchanged
	}{
		"verification failed: checksum_mismatch": {
			edit:    func(f *fakeCluster, _ *remediate.RunContext) { f.content[5000] ^= 1 },
			outcome: remediate.Failed,
		},
		"verification failed: empty": {
			edit:    func(f *fakeCluster, _ *remediate.RunContext) { f.content = nil },
			outcome: remediate.Failed,
		},
		"the snapshot ends at revision 84": {
			edit:    func(f *fakeCluster, _ *remediate.RunContext) { f.revision = 85 },
			outcome: remediate.Failed,
		},
		"take a snapshot of m2: test error": {
			edit:    func(f *fakeCluster, _ *remediate.RunContext) { f.fail["snapshot"] = errTest },
			outcome: remediate.Failed,
		},
		`its pattern is "etcd-*.db"`: {
			edit:    func(_ *fakeCluster, c *remediate.RunContext) { c.Backups[1].Config.Pattern = "etcd-*.db" },
			outcome: remediate.Refused,
		},
		"whose path is a directory": {
			edit:    func(_ *fakeCluster, c *remediate.RunContext) { c.Policy.Snapshot.Store = "offsite" },
			outcome: remediate.Refused,
		},
		"but a snapshot of m2 needs 2.0 EiB": {
			edit:    func(f *fakeCluster, _ *remediate.RunContext) { f.members[1].Status.DBSize = 1 << 60 },
			outcome: remediate.Refused,
		},
		newSnapshotName + " already exists": {
			edit: func(_ *fakeCluster, c *remediate.RunContext) {
				dir := c.Backups[1].Config.Path
				_ = os.Rename(filepath.Join(dir, "other.db"), filepath.Join(dir, newSnapshotName))
			},
			outcome:   remediate.Refused,
			wantFiles: []string{"prod-20261121T120000Z.db", "prod-20261122T120000Z.db", newSnapshotName},
		},
	} {
		t.Run(want, func(t *testing.T) {
			f, c := withStore(t)
			test.edit(f, c)

			wantOutcome(t, execute(t.Context(), t, c), test.outcome, want)
			if test.wantFiles != nil {
				wantFiles(t, c, test.wantFiles...)
				return
			}
			wantFiles(t, c, "other.db", "prod-20261121T120000Z.db", "prod-20261122T120000Z.db")
		})
	}
}

// TestSnapshotAfterDataLoss checks that older snapshots are kept if they may contain data that the cluster
// has lost.
func TestSnapshotAfterDataLoss(t *testing.T) {
	for name, edit := range map[string]func(older []*remediate.Step){
		"another cluster": func(older []*remediate.Step) { older[0].ClusterID = "7" },
		"lower revision":  func(older []*remediate.Step) { older[1].Revision = 85 },
		"revision decreased between earlier snapshots": func(older []*remediate.Step) {
			older[0].Revision = 60
			older[1].Revision = 50
		},
		"new raft log":              func(older []*remediate.Step) { older[1].RaftIndex = 900 },
		"half of the keys are gone": func(older []*remediate.Step) { older[0].Keys = 104 },
	} {
		t.Run(name, func(t *testing.T) {
			f, c := withStore(t)
			edit(f.snapshots)
			wantOutcome(t, execute(t.Context(), t, c), remediate.Succeeded, "kept all older snapshots")
			wantFiles(t, c, "other.db", "prod-20261121T120000Z.db", "prod-20261122T120000Z.db", newSnapshotName)
		})
	}
}
