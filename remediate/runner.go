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
	storeTimeout    = 10 * time.Minute // how long to keep trying to store a run's outcome
	storeRetryDelay = 5 * time.Second  // delay between attempts to store the outcome
	approvalTimeout = 30 * time.Minute // how long an operator has to approve a plan

	// maxOutageWait replaces Runner.MaxWait until the first step of an alert-triggered run during an outage.
	maxOutageWait = 25 * time.Second
	// extraWaitAfterStart is added to Runner.MaxWait once a run has taken a step so that a brief refusal does
	// not leave the work half done.
	extraWaitAfterStart = 2 * time.Minute

	// maxObservationAge is how old an observation may be before the runner observes again and rechecks the step.
	maxObservationAge = 200 * time.Millisecond
	// maxRetries is the number of failed steps that a phase tolerates during an outage; see mayContinue.
	maxRetries = 3
)

// PlanGuardName is the guard name recorded when a run is refused because a plan cannot be made or no longer
// applies.
const PlanGuardName = "plan"

var (
	// ErrQueued is returned by Reservation.Acquire while another run in this process has reserved the cluster
	// or max_concurrent_clusters has been reached.
	ErrQueued = errors.New("another run is in progress")

	errAlarmChanged = errors.New("the NOSPACE alarm was raised or disarmed")
)

// refusePlan returns a persistent refusal with the guard name PlanGuardName.
func refusePlan(format string, args ...any) error {
	return &Blocked{Guard: PlanGuardName, Reason: fmt.Sprintf(format, args...)}
}

// State stores runs and their steps. A step is applied only after it has been stored.
type State interface {
	// PutRun stores a run, replacing an earlier version with the same ID.
	PutRun(r *Run) error
	// Ledger returns the stored runs and the pause state.
	Ledger() Ledger
}

// Reservation gives one run at a time the exclusive right to change a cluster.
type Reservation interface {
	// Acquire reserves the cluster for a step unless the run already holds the reservation. It returns
	// ErrQueued if the cluster is still busy after a few seconds, and a *Blocked if the run must not proceed.
	// isNew is true if another run may have acted since the last call.
	Acquire(ctx context.Context, c *RunContext, s *Step) (isNew bool, err error)
	// Err returns a *Blocked if the reservation was lost.
	Err() error
	// Release lets other runs act. It does nothing if the cluster is not reserved.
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
	// MaxWait is the total time that the run may spend waiting for temporary refusals to clear; see waitLimit
	// for exceptions.
	MaxWait time.Duration

	began         time.Time     // when planning began
	observed      time.Time     // when the runner last observed the cluster
	guardWaitTime time.Duration // total time spent waiting for guards
}

// DryRun plans the run and evaluates the guards for all of its steps. It returns an error only if the run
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

