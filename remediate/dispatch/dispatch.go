// SPDX-License-Identifier: Apache-2.0

// Package dispatch starts runs. A run for an alert is retried until the alert is handled, while a manual
// run is started once, immediately. Only one run at a time changes a given cluster, and only a limited
// number of clusters are in maintenance at the same time.
package dispatch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/state"
)

const (
	// If a guard cannot tell how long its refusal will last, the retry delay starts at minRetryDelay and
	// doubles up to maxRetryDelay.
	minRetryDelay = time.Minute
	maxRetryDelay = 10 * time.Minute
	// outageRetryDelay is the delay between attempts to recover from NOSPACE or take a rescue snapshot.
	outageRetryDelay = 15 * time.Second

	// An expensive attempt during an outage lengthens the retry delay, up to maxRescueRetryDelay for a
	// rescue snapshot and maxRecoveryRetryDelay for a recovery from NOSPACE.
	maxRescueRetryDelay   = time.Minute
	maxRecoveryRetryDelay = 2 * time.Minute
	// maxDoublings keeps the exponential backoff from overflowing.
	maxDoublings = 10
	// Even if a guard keeps predicting a short wait, the retry delay is at least the usual backoff
	// divided by minBackoffDivisor.
	minBackoffDivisor = 10

	// Each run queries its cluster, so routine runs are started gradually, at most maxStarting at a time.
	// A run counts as starting until startupPeriod has elapsed.
	maxStarting   = 4
	startupPeriod = 2 * time.Second

	noSpaceAlert = "EtcdAlarmNoSpace"
)

// ErrRemoved is the cause given for stopping a run whose cluster is no longer in the configuration.
var ErrRemoved = errors.New("the cluster was removed from the configuration, or its settings are invalid")

var errChanged = errors.New("the cluster's settings have changed")

// Config is the part of a Dispatcher's configuration that a reload replaces.
type Config struct {
	Clusters []remediate.RunContext // one template per cluster, with the per-run fields unset
	Policies []config.Policy
	Guards   []remediate.Guard
}

// Options configure a Dispatcher.
type Options struct {
	State *state.State
	// NewAction returns a new action for each run.
	NewAction func() remediate.Action
	// Lock acquires the cluster's lock, which is shared by all processes. It returns nil if the run may
	// proceed without a lock.
	Lock func(ctx context.Context, cluster string) (Lock, error)
	// MaxConcurrentClusters is the maximum number of clusters that may be in maintenance at the same time.
	MaxConcurrentClusters int
	// OnRunFinished is called for each run that has reached an outcome, except for manual dry runs.
	OnRunFinished func(*remediate.Run)
	Log           *slog.Logger
}

// Dispatcher starts runs for alerts and for manual requests, and tracks them until they finish.
type Dispatcher struct {
	Options
	wake      chan struct{}
	runs      sync.WaitGroup
	approving sync.Mutex // keeps a run from being approved and expired at the same time

	mu             sync.Mutex
	config         Config
	reservations   map[string]*reservation // by cluster name; held by the run that may change the cluster
	running        map[string]*activeRun   // by run ID
	attempts       map[alertKey]Attempt
	lastRunCreated time.Time // creation time of the newest run
	stopped        bool
}

// target identifies one policy as applied to one cluster.
type target struct {
	policy  string
	cluster string
}

// alertKey identifies one firing of an alert, which lasts until the alert is handled or resolved. An alert
// that fires again gets a new key.
type alertKey struct {
	target
	acceptedAt int64 // Unix time in nanoseconds
}

func keyOf(a state.Alert) alertKey {
	return alertKey{target: target{policy: a.Policy, cluster: a.Cluster}, acceptedAt: a.AcceptedAt.UnixNano()}
}

// Attempt describes the last run for an alert that is still pending.
type Attempt struct {
	Run   *remediate.Run // nil if there has been no run
	Count int            // number of attempts so far
	Next  time.Time      // time of the next attempt; zero means now
}

// activeRun is a run in progress.
type activeRun struct {
	cluster     string
	alertPolicy string // empty for a manual run
	startedAt   time.Time
	stop        context.CancelCauseFunc
	ended       chan struct{}
	progress    string
}

// New returns a Dispatcher with an empty Config. Call Run to start handling alerts.
func New(o Options) *Dispatcher {
	return &Dispatcher{
		Options:      o,
		wake:         make(chan struct{}, 1),
		reservations: map[string]*reservation{},
		running:      map[string]*activeRun{},
		attempts:     map[alertKey]Attempt{},
	}
}

