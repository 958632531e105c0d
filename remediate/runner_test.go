// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/etcdtest"
)

// fixture fakes the action, state, reservation, and cluster for one run. It records the runner's calls.
type fixture struct {
	ClusterClient
	calls          []string
	phase          Phase   // the plan's only phase
	steps          []*Step // the steps that the action returns
	planErr        error
	applyErr       error
	reservationErr error
	storeErr       map[string]error // errors that PutRun returns once, keyed by a call such as "store 2 succeeded"
	guard          func(*Step) error
	apply          func()

	runContext *RunContext
	runner     *Runner
}

// call records a call and returns its text.
func (f *fixture) call(format string, args ...any) string {
	f.calls = append(f.calls, fmt.Sprintf(format, args...))
	return f.calls[len(f.calls)-1]
}

func (f *fixture) Plan(context.Context, *RunContext) (*Plan, error) {
	return &Plan{Phases: []Phase{f.phase}}, f.planErr
}

func (f *fixture) Steps(_ context.Context, c *RunContext, _ Phase) ([]*Step, error) {
	return f.steps[len(c.Run.Steps):], nil
}

func (f *fixture) Apply(_ context.Context, _ *RunContext, _ Phase, step *Step) error {
	f.call("apply %s", step.MemberID)
	f.apply()
	return f.applyErr
}

func (f *fixture) check(_ context.Context, _ *RunContext, step *Step) error {
	f.call("check %s", step.MemberID)
	return f.guard(step)
}

// refuse makes the guard return err for a member.
func (f *fixture) refuse(member string, err error) {
	f.guard = func(step *Step) error {
		if step.MemberID == member {
			return err
		}
		return nil
	}
}

func (*fixture) Ledger() Ledger { return Ledger{} }

// PutRun records the call as "store <number of steps> <outcome>". The outcome is empty while the run is in
// progress.
func (f *fixture) PutRun(r *Run) error {
	call := f.call("store %d %s", len(r.Steps), r.Outcome)
	err := f.storeErr[call]
	delete(f.storeErr, call)
	return err
}

func (f *fixture) Observe(context.Context) *etcd.Observation {
	f.call("observe")

	o := etcdtest.Cluster(3)
	o.DeriveMembers(nil, nil)
	return o
}

func (*fixture) Acquire(context.Context, *RunContext, *Step) (bool, error) { return false, nil }
func (f *fixture) Err() error                                              { return f.reservationErr }
func (f *fixture) Release()                                                { f.call("release") }

// newFixture returns a fixture for a run that defragments the given members.
func newFixture(members ...string) *fixture {
	f := &fixture{
		phase:    Phase{Action: StepDefrag, Members: members},
		storeErr: map[string]error{},
		guard:    func(*Step) error { return nil },
		apply:    func() {},
	}
	for _, id := range members {
		f.steps = append(f.steps, &Step{Action: StepDefrag, MemberID: id})
	}

	f.runContext = &RunContext{
		ClusterName:    "prod",
		Client:         f,
		Now:            time.Now,
		ReportProgress: func(string, ...any) {},
		Policy:         config.Policy{MaxDuration: time.Hour, Defrag: config.Defrag{Settle: 30 * time.Second}},
		Run:            &Run{ID: "r", Mode: config.ModeEnforce},
	}
	f.runner = &Runner{
		Context:     f.runContext,
		Action:      f,
		State:       f,
		Reservation: f,
		Log:         slog.New(slog.DiscardHandler),
		Guards:      []Guard{{Name: "health", Steps: []string{StepDefrag}, Check: f.check, DuringStep: true}},
	}
	return f
}

// run starts the runner on a fake clock and returns the finished run.
func (f *fixture) run(t *testing.T) *Run {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		execute := f.runner.DryRun
		if f.runContext.Run.Mode == config.ModeEnforce {
			execute = f.runner.Execute
		}
		if err := execute(t.Context()); err != nil {
			t.Error(err)
		}
	})
	return f.runContext.Run
}

// TestOrder checks that every step is checked, stored, executed, and stored again.
func TestOrder(t *testing.T) {
	f := newFixture("1", "2")
	run := f.run(t)

	want := []string{
		"observe", "check 1", "check 2",
		"check 1", "store 1 ", "apply 1", "store 1 ",
		"observe", "check 2", // checked once before and once after the cluster settles
		"observe", "check 2", "store 2 ", "apply 2", "store 2 ",
		"observe", "store 2 succeeded", "release",
	}
	if !slices.Equal(f.calls, want) {
		t.Errorf("calls:\n%s\nwant:\n%s", strings.Join(f.calls, "\n"), strings.Join(want, "\n"))
	}
	if pause := run.Steps[1].StartedAt.Sub(run.Steps[0].FinishedAt); pause < 30*time.Second {
		t.Errorf("the second member was defragmented %s after the first", pause)
	}
}

