// SPDX-License-Identifier: Apache-2.0

// Package dispatch starts runs: for an alert until it is handled, and for a person at
// once. One run at a time changes a cluster, and a limited number of clusters is changed
// at the same time.
package dispatch

import (
	"cmp"
	"context"
	"errors"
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
	// After a refusal that does not say how long it lasts, the pause doubles.
	firstRetry = time.Minute
	lastRetry  = 10 * time.Minute
	// outageRetry is the pause between two attempts to end NOSPACE or to take a rescue snapshot.
	outageRetry = 15 * time.Second

	// Each run reads its cluster, so alerts for many clusters start gradually: maxStarting at a
	// time. A run that takes longer than startTime makes room for the next one.
	maxStarting = 4
	startTime   = 2 * time.Second

	noSpaceAlert = "EtcdAlarmNoSpace"
)

// ErrRemoved is why the runs of a cluster end when it leaves the configuration.
var ErrRemoved = errors.New("the cluster was removed from the configuration, or its settings are invalid")

var errChanged = errors.New("the settings of the cluster have changed")

// Config is what a reload replaces.
type Config struct {
	Clusters []remediate.RunContext // without the fields of a run
	Policies []config.Policy
	Guards   []remediate.Guard
}

// Options describe a Dispatcher.
type Options struct {
	State  *state.State
	Action func() remediate.Action
	// Lock takes the lock that runs of all processes share. It returns nil if there is none to take.
	Lock       func(ctx context.Context, cluster string) (Lock, error)
	Concurrent int                  // clusters that are in maintenance at the same time
	Finished   func(*remediate.Run) // called for each run that has an outcome
	Log        *slog.Logger
}

// Dispatcher starts runs.
type Dispatcher struct {
	Options
	wake      chan struct{}
	runs      sync.WaitGroup
	approving sync.Mutex // one approval at a time

	mu        sync.Mutex
	config    Config
	turns     map[string]*turn    // by cluster: the run that may change it
	running   map[string]*running // by run id
	attempts  map[alertKey]Attempt
	newestRun time.Time // when it was created
	stopped   bool
}

// alertKey is an alert until it is handled or resolved. One that fires again later has a new one.
type alertKey struct {
	policy, cluster string
	accepted        int64
}

func keyOf(a state.Alert) alertKey {
	return alertKey{a.Policy, a.Cluster, a.AcceptedAt.UnixNano()}
}

// Attempt is the last run for an alert that is still pending.
type Attempt struct {
	Run   *remediate.Run // nil: there was none
	Count int
	Next  time.Time // of the next attempt; zero: now
}

type running struct {
	cluster     string
	alertPolicy string // empty for a manual run
	since       time.Time
	stop        context.CancelCauseFunc
	ended       chan struct{}
	progress    string
}

// New returns a Dispatcher without configuration. Alerts are handled while Run runs.
func New(o Options) *Dispatcher {
	return &Dispatcher{
		Options:  o,
		wake:     make(chan struct{}, 1),
		turns:    map[string]*turn{},
		running:  map[string]*running{},
		attempts: map[alertKey]Attempt{},
	}
}

// Configure replaces the configuration. Runs on a cluster that was removed, or has another Live, end
// after their current step, and the others keep their configuration. Refused alerts are tried again
// if their policy has changed.
func (d *Dispatcher) Configure(c Config) {
	defer d.Wake()
	d.mu.Lock()
	defer d.mu.Unlock()

	old := d.config
	d.config = c

	whyGone := func(name string) error {
		was, existed := old.cluster(name)
		is, exists := c.cluster(name)
		switch {
		case !exists:
			return ErrRemoved
		case existed && is.Live != was.Live:
			return errChanged
		default:
			return nil
		}
	}
	for _, r := range d.running {
		if cause := whyGone(r.cluster); cause != nil {
			r.stop(cause)
		}
	}

	maps.DeleteFunc(d.attempts, func(key alertKey, _ Attempt) bool { return whyGone(key.cluster) != nil })
	for key, attempt := range d.attempts {
		request := Request{Cluster: key.cluster, Policy: key.policy}
		was, _, _ := old.choose(request)
		is, _, _ := c.choose(request)
		if !reflect.DeepEqual(is, was) {
			attempt.Next = time.Time{}
			d.attempts[key] = attempt
		}
	}
}

