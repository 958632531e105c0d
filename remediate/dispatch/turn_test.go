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

// editPolicy reloads the configuration with a change.
func (w *world) editPolicy(edit func(*config.Policy)) {
	c := w.currentConfig()
	c.Policies = slices.Clone(c.Policies)
	edit(&c.Policies[0])
	w.Configure(c)
	advance(0) // the fake clock does not advance while the dispatcher is waiting for a mutex
}

// startManually starts a manual run and gives it time to begin.
func (w *world) startManually(t *testing.T, q Request) {
	t.Helper()
	if _, err := w.Start(w.ctx, q, "ann"); err != nil {
		t.Fatal(err)
	}
	advance(time.Second)
}

// raiseNoSpace raises NOSPACE, and sends an alert for a policy that recovers from it.
func (w *world) raiseNoSpace(t *testing.T, cluster string) {
	t.Helper()
	w.editPolicy(func(p *config.Policy) { p.Action = config.ActionRecoverSpace })
	w.noSpace.Store(true)
	w.notify(t, cluster, "1", false)
}

// wantAfter advances the clock, and checks the outcomes of all runs so far.
func (w *world) wantAfter(t *testing.T, d time.Duration, want ...remediate.Outcome) {
	t.Helper()
	advance(d)
	if got := w.outcomes(); !slices.Equal(got, want) {
		t.Errorf("outcomes %v, want %v", got, want)
	}
}

func TestApprovalEndsWithPolicy(t *testing.T) {
	inWorld(t, config.ModeApprove, 1, func(w *world) {
		w.notify(t, "a", "1", false)
		advance(time.Minute)
		w.editPolicy(func(p *config.Policy) { p.AcceptUnknownDisk = true })

		if _, err := w.Approve(w.ctx, w.awaitingApproval()[0].ID, "ann"); err != nil {
			t.Error(err)
		}
		w.wantAfter(t, 2*time.Minute, remediate.AwaitingApproval, remediate.Refused, remediate.AwaitingApproval)
	})
}

// TestQueuedRunEndsWithPolicy checks that a queued run is refused when its policy changes, and that the alert
// gets a new run with the new limits.
func TestQueuedRunEndsWithPolicy(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.stepDuration = time.Minute
		w.startManually(t, Request{Action: config.ActionCompact, Cluster: "b"})
		w.notify(t, "a", "1", false)
		advance(time.Second)

		w.editPolicy(func(p *config.Policy) { p.RequireSnapshot = time.Hour })
		w.wantAfter(t, 5*time.Minute, remediate.Refused, remediate.Succeeded, remediate.Succeeded)
	})
}

// TestPreemption checks that a recovery stops the maintenance of its cluster after the current step.
func TestPreemption(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.stepDuration = time.Minute
		w.startManually(t, Request{Action: config.ActionDefrag, Cluster: "a"})

		w.raiseNoSpace(t, "a")
		w.wantAfter(t, 3*time.Minute, remediate.Interrupted, remediate.Succeeded)
		if n := w.maxActive.Load(); n != 1 {
			t.Errorf("got %d concurrent steps, want 1", n)
		}
	})
}

func TestRecoveryIgnoresOtherClusters(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.stepDuration = time.Minute
		w.startManually(t, Request{Action: config.ActionDefrag, Cluster: "b"})

		w.raiseNoSpace(t, "a")
		w.wantAfter(t, 70*time.Second, remediate.Succeeded, remediate.Succeeded)
	})
}

// TestRescueWaitsForNobody checks that a rescue does not wait for its turn, and is only repeated for new data.
func TestRescueWaitsForNobody(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.stepDuration = time.Hour
		w.startManually(t, Request{Action: config.ActionDefrag, Cluster: "a"})

		w.mu.Lock()
		w.stepDuration = 0
		w.mu.Unlock()
		w.editPolicy(func(p *config.Policy) { p.Action = config.ActionSnapshot })
		w.noQuorum.Store(true)
		firingSince := time.Now()
		w.notify(t, "a", "1", false)
		w.wantAfter(t, time.Second, remediate.Succeeded)
		w.wantAfter(t, time.Minute, remediate.Succeeded)

		w.writes.Add(1)
		w.wantAfter(t, 5*time.Second, remediate.Succeeded, remediate.Succeeded)
		w.notify(t, "a", "1", false)
		advance(time.Second)
		if got := w.State.Runs()[0].Trigger.FiringSince; !got.Equal(firingSince) {
			t.Errorf("the alert has fired since %s, want %s", got, firingSince)
		}
	})
}