// Configure replaces the configuration. If a cluster was removed or has a new client, its runs stop after
// their current step. All other runs continue with the configuration they started with. Pending alerts
// whose policy has changed are retried immediately.
func (d *Dispatcher) Configure(c Config) {
	defer d.Wake()
	d.mu.Lock()
	defer d.mu.Unlock()

	old := d.config
	d.config = c

	for _, r := range d.running {
		if cause := stopCause(old, c, r.cluster); cause != nil {
			r.stop(cause)
		}
	}

	for key, attempt := range d.attempts {
		switch {
		case stopCause(old, c, key.cluster) != nil:
			delete(d.attempts, key)
		case policyChanged(old, c, key.target):
			attempt.Next = time.Time{} // retry immediately
			d.attempts[key] = attempt
		}
	}
}

// stopCause returns the reason that a reload must stop a cluster's runs, or nil if they may continue.
func stopCause(old, current Config, cluster string) error {
	before, existed := old.cluster(cluster)
	after, exists := current.cluster(cluster)
	switch {
	case !exists:
		return ErrRemoved
	case existed && after.Client != before.Client:
		return errChanged
	default:
		return nil
	}
}

// policyChanged reports whether a reload has changed the target's policy.
func policyChanged(old, current Config, t target) bool {
	request := Request{Cluster: t.cluster, Policy: t.policy}

	// An error yields an empty policy, so adding or removing the policy also counts as a change.
	before, _, _ := old.resolveRequest(request)
	after, _, _ := current.resolveRequest(request)
	return !reflect.DeepEqual(after, before)
}

func (d *Dispatcher) currentConfig() Config {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.config
}

// Retry makes all pending alerts due immediately.
func (d *Dispatcher) Retry() {
	d.mu.Lock()
	for key, attempt := range d.attempts {
		attempt.Next = time.Time{}
		d.attempts[key] = attempt
	}
	d.mu.Unlock()

	d.Wake()
}

// Wake makes the Dispatcher check for new alerts immediately.
func (d *Dispatcher) Wake() {
	select {
	case d.wake <- struct{}{}:
	default:
	}
}

// Run handles alerts until ctx is canceled. It then waits for the runs in progress, which stop after
// their current step.
func (d *Dispatcher) Run(ctx context.Context) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()

	for ctx.Err() == nil {
		d.State.CorrectTimes()
		d.expireApprovals()
		d.startDue(ctx)

		select {
		case <-tick.C:
		case <-d.wake:
		case <-ctx.Done():
		}
	}
	d.Shutdown()
}

// Shutdown prevents new runs from starting and waits for the runs in progress to finish.
func (d *Dispatcher) Shutdown() {
	d.mu.Lock()
	d.stopped = true
	d.mu.Unlock()
	d.runs.Wait()
}

// dueAlert is an alert that needs a run now.
type dueAlert struct {
	state.Alert
	policy   config.Policy
	dueSince time.Time
}

// startDue starts a run for every urgent alert that is due. It also starts runs for routine alerts,
// longest waiting first, as long as fewer than maxStarting runs are starting.
func (d *Dispatcher) startDue(ctx context.Context) {
	urgent, routine := d.triageAlerts()

	slices.SortStableFunc(routine, func(a, b dueAlert) int { return a.dueSince.Compare(b.dueSince) })
	freeSlots := max(maxStarting-d.countStarting(), 0)
	routine = routine[:min(len(routine), freeSlots)]

	for _, a := range slices.Concat(urgent, routine) {
		d.startAlert(ctx, a)
	}
}

// triageAlerts returns the alerts that need a run now. It also drops alerts whose run the configuration no
// longer allows and reopens handled alerts whose outage has returned.
func (d *Dispatcher) triageAlerts() (urgent, routine []dueAlert) {
	configuration := d.currentConfig()

	// Read the runs before the alerts. Otherwise, a run could handle its alert and finish between the two
	// reads, and a second run would be started for that alert.
	busy := d.busyAlerts()

	for _, a := range d.State.Alerts() {
		if busy[target{policy: a.Policy, cluster: a.Cluster}] {
			continue
		}

		policy, cluster, err := configuration.resolveRequest(Request{Cluster: a.Cluster, Policy: a.Policy})
		if err != nil {
			if !a.Handled {
				d.dropAlert(a, "the configuration no longer allows this run: "+err.Error())
			}
			continue
		}

		latest := cluster.History.Latest()
		attempt := d.LastAttempt(a)
		switch {
		case a.Handled:
			d.reopenIfNeeded(a, policy, latest)
		case !attempt.isDue(policy, latest):
			continue
		case isUrgent(a, policy, latest):
			urgent = append(urgent, dueAlert{Alert: a, policy: policy})
		default:
			routine = append(routine, dueAlert{Alert: a, policy: policy, dueSince: cmp.Or(attempt.Next, a.AcceptedAt)})
		}
	}
	return urgent, routine
}

