// SPDX-License-Identifier: Apache-2.0

package action_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

// rescueName is the name of the file written by a rescue of the cluster that withoutQuorum returns.
const rescueName = "prod-rescue-20261123T120000Z-0-rev84-index0.db"

// withoutQuorum is like withStore, but no member can serve a linearizable read.
func withoutQuorum(t *testing.T) (f *fakeCluster, c *remediate.RunContext, dir string) {
	t.Helper()
	f, c = withStore(t)
	f.leader = 0
	for i := range f.members {
		f.members[i].ReadErr = context.DeadlineExceeded
	}

	c.Run.Action = config.ActionSnapshot
	return f, c, c.Backups[1].Config.Path
}

// touch creates small placeholder files in dir.
func touch(t *testing.T, dir string, names ...string) {
	t.Helper()
	for _, name := range names {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// wantRescues checks that the directory holds exactly the wanted rescue files plus the files that withStore
// created.
func wantRescues(t *testing.T, c *remediate.RunContext, want ...string) {
	t.Helper()
	wantFiles(t, c, append([]string{"other.db", "prod-20261121T120000Z.db", "prod-20261122T120000Z.db"}, want...)...)
}

// TestRescueRetention checks which older rescue snapshots are kept. The run takes place at noon on November
// 23, so files[4] is the first snapshot of the last 24 hours, and files[7] and files[8] are the newest.
func TestRescueRetention(t *testing.T) {
	name := func(dayAndHour, clusterID string) string {
		return fmt.Sprintf("prod-rescue-202611%s0000Z-%s-rev7-index9.db", dayAndHour, clusterID)
	}
	files := []string{
		name("01T00", "0"), name("02T00", "ab"), name("20T00", "0"), name("21T00", "0"),
		name("23T01", "0"), name("23T02", "0"), name("23T03", "0"), name("23T04", "0"), name("23T05", "0"),
	}
	const renamed = "prod-rescue-keep.db" // a file that an operator has renamed is never deleted

	for title, test := range map[string]struct {
		trigger remediate.Trigger
		kept    []int // indexes into files
	}{
		"the alert has fired for days": {
			trigger: remediate.Trigger{FiringSince: time.Date(2026, 11, 20, 0, 0, 0, 5, time.UTC)},
			kept:    []int{2, 4, 7, 8},
		},
		"the second outage of the day": {
			trigger: remediate.Trigger{FiringSince: time.Date(2026, 11, 23, 1, 30, 0, 0, time.UTC)},
			kept:    []int{4, 5, 7, 8},
		},
		"the state was lost a moment ago": {
			trigger: remediate.Trigger{FiringSince: time.Date(2026, 11, 23, 11, 59, 0, 0, time.UTC)},
			kept:    []int{4, 7, 8},
		},
		"a manual run keeps the files of other clusters": {
			trigger: remediate.Trigger{Kind: remediate.TriggerManual},
			kept:    []int{0, 1, 4, 7, 8},
		},
	} {
		t.Run(title, func(t *testing.T) {
			_, c, dir := withoutQuorum(t)
			touch(t, dir, append(files, renamed)...)
			c.Run.Trigger = test.trigger

			wantOutcome(t, execute(t.Context(), t, c), remediate.Succeeded, rescueName)

			var want []string
			for _, i := range test.kept {
				want = append(want, files[i])
			}
			wantRescues(t, c, append(want, rescueName, renamed)...)
		})
	}
}

// TestRescueWritesDataOnce checks that a rescue is skipped only if a valid file with the same data exists.
func TestRescueWritesDataOnce(t *testing.T) {
	const earlier = "prod-rescue-20261123T110000Z-0-rev84-index0.db"
	for title, test := range map[string]struct {
		edit    func(f *fakeCluster, file []byte)
		outcome remediate.Outcome
	}{
		"same data":    {edit: func(*fakeCluster, []byte) {}, outcome: remediate.NothingToDo},
		"damaged file": {edit: func(_ *fakeCluster, file []byte) { file[5000] ^= 1 }, outcome: remediate.Succeeded},
		"cluster was restored to an earlier revision": {
			edit:    func(f *fakeCluster, _ []byte) { f.revision = 80 },
			outcome: remediate.Succeeded,
		},
		"raft index advanced without a new revision": {
			edit:    func(f *fakeCluster, _ []byte) { f.members[2].Status.RaftAppliedIndex++ },
			outcome: remediate.Succeeded,
		},
		"another cluster": {
			edit: func(f *fakeCluster, _ []byte) {
				f.members = f.members[:1]
				f.members[0].Status.ClusterID = 7
			},
			outcome: remediate.Succeeded,
		},
	} {
		t.Run(title, func(t *testing.T) {
			f, c, dir := withoutQuorum(t)
			content := etcdSnapshot(t)
			test.edit(f, content)
			if err := os.WriteFile(filepath.Join(dir, earlier), content, 0o600); err != nil {
				t.Fatal(err)
			}

			wantOutcome(t, execute(t.Context(), t, c), test.outcome, "")
		})
	}
}

// TestRescueTriesNextSurvivor checks that a rescue moves on to the next survivor if the first stops sending
// data.
func TestRescueTriesNextSurvivor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, c, _ := withoutQuorum(t)
		f.hangingURL = "http://m1"
		f.members[0].MemberList = &etcd.MemberList{Members: []etcd.Member{f.members[0].Member}}

		wantOutcome(t, execute(t.Context(), t, c), remediate.Succeeded,
			"another member may have newer data: take a snapshot of m1: the member has sent nothing for 15s")
		wantCalls(t, f, "snapshot http://m1", "snapshot http://m2")
		wantRescues(t, c, rescueName)
	})
}

