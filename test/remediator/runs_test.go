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

// TestInterrupted holds up the defragmentation of one member. Meanwhile no other member and no
// other cluster is defragmented. SIGTERM waits for the member, a second one or SIGKILL does
// not, and the next process does not defragment it again.
func TestInterrupted(t *testing.T) {
	t.Parallel()
	c, other := start(t, lab.Options{TLS: lab.Plain}), start(t, lab.Options{Members: 1, TLS: lab.Plain})
	c.fragment()
	other.fragment()
	follower := c.Member((c.leader() + 1) % 3)
	p := startSlow(t, follower, "/Defragment")
	endpoints := strings.Replace(strings.Join(c.Endpoints(), ", "), follower.ClientURL(), p.url, 1)
	c.file = writeConfig(t, fmt.Sprintf("clusters:\n  - {name: lab, endpoints: [%s]}\n  - {name: other, endpoints: [%s]}\n", endpoints, other.Endpoints()[0]),
		"name: reclaim, "+strings.Replace(defrag, "[lab]", "[lab, other]", 1))

	s := serve(t, c.file, "--mode=enforce", open)
	for _, name := range []string{"lab", "other"} {
		await(t, name+" is stable", func() error { return c.plan("defrag", "--cluster="+name) })
	}
	s.fire("EtcdFragmented")
	p.answered(t)
	s.post("/api/v1/alerts", message("firing", "EtcdFragmented", "other"))
	s.awaitMetric("queue_length", 1)
	throughout(t, 3*time.Second, "the other cluster waits", func() bool { return other.logged(defragmentation, other.Member(0)) == 0 })

	held := slices.DeleteFunc(s.runs(), func(r remediate.Run) bool { return r.Cluster != "lab" })[0]
	if last := held.Steps[len(held.Steps)-1]; last.URL != p.url || !last.FinishedAt.IsZero() {
		t.Errorf("the newest run during the defragmentation of %s: %+v", p.url, held)
	}
	must(t, s.Kill())

	s = serve(t, c.file, "--mode=enforce", open)
	await(t, "both clusters are done", func() error {
		finished := 0
		for _, run := range s.runs() {
			if run.Outcome == remediate.Succeeded {
				finished++
			}
			if run.ID == held.ID && (!run.Interrupted || run.Steps[len(run.Steps)-1].Error != "interrupted") {
				t.Fatalf("after kill -9: %+v", run)
			}
		}
		if finished < 2 {
			s.post("/-/resume", "{}")
			return fmt.Errorf("%+v", s.runs())
		}
		return nil
	})
	if len(p.answers) > 0 {
		t.Error("a member was defragmented twice")
	}

	for _, signals := range []int{1, 2} {
		c.fragment()
		await(t, "the cluster is stable", func() error { return c.plan("defrag", "--cluster=lab") })
		s.fire("EtcdFragmented")
		p.answered(t)
		must(t, s.Signal(syscall.SIGTERM))
		select {
		case <-s.Done():
			t.Errorf("it did not wait for the member:\n%s", s.Log())
		case <-time.After(time.Second):
		}
		if signals == 1 {
			p.release <- struct{}{}
		} else {
			must(t, s.Signal(syscall.SIGTERM))
		}
		<-s.Done()
		if status := s.ProcessState.ExitCode(); status != signals-1 {
			t.Errorf("exit status %d after %d signals", status, signals)
		}
		s = serve(t, c.file, "--mode=enforce", open)
		runs := s.runs()
		i := slices.IndexFunc(runs, func(r remediate.Run) bool { return r.Interrupted })
		if last := runs[i].Steps[len(runs[i].Steps)-1]; last.URL != p.url || last.Done() != (signals == 1) {
			t.Errorf("after %d signals: %+v", signals, runs[i])
		}
		s.ends(remediate.Succeeded, remediate.NothingToDo) // the member may have been the last one
	}
}