func (d *Dispatcher) current() Config {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.config
}

// Retry tries all pending alerts now.
func (d *Dispatcher) Retry() {
	d.mu.Lock()
	for key, attempt := range d.attempts {
		attempt.Next = time.Time{}
		d.attempts[key] = attempt
	}
	d.mu.Unlock()
	d.Wake()
}

// Wake looks for new alerts now.
func (d *Dispatcher) Wake() {
	select {
	case d.wake <- struct{}{}:
	default:
	}
}

// Run handles alerts until ctx ends, and then waits for the runs, which end after the
// current step.
func (d *Dispatcher) Run(ctx context.Context) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for ctx.Err() == nil {
		d.State.CorrectTimes()
		d.expire()
		d.startDue(ctx)
		select {
		case <-tick.C:
		case <-d.wake:
		case <-ctx.Done():
		}
	}
	d.Wait()
}

// Wait starts no more runs, and waits for those that have started.
func (d *Dispatcher) Wait() {
	d.mu.Lock()
	d.stopped = true
	d.mu.Unlock()
	d.runs.Wait()
}

// dueAlert is an alert that needs a run now.
type dueAlert struct {
	state.Alert
	policy config.Policy
	since  time.Time
}

// startDue starts runs for the alerts that need one now: all that are urgent, and of the others the
// few that have waited longest.
func (d *Dispatcher) startDue(ctx context.Context) {
	configuration := d.current()
	busy := d.busyAlerts() // before the alerts are read: a run settles its alert before it ends

	var urgent, routine []dueAlert
	for _, a := range d.State.Alerts() {
		policy, cluster, err := configuration.choose(Request{Cluster: a.Cluster, Policy: a.Policy})
		attempt := d.LastAttempt(a)

		switch {
		case busy[[2]string{a.Policy, a.Cluster}]:
		case a.Handled:
			if err == nil {
				d.reopenIfNeeded(a, policy, cluster.History.Latest())
			}
		case err != nil:
			d.handled(a, "the configuration no longer allows this run: "+err.Error())
		case !attempt.isDue(policy, cluster.History.Latest()):
		case isUrgent(a, policy, cluster.History.Latest()):
			urgent = append(urgent, dueAlert{Alert: a, policy: policy})
		default:
			routine = append(routine, dueAlert{Alert: a, policy: policy, since: cmp.Or(attempt.Next, a.AcceptedAt)})
		}
	}

	slices.SortStableFunc(routine, func(a, b dueAlert) int { return a.since.Compare(b.since) })
	room := max(maxStarting-d.starting(), 0)

	for _, a := range slices.Concat(urgent, routine[:min(len(routine), room)]) {
		run := d.newRun(a.Cluster, a.policy, remediate.Trigger{Kind: remediate.TriggerAlert, Alert: a.Name, Fingerprint: a.Fingerprint, FiringSince: a.FiringSince})
		run.Mode = a.policy.Mode
		run.AcceptedAt = a.AcceptedAt
		if _, err := d.start(ctx, run, Request{Cluster: a.Cluster, Policy: a.Policy}); err != nil {
			d.Log.Error("run failed to start", "policy", a.Policy, "cluster", a.Cluster, "err", err)
			d.settle(run)
		}
	}
}

// isUrgent reports whether the run for an alert may end NOSPACE or take a rescue snapshot. The name of
// the alert counts too, because the cluster may not have been observed yet.
func isUrgent(a state.Alert, policy config.Policy, latest *etcd.Observation) bool {
	switch {
	case policy.Mode == config.ModePlan:
		return false
	case policy.Action == config.ActionSnapshot:
		return a.Name == config.QuorumLostAlert || len(latest.Survivors()) > 0
	default:
		return policy.EndsOutage() && (a.Name == noSpaceAlert || latest.NoSpace())
	}
}

// starting returns the number of runs in progress that have begun within startTime.
func (d *Dispatcher) starting() (count int) {
	d.mu.Lock()
	defer d.mu.Unlock()

	for _, r := range d.running {
		if time.Since(r.since) < startTime {
			count++
		}
	}
	return count
}

