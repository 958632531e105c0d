// SPDX-License-Identifier: Apache-2.0

package dispatch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/state"
)

// Request describes a manual run.
type Request struct {
	Action  string `json:"action"`
	Cluster string `json:"cluster"`
	// Policy is the name of the policy to use. It defaults to the first policy that has the requested
	// action, allows the cluster, and is not rescue-only. If there is none, the action's defaults apply.
	Policy string `json:"policy,omitempty"`
	// DryRun requests a dry run, which is not stored.
	DryRun         bool `json:"plan,omitempty"`
	IgnoreCooldown bool `json:"ignore_cooldown,omitempty"`
	// WaitSeconds is how long the run may wait for temporary refusals to clear.
	WaitSeconds int `json:"wait_seconds,omitempty"`

	// Only commands on the same host may set these fields.
	Overrides     *config.Overrides `json:"overrides,omitempty"`
	ConfirmedPlan *remediate.Plan   `json:"confirmed,omitempty"` // the plan that the operator has confirmed
}

// Errors returned by Start, Approve, and Stop.
var (
	ErrUnknownRun  = errors.New("no such run")
	ErrNotAwaiting = errors.New("the run is not waiting for approval")
	ErrExpired     = errors.New("the plan has expired")
	ErrStopping    = errors.New("the remediator is shutting down")
)

// UsageError reports a request that is malformed or that the configuration does not allow.
type UsageError string

func (e UsageError) Error() string { return string(e) }

func usageErrorf(format string, args ...any) error { return UsageError(fmt.Sprintf(format, args...)) }

// cluster looks up a cluster by name.
func (c Config) cluster(name string) (cluster remediate.RunContext, exists bool) {
	for i := range c.Clusters {
		if c.Clusters[i].ClusterName == name {
			return c.Clusters[i], true
		}
	}
	return cluster, false
}

// resolveRequest returns the policy and the cluster for a request. Any error it returns is a UsageError.
func (c Config) resolveRequest(q Request) (p config.Policy, cluster remediate.RunContext, err error) {
	cluster, exists := c.cluster(q.Cluster)
	if !exists {
		return p, cluster, usageErrorf("unknown cluster %q", q.Cluster)
	}

	for _, p := range c.Policies {
		sameAction := q.Action == "" || p.Action == q.Action
		named := q.Policy == p.Name
		// A rescue-only policy is never the default because it takes no snapshot while the cluster has
		// quorum.
		isDefault := q.Policy == "" && !p.IsRescueOnly()
		selected := named || isDefault

		switch {
		case selected && sameAction && slices.Contains(p.Clusters, q.Cluster):
			p.Clusters = []string{q.Cluster} // plans and approvals stay valid when other clusters change
			return p, cluster, nil
		case named && !sameAction:
			return p, cluster, usageErrorf("policy %s has action %s, not %s", p.Name, p.Action, q.Action)
		case named:
			return p, cluster, usageErrorf("policy %s does not apply to cluster %s", p.Name, q.Cluster)
		}
	}

	if q.Policy != "" {
		return p, cluster, usageErrorf("unknown policy %q", q.Policy)
	}
	if !slices.Contains(config.Actions, q.Action) {
		return p, cluster, usageErrorf("unknown action %q", q.Action)
	}
	return config.DefaultPolicy(q.Action), cluster, nil
}

// manualPolicy applies the operator's flags to a policy.
func (q Request) manualPolicy(p config.Policy) config.Policy {
	return p.ForManualRun(*cmp.Or(q.Overrides, &config.Overrides{}))
}

// Start starts a manual run in the background and returns the run. The by argument names the operator who
// requested it. A dry run is already complete when Start returns. ctx must last as long as the run, so it
// cannot be an HTTP request's context.
func (d *Dispatcher) Start(ctx context.Context, q Request, by string) (*remediate.Run, error) {
	p, _, err := d.currentConfig().resolveRequest(q)
	if err != nil {
		return nil, err
	}
	if p.Action == config.ActionPruneEvents && q.manualPolicy(p).PruneEvents == nil {
		return nil, usageErrorf("deleting events requires --prune-events or a prune_events policy for cluster %s", q.Cluster)
	}

	run := d.newRun(q.Cluster, p, remediate.Trigger{Kind: remediate.TriggerManual, By: by})
	run.IgnoreCooldown = q.IgnoreCooldown
	if q.DryRun {
		run.Mode = config.ModePlan
		return run, d.tryExecute(ctx, run, q)
	}

	run.Plan = q.ConfirmedPlan
	return d.start(ctx, run, q)
}

// Refusal describes why a guard would refuse a policy's runs until an operator intervenes.
type Refusal struct {
	Cluster string
	Policy  string
	Guard   string
	Reason  string
}

