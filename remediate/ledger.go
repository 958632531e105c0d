// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"fmt"
	"iter"
	"slices"
	"time"
)

// maxIneffectiveRuns is the number of consecutive ineffective runs that opens the circuit breaker.
const maxIneffectiveRuns = 2

// Ledger holds past runs and the pause state. In its methods, account is the key under which cooldowns and
// budgets are tracked; see config.Policy.BudgetKey.
type Ledger struct {
	// Runs is sorted newest first and must not be modified.
	Runs []*Run
	// Since is when this replica began storing runs. Older runs and other replicas' runs are unknown.
	Since time.Time
	// PausedAt is when the remediator was paused, or zero if it is not paused.
	PausedAt time.Time
	PausedBy string
	// ResumedAt is when the remediator was last resumed. Circuit breakers ignore runs that finished before then.
	ResumedAt time.Time
	// StateErr is set if the state cannot be read or written, in which case only dry runs are allowed.
	StateErr error
}

// applied returns the finished maintenance runs that changed the cluster, newest first.
func (l Ledger) applied(cluster, account string) (runs []*Run) {
	for _, r := range l.Runs {
		sameAccount := r.Cluster == cluster && r.BudgetKey() == account
		if sameAccount && r.Ended() && r.HasStartedChanges() && !r.Outage() {
			runs = append(runs, r)
		}
	}
	return runs
}

// RunTimes returns the finish times of the maintenance runs that changed the cluster and finished after the
// given time, oldest first.
func (l Ledger) RunTimes(cluster, account string, after time.Time) (times []time.Time) {
	for _, r := range l.applied(cluster, account) {
		if r.FinishedAt.After(after) {
			times = append(times, r.FinishedAt)
		}
	}

	slices.SortFunc(times, time.Time.Compare)
	return times
}

// BreakerOpenReason returns why the circuit breaker is open, or an empty string if it is closed. The breaker opens
// when the last two runs that were expected to reclaim space each reclaimed less than a tenth of their estimate.
func (l Ledger) BreakerOpenReason(cluster, account string) (reason string) {
	var ineffective []*Run
	for _, r := range l.applied(cluster, account) {
		if r.EstimatedReclaimBytes() <= 0 {
			continue // the run was not expected to reclaim anything
		}

		effective := r.Reclaimed() >= r.EstimatedReclaimBytes()/10
		if effective || r.FinishedAt.Before(l.ResumedAt) {
			break
		}

		ineffective = append(ineffective, r)
		if len(ineffective) == maxIneffectiveRuns {
			last := ineffective[0]
			return fmt.Sprintf("the last %d runs had almost no effect; run %s reclaimed %d of an estimated %d bytes: %s",
				len(ineffective), last.ID, last.Reclaimed(), last.EstimatedReclaimBytes(), last.Reason)
		}
	}
	return ""
}

// CountRecoveries returns how many NOSPACE alarms a policy's runs have disarmed since the given time.
func (l Ledger) CountRecoveries(cluster, policy string, after time.Time) (count int) {
	for _, r := range l.Runs {
		samePolicy := r.Cluster == cluster && r.Policy == policy
		disarmed := r.LastSuccessfulStep(StepDisarm) != nil
		if samePolicy && disarmed && r.FinishedAt.After(after) {
			count++
		}
	}
	return count
}

// Snapshots returns the successful steps that wrote regular (non-rescue) snapshots of the cluster, oldest first. It
// omits snapshots that a later step deleted.
func (l Ledger) Snapshots(cluster string) (snapshots []*Step) {
	var removed []string
	for s := range l.steps(cluster) {
		removed = append(removed, s.Removed...)

		wroteFile := s.Action == StepSnapshot && s.Succeeded() && s.File != ""
		if wroteFile && !slices.Contains(removed, s.File) {
			snapshots = append(snapshots, s)
		}
	}

	slices.Reverse(snapshots)
	return snapshots
}

// steps yields the steps that were started on the cluster, newest first. It skips rescues.
func (l Ledger) steps(cluster string) iter.Seq[*Step] {
	return func(yield func(*Step) bool) {
		for _, r := range l.Runs {
			if r.Cluster != cluster || r.IsRescue() {
				continue
			}

			for _, s := range slices.Backward(r.Steps) {
				if !s.StartedAt.IsZero() && !yield(s) {
					return
				}
			}
		}
	}
}