// TestPlan checks that a dry run reports all steps and refusals without changing anything.
func TestPlan(t *testing.T) {
	f := newFixture("1", "2", "3")
	f.runContext.Run.Mode = config.ModePlan
	f.refuse("2", Refuse("not the second"))

	run := f.run(t)
	if run.Outcome != Refused || len(run.Steps) != 3 || run.HasStartedChanges() || slices.Contains(f.calls, "apply 1") {
		t.Errorf("got %s with %d steps and calls %q, want a refusal with 3 steps, none applied",
			run.Outcome, len(run.Steps), f.calls)
	}
	if v := run.Verdicts[0]; v.Verdict != VerdictRefuse || v.Reason != "not the second" {
		t.Errorf("the verdict does not report the refusal: %+v", v)
	}

	f = newFixture("1")
	f.runContext.Run.Mode = config.ModeApprove
	if run := f.run(t); run.Outcome != AwaitingApproval || run.ExpiresAt.Sub(run.FinishedAt) != 30*time.Minute {
		t.Errorf("got %s until %s, want a 30-minute wait for approval", run.Outcome, run.ExpiresAt)
	}
}

// TestOutcomes checks the outcome and reason that a run reports for each way it can finish.
func TestOutcomes(t *testing.T) {
	// The message contains control characters, which must not reach the operator's terminal.
	broken := errors.New("broken\n\x1b[2J")
	for name, test := range map[string]struct {
		setup   func(*fixture)
		outcome Outcome
		reason  string
		applied bool

		// forbiddenCall is a call that the runner must not make.
		forbiddenCall string
	}{
		"nothing to do": {
			setup:   func(f *fixture) { f.steps = nil },
			outcome: NothingToDo,
			reason:  "no step of the plan is needed",
		},
		"guard refuses": {
			setup:   func(f *fixture) { f.refuse("1", Refuse("unhealthy")) },
			outcome: Refused,
			reason:  "health: unhealthy",
		},
		"guard fails": {
			setup:   func(f *fixture) { f.refuse("1", broken) },
			outcome: Refused,
			reason:  "health: broken\ufffd[2J",
		},
		"guard warns": {
			setup:   func(f *fixture) { f.refuse("1", Warn("risky")) },
			outcome: Succeeded,
			reason:  "2 steps done; risky",
			applied: true,
		},
		"guard refuses the second step before the run starts": {
			setup:   func(f *fixture) { f.refuse("2", Refuse("no disk")) },
			outcome: Refused,
			reason:  "health: no disk",
		},
		"guard refuses the second step after the first has run": {
			setup:   func(f *fixture) { f.apply = func() { f.refuse("2", Refuse("unhealthy")) } },
			outcome: Refused,
			reason:  "stopped after 1 step: health: unhealthy",
			applied: true,
		},
		"temporary refusal never clears": {
			setup:   func(f *fixture) { f.apply = func() { f.refuse("2", RefuseTemporarily(time.Second, "busy")) } },
			outcome: Refused,
			reason:  "stopped after 1 step: health: busy",
			applied: true,
		},
		"plan refuses": {
			setup:   func(f *fixture) { f.planErr = &Blocked{Guard: "keep", Reason: "too young"} },
			outcome: Refused,
			reason:  "keep: too young",
		},
		"plan fails": {
			setup:   func(f *fixture) { f.planErr = broken },
			outcome: Failed,
			reason:  "broken",
		},
		"another member responds": {
			setup:   func(f *fixture) { f.applyErr = etcd.ErrOtherMember },
			outcome: Refused,
			reason:  "plan: ",
		},
		"step fails": {
			setup:   func(f *fixture) { f.applyErr = broken },
			outcome: Failed,
			reason:  "broken",
			applied: true,
		},
		"step cannot be stored": {
			setup:         func(f *fixture) { f.storeErr["store 1 "] = broken },
			outcome:       Failed,
			reason:        "store step: broken",
			forbiddenCall: "apply 1",
		},
		"outcome cannot be stored": {
			setup:   func(f *fixture) { f.storeErr["store 2 succeeded"] = broken },
			outcome: Succeeded,
			reason:  "2 steps done",
			applied: true,
		},
		"run exceeds max_duration": {
			setup:   func(f *fixture) { f.apply = func() { time.Sleep(2 * time.Hour) } },
			outcome: Failed,
			reason:  "stopped after 1 step: the run is taking longer than max_duration (1h0m0s)",
			applied: true,
		},
		"paused during the step": {
			setup: func(f *fixture) {
				f.apply = func() {
					f.refuse("1", Refuse("paused"))
					f.applyErr = f.runContext.CheckStillAllowed(context.Background(), f.steps[0])
				}
			},
			outcome: Refused,
			reason:  "health: paused",
			applied: true,
		},
		"settle time does not count toward max_duration": {
			setup:   func(f *fixture) { f.runContext.Policy.Defrag.Settle = 2 * time.Hour },
			outcome: Succeeded,
			reason:  "2 steps done",
			applied: true,
		},
		"plan has only a wait step": {
			setup:   func(f *fixture) { f.steps = []*Step{{Action: StepWait}} },
			outcome: NothingToDo,
			reason:  "no step",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture("1", "2")
			test.setup(f)

			run := f.run(t)
			if run.Outcome != test.outcome || !strings.HasPrefix(run.Reason, test.reason) {
				t.Errorf("got %s: %q, want %s: %q", run.Outcome, run.Reason, test.outcome, test.reason)
			}
			if run.HasStartedChanges() != test.applied {
				t.Errorf("Applied() = %t, want %t", run.HasStartedChanges(), test.applied)
			}
			if test.outcome == Refused && run.RefusedBy == "" {
				t.Error("RefusedBy is empty")
			}
			if test.forbiddenCall != "" && slices.Contains(f.calls, test.forbiddenCall) {
				t.Errorf("unexpected call %q", test.forbiddenCall)
			}
		})
	}
}