func TestWaitingBlocksNobody(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.startManually(t, Request{
			Action:    config.ActionCompact,
			Cluster:   "a",
			Overrides: &config.Overrides{Keep: new(time.Hour)},
		})

		w.notify(t, "b", "1", false)
		w.startManually(t, Request{Action: config.ActionCompact, Cluster: "a"})
		w.wantAfter(t, time.Second, remediate.Succeeded, remediate.Succeeded)
		w.wantAfter(t, time.Hour, remediate.Succeeded, remediate.Succeeded, remediate.Succeeded)
	})
}

// TestReopen checks that while the alert is firing, a new alarm starts a run without another notification.
func TestReopen(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.raiseNoSpace(t, "a")
		w.wantAfter(t, time.Minute, remediate.Succeeded)

		w.noSpace.Store(true)
		w.wantAfter(t, 5*time.Second, remediate.Succeeded, remediate.Succeeded)

		w.notify(t, "a", "1", true)
		w.noSpace.Store(true)
		w.wantAfter(t, time.Minute, remediate.Succeeded, remediate.Succeeded)
	})
}

func TestRecoveryIsRetried(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.stepErr = errors.New("timeout")

		w.raiseNoSpace(t, "a")
		w.wantAfter(t, 40*time.Second, remediate.Failed, remediate.Failed, remediate.Failed)
	})
}

// TestLongRecoveryIsRetried checks that the delay after a failed step does not depend on how long the run took.
func TestLongRecoveryIsRetried(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.stepErr = errors.New("timeout")
		w.stepDuration = time.Minute

		w.raiseNoSpace(t, "a")
		w.wantAfter(t, 145*time.Second, remediate.Failed, remediate.Failed)
	})
}

// TestStalled checks that a recovery that cannot help is only repeated after the cluster has changed.
func TestStalled(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.stepErr = errors.New("still full")
		w.stalls = true

		w.raiseNoSpace(t, "a")
		w.wantAfter(t, 10*time.Minute, remediate.Failed)

		w.writes.Add(1)
		w.wantAfter(t, time.Minute, remediate.Failed, remediate.Failed)
	})
}

// TestManyAlerts checks that routine runs start gradually even if they hang, and that a recovery does not wait
// for them.
func TestManyAlerts(t *testing.T) {
	const routine = 40
	inWorld(t, config.ModeEnforce, routine, func(w *world) {
		w.stepDuration = time.Hour
		c := w.currentConfig()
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
			c.Clusters = append(c.Clusters, remediate.RunContext{Name: name, Live: w, History: w})
			alerts = append(alerts, state.Alert{Policy: name, Cluster: name})
		}
		w.Configure(c)
		advance(0)

		w.noSpace.Store(true)
		if err := w.State.Accept(append(alerts, state.Alert{Policy: "recover", Cluster: "a"})); err != nil {
			t.Fatal(err)
		}
		advance(1500 * time.Millisecond)
		runs := w.State.Runs()
		if len(runs) != 1+maxStarting || !runs[len(runs)-1].Outage() {
			t.Errorf("%d runs have started, want the recovery and then %d others", len(runs), maxStarting)
		}

		advance(time.Minute)
		if n := w.active.Load(); n != 1+routine {
			t.Errorf("%d runs are active after a minute, want %d", n, 1+routine)
		}
	})
}

// TestOtherClustersChange checks that adding or removing other clusters affects neither a queued run nor the
// retry delay after a refusal.
func TestOtherClustersChange(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.stepDuration = time.Minute
		w.startManually(t, Request{Action: config.ActionCompact, Cluster: "b"})
		w.notify(t, "a", "1", false)
		advance(time.Second)
		w.configure(config.ModeEnforce, "a", "b", "c")
		w.wantAfter(t, 5*time.Minute, remediate.Succeeded, remediate.Succeeded)

		w.refuse.Store(&remediate.Blocked{Reason: "unhealthy"})
		w.notify(t, "a", "1", false)
		advance(time.Second)
		w.configure(config.ModeEnforce, "a")
		w.wantAfter(t, 30*time.Second, remediate.Succeeded, remediate.Succeeded, remediate.Refused)
	})
}
