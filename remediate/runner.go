// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/timeutil"
)

const (
	storeTimeout    = 10 * time.Minute // how long storing the outcome of a run is retried
	approvalTimeout = 30 * time.Minute // how long an operator has to approve a plan

	// maxOutageWait replaces Runner.MaxWait for a run that an alert starts during an outage.
	maxOutageWait = 25 * time.Second
	// extraWaitAfterStart is added to Runner.MaxWait once a run has taken a step, so that a short refusal
	// does not leave the work half done.
	extraWaitAfterStart = 2 * time.Minute

	// maxObservationAge is the maximum age of the observation from which a step is chosen.
	maxObservationAge = 200 * time.Millisecond
	// maxRetries is the number of failed steps that a phase tolerates during an outage; see mayContinue.
	maxRetries = 3
)

// RefusedPlan is the guard name under which a run is refused if its plan no longer fits the cluster or
// the policy.
const RefusedPlan = "plan"

var (
	// ErrQueued is returned by Reservation.Acquire while another run in this process has the turn.
	ErrQueued = errors.New("another run is in progress")

	errAlarmChanged = errors.New("the NOSPACE alarm was raised or disarmed")
)

// refusePlan returns a lasting refusal under the name RefusedPlan.
func refusePlan(format string, args ...any) error {
	return &Blocked{Guard: RefusedPlan, Reason: fmt.Sprintf(format, args...)}
}

// State stores runs and their steps. A step is only applied after it has been stored.
type State interface {
	// PutRun stores a run, replacing an earlier version with the same ID.
	PutRun(r *Run) error
	// Ledger returns the stored runs and the pause state.
	Ledger() Ledger
}

// Reservation is a lock that lets only one run at a time change a cluster.
type Reservation interface {
	// Acquire acquires the turn for a step, unless the run already has it. It returns ErrQueued after waiting
	// for a few seconds, or a *Blocked. isNew is true if another run may have acted since the last call.
	Acquire(ctx context.Context, c *RunContext, s *Step) (isNew bool, err error)
	// Err returns a *Blocked if the turn was lost.
	Err() error
	// Release lets other runs act. It does nothing if the turn is not taken.
	Release()
}

// Runner plans and executes one run. It records the outcome in Context.Run.
type Runner struct {
	Context     *RunContext
	Action      Action
	Guards      []Guard
	State       State
	Reservation Reservation
	Log         *slog.Logger
	// MaxWait is how long the run may wait in total for guards that refuse temporarily.
	MaxWait time.Duration

	began      time.Time     // when planning began
	observed   time.Time     // when the runner last observed the cluster
	guardWaits time.Duration // total time spent waiting for guards
}

// DryRun plans the run and evaluates the guards for all its steps. It only returns an error if the run
// cannot be stored.
func (r *Runner) DryRun(ctx context.Context) error {
	run := r.Context.Run

	steps, err := r.prepare(ctx)
	run.Steps = append(run.Steps, steps...)

	switch {
	case run.Plan != nil && len(run.Plan.Phases) == 0:
		return r.finish(ctx, NothingToDo, nil)
	case run.Mode == config.ModeApprove:
		return r.finish(ctx, AwaitingApproval, err)
	default:
		return r.finish(ctx, Planned, err)
	}
}

// Execute executes the approved plan in Run.Plan, or makes a new plan if there is none. It only returns
// an error if the run cannot be stored, in which case it has made no further changes.
func (r *Runner) Execute(ctx context.Context) error {
	defer r.Reservation.Release()
	r.Context.StillAllowed = r.stillAllowed

	if _, err := r.prepare(ctx); err != nil {
		return r.finish(ctx, Failed, err)
	}

	// An unhealthy cluster can also produce an empty plan, so check the guards before reporting that there
	// is nothing to do. Snapshots are exempt, because they are allowed on any cluster.
	phases := r.Context.Run.Plan.Phases
	if len(phases) == 0 && r.Context.Policy.Action != config.ActionSnapshot {
		r.Context.Outage = r.Context.Policy.EndsOutage()
		verdicts := Check(ctx, r.Context, r.Guards, &Step{Action: StepWait})
		if refusal := worstRefusal(verdicts); isLasting(refusal) {
			return r.finish(ctx, Refused, refusal)
		}
	}

	for _, phase := range phases {
		if err := r.executePhase(ctx, phase); err != nil {
			return r.finish(ctx, Failed, err)
		}
	}
	return r.finish(ctx, Succeeded, nil)
}

