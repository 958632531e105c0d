// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"maps"
	"strings"
	"syscall"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/tools/lab"
)

// leaseTTL is how long the election and the lock outlive the process that holds them.
const leaseTTL = 15 * time.Second

// TestSchedule checks that only the elected one of three replicas acts on a schedule, and that its successor takes the
// schedule over. A single notification to a standby is enough for that standby to act.
func TestSchedule(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, 3)
	replicas := c.startReplicas(3, strings.Replace(defragAction, "{", "{every: 24h, ", 1))
	leader, successor, standby := replicas[0], replicas[1], replicas[2]

	leader.awaitRuns(1, "defrag", remediate.Succeeded)
	expectThroughout(t, tick+time.Second, "the schedule has caused one run", func() bool {
		return leader.runs("defrag", remediate.NothingToDo)+int(successor.metric("runs_total")+standby.metric("runs_total")) == 0
	})
	c.expectDefrags(1, c.Members()...)
	standby.awaitMetric("blocked", 0)

	must(t, leader.Process.Stop(deadline))
	successor.expectIdleRun("defrag", remediate.NothingToDo)

	c.fragment()
	standby.fire(fragmentedAlert)
	standby.awaitRuns(1, "defrag", remediate.Succeeded)
	standby.expectMetric("leader", 0)
	c.expectDefrags(2, c.Members()...)
}

// TestPausedLeader checks that a standby leaves a recovery to the elected replica for as long as that replica holds its
// lease, even if it shows no progress. To a standby, a pause looks just like a long survey of the keys.
func TestPausedLeader(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	replicas := c.startReplicas(2, recoverAction)
	leader, standby := replicas[0], replicas[1]

	leader.command("pause")
	c.raiseAlarm(pb.AlarmType_NOSPACE)
	leader.expectBlocked("recover_space", "paused", 0)
	expectThroughout(t, leaseTTL+tick, "the standby is idle", func() bool { return len(standby.steps()) == 0 })
	leader.awaitMetric("leader", 1)

	leader.command("resume")
	leader.awaitRuns(1, "recover_space", remediate.Succeeded)
}

// TestStandbyKeepsItsKey checks that a standby stays a candidate if it loses its member after a compaction. Under
// NOSPACE, it could not join the election again.
func TestStandbyKeepsItsKey(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	replicas := c.startReplicas(2, recoverAction)
	candidates := c.keys(remediate.KeyPrefix)

	c.fragment()
	must(t, c.Member(0).Restart(t.Context()), c.WaitReady(t.Context()))
	expectThroughout(t, 2*tick, "the candidates keep their keys", func() bool {
		return maps.Equal(c.keys(remediate.KeyPrefix), candidates)
	})

	must(t, replicas[0].Process.Stop(deadline))
	replicas[1].awaitMetric("leader", 1)
}

// TestRecoveryWithThreeReplicas checks that a recovery from a flood of events is no worse than with one replica.
func TestRecoveryWithThreeReplicas(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain, QuotaBytes: quota})
	replicas := c.startReplicas(3, recoverAndPruneAction)

	replicas[0].command("pause")
	c.fillWithEvents("/registry/", 10)
	before := c.countLogged(logDefragStarted, c.Member(0)) // the same for every member
	replicas[0].command("resume")

	c.awaitRecovery()
	c.expectPrunedToTarget()
	if steps := append(replicas[1].steps(), replicas[2].steps()...); len(steps) > 0 {
		t.Errorf("the standbys took part in the recovery: %q", steps)
	}
	for _, m := range c.Members() {
		if n := c.countLogged(logDefragStarted, m) - before; n > 2 {
			t.Errorf("%s was defragmented %d times", m.Name(), n)
		}
	}
}

// killLeaderInRecovery fills the cluster, and kills the elected one of two replicas while it is defragmenting the first
// member. That member is stalled until release is called.
func (c *cluster) killLeaderInRecovery() (standby *server, first *lab.Member, release func()) {
	c.t.Helper()
	replicas := c.startReplicas(2, recoverAction)

	replicas[0].command("pause")
	c.fillWithHistory()
	first = c.follower()
	release = c.stallDefrag(first)
	replicas[0].command("resume")

	c.awaitDefrag(first, 1)
	must(c.t, replicas[0].Kill())
	return replicas[1], first, release
}

