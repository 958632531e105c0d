// SPDX-License-Identifier: Apache-2.0

package action_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

// surplus is how many events must be deleted to shrink fullOfEvents to 80% of the quota.
const surplus = 189

// failSecondDelete makes the second delete transaction fail after a delay.
func (f *fakeCluster) failSecondDelete(after time.Duration, err error) {
	deletes := 0
	f.beforeCall = func(call string) {
		clear(f.fail)
		if !strings.HasPrefix(call, "delete") {
			return
		}

		deletes++
		if deletes == 2 {
			time.Sleep(after)
			f.fail["delete"] = err
		}
	}
}

// TestRecoverOldestFirst checks that only the oldest events are deleted and that each is counted only once,
// even after a timeout.
func TestRecoverOldestFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fullOfEvents()
		f.failSecondDelete(15*time.Second, &etcd.Error{Code: "DeadlineExceeded", Err: context.DeadlineExceeded})
		p := policy(config.ActionRecoverSpace)
		p.PruneEvents.MaxKeys = surplus + 10

		wantRecovered(t, f, f.run(t, p))

		keptKeys := []string{"/registry/pods/shop/web"}
		for i := surplus; i < keysToFill; i++ {
			keptKeys = append(keptKeys, fmt.Sprintf("%sns-%d/web.%06d", prefix, i%3, i))
		}
		wantKeys(t, f, keptKeys...)
	})
}

// TestMaxKeysPerAlarm checks that max_keys limits the total number of events deleted during one alarm, across
// runs.
func TestMaxKeysPerAlarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fullOfEvents()
		for i := range f.members {
			f.members[i].Quota = 15 * mib
		}
		// The first run deletes 100 events in one transaction and then fails.
		f.failSecondDelete(0, errTest)
		p := policy(config.ActionRecoverSpace)
		p.PruneEvents.MaxKeys = 200
		wantOutcome(t, f.run(t, p), remediate.Failed, "test error")

		p.PruneEvents.MaxKeys = 110
		wantOutcome(t, f.run(t, p), remediate.Refused, "it allows deleting 10 more events during this alarm")

		// The cluster was writable in between, so this counts as a new alarm.
		f.writable = time.Now().Add(time.Second)
		time.Sleep(time.Minute)
		run := f.run(t, p)
		wantRecovered(t, f, run)
		if run.Pruned() != 110 {
			t.Errorf("deleted %d events during the next alarm, want 110", run.Pruned())
		}
	})
}

// TestRecoverWhenPruningCannotHelp checks that events are kept if deleting them cannot clear the alarm and that no
// step is repeated until keys are deleted.
func TestRecoverWhenPruningCannotHelp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster().withSmallQuota()
		for i := range keysToFill {
			f.put(fmt.Sprint("/registry/secrets/shop/", i), nil)
		}
		f.putOldEvents(20)
		f.raiseNoSpace()
		p := policy(config.ActionRecoverSpace)
		wantOutcome(t, f.run(t, p), remediate.Failed, "none were deleted")

		f.calls = nil
		run := f.run(t, p)
		wantCalls(t, f)
		if run.StalledFingerprint != remediate.Fingerprint(f.Latest()) {
			t.Errorf("got StalledAt = %q, want the cluster's current fingerprint", run.StalledFingerprint)
		}

		// A lease expires and its key is deleted. Defragmenting one follower shows that too little space was
		// freed.
		delete(f.keys, "/registry/secrets/shop/0")
		f.revision++
		wantSteps(t, f.run(t, p), "wait compact defrag")

		// An operator deletes half of the keys.
		for i := range keysToFill / 2 {
			delete(f.keys, fmt.Sprint("/registry/secrets/shop/", i))
		}
		f.revision++
		wantRecovered(t, f, f.run(t, p))
	})
}

// TestEarlierDeletesAreReported checks that a later run during the same alarm reports the earlier deletes.
func TestEarlierDeletesAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fullOfEvents()
		f.failSecondDelete(0, errTest)
		wantOutcome(t, f.run(t, policy(config.ActionRecoverSpace)), remediate.Failed, "test error")

		for i := range f.members {
			f.members[i].Quota = 15 * mib
		}
		run := f.run(t, withoutPrune())
		wantOutcome(t, run, remediate.Failed, "Deleting 100 events during this alarm was not enough")
		wantOutcome(t, run, remediate.Failed, "etcd_remediator run disarm")
	})
}

