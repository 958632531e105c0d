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

// fixture is a dispatcher with a real state and fake clusters, actions, and guards.
type fixture struct {
	remediate.ClusterClient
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
	stalls       bool // runs report that retrying is pointless until the cluster changes
	writes       atomic.Int64

	// These fields record what has happened.
	active    atomic.Int64 // steps in progress
	maxActive atomic.Int64
	applied   atomic.Int64
	mu        sync.Mutex
	finished  []remediate.Outcome
}

func (f *fixture) Observe(context.Context) *etcd.Observation { return f.Latest() }

func (f *fixture) Latest() *etcd.Observation {
	o := etcdtest.Cluster(1)
	o.At = time.Now()
	o.Endpoints[0].Status.Revision += f.writes.Load()
	if f.noSpace.Load() {
		o.Endpoints[0].Status.Errors = []string{"memberID:1 alarm:NOSPACE "}
	}
	if f.noQuorum.Load() {
		o.Endpoints[0].ReadErr = context.DeadlineExceeded
	}

	o.DeriveMembers(nil, nil)
	return o
}

// check is the fake guard. It refuses every step while f.refuse is set.
func (f *fixture) check(context.Context, *remediate.RunContext, *remediate.Step) error {
	if b := f.refuse.Load(); b != nil {
		return b
	}
	return nil
}

// fakeAction has a single compaction step. If the policy sets keep explicitly, a wait step comes first.
type fakeAction struct{ *fixture }

func (fakeAction) Plan(_ context.Context, c *remediate.RunContext) (*remediate.Plan, error) {
	plan := &remediate.Plan{Revision: c.Observation.Revision()}
	if c.Policy.Explicit.Keep {
		plan.Add(remediate.Phase{Action: remediate.StepWait, Keep: c.Policy.Compact.Keep})
	}
	plan.Add(remediate.Phase{Action: remediate.StepCompact})
	return plan, nil
}

func (fakeAction) Steps(_ context.Context, c *remediate.RunContext, phase remediate.Phase) ([]*remediate.Step, error) {
	if c.Run.HasCompletedStep(phase, phase.Action, 0) {
		return nil, nil
	}
	return []*remediate.Step{{Action: phase.Action, URL: "http://" + c.ClusterName}}, nil
}

func (a fakeAction) Apply(ctx context.Context, c *remediate.RunContext, phase remediate.Phase, _ *remediate.Step) error {
	if phase.Action == remediate.StepWait {
		return timeutil.Sleep(ctx, phase.Keep)
	}
	if a.stalls {
		c.Run.StalledFingerprint = remediate.Fingerprint(c.Observation)
	}

	a.mu.Lock()
	a.maxActive.Store(max(a.maxActive.Load(), a.active.Add(1)))
	took := a.stepDuration
	a.mu.Unlock()

	defer a.active.Add(-1)
	time.Sleep(took) // on the fake clock of synctest
	a.applied.Add(1)

	if c.Outage && a.stepErr == nil {
		a.noSpace.Store(false)
	}
	return a.stepErr
}

// withDispatcher calls test while a dispatcher is running with a single policy, "p", that covers the
// clusters "a" and "b".
func withDispatcher(t *testing.T, mode string, concurrent int, test func(f *fixture)) {
	t.Helper()
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		s, err := state.Open(dir, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}

		f := &fixture{}
		f.Dispatcher = New(Options{
			State:                 s,
			MaxConcurrentClusters: concurrent,
			Log:                   slog.New(slog.DiscardHandler),
			NewAction:             func() remediate.Action { return fakeAction{f} },
			Lock:                  func(context.Context, string) (Lock, error) { return nil, nil },
			OnRunFinished: func(r *remediate.Run) {
				f.mu.Lock()
				defer f.mu.Unlock()
				f.finished = append(f.finished, r.Outcome)
			},
		})
		f.configure(mode, "a", "b")

		ctx, cancel := context.WithCancel(t.Context())
		f.ctx = ctx
		f.cancel = cancel
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			f.Run(ctx)
		}()

		test(f)

		cancel()
		<-ended
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
}

// configure loads a configuration with the clusters "a" and "b" and a policy "p" that covers the given
// clusters. If mode is empty, the policy is left out.
func (f *fixture) configure(mode string, clusters ...string) {
	c := Config{Guards: []remediate.Guard{{Name: "guard", Steps: []string{remediate.StepCompact}, Check: f.check}}}
	for _, name := range []string{"a", "b"} {
		c.Clusters = append(c.Clusters, remediate.RunContext{ClusterName: name, Client: f, History: f})
	}
	if mode != "" {
		c.Policies = []config.Policy{{Name: "p", Mode: mode, Action: config.ActionCompact, Clusters: clusters}}
	}
	f.Configure(c)
}

