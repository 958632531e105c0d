// SPDX-License-Identifier: Apache-2.0

package action_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

// fragmented returns a cluster in which every member has space to reclaim: 900 MiB on m1 (the leader), 600 MiB
// on m2, and 800 MiB on m3.
func fragmented() *fakeCluster {
	f := newFakeCluster()
	for i, used := range []int64{100, 400, 200} {
		f.members[i].Status.DBSize = 1000 * mib
		f.members[i].Status.DBInUse = used * mib
	}
	return f
}

// TestDefrag checks that the followers are defragmented first and that the leader transfers leadership before
// its own turn.
func TestDefrag(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fragmented()
		run := f.plan(t, policy(config.ActionDefrag))
		wantOutcome(t, run, remediate.Planned, "4 steps")
		wantSteps(t, run, "defrag move_leader defrag")

		run = f.run(t, policy(config.ActionDefrag))
		wantOutcome(t, run, remediate.Succeeded, "")
		wantCalls(t, f,
			"defragment http://m2",
			"defragment http://m3",
			"expect m2",
			"move_leader http://m1 m2",
			"defragment http://m1",
		)
		if run.Reclaimed() != 2300*mib || run.EstimatedReclaimBytes() != 2300*mib {
			t.Errorf("reclaimed %d of %d bytes, want 2300 MiB for both", run.Reclaimed(), run.EstimatedReclaimBytes())
		}
		const want = "600 MiB of 1000 MiB reclaimable"
		if got := run.Steps[0].Reason; got != want {
			t.Errorf("got reason %q, want %q", got, want)
		}

		// A second run finds nothing to reclaim.
		wantOutcome(t, f.run(t, policy(config.ActionDefrag)), remediate.NothingToDo,
			"m1: 0 B of 100 MiB reclaimable, not more than min_reclaimable 100MiB (--min-reclaimable); m2: ")
	})
}

// TestDefragSkips checks the conditions under which a member is not defragmented.
func TestDefragSkips(t *testing.T) {
	for name, test := range map[string]struct {
		edit   func(*etcd.MemberState)
		reason string
	}{
		"a learner": {edit: func(m *etcd.MemberState) { m.Learner = true }},
		"little to reclaim": {
			edit: func(m *etcd.MemberState) {
				m.Status.DBSize = 163 * mib
				m.Status.DBInUse = 151 * mib
			},
			reason: "m2: 12 MiB of 163 MiB reclaimable, not more than min_reclaimable 100MiB",
		},
		"little fragmentation": {
			edit:   func(m *etcd.MemberState) { m.Status.DBInUse = 700 * mib },
			reason: "m2: 300 MiB of 1000 MiB reclaimable, less than min_fragmentation 0.45",
		},
		"size in use exceeds the database size": {
			edit:   func(m *etcd.MemberState) { m.Status.DBInUse = 2000 * mib },
			reason: "m2: 0 B",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFakeCluster()
			f.members[1].Status.DBSize = 1000 * mib
			if run := f.plan(t, policy(config.ActionDefrag)); len(run.Steps) != 1 {
				t.Fatalf("got %d steps before the edit, want 1: %s", len(run.Steps), run.Reason)
			}

			test.edit(&f.members[1])
			wantOutcome(t, f.plan(t, policy(config.ActionDefrag)), remediate.NothingToDo, test.reason)
		})
	}
}

// TestDefragLeader checks the cases in which the leader is defragmented without a leadership transfer and
// those in which the transfer fails.
func TestDefragLeader(t *testing.T) {
	keepLeader := policy(config.ActionDefrag)
	keepLeader.Defrag.MoveLeader = false

	for name, test := range map[string]struct {
		edit    func(*fakeCluster)
		policy  config.Policy
		outcome remediate.Outcome
		reason  string
		calls   string
	}{
		"move_leader is off": {
			edit:    func(*fakeCluster) {},
			policy:  keepLeader,
			outcome: remediate.Succeeded,
			calls:   "defragment http://m1",
		},
		"the only voter": {
			edit:    func(f *fakeCluster) { f.members = f.members[:1] },
			policy:  policy(config.ActionDefrag),
			outcome: remediate.Succeeded,
			calls:   "defragment http://m1",
		},
		"no other voter is healthy": {
			edit: func(f *fakeCluster) {
				f.members[1].ReadErr = errTest
				f.members[2].ReadErr = errTest
			},
			policy:  policy(config.ActionDefrag),
			outcome: remediate.Refused,
			reason:  "no other voter is healthy",
		},
		"no member list": {
			edit: func(f *fakeCluster) {
				f.editObservation = func(o *etcd.Observation) { *o = etcd.Observation{MemberListErr: errTest} }
			},
			policy:  policy(config.ActionDefrag),
			outcome: remediate.Refused,
			reason:  "the member list is unknown: test error",
		},
		"the transfer fails": {
			edit: func(f *fakeCluster) {
				f.fail["move_leader"] = errTest
			},
			policy:  policy(config.ActionDefrag),
			outcome: remediate.Failed,
			reason:  "test error",
			calls:   "expect m2,move_leader http://m1 m2",
		},
		"the leader does not change": {
			edit: func(f *fakeCluster) {
				f.editObservation = func(o *etcd.Observation) {
					for i := range o.Members {
						o.Members[i].Status.Leader = 1
					}
				}
			},
			policy:  policy(config.ActionDefrag),
			outcome: remediate.Failed,
			reason:  "did not transfer leadership",
			calls:   "expect m2,move_leader http://m1 m2",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFakeCluster()
				f.members[0].Status.DBSize = 1000 * mib
				test.edit(f)

				wantOutcome(t, f.run(t, test.policy), test.outcome, test.reason)
				if got := strings.Join(f.calls, ","); got != test.calls {
					t.Errorf("calls %s\nwant  %s", got, test.calls)
				}
			})
		})
	}
}

