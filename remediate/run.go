// SPDX-License-Identifier: Apache-2.0

// Package remediate plans and runs the remediator's actions on one etcd cluster.
//
// An action is two plain functions: one plans and sets the run's limits, and the other follows the runbook.
// Every change to etcd passes through run.do, which observes the cluster again and runs the checks in
// checks.go. Every step follows from the current state of the cluster and is safe to repeat.
package remediate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/mutate"
	"github.com/etcdops/etcdops/internal/timeutil"
)

const (
	// maxRunTime limits a run, counted from the end of its initial waits.
	maxRunTime = time.Hour
	// maxLockWait is how long a manual run waits for another process to finish its maintenance.
	maxLockWait = 15 * time.Minute
	// progressInterval is how often a long step or wait tells an operator that it is still going on.
	progressInterval = 10 * time.Second
)

// errNoAlarm ends a recovery that is not needed, or no longer needed.
var errNoAlarm = errors.New("there is no NOSPACE alarm")

// ErrLockIsHeld refuses a run that needs the lock.
var ErrLockIsHeld = Refuse("lock", "another process is maintaining this cluster or uploading a backup")

// Request describes a run.
type Request struct {
	Action   string // one of the config.Action constants
	Trigger  string // why the run was started, such as the name of an alert
	Settings config.Remediation
	DryRun   bool
	Command  Command // for the commands that messages suggest

	// Operator is the person who started the run, or nil if serve did.
	Operator Operator
	// BackupPath, if set, is the directory for a manual snapshot.
	BackupPath string

	// Permit, if set, is called before every change to etcd. It returns a *Refusal to stop the run.
	Permit func(context.Context, *etcd.Observation) error
	// QuorumLostAt is when the outage that a rescue is for began, or zero if that is unknown.
	QuorumLostAt time.Time
}

// Operator is a person at a terminal, or a cron job.
type Operator interface {
	// Confirm shows the plan and reports whether to carry it out.
	Confirm(*Report) bool
	// Tell shows one line of progress.
	Tell(line string)
}

// run holds the state of one run.
type run struct {
	Request
	cluster *Cluster
	log     *slog.Logger
	report  *Report
	checks  []check

	observation *etcd.Observation // the newest one
	lock        *mutate.Lock      // held during maintenance or an upload
	toldAt      time.Time         // when progress was last reported
	announced   int               // how many of report.Checks have been shown or logged

	// Planning sets these limits, along with report.MaxEvents.
	planned   []*Step // examples of the steps that the run may take
	clusterID uint64
	prefix    string        // of the events
	minAge    time.Duration // a manual run first waits until it knows a revision that is this old

	longestPause time.Duration   // of this run's defragmentations
	compactedOn  map[uint64]bool // the members that have finished this run's last compaction, by ID
}

// Run plans an action and, unless it is a dry run or the operator declines, carries it out. Canceling ctx stops
// the run after the current request. If the cause of the cancellation is a *Refusal, the outcome is Refused.
func (c *Cluster) Run(ctx context.Context, request Request) *Report {
	r := c.newRun(request)

	if r.isManual() { // in serve, the loop does this
		ctx, stop := context.WithCancel(ctx)
		var observing sync.WaitGroup
		defer observing.Wait()
		defer stop()

		observing.Go(func() {
			for timeutil.Sleep(ctx, ObserveInterval) == nil {
				c.Observe(ctx)
			}
		})
	}

	r.report.finish(r.planAndExecute(ctx))
	return r.report
}

func (c *Cluster) newRun(request Request) *run {
	r := &run{
		Request: request,
		cluster: c,
		log:     c.log.With("action", request.Action),
		report:  &Report{Cluster: c.Config.Name, Action: request.Action, Trigger: request.Trigger, StartedAt: time.Now()},
	}

	switch {
	case IsMaintenance(r.Action):
		r.checks = maintenanceChecks()
	case r.endsAlarm():
		r.checks = noSpaceChecks()
	}
	return r
}

// IsMaintenance reports whether an action is routine maintenance, as opposed to a snapshot or the response to
// an outage.
func IsMaintenance(action string) bool {
	return action == config.ActionPruneEvents || action == config.ActionCompact || action == config.ActionDefrag
}

// IsSnapshot reports whether an action only reads from etcd. It then needs no election and ignores a pause.
func IsSnapshot(action string) bool {
	return action == config.ActionRescue || action == config.ActionSnapshot
}

func (r *run) endsAlarm() bool {
	return r.Action == config.ActionRecoverSpace || r.Action == config.ActionDisarm
}

func (r *run) isManual() bool { return r.Operator != nil }

