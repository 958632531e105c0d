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

// world is a dispatcher with a real state. Clusters, actions and guards are not real.
type world struct {
	remediate.Live
	remediate.History
	*Dispatcher
	ctx    context.Context // of the runs
	cancel context.CancelFunc

	atWork, most atomic.Int64 // steps at the same time, and the most there ever were
	applied      atomic.Int64
	took         time.Duration // each step
	refuse       atomic.Pointer[remediate.Blocked]
	stepErr      error
	noSpace      atomic.Bool
	noQuorum     atomic.Bool
	stalls       bool // runs say that another attempt is useless
	writes       atomic.Int64

	mu       sync.Mutex
	finished []remediate.Outcome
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

// once is an action of one step. If the policy keeps history, it waits first.
type once struct{ *world }

func (once) Plan(_ context.Context, c *remediate.RunContext) (*remediate.Plan, error) {
	plan := &remediate.Plan{Revision: c.Seen.Revision()}
	if c.Policy.Explicit.Keep {
		plan.Add(remediate.Phase{Action: remediate.StepWait, Keep: c.Policy.Compact.Keep})
	}
	plan.Add(remediate.Phase{Action: remediate.StepCompact})
	return plan, nil
}

func (once) Steps(_ context.Context, c *remediate.RunContext, phase remediate.Phase) ([]*remediate.Step, error) {
	if c.Run.Did(phase, phase.Action, 0) {
		return nil, nil
	}
	return []*remediate.Step{{Action: phase.Action, URL: "http://" + c.Name}}, nil
}

func (o once) Apply(ctx context.Context, c *remediate.RunContext, phase remediate.Phase, _ *remediate.Step) error {
	if phase.Action == remediate.StepWait {
		return timeutil.Sleep(ctx, phase.Keep)
	}
	if o.stalls {
		c.Run.StalledAt = remediate.Fingerprint(c.Seen)
	}

	o.mu.Lock()
	o.most.Store(max(o.most.Load(), o.atWork.Add(1)))
	took := o.took
	o.mu.Unlock()
	defer o.atWork.Add(-1)
	time.Sleep(took) // of a synctest bubble
	o.applied.Add(1)

	if c.Outage && o.stepErr == nil {
		o.noSpace.Store(false)
	}
	return o.stepErr
}

// inWorld runs f beside a dispatcher with the policy p, for clusters a and b.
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
			State: s, Concurrent: concurrent, Log: slog.New(slog.DiscardHandler),
			Action: func() remediate.Action { return once{w} },
			Lock:   func(context.Context, string) (Lock, error) { return nil, nil },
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
	if err := w.State.Accept([]state.Alert{{Policy: "p", Cluster: cluster, Name: "a", Fingerprint: fingerprint, Resolved: resolved}}); err != nil {
		t.Fatal(err)
	}
	w.Wake()
}

func (w *world) outcomes() []remediate.Outcome {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.finished)
}

func (w *world) waiting() (all []*remediate.Run) {
	return slices.DeleteFunc(w.State.Runs(), func(r *remediate.Run) bool { return r.Outcome != remediate.AwaitingApproval })
}

// settle waits until everything that is left waits for time to pass.
func settle(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// TestDuplicates: however often an alert is sent, there is one run.
func TestDuplicates(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.took = time.Minute
		for i := range 10 {
			w.notify(t, "a", fmt.Sprint(i%2), false)
			settle(time.Second)
		}
		settle(2 * time.Minute)
		if n := w.applied.Load(); n != 1 {
			t.Errorf("%d runs", n)
		}
		if all := w.State.Alerts(); len(all) != 1 || !all[0].Handled {
			t.Errorf("alerts after the run: %+v", all)
		}
	})
}

