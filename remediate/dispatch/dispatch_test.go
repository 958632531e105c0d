// SPDX-License-Identifier: Apache-2.0

package dispatch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/etcdtest"
	"github.com/etcdops/etcdops/internal/timeutil"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/state"
)

// world is a dispatcher with a real state, and fake clusters, actions and guards.
type world struct {
	remediate.Live
	remediate.History
	*Dispatcher
	ctx    context.Context // the context of the runs
	cancel context.CancelFunc

	// These fields control the fakes.
	stepDuration time.Duration
	refuse       atomic.Pointer[remediate.Blocked]
	stepErr      error
	noSpace      atomic.Bool
	noQuorum     atomic.Bool
	stalls       bool // runs report that another attempt is useless
	writes       atomic.Int64

	// These fields record what has happened.
	active    atomic.Int64 // steps in progress
	maxActive atomic.Int64
	applied   atomic.Int64
	mu        sync.Mutex
	finished  []remediate.Outcome
}

func (w *world) Observe(context.Context) *etcd.Observation { return w.Latest() }

func (w *world) Latest() *etcd.Observation {
	o := etcdtest.Cluster(1)
	o.At = time.Now()
	o.Endpoints[0].Status.Revision += w.writes.Load()
	if w.noSpace.Load() {
		o.Endpoints[0].Status.Errors = []string{"memberID:1 alarm:NOSPACE "}
	}
	if w.noQuorum.Load() {
		o.Endpoints[0].ReadErr = context.DeadlineExceeded
	}

	o.Join(nil, nil)
	return o
}

func (w *world) check(context.Context, *remediate.RunContext, *remediate.Step) error {
	if b := w.refuse.Load(); b != nil {
		return b
	}
	return nil
}

// fakeAction has a single step. If the policy keeps history, it waits first.
type fakeAction struct{ *world }

func (fakeAction) Plan(_ context.Context, c *remediate.RunContext) (*remediate.Plan, error) {
	plan := &remediate.Plan{Revision: c.Observation.Revision()}
	if c.Policy.Explicit.Keep {
		plan.Add(remediate.Phase{Action: remediate.StepWait, Keep: c.Policy.Compact.Keep})
	}
	plan.Add(remediate.Phase{Action: remediate.StepCompact})
	return plan, nil
}

func (fakeAction) Steps(_ context.Context, c *remediate.RunContext, phase remediate.Phase) ([]*remediate.Step, error) {
	if c.Run.Did(phase, phase.Action, 0) {
		return nil, nil
	}
	return []*remediate.Step{{Action: phase.Action, URL: "http://" + c.Name}}, nil
}

func (o fakeAction) Apply(ctx context.Context, c *remediate.RunContext, phase remediate.Phase, _ *remediate.Step) error {
	if phase.Action == remediate.StepWait {
		return timeutil.Sleep(ctx, phase.Keep)
	}
	if o.stalls {
		c.Run.StalledAt = remediate.Fingerprint(c.Observation)
	}

	o.mu.Lock()
	o.maxActive.Store(max(o.maxActive.Load(), o.active.Add(1)))
	took := o.stepDuration
	o.mu.Unlock()

	defer o.active.Add(-1)
	time.Sleep(took) // on the fake clock of synctest
	o.applied.Add(1)

	if c.Outage && o.stepErr == nil {
		o.noSpace.Store(false)
	}
	return o.stepErr
}

// inWorld runs f while a dispatcher is running with policy p for the clusters a and b.
func inWorld(t *testing.T, mode string, concurrent int, f func(w *world)) {
	t.Helper()
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		s, err := state.Open(dir, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}

		w := &world{}
		w.Dispatcher = New(Options{
			State:      s,
			Concurrent: concurrent,
			Log:        slog.New(slog.DiscardHandler),
			Action:     func() remediate.Action { return fakeAction{w} },
			Lock:       func(context.Context, string) (Lock, error) { return nil, nil },
			Finished: func(r *remediate.Run) {
				w.mu.Lock()
				defer w.mu.Unlock()
				w.finished = append(w.finished, r.Outcome)
			},
		})
		w.configure(mode, "a", "b")

		ctx, cancel := context.WithCancel(t.Context())
		w.ctx = ctx
		w.cancel = cancel
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			w.Run(ctx)
		}()

		f(w)

		cancel()
		<-ended
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
}