// prepare plans the run, waits until the guards allow the planned steps, and returns those steps.
func (r *Runner) prepare(ctx context.Context) (steps []*Step, err error) {
	c := r.Context
	r.began = c.Now()
	r.observe(ctx)

	err = r.untilAllowed(ctx, func() error {
		if err := r.plan(ctx); err != nil {
			return err
		}

		var err error
		steps, err = r.checkPlan(ctx)
		return err
	})
	return steps, err
}

// plan makes a plan if the run has none, and verifies that it still applies.
func (r *Runner) plan(ctx context.Context) error {
	c := r.Context
	rescues := c.NeedsRescue()
	if c.Policy.Action == config.ActionSnapshot && !c.Observation.AnyUp() {
		return noSnapshotSource(c.Observation)
	}
	membersUnknown := !c.Observation.AnyUp() || c.Observation.ListErr != nil
	if membersUnknown && !rescues {
		return r.refusalOr(ctx, refusePlan("no member is responding"))
	}

	policy, err := json.Marshal(c.Policy)
	if err != nil {
		return err
	}
	policyHash := sha256.Sum256(policy)
	basis := fmt.Sprintf("%s-%x-%.8x", c.Address, c.Observation.ClusterID, policyHash)

	if c.Run.Plan == nil {
		recovers := c.Policy.EndsOutage() && c.Observation.NoSpace()
		c.Outage = rescues || recovers

		plan, err := r.Action.Plan(ctx, c)
		if err != nil {
			return r.refusalOr(ctx, err)
		}

		plan.Outage = c.Outage
		plan.Basis = basis
		c.Run.Plan = plan
	}
	c.Outage = c.Run.Plan.Outage

	if c.Run.Plan.Basis != basis {
		return refusePlan("the policy, an endpoint or the cluster ID has changed since the plan was made; plan again")
	}
	if c.AlarmChanged() {
		return errAlarmChanged
	}
	return nil
}

// checkPlan evaluates the guards for the steps of all phases, so that a run does not start or wait only
// to be refused later.
func (r *Runner) checkPlan(ctx context.Context) (steps []*Step, err error) {
	c := r.Context
	plan := c.Run.Plan

	if len(plan.Phases) == 0 {
		c.Run.Guards = Preflight(ctx, *c, r.Guards)
		c.Run.Reason = plan.Summary
		if refusal := worstRefusal(c.Run.Guards); isLasting(refusal) {
			c.Run.Reason += "; if the action were needed, it would be refused: " + refusal.Error()
		}
		return nil, nil
	}

	var required, lastResort []*Step
	for _, phase := range plan.Phases {
		// Exact steps are only known for an unconditional first phase. The others depend on earlier results.
		planned := phase.tentativeSteps(c.Observation)
		if phase.Index == 0 && phase.If == Always {
			if planned, err = r.Action.Steps(ctx, c, phase); err != nil {
				return nil, r.refusalOr(ctx, err)
			}
		}
		for _, s := range planned {
			s.Phase = phase.Index
		}

		steps = append(steps, planned...)
		if phase.If == IfEventsHelp {
			lastResort = append(lastResort, planned...)
		} else {
			required = append(required, planned...)
		}
	}
	err = r.check(ctx, required...)

	// Compaction and defragmentation may be enough, so a guard that only forbids deletes does not stop a
	// recovery.
	for i, v := range Check(ctx, c, r.Guards, lastResort...) {
		if v.worseThan(c.Run.Guards[i]) {
			r.warn("if events have to be deleted: " + v.Reason)
		}
	}
	return steps, err
}