func (f *fixture) fireAlert(t *testing.T, cluster, fingerprint string) {
	t.Helper()
	f.notify(t, cluster, fingerprint, false)
}

func (f *fixture) resolveAlert(t *testing.T, cluster, fingerprint string) {
	t.Helper()
	f.notify(t, cluster, fingerprint, true)
}

// notify delivers a notification for policy p, as the webhook does.
func (f *fixture) notify(t *testing.T, cluster, fingerprint string, resolved bool) {
	t.Helper()
	alert := state.Alert{Policy: "p", Cluster: cluster, Name: "a", Fingerprint: fingerprint, Resolved: resolved}
	if err := f.State.Accept([]state.Alert{alert}); err != nil {
		t.Fatal(err)
	}
	f.Wake()
}

func (f *fixture) outcomes() []remediate.Outcome {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.finished)
}

func (f *fixture) awaitingApproval() (all []*remediate.Run) {
	return slices.DeleteFunc(f.State.Runs(), func(r *remediate.Run) bool {
		return r.Outcome != remediate.AwaitingApproval
	})
}

// advance moves the fake clock forward and waits until all goroutines are blocked.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// TestDuplicates checks that repeated notifications for the same policy and cluster start only one run.
func TestDuplicates(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.stepDuration = time.Minute
		for i := range 10 {
			f.fireAlert(t, "a", fmt.Sprint(i%2)) // alternate between two fingerprints
			advance(time.Second)
		}

		advance(2 * time.Minute)
		if n := f.applied.Load(); n != 1 {
			t.Errorf("%d runs changed the cluster, want 1", n)
		}
		if all := f.State.Alerts(); len(all) != 1 || !all[0].Handled {
			t.Errorf("alerts after the run: %+v", all)
		}
	})
}

// TestRetries checks that a refused run is retried with a growing delay until the guard allows it or the
// alert resolves.
func TestRetries(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.refuse.Store(&remediate.Blocked{Reason: "unhealthy"})
		f.fireAlert(t, "a", "1")
		advance(30 * time.Minute)
		if attempts := len(f.outcomes()); attempts != 6 { // immediately, then after 1, 2, 4, 8, and 10 minutes
			t.Errorf("got %d attempts in half an hour, want 6", attempts)
		}

		f.refuse.Store(nil)
		advance(11 * time.Minute)
		if n := f.applied.Load(); n != 1 {
			t.Errorf("got %d runs after the guard allowed them, want 1", n)
		}

		f.refuse.Store(&remediate.Blocked{Reason: "unhealthy"})
		f.fireAlert(t, "a", "1")
		advance(5 * time.Second)
		f.resolveAlert(t, "a", "1")
		advance(5 * time.Second)
		attempts := len(f.outcomes())
		advance(time.Hour)
		if now := len(f.outcomes()); now != attempts {
			t.Errorf("a resolved alert was retried %d times", now-attempts)
		}
	})
}

// TestRetryAfter checks that a run refused for five hours is not retried until that time is up or its
// policy changes.
func TestRetryAfter(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.refuse.Store(&remediate.Blocked{Reason: "cooldown", RetryAfter: 5 * time.Hour})
		f.fireAlert(t, "a", "1")
		advance(4*time.Hour + 59*time.Minute)
		if attempts := len(f.outcomes()); attempts != 1 {
			t.Errorf("got %d attempts during the refusal, want 1", attempts)
		}

		f.refuse.Store(nil)
		advance(2 * time.Minute)
		if n := f.applied.Load(); n != 1 {
			t.Errorf("got %d runs after the refusal, want 1", n)
		}

		f.refuse.Store(&remediate.Blocked{Reason: "cooldown", RetryAfter: 5 * time.Hour})
		f.fireAlert(t, "a", "1")
		advance(time.Minute)
		f.refuse.Store(nil)
		f.editPolicy(func(p *config.Policy) { p.Cooldown = time.Minute })
		advance(time.Second)
		if n := f.applied.Load(); n != 2 {
			t.Errorf("got %d runs after a reload, want 2", n)
		}
	})
}