func (d *Dispatcher) startAlert(ctx context.Context, a dueAlert) {
	run := d.newRun(a.Cluster, a.policy, remediate.Trigger{
		Kind:        remediate.TriggerAlert,
		Alert:       a.Name,
		Fingerprint: a.Fingerprint,
		FiringSince: a.FiringSince,
	})
	run.Mode = a.policy.Mode
	run.AcceptedAt = a.AcceptedAt

	if _, err := d.start(ctx, run, Request{Cluster: a.Cluster, Policy: a.Policy}); err != nil {
		d.Log.Error("run failed to start", "policy", a.Policy, "cluster", a.Cluster, "err", err)
		d.updateAlert(run)
	}
}

// isUrgent reports whether an alert's run may recover from NOSPACE or take a rescue snapshot. It checks
// the alert's name as well as the latest observation because the cluster may not have been observed yet.
func isUrgent(a state.Alert, policy config.Policy, latest *etcd.Observation) bool {
	switch {
	case policy.Mode == config.ModePlan:
		return false
	case policy.Action == config.ActionSnapshot:
		return a.Name == config.QuorumLostAlert || len(latest.Survivors()) > 0
	case policy.CanClearNoSpace():
		return a.Name == noSpaceAlert || latest.NoSpace()
	default:
		return false
	}
}

// countStarting returns the number of runs in progress that were started less than startupPeriod ago.
func (d *Dispatcher) countStarting() (count int) {
	d.mu.Lock()
	defer d.mu.Unlock()

	for _, r := range d.running {
		if time.Since(r.startedAt) < startupPeriod {
			count++
		}
	}
	return count
}

// busyAlerts returns the targets that already have a run in progress or awaiting approval.
func (d *Dispatcher) busyAlerts() map[target]bool {
	busy := map[target]bool{}

	d.mu.Lock()
	defer d.mu.Unlock()

	for _, r := range d.running {
		busy[target{policy: r.alertPolicy, cluster: r.cluster}] = true
	}
	for _, r := range d.State.Runs() {
		if r.Outcome == remediate.AwaitingApproval {
			busy[target{policy: r.Policy, cluster: r.Cluster}] = true
		}
	}
	return busy
}

// reopenIfNeeded makes a handled alert pending again if the outage has returned. If the database fills up
// again or quorum is lost again right after a run, the alert never resolves, so Alertmanager sends no new
// notification.
func (d *Dispatcher) reopenIfNeeded(a state.Alert, policy config.Policy, latest *etcd.Observation) {
	handlesOutages := policy.CanClearNoSpace() || policy.Action == config.ActionSnapshot
	if !handlesOutages {
		return
	}

	runs := slices.DeleteFunc(d.State.Runs(), func(r *remediate.Run) bool {
		return r.Cluster != a.Cluster || r.Policy != a.Policy
	})

	// An observation made before a run finished does not show that run's effect.
	outdated := slices.ContainsFunc(runs, func(r *remediate.Run) bool { return !latest.At.After(r.FinishedAt) })
	if outdated {
		return
	}

	last := &remediate.Run{} // stays empty if the policy has no stored run
	if len(runs) > 0 {
		last = runs[0]
	}

	needsRecovery := policy.CanClearNoSpace() && policy.Mode != config.ModePlan && latest.NoSpace()
	if !needsRecovery && !hasNewDataToRescue(policy, latest, last) {
		return
	}

	if err := d.State.Reopen(a); err != nil {
		d.Log.Error("cannot mark alert as pending", "policy", a.Policy, "cluster", a.Cluster, "err", err)
		return
	}
	d.Wake()
}

// hasNewDataToRescue reports whether a snapshot policy needs another run because quorum is lost and the
// most up-to-date survivor has data that the last run did not see.
func hasNewDataToRescue(policy config.Policy, latest *etcd.Observation, last *remediate.Run) bool {
	if policy.Action != config.ActionSnapshot {
		return false
	}

	survivors := latest.Survivors()
	if len(survivors) == 0 {
		return false
	}
	return !last.IsRescue() || last.Plan.Revision != survivors[0].Status.Revision
}