// refusalOr runs the preflight checks and returns a lasting refusal if there is one, and err otherwise. Such
// a refusal is more informative than a failed request, and makes waiting pointless.
func (r *Runner) refusalOr(ctx context.Context, err error) error {
	c := r.Context

	c.Run.Guards = Preflight(ctx, *c, r.Guards)
	if refusal := worstRefusal(c.Run.Guards); isLasting(refusal) {
		return refusal
	}
	return err
}

// executePhase takes steps until the phase is complete or no longer needed.
func (r *Runner) executePhase(ctx context.Context, phase Phase) error {
	retries := 0
	for {
		var step *Step
		err := r.untilAllowed(ctx, func() (err error) {
			step, err = r.nextStep(ctx, phase)
			return err
		})
		if err != nil || step == nil {
			return err
		}

		switch err := r.executeStep(ctx, phase, step); {
		case err != nil:
			retries++
			if !mayContinue(r.Context, step, err) || retries > maxRetries {
				return err
			}
		case step.Action == StepDisarm:
			return nil // this run has cleared the alarm
		case r.Context.Rescues():
			return nil // skip the next observation, which takes seconds without a quorum
		}

		r.observe(ctx)
	}
}

// mayContinue reports whether a run continues after a step has failed. Maintenance always stops, and so does
// any run whose defragmentation has failed.
func mayContinue(c *RunContext, s *Step, err error) bool {
	switch {
	case !c.Outage, s.Action == StepDefrag:
		return false
	case s.Action == StepMoveLeader: // the leader can also be defragmented without a transfer
		return true
	case c.Rescues(): // the next survivor may succeed
		return true
	default:
		return etcd.IsTransient(err)
	}
}

// nextStep returns a step that may be applied right now, or nil if the phase is complete.
func (r *Runner) nextStep(ctx context.Context, phase Phase) (*Step, error) {
	step, err := r.allowedStep(ctx, phase)
	if err != nil || step == nil {
		return nil, err
	}

	// Waiting for revisions to age takes long and changes nothing, so let other runs act in the meantime.
	if step.Action == StepWait && phase.Keep > 0 {
		r.Reservation.Release()
		return step, nil
	}

	queuedAt := time.Now()
	isNew, err := r.Reservation.Acquire(ctx, r.Context, step)
	r.Context.Run.Waited += time.Since(queuedAt)
	if err != nil {
		return nil, err
	}
	if err := r.settle(ctx, step); err != nil {
		return nil, err
	}

	// Choose the step again if the cluster may have changed while this run was waiting.
	if isNew || time.Since(r.observed) > maxObservationAge {
		r.observe(ctx)
		step, err = r.allowedStep(ctx, phase)
	}
	return step, cmp.Or(err, r.Reservation.Err())
}

// allowedStep returns the next step of a phase for the last observation, if the plan and the guards
// allow it.
func (r *Runner) allowedStep(ctx context.Context, phase Phase) (*Step, error) {
	c := r.Context
	switch {
	case !c.Observation.AnyUp():
		return nil, &Blocked{Guard: RefusedPlan, Reason: "no member is responding", After: time.Second}
	case c.AlarmChanged():
		return nil, errAlarmChanged
	}

	steps, err := r.Action.Steps(ctx, c, phase)
	if c.Outage && etcd.IsTransient(err) {
		return nil, &Blocked{Guard: RefusedPlan, Reason: err.Error(), After: time.Second}
	}
	if err != nil || len(steps) == 0 {
		return nil, err
	}

	step := steps[0]
	step.Phase = phase.Index
	if !phase.allows(c.Run, step) {
		return nil, refusePlan("the %s step (%s) is not in the plan", step.Action, step.Reason)
	}
	if err := r.check(ctx, step); err != nil {
		return nil, err
	}
	return step, r.checkDuration()
}