// TestRetriesExpire checks that retries stop six hours after an alert's last notification.
func TestRetriesExpire(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.refuse.Store(&remediate.Blocked{Reason: "unhealthy"})
		f.fireAlert(t, "a", "1")
		advance(6*time.Hour + time.Minute)

		attempts := len(f.outcomes())
		advance(time.Hour)
		if now := len(f.outcomes()); now != attempts {
			t.Errorf("an expired alert was retried %d times", now-attempts)
		}
	})
}

// TestNoRetryAfterChanges checks that a run that fails after changing something is not retried.
func TestNoRetryAfterChanges(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.stepErr = errors.New("broken")
		f.fireAlert(t, "a", "1")
		advance(time.Hour)
		if got := f.outcomes(); !slices.Equal(got, []remediate.Outcome{remediate.Failed}) {
			t.Errorf("got outcomes %v, want one failure", got)
		}
	})
}

// TestOneAtATime checks that a cluster has only one active run at a time and that Options.MaxConcurrentClusters
// limits how many clusters have an active run.
func TestOneAtATime(t *testing.T) {
	const totalRuns = 5 // two for alerts and three started manually

	for _, concurrent := range []int{1, 2} {
		withDispatcher(t, config.ModeEnforce, concurrent, func(f *fixture) {
			f.stepDuration = time.Minute
			f.fireAlert(t, "a", "1")
			f.fireAlert(t, "b", "2")
			advance(time.Second)

			for range 3 {
				if _, err := f.Start(f.ctx, Request{Action: config.ActionCompact, Cluster: "a"}, "ann"); err != nil {
					t.Fatal(err)
				}
			}

			advance(10 * time.Second)
			if n := f.Queued(); n != totalRuns-concurrent {
				t.Errorf("%d runs are queued, want %d", n, totalRuns-concurrent)
			}

			advance(10 * time.Minute)
			if n := f.maxActive.Load(); n != int64(concurrent) {
				t.Errorf("got %d concurrent steps, want %d", n, concurrent)
			}
			if n := f.applied.Load(); n != totalRuns {
				t.Errorf("got %d runs, want %d", n, totalRuns)
			}
		})
	}
}

// TestApproval checks that a run can be approved only once and only within 30 minutes.
func TestApproval(t *testing.T) {
	withDispatcher(t, config.ModeApprove, 1, func(f *fixture) {
		requestApproval := func() *remediate.Run {
			f.fireAlert(t, "a", "1")
			advance(5 * time.Minute)
			waiting := f.awaitingApproval()
			if len(waiting) != 1 {
				t.Fatalf("%d runs are awaiting approval, want 1", len(waiting))
			}
			return waiting[0]
		}

		first := requestApproval()
		if len(first.Steps) != 1 || f.applied.Load() != 0 {
			t.Fatalf("%d steps planned, %d done before the approval", len(first.Steps), f.applied.Load())
		}

		if _, err := f.Approve(f.ctx, first.ID, "ann"); err != nil {
			t.Fatal(err)
		}
		advance(time.Second)
		run := f.State.Run(first.ID)
		if run.Outcome != remediate.Succeeded || run.Trigger.By != "ann" || f.applied.Load() != 1 {
			t.Fatalf("the approved run did not succeed: %+v", run)
		}

		if _, err := f.Approve(f.ctx, first.ID, "bob"); !errors.Is(err, ErrNotAwaiting) {
			t.Errorf("second approval: got %v, want ErrNotAwaiting", err)
		}
		if _, err := f.Approve(f.ctx, "none", "bob"); !errors.Is(err, ErrUnknownRun) {
			t.Errorf("approval of an unknown run: got %v, want ErrUnknownRun", err)
		}

		second := requestApproval()
		advance(31 * time.Minute)
		if _, err := f.Approve(f.ctx, second.ID, "ann"); !errors.Is(err, ErrExpired) {
			t.Errorf("late approval: got %v, want ErrExpired", err)
		}
		if all := f.State.Alerts(); len(all) != 1 || !all[0].Handled {
			t.Errorf("want one handled alert, got %+v", all)
		}
	})
}