// TestRetries: a refusal is tried again later and later, until it passes or the alert is
// resolved.
func TestRetries(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.refuse.Store(&remediate.Blocked{Reason: "ill"})
		w.notify(t, "a", "1", false)
		settle(30 * time.Minute)
		if tries := len(w.outcomes()); tries != 6 { // at once, and after 1, 2, 4, 8 and 10 minutes
			t.Errorf("%d attempts in half an hour", tries)
		}
		w.refuse.Store(nil)
		settle(11 * time.Minute)
		if n := w.applied.Load(); n != 1 {
			t.Errorf("%d runs once the guard allows", n)
		}
		w.refuse.Store(&remediate.Blocked{Reason: "ill"})
		w.notify(t, "a", "1", false)
		settle(5 * time.Second)
		w.notify(t, "a", "1", true)
		settle(5 * time.Second)
		tries := len(w.outcomes())
		settle(time.Hour)
		if now := len(w.outcomes()); now != tries {
			t.Errorf("a resolved alert was tried %d times more", now-tries)
		}
	})
}

// TestRetryAfter: a refusal that lasts five hours is tried again in five hours, or when
// its policy changes.
func TestRetryAfter(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.refuse.Store(&remediate.Blocked{Reason: "cooldown", After: 5 * time.Hour})
		w.notify(t, "a", "1", false)
		settle(4*time.Hour + 59*time.Minute)
		if tries := len(w.outcomes()); tries != 1 {
			t.Errorf("%d attempts before the time", tries)
		}
		w.refuse.Store(nil)
		settle(2 * time.Minute)
		if n := w.applied.Load(); n != 1 {
			t.Errorf("%d runs after it", n)
		}
		w.refuse.Store(&remediate.Blocked{Reason: "cooldown", After: 5 * time.Hour})
		w.notify(t, "a", "1", false)
		settle(time.Minute)
		w.refuse.Store(nil)
		w.editPolicy(func(p *config.Policy) { p.Cooldown = time.Minute })
		settle(time.Second)
		if n := w.applied.Load(); n != 2 {
			t.Errorf("%d runs after a reload", n)
		}
	})
}

// TestSixHours: then an alert is not tried any more.
func TestSixHours(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.refuse.Store(&remediate.Blocked{Reason: "ill"})
		w.notify(t, "a", "1", false)
		settle(6*time.Hour + time.Minute)
		tries := len(w.outcomes())
		settle(time.Hour)
		if now := len(w.outcomes()); now != tries {
			t.Errorf("%d more attempts", now-tries)
		}
	})
}

// TestFailureEndsIt: the first failure of a run that changed something is the last.
func TestFailureEndsIt(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.stepErr = errors.New("broken")
		w.notify(t, "a", "1", false)
		settle(time.Hour)
		if got := w.outcomes(); !slices.Equal(got, []remediate.Outcome{remediate.Failed}) {
			t.Errorf("outcomes %v", got)
		}
	})
}

// TestOneAtATime: on all clusters no more than configured, and on one cluster one.
func TestOneAtATime(t *testing.T) {
	for _, concurrent := range []int{1, 2} {
		inWorld(t, config.ModeEnforce, concurrent, func(w *world) {
			w.took = time.Minute
			w.notify(t, "a", "1", false)
			w.notify(t, "b", "2", false)
			settle(time.Second)
			for range 3 {
				if _, err := w.Start(w.ctx, Request{Action: config.ActionCompact, Cluster: "a"}, "ann"); err != nil {
					t.Fatal(err)
				}
			}
			settle(10 * time.Second)
			if n := w.Queued(); n != 5-concurrent {
				t.Errorf("%d are queued", n)
			}
			settle(10 * time.Minute)
			if most := w.most.Load(); most != int64(concurrent) || w.applied.Load() != 5 {
				t.Errorf("%d at the same time, want %d; %d runs", most, concurrent, w.applied.Load())
			}
		})
	}
}