// Execute carries out the approved plan in Run.Plan, making a plan first if there is none. It returns an error
// only if the run cannot be stored, in which case it makes no further changes.
func (r *Runner) Execute(ctx context.Context) error {
	defer r.Reservation.Release()
	r.Context.CheckStillAllowed = r.stillAllowed

	if _, err := r.prepare(ctx); err != nil {
		return r.finish(ctx, Failed, err)
	}

	// An unhealthy cluster can also produce an empty plan, so check the guards before reporting that there is
	// nothing to do. Snapshots are exempt because they are allowed regardless of the cluster's health.
	phases := r.Context.Run.Plan.Phases
	if len(phases) == 0 && r.Context.Policy.Action != config.ActionSnapshot {
		if refusal := r.checkGeneralGuards(ctx); isPersistentError(refusal) {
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

// checkGeneralGuards evaluates the guards that are not specific to any action and returns the worst refusal.
// It selects them by checking a wait step, to which no other guards apply.
func (r *Runner) checkGeneralGuards(ctx context.Context) error {
	c := r.Context
	c.Outage = c.Policy.CanClearNoSpace()
	return worstRefusal(Check(ctx, c, r.Guards, &Step{Action: StepWait}))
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

// plan makes a plan if the run has none and verifies that the plan still applies.
func (r *Runner) plan(ctx context.Context) error {
	c := r.Context
	if err := r.checkReachable(ctx); err != nil {
		return err
	}

	basis, err := hashPlanInputs(c)
	if err != nil {
		return err
	}

	if c.Run.Plan == nil {
		needsRecovery := c.Policy.CanClearNoSpace() && c.Observation.NoSpace()
		c.Outage = needsRecovery || c.NeedsRescue()

		plan, err := r.Action.Plan(ctx, c)
		if err != nil {
			return r.refusalOr(ctx, err)
		}

		plan.Outage = c.Outage
		plan.InputsHash = basis
		c.Run.Plan = plan
	}
	c.Outage = c.Run.Plan.Outage

	if c.Run.Plan.InputsHash != basis {
		return refusePlan("the policy, an endpoint or the cluster ID has changed since the plan was made; plan again")
	}
	if c.AlarmChanged() {
		return errAlarmChanged
	}
	return nil
}

// checkReachable refuses the run if the cluster is too unresponsive to make a plan. A rescue snapshot needs
// only one responding member; all other runs also need the member list.
func (r *Runner) checkReachable(ctx context.Context) error {
	c := r.Context
	if c.Policy.Action == config.ActionSnapshot && !c.Observation.AnyUp() {
		return noSnapshotSourceError(c.Observation)
	}

	membersUnknown := !c.Observation.AnyUp() || c.Observation.MemberListErr != nil
	if membersUnknown && !c.NeedsRescue() {
		return r.refusalOr(ctx, refusePlan("no member is responding with a member list"))
	}
	return nil
}

// hashPlanInputs returns the value of Plan.InputsHash for the current endpoints, cluster ID, and policy.
func hashPlanInputs(c *RunContext) (string, error) {
	policy, err := json.Marshal(c.Policy)
	if err != nil {
		return "", err
	}

	policyHash := sha256.Sum256(policy)
	return fmt.Sprintf("%s-%x-%.8x", c.EndpointsHash, c.Observation.ClusterID, policyHash), nil
}

// checkPlan evaluates the guards for the steps of all phases so that a run does not start or wait only to be
// refused later. It returns the steps even if a guard refuses them.
func (r *Runner) checkPlan(ctx context.Context) ([]*Step, error) {
	c := r.Context
	if len(c.Run.Plan.Phases) == 0 {
		r.explainEmptyPlan(ctx)
		return nil, nil
	}

	var all, required, lastResort []*Step
	for _, phase := range c.Run.Plan.Phases {
		steps, err := r.plannedSteps(ctx, phase)
		if err != nil {
			return nil, r.refusalOr(ctx, err)
		}

		all = append(all, steps...)
		if phase.If == IfEventsHelp {
			lastResort = append(lastResort, steps...)
		} else {
			required = append(required, steps...)
		}
	}
	refusal := r.check(ctx, required...)

	// Compaction and defragmentation may free enough space, so a guard that forbids only deletes produces a
	// warning instead of stopping the recovery.
	for i, v := range Check(ctx, c, r.Guards, lastResort...) {
		if v.worseThan(c.Run.Verdicts[i]) {
			r.warn("if events have to be deleted: " + v.Reason)
		}
	}
	return all, refusal
}

// explainEmptyPlan records why there is nothing to do and whether the guards would allow the action.
func (r *Runner) explainEmptyPlan(ctx context.Context) {
	run := r.Context.Run

	run.Verdicts = Preflight(ctx, *r.Context, r.Guards)
	run.Reason = run.Plan.Summary
	if refusal := worstRefusal(run.Verdicts); isPersistentError(refusal) {
		run.Reason += "; if the action were needed, it would be refused: " + refusal.Error()
	}
}

// plannedSteps returns the steps that a phase is expected to take. Only an unconditional first phase has exact
// steps. In all other phases, the steps depend on earlier results and are tentative.
func (r *Runner) plannedSteps(ctx context.Context, phase Phase) (steps []*Step, err error) {
	if phase.Index == 0 && phase.If == Always {
		steps, err = r.Action.Steps(ctx, r.Context, phase)
		if err != nil {
			return nil, err
		}
	} else {
		steps = phase.tentativeSteps(r.Context.Observation)
	}

	for _, s := range steps {
		s.Phase = phase.Index
	}
	return steps, nil
}

// refusalOr runs the preflight checks and returns a persistent refusal if they find one, or err otherwise. A
// persistent refusal is more informative than a failed request and makes waiting pointless.
func (r *Runner) refusalOr(ctx context.Context, err error) error {
	c := r.Context

	c.Run.Verdicts = Preflight(ctx, *c, r.Guards)
	if refusal := worstRefusal(c.Run.Verdicts); isPersistentError(refusal) {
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
		case r.Context.IsRescue():
			return nil // skip the next observation, which takes seconds without quorum
		}

		r.observe(ctx)
	}
}

// mayContinue reports whether a run may continue after a step has failed. Maintenance stops after any failure,
// and every run stops after a failed defragmentation.
func mayContinue(c *RunContext, s *Step, err error) bool {
	switch {
	case !c.Outage, s.Action == StepDefrag:
		return false
	case s.Action == StepMoveLeader: // the leader can also be defragmented without a transfer
		return true
	case c.IsRescue(): // the next survivor may succeed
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

	// Waiting for revisions to age takes a long time and changes nothing, so let other runs act meanwhile.
	waitsForRevisions := step.Action == StepWait && phase.Keep > 0
	if waitsForRevisions {
		r.Reservation.Release()
		return step, nil
	}

	queuedAt := time.Now()
	isNew, err := r.Reservation.Acquire(ctx, r.Context, step)
	r.Context.Run.Waited += time.Since(queuedAt)
	if err != nil {
		return nil, err
	}
	if err := r.waitToSettle(ctx, step); err != nil {
		return nil, err
	}

	// Choose the step again if the cluster may have changed while this run was waiting.
	observationIsStale := time.Since(r.observed) > maxObservationAge
	if isNew || observationIsStale {
		r.observe(ctx)
		step, err = r.allowedStep(ctx, phase)
	}
	return step, cmp.Or(err, r.Reservation.Err())
}

// allowedStep returns a phase's next step, based on the latest observation, if the plan and the guards allow
// that step.
func (r *Runner) allowedStep(ctx context.Context, phase Phase) (*Step, error) {
	c := r.Context
	switch {
	case !c.Observation.AnyUp():
		return nil, &Blocked{Guard: PlanGuardName, Reason: "no member is responding", RetryAfter: time.Second}
	case c.AlarmChanged():
		return nil, errAlarmChanged
	}

	steps, err := r.Action.Steps(ctx, c, phase)
	if c.Outage && etcd.IsTransient(err) {
		return nil, &Blocked{Guard: PlanGuardName, Reason: err.Error(), RetryAfter: time.Second}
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

// waitToSettle delays a disruptive step until the policy's settle time has passed since the previous
// defragmentation. It does not wait during an outage.
func (r *Runner) waitToSettle(ctx context.Context, next *Step) error {
	c := r.Context
	if c.Outage || !next.IsDisruptive() {
		return nil
	}

	previous := c.Run.LastSuccessfulStep(StepDefrag)
	if previous == nil {
		return nil
	}
	settledAt := previous.FinishedAt.Add(c.Policy.Defrag.Settle)

	// Wake up every second to report progress and to check for a NOSPACE alarm, since this wait must not delay
	// a recovery.
	for {
		remaining := settledAt.Sub(c.Now())
		if remaining <= 0 {
			return nil
		}

		c.ReportProgress("waiting %s for the cluster to settle", display.Duration(remaining))
		if err := r.sleep(ctx, min(remaining, time.Second)); err != nil {
			return err
		}

		needsRecovery := c.Policy.CanClearNoSpace() && c.History.Latest().NoSpace()
		if needsRecovery {
			return errAlarmChanged
		}
	}
}

// executeStep records a step, applies it, and records its result.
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
	c.ReportProgress("")
	err := r.Action.Apply(ctx, c, phase, s)
	s.FinishedAt = c.Now()

	if err != nil {
		s.Error = display.Printable(err.Error())
		log.Error("step failed", "err", s.Error)
	} else {
		log.Info("step finished", "duration", s.FinishedAt.Sub(s.StartedAt).Round(time.Millisecond),
			"before_bytes", s.BeforeBytes, "after_bytes", s.AfterBytes, "keys", s.Keys, "revision", s.Revision)
	}

	// ErrOtherMember means that the request was not sent, so the step must not count toward the cooldown. A
	// compaction is the exception: it sends one request per member, and earlier requests may have succeeded.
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

// untilAllowed calls try and returns its error. It retries with a new observation if the run is queued or if
// try returns a temporary refusal that is expected to clear within the run's remaining wait time.
func (r *Runner) untilAllowed(ctx context.Context, try func() error) error {
	var lastLoggedGuard string

	for {
		err := try()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if errors.Is(err, ErrQueued) {
			r.observe(ctx)
			continue
		}

		refusal, refused := AsBlocked(err)
		temporary := refused && refusal.RetryAfter != 0
		waitLeft := r.waitLimit() - r.guardWaitTime
		if !temporary || refusal.RetryAfter > waitLeft {
			return err
		}

		if refusal.Guard != lastLoggedGuard {
			r.Log.Info("waiting for a guard", "guard", refusal.Guard, "reason", refusal.Reason)
			lastLoggedGuard = refusal.Guard
		}
		r.Context.ReportProgress("waiting: %s", refusal)
		r.Reservation.Release()

		// The refusal may clear early, so check again after a tenth of its expected duration, clamped to
		// between 1 and 10 seconds.
		pause := min(max(refusal.RetryAfter/10, time.Second), 10*time.Second)
		r.guardWaitTime += pause + r.Context.Observation.Took
		if err := r.sleep(ctx, pause); err != nil {
			return err
		}
		r.observe(ctx)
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

// sleep waits for d, which does not count toward max_duration.
func (r *Runner) sleep(ctx context.Context, d time.Duration) error {
	r.Context.Run.Waited += d
	return timeutil.Sleep(ctx, d)
}

// check evaluates the guards for the steps, records their verdicts, and returns the worst refusal.
func (r *Runner) check(ctx context.Context, steps ...*Step) error {
	run := r.Context.Run

	run.Verdicts = Check(ctx, r.Context, r.Guards, steps...)
	for _, v := range run.Verdicts {
		if v.Verdict == VerdictAllow && v.Reason != "" {
			r.warn(v.Reason)
		}
	}
	return worstRefusal(run.Verdicts)
}

// warn records a warning unless the run already has it.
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

// stillAllowed repeats the checks whose results may change during a long-running step.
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

// finish sets the run's outcome and stores the run. The given outcome is overridden if err is not nil or
// the run had nothing to do.
func (r *Runner) finish(ctx context.Context, outcome Outcome, err error) error {
	c := r.Context
	run := c.Run

	switch alarmChanged := errors.Is(err, errAlarmChanged); {
	case alarmChanged && c.Outage: // another client has disarmed the alarm
		outcome = Succeeded
		err = nil
		run.Reason = "the NOSPACE alarm is no longer active"
	case alarmChanged: // the alarm was raised during maintenance
		err = &Blocked{
			Guard:      PlanGuardName,
			Reason:     "etcd has raised the NOSPACE alarm, so the run has to start again with a new plan",
			RetryAfter: time.Second,
		}
	}

	refusal, refused := AsBlocked(err)
	changedNothing := outcome == Succeeded && !run.HasStartedChanges()
	switch {
	case isCancellation(ctx, err):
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
	run.StartedAt = cmp.Or(run.StartedAt, r.began)
	run.FinishedAt = c.Now()

	run.Reason = display.Printable(describeOutcome(run, err))
	if note := describeSnapshotFile(run); note != "" {
		run.Reason += "; " + note
	}
	return r.storeOutcome(ctx)
}

// isCancellation reports whether err is the result of ctx being canceled.
func isCancellation(ctx context.Context, err error) bool {
	if err == nil || ctx.Err() == nil {
		return false
	}
	return errors.Is(err, context.Canceled) || errors.Is(err, context.Cause(ctx))
}

// storeOutcome stores the finished run. It retries on failure because a run without an outcome does not count
// toward the cooldown or the budget.
func (r *Runner) storeOutcome(ctx context.Context) error {
	c := r.Context
	run := c.Run

	for {
		err := r.State.PutRun(run)
		if err == nil {
			return nil
		}

		timedOut := c.Now().Sub(run.FinishedAt) > storeTimeout
		if ctx.Err() != nil || timedOut {
			return fmt.Errorf("store the outcome of the run: %w", err)
		}

		r.Log.Error("cannot store the outcome of the run, retrying", "err", err)
		c.ReportProgress("the run has finished, but its outcome cannot be stored: %v", err)
		_ = timeutil.Sleep(ctx, storeRetryDelay) // if ctx is canceled, the loop tries one last time
	}
}

// recordRefusal records why the run was refused. It also adds the refusal to r.Verdicts, unless a refusal by
// the same guard is already there, so that refusals by actions and by guards are listed together.
func (r *Run) recordRefusal(b *Blocked) {
	r.RefusedBy = b.Guard
	r.RetryAfter = b.RetryAfter

	verdict := Verdict{Guard: b.Guard, Verdict: VerdictRefuse, Reason: display.Printable(b.Reason), RetryAfter: b.RetryAfter}
	i := slices.IndexFunc(r.Verdicts, func(v Verdict) bool { return v.Guard == b.Guard })
	if i < 0 {
		r.Verdicts = append(r.Verdicts, verdict)
	} else if r.Verdicts[i].Verdict == VerdictAllow {
		r.Verdicts[i] = verdict
	}
}

// describeOutcome explains the outcome of a run in one line.
func describeOutcome(run *Run, err error) string {
	switch {
	case err != nil:
		return describeFailure(run, err)
	case run.Outcome == NothingToDo:
		return cmp.Or(run.Reason, "no step of the plan is needed") // the action may have given a reason
	case run.Outcome == AwaitingApproval:
		return fmt.Sprintf("%s planned, waiting for approval until %s",
			planSize(run), run.ExpiresAt.UTC().Format(time.RFC3339))
	case run.Outcome == Planned:
		return fmt.Sprintf("%s planned, nothing was changed", planSize(run))
	default:
		return describeSuccess(run)
	}
}

// describeFailure explains why a run stopped and, if it had started, how far it got.
func describeFailure(run *Run, err error) string {
	done := countDone(run.Steps)
	if done == 0 && !run.Interrupted {
		return err.Error()
	}
	return fmt.Sprintf("stopped after %s: %v", english.Plural(done, "step", ""), err)
}

// describeSuccess returns a summary of a successful run, followed by the run's warnings.
func describeSuccess(run *Run) string {
	summary := english.Plural(countDone(run.Steps), "step", "") + " done"
	if run.LastSuccessfulStep(StepDisarm) != nil {
		summary += ", and etcd accepts writes again"
	}

	parts := append([]string{summary}, run.Warnings...)
	for _, s := range run.Steps {
		if s.Warning != "" {
			parts = append(parts, s.Warning)
		}
	}
	return strings.Join(parts, "; ")
}

// countDone returns the number of steps that have succeeded.
func countDone(steps []*Step) (count int) {
	for _, s := range steps {
		if s.Succeeded() {
			count++
		}
	}
	return count
}

// planSize returns the size of a run's plan, such as "3 steps". If any step is tentative, the number of steps
// is not known yet, so planSize counts phases instead.
func planSize(run *Run) string {
	if slices.ContainsFunc(run.Steps, func(s *Step) bool { return s.Tentative }) {
		return english.Plural(len(run.Plan.Phases), "phase", "")
	}
	return english.Plural(len(run.Steps), "step", "")
}

// describeSnapshotFile names the file that a snapshot run wrote or states that none was written. It returns an
// empty string if there is nothing to add to the outcome.
func describeSnapshotFile(run *Run) string {
	if run.Action != config.ActionSnapshot || run.Outcome == NothingToDo {
		return ""
	}
	if step := run.LastSuccessfulStep(StepSnapshot); step != nil {
		return "the verified snapshot is " + display.Printable(step.File)
	}

	hasFile := slices.ContainsFunc(run.Steps, func(s *Step) bool { return s.File != "" })
	switch {
	case hasFile: // the snapshot was written, but deleting old snapshots failed
		return ""
	case run.IsRescue() && run.Outcome == Planned:
		return "no file was written because this is a dry run. " +
			"To take the rescue snapshot now, run `etcd_remediator run snapshot`"
	default:
		return "no file was written"
	}
}
