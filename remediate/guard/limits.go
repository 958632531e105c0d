// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/prometheus/alertmanager/timeinterval"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/remediate"
)

const (
	day = 24 * time.Hour
	// takeoverTime is how long a replica waits for the elected replica to act on a NOSPACE alarm before taking
	// over.
	takeoverTime = 15 * time.Second
)

// checkPaused refuses while an operator has paused the remediator.
func checkPaused(_ context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	if l := c.Ledger; !l.PausedAt.IsZero() {
		return remediate.Refuse("paused by %s since %s; to continue, run etcd_remediator resume (POST /-/resume)",
			cmp.Or(l.PausedBy, "an unknown user"), l.PausedAt.UTC().Format(time.RFC3339))
	}
	return nil
}

// checkState refuses if runs cannot be stored, since every change must be recorded.
func checkState(_ context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	if c.Ledger.StateErr != nil {
		return remediate.Refuse("state cannot be read or written: %v", c.Ledger.StateErr)
	}
	return nil
}

// checkElection allows only the elected replica to start alert-triggered runs. It does not apply to dry runs,
// approved runs, or runs that have already taken a step. etcd grants no leases during a NOSPACE alarm, so any
// replica may act during the alarm if none has been elected or the elected replica is idle.
func (o Options) checkElection(ctx context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	byOperator := c.Run.Manual() || c.Run.Trigger.By != ""
	dryRun := c.Run.Mode == config.ModePlan
	started := len(c.Run.Steps) > 0
	if o.Leader == nil || byOperator || dryRun || started {
		return nil
	}

	leader, isSelf, err := o.Leader(ctx, c)
	electionImpossible := leader == "" && c.Observation.NoSpace()
	switch {
	case err != nil:
		return remediate.RefuseTemporarily(shortRetryDelay, "the elected replica is unknown: %v", err)
	case isSelf, electionImpossible:
		return nil
	case leader == "":
		return remediate.RefuseTemporarily(shortRetryDelay,
			"no replica has been elected; if this persists, check the log and make sure that the etcd user can write under election.prefix")
	}

	// Measure the elected replica's idle time from the alert, the start of the outage, or the last sign of
	// progress, whichever is latest.
	candidates := []time.Time{c.Run.AcceptedAt, c.History.LastWritable(), c.History.LastActivity()}
	idleSince := slices.MaxFunc(candidates, time.Time.Compare)
	if c.Outage && c.Now().Sub(idleSince) >= takeoverTime {
		return remediate.Warn("acting without a lock: the elected replica %s has changed nothing for %s",
			leader, takeoverTime)
	}
	return remediate.RefuseTemporarily(shortRetryDelay, "%s %s", StandbyReason, leader)
}

// StandbyReason is the prefix of the refusal that a standby replica returns when it leaves an alert to the
// elected replica.
const StandbyReason = "this process is not the leader; alerts are handled by"

// checkWindow refuses alert-triggered runs outside the configured time windows. Manual runs are always
// allowed.
func (o Options) checkWindow(_ context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	now := c.Now()
	if len(o.Windows) == 0 || c.Run.Manual() || o.inWindow(now) {
		return nil
	}

	// Find the next window by trying each minute. Eight days are enough for any weekly schedule.
	const lookahead = 8 * day
	nextMinute := now.Truncate(time.Minute).Add(time.Minute)
	for next := nextMinute; next.Sub(now) < lookahead; next = next.Add(time.Minute) {
		if o.inWindow(next) {
			return remediate.RefuseTemporarily(next.Sub(now), "outside the time windows; the next one opens at %s",
				next.UTC().Format(time.RFC3339))
		}
	}
	return remediate.Refuse("outside the time windows; none opens within %d days", lookahead/day)
}

// inWindow reports whether t is in a time window. As in Alertmanager, a window without a location is in UTC.
func (o Options) inWindow(t time.Time) bool {
	return slices.ContainsFunc(o.Windows, func(w timeinterval.TimeInterval) bool { return w.ContainsTime(t.UTC()) })
}

// checkBreaker refuses after consecutive runs that had almost no effect.
func checkBreaker(_ context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	if why := c.Ledger.BreakerOpenReason(c.ClusterName, c.Policy.BudgetKey()); why != "" {
		return remediate.Refuse("the circuit breaker is open: %s; find the cause, then run etcd_remediator resume (POST /-/resume)",
			why)
	}
	return nil
}

// checkCooldown refuses until the policy's cooldown has passed since the last run that changed the cluster. A
// manual run may ignore the cooldown.
func checkCooldown(_ context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	runs := c.Ledger.RunTimes(c.ClusterName, c.Policy.BudgetKey(), time.Time{})
	if len(runs) == 0 || ignoresCooldown(c.Run) {
		return nil
	}

	last := runs[len(runs)-1]
	if left := last.Add(c.Policy.Cooldown).Sub(c.Now()); left > 0 {
		return remediate.RefuseTemporarily(left,
			"the last run finished at %s, and the cooldown of %s has %s left; "+
				"to act sooner, start a manual run with --ignore-cooldown",
			last.UTC().Format(time.RFC3339), c.Policy.Cooldown, round(left))
	}
	return nil
}

func ignoresCooldown(r *remediate.Run) bool {
	return r.IgnoreCooldown && r.Manual()
}

// checkBudget refuses if a policy has reached max_runs_per_day in the last 24 hours. If earlier runs are
// unknown, for example after a takeover, only one run is allowed until the first cooldown has passed.
func checkBudget(_ context.Context, c *remediate.RunContext, _ *remediate.Step) error {
	limit := c.Policy.MaxRunsPerDay
	if limit <= 0 {
		return remediate.Refuse("no runs are allowed because max_runs_per_day is %d", limit)
	}

	now := c.Now()
	runs := c.Ledger.RunTimes(c.ClusterName, c.Policy.BudgetKey(), now.Add(-day))

	earlierRunsUnknown := now.Sub(c.Ledger.Since) < day
	if earlierRunsUnknown && len(runs) > 0 && !ignoresCooldown(c.Run) {
		if left := c.Ledger.Since.Add(c.Policy.Cooldown).Sub(now); left > 0 {
			return remediate.RefuseTemporarily(left,
				"earlier runs are unknown, so only one run is allowed until the first cooldown of %s has passed; "+
					"to act sooner, start a manual run with --ignore-cooldown",
				c.Policy.Cooldown)
		}
	}

	if len(runs) >= limit {
		// runs is sorted oldest first, so the count drops below the limit once blockingRun is a day old.
		blockingRun := runs[len(runs)-limit]
		left := blockingRun.Add(day).Sub(now)
		return remediate.RefuseTemporarily(left,
			"%d of %d runs have been used in the last 24 hours (max_runs_per_day, --max-runs-per-day); the next run is allowed in %s",
			len(runs), limit, round(left))
	}
	return nil
}
