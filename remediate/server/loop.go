// SPDX-License-Identifier: Apache-2.0

package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/alertmanager/timeinterval"
	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/mutate"
	"github.com/etcdops/etcdops/remediate"
)

const (
	// rescueDelay is how long the quorum must have been lost. An election or a restart takes less.
	rescueDelay = 30 * time.Second

	// An action that stays due is retried after a delay that doubles each time, or after a fixed delay in an outage.
	minBackoff    = time.Minute
	maxBackoff    = 10 * time.Minute
	outageBackoff = 15 * time.Second
)

// loop observes one cluster and runs its actions when they are due.
type loop struct {
	server   *server
	name     string
	cluster  *remediate.Cluster
	settings config.Remediation
	command  remediate.Command
	election *mutate.Election
	log      *slog.Logger

	wake     chan struct{}          // a notification has arrived
	finished chan *remediate.Report // a run has ended
	stop     func()
	stopped  chan struct{}

	pausedInMemory atomic.Bool // the loop paused itself but could not write the file

	// These fields are only used by the loop's own goroutine.
	isStandby    bool // another replica is elected
	startedAt    time.Time
	quorumLostAt time.Time // zero while the cluster has a quorum or does not respond

	mu      sync.Mutex // guards the fields below, which HTTP handlers use too
	outage  string     // what the cluster is suffering from, if anything
	actions []*action  // in order of priority
}

// action is an action that the configuration lists, with its status.
type action struct {
	config.Trigger

	firing  map[model.Fingerprint]firingAlert
	cancel  context.CancelCauseFunc // nil unless the action is running
	waiting error                   // why the action cannot start although it is due

	// These fields are cleared when the action is no longer due.
	isDue   bool
	last    *remediate.Report
	backoff time.Duration
	retryAt time.Time
}

// run is the loop. It returns when ctx is canceled and the running actions have finished their current step.
func (l *loop) run(ctx context.Context) {
	var background sync.WaitGroup
	defer background.Wait()

	// Campaign after the first observation, which discovers the endpoints. Resign only after the last step.
	first := l.cluster.Observe(ctx)
	l.startedAt = time.Now()
	electionCtx, resign := context.WithCancel(context.WithoutCancel(ctx))
	defer resign()
	if slices.ContainsFunc(l.actions, (*action).changesEtcd) {
		background.Go(func() { l.election.Run(electionCtx) })
	}
	if l.settings.Actions.Lists(config.ActionSnapshot) {
		background.Go(func() { l.cluster.WatchStore(ctx, l.settings.Actions.Snapshot) })
	}
	background.Go(func() { l.logPreflight(ctx, first) })

	ticker := time.NewTicker(remediate.ObserveInterval)
	defer ticker.Stop()

	for ctx.Err() == nil {
		l.tick(ctx)

		select {
		case <-ticker.C:
		case <-l.wake:
		case report := <-l.finished:
			l.finish(report)
		case <-ctx.Done():
		}
	}

	for l.isBusy() {
		l.finish(<-l.finished)
	}
}