func (w *world) configure(mode string, clusters ...string) {
	c := Config{Guards: []remediate.Guard{{Name: "guard", Steps: []string{remediate.StepCompact}, Check: w.check}}}
	for _, name := range []string{"a", "b"} {
		c.Clusters = append(c.Clusters, remediate.RunContext{Name: name, Live: w, History: w})
	}
	if mode != "" {
		c.Policies = []config.Policy{{Name: "p", Mode: mode, Action: config.ActionCompact, Clusters: clusters}}
	}
	w.Configure(c)
}

func (w *world) notify(t *testing.T, cluster, fingerprint string, resolved bool) {
	t.Helper()
	alert := state.Alert{Policy: "p", Cluster: cluster, Name: "a", Fingerprint: fingerprint, Resolved: resolved}
	if err := w.State.Accept([]state.Alert{alert}); err != nil {
		t.Fatal(err)
	}
	w.Wake()
}

func (w *world) outcomes() []remediate.Outcome {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.finished)
}

func (w *world) awaitingApproval() (all []*remediate.Run) {
	return slices.DeleteFunc(w.State.Runs(), func(r *remediate.Run) bool {
		return r.Outcome != remediate.AwaitingApproval
	})
}

// advance moves the fake clock forward, and waits until all goroutines are blocked.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// TestDuplicates checks that repeated notifications of an alert start only one run.
func TestDuplicates(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.stepDuration = time.Minute
		for i := range 10 {
			w.notify(t, "a", fmt.Sprint(i%2), false)
			advance(time.Second)
		}

		advance(2 * time.Minute)
		if n := w.applied.Load(); n != 1 {
			t.Errorf("%d runs changed the cluster, want 1", n)
		}
		if all := w.State.Alerts(); len(all) != 1 || !all[0].Handled {
			t.Errorf("alerts after the run: %+v", all)
		}
	})
}

// TestRetries checks that a refused run is retried with a growing delay, until it is allowed or the alert
// is resolved.
func TestRetries(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.refuse.Store(&remediate.Blocked{Reason: "unhealthy"})
		w.notify(t, "a", "1", false)
		advance(30 * time.Minute)
		if tries := len(w.outcomes()); tries != 6 { // immediately, and after 1, 2, 4, 8 and 10 minutes
			t.Errorf("got %d attempts in half an hour, want 6", tries)
		}

		w.refuse.Store(nil)
		advance(11 * time.Minute)
		if n := w.applied.Load(); n != 1 {
			t.Errorf("got %d runs after the guard allowed them, want 1", n)
		}

		w.refuse.Store(&remediate.Blocked{Reason: "unhealthy"})
		w.notify(t, "a", "1", false)
		advance(5 * time.Second)
		w.notify(t, "a", "1", true)
		advance(5 * time.Second)
		tries := len(w.outcomes())
		advance(time.Hour)
		if now := len(w.outcomes()); now != tries {
			t.Errorf("a resolved alert was retried %d times", now-tries)
		}
	})
}

// TestRetryAfter checks that a run that is refused for five hours is retried after five hours, or when its
// policy changes.
func TestRetryAfter(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.refuse.Store(&remediate.Blocked{Reason: "cooldown", After: 5 * time.Hour})
		w.notify(t, "a", "1", false)
		advance(4*time.Hour + 59*time.Minute)
		if tries := len(w.outcomes()); tries != 1 {
			t.Errorf("got %d attempts during the refusal, want 1", tries)
		}

		w.refuse.Store(nil)
		advance(2 * time.Minute)
		if n := w.applied.Load(); n != 1 {
			t.Errorf("got %d runs after the refusal, want 1", n)
		}

		w.refuse.Store(&remediate.Blocked{Reason: "cooldown", After: 5 * time.Hour})
		w.notify(t, "a", "1", false)
		advance(time.Minute)
		w.refuse.Store(nil)
		w.editPolicy(func(p *config.Policy) { p.Cooldown = time.Minute })
		advance(time.Second)
		if n := w.applied.Load(); n != 2 {
			t.Errorf("got %d runs after a reload, want 2", n)
		}
	})
}

