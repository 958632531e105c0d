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

// scene fakes the action, state, turn and cluster of one run, and records the runner's calls.
type scene struct {
	Live
	calls    []string
	phase    Phase   // the plan's only phase
	steps    []*Step // the steps that the action returns
	planErr  error
	applyErr error
	turnErr  error
	storeErr map[string]error // by call
	guard    func(*Step) error
	apply    func()

	c *RunContext
	r *Runner
}

func (s *scene) call(format string, args ...any) string {
	s.calls = append(s.calls, fmt.Sprintf(format, args...))
	return s.calls[len(s.calls)-1]
}

func (s *scene) Plan(context.Context, *RunContext) (*Plan, error) {
	return &Plan{Phases: []Phase{s.phase}}, s.planErr
}

func (s *scene) Steps(_ context.Context, c *RunContext, _ Phase) ([]*Step, error) {
	return s.steps[len(c.Run.Steps):], nil
}

func (s *scene) Apply(_ context.Context, _ *RunContext, _ Phase, step *Step) error {
	s.call("apply %s", step.MemberID)
	s.apply()
	return s.applyErr
}

func (s *scene) check(_ context.Context, _ *RunContext, step *Step) error {
	s.call("check %s", step.MemberID)
	return s.guard(step)
}

// refuse makes the guard return err for a member.
func (s *scene) refuse(member string, err error) {
	s.guard = func(step *Step) error {
		if step.MemberID == member {
			return err
		}
		return nil
	}
}

func (*scene) Ledger() Ledger { return Ledger{} }

func (s *scene) PutRun(r *Run) error {
	call := s.call("store %d %s", len(r.Steps), r.Outcome)
	err := s.storeErr[call]
	delete(s.storeErr, call)
	return err
}

func (s *scene) Observe(context.Context) *etcd.Observation {
	s.call("observe")

	o := etcdtest.Cluster(3)
	o.Join(nil, nil)
	return o
}

func (*scene) Acquire(context.Context, *RunContext, *Step) (bool, error) { return false, nil }
func (s *scene) Err() error                                              { return s.turnErr }
func (s *scene) Release()                                                { s.call("release") }

// newScene returns a run that defragments members.
func newScene(members ...string) *scene {
	s := &scene{
		phase:    Phase{Action: StepDefrag, Members: members},
		storeErr: map[string]error{},
		guard:    func(*Step) error { return nil },
		apply:    func() {},
	}
	for _, id := range members {
		s.steps = append(s.steps, &Step{Action: StepDefrag, MemberID: id})
	}

	s.c = &RunContext{
		Name:     "prod",
		Live:     s,
		Now:      time.Now,
		Progress: func(string, ...any) {},
		Policy:   config.Policy{MaxDuration: time.Hour, Defrag: config.Defrag{Settle: 30 * time.Second}},
		Run:      &Run{ID: "r", Mode: config.ModeEnforce},
	}
	s.r = &Runner{
		Context:     s.c,
		Action:      s,
		State:       s,
		Reservation: s,
		Log:         slog.New(slog.DiscardHandler),
		Guards:      []Guard{{Name: "health", Steps: []string{StepDefrag}, Check: s.check, DuringStep: true}},
	}
	return s
}

// run executes the run with a fake clock.
func (s *scene) run(t *testing.T) *Run {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		execute := s.r.DryRun
		if s.c.Run.Mode == config.ModeEnforce {
			execute = s.r.Execute
		}
		if err := execute(t.Context()); err != nil {
			t.Error(err)
		}
	})
	return s.c.Run
}

