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

var errPreempted = errors.New("a recovery from NOSPACE needs the cluster")

// Lock prevents the runs of other processes from changing a cluster.
type Lock interface {
	// Holds reports whether the lock is still held.
	Holds() bool
	// Unlock releases the lock.
	Unlock()
}

// turn implements remediate.Turn. It first excludes the other runs in this process, and then takes the
// Lock to exclude other processes.
type turn struct {
	d       *Dispatcher
	run     *remediate.Run
	request Request

	taken  bool
	outage bool // guarded by d.mu
	lock   Lock
}

// Take implements remediate.Turn.
func (t *turn) Take(ctx context.Context, c *remediate.RunContext, s *remediate.Step) (isNew bool, err error) {
	// A rescue does not wait for other runs. It only reads, and the survivor could be restarted at any time.
	if c.Rescues() {
		return false, t.checkStillWanted(c.Policy)
	}

	if t.Err() != nil { // the lock was lost, so start over
		t.Release()
	}

	isNew = !t.taken
	for start := time.Now(); !t.taken; {
		if err := t.checkStillWanted(c.Policy); err != nil {
			return false, err
		}
		t.taken = t.reserve(c.Outage)
		if t.taken {
			break
		}

		c.Progress("waiting for another run in this process")
		if timeutil.Sleep(ctx, queuePollInterval) != nil || time.Since(start) > queueTimeout {
			return false, remediate.ErrQueued
		}
	}

	// The lock needs a lease, which etcd does not grant under NOSPACE. A snapshot only reads, so it needs no lock.
	needsLock := !c.Outage && s.Action != remediate.StepSnapshot
	if !needsLock || t.lock != nil {
		return isNew, nil
	}
	t.lock, err = t.d.Lock(ctx, c.Name)
	return isNew || t.lock != nil, err
}

// checkStillWanted refuses if the configuration or the alert has changed while the run was waiting.
func (t *turn) checkStillWanted(planned config.Policy) error {
	policy, _, err := t.d.currentConfig().choose(t.request)
	_, pending := t.d.pendingAlert(t.run.Policy, t.run.Cluster)
	approved := t.run.Trigger.By != ""
	requiresApproval := policy.Mode == config.ModeApprove && !approved

	var reason string
	switch {
	case err != nil:
		reason = err.Error()
	case t.run.Manual():
		return nil
	case policy.Mode == config.ModePlan || requiresApproval:
		reason = fmt.Sprintf("policy %s is now in %s mode", policy.Name, policy.Mode)
	case !t.run.Applied() && !reflect.DeepEqual(policy, planned):
		reason = fmt.Sprintf("policy %s has changed since the plan was made", policy.Name)
	case !pending && !approved && len(t.run.Steps) == 0:
		reason = "the alert was resolved before the run started"
	default:
		return nil
	}
	return &remediate.Blocked{Guard: remediate.RefusedPlan, Reason: reason}
}

// reserve reserves the cluster if it is free. A recovery from NOSPACE does not count toward
// max_concurrent_clusters, and stops any maintenance of its cluster after the current step.
func (t *turn) reserve(outage bool) bool {
	d := t.d
	d.mu.Lock()
	defer d.mu.Unlock()

	if holder := d.turns[t.run.Cluster]; holder != nil {
		if outage && !holder.outage {
			d.running[holder.run.ID].stop(errPreempted)
		}
		return false
	}

	inMaintenance := 0
	for _, other := range d.turns {
		if !other.outage {
			inMaintenance++
		}
	}
	if !outage && inMaintenance >= max(d.Concurrent, 1) {
		return false
	}

	t.outage = outage
	d.turns[t.run.Cluster] = t
	return true
}

// Err implements remediate.Turn.
func (t *turn) Err() error {
	if t.lock != nil && !t.lock.Holds() {
		return &remediate.Blocked{
			Guard:  "election",
			Reason: "the lock's lease could not be renewed",
			After:  queueTimeout,
		}
	}
	return nil
}

// Release implements remediate.Turn.
func (t *turn) Release() {
	if t.lock != nil {
		t.lock.Unlock()
		t.lock = nil
	}
	if !t.taken {
		return
	}

	t.d.mu.Lock()
	defer t.d.mu.Unlock()

	t.taken = false
	delete(t.d.turns, t.run.Cluster)
}