// isDue reports whether it is time for another attempt. The retry delay is skipped if the NOSPACE alarm
// has been raised or disarmed since the last attempt, or if there is new data to rescue. A recovery that
// could not free enough space is not retried until the cluster changes.
func (a Attempt) isDue(policy config.Policy, latest *etcd.Observation) bool {
	if a.Next.IsZero() {
		return true
	}

	observedSince := latest.At.After(a.Run.FinishedAt)
	alarmChanged := a.Run.Plan != nil && latest.AlarmsErr == nil && latest.NoSpace() != a.Run.Outage()
	stillStalled := a.Run.StalledFingerprint == remediate.Fingerprint(latest)
	switch {
	case observedSince && policy.CanClearNoSpace() && alarmChanged:
		return true
	case observedSince && hasNewDataToRescue(policy, latest, a.Run):
		return true
	case stillStalled:
		return false
	default:
		return !time.Now().Before(a.Next)
	}
}

// pendingAlert returns the alert for a policy and cluster and reports whether the alert is firing but not
// yet handled.
func (d *Dispatcher) pendingAlert(policy, cluster string) (state.Alert, bool) {
	a, firing := d.State.Alert(policy, cluster)
	return a, firing && !a.Handled
}

// updateAlert marks a finished run's alert as handled or schedules another attempt.
func (d *Dispatcher) updateAlert(run *remediate.Run) {
	if run.Trigger.Kind != remediate.TriggerAlert || run.Outcome == remediate.AwaitingApproval {
		return
	}

	a, pending := d.pendingAlert(run.Policy, run.Cluster)
	if !pending {
		return
	}

	if needsRetry(run) {
		d.scheduleRetry(a, run)
	} else {
		d.markHandled(a)
	}
}

// needsRetry reports whether a finished run's alert needs another attempt.
func needsRetry(run *remediate.Run) bool {
	switch run.Outcome {
	case remediate.Succeeded, remediate.NothingToDo, remediate.Planned, remediate.Expired:
		return false
	case remediate.Failed:
		// Maintenance that failed after changing the cluster is not repeated until Alertmanager sends the
		// alert again. All other failures are retried.
		return run.Outage() || !run.HasStartedChanges()
	default:
		return true
	}
}

// scheduleRetry records an unsuccessful run for an alert and sets the time of the next attempt.
func (d *Dispatcher) scheduleRetry(a state.Alert, run *remediate.Run) {
	d.mu.Lock()
	defer d.mu.Unlock()

	count := d.attempts[keyOf(a)].Count
	d.attempts[keyOf(a)] = Attempt{Run: run, Count: count + 1, Next: time.Now().Add(retryDelay(run, count))}

	// Forget the attempts from earlier firings of this alert.
	maps.DeleteFunc(d.attempts, func(key alertKey, _ Attempt) bool {
		return key.policy == a.Policy && key.cluster == a.Cluster && key != keyOf(a)
	})
}

// retryDelay returns the time between an unsuccessful run and the next attempt.
func retryDelay(run *remediate.Run, earlierAttempts int) time.Duration {
	doublings := min(earlierAttempts, maxDoublings)
	backoff := min(minRetryDelay<<doublings, maxRetryDelay)
	handlesOutages := config.Policy{Action: run.Action}.CanClearNoSpace() || run.Trigger.Alert == config.QuorumLostAlert

	switch {
	case run.IsRescue() && run.HasStartedChanges(): // each attempt may read the whole database
		return min(outageRetryDelay<<doublings, maxRescueRetryDelay)
	case run.Outage() && run.StepRejected: // etcd is likely to reject the defragmentation again
		return backoff
	case run.Outage():
		return retryDelayInOutage(run)
	case handlesOutages && run.Plan == nil: // the cluster was unreachable, so there may be an outage
		return outageRetryDelay
	case run.RetryAfter > 0: // a guard has predicted when its refusal will clear
		return max(run.RetryAfter, backoff/minBackoffDivisor)
	default:
		return backoff
	}
}

