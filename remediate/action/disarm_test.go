// SPDX-License-Identifier: Apache-2.0

package action_test

import (
	"testing"
	"testing/synctest"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

// TestDisarm checks that all NOSPACE alarms are disarmed, but not while the CORRUPT alarm is raised.
func TestDisarm(t *testing.T) {
	f := newFakeCluster()
	wantOutcome(t, f.run(t, policy(config.ActionDisarm)), remediate.NothingToDo, "there is no NOSPACE alarm")

	f.alarms = []etcd.Alarm{
		{MemberID: 2, Type: etcd.AlarmCorrupt},
		{MemberID: 1, Type: etcd.AlarmNoSpace},
		{MemberID: 9, Type: etcd.AlarmNoSpace}, // a removed member
	}
	wantOutcome(t, f.run(t, policy(config.ActionDisarm)), remediate.Refused, "CORRUPT")

	f.alarms = f.alarms[1:] // clear the CORRUPT alarm
	wantOutcome(t, f.plan(t, policy(config.ActionDisarm)), remediate.Planned, "1 step")
	run := f.run(t, policy(config.ActionDisarm))
	wantOutcome(t, run, remediate.Succeeded, "")
	wantCalls(t, f, "disarm http://m2 m1", "disarm http://m2 m9", "try_write")
}

// TestDisarmRefuses checks when disarming is allowed, refused, or fails. Unless a case changes the quota,
// databases must be smaller than 900 MiB (90% of 1000 MiB).
func TestDisarmRefuses(t *testing.T) {
	for name, test := range map[string]struct {
		edit    func(*fakeCluster)
		outcome remediate.Outcome
		reason  string
	}{
		"size is just below the limit": {
			edit:    func(f *fakeCluster) { f.members[2].Status.DBSize = 900*mib - 1 },
			outcome: remediate.Succeeded,
		},
		"size is at the limit": {
			edit:    func(f *fakeCluster) { f.members[2].Status.DBSize = 900 * mib },
			outcome: remediate.Refused,
			reason:  "the database of m3 is 900 MiB",
		},
		"above the lowest quota": {
			edit:    func(f *fakeCluster) { f.members[1].Quota = 105 * mib },
			outcome: remediate.Refused,
			reason:  "90% of the quota of 105 MiB",
		},
		"learner is too large": {
			edit: func(f *fakeCluster) {
				m := f.addMember(4)
				m.Learner = true
				m.Status.DBSize = 950 * mib
			},
			outcome: remediate.Refused,
			reason:  "etcd does not defragment learners",
		},
		"unknown size": {
			edit:    func(f *fakeCluster) { f.members[2].Status.DBSize = 0 },
			outcome: remediate.Refused,
			reason:  "the database size of m3 is unknown",
		},
		"unknown quota": {
			edit:    func(f *fakeCluster) { f.members[2].Quota = 0 },
			outcome: remediate.Refused,
			reason:  "quota of a member is unknown",
		},
		"one member is not responding": {
			edit:    func(f *fakeCluster) { f.members[2].StatusErr = errTest },
			outcome: remediate.Succeeded,
		},
		"no members": {
			edit:    func(f *fakeCluster) { f.members = nil },
			outcome: remediate.Refused,
			reason:  "no voters",
		},
		"unknown alarms": {
			edit:    func(f *fakeCluster) { f.editObservation = func(o *etcd.Observation) { o.AlarmsErr = errTest } },
			outcome: remediate.Refused,
			reason:  "the alarms are unknown",
		},
		"etcd refuses": {
			edit:    func(f *fakeCluster) { f.fail["disarm"] = errTest },
			outcome: remediate.Failed,
			reason:  "test error",
		},
		"writes are rejected": {
			edit:    func(f *fakeCluster) { f.fail["try_write"] = errTest },
			outcome: remediate.Failed,
			reason:  "a write failed: test error",
		},
		"member fills up after planning": {
			edit:    func(f *fakeCluster) { f.editObservation = fillAfterPlanning() },
			outcome: remediate.Refused,
			reason:  "the database of m3 is 950 MiB",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFakeCluster()
				f.alarms = []etcd.Alarm{{MemberID: 1, Type: etcd.AlarmNoSpace}}
				test.edit(f)

				run := f.run(t, policy(config.ActionDisarm))
				wantOutcome(t, run, test.outcome, test.reason)
				if run.Outcome == remediate.Refused {
					wantCalls(t, f)
				}
			})
		})
	}
}

// fillAfterPlanning returns an edit that fills m3 after the plan has been made.
func fillAfterPlanning() func(*etcd.Observation) {
	observations := 0
	return func(o *etcd.Observation) {
		observations++
		if observations > 1 {
			o.Members[2].Status.DBSize = 950 * mib
		}
	}
}

// TestDisarmWithOneKnownQuota checks that one member's quota is enforced even if the other members' quotas are
// unknown. On k3s and RKE2 with etcd 3.5, only the local member's quota is known.
func TestDisarmWithOneKnownQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeCluster()
		f.raiseNoSpace()
		f.members[0].Quota = 100 * mib
		f.members[1].Quota = 0
		f.members[2].Quota = 0

		c := f.runContext(policy(config.ActionDisarm))
		c.Run.Trigger.Kind = remediate.TriggerManual
		wantOutcome(t, execute(t.Context(), t, c), remediate.Refused, "90% of the quota of 100 MiB")
	})
}