// TestSixHours checks that an alert is no longer retried six hours after its last notification.
func TestSixHours(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.refuse.Store(&remediate.Blocked{Reason: "unhealthy"})
		w.notify(t, "a", "1", false)
		advance(6*time.Hour + time.Minute)

		tries := len(w.outcomes())
		advance(time.Hour)
		if now := len(w.outcomes()); now != tries {
			t.Errorf("an expired alert was retried %d times", now-tries)
		}
	})
}

// TestFailureEndsIt checks that a run that fails after changing something is not retried.
func TestFailureEndsIt(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.stepErr = errors.New("broken")
		w.notify(t, "a", "1", false)
		advance(time.Hour)
		if got := w.outcomes(); !slices.Equal(got, []remediate.Outcome{remediate.Failed}) {
			t.Errorf("got outcomes %v, want one failure", got)
		}
	})
}

// TestOneAtATime checks that each cluster has one active run at a time, and that the number of clusters
// with an active run is limited.
func TestOneAtATime(t *testing.T) {
	for _, concurrent := range []int{1, 2} {
		inWorld(t, config.ModeEnforce, concurrent, func(w *world) {
			w.stepDuration = time.Minute
			w.notify(t, "a", "1", false)
			w.notify(t, "b", "2", false)
			advance(time.Second)

			for range 3 {
				if _, err := w.Start(w.ctx, Request{Action: config.ActionCompact, Cluster: "a"}, "ann"); err != nil {
					t.Fatal(err)
				}
			}

			advance(10 * time.Second)
			if n := w.Queued(); n != 5-concurrent {
				t.Errorf("%d runs are queued, want %d", n, 5-concurrent)
			}

			advance(10 * time.Minute)
			if n := w.maxActive.Load(); n != int64(concurrent) {
				t.Errorf("got %d concurrent steps, want %d", n, concurrent)
			}
			if n := w.applied.Load(); n != 5 {
				t.Errorf("got %d runs, want 5", n)
			}
		})
	}
}

// TestApproval checks that a run can be approved once, and only within half an hour.
func TestApproval(t *testing.T) {
	inWorld(t, config.ModeApprove, 1, func(w *world) {
		accept := func() *remediate.Run {
			w.notify(t, "a", "1", false)
			advance(5 * time.Minute)
			waiting := w.awaitingApproval()
			if len(waiting) != 1 {
				t.Fatalf("%d runs are awaiting approval, want 1", len(waiting))
			}
			return waiting[0]
		}

		first := accept()
		if len(first.Steps) != 1 || w.applied.Load() != 0 {
			t.Fatalf("%d steps planned, %d done before the approval", len(first.Steps), w.applied.Load())
		}

		if _, err := w.Approve(w.ctx, first.ID, "ann"); err != nil {
			t.Fatal(err)
		}
		advance(time.Second)
		run := w.State.Run(first.ID)
		if run.Outcome != remediate.Succeeded || run.Trigger.By != "ann" || w.applied.Load() != 1 {
			t.Fatalf("the approved run did not succeed: %+v", run)
		}

		if _, err := w.Approve(w.ctx, first.ID, "bob"); !errors.Is(err, ErrNotAwaiting) {
			t.Errorf("second approval: got %v, want ErrNotAwaiting", err)
		}
		if _, err := w.Approve(w.ctx, "none", "bob"); !errors.Is(err, ErrUnknownRun) {
			t.Errorf("approval of an unknown run: got %v, want ErrUnknownRun", err)
		}

		second := accept()
		advance(31 * time.Minute)
		if _, err := w.Approve(w.ctx, second.ID, "ann"); !errors.Is(err, ErrExpired) {
			t.Errorf("late approval: got %v, want ErrExpired", err)
		}
		if all := w.State.Alerts(); len(all) != 1 || !all[0].Handled {
			t.Errorf("want one handled alert, got %+v", all)
		}
	})
}

