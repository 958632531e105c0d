// SPDX-License-Identifier: Apache-2.0

package action_test

import (
	"testing"
	"testing/synctest"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

func TestDisarm(t *testing.T) {
	f := newFake()
	wantOutcome(t, f.run(t, policy(config.ActionDisarm)), remediate.NothingToDo, "there is no NOSPACE alarm")
	f.alarms = []etcd.Alarm{{MemberID: 2, Type: etcd.AlarmCorrupt}, {MemberID: 1, Type: etcd.AlarmNoSpace}, {MemberID: 9, Type: etcd.AlarmNoSpace}} // 9 was removed
	wantOutcome(t, f.run(t, policy(config.ActionDisarm)), remediate.Refused, "CORRUPT")

	f.alarms = f.alarms[1:]
	wantOutcome(t, f.plan(t, policy(config.ActionDisarm)), remediate.Planned, "1 step")
	run := f.run(t, policy(config.ActionDisarm))
	wantOutcome(t, run, remediate.Succeeded, "")
	wantCalls(t, f, "disarm http://m2 m1", "disarm http://m2 m9", "try_write")
}

func TestDisarmRefuses(t *testing.T) {
	for name, test := range map[string]struct {
		edit    func(*fake)
		outcome remediate.Outcome
		reason  string
	}{
		"just below":              {func(f *fake) { f.members[2].Status.DBSize = 900*mib - 1 }, remediate.Succeeded, ""},
		"at the limit":            {func(f *fake) { f.members[2].Status.DBSize = 900 * mib }, remediate.Refused, "the database of m3 is 900 MiB"},
		"of the lowest quota":     {func(f *fake) { f.members[1].Quota = 105 * mib }, remediate.Refused, "90% of the quota of 105 MiB"},
		"a learner":               {func(f *fake) { m := f.add(4); m.Learner, m.Status.DBSize = true, 950*mib }, remediate.Refused, "etcd does not defragment learners"},
		"unknown size":            {func(f *fake) { f.members[2].Status.DBSize = 0 }, remediate.Refused, "the database size of m3 is unknown"},
		"unknown quota":           {func(f *fake) { f.members[2].Quota = 0 }, remediate.Refused, "quota of a member is unknown"},
		"no answer":               {func(f *fake) { f.members[2].StatusErr = errTest }, remediate.Succeeded, ""},
		"no members":              {func(f *fake) { f.members = nil }, remediate.Refused, "no voters"},
		"unknown alarms":          {func(f *fake) { f.edit = func(o *etcd.Observation) { o.AlarmsErr = errTest } }, remediate.Refused, "the alarms are unknown"},
		"etcd refuses":            {func(f *fake) { f.fail["disarm"] = errTest }, remediate.Failed, "test error"},
		"writes are rejected":     {func(f *fake) { f.fail["try_write"] = errTest }, remediate.Failed, "a write failed: test error"},
		"full right before it is": {func(f *fake) { f.edit = fullLater() }, remediate.Refused, "the database of m3 is 950 MiB"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFake()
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

// fullLater fills m3 after the plan.
func fullLater() func(*etcd.Observation) {
	observations := 0
	return func(o *etcd.Observation) {
		if observations++; observations > 1 {
			o.Members[2].Status.DBSize = 950 * mib
		}
	}
}

// On k3s and RKE2 with etcd 3.5, only the quota of the local member is known. It still counts.
func TestDisarmWithOneKnownQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake()
		f.raise()
		f.members[0].Quota = 100 * mib
		f.members[1].Quota = 0
		f.members[2].Quota = 0

		c := f.cluster(policy(config.ActionDisarm))
		c.Run.Trigger.Kind = remediate.TriggerHand
		wantOutcome(t, execute(t.Context(), t, c), remediate.Refused, "90% of the quota of 100 MiB")
	})
}