// TestOrder checks that every step is checked, stored, executed and stored again.
func TestOrder(t *testing.T) {
	s := newScene("1", "2")
	run := s.run(t)

	want := []string{
		"observe", "check 1", "check 2",
		"check 1", "store 1 ", "apply 1", "store 1 ",
		"observe", "check 2", // and again after the cluster has settled
		"observe", "check 2", "store 2 ", "apply 2", "store 2 ",
		"observe", "store 2 succeeded", "release",
	}
	if !slices.Equal(s.calls, want) {
		t.Errorf("calls:\n%s\nwant:\n%s", strings.Join(s.calls, "\n"), strings.Join(want, "\n"))
	}
	if pause := run.Steps[1].StartedAt.Sub(run.Steps[0].FinishedAt); pause < 30*time.Second {
		t.Errorf("the second member was defragmented %s after the first", pause)
	}
}

// TestPlan checks that a dry run reports all steps and refusals, and changes nothing.
func TestPlan(t *testing.T) {
	s := newScene("1", "2", "3")
	s.c.Run.Mode = config.ModePlan
	s.refuse("2", Refuse("not the second"))

	run := s.run(t)
	if run.Outcome != Refused || len(run.Steps) != 3 || run.Applied() || slices.Contains(s.calls, "apply 1") {
		t.Errorf("%s with %d steps: %v", run.Outcome, len(run.Steps), s.calls)
	}
	if v := run.Guards[0]; v.Verdict != VerdictRefuse || v.Reason != "not the second" {
		t.Errorf("the verdict does not report the refusal: %+v", v)
	}

	s = newScene("1")
	s.c.Run.Mode = config.ModeApprove
	if run := s.run(t); run.Outcome != AwaitingApproval || run.ExpiresAt.Sub(run.FinishedAt) != 30*time.Minute {
		t.Errorf("%s until %s", run.Outcome, run.ExpiresAt)
	}
}

func TestOutcomes(t *testing.T) {
	broken := errors.New("broken\n\x1b[2J")
	for name, test := range map[string]struct {
		set     func(*scene)
		outcome Outcome
		reason  string
		applied bool
	}{
		"nothing to do": {
			set:     func(s *scene) { s.steps = nil },
			outcome: NothingToDo,
			reason:  "no step of the plan is needed",
		},
		"guard refuses": {
			set:     func(s *scene) { s.refuse("1", Refuse("unhealthy")) },
			outcome: Refused,
			reason:  "health: unhealthy",
		},
		"guard fails": {
			set:     func(s *scene) { s.refuse("1", broken) },
			outcome: Refused,
			reason:  "health: broken\ufffd[2J",
		},
		"guard warns": {
			set:     func(s *scene) { s.refuse("1", Warn("risky")) },
			outcome: Succeeded,
			reason:  "2 steps done; risky",
			applied: true,
		},
		"a later step is impossible": {
			set:     func(s *scene) { s.refuse("2", Refuse("no disk")) },
			outcome: Refused,
			reason:  "health: no disk",
		},
		"guard refuses the next": {
			set:     func(s *scene) { s.apply = func() { s.refuse("2", Refuse("unhealthy")) } },
			outcome: Refused,
			reason:  "stopped after 1 step: health: unhealthy",
			applied: true,
		},
		"a short refusal never ends": {
			set:     func(s *scene) { s.apply = func() { s.refuse("2", RefuseFor(time.Second, "busy")) } },
			outcome: Refused,
			reason:  "stopped after 1 step: health: busy",
			applied: true,
		},
		"plan refuses": {
			set:     func(s *scene) { s.planErr = &Blocked{Guard: "keep", Reason: "too young"} },
			outcome: Refused,
			reason:  "keep: too young",
		},
		"plan fails": {
			set:     func(s *scene) { s.planErr = broken },
			outcome: Failed,
			reason:  "broken",
		},
		"another member responds": {
			set:     func(s *scene) { s.applyErr = etcd.ErrOtherMember },
			outcome: Refused,
			reason:  "plan: ",
		},
		"step fails": {
			set:     func(s *scene) { s.applyErr = broken },
			outcome: Failed,
			reason:  "broken",
			applied: true,
		},
		"step cannot be stored": {
			set:     func(s *scene) { s.storeErr["store 1 "] = broken },
			outcome: Failed,
			reason:  "store step: broken",
		},
		"outcome cannot be stored": {
			set:     func(s *scene) { s.storeErr["store 2 succeeded"] = broken },
			outcome: Succeeded,
			reason:  "2 steps done",
			applied: true,
		},
		"longer than allowed": {
			set:     func(s *scene) { s.apply = func() { time.Sleep(2 * time.Hour) } },
			outcome: Failed,
			reason:  "stopped after 1 step: the run is taking longer than max_duration (1h0m0s)",
			applied: true,
		},
		"paused during the step": {
			set: func(s *scene) {
				s.apply = func() {
					s.refuse("1", Refuse("paused"))
					s.applyErr = s.c.StillAllowed(context.Background(), s.steps[0])
				}
			},
			outcome: Refused,
			reason:  "health: paused",
			applied: true,
		},
		"waits do not count": {
			set:     func(s *scene) { s.c.Policy.Defrag.Settle = 2 * time.Hour },
			outcome: Succeeded,
			reason:  "2 steps done",
			applied: true,
		},
		"the run only waits": {
			set:     func(s *scene) { s.steps = []*Step{{Action: StepWait}} },
			outcome: NothingToDo,
			reason:  "no step",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene("1", "2")
			test.set(s)

			run := s.run(t)
			if run.Outcome != test.outcome || !strings.HasPrefix(run.Reason, test.reason) {
				t.Errorf("got %s: %q, want %s: %q", run.Outcome, run.Reason, test.outcome, test.reason)
			}
			if run.Applied() != test.applied {
				t.Errorf("Applied() = %t, want %t", run.Applied(), test.applied)
			}
			if test.outcome == Refused && run.RefusedBy == "" {
				t.Error("RefusedBy is empty")
			}
			if name == "step cannot be stored" && slices.Contains(s.calls, "apply 1") {
				t.Error("a step was executed without being stored")
			}
		})
	}
}

