// SPDX-License-Identifier: Apache-2.0

package dispatch

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/timeutil"
	"github.com/etcdops/etcdops/remediate"
)

const (
	// queueTimeout is how long a queued run waits before it observes its cluster again.
	queueTimeout = 5 * time.Second
	// queuePollInterval is how often a queued run checks whether its cluster is free.
	queuePollInterval = 100 * time.Millisecond
)

var errPreempted = errors.New("a recovery from NOSPACE took priority over this run")

// Lock prevents runs in other processes from changing a cluster.
type Lock interface {
	// IsHeld reports whether the lock is still held.
	IsHeld() bool
	// Unlock releases the lock.
	Unlock()
}

// reservation implements remediate.Reservation. It first excludes other runs in this process and then
// takes the Lock to exclude other processes.
type reservation struct {
	d       *Dispatcher
	run     *remediate.Run
	request Request

	held   bool
	outage bool // guarded by d.mu
	lock   Lock
}

// Acquire implements remediate.Reservation.
func (r *reservation) Acquire(ctx context.Context, c *remediate.RunContext, s *remediate.Step) (isNew bool, err error) {
	// A rescue does not wait for other runs because it only reads and because the surviving member could
	// be restarted at any time.
	if c.IsRescue() {
		return false, r.checkStillWanted(c.Policy)
	}

	if r.Err() != nil { // the lock was lost, so start over
		r.Release()
	}

	isNew = !r.held
	if isNew {
		if err := r.waitForCluster(ctx, c); err != nil {
			return false, err
		}
	}

	// The lock needs a lease, which etcd does not grant under NOSPACE. A snapshot only reads, so it does
	// not need the lock.
	needsLock := !c.Outage && s.Action != remediate.StepSnapshot
	if !needsLock || r.lock != nil {
		return isNew, nil
	}
	r.lock, err = r.d.Lock(ctx, c.ClusterName)
	return isNew || r.lock != nil, err
}

// waitForCluster reserves the cluster within this process. It polls so that it notices when the run is no
// longer wanted. It returns remediate.ErrQueued if it has no reservation after queueTimeout or when ctx
// is canceled.
func (r *reservation) waitForCluster(ctx context.Context, c *remediate.RunContext) error {
	start := time.Now()
	for {
		if err := r.checkStillWanted(c.Policy); err != nil {
			return err
		}
		if r.tryReserve(c.Outage) {
			r.held = true
			return nil
		}

		c.ReportProgress("waiting for another run to finish")
		canceled := timeutil.Sleep(ctx, queuePollInterval) != nil
		if canceled || time.Since(start) > queueTimeout {
			return remediate.ErrQueued
		}
	}
}

// checkStillWanted returns a *remediate.Blocked error if the run should no longer proceed because the
// configuration changed or the alert resolved while the run was waiting.
func (r *reservation) checkStillWanted(planned config.Policy) error {
	policy, _, err := r.d.currentConfig().resolveRequest(r.request)
	_, pending := r.d.pendingAlert(r.run.Policy, r.run.Cluster)
	approved := r.run.Trigger.By != ""
	requiresApproval := policy.Mode == config.ModeApprove && !approved
	started := len(r.run.Steps) > 0

	var reason string
	switch {
	case err != nil:
		reason = err.Error()
	case r.run.Manual():
		return nil
	case policy.Mode == config.ModePlan || requiresApproval:
		reason = fmt.Sprintf("policy %s is now in %s mode", policy.Name, policy.Mode)
	case !r.run.HasStartedChanges() && !reflect.DeepEqual(policy, planned):
		reason = fmt.Sprintf("policy %s has changed since the plan was made", policy.Name)
	case !pending && !approved && !started:
		reason = "the alert was resolved before the run started"
	default:
		return nil
	}
	return &remediate.Blocked{Guard: remediate.PlanGuardName, Reason: reason}
}

// tryReserve reserves the cluster if it is free and reports whether it did. A recovery from NOSPACE
// (outage is true) does not count toward max_concurrent_clusters, and it preempts any maintenance on the
// same cluster, which stops after its current step.
func (r *reservation) tryReserve(outage bool) bool {
	d := r.d
	d.mu.Lock()
	defer d.mu.Unlock()

	if holder := d.reservations[r.run.Cluster]; holder != nil {
		if outage && !holder.outage {
			d.running[holder.run.ID].stop(errPreempted)
		}
		return false
	}

	inMaintenance := 0
	for _, other := range d.reservations {
		if !other.outage {
			inMaintenance++
		}
	}
	if !outage && inMaintenance >= max(d.MaxConcurrentClusters, 1) {
		return false
	}

	r.outage = outage
	d.reservations[r.run.Cluster] = r
	return true
}

// Err implements remediate.Reservation.
func (r *reservation) Err() error {
	if r.lock != nil && !r.lock.IsHeld() {
		return &remediate.Blocked{
			Guard:      "election",
			Reason:     "the lock's lease could not be renewed",
			RetryAfter: queueTimeout,
		}
	}
	return nil
}

// Release implements remediate.Reservation.
func (r *reservation) Release() {
	if r.lock != nil {
		r.lock.Unlock()
		r.lock = nil
	}
	if !r.held {
		return
	}

	r.d.mu.Lock()
	defer r.d.mu.Unlock()

	r.held = false
	delete(r.d.reservations, r.run.Cluster)
}