// TestApproval: a run waits for its approval once, for half an hour.
func TestApproval(t *testing.T) {
	inWorld(t, config.ModeApprove, 1, func(w *world) {
		accept := func() *remediate.Run {
			w.notify(t, "a", "1", false)
			settle(5 * time.Minute)
			waiting := w.waiting()
			if len(waiting) != 1 {
				t.Fatalf("%d runs wait for an approval", len(waiting))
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
		settle(time.Second)
		if run := w.State.Run(first.ID); run.Outcome != remediate.Succeeded || run.Trigger.By != "ann" || w.applied.Load() != 1 {
			t.Fatalf("%+v", run)
		}
		if _, err := w.Approve(w.ctx, first.ID, "bob"); !errors.Is(err, ErrNotAwaiting) {
			t.Errorf("a second approval: %v", err)
		}
		if _, err := w.Approve(w.ctx, "none", "bob"); !errors.Is(err, ErrUnknownRun) {
			t.Errorf("of an unknown run: %v", err)
		}
		second := accept()
		settle(31 * time.Minute)
		if _, err := w.Approve(w.ctx, second.ID, "ann"); !errors.Is(err, ErrExpired) {
			t.Errorf("too late: %v", err)
		}
		if all := w.State.Alerts(); len(all) != 1 || !all[0].Handled {
			t.Errorf("alerts: %+v", all)
		}
	})
}

// TestStop: a run that waits is not started, one that has started is finished, and the
// alert is there at the next start.
func TestStop(t *testing.T) {
	inWorld(t, config.ModeEnforce, 1, func(w *world) {
		w.took = time.Minute
		w.notify(t, "a", "1", false)
		settle(time.Second)
		w.notify(t, "b", "2", false)
		settle(10 * time.Second)
		w.cancel()
		settle(2 * time.Minute)
		if n := w.applied.Load(); n != 1 {
			t.Errorf("%d steps", n)
		}
		if _, err := w.Start(w.ctx, Request{Action: config.ActionCompact, Cluster: "a"}, "ann"); !errors.Is(err, ErrStopping) {
			t.Errorf("a run after the end: %v", err)
		}
		if _, pending := w.pending("p", "b"); !pending {
			t.Error("the alert that waited is gone")
		}
	})
}

// TestReload: the configuration of the time when a run starts counts.
func TestReload(t *testing.T) {
	for name, test := range map[string]struct {
		change func(w *world)
		want   int64
	}{
		"nothing changed":            {func(*world) {}, 2},
		"a dry run":                  {func(w *world) { w.configure(config.ModePlan, "a", "b") }, 1},
		"the cluster is not allowed": {func(w *world) { w.configure(config.ModeEnforce, "a") }, 1},
		"no policy":                  {func(w *world) { w.configure("") }, 1},
		"the alert was resolved":     {func(w *world) { w.notify(t, "b", "2", true) }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, config.ModeEnforce, 1, func(w *world) {
				w.took = time.Minute
				w.notify(t, "a", "1", false)
				settle(5 * time.Second)
				w.notify(t, "b", "2", false)
				settle(5 * time.Second)
				test.change(w)
				settle(5 * time.Minute)
				if n := w.applied.Load(); n != test.want {
					t.Errorf("%d runs changed something, want %d", n, test.want)
				}
			})
		})
	}
}

// TestApprovedRunWaits: it does not expire while it waits for another run, and does not
// start if its policy has changed meanwhile.
func TestApprovedRunWaits(t *testing.T) {
	for _, allowed := range []bool{true, false} {
		inWorld(t, config.ModeApprove, 1, func(w *world) {
			w.took = time.Hour
			w.notify(t, "a", "1", false)
			settle(29 * time.Minute)
			if _, err := w.Start(w.ctx, Request{Action: config.ActionCompact, Cluster: "b"}, "ann"); err != nil {
				t.Fatal(err)
			}
			settle(time.Second)
			id := w.waiting()[0].ID
			if _, err := w.Approve(w.ctx, id, "ann"); err != nil {
				t.Fatal(err)
			}
			if !allowed {
				w.configure(config.ModeApprove, "b")
			}
			settle(3 * time.Hour)
			run := w.State.Run(id)
			if allowed && run.Outcome != remediate.Succeeded ||
				!allowed && (run.Outcome != remediate.Refused || !strings.Contains(run.Reason, "does not allow") || run.FinishedAt.IsZero()) {
				t.Errorf("allowed %t: %+v", allowed, run)
			}
		})
	}
}

// TestUsage: requests that do not fit the configuration.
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
				t.Errorf("%s: %v", name, err)
			}
		}
		run, err := w.Start(w.ctx, Request{Action: config.ActionCompact, Cluster: "a", Plan: true}, "ann")
		if err != nil || run.Outcome != remediate.Planned || len(w.State.Runs()) > 0 {
			t.Errorf("a dry run: %v, %+v; stored %v", err, run, w.State.Runs())
		}
	})
}
