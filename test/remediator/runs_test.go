// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/test/lab"
)

// TestInterrupted stalls one member's defragmentation. Meanwhile, no other member or cluster may be
// defragmented. After one SIGTERM, the server waits for the member; after a second SIGTERM or a SIGKILL, it
// does not. The next process must not defragment the member again.
func TestInterrupted(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain})
	other := start(t, lab.Options{Members: 1, TLS: lab.Plain})
	c.fragment()
	other.fragment()

	follower := c.follower()
	p := startStallingProxy(t, follower, "/Defragment")
	endpoints := strings.Replace(strings.Join(c.Endpoints(), ", "), follower.ClientURL(), p.url, 1)
	clusters := fmt.Sprintf("clusters:\n  - {name: lab, endpoints: [%s]}\n  - {name: other, endpoints: [%s]}\n",
		endpoints, other.Endpoints()[0])
	c.file = writeConfig(t, clusters, strings.Replace(defragPolicy, "[lab]", "[lab, other]", 1))

	s := c.startEnforcing()
	for _, name := range []string{"lab", "other"} {
		await(t, name+" is stable", func() error { return c.plan("defrag", "--cluster="+name) })
	}

	s.fire("EtcdFragmented")
	p.awaitResponse(t)
	s.post("/api/v1/alerts", notification("firing", "EtcdFragmented", "other"))
	s.awaitMetric("queue_length", 1)
	expectThroughout(t, 3*time.Second, "the other cluster waits", func() bool {
		return other.countLogged(logDefragStarted, other.Member(0)) == 0
	})

	held := slices.DeleteFunc(s.runs(), func(r remediate.Run) bool { return r.Cluster != "lab" })[0]
	if last := held.Steps[len(held.Steps)-1]; last.URL != p.url || !last.FinishedAt.IsZero() {
		t.Errorf("the newest run during the defragmentation of %s: %+v", p.url, held)
	}
	must(t, s.Kill())

	s = c.startEnforcing()
	await(t, "both clusters are done", func() error {
		finished := 0
		for _, run := range s.runs() {
			if run.Outcome == remediate.Succeeded {
				finished++
			}
			if run.ID != held.ID {
				continue
			}
			if !run.Interrupted || run.Steps[len(run.Steps)-1].Error != "interrupted" {
				t.Fatalf("the run that was killed is not recorded as interrupted: %+v", run)
			}
		}

		if finished < 2 {
			s.post("/-/resume", "{}") // makes the server retry without its usual delay
			return fmt.Errorf("%+v", s.runs())
		}
		return nil
	})
	if len(p.responses) > 0 {
		t.Error("a member was defragmented twice")
	}

	s = c.terminateDuringStep(s, p, 1)
	c.terminateDuringStep(s, p, 2)
}

// terminateDuringStep sends the server one or two SIGTERMs while the proxy is stalling a defragmentation.
// It checks that only the second signal abandons the step. It then starts and returns a new server.
func (c *cluster) terminateDuringStep(s *server, p *stallingProxy, signals int) *server {
	t := c.t
	t.Helper()
	c.fragment()
	await(t, "the cluster is stable", func() error { return c.plan("defrag", "--cluster=lab") })
	s.fire("EtcdFragmented")
	p.awaitResponse(t)

	must(t, s.Signal(syscall.SIGTERM))
	s.awaitLog("shutting down after the current step")
	expectThroughout(t, time.Second, "the server waits for the member", func() bool { return !s.Ended() })

	graceful := signals == 1
	wantStatus := exitOK
	if graceful {
		p.release <- struct{}{}
	} else {
		wantStatus = exitFailed
		must(t, s.Signal(syscall.SIGTERM))
	}
	awaitTrue(t, "the server has exited", s.Ended)
	if status := s.ProcessState.ExitCode(); status != wantStatus {
		t.Errorf("exit status %d after %d signals", status, signals)
	}

	s = c.startEnforcing()
	runs := s.runs()
	i := slices.IndexFunc(runs, func(r remediate.Run) bool { return r.Interrupted })
	if last := runs[i].Steps[len(runs[i].Steps)-1]; last.URL != p.url || last.Succeeded() != graceful {
		t.Errorf("after %d signals: %+v", signals, runs[i])
	}
	s.retryUntil(remediate.Succeeded, remediate.NothingToDo) // the stalled member may have been the last in the plan
	return s
}