// TestAdvice checks the advice when events are not the largest resource and one member has a lower quota.
func TestAdvice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster().withSmallQuota()
		for i := range keysToFill * 2 / 3 {
			f.put(fmt.Sprint("/registry/pods/shop/", i), make([]byte, 1000))
		}
		f.putOldEvents(keysToFill / 3)
		f.members[0].Quota *= 2
		f.members[2].Quota *= 2
		f.raiseNoSpace()

		run := f.run(t, withoutPrune())
		for _, want := range []string{"the quota of 16 MiB on m2", "% pods", "--prune-events"} {
			wantOutcome(t, run, remediate.Failed, want)
		}
	})
}

// TestNoPruningWithoutCompaction checks that no events are deleted if the compaction was skipped. The member
// with the lowest quota fails to respond to one observation, so the cluster briefly seems to need no
// compaction.
func TestNoPruningWithoutCompaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster().withSmallQuota()
		f.putOldEvents(keysToFill / 2)
		f.compacted = f.revision
		for range keysToFill / 2 {
			f.put("/registry/leases/a", nil)
		}
		f.members[0].Quota *= 2
		f.members[1].Quota *= 2
		f.raiseNoSpace()

		start := time.Now()
		missed := false
		f.editObservation = func(o *etcd.Observation) {
			if time.Since(start) > 0 && !missed {
				missed = true
				o.Members[2].StatusErr = errTest
			}
		}

		p := policy(config.ActionRecoverSpace)
		wantOutcome(t, f.run(t, p), remediate.Refused, "start again")
		wantRecovered(t, f, f.run(t, p))
		if len(f.deleted) > 0 {
			t.Error("events were deleted although a compaction was enough")
		}
	})
}

// TestSlowWatchers checks that slow watchers extend the wait before a compaction, up to a limit.
func TestSlowWatchers(t *testing.T) {
	for name, test := range map[string]struct {
		slowFor time.Duration
		want    time.Duration
	}{
		"no slow watchers":        {want: 5 * time.Second},
		"watchers catch up":       {slowFor: 12 * time.Second, want: 12 * time.Second},
		"watchers never catch up": {slowFor: time.Hour, want: 30 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := fullOfHistory()
			start := time.Now()
			f.editObservation = func(o *etcd.Observation) {
				if time.Since(start) < test.slowFor {
					o.Members[2].Process.SlowWatchers = 1
				}
			}

			run := f.run(t, withoutPrune())
			if waited := run.LastSuccessfulStep(remediate.StepCompact).StartedAt.Sub(start); waited != test.want {
				t.Errorf("%s: waited %s, want %s", name, waited, test.want)
			}

			warned := strings.Contains(run.Reason, "slow watchers")
			if wantWarning := test.slowFor > test.want; warned != wantWarning {
				t.Errorf("%s: got warning = %t, want %t: %s", name, warned, wantWarning, run.Reason)
			}
		})
	}
}

// TestWaitEndsWithTheAlarm checks that a run stops waiting for revisions to age when another client disarms
// the alarm.
func TestWaitEndsWithTheAlarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fullOfHistory()
		start := time.Now()
		f.samples = []sample{{at: start, revision: f.revision}}
		f.editObservation = func(*etcd.Observation) {
			if time.Since(start) > time.Minute {
				f.alarms = nil
			}
		}
		p := withoutPrune()
		p.Explicit.Keep = true

		wantOutcome(t, f.run(t, p), remediate.NothingToDo, "no longer active")
		wantCalls(t, f)
		if waited := time.Since(start); waited > 2*time.Minute {
			t.Errorf("the run waited for %s, although the alarm was disarmed after a minute", waited)
		}
	})
}

// TestRecoverNamesForeignValues checks the refusal given when the events prefix is full of values that
// are not events.
func TestRecoverNamesForeignValues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster().withSmallQuota()
		for i := range keysToFill {
			f.put(fmt.Sprintf("%sdefault/%d", prefix, i), []byte("not an event"))
		}
		f.raiseNoSpace()

		wantOutcome(t, f.run(t, policy(config.ActionRecoverSpace)), remediate.Refused,
			"not events that match their keys")
	})
}