func (r Refusal) String() string {
	return fmt.Sprintf("policy %s would be refused on cluster %s: %s: %s", r.Policy, r.Cluster, r.Guard, r.Reason)
}

// Preflight observes a cluster and returns the persistent refusals for its policies. If several guards
// refuse a policy for the same reason, only the first is reported.
func (d *Dispatcher) Preflight(ctx context.Context, name string) (refusals []Refusal) {
	configuration := d.currentConfig()

	var observation *etcd.Observation
	for _, p := range configuration.Policies {
		_, cluster, err := configuration.resolveRequest(Request{Cluster: name, Policy: p.Name})
		if err != nil {
			continue
		}
		if observation == nil {
			observation = cluster.Client.Observe(ctx)
		}

		// The ledger is left empty because pauses, open breakers, and state errors are reported
		// separately.
		cluster.Policy = p
		cluster.Observation = observation
		cluster.Now = time.Now
		cluster.Run = &remediate.Run{Action: p.Action, Mode: config.ModePlan}

		reported := map[string]bool{}
		for _, v := range remediate.Preflight(ctx, cluster, configuration.Guards) {
			if v.IsPersistentRefusal() && !reported[v.Reason] {
				refusals = append(refusals, Refusal{Cluster: name, Policy: p.Name, Guard: v.Guard, Reason: v.Reason})
				reported[v.Reason] = true
			}
		}
	}
	return refusals
}

// Approve starts a run that is awaiting approval. The run does no more than its stored plan.
func (d *Dispatcher) Approve(ctx context.Context, id, by string) (*remediate.Run, error) {
	d.approving.Lock()
	defer d.approving.Unlock()

	waiting := d.State.Run(id)
	switch {
	case waiting == nil:
		return nil, ErrUnknownRun
	case waiting.Outcome == remediate.Expired:
		return nil, fmt.Errorf("%w: %s", ErrExpired, waiting.Reason)
	case waiting.Outcome != remediate.AwaitingApproval:
		return nil, ErrNotAwaiting
	}
	if reason := d.whyExpired(waiting); reason != "" {
		return nil, fmt.Errorf("%w: %s", ErrExpired, reason)
	}

	q := Request{Action: waiting.Action, Cluster: waiting.Cluster, Policy: waiting.Policy}
	p, _, err := d.currentConfig().resolveRequest(q)
	if err != nil {
		return nil, err
	}
	if p.Mode == config.ModePlan {
		return nil, usageErrorf("policy %s is now in plan mode", p.Name)
	}

	run := d.newRun(q.Cluster, p, waiting.Trigger)
	run.ID = id
	run.Mode = waiting.Mode
	run.AcceptedAt = waiting.AcceptedAt
	run.Plan = waiting.Plan
	run.Trigger.By = by

	d.Log.Info("run approved", "run", id, "by", by)
	return d.start(ctx, run, q)
}

// newRun returns a new run with a unique ID. IDs sort in order of creation.
func (d *Dispatcher) newRun(cluster string, p config.Policy, t remediate.Trigger) *remediate.Run {
	d.mu.Lock()
	defer d.mu.Unlock()

	now := time.Now()
	if !now.After(d.lastRunCreated) { // keep IDs unique even if the clock is coarse
		now = d.lastRunCreated.Add(time.Nanosecond)
	}
	d.lastRunCreated = now

	return &remediate.Run{
		ID:         fmt.Sprintf("%s-%08x", now.UTC().Format("20060102T150405Z"), now.Nanosecond()),
		Cluster:    cluster,
		Policy:     p.Name,
		Action:     p.Action,
		Mode:       config.ModeEnforce,
		Trigger:    t,
		AcceptedAt: now,

		// The API shows these as [] rather than null.
		Verdicts: []remediate.Verdict{},
		Steps:    []*remediate.Step{},
	}
}

// start stores a run and executes it in the background. It returns a copy of the run's initial state.
func (d *Dispatcher) start(ctx context.Context, run *remediate.Run, q Request) (*remediate.Run, error) {
	ctx, stop := context.WithCancelCause(ctx)
	entry := &activeRun{cluster: run.Cluster, startedAt: time.Now(), stop: stop, ended: make(chan struct{})}
	if !run.Manual() {
		entry.alertPolicy = run.Policy
	}

	if !d.register(run.ID, entry) {
		stop(nil)
		return nil, ErrStopping
	}
	if err := d.State.PutRun(run); err != nil {
		d.unregister(run.ID, entry)
		return nil, err
	}

	accepted := *run
	go func() {
		defer d.unregister(run.ID, entry)
		d.execute(ctx, run, q)
	}()
	return &accepted, nil
}