// functions returns the two halves of the run's action. plan changes nothing. It leaves report.Plan empty if
// there is nothing to do, and says why in report.Reason.
func (r *run) functions() (plan, execute func(context.Context) error) {
	switch r.Action {
	case config.ActionRecoverSpace:
		return r.planRecovery, r.recoverSpace
	case config.ActionDisarm:
		return r.planDisarm, r.disarm
	case config.ActionPruneEvents:
		return r.planPruning, r.pruneOldEvents
	case config.ActionCompact:
		return r.planCompaction, r.compactOldHistory
	case config.ActionDefrag:
		return r.planDefrag, r.defrag
	default:
		s := &snapshot{run: r, writer: writer{cluster: r.cluster}}
		return s.plan, s.take
	}
}

func (r *run) planAndExecute(ctx context.Context) error {
	plan, execute := r.functions()

	r.observe(ctx)
	if err := r.passChecks(ctx); err != nil {
		return err
	}
	r.clusterID = r.observation.ClusterID
	r.report.Observed = describeSizes(r.observation)

	if err := plan(ctx); err != nil || len(r.report.Plan) == 0 {
		return cmp.Or(context.Cause(ctx), err)
	}
	if err := r.passChecks(ctx, r.planned...); err != nil { // so that a run does not start only to be refused later
		return err
	}

	if r.DryRun || (r.isManual() && !r.Operator.Confirm(r.report)) {
		r.report.Outcome = Planned
		return nil
	}
	if r.isManual() {
		r.announced = len(r.report.Checks)
	}

	if IsMaintenance(r.Action) {
		if err := r.beginMaintenance(ctx); err != nil {
			return err
		}
		defer r.lock.Unlock()
	}

	ctx, cancel := context.WithTimeoutCause(ctx, maxRunTime, fmt.Errorf("the run has taken more than %s", maxRunTime))
	defer cancel()

	err := execute(ctx)
	if err != nil && ctx.Err() != nil && !errors.Is(err, ErrMemberDied) {
		return context.Cause(ctx)
	}
	if len(r.report.Steps) > 0 {
		r.announceWarnings()
	}
	return err
}

// allow adds a line to the plan, along with the steps that the line stands for.
func (r *run) allow(line string, steps ...*Step) {
	r.report.Plan = append(r.report.Plan, line)
	r.planned = append(r.planned, steps...)
}

// beginMaintenance takes the lock once the cluster is stable. Only a manual run waits for either.
func (r *run) beginMaintenance(ctx context.Context) error {
	var waitLimit time.Duration
	if r.isManual() {
		// The history underestimates ages by up to 2% and samples only every few seconds.
		waitLimit = max(r.Settings.StableFor, r.minAge+r.minAge/20) + time.Minute
	}

	err := r.retry(ctx, func() (time.Duration, error) {
		if r.minAge > 0 {
			if _, err := r.revisionBefore(r.minAge); err != nil {
				return waitLimit, err
			}
		}
		return waitLimit, r.cluster.CheckStable(r.Settings.StableFor)
	})
	if err != nil {
		return err
	}
	return r.takeLock(ctx)
}

// takeLock sets r.lock, which the caller must release. Only a manual run waits for another holder.
func (r *run) takeLock(ctx context.Context) error {
	var lockLimit time.Duration
	if r.isManual() {
		lockLimit = maxLockWait
	}

	return r.retry(ctx, func() (_ time.Duration, err error) {
		r.lock, err = r.cluster.Client.TryLock(ctx, KeyPrefix, LeaseTTL)
		switch {
		case err == nil:
			return 0, nil
		case errors.Is(err, mutate.ErrLocked):
			return lockLimit, ErrLockIsHeld
		case errors.Is(err, etcd.ErrPermissionDenied):
			return 0, Refuse("lock", "cannot take the lock: grant the etcd user read and write access to the prefix %s", KeyPrefix)
		default:
			return 0, cmp.Or(r.passChecks(ctx), Refuse("lock", "cannot take the lock: %v", err))
		}
	})
}

// do is the only path to a change in etcd. It observes the cluster again, and calls apply if the step is within
// the run's limits, passes the checks, and is still needed.
func (r *run) do(ctx context.Context, s *Step, apply func() error) error {
	r.observe(ctx)
	if err := r.passChecks(ctx, s); err != nil {
		return err
	}
	if s.isNeeded != nil && !s.isNeeded() {
		return nil
	}
	if err := cmp.Or(r.checkLimits(s), r.mayContinue(ctx)); err != nil {
		return err
	}
	return r.record(s, apply)
}