// TestMaxWait checks that a run waits for refusals that clear within MaxWait, and otherwise reports when to
// retry.
func TestMaxWait(t *testing.T) {
	for _, test := range []struct {
		maxWait time.Duration
		other   error
		outcome Outcome
		retry   time.Duration
	}{
		{maxWait: time.Minute, outcome: Succeeded},
		{maxWait: time.Minute, other: RefuseFor(50*time.Second, "cooldown"), outcome: Succeeded},
		{maxWait: time.Minute, other: RefuseFor(time.Hour, "cooldown"), outcome: Refused, retry: time.Hour},
		{maxWait: time.Minute, other: Refuse("paused"), outcome: Refused},
		{maxWait: 10 * time.Second, outcome: Refused, retry: 30 * time.Second},
		{outcome: Refused, retry: 30 * time.Second},
	} {
		s := newScene("1")
		s.r.MaxWait = test.maxWait
		for _, refusal := range []error{RefuseFor(30*time.Second, "not stable"), test.other} {
			atFirst := func(_ context.Context, c *RunContext, _ *Step) error {
				if c.Run.Waited == 0 {
					return refusal
				}
				return nil
			}
			s.r.Guards = append(s.r.Guards, Guard{Name: "other", Steps: []string{StepDefrag}, Check: atFirst})
		}

		if run := s.run(t); run.Outcome != test.outcome || run.RetryAfter != test.retry {
			t.Errorf("%+v: %s, %s, retry after %s", test, run.Outcome, run.Reason, run.RetryAfter)
		}
	}
}

// TestStop checks that a canceled run finishes its current step and does not start the next one.
func TestStop(t *testing.T) {
	s := newScene("1", "2")
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		s.apply = cancel
		if err := s.r.Execute(ctx); err != nil {
			t.Fatal(err)
		}
	})

	run := s.c.Run
	if run.Outcome != Interrupted || !run.Interrupted || len(run.Steps) != 1 || !run.Steps[0].Done() {
		t.Errorf("%s with %d steps: %s", run.Outcome, len(run.Steps), run.Reason)
	}
}