// TestDefragOfNewLeader checks that a follower that becomes the leader during the run is defragmented last.
func TestDefragOfNewLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fragmented()
		f.beforeCall = func(string) {
			f.beforeCall = nil
			f.leader = 3
		}

		wantOutcome(t, f.run(t, policy(config.ActionDefrag)), remediate.Succeeded, "")
		wantCalls(t, f,
			"defragment http://m2",
			"defragment http://m1",
			"expect m1",
			"move_leader http://m3 m1",
			"defragment http://m3",
		)
	})
}

// TestDefragErrors checks that a failed request stops the run. Each case is keyed by the expected reason.
func TestDefragErrors(t *testing.T) {
	for wantReason, test := range map[string]struct {
		err     error
		delay   time.Duration // how long the request takes to fail
		outcome remediate.Outcome
	}{
		"m2 may have left a member/snap/db.tmp.* file": {err: errTest, outcome: remediate.Failed},
		"configure the client URL of each member":      {err: etcd.ErrOtherMember, outcome: remediate.Refused},
		"has not finished its defragmentation within 3m31": {
			err:     context.DeadlineExceeded,
			delay:   5 * time.Minute,
			outcome: remediate.Failed,
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := fragmented()
			f.fail["defragment"] = test.err
			f.beforeCall = func(string) { time.Sleep(test.delay) }

			wantOutcome(t, f.run(t, policy(config.ActionDefrag)), test.outcome, wantReason)
			wantCalls(t, f, "defragment http://m2") // and no other member
		})
	}
}

// TestDefragInterrupted checks that a canceled run finishes the current member and does not start another.
func TestDefragInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fragmented()
		ctx, stop := context.WithCancel(t.Context())
		f.beforeCall = func(string) { stop() }

		run := execute(ctx, t, f.runContext(policy(config.ActionDefrag)))
		wantOutcome(t, run, remediate.Interrupted, "")
		wantCalls(t, f, "defragment http://m2")
		if !run.Steps[0].Succeeded() || run.Steps[0].AfterBytes != 400*mib {
			t.Errorf("the step was not completed: %+v", run.Steps[0])
		}
	})
}

// TestDefragVerify checks how a member's state after its defragmentation determines the run's outcome.
func TestDefragVerify(t *testing.T) {
	for name, test := range map[string]struct {
		edit    func(m *etcd.MemberState, since time.Duration)
		outcome remediate.Outcome
		reason  string
	}{
		"healthy after a while": {
			edit: func(m *etcd.MemberState, since time.Duration) {
				if since < 20*time.Second {
					m.StatusErr = errTest
				}
			},
			outcome: remediate.Succeeded,
		},
		"unhealthy": {
			edit:    func(m *etcd.MemberState, _ time.Duration) { m.ReadErr = errTest },
			outcome: remediate.Failed,
			reason:  "m3 is unhealthy 30s after",
		},
		"no effect": {
			edit:    func(m *etcd.MemberState, _ time.Duration) { m.Status.DBSize = 990 * mib },
			outcome: remediate.Failed,
			reason:  "had no effect: still 790 MiB of 990 MiB",
		},
		"database grew because of new data": {
			edit: func(m *etcd.MemberState, _ time.Duration) {
				m.Status.DBSize = 1001 * mib
				m.Status.DBInUse = 1001 * mib
			},
			outcome: remediate.Succeeded,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFakeCluster()
				f.members[2].Status.DBSize = 1000 * mib
				f.members[2].Status.DBInUse = 200 * mib

				var defraggedAt time.Time
				f.beforeCall = func(string) { defraggedAt = time.Now() }
				f.editObservation = func(o *etcd.Observation) {
					if !defraggedAt.IsZero() {
						test.edit(&o.Members[2], time.Since(defraggedAt))
					}
				}

				wantOutcome(t, f.run(t, policy(config.ActionDefrag)), test.outcome, test.reason)
			})
		})
	}
}