// TestStop checks that a shutdown finishes the active run, does not start a queued one, and leaves the
// queued run's alert pending.
func TestStop(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.stepDuration = time.Minute
		w.notify(t, "a", "1", false)
		advance(time.Second)
		w.notify(t, "b", "2", false)
		advance(10 * time.Second)

		w.cancel()
		advance(2 * time.Minute)
		if n := w.applied.Load(); n != 1 {
			t.Errorf("got %d steps, want 1", n)
		}
		_, err := w.Start(w.ctx, Request{Action: config.ActionCompact, Cluster: "a"}, "ann")
		if !errors.Is(err, ErrStopping) {
			t.Errorf("Start after the shutdown: got %v, want ErrStopping", err)
		}
		if _, pending := w.pendingAlert("p", "b"); !pending {
			t.Error("the queued run's alert is no longer pending")
		}
	})
}

// TestReload checks that a queued run uses the configuration that is current when it starts.
func TestReload(t *testing.T) {
	for name, test := range map[string]struct {
		change func(w *world)
		want   int64
	}{
		"nothing changed":            {change: func(*world) {}, want: 2},
		"a dry run":                  {change: func(w *world) { w.configure(config.ModePlan, "a", "b") }, want: 1},
		"the cluster is not allowed": {change: func(w *world) { w.configure(config.ModeEnforce, "a") }, want: 1},
		"no policy":                  {change: func(w *world) { w.configure("") }, want: 1},
		"the alert was resolved":     {change: func(w *world) { w.notify(t, "b", "2", true) }, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, config.ModeEnforce, 1, func(w *world) {
				w.stepDuration = time.Minute
				w.notify(t, "a", "1", false)
				advance(5 * time.Second)
				w.notify(t, "b", "2", false)
				advance(5 * time.Second)

				test.change(w)
				advance(5 * time.Minute)
				if n := w.applied.Load(); n != test.want {
					t.Errorf("%d runs changed something, want %d", n, test.want)
				}
			})
		})
	}
}

// TestApprovedRunWaits checks that an approved run does not expire while it is queued, and does not start
// if its policy has changed in the meantime.
func TestApprovedRunWaits(t *testing.T) {
	for _, allowed := range []bool{true, false} {
		inWorld(t, config.ModeApprove, 1, func(w *world) {
			w.stepDuration = time.Hour
			w.notify(t, "a", "1", false)
			advance(29 * time.Minute)

			if _, err := w.Start(w.ctx, Request{Action: config.ActionCompact, Cluster: "b"}, "ann"); err != nil {
				t.Fatal(err)
			}
			advance(time.Second)

			id := w.awaitingApproval()[0].ID
			if _, err := w.Approve(w.ctx, id, "ann"); err != nil {
				t.Fatal(err)
			}

			if !allowed {
				w.configure(config.ModeApprove, "b")
			}

			advance(3 * time.Hour)
			run := w.State.Run(id)
			if allowed && run.Outcome != remediate.Succeeded {
				t.Errorf("want a successful run, got %+v", run)
			}

			refused := run.Outcome == remediate.Refused && strings.Contains(run.Reason, "does not allow")
			finished := refused && !run.FinishedAt.IsZero()
			if !allowed && !finished {
				t.Errorf("want a finished run that the policy has refused, got %+v", run)
			}
		})
	}
}

// TestUsage checks that invalid requests return a UsageError, and that a manual dry run is not stored.
func TestUsage(t *testing.T) {
	inWorld(t, config.ModePlan, 1, func(w *world) {
		for name, q := range map[string]Request{
			"unknown cluster":          {Action: config.ActionCompact, Cluster: "z"},
			"unknown policy":           {Action: config.ActionCompact, Cluster: "a", Policy: "z"},
			"policy of another action": {Action: config.ActionDefrag, Cluster: "a", Policy: "p"},
			"no parameters":            {Action: config.ActionPruneEvents, Cluster: "a"},
		} {
			_, err := w.Start(w.ctx, q, "ann")
			if _, usage := errors.AsType[UsageError](err); !usage {
				t.Errorf("%s: got %v, want a UsageError", name, err)
			}
		}

		run, err := w.Start(w.ctx, Request{Action: config.ActionCompact, Cluster: "a", Plan: true}, "ann")
		if err != nil || run.Outcome != remediate.Planned || len(w.State.Runs()) > 0 {
			t.Errorf("a dry run: %v, %+v; stored %v", err, run, w.State.Runs())
		}
	})
}
