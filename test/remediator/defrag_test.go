// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab"
)

// TestDefrag checks that an alert defragments the followers first, and the leader last, after it has transferred its
// leadership. The learner is skipped.
func TestDefrag(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{})
	voters := slices.SortedFunc(slices.Values(c.Members()), byID)
	learner, err := c.AddLearner(t.Context())
	must(t, err)
	c.configure(nil, defragAction)
	c.fragment()

	// Going by IDs alone, this leader would be first.
	must(t, c.MoveLeader(t.Context(), slices.Index(c.Members(), voters[0])))
	s := c.startEnforcing()
	s.fire(fragmentedAlert)
	s.awaitRuns(1, "defrag", remediate.Succeeded)

	want := fmt.Sprintf("defrag %s, defrag %s, move_leader %s, defrag %[3]s", voters[1].Name(), voters[2].Name(), voters[0].Name())
	if got := strings.Join(s.steps(), ", "); got != want {
		t.Fatalf("%sthe steps were %s, want %s", violation, got, want)
	}
	c.expectDefrags(1, voters...)
	c.expectDefrags(0, learner)

	if reclaimed := s.metric("reclaimed_bytes_total"); reclaimed < 3*7<<20 {
		t.Errorf("%v bytes were reclaimed, want about 8 MiB per voter", reclaimed)
	}
	expectContains(t, s.awaitPage("succeeded"), "EtcdFragmented", "defragment "+voters[0].Name())
}

// TestOneURL checks that each member is defragmented exactly once when all members are behind one load balancer.
func TestOneURL(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, 3)
	url := startLoadBalancer(t, func(n int) *lab.Member { return c.Member(n % 3) })
	c.file = writeConfig(t, "clusters:\n  - {name: lab, discover: true, endpoints: ['"+url+"']}\n", defragAction)

	c.expectSuccess("defrag")
	c.expectDefrags(1, c.Members()...)
}

// TestOtherMemberResponds checks that the leader is not defragmented when new connections to a follower's URL reach it.
func TestOtherMemberResponds(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, 2)
	var target atomic.Pointer[lab.Member]
	target.Store(c.follower())
	edit(t, c.file, c.follower().ClientURL(), startLoadBalancer(t, func(int) *lab.Member { return target.Load() }))

	s := c.startEnforcing()
	s.awaitMetric("leader", 1)
	target.Store(c.Member(c.leader()))

	s.fire(fragmentedAlert)
	awaitTrue(t, "the run has ended", func() bool { return s.metric("runs_total") > 0 })
	c.expectDefrags(0, c.Members()...)
	s.expectMetric("blocked", 1, "check=plan")
}

// TestSockets checks that all steps work over Unix sockets.
func TestSockets(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 2, Socket: true}, defragAction)
	c.fragment()
	for _, m := range c.Members() {
		edit(t, c.file, m.ClientURL(), "'"+m.SocketURL()+"'")
	}

	c.expectSuccess("defrag")
	c.expectDefrags(1, c.Members()...)
}

// TestDefragThresholds checks that a member is skipped unless it meets both thresholds. Both are lower for a
// database that is large compared with its quota.
func TestDefragThresholds(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, 1)
	edit(t, c.file, "1MiB", "100MiB, min_fragmentation: 1")

	c.expectOutcome(remediate.NothingToDo, "defrag", "--min-reclaimable=1MiB")
	c.expectOutcome(remediate.NothingToDo, "defrag", "--min-fragmentation=0.5")
	c.expectSuccess("defrag", "--min-reclaimable=1MiB", "--min-fragmentation=0.5")

	c.fragment()
	c.restartWithQuota(c.status().DbSize * 3 / 2)
	c.expectSuccess("defrag")
}

// TestLongPauseNearQuota checks that max_pause only warns above 80% of the quota, because NOSPACE would be worse.
func TestLongPauseNearQuota(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, 2)
	for _, m := range c.Members() {
		status, err := c.client().Status(t.Context(), m.ClientURL())
		must(t, err)
		m.AddArgs(fmt.Sprint("--quota-backend-bytes=", status.DbSize*110/100))
		must(t, m.Restart(t.Context()), c.WaitReady(t.Context()))
	}

	expectWarning(t, c.expectSuccess("defrag", "--max-pause=1ms"), "max_pause")
	c.expectDefrags(1, c.Members()...)
}

// TestDefragStopsAtFailure checks that the leader is not defragmented after a follower has failed.
func TestDefragStopsAtFailure(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, 2)
	c.interpose(c.follower(), "/Defragment").reject.Store(true)

	defer c.expectNoChange()()
	c.expectOutcome(remediate.Failed, "defrag")
}

// TestDeathInMaintenance checks that the server pauses the cluster after a single death in a routine
// defragmentation, even though the member comes back.
func TestDeathInMaintenance(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, 3)
	victim := c.follower()
	c.stallDefrag(victim)

	s := c.startEnforcing()
	s.fire(fragmentedAlert)
	c.awaitDefrag(victim, 1)
	must(t, victim.Kill())
	s.awaitRuns(1, "defrag", remediate.Failed)
	s.expectPausedItself()

	must(t, victim.Restart(t.Context()), c.WaitReady(t.Context()), s.Process.Stop(deadline))
	s = c.startEnforcing()
	s.fire(fragmentedAlert)
	s.expectBlocked("defrag", "paused", 0)

	s.command("resume", "--cluster=lab")
	s.awaitRuns(1, "defrag", remediate.Succeeded)
}

// TestManualRunsShareLock checks that a manual run waits for another one but not for an idle server, and that an
// interrupt ends a run between two members.
func TestManualRunsShareLock(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, 2)
	c.startEnforcing().awaitMetric("leader", 1)

	first := c.startRun("defrag", "--settle=10m")
	first.awaitOutput("for the cluster to settle")
	second := c.expectWait("another process", "defrag")

	must(t, first.Process.Signal(os.Interrupt))
	if report := first.expect(remediate.Failed); len(report.Steps) != 1 {
		t.Errorf("the steps of the interrupted run: %+v, want one", report.Steps)
	}
	second.expect(remediate.Succeeded)
	c.expectDefrags(1, c.Members()...)
}