// TestRescueErrors checks that an unsuccessful rescue leaves no file behind. Each case is keyed by the
// expected reason.
func TestRescueErrors(t *testing.T) {
	for want, test := range map[string]struct {
		edit    func(*fakeCluster)
		outcome remediate.Outcome
	}{
		"verification failed: checksum_mismatch": {
			edit:    func(f *fakeCluster) { f.content[5000] ^= 1 },
			outcome: remediate.Failed,
		},
		"a rescue snapshot of 1.0 EiB needs 2.0 EiB": {
			edit:    func(f *fakeCluster) { f.members[0].Status.DBSize = 1 << 60 },
			outcome: remediate.Refused,
		},
	} {
		t.Run(want, func(t *testing.T) {
			f, c, _ := withoutQuorum(t)
			test.edit(f)

			run := execute(t.Context(), t, c)
			wantOutcome(t, run, test.outcome, want)
			wantOutcome(t, run, test.outcome, "no file was written")
			wantRescues(t, c)
		})
	}
}

// TestRescueUnderCorruptAlarm checks that among members with the same revision, a corrupt member is tried
// last.
func TestRescueUnderCorruptAlarm(t *testing.T) {
	f, c, _ := withoutQuorum(t)
	f.alarms = []etcd.Alarm{{MemberID: 1, Type: etcd.AlarmCorrupt}}

	wantOutcome(t, execute(t.Context(), t, c), remediate.Succeeded, "the CORRUPT alarm is raised")
	wantCalls(t, f, "snapshot http://m2")
}

// TestRescuePartialFiles checks that a crashed process's partial file is removed and a running process's
// partial file is kept.
func TestRescuePartialFiles(t *testing.T) {
	_, c, dir := withoutQuorum(t)
	const inUse = ".partial-rescue-prod-2"
	touch(t, dir, ".partial-rescue-prod-1", inUse)

	file, err := os.Open(filepath.Join(dir, inUse))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := unix.Flock(int(file.Fd()), unix.LOCK_EX); err != nil {
		t.Fatal(err)
	}

	wantOutcome(t, execute(t.Context(), t, c), remediate.Succeeded, "")
	wantFiles(t, c, inUse, "other.db", "prod-20261121T120000Z.db", "prod-20261122T120000Z.db", rescueName)
}

// TestQuorumLostAfterPlan checks that a regular snapshot is refused if quorum is lost after planning.
func TestQuorumLostAfterPlan(t *testing.T) {
	f, c := withStore(t)
	c.Run.Mode = config.ModePlan
	plan := execute(t.Context(), t, c).Plan

	c.Run = &remediate.Run{Cluster: "prod", Plan: plan}
	for i := range f.members {
		f.members[i].ReadErr = context.DeadlineExceeded
	}
	wantOutcome(t, execute(t.Context(), t, c), remediate.Refused, "lost its quorum since the plan was made")
	wantRescues(t, c)
}