// TestReplicas: the replica that acts is suspended during a step for longer than its leases. The
// other one takes over, and the first does not continue while the other one holds the lock.
func TestReplicas(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain})
	c.fragment()

	a := c.replica("enforce", "name: reclaim, "+defrag)
	a.awaitMetric("leader", 1)
	_, planned := c.run("plan", "defrag")
	first := c.Member(slices.Index(c.Endpoints(), planned.Steps[0].URL))
	b := c.replica("enforce", "name: reclaim, "+strings.Replace(defrag, "settle: 0s", "settle: 10m", 1))

	release := c.stallDefrag(first)
	a.fire("EtcdFragmented")
	c.awaitDefrag(first)
	must(t, a.Signal(syscall.SIGSTOP))
	release()

	b.awaitMetric("leader", 1)
	b.fire("EtcdFragmented")
	b.until("b has defragmented a member", func(r remediate.Run) bool { return len(done(r)) == 1 })

	check := c.expectNoChange()
	must(t, a.Signal(syscall.SIGCONT))
	await(t, "a waits for the lock", isTrue(func() bool { return strings.Contains(a.Log(), "another process has a run in progress") }))
	check()
}

// TestManualRunsShareLock: a manual run waits for a run in progress, also next to a server in plan
// mode, which does not campaign. It does not wait for an idle leader.
func TestManualRunsShareLock(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{Members: 2, TLS: lab.Plain})
	c.fragment()
	c.replica("enforce", "name: reclaim, "+defrag).awaitMetric("leader", 1)

	s := c.replica("plan", "name: reclaim, "+defrag)
	first := exec.CommandContext(t.Context(), *program, "run", "defrag", "--yes", "--settle=10m", "--config.file="+c.file)
	must(t, first.Start())
	s.until("a member is done", func(r remediate.Run) bool { return len(done(r)) == 1 })

	c.replica("plan", "name: reclaim, "+defrag)
	c.refuses("election", "another process has a run in progress", "defrag")
	c.expectCount(electionPrefix+"election/", 1)

	must(t, first.Process.Signal(os.Interrupt))
	_ = first.Wait()
	c.succeeds("defrag")
	if count := c.logged(defragmentation, c.Members()...); count != 2 {
		t.Errorf("%d defragmentations of two members", count)
	}
}

// TestLongDefragKeepsLease: etcd's leader, which renews all leases and is the only configured
// endpoint, is defragmented for longer than a lease lasts.
func TestLongDefragKeepsLease(t *testing.T) {
	t.Parallel()
	c := start(t, lab.Options{TLS: lab.Plain, QuotaBytes: quota}, full)
	member := c.Member(c.leader())
	edit(t, c.file, strings.Join(c.Endpoints(), ", ")+"]", member.ClientURL()+"]\n    discover: true")
	edit(t, c.file, "enabled: false", "enabled: true")
	s := serve(t, c.file, "--mode=enforce", open)
	s.awaitMetric("leader", 1)

	c.fillWithHistory()
	release := c.stallDefrag(member)
	s.fire("EtcdAlarmNoSpace")
	c.awaitDefrag(member)
	throughout(t, 25*time.Second, "it is the leader", func() bool { return s.metric("leader") == 1 })

	release()
	s.reaches(remediate.Succeeded)
	c.awaitRecovery()
}

// TestTwoActors: two replicas that start under NOSPACE cannot hold an election. Together they delete
// no more events than one would.
func TestTwoActors(t *testing.T) {
	t.Parallel()
	c := single(t)
	c.fillWithEvents("/registry/", 10)

	replicas := []*server{c.replica("enforce", pruning), c.replica("enforce", pruning)}
	for _, s := range replicas {
		s.fire("EtcdAlarmNoSpace")
	}
	c.awaitRecovery()
	for _, s := range replicas {
		s.ends(remediate.Succeeded, remediate.NothingToDo)
	}

	must(t, c.RecoverSpace(t.Context())) // so that late deletes show in the size
	c.expectPrunedToTarget()
}

// TestIdleLeader: a standby ends the outage if the leader does nothing about it.
func TestIdleLeader(t *testing.T) {
	t.Parallel()
	c := single(t)
	c.replica("enforce", full).awaitMetric("leader", 1)
	standby := c.replica("enforce", full)

	c.fillWithHistory()
	standby.fire("EtcdAlarmNoSpace")
	run := standby.reaches(remediate.Succeeded)
	c.awaitRecovery()

	if waited := run.Steps[0].StartedAt.Sub(run.AcceptedAt); waited < 15*time.Second {
		t.Errorf("the standby gave the leader %s, want 15s", waited)
	}
}