// settle waits for the policy's settle time between the maintenance of two members.
func (r *Runner) settle(ctx context.Context, next *Step) error {
	c := r.Context
	last := c.Run.Last(StepDefrag)
	if c.Outage || last == nil || !next.Interrupts() {
		return nil
	}

	for {
		left := last.FinishedAt.Add(c.Policy.Defrag.Settle).Sub(c.Now())
		if left <= 0 {
			return nil
		}

		c.Progress("waiting %s for the cluster to settle", display.Duration(left))
		if err := r.sleep(ctx, min(left, time.Second)); err != nil {
			return err
		}
		if c.Policy.EndsOutage() && c.History.Latest().NoSpace() {
			return errAlarmChanged
		}
	}
}

// executeStep records a step, applies it and records its result.
func (r *Runner) executeStep(ctx context.Context, phase Phase, s *Step) error {
	c := r.Context
	run := c.Run
	log := r.Log.With("step", s.Action, "url", s.URL)

	s.StartedAt = c.Now()
	run.StartedAt = cmp.Or(run.StartedAt, s.StartedAt)
	run.Steps = append(run.Steps, s)
	if err := r.State.PutRun(run); err != nil {
		run.Steps = run.Steps[:len(run.Steps)-1]
		return fmt.Errorf("store step: %w", err)
	}

	log.Info("step started", "reason", s.Reason)
	c.Progress("")
	err := r.Action.Apply(ctx, c, phase, s)
	s.FinishedAt = c.Now()

	if err != nil {
		s.Error = display.Printable(err.Error())
		log.Error("step failed", "err", s.Error)
	} else {
		log.Info("step finished", "duration", s.FinishedAt.Sub(s.StartedAt).Round(time.Millisecond),
			"before_bytes", s.BeforeBytes, "after_bytes", s.AfterBytes, "keys", s.Keys, "revision", s.Revision)
	}

	// ErrOtherMember means that the request was not sent, so the step must not count toward the cooldown.
	// A compaction is the exception: it sends one request per member, and earlier ones may have succeeded.
	if errors.Is(err, etcd.ErrOtherMember) && s.Action != StepCompact {
		s.StartedAt = time.Time{}
		s.FinishedAt = time.Time{}
		err = refusePlan("%s does not always reach %s; configure the client URL of each member in endpoints",
			s.URL, s.Member)
	}

	if storeErr := r.State.PutRun(run); storeErr != nil && err == nil {
		return fmt.Errorf("store the result of the step: %w", storeErr)
	}
	return err
}

