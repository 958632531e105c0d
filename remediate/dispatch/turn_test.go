// SPDX-License-Identifier: Apache-2.0

package dispatch

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/state"
)

// editPolicy applies edit to the first policy and reloads the configuration.
func (f *fixture) editPolicy(edit func(*config.Policy)) {
	c := f.currentConfig()
	c.Policies = slices.Clone(c.Policies)
	edit(&c.Policies[0])
	f.Configure(c)
	advance(0) // the fake clock does not advance while the dispatcher is waiting for a mutex
}

// startManually starts a manual run and gives it time to begin.
func (f *fixture) startManually(t *testing.T, q Request) {
	t.Helper()
	if _, err := f.Start(f.ctx, q, "ann"); err != nil {
		t.Fatal(err)
	}
	advance(time.Second)
}

// raiseNoSpace raises the NOSPACE alarm, switches the policy to recover_space, and fires its alert.
func (f *fixture) raiseNoSpace(t *testing.T, cluster string) {
	t.Helper()
	f.editPolicy(func(p *config.Policy) { p.Action = config.ActionRecoverSpace })
	f.noSpace.Store(true)
	f.fireAlert(t, cluster, "1")
}

// wantOutcomesAfter advances the clock by d and checks the outcomes of all runs so far.
func (f *fixture) wantOutcomesAfter(t *testing.T, d time.Duration, want ...remediate.Outcome) {
	t.Helper()
	advance(d)
	if got := f.outcomes(); !slices.Equal(got, want) {
		t.Errorf("outcomes %v, want %v", got, want)
	}
}

// TestApprovalEndsWithPolicy checks that an approved run is refused if its policy has changed since the
// plan was made, and that the alert then gets a new run that awaits approval.
func TestApprovalEndsWithPolicy(t *testing.T) {
	withDispatcher(t, config.ModeApprove, 1, func(f *fixture) {
		f.fireAlert(t, "a", "1")
		advance(time.Minute)
		f.editPolicy(func(p *config.Policy) { p.AcceptUnknownDisk = true })

		if _, err := f.Approve(f.ctx, f.awaitingApproval()[0].ID, "ann"); err != nil {
			t.Error(err)
		}
		f.wantOutcomesAfter(t, 2*time.Minute, remediate.AwaitingApproval, remediate.Refused, remediate.AwaitingApproval)
	})
}

// TestQueuedRunEndsWithPolicy checks that a queued run is refused when its policy changes and that the
// alert then gets a new run under the new policy.
func TestQueuedRunEndsWithPolicy(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.stepDuration = time.Minute
		f.startManually(t, Request{Action: config.ActionCompact, Cluster: "b"})
		f.fireAlert(t, "a", "1")
		advance(time.Second)

		f.editPolicy(func(p *config.Policy) { p.RequireSnapshot = time.Hour })
		f.wantOutcomesAfter(t, 5*time.Minute, remediate.Refused, remediate.Succeeded, remediate.Succeeded)
	})
}

// TestPreemption checks that a recovery stops maintenance on the same cluster after the current step.
func TestPreemption(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.stepDuration = time.Minute
		f.startManually(t, Request{Action: config.ActionDefrag, Cluster: "a"})

		f.raiseNoSpace(t, "a")
		f.wantOutcomesAfter(t, 3*time.Minute, remediate.Interrupted, remediate.Succeeded)
		if n := f.maxActive.Load(); n != 1 {
			t.Errorf("got %d concurrent steps, want 1", n)
		}
	})
}

// TestRecoveryIgnoresOtherClusters checks that a recovery does not wait for maintenance on another
// cluster.
func TestRecoveryIgnoresOtherClusters(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.stepDuration = time.Minute
		f.startManually(t, Request{Action: config.ActionDefrag, Cluster: "b"})

		f.raiseNoSpace(t, "a")
		f.wantOutcomesAfter(t, 70*time.Second, remediate.Succeeded, remediate.Succeeded)
	})
}

// TestRescueDoesNotWait checks that a rescue does not wait for other runs and is repeated only when
// there is new data.
func TestRescueDoesNotWait(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.stepDuration = time.Hour
		f.startManually(t, Request{Action: config.ActionDefrag, Cluster: "a"})

		f.mu.Lock()
		f.stepDuration = 0
		f.mu.Unlock()
		f.editPolicy(func(p *config.Policy) { p.Action = config.ActionSnapshot })
		f.noQuorum.Store(true)
		firingSince := time.Now()
		f.fireAlert(t, "a", "1")
		f.wantOutcomesAfter(t, time.Second, remediate.Succeeded)
		f.wantOutcomesAfter(t, time.Minute, remediate.Succeeded)

		f.writes.Add(1)
		f.wantOutcomesAfter(t, 5*time.Second, remediate.Succeeded, remediate.Succeeded)
		f.fireAlert(t, "a", "1")
		advance(time.Second)
		if got := f.State.Runs()[0].Trigger.FiringSince; !got.Equal(firingSince) {
			t.Errorf("the alert has fired since %s, want %s", got, firingSince)
		}
	})
}