// busyAlerts returns policy and cluster of the alerts whose run is in progress or awaits approval.
func (d *Dispatcher) busyAlerts() map[[2]string]bool {
	busy := map[[2]string]bool{}

	d.mu.Lock()
	defer d.mu.Unlock()

	for _, r := range d.running {
		busy[[2]string{r.alertPolicy, r.cluster}] = true
	}
	for _, r := range d.State.Runs() {
		if r.Outcome == remediate.AwaitingApproval {
			busy[[2]string{r.Policy, r.Cluster}] = true
		}
	}
	return busy
}

// reopenIfNeeded keeps looking after a run. If the database fills up again or the quorum is lost
// again at once, the alert never resolves, and Alertmanager sends no new notification.
func (d *Dispatcher) reopenIfNeeded(a state.Alert, policy config.Policy, latest *etcd.Observation) {
	if !policy.EndsOutage() && policy.Action != config.ActionSnapshot {
		return
	}

	runs := slices.DeleteFunc(d.State.Runs(), func(r *remediate.Run) bool { return r.Cluster != a.Cluster || r.Policy != a.Policy })
	outdated := slices.ContainsFunc(runs, func(r *remediate.Run) bool { return !latest.At.After(r.FinishedAt) })
	last := &remediate.Run{}
	if len(runs) > 0 {
		last = runs[0]
	}

	isFull := policy.EndsOutage() && policy.Mode != config.ModePlan && latest.NoSpace()
	needsRun := isFull || hasNewDataToRescue(policy, latest, last)
	if outdated || !needsRun {
		return
	}

	if err := d.State.Reopen(a); err != nil {
		d.Log.Error("cannot mark alert as pending", "policy", a.Policy, "cluster", a.Cluster, "err", err)
		return
	}
	d.Wake()
}

// hasNewDataToRescue reports whether the quorum is lost, and a survivor has other data than the
// last run of a policy for snapshots has seen.
func hasNewDataToRescue(policy config.Policy, latest *etcd.Observation, last *remediate.Run) bool {
	if policy.Action != config.ActionSnapshot {
		return false
	}

	survivors := latest.Survivors()
	return len(survivors) > 0 && (!last.Rescues() || last.Plan.Revision != survivors[0].Status.Revision)
}

// isDue reports whether it is time for another attempt.
func (a Attempt) isDue(policy config.Policy, latest *etcd.Observation) bool {
	if a.Next.IsZero() {
		return true
	}

	isNewer := latest.At.After(a.Run.FinishedAt) && latest.AlarmsErr == nil
	alarmChanged := policy.EndsOutage() && a.Run.Plan != nil && latest.NoSpace() != a.Run.Outage()
	switch {
	case isNewer && alarmChanged:
		return true
	case latest.At.After(a.Run.FinishedAt) && hasNewDataToRescue(policy, latest, a.Run):
		return true
	case a.Run.StalledAt == remediate.Fingerprint(latest):
		return false
	default:
		return !time.Now().Before(a.Next)
	}
}

func (d *Dispatcher) pending(policy, cluster string) (state.Alert, bool) {
	a, firing := d.State.Alert(policy, cluster)
	return a, firing && !a.Handled
}

// settle decides what becomes of a pending alert after its run.
func (d *Dispatcher) settle(run *remediate.Run) {
	a, pending := d.pending(run.Policy, run.Cluster)
	if !pending || run.Trigger.Kind != remediate.TriggerAlert || run.Outcome == remediate.AwaitingApproval {
		return
	}

	switch run.Outcome {
	case remediate.Succeeded, remediate.NothingToDo, remediate.Planned, remediate.Expired:
		d.handled(a, "")
		return
	case remediate.Failed:
		if run.Applied() && !run.Outage() { // a person has to look, or the alert is sent again
			d.handled(a, "")
			return
		}
	}

	d.mu.Lock()
	defer d.mu.Unlock()

	count := d.attempts[keyOf(a)].Count
	d.attempts[keyOf(a)] = Attempt{Run: run, Count: count + 1, Next: time.Now().Add(retryPause(run, count))}
	maps.DeleteFunc(d.attempts, func(key alertKey, _ Attempt) bool {
		return key.policy == a.Policy && key.cluster == a.Cluster && key != keyOf(a)
	})
}