// retryDelayInOutage returns the retry delay during an outage. Unlike the usual delay, it does not grow
// with the number of attempts.
func retryDelayInOutage(run *remediate.Run) time.Duration {
	if run.RetryAfter > 0 {
		return min(run.RetryAfter, outageRetryDelay)
	}

	lastStepFailed := len(run.Steps) > 0 && !run.Steps[len(run.Steps)-1].Succeeded()
	if lastStepFailed {
		return outageRetryDelay
	}

	// Expiring leases keep changing a full database, and each change triggers another attempt. Wait twice
	// as long as the run spent working so that a large database is not defragmented or read continuously.
	worked := run.FinishedAt.Sub(run.StartedAt) - run.Waited
	return min(max(outageRetryDelay, 2*worked), maxRecoveryRetryDelay)
}

// LastAttempt returns the last attempt to handle a pending alert.
func (d *Dispatcher) LastAttempt(a state.Alert) Attempt {
	d.mu.Lock()
	defer d.mu.Unlock()

	return d.attempts[keyOf(a)]
}

// dropAlert marks an alert as handled without starting a run and logs the reason.
func (d *Dispatcher) dropAlert(a state.Alert, reason string) {
	d.Log.Warn("alert dropped", "alert", a.Name, "policy", a.Policy, "cluster", a.Cluster, "reason", reason)
	d.markHandled(a)
}

// markHandled marks an alert as handled and logs any failure to do so.
func (d *Dispatcher) markHandled(a state.Alert) {
	if err := d.State.MarkHandled(a); err != nil {
		d.Log.Error("cannot mark alert as handled", "policy", a.Policy, "cluster", a.Cluster, "err", err)
	}
}

// expireApprovals expires the runs that were not approved in time or whose plan no longer applies.
func (d *Dispatcher) expireApprovals() {
	d.approving.Lock()
	defer d.approving.Unlock()

	for _, r := range d.State.Runs() {
		if r.Outcome != remediate.AwaitingApproval {
			continue
		}

		if reason := d.whyExpired(r); reason != "" {
			run := *r
			d.finish(&run, remediate.Expired, reason)
			d.updateAlert(&run)
		}
	}
}

// whyExpired returns the reason that a run can no longer be approved, or "" if it still can be.
func (d *Dispatcher) whyExpired(r *remediate.Run) string {
	if r.Plan == nil {
		return "the run was planned by an older version of the remediator"
	}
	if !time.Now().Before(r.ExpiresAt) {
		return "not approved in time"
	}

	configuration := d.currentConfig()
	cluster, exists := configuration.cluster(r.Cluster)
	if !exists {
		return ErrRemoved.Error()
	}
	if !r.Plan.IsFor(cluster) {
		return "the plan was not made for the current endpoints of the cluster"
	}

	// The remaining check applies only to policies whose plan depends on the NOSPACE alarm.
	policy, _, err := configuration.resolveRequest(Request{Cluster: r.Cluster, Policy: r.Policy})
	if err != nil || !policy.CanClearNoSpace() {
		return ""
	}

	latest := cluster.History.Latest()
	alarmChanged := latest.AlarmsErr == nil && latest.NoSpace() != r.Outage()
	if latest.At.After(r.FinishedAt) && alarmChanged {
		return "the NOSPACE alarm was raised or disarmed after the plan was made"
	}
	return ""
}

// WhenIdle calls f in the background once the cluster's current runs have finished.
func (d *Dispatcher) WhenIdle(cluster string, f func()) {
	d.mu.Lock()
	runs := slices.Collect(maps.Values(d.running))
	d.mu.Unlock()

	go func() {
		for _, r := range runs {
			if r.cluster == cluster {
				<-r.ended
			}
		}
		f()
	}()
}

// Queued returns the number of runs that are waiting to take their first step.
func (d *Dispatcher) Queued() (waiting int) {
	for _, r := range d.State.Runs() {
		if r.Outcome == "" && r.StartedAt.IsZero() {
			waiting++
		}
	}
	return waiting
}

// Progress describes what a run is doing or waiting for. It returns "" if the progress is unknown.
func (d *Dispatcher) Progress(id string) string {
	d.mu.Lock()
	defer d.mu.Unlock()

	if r := d.running[id]; r != nil {
		return r.progress
	}
	return ""
}

// Stop stops a run after its current step. It returns ErrUnknownRun if the run is not in progress.
func (d *Dispatcher) Stop(id string) error {
	d.mu.Lock()
	defer d.mu.Unlock()

	r := d.running[id]
	if r == nil {
		return fmt.Errorf("%w in progress", ErrUnknownRun)
	}

	r.stop(errors.New("an operator stopped the run"))
	return nil
}
