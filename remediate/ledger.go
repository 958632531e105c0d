// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"fmt"
	"slices"
	"time"
)

const poorRuns = 2 // in a row open the circuit breaker

// Ledger is what is known of earlier runs. An account is that of a policy, see Policy.Account.
type Ledger struct {
	Runs     []*Run    // newest first; they must not be modified
	Since    time.Time // since when runs are stored: this replica does not know older ones, nor those of other replicas
	Paused   time.Time // since when no run may start; zero: not paused
	PausedBy string
	Resumed  time.Time // closes the circuit breakers that earlier runs opened
	Fault    error     // why state cannot be read or written: then only dry runs are allowed
}

// applied returns the maintenance runs that changed the cluster and have ended, newest first.
func (l Ledger) applied(cluster, account string) (all []*Run) {
	for _, r := range l.Runs {
		if r.Cluster == cluster && r.Account() == account && r.Ended() && r.Applied() && !r.Outage() {
			all = append(all, r)
		}
	}
	return all
}

// RunTimes returns when the runs that changed the cluster ended, in order, if that was after a time.
func (l Ledger) RunTimes(cluster, account string, after time.Time) (times []time.Time) {
	for _, r := range l.applied(cluster, account) {
		if r.FinishedAt.After(after) {
			times = append(times, r.FinishedAt)
		}
	}
	slices.SortFunc(times, time.Time.Compare)
	return times
}

// Breaker returns why the circuit breaker is open; empty: it is closed. It opens when
// the last two runs had almost no effect.
func (l Ledger) Breaker(cluster, account string) (open string) {
	poor := 0
	for _, r := range l.applied(cluster, account) {
		estimated := r.Estimated()
		if estimated <= 0 {
			continue // it says nothing
		}
		if r.FinishedAt.Before(l.Resumed) || r.Reclaimed() >= estimated/10 {
			break
		}

		if poor++; poor == 1 {
			open = fmt.Sprintf("run %s reclaimed %d of %d bytes: %s", r.ID, r.Reclaimed(), estimated, r.Reason)
		}
		if poor == poorRuns {
			return fmt.Sprintf("the last %d runs had almost no effect; %s", poor, open)
		}
	}
	return ""
}

// Recoveries returns how many NOSPACE alarms the runs of a policy have ended after a time.
func (l Ledger) Recoveries(cluster, policy string, after time.Time) (count int) {
	for _, r := range l.Runs {
		if r.Cluster == cluster && r.Policy == policy && r.FinishedAt.After(after) && r.Last(StepDisarm) != nil {
			count++
		}
	}
	return count
}

// Snapshots returns the steps that wrote regular snapshots of the cluster, oldest first, except those
// whose files were deleted by later steps.
func (l Ledger) Snapshots(cluster string) (all []*Step) {
	var removed []string
	for s := range l.steps(cluster) {
		removed = append(removed, s.Removed...)
		if s.Action == StepSnapshot && s.Done() && s.File != "" && !slices.Contains(removed, s.File) {
			all = append(all, s)
		}
	}
	slices.Reverse(all)
	return all
}

// steps are the steps that were started in the cluster, newest first, except those of rescues.
func (l Ledger) steps(cluster string) func(yield func(*Step) bool) {
	return func(yield func(*Step) bool) {
		for _, r := range l.Runs {
			for _, s := range slices.Backward(r.Steps) {
				if r.Cluster == cluster && !r.Rescues() && !s.StartedAt.IsZero() && !yield(s) {
					return
				}
			}
		}
	}
}