// retryPause returns the time between a run that did not succeed and the next attempt.
func retryPause(run *remediate.Run, earlierAttempts int) time.Duration {
	backoff := min(firstRetry<<min(earlierAttempts, 10), lastRetry)
	forOutage := config.Policy{Action: run.Action}.EndsOutage() || run.Trigger.Alert == config.QuorumLostAlert
	unreachable := run.Plan == nil && forOutage
	lastStepFailed := len(run.Steps) > 0 && !run.Steps[len(run.Steps)-1].Done()

	switch {
	case run.Rescues() && run.Applied(): // each attempt may read the whole database
		return min(outageRetry<<min(earlierAttempts, 10), time.Minute)
	case run.Outage() && run.StepRejected:
		return backoff
	case run.Outage() && run.RetryAfter > 0:
		return min(run.RetryAfter, outageRetry)
	case run.Outage() && lastStepFailed:
		return outageRetry
	case run.Outage():
		// Expiring leases keep changing a large database that stays full. It must not be
		// defragmented or read all the time.
		worked := run.FinishedAt.Sub(run.StartedAt) - run.Waited
		return min(max(outageRetry, 2*worked), 2*time.Minute)
	case unreachable:
		return outageRetry
	case run.RetryAfter > 0:
		return max(run.RetryAfter, backoff/10)
	default:
		return backoff
	}
}

// LastAttempt returns the last attempt to handle a pending alert.
func (d *Dispatcher) LastAttempt(a state.Alert) Attempt {
	d.mu.Lock()
	defer d.mu.Unlock()

	return d.attempts[keyOf(a)]
}

func (d *Dispatcher) handled(a state.Alert, why string) {
	if why != "" {
		d.Log.Warn("alert dropped", "alert", a.Name, "policy", a.Policy, "cluster", a.Cluster, "reason", why)
	}
	if err := d.State.Handle(a); err != nil {
		d.Log.Error("cannot mark alert as handled", "policy", a.Policy, "cluster", a.Cluster, "err", err)
	}
}

// expire ends runs that were not approved in time, or whose plan is for another situation.
func (d *Dispatcher) expire() {
	d.approving.Lock()
	defer d.approving.Unlock()

	for _, r := range d.State.Runs() {
		if r.Outcome != remediate.AwaitingApproval {
			continue
		}

		if reason := d.whyExpired(r); reason != "" {
			run := *r
			d.finish(&run, remediate.Expired, reason)
			d.settle(&run)
		}
	}
}

func (d *Dispatcher) whyExpired(r *remediate.Run) string {
	if r.Plan == nil {
		return "the run was planned by an older version"
	}
	if !time.Now().Before(r.ExpiresAt) {
		return "not approved in time"
	}

	configuration := d.current()
	cluster, exists := configuration.cluster(r.Cluster)
	if !exists {
		return ErrRemoved.Error()
	}
	if !r.Plan.IsFor(cluster) {
		return "the plan was not made for the current endpoints of the cluster"
	}

	policy, _, err := configuration.choose(Request{Cluster: r.Cluster, Policy: r.Policy})
	if err != nil || !policy.EndsOutage() {
		return ""
	}
	if latest := cluster.History.Latest(); latest.At.After(r.FinishedAt) && latest.AlarmsErr == nil && latest.NoSpace() != r.Outage() {
		return "the NOSPACE alarm was raised or disarmed after the plan was made"
	}
	return ""
}

// WhenIdle calls f in the background when the current runs on a cluster have ended.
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

// Queued is the number of runs that are waiting to take their first step.
func (d *Dispatcher) Queued() (waiting int) {
	for _, r := range d.State.Runs() {
		if r.Outcome == "" && r.StartedAt.IsZero() {
			waiting++
		}
	}
	return waiting
}

// Progress describes how far the current step of a run is; empty: it is not known.
func (d *Dispatcher) Progress(id string) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if r := d.running[id]; r != nil {
		return r.progress
	}
	return ""
}

// Stop ends a run after its current step.
func (d *Dispatcher) Stop(id string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	r := d.running[id]
	if r == nil {
		return ErrUnknownRun
	}
	r.stop(errors.New("an operator stopped the run"))
	return nil
}