// TestWaitingRunDoesNotBlockOthers checks that a run in a wait step does not hold up other runs on any cluster.
func TestWaitingRunDoesNotBlockOthers(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.startManually(t, Request{
			Action:    config.ActionCompact,
			Cluster:   "a",
			Overrides: &config.Overrides{Keep: new(time.Hour)},
		})

		f.fireAlert(t, "b", "1")
		f.startManually(t, Request{Action: config.ActionCompact, Cluster: "a"})
		f.wantOutcomesAfter(t, time.Second, remediate.Succeeded, remediate.Succeeded)
		f.wantOutcomesAfter(t, time.Hour, remediate.Succeeded, remediate.Succeeded, remediate.Succeeded)
	})
}

// TestNewAlarmStartsRun checks that a new alarm starts a run without a new notification as long as the alert is
// firing.
func TestNewAlarmStartsRun(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.raiseNoSpace(t, "a")
		f.wantOutcomesAfter(t, time.Minute, remediate.Succeeded)

		f.noSpace.Store(true)
		f.wantOutcomesAfter(t, 5*time.Second, remediate.Succeeded, remediate.Succeeded)

		f.resolveAlert(t, "a", "1")
		f.noSpace.Store(true)
		f.wantOutcomesAfter(t, time.Minute, remediate.Succeeded, remediate.Succeeded)
	})
}

// TestRecoveryIsRetried checks that a failed recovery is retried every outageRetryDelay, without backoff.
func TestRecoveryIsRetried(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.stepErr = errors.New("timeout")

		f.raiseNoSpace(t, "a")
		f.wantOutcomesAfter(t, 40*time.Second, remediate.Failed, remediate.Failed, remediate.Failed)
	})
}

// TestLongRecoveryIsRetried checks that the delay after a failed step does not depend on how long the run took.
func TestLongRecoveryIsRetried(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.stepErr = errors.New("timeout")
		f.stepDuration = time.Minute

		f.raiseNoSpace(t, "a")
		// This is long enough for two one-minute runs with outageRetryDelay between them.
		f.wantOutcomesAfter(t, 145*time.Second, remediate.Failed, remediate.Failed)
	})
}

// TestStalled checks that a recovery that could not free enough space is repeated only after the cluster
// changes.
func TestStalled(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.stepErr = errors.New("still full")
		f.stalls = true

		f.raiseNoSpace(t, "a")
		f.wantOutcomesAfter(t, 10*time.Minute, remediate.Failed)

		f.writes.Add(1)
		f.wantOutcomesAfter(t, time.Minute, remediate.Failed, remediate.Failed)
	})
}

// TestManyAlerts checks that routine runs start gradually, that slow runs do not keep the others from
// starting, and that a recovery does not wait for routine runs.
func TestManyAlerts(t *testing.T) {
	const routine = 40
	withDispatcher(t, config.ModeEnforce, routine, func(f *fixture) {
		f.stepDuration = time.Hour
		c := f.currentConfig()
		c.Policies = []config.Policy{{
			Name:     "recover",
			Mode:     config.ModeEnforce,
			Action:   config.ActionRecoverSpace,
			Clusters: []string{"a"},
		}}

		var alerts []state.Alert
		for i := range routine {
			name := fmt.Sprint(i)
			c.Policies = append(c.Policies, config.Policy{
				Name:     name,
				Mode:     config.ModeEnforce,
				Action:   config.ActionCompact,
				Clusters: []string{name},
			})
			c.Clusters = append(c.Clusters, remediate.RunContext{ClusterName: name, Client: f, History: f})
			alerts = append(alerts, state.Alert{Policy: name, Cluster: name})
		}
		f.Configure(c)
		advance(0)

		f.noSpace.Store(true)
		if err := f.State.Accept(append(alerts, state.Alert{Policy: "recover", Cluster: "a"})); err != nil {
			t.Fatal(err)
		}
		advance(1500 * time.Millisecond) // past the dispatcher's first tick, but within startupPeriod
		runs := f.State.Runs()
		if len(runs) != 1+maxStarting || !runs[len(runs)-1].Outage() {
			t.Errorf("%d runs have started, want the recovery and then %d others", len(runs), maxStarting)
		}

		advance(time.Minute)
		if n := f.active.Load(); n != 1+routine {
			t.Errorf("%d runs are active after a minute, want %d", n, 1+routine)
		}
	})
}

// TestOtherClustersChange checks that adding or removing other clusters affects neither a queued run nor the
// retry delay after a refusal.
func TestOtherClustersChange(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.stepDuration = time.Minute
		f.startManually(t, Request{Action: config.ActionCompact, Cluster: "b"})
		f.fireAlert(t, "a", "1")
		advance(time.Second)
		f.configure(config.ModeEnforce, "a", "b", "c")
		f.wantOutcomesAfter(t, 5*time.Minute, remediate.Succeeded, remediate.Succeeded)

		f.refuse.Store(&remediate.Blocked{Reason: "unhealthy"})
		f.fireAlert(t, "a", "1")
		advance(time.Second)
		f.configure(config.ModeEnforce, "a")
		f.wantOutcomesAfter(t, 30*time.Second, remediate.Succeeded, remediate.Succeeded, remediate.Refused)
	})
}