// TestTakeover checks that a standby finishes the recovery when the elected replica's lease has ended.
func TestTakeover(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain, QuotaBytes: quota})
	standby, _, release := c.killLeaderInRecovery()
	release()

	standby.awaitRuns(1, "recover_space", remediate.Succeeded)
	c.awaitRecovery()
	c.expectDefrags(1, c.Members()...)
}

// TestTakeoverAfterDeath kills the member along with the replica that is defragmenting it, as when their node runs out
// of memory. The standby must not risk the next member, but a person may.
func TestTakeoverAfterDeath(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain, QuotaBytes: quota})
	standby, victim, _ := c.killLeaderInRecovery()
	must(t, victim.Kill())
	standby.expectBlocked("recover_space", "died", 0)

	output := paste(t, exitOK, standby.awaitLog("run finished", "check=died"), "run recover_space", "--yes")
	expectContains(t, output, "warning: died", "warning: election")
	c.awaitRecovery()
}

// TestReplicasWithoutElection starts two replicas under NOSPACE, when they cannot hold an election. Together they must
// not delete more events than a single replica would.
func TestReplicasWithoutElection(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	c.fillWithEvents("/registry/", 10)

	var replicas []*server
	for range 2 {
		c.configure(nil, recoverAndPruneAction)
		replicas = append(replicas, c.startEnforcing())
	}
	c.awaitRecovery()
	for _, s := range replicas {
		s.awaitMetric("in_progress", 0)
	}

	must(t, c.RecoverSpace(t.Context())) // makes any late deletes show in the size in use
	c.expectPrunedToTarget()
}

// TestLostLock suspends a replica during a step until its leases have expired. It must not continue its run while
// another process holds the lock.
func TestLostLock(t *testing.T) {
	t.Parallel()
	c := startFragmented(t, 3)
	first := c.follower()
	release := c.stallDefrag(first)

	s := c.startEnforcing()
	s.fire(fragmentedAlert)
	c.awaitDefrag(first, 1)
	must(t, s.Signal(syscall.SIGSTOP))
	release()
	c.startRun("defrag", "--settle=10m").awaitOutput("for the cluster to settle")

	must(t, s.Signal(syscall.SIGCONT))
	s.expectBlocked("defrag", "lock", 1)
}

// TestLongDefragKeepsLease checks that the remediator stays the leader while etcd's former leader is defragmented
// for longer than the lease's TTL. That member renewed all leases and is the only configured endpoint.
func TestLongDefragKeepsLease(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain, QuotaBytes: quota}, recoverAction)
	member := c.Member(c.leader())
	edit(t, c.file, strings.Join(c.Endpoints(), ", ")+"]", member.ClientURL()+"]\n    discover: true")
	s := c.startEnforcing()
	s.awaitMetric("leader", 1)

	s.command("pause")
	c.fillWithHistory()
	release := c.stallDefrag(member)
	s.command("resume")
	c.awaitDefrag(member, 1)
	expectThroughout(t, leaseTTL+tick, "the remediator is the leader", func() bool { return s.metric("leader") == 1 })

	release()
	c.awaitRecovery()
}

// TestElection checks that a replica leads again after etcd's leader has failed, after the elected replica has
// resigned, and after the keys of the election were deleted.
func TestElection(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain})
	replicas := c.startReplicas(2, recoverAction)
	a, b := replicas[0], replicas[1]

	member := c.Member(c.leader())
	must(t, member.Kill(), c.WaitReady(t.Context()), member.Restart(t.Context()), c.WaitReady(t.Context()))
	a.awaitMetric("leader", 1)
	b.expectMetric("leader", 0)

	must(t, a.Process.Stop(deadline))
	c.expectCount(remediatorPrefix, 1)
	b.awaitMetric("leader", 1)

	_, err := c.client().Delete(t.Context(), remediatorPrefix, clientv3.WithPrefix())
	must(t, err)
	awaitTrue(t, "the replica campaigns again", func() bool { return c.count(remediatorPrefix) == 1 })
	b.awaitMetric("leader", 1)
}