// tick observes the cluster and starts the first action that is due.
func (l *loop) tick(ctx context.Context) {
	o := l.cluster.Observe(ctx)
	elected, electionErr := l.elected(ctx, o)
	if ctx.Err() != nil {
		return
	}
	if electionErr == nil { // while etcd elects its own leader, the last result stands
		l.cluster.IsElected.Store(elected == l.server.replica)
		l.isStandby = elected != "" && elected != l.server.replica
	}

	if len(o.Survivors()) == 0 {
		l.quorumLostAt = time.Time{}
	} else if l.quorumLostAt.IsZero() {
		l.quorumLostAt = o.At
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	l.noteOutage(o, elected)
	for _, a := range l.actions {
		trigger := l.whyDue(a, o)
		if trigger == "" {
			a.isDue, a.last, a.backoff, a.retryAt = false, nil, 0, time.Time{}
			l.setWaiting(a, remediate.CheckReachable(o))
			continue
		}

		// Cancel only once, or an outage that lasts would leave the cluster without backups.
		if a.isForOutage() && !a.isDue {
			l.cancelRoutineActions(remediate.Refuse("stopped", "canceled because %s", trigger))
		}
		a.isDue = true

		if a.cancel != nil {
			continue
		}

		l.setWaiting(a, l.whyWait(a, o, trigger, elected, electionErr))
		if a.waiting == nil && !time.Now().Before(a.retryAt) {
			l.start(ctx, a, trigger)
		}
	}
}

// The triggers of runs, other than alerts.
const (
	triggerQuorumLost = "the quorum is lost"
	triggerNoSpace    = "etcd reports NOSPACE"
	triggerSchedule   = "schedule"
	triggerNoBackup   = "the store has no recent backup"
)

// noteOutage updates l.outage, and logs its beginning and its end even if this replica does not act.
func (l *loop) noteOutage(o *etcd.Observation, elected string) {
	outage := l.outage // an unresponsive cluster has not recovered
	switch {
	case l.hasLostQuorum():
		outage = triggerQuorumLost
	case o.NoSpace():
		outage = triggerNoSpace
	case len(o.HealthyVoters()) > 0:
		outage = ""
	}

	switch outage {
	case l.outage:
	case "":
		l.log.Info("outage ended")
	default:
		l.log.Warn("outage detected", "cause", outage, "elected_replica", cmp.Or(elected, "unknown"))
	}
	l.outage = outage
}

func (l *loop) hasLostQuorum() bool {
	return !l.quorumLostAt.IsZero() && time.Since(l.quorumLostAt) >= rescueDelay
}

// whyDue returns what makes an action due on this replica, or "" if nothing does. Every replica does its own dry runs.
func (l *loop) whyDue(a *action, o *etcd.Observation) (trigger string) {
	leftToOther := l.isStandby && !a.DryRun

	switch a.Action {
	case config.ActionRescue:
		if l.hasLostQuorum() {
			return triggerQuorumLost
		}
	case config.ActionRecoverSpace:
		if o.NoSpace() && !leftToOther {
			return triggerNoSpace
		}
	case config.ActionSnapshot:
		if l.cluster.NeedsBackup(l.settings.Actions.Snapshot, o) {
			return triggerNoBackup
		}
	default:
		if alert := a.firingAlert(); alert != "" {
			return "alert " + alert
		}

		// A schedule begins after stable_for, so that a new installation does not count as blocked.
		isScheduled := a.Every > 0 && time.Since(l.startedAt) >= l.settings.StableFor
		if isScheduled && time.Since(l.runTimes(a).Finished) >= a.Every && !leftToOther {
			return triggerSchedule
		}
	}
	return ""
}

// whyWait returns a *remediate.Refusal if an action that is due may not start yet.
func (l *loop) whyWait(a *action, o *etcd.Observation, trigger, elected string, electionErr error) error {
	switch a.Action {
	case config.ActionRescue:
		return nil
	case config.ActionSnapshot:
		return cmp.Or(remediate.CheckReachable(o), remediate.CheckQuorum(o))
	}

	if err := l.checkPaused(); err != nil || a.Action == config.ActionRecoverSpace {
		return err
	}
	if err := remediate.CheckReachable(o); err != nil {
		return err
	}

	// As in Alertmanager, a window without a location is in UTC.
	inWindow := len(l.settings.Windows) == 0 || slices.ContainsFunc(l.settings.Windows, func(w timeinterval.TimeInterval) bool {
		return w.ContainsTime(time.Now().UTC())
	})
	cooldownEnd := l.runTimes(a).Changed.Add(a.Cooldown)

	switch {
	case o.NoSpace():
		return remediate.Refuse("nospace", "etcd has raised the NOSPACE alarm; unless a recovery is under way, run %s",
			l.command.Format("run", config.ActionRecoverSpace))
	case !inWindow:
		return remediate.Refuse("window", "outside the maintenance windows")
	case time.Now().Before(cooldownEnd):
		return remediate.Refuse("cooldown", "the cooldown ends at %s", display.Time(cooldownEnd))
	case trigger == triggerSchedule && a.changesEtcd() && elected == "":
		return remediate.Refuse("election", "no replica is elected: %v",
			cmp.Or(electionErr, fmt.Errorf("if this lasts, check that the etcd user can write under %s", remediate.KeyPrefix)))
	}
	return l.cluster.CheckStable(l.settings.StableFor)
}

// setWaiting records why an action has to wait, and logs it if the cause is new.
func (l *loop) setWaiting(a *action, err error) {
	before, _ := errors.AsType[*remediate.Refusal](a.waiting)
	if now, waits := errors.AsType[*remediate.Refusal](err); waits && (before == nil || before.Check != now.Check) {
		l.log.Info("action is waiting", "action", a.Action, "check", now.Check, "reason", now.Reason)
	}
	a.waiting = err
}

// elected returns the name of the elected replica, or "" if no replica holds a lease or this one never campaigns.
func (l *loop) elected(ctx context.Context, o *etcd.Observation) (string, error) {
	switch {
	case l.election.IsHeld():
		return l.server.replica, nil
	case !slices.ContainsFunc(l.actions, (*action).changesEtcd):
		return "", nil
	default:
		return l.cluster.Elected(ctx, o)
	}
}

// start runs an action in the background, unless it has to leave the cluster or the process to another one. A rescue
// never waits, since it only reads, and a recovery does not wait for a snapshot.
func (l *loop) start(ctx context.Context, a *action, trigger string) {
	isInTheWay := func(other *action) bool {
		mayOverlap := a.isForOutage() && other.Action == config.ActionSnapshot
		return other.isRunning() && !mayOverlap
	}
	if a.Action != config.ActionRescue && slices.ContainsFunc(l.actions, isInTheWay) {
		return
	}

	isMaintenance := remediate.IsMaintenance(a.Action)
	slot := new(sync.Mutex) // an outage does not wait for other clusters
	if isMaintenance {
		slot = &l.server.maintenance
	} else if a.Action == config.ActionSnapshot {
		slot = &l.server.snapshots
	}
	if !slot.TryLock() {
		return
	}

	request := remediate.Request{
		Action:       a.Action,
		Trigger:      trigger,
		Settings:     l.settings,
		DryRun:       a.DryRun,
		Command:      l.command,
		QuorumLostAt: l.quorumLostAt,
	}
	request.Permit = func(ctx context.Context, o *etcd.Observation) error {
		if isMaintenance { // runs under the lock
			return l.checkPaused()
		}
		return cmp.Or(l.checkPaused(), l.checkTurn(ctx, o))
	}

	ctx, a.cancel = context.WithCancelCause(ctx)
	go func() {
		report := l.cluster.Run(ctx, request)
		slot.Unlock()
		l.finished <- report
	}()
}

// checkTurn returns a *remediate.Refusal unless this replica is the one to recover the cluster. Under NOSPACE, etcd
// grants no lease, so if no replica has one from earlier, all of them act.
func (l *loop) checkTurn(ctx context.Context, o *etcd.Observation) error {
	elected, err := l.elected(ctx, o)
	switch {
	case err != nil:
		return remediate.Refuse("election", "the elected replica is unknown: %v", err)
	case elected != "" && elected != l.server.replica:
		return remediate.Refuse("election", "replica %s is elected", elected)
	}
	return nil
}

// cancelRoutineActions cancels a running snapshot or maintenance.
func (l *loop) cancelRoutineActions(cause error) {
	for _, a := range l.actions {
		if a.isRunning() && !a.isForOutage() {
			a.cancel(cause)
		}
	}
}

// finish records the result of a run and decides when its action may run again.
func (l *loop) finish(report *remediate.Report) {
	l.mu.Lock()
	defer l.mu.Unlock()

	a := l.actions[slices.IndexFunc(l.actions, func(a *action) bool { return a.Action == report.Action })]
	a.cancel(nil)
	a.cancel = nil

	isRepetition := a.last != nil && len(report.Steps) == 0 && a.last.Summary() == report.Summary()
	a.last = report
	l.server.record(report, isRepetition)
	l.recordTimes(a, report)

	switch {
	case report.Outcome == remediate.Succeeded:
		// A change may have given other actions something to do, as a compaction does for defrag.
		for _, other := range l.actions {
			if other == a || a.changesEtcd() {
				other.backoff, other.retryAt = 0, time.Time{}
			}
		}
		a.retryAt = time.Now().Add(remediate.ObserveInterval) // do not spin if the action stays due
	case !a.isForOutage(), errors.Is(report.Err, remediate.ErrDefragRejected):
		a.backoff = min(max(2*a.backoff, minBackoff), maxBackoff)
		a.retryAt = time.Now().Add(a.backoff)
	default:
		a.retryAt = time.Now().Add(outageBackoff)
	}

	// An outage is worth a second try.
	deaths := l.server.state.Get(l.name).Deaths
	if errors.Is(report.Err, remediate.ErrMemberDied) && (remediate.IsMaintenance(a.Action) || deaths >= 2) {
		l.pauseItself()
	}
}

// stateKey returns the key of an action in remediate.State.Runs. Dry runs must not delay the first real run.
func (a *action) stateKey() string {
	if a.DryRun {
		return a.Action + " (dry run)"
	}
	return a.Action
}

func (l *loop) runTimes(a *action) remediate.RunTimes {
	return l.server.state.Get(l.name).Runs[a.stateKey()]
}

// recordTimes stores the times that every, cooldown, and the last success are counted from.
func (l *loop) recordTimes(a *action, report *remediate.Report) {
	times := l.runTimes(a)
	if report.Outcome == remediate.Succeeded {
		times.Succeeded = report.FinishedAt
	}
	if remediate.IsMaintenance(a.Action) && report.Err == nil {
		times.Finished = report.FinishedAt
	}
	if remediate.IsMaintenance(a.Action) && report.CompletedChange() {
		times.Changed = report.FinishedAt
	}

	if times != l.runTimes(a) {
		l.server.state.Update(l.name, func(s *remediate.State) { s.Runs[a.stateKey()] = times })
	}
}

// logPreflight logs what would keep the actions from running.
func (l *loop) logPreflight(ctx context.Context, first *etcd.Observation) {
	for _, o := range preflight(ctx, l.cluster, first, l.settings, l.command) {
		if ctx.Err() == nil {
			l.log.Warn("action would be refused", "action", o.actions, "check", o.refusal.Check, "reason", o.refusal.Reason)
		}
	}
}

func (l *loop) isBusy() bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	return slices.ContainsFunc(l.actions, (*action).isRunning)
}

func (a *action) isRunning() bool { return a.cancel != nil }

func (a *action) changesEtcd() bool { return !a.DryRun && !remediate.IsSnapshot(a.Action) }

func (a *action) isForOutage() bool {
	return a.Action == config.ActionRescue || a.Action == config.ActionRecoverSpace
}

// blockedBy returns why an action that is due has to wait or was last refused, or nil.
func (a *action) blockedBy() *remediate.Refusal {
	err := a.waiting
	if err == nil && a.last != nil {
		err = a.last.Err
	}

	refusal, _ := errors.AsType[*remediate.Refusal](err)
	return refusal
}