// TestStop checks that a shutdown lets the active run finish, does not start the queued run, and leaves
// the queued run's alert pending.
func TestStop(t *testing.T) {
	withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
		f.stepDuration = time.Minute
		f.fireAlert(t, "a", "1")
		advance(time.Second)
		f.fireAlert(t, "b", "2")
		advance(10 * time.Second)

		f.cancel()
		advance(2 * time.Minute)
		if n := f.applied.Load(); n != 1 {
			t.Errorf("got %d steps, want 1", n)
		}
		_, err := f.Start(f.ctx, Request{Action: config.ActionCompact, Cluster: "a"}, "ann")
		if !errors.Is(err, ErrStopping) {
			t.Errorf("Start after the shutdown: got %v, want ErrStopping", err)
		}
		if _, pending := f.pendingAlert("p", "b"); !pending {
			t.Error("the queued run's alert is no longer pending")
		}
	})
}

// TestReload checks that a queued run uses the configuration that is current when it starts.
func TestReload(t *testing.T) {
	for name, test := range map[string]struct {
		change func(f *fixture)
		want   int64 // runs that change a cluster: 2 if the queued run goes ahead, otherwise 1
	}{
		"nothing changed": {change: func(*fixture) {}, want: 2},
		"mode changed to plan": {
			change: func(f *fixture) { f.configure(config.ModePlan, "a", "b") },
			want:   1,
		},
		"cluster removed from the policy": {change: func(f *fixture) { f.configure(config.ModeEnforce, "a") }, want: 1},
		"policy removed":                  {change: func(f *fixture) { f.configure("") }, want: 1},
		"alert resolved":                  {change: func(f *fixture) { f.resolveAlert(t, "b", "2") }, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			withDispatcher(t, config.ModeEnforce, 1, func(f *fixture) {
				f.stepDuration = time.Minute
				f.fireAlert(t, "a", "1")
				advance(5 * time.Second)
				f.fireAlert(t, "b", "2")
				advance(5 * time.Second)

				test.change(f)
				advance(5 * time.Minute)
				if n := f.applied.Load(); n != test.want {
					t.Errorf("%d runs changed something, want %d", n, test.want)
				}
			})
		})
	}
}

// TestApprovedRunWaits checks that an approved run does not expire while it is queued but is refused if
// its policy stops allowing the cluster in the meantime.
func TestApprovedRunWaits(t *testing.T) {
	for _, allowed := range []bool{true, false} {
		withDispatcher(t, config.ModeApprove, 1, func(f *fixture) {
			f.stepDuration = time.Hour
			f.fireAlert(t, "a", "1")
			advance(29 * time.Minute) // one minute before the plan expires

			// Occupy the only slot for an hour so that the approved run has to wait.
			if _, err := f.Start(f.ctx, Request{Action: config.ActionCompact, Cluster: "b"}, "ann"); err != nil {
				t.Fatal(err)
			}
			advance(time.Second)

			id := f.awaitingApproval()[0].ID
			if _, err := f.Approve(f.ctx, id, "ann"); err != nil {
				t.Fatal(err)
			}

			if !allowed {
				f.configure(config.ModeApprove, "b")
			}

			advance(3 * time.Hour)
			run := f.State.Run(id)
			if allowed {
				if run.Outcome != remediate.Succeeded {
					t.Errorf("want a successful run, got %+v", run)
				}
				return
			}

			refusedByPolicy := run.Outcome == remediate.Refused && strings.Contains(run.Reason, "does not apply")
			if !refusedByPolicy || run.FinishedAt.IsZero() {
				t.Errorf("want a finished run that the policy has refused, got %+v", run)
			}
		})
	}
}

// TestUsage checks that invalid requests return a UsageError and that a manual dry run is not stored.
func TestUsage(t *testing.T) {
	withDispatcher(t, config.ModePlan, 1, func(f *fixture) {
		for name, q := range map[string]Request{
			"unknown cluster":          {Action: config.ActionCompact, Cluster: "z"},
			"unknown policy":           {Action: config.ActionCompact, Cluster: "a", Policy: "z"},
			"policy of another action": {Action: config.ActionDefrag, Cluster: "a", Policy: "p"},
			"pruning not enabled":      {Action: config.ActionPruneEvents, Cluster: "a"},
		} {
			_, err := f.Start(f.ctx, q, "ann")
			if _, usage := errors.AsType[UsageError](err); !usage {
				t.Errorf("%s: got %v, want a UsageError", name, err)
			}
		}

		run, err := f.Start(f.ctx, Request{Action: config.ActionCompact, Cluster: "a", DryRun: true}, "ann")
		if err != nil || run.Outcome != remediate.Planned || len(f.State.Runs()) > 0 {
			t.Errorf("a dry run: %v, %+v; stored %v", err, run, f.State.Runs())
		}
	})
}
