// SPDX-License-Identifier: Apache-2.0

package action_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

const keysToFill = 15 * mib / keyBytes // number of keys that fill a small cluster

// fullOfHistory returns a cluster that is full of old revisions of one key.
func fullOfHistory() *fakeCluster {
	f := newFakeCluster().withSmallQuota()
	for range keysToFill {
		f.put("/registry/leases/a", nil)
	}
	f.raiseNoSpace()
	time.Sleep(time.Hour)
	return f
}

// fullOfEvents returns a cluster that is full of events.
func fullOfEvents() *fakeCluster {
	f := newFakeCluster().withSmallQuota()
	f.put("/registry/pods/shop/web", nil)
	f.putOldEvents(keysToFill)
	f.raiseNoSpace()
	return f
}

// withoutPrune returns a recover_space policy that does not allow deleting events.
func withoutPrune() config.Policy {
	p := policy(config.ActionRecoverSpace)
	p.PruneEvents = nil
	return p
}

// wantRecovered checks that the run succeeded, compacted past its last delete, cleared all alarms, and ended
// with a test write.
func wantRecovered(t *testing.T, f *fakeCluster, run *remediate.Run) {
	t.Helper()
	wantOutcome(t, run, remediate.Succeeded, "")
	if f.compacted < f.lastDelete.revision {
		t.Errorf("compacted to revision %d, but the last delete is at %d", f.compacted, f.lastDelete.revision)
	}
	if len(f.alarms) > 0 || f.calls[len(f.calls)-1] != "try_write" {
		t.Errorf("got alarms %v and calls %q, want no alarms and a final try_write", f.alarms, f.calls)
	}
}

// TestRecover checks which steps a recovery takes, depending on what is filling the database.
func TestRecover(t *testing.T) {
	for name, test := range map[string]struct {
		cluster func() *fakeCluster
		want    string
	}{
		"nothing to do": {cluster: newFakeCluster},
		"enough space": {
			cluster: func() *fakeCluster {
				f := newFakeCluster()
				f.raiseNoSpace()
				return f
			},
			want: "disarm",
		},
		"full of old revisions": {cluster: fullOfHistory, want: "wait compact defrag move_leader defrag disarm"},
		"sizes are stale after the compaction": {
			cluster: func() *fakeCluster {
				f := fullOfHistory()
				f.staleSizes = true
				return f
			},
			want: "wait compact defrag move_leader defrag disarm",
		},
		"one member reports a stale size": {
			cluster: func() *fakeCluster {
				f := fullOfHistory()
				f.editObservation = func(o *etcd.Observation) {
					if s := &o.Members[1].Status; s.DBSize > 10*mib {
						s.DBInUse = s.DBSize
					}
				}
				return f
			},
			want: "wait compact defrag move_leader defrag disarm",
		},
		"fragmented database": {
			cluster: func() *fakeCluster {
				f := newFakeCluster().withSmallQuota()
				for i := range f.members {
					f.members[i].Status.DBSize = 15 * mib
					f.members[i].Status.DBInUse = 2 * mib
				}
				f.raiseNoSpace()
				return f
			},
			want: "wait compact defrag move_leader defrag disarm",
		},
		"full of recent revisions": {
			cluster: func() *fakeCluster {
				f := newFakeCluster().withSmallQuota()
				f.put("/registry/leases/a", nil)
				time.Sleep(time.Hour)
				for range keysToFill {
					f.put("/registry/leases/a", nil)
				}
				f.raiseNoSpace()
				return f
			},
			want: "wait compact defrag move_leader defrag disarm",
		},
		"full of events": {
			cluster: fullOfEvents,
			want:    "wait compact defrag prune_events wait compact defrag move_leader defrag disarm",
		},
		"full of events and already compacted": {
			cluster: func() *fakeCluster {
				f := fullOfEvents()
				f.compacted = f.revision
				return f
			},
			want: "wait defrag prune_events wait compact defrag move_leader defrag disarm",
		},
		"compacted by another client": {
			cluster: func() *fakeCluster {
				f := fullOfHistory()
				f.compacted = f.revision
				clear(f.garbage)
				return f
			},
			want: "wait defrag wait defrag wait move_leader defrag disarm",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := test.cluster()
				f.plan(t, policy(config.ActionRecoverSpace))

				run := f.run(t, policy(config.ActionRecoverSpace))
				wantSteps(t, run, test.want)
				if test.want == "" {
					wantOutcome(t, run, remediate.NothingToDo, "there is no NOSPACE alarm")
					return
				}
				wantRecovered(t, f, run)
			})
		})
	}
}