// untilAllowed calls try and returns its error. While the run is queued, or is refused for no longer than it
// may still wait, untilAllowed instead observes the cluster again and repeats the call.
func (r *Runner) untilAllowed(ctx context.Context, try func() error) error {
	var lastLoggedGuard string

	for ; ; r.observe(ctx) {
		err := try()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if errors.Is(err, ErrQueued) {
			continue
		}

		refusal, refused := AsBlocked(err)
		temporary := refused && refusal.After != 0
		waitLeft := r.waitLimit() - r.guardWaits
		if !temporary || refusal.After > waitLeft {
			return err
		}

		if refusal.Guard != lastLoggedGuard {
			r.Log.Info("waiting for a guard", "guard", refusal.Guard, "reason", refusal.Reason)
			lastLoggedGuard = refusal.Guard
		}
		r.Context.Progress("waiting: %s", refusal)
		r.Reservation.Release()

		// The refusal may clear early, so check again every 1 to 10 seconds.
		pause := min(max(refusal.After/10, time.Second), 10*time.Second)
		r.guardWaits += pause + r.Context.Observation.Took
		if err := r.sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// waitLimit returns how long the run may wait for guards in total.
func (r *Runner) waitLimit() time.Duration {
	run := r.Context.Run
	switch {
	case len(run.Steps) > 0:
		return r.MaxWait + extraWaitAfterStart
	case run.Outage() && !run.Manual():
		return maxOutageWait
	default:
		return r.MaxWait
	}
}

// observe refreshes the observation and the ledger.
func (r *Runner) observe(ctx context.Context) {
	r.Context.Observe(ctx)
	r.Context.Ledger = r.State.Ledger()
	r.observed = time.Now()
}

// sleep waits for d. The time does not count toward max_duration.
func (r *Runner) sleep(ctx context.Context, d time.Duration) error {
	r.Context.Run.Waited += d
	return timeutil.Sleep(ctx, d)
}

// check evaluates the guards for the steps, records their verdicts, and returns the worst refusal.
func (r *Runner) check(ctx context.Context, steps ...*Step) error {
	run := r.Context.Run

	run.Guards = Check(ctx, r.Context, r.Guards, steps...)
	for _, v := range run.Guards {
		if v.Verdict == VerdictAllow && v.Reason != "" {
			r.warn(v.Reason)
		}
	}
	return worstRefusal(run.Guards)
}

// warn records a warning once.
func (r *Runner) warn(warning string) {
	run := r.Context.Run
	if !slices.Contains(run.Warnings, warning) {
		run.Warnings = append(run.Warnings, warning)
	}
}

// checkDuration returns an error if the run has exceeded max_duration, not counting the time spent waiting.
func (r *Runner) checkDuration() error {
	c := r.Context
	worked := c.Now().Sub(r.began) - c.Run.Waited
	if limit := c.Policy.MaxDuration; limit > 0 && worked > limit {
		return fmt.Errorf("the run is taking longer than max_duration (%s); raise the limit or use --max-duration", limit)
	}
	return nil
}

// stillAllowed repeats the checks whose result may change during a long step.
func (r *Runner) stillAllowed(ctx context.Context, s *Step) error {
	c := r.Context
	c.Ledger = r.State.Ledger()

	guards := slices.DeleteFunc(slices.Clone(r.Guards), func(g Guard) bool { return !g.DuringStep })
	return cmp.Or(
		context.Cause(ctx),
		worstRefusal(Check(ctx, c, guards, s)),
		r.Reservation.Err(),
		r.checkDuration(),
	)
}

// finish sets the outcome of the run and stores it. If err is not nil, it determines the outcome.
func (r *Runner) finish(ctx context.Context, outcome Outcome, err error) error {
	c := r.Context
	run := c.Run

	switch alarmChanged := errors.Is(err, errAlarmChanged); {
	case alarmChanged && c.Outage: // another client has disarmed the alarm
		outcome = Succeeded
		err = nil
		run.Reason = "the NOSPACE alarm is no longer active"
	case alarmChanged:
		err = &Blocked{
			Guard:  RefusedPlan,
			Reason: "etcd has raised the NOSPACE alarm, so the run has to start again with a new plan",
			After:  time.Second,
		}
	}

	refusal, refused := AsBlocked(err)
	canceled := errors.Is(err, context.Canceled) || errors.Is(err, context.Cause(ctx))
	changedNothing := outcome == Succeeded && !run.Applied()
	switch {
	case err != nil && ctx.Err() != nil && canceled:
		outcome = Interrupted
	case refused:
		outcome = Refused
		run.recordRefusal(refusal)
	case err != nil:
		outcome = Failed
	case len(run.Steps) == 0, changedNothing:
		outcome = NothingToDo
	case outcome == AwaitingApproval:
		run.ExpiresAt = c.Now().Add(approvalTimeout)
	}

	run.Outcome = outcome
	run.Interrupted = outcome == Interrupted
	run.Reason = display.Printable(describeOutcome(run, err)) + snapshotResult(run)
	run.StartedAt = cmp.Or(run.StartedAt, r.began)
	run.FinishedAt = c.Now()

	return r.storeOutcome(ctx)
}

// storeOutcome stores the finished run. It retries, because a run without an outcome does not count
// toward the cooldown and the budget.
func (r *Runner) storeOutcome(ctx context.Context) error {
	c := r.Context
	run := c.Run

	for {
		err := r.State.PutRun(run)
		if err == nil {
			return nil
		}
		if ctx.Err() != nil || c.Now().Sub(run.FinishedAt) > storeTimeout {
			return fmt.Errorf("store the outcome of the run: %w", err)
		}

		r.Log.Error("cannot store the outcome of the run, retrying", "err", err)
		c.Progress("the run has finished, but cannot be stored: %v", err)
		_ = timeutil.Sleep(ctx, 5*time.Second)
	}
}

// recordRefusal records why the run was refused. It adds the refusal to r.Guards unless one with the same name
// is already listed, so that refusals by actions appear next to those by guards.
func (r *Run) recordRefusal(b *Blocked) {
	r.RefusedBy = b.Guard
	r.RetryAfter = b.After

	verdict := Verdict{Guard: b.Guard, Verdict: VerdictRefuse, Reason: display.Printable(b.Reason), Ends: b.After}
	i := slices.IndexFunc(r.Guards, func(v Verdict) bool { return v.Guard == b.Guard })
	if i < 0 {
		r.Guards = append(r.Guards, verdict)
	} else if r.Guards[i].Verdict == VerdictAllow {
		r.Guards[i] = verdict
	}
}

// describeOutcome explains the outcome of a run in one line.
func describeOutcome(run *Run, err error) string {
	done := 0
	notes := slices.Clone(run.Warnings)
	for _, s := range run.Steps {
		if s.Done() {
			done++
		}
		if s.Warning != "" {
			notes = append(notes, s.Warning)
		}
	}

	// The number of steps is not known while some are tentative, so count the phases in that case.
	planned := english.Plural(len(run.Steps), "step", "")
	if slices.ContainsFunc(run.Steps, func(s *Step) bool { return s.Tentative }) {
		planned = english.Plural(len(run.Plan.Phases), "phase", "")
	}

	hadStarted := done > 0 || run.Interrupted
	switch {
	case err != nil && hadStarted:
		return fmt.Sprintf("stopped after %s: %v", english.Plural(done, "step", ""), err)
	case err != nil:
		return err.Error()
	case run.Outcome == NothingToDo:
		return cmp.Or(run.Reason, "no step of the plan is needed") // the action may have given a reason
	case run.Outcome == AwaitingApproval:
		return fmt.Sprintf("%s planned, waiting for approval until %s",
			planned, run.ExpiresAt.UTC().Format(time.RFC3339))
	case run.Outcome == Planned:
		return planned + " planned, nothing was changed"
	}

	result := english.Plural(done, "step", "") + " done"
	if run.Last(StepDisarm) != nil {
		result += ", and etcd accepts writes again"
	}
	return strings.Join(append([]string{result}, notes...), "; ")
}

// snapshotResult returns a suffix for the reason of a snapshot run. It names the file, or states that
// none was written.
func snapshotResult(run *Run) string {
	written := run.Last(StepSnapshot)
	hasFile := slices.ContainsFunc(run.Steps, func(s *Step) bool { return s.File != "" })

	switch {
	case run.Action != config.ActionSnapshot, run.Outcome == NothingToDo:
		return ""
	case written != nil:
		return "; the verified snapshot is " + display.Printable(written.File)
	case hasFile: // the snapshot was written, but deleting old ones failed
		return ""
	case run.Rescues() && run.Outcome == Planned:
		return "; no file was written because this is a dry run. " +
			"To take the rescue snapshot now, run `etcd_remediator run snapshot`"
	default:
		return "; no file was written"
	}
}