// checkLimits refuses a step that the plan did not show.
func (r *run) checkLimits(s *Step) error {
	isPlanned := slices.ContainsFunc(r.planned, func(planned *Step) bool {
		return planned.Kind == s.Kind && planned.memberID == s.memberID
	})

	switch {
	case r.observation.ClusterID != r.clusterID:
		return Refuse("plan", "the cluster ID has changed since the run was planned")
	case !isPlanned || r.report.PrunedKeys()+s.Keys > r.report.MaxEvents:
		return Refuse("plan", "the cluster has changed, and this step was not planned: %s", s.Description)
	}
	return nil
}

// mayContinue returns an error if the run has been canceled or paused, or is no longer the one to act. It is
// cheap enough to be called before every request.
func (r *run) mayContinue(ctx context.Context) error {
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case r.lock != nil && !r.lock.IsHeld():
		return Refuse("lock", "the lock was lost")
	case r.Permit != nil:
		return r.Permit(ctx, r.observation)
	}
	return nil
}

// record applies a step, logs it, and adds it to the report.
func (r *run) record(s *Step, apply func() error) error {
	r.announceWarnings()

	log := r.log.With(withoutZeros("step", s.Kind, "member", s.Member)...)
	log.Info("step started", "description", s.Description)
	r.tell(s.Description)

	s.StartedAt = time.Now()
	err := apply()
	s.FinishedAt = time.Now()

	switch {
	case errors.Is(err, errBackupExists):
		log.Info("step discarded", "reason", err)
		return err
	case err != nil:
		s.Error = display.Printable(err.Error())
		log.Warn("step failed", withoutZeros("keys", s.Keys, "err", s.Error)...)
	default:
		log.Info("step finished", withoutZeros("duration", s.duration(), "before_bytes", s.BeforeBytes, "after_bytes", s.AfterBytes,
			"keys", s.Keys, "revision", s.Revision, "file", s.File)...)
		r.tell("  " + s.Result())
	}

	r.report.Steps = append(r.report.Steps, *s)
	return err
}

// withoutZeros leaves out the key-value pairs that do not apply to a step.
func withoutZeros(pairs ...any) (kept []any) {
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" && pair[1] != int64(0) {
			kept = append(kept, pair...)
		}
	}
	return kept
}

func (r *run) observe(ctx context.Context) {
	r.observation = r.cluster.observe(ctx, etcd.WithProcessInfo|etcd.FailFast)
}

// retry calls try until it succeeds, and observes the cluster between the calls. Along with an error, try returns
// how long that error is worth waiting for. Each kind of refusal gets its own time.
func (r *run) retry(ctx context.Context, try func() (patience time.Duration, err error)) error {
	refusedSince := map[string]time.Time{} // by check

	for {
		patience, err := try()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		refusal, isRefusal := errors.AsType[*Refusal](err)
		if !isRefusal {
			return err
		}

		if refusedSince[refusal.Check].IsZero() {
			refusedSince[refusal.Check] = time.Now()
		}
		if time.Since(refusedSince[refusal.Check]) >= patience {
			return err
		}

		r.progress("waiting: %s", refusal.Reason)
		_ = timeutil.Sleep(ctx, time.Second/2)
		r.observe(ctx)
	}
}

// tell shows a line to the operator, if there is one.
func (r *run) tell(line string) {
	if r.isManual() {
		r.Operator.Tell(line)
	}
	r.toldAt = time.Now()
}

// progress reports what a long step or wait is doing, at most once per progressInterval.
func (r *run) progress(format string, args ...any) {
	if time.Since(r.toldAt) >= progressInterval {
		line := display.Printable(fmt.Sprintf(format, args...))
		r.log.Info("run in progress", "status", line)
		r.tell(line)
	}
}

// warn adds a warning to the report unless it is already there.
func (r *run) warn(check, reason string) {
	verdict := Verdict{Check: check, Verdict: VerdictWarn, Reason: display.Printable(reason)}
	if !slices.Contains(r.report.Checks, verdict) {
		r.report.Checks = append(r.report.Checks, verdict)
	}
}

// announceWarnings shows or logs the warnings that are new since the last call.
func (r *run) announceWarnings() {
	for ; r.announced < len(r.report.Checks); r.announced++ {
		warning := r.report.Checks[r.announced]
		if warning.Verdict != VerdictWarn {
			continue
		}

		if r.isManual() {
			r.tell(fmt.Sprintf("warning: %s: %s", warning.Check, warning.Reason))
		} else {
			r.log.Warn("going on despite a warning", "check", warning.Check, "reason", warning.Reason)
		}
	}
}