// register records that a run is in progress. It returns false if the Dispatcher is shutting down.
func (d *Dispatcher) register(id string, entry *activeRun) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.stopped {
		return false
	}
	d.runs.Add(1)
	d.running[id] = entry
	return true
}

// unregister records that a run is no longer in progress and releases its context.
func (d *Dispatcher) unregister(id string, entry *activeRun) {
	entry.stop(nil)
	close(entry.ended)

	d.mu.Lock()
	defer d.mu.Unlock()

	if d.running[id] == entry { // an approved run with the same ID may have replaced the entry
		delete(d.running, id)
	}
	d.runs.Done()
}

// execute calls tryExecute, records an outcome if the run could not start, and updates the run's alert.
func (d *Dispatcher) execute(ctx context.Context, run *remediate.Run, q Request) {
	if err := d.tryExecute(ctx, run, q); err != nil {
		switch {
		case run.Outcome != "": // the run finished but could not be stored
			d.Log.Error("cannot store run", "run", run.ID, "err", err)
		case ctx.Err() != nil:
			d.finish(run, remediate.Interrupted, err.Error())
		default:
			d.finish(run, remediate.Refused, err.Error())
		}
	}
	d.updateAlert(run)
}

// tryExecute executes a run with the current configuration. It returns an error if the run could not start
// or its outcome could not be stored.
func (d *Dispatcher) tryExecute(ctx context.Context, run *remediate.Run, q Request) error {
	c := d.currentConfig()
	p, cluster, err := c.resolveRequest(q)
	if err != nil {
		return err
	}
	if run.Manual() {
		p = q.manualPolicy(p)
	}

	cluster.Policy = p
	cluster.Run = run
	cluster.Now = time.Now
	cluster.ReportProgress = func(format string, args ...any) { d.setProgress(run.ID, fmt.Sprintf(format, args...)) }

	runner := remediate.Runner{
		Context:     &cluster,
		Action:      d.NewAction(),
		Guards:      c.Guards,
		State:       d.State,
		Reservation: &reservation{d: d, run: run, request: q},
		Log:         d.Log.With("cluster", run.Cluster, "policy", run.Policy, "run", run.ID),
		MaxWait:     time.Duration(q.WaitSeconds) * time.Second,
	}
	if q.DryRun {
		runner.State = dryRunState{d.State}
		return runner.DryRun(ctx)
	}

	approved := run.Mode == config.ModeApprove && run.Trigger.By != ""
	if run.Mode == config.ModeEnforce || approved {
		err = runner.Execute(ctx)
	} else {
		err = runner.DryRun(ctx)
	}
	if err != nil {
		return err
	}

	d.report(run)
	return nil
}

// dryRunState is the state for manual dry runs, which are not recorded.
type dryRunState struct{ *state.State }

// PutRun implements remediate.State.
func (dryRunState) PutRun(*remediate.Run) error { return nil }

func (d *Dispatcher) setProgress(id, text string) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if r := d.running[id]; r != nil {
		r.progress = text
	}
}

// finish records the outcome of a run that was not executed.
func (d *Dispatcher) finish(run *remediate.Run, outcome remediate.Outcome, reason string) {
	run.Outcome = outcome
	run.Reason = reason
	run.FinishedAt = time.Now()
	run.Interrupted = outcome == remediate.Interrupted

	if err := d.State.PutRun(run); err != nil {
		d.Log.Error("cannot store run", "run", run.ID, "err", err)
	}
	d.report(run)
}

// report logs a run's outcome and calls Options.OnRunFinished.
func (d *Dispatcher) report(run *remediate.Run) {
	log := d.logFuncFor(run)
	log("run finished", "cluster", run.Cluster, "policy", run.Policy, "run", run.ID,
		"action", run.Action, "mode", run.Mode, "outcome", string(run.Outcome), "reason", run.Reason)
	if why := d.State.Ledger().BreakerOpenReason(run.Cluster, run.BudgetKey()); why != "" {
		d.Log.Error("circuit breaker is open", "cluster", run.Cluster, "policy", run.Policy, "reason", why)
	}

	d.OnRunFinished(run)
}

// logFuncFor returns the logging function whose level suits a run's outcome.
func (d *Dispatcher) logFuncFor(run *remediate.Run) func(msg string, args ...any) {
	if run.Manual() { // the operator already sees the result
		return d.Log.Info
	}
	if run.IsRescue() && run.Outcome == remediate.Planned { // quorum is lost, but no snapshot was taken
		return d.Log.Warn
	}

	switch run.Outcome {
	case remediate.Failed, remediate.Interrupted:
		return d.Log.Error
	case remediate.Refused, remediate.AwaitingApproval, remediate.Expired:
		return d.Log.Warn
	default:
		return d.Log.Info
	}
}
