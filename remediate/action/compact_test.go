// SPDX-License-Identifier: Apache-2.0

package action_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

func TestCompact(t *testing.T) {
	for name, test := range map[string]struct {
		old       int64 // revision that was current 10 minutes ago; the newest revision is 1000
		compacted int64
		want      int64 // 0 if there is nothing to do
	}{
		"to a revision that is old enough":       {old: 900, compacted: 400, want: 900},
		"already compacted to that revision":     {old: 900, compacted: 900},
		"young cluster":                          {old: 1, compacted: 1},
		"already compacted beyond that revision": {old: 900, compacted: 950},
		"idle cluster":                           {old: 1000, want: 1000},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFakeCluster()
				f.compacted = test.compacted
				f.samples = []sample{{at: time.Now(), revision: test.old}}
				time.Sleep(10 * time.Minute)
				f.samples = append(f.samples, sample{at: time.Now(), revision: 1000})

				run := f.run(t, policy(config.ActionCompact))
				if test.want == 0 {
					wantOutcome(t, run, remediate.NothingToDo,
						fmt.Sprintf("no revision after %d is known to be older", test.compacted))
					wantCalls(t, f)
					return
				}
				wantOutcome(t, run, remediate.Succeeded, "")

				// Each member receives the request twice; see action.compact.
				var round []string
				for _, m := range f.members {
					round = append(round, fmt.Sprintf("compact %s %d", m.URL, test.want))
				}
				wantCalls(t, f, slices.Repeat(round, 2)...)
			})
		})
	}
}

// TestCompactRefuses checks that nothing is compacted unless the revision is known to be old enough.
func TestCompactRefuses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster()
		// No revisions have been recorded.
		wantOutcome(t, f.run(t, policy(config.ActionCompact)), remediate.Refused,
			"keep: revisions have been recorded for 0s, but 10m0s are needed")

		// Revisions have been recorded for only 3 of the required 10 minutes.
		f.samples = []sample{{at: time.Now(), revision: 900}}
		time.Sleep(3 * time.Minute)
		run := f.run(t, policy(config.ActionCompact))
		wantOutcome(t, run, remediate.Refused, "recorded for 3m0s")
		if run.RetryAfter != 7*time.Minute+time.Second {
			t.Errorf("got a retry after %s, want 7m1s", run.RetryAfter)
		}

		// The cluster has been restored to an earlier revision.
		time.Sleep(time.Hour)
		f.revision = 800
		wantOutcome(t, f.run(t, policy(config.ActionCompact)), remediate.Refused,
			"the revision decreased from 900 to 800")

		// No member is known.
		f.editObservation = func(o *etcd.Observation) { o.Members = nil }
		f.revision = 1000
		wantOutcome(t, f.run(t, policy(config.ActionCompact)), remediate.Refused, "")
		wantCalls(t, f)
	})
}

// TestCompactWaits checks that the run waits, up to max_duration, for a member that keeps compacting after a
// request has timed out.
func TestCompactWaits(t *testing.T) {
	for takes, want := range map[time.Duration]remediate.Outcome{
		5 * time.Minute: remediate.Succeeded,
		2 * time.Hour:   remediate.Failed,
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFakeCluster()
			f.samples = []sample{{at: time.Now(), revision: 900}}
			time.Sleep(time.Hour)

			start := time.Now()
			f.beforeCall = func(string) {
				clear(f.fail)
				if time.Since(start) < takes {
					time.Sleep(10 * time.Second)
					f.fail["compact"] = context.DeadlineExceeded
				}
			}

			p := policy(config.ActionCompact)
			wantOutcome(t, f.run(t, p), want, "")
			if took := time.Since(start).Round(time.Minute); took != min(takes, p.MaxDuration) {
				t.Errorf("waited %s for a compaction of %s", took, takes)
			}
		})
	}
}

// TestCompactOutlastsKeep checks that a compaction succeeds even if it takes longer than keep. In that case,
// revisions written during the step become old before the step ends.
func TestCompactOutlastsKeep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster()
		f.samples = []sample{{at: time.Now(), revision: 900}}
		time.Sleep(time.Hour)

		p := policy(config.ActionCompact)
		p.Compact.Keep = time.Second
		f.beforeCall = func(string) {
			if len(f.samples) == 1 {
				f.revision += 100
				f.samples = append(f.samples, sample{at: time.Now(), revision: f.revision})
				time.Sleep(2 * time.Second)
			}
		}
		wantOutcome(t, f.run(t, p), remediate.Succeeded, "")
	})
}

// TestCompactRestored checks that the step stops if the cluster is restored after the first request.
func TestCompactRestored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster()
		f.samples = []sample{{at: time.Now(), revision: 900}}
		time.Sleep(time.Hour)
		// The history discards its samples when it detects a restore.
		f.beforeCall = func(string) { f.samples = nil }

		wantOutcome(t, f.run(t, policy(config.ActionCompact)), remediate.Failed, "the age of revision 900 is unknown")
		wantCalls(t, f, "compact http://m1 900")
	})
}

func TestCompactErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster()
		f.samples = []sample{{at: time.Now(), revision: 900}}
		time.Sleep(time.Hour)
		f.fail["compact"] = errTest

		wantOutcome(t, f.run(t, policy(config.ActionCompact)), remediate.Failed, "test error")
	})
}