// TestPlanCountsPhases checks that a dry run counts phases rather than steps, since the number of steps
// depends on how much the compaction frees.
func TestPlanCountsPhases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		wantOutcome(t, fullOfHistory().plan(t, withoutPrune()), remediate.Planned, "4 phases planned")
	})
}

// TestPreventionWithoutHistory checks that a run with no revision history has to wait for compact.keep only if
// it needs a compaction.
func TestPreventionWithoutHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster().withSmallQuota()
		for i := range f.members {
			f.members[i].Status.DBSize = 15 * mib
			f.members[i].Status.DBInUse = 15 * mib
		}
		wantOutcome(t, f.run(t, withoutPrune()), remediate.Refused, "lower --keep")

		for i := range f.members {
			f.members[i].Status.DBInUse = mib
		}
		wantSteps(t, f.run(t, withoutPrune()), "defrag move_leader defrag")
	})
}

// TestRecoverWaits checks that a run finishes the work of an interrupted run. The compaction must cover the
// interrupted run's last delete, but not before that delete is as old as compact.keep.
func TestRecoverWaits(t *testing.T) {
	for _, keep := range []time.Duration{5 * time.Second, 10 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			f := fullOfEvents()
			clear(f.keys)
			f.put("/registry/pods/shop/web", nil)
			f.garbage[f.revision] = 15 * mib
			f.lastDelete = sample{at: time.Now(), revision: f.revision} // by an earlier run
			time.Sleep(time.Second)

			p := withoutPrune()
			p.Compact.Keep = keep
			p.Explicit.Keep = true
			run := f.run(t, p)
			wantRecovered(t, f, run)
			wantSteps(t, run, "compact wait compact defrag move_leader defrag disarm")

			i := slices.IndexFunc(run.Steps, func(s *remediate.Step) bool { return s.Action == remediate.StepWait })
			compaction := run.Steps[i+1]
			if compaction.Revision < f.lastDelete.revision || compaction.StartedAt.Sub(f.lastDelete.at) < keep {
				t.Errorf("compacted to %d at %s, and the last delete was %+v",
					compaction.Revision, compaction.StartedAt, f.lastDelete)
			}
		})
	}
}

// TestRecoverRefuses checks that the alarms stay raised if a recovery cannot safely disarm them.
func TestRecoverRefuses(t *testing.T) {
	for name, test := range map[string]struct {
		edit    func(*fakeCluster)
		policy  config.Policy
		outcome remediate.Outcome
		reason  string
	}{
		"pruning is not configured": {
			edit:    func(*fakeCluster) {},
			policy:  withoutPrune(),
			outcome: remediate.Failed,
			reason:  "Nothing was deleted.",
		},
		"unknown quota": {
			edit:    func(f *fakeCluster) { f.members[1].Quota = 0 },
			policy:  withoutPrune(),
			outcome: remediate.Refused,
			reason:  "quota: ",
		},
		"unknown alarms": {
			edit: func(f *fakeCluster) {
				f.editObservation = func(o *etcd.Observation) { o.AlarmsErr = errTest }
				f.members[1].Quota = 0
			},
			policy:  withoutPrune(),
			outcome: remediate.Refused,
			reason:  "the alarms are unknown",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := fullOfEvents()
				test.edit(f)

				wantOutcome(t, f.run(t, test.policy), test.outcome, test.reason)
				if len(f.alarms) != 3 {
					t.Errorf("got alarms %v, want all three to remain", f.alarms)
				}
			})
		})
	}
}