// TestMaxWait checks that a run waits for refusals that clear within MaxWait and otherwise reports when to
// retry. In every case, one guard refuses for 30 seconds; a second guard returns secondRefusal.
func TestMaxWait(t *testing.T) {
	for name, test := range map[string]struct {
		maxWait       time.Duration
		secondRefusal error
		outcome       Outcome
		retry         time.Duration
	}{
		"refusal clears in time": {maxWait: time.Minute, outcome: Succeeded},
		"both refusals clear in time": {
			maxWait:       time.Minute,
			secondRefusal: RefuseTemporarily(50*time.Second, "cooldown"),
			outcome:       Succeeded,
		},
		"second refusal lasts too long": {
			maxWait:       time.Minute,
			secondRefusal: RefuseTemporarily(time.Hour, "cooldown"),
			outcome:       Refused,
			retry:         time.Hour,
		},
		"second refusal is persistent": {maxWait: time.Minute, secondRefusal: Refuse("paused"), outcome: Refused},
		"MaxWait is too short":         {maxWait: 10 * time.Second, outcome: Refused, retry: 30 * time.Second},
		"MaxWait is zero":              {outcome: Refused, retry: 30 * time.Second},
	} {
		f := newFixture("1")
		f.runner.MaxWait = test.maxWait
		for _, refusal := range []error{RefuseTemporarily(30*time.Second, "not stable"), test.secondRefusal} {
			refuseUntilWaited := func(_ context.Context, c *RunContext, _ *Step) error {
				if c.Run.Waited == 0 {
					return refusal
				}
				return nil
			}
			guard := Guard{Name: "other", Steps: []string{StepDefrag}, Check: refuseUntilWaited}
			f.runner.Guards = append(f.runner.Guards, guard)
		}

		if run := f.run(t); run.Outcome != test.outcome || run.RetryAfter != test.retry {
			t.Errorf("%s: got %s (%s) with retry after %s, want %s with retry after %s",
				name, run.Outcome, run.Reason, run.RetryAfter, test.outcome, test.retry)
		}
	}
}

// TestStop checks that a canceled run finishes its current step and does not start the next one.
func TestStop(t *testing.T) {
	f := newFixture("1", "2")
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		f.apply = cancel
		if err := f.runner.Execute(ctx); err != nil {
			t.Fatal(err)
		}
	})

	run := f.runContext.Run
	if run.Outcome != Interrupted || !run.Interrupted || len(run.Steps) != 1 || !run.Steps[0].Succeeded() {
		t.Errorf("got %s with %d steps (%s), want an interruption after one completed step",
			run.Outcome, len(run.Steps), run.Reason)
	}
}