// TestReplicas suspends the acting replica during a step until its leases have expired. The standby
// must take over, and the suspended replica must not continue its run while the standby holds the lock.
func TestReplicas(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain})
	c.fragment()

	a := c.startReplica("enforce", defragPolicy)
	a.awaitMetric("leader", 1)
	await(t, "the cluster is stable", func() error { return c.plan("defrag") })
	_, planned := c.run("plan", "defrag")
	first := c.Member(slices.Index(c.Endpoints(), planned.Steps[0].URL))
	b := c.startReplica("enforce", strings.Replace(defragPolicy, "settle: 0s", "settle: 10m", 1))

	release := c.stallDefrag(first)
	a.fire("EtcdFragmented")
	c.awaitDefrag(first)
	must(t, a.Signal(syscall.SIGSTOP))
	release()

	b.awaitMetric("leader", 1)
	b.fire("EtcdFragmented")
	b.awaitNewestRun("b has defragmented a member", func(r remediate.Run) bool {
		return len(defragmentedMembers(r)) == 1
	})

	check := c.expectNoChange()
	must(t, a.Signal(syscall.SIGCONT))
	a.awaitLog("another process has a run in progress")
	check()
}

// TestManualRunsShareLock checks that a manual run waits for a run in progress but not for an idle leader.
// The same applies to manual runs through a server in plan mode, which does not campaign.
func TestManualRunsShareLock(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain})
	c.fragment()
	c.startReplica("enforce", defragPolicy).awaitMetric("leader", 1)

	s := c.startReplica("plan", defragPolicy)
	first := exec.CommandContext(t.Context(), *program, "run", "defrag", "--yes", "--settle=10m", "--config.file="+c.file)
	must(t, first.Start())
	s.awaitNewestRun("a member is done", func(r remediate.Run) bool { return len(defragmentedMembers(r)) == 1 })

	c.startReplica("plan", defragPolicy)
	c.expectRefusal("election", "another process has a run in progress", "defrag")
	c.expectCount(electionPrefix+"election/", 1)

	must(t, first.Process.Signal(os.Interrupt))
	_ = first.Wait()
	c.expectSuccess("defrag")
	if count := c.countLogged(logDefragStarted, c.Members()...); count != 2 {
		t.Errorf("%d defragmentations, want 2", count)
	}
}

// TestLongDefragKeepsLease checks that the remediator stays the leader while etcd's leader is defragmented
// for longer than the lease's TTL. etcd's leader renews all leases and is the only configured endpoint.
func TestLongDefragKeepsLease(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain, QuotaBytes: quota}, recoverPolicy)
	member := c.Member(c.leader())
	edit(t, c.file, strings.Join(c.Endpoints(), ", ")+"]", member.ClientURL()+"]\n    discover: true")
	enableElection(t, c.file)
	s := c.startEnforcing()
	s.awaitMetric("leader", 1)

	c.fillWithHistory()
	release := c.stallDefrag(member)
	s.fire("EtcdAlarmNoSpace")
	c.awaitDefrag(member)
	expectThroughout(t, 25*time.Second, "the remediator is the leader", func() bool { return s.metric("leader") == 1 })

	release()
	s.awaitOutcome(remediate.Succeeded)
	c.awaitRecovery()
}

// TestTwoReplicasUnderNoSpace starts two replicas under NOSPACE, when they cannot hold an election. Together they must
// not delete more events than a single replica would.
func TestTwoReplicasUnderNoSpace(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	c.fillWithEvents("/registry/", 10)

	replicas := []*server{c.startReplica("enforce", recoverAndPrunePolicy), c.startReplica("enforce", recoverAndPrunePolicy)}
	for _, s := range replicas {
		s.fire("EtcdAlarmNoSpace")
	}
	c.awaitRecovery()
	for _, s := range replicas {
		s.retryUntil(remediate.Succeeded, remediate.NothingToDo)
	}

	must(t, c.RecoverSpace(t.Context())) // makes any late deletes show in the size in use
	c.expectPrunedToTarget()
}

// TestIdleLeader checks that a standby replica ends an outage if the leader does nothing.
func TestIdleLeader(t *testing.T) {
	t.Parallel()
	c := startSingle(t)
	c.startReplica("enforce", recoverPolicy).awaitMetric("leader", 1)
	standby := c.startReplica("enforce", recoverPolicy)

	c.fillWithHistory()
	standby.fire("EtcdAlarmNoSpace")
	run := standby.awaitOutcome(remediate.Succeeded)
	c.awaitRecovery()

	if waited := run.Steps[0].StartedAt.Sub(run.AcceptedAt); waited < 15*time.Second {
		t.Errorf("the standby waited %s for the leader, want at least 15s", waited)
	}
}
