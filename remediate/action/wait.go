// SPDX-License-Identifier: Apache-2.0

package action

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/timeutil"
	"github.com/etcdops/etcdops/remediate"
)

// Before a compaction to the newest revision, watchers are given time to receive that revision. The longer
// period applies while etcd reports slow watchers.
const (
	watcherGracePeriod     = 5 * time.Second
	slowWatcherGracePeriod = 30 * time.Second
)

// waitPhase returns a phase that waits until the newest revision is as old as keep. If keep is 0, the phase
// waits only for watchers to catch up.
func waitPhase(keep time.Duration) remediate.Phase {
	phase := remediate.Phase{Action: remediate.StepWait, Keep: keep}
	phase.Description = fmt.Sprintf("give watchers %s to catch up (up to %s while etcd reports slow ones)",
		watcherGracePeriod, slowWatcherGracePeriod)
	if keep > 0 {
		phase.Description = fmt.Sprintf("wait until the newest revision is %s old (compact.keep)", keep)
	}
	return phase
}

// waitSteps returns a step that waits for the newest revision to age, or no step if the cluster has already
// been compacted to that revision.
func waitSteps(ctx context.Context, c *remediate.RunContext, phase remediate.Phase) ([]*remediate.Step, error) {
	_, compacted, err := compactedRevision(ctx, c)
	if err != nil {
		return nil, err
	}
	newest := c.Observation.Revision()
	if newest <= compacted {
		return nil, nil
	}

	s := &remediate.Step{Action: remediate.StepWait, Revision: newest}
	switch {
	case phase.Keep == 0:
		s.Reason = fmt.Sprintf("give watchers time to receive revision %d", newest)
	case c.Outage:
		s.Reason = fmt.Sprintf("compact.keep prolongs the outage until revision %d is %s old; "+
			"to skip the wait, run `etcd_remediator run recover_space --keep=0s`",
			newest, phase.Keep)
	default:
		s.Reason = fmt.Sprintf("revision %d may be compacted when it is %s old (compact.keep)", newest, phase.Keep)
	}
	return []*remediate.Step{s}, nil
}

// wait observes the cluster until the step's revision may be compacted or the compaction is no longer needed.
func wait(ctx context.Context, c *remediate.RunContext, phase remediate.Phase, s *remediate.Step) error {
	// Allow an extra 5% plus a minute because the history underestimates the age of revisions by up to 2% and
	// samples them only every few seconds.
	timeout := phase.Keep + phase.Keep/20 + time.Minute
	waitedBefore := c.Run.Waited

	for {
		waited := c.Now().Sub(s.StartedAt)
		c.Run.Waited = waitedBefore + waited

		noLongerFull := len(c.Observation.HealthyVoters()) > 0 && !isAnyFull(c)
		switch {
		case c.AlarmChanged():
			return nil
		case noLongerFull:
			s.Revision = 0 // the wait was cut short, so a later phase must not compact to this revision
			return nil
		case mayCompact(c, phase, s.Revision, waited):
			if phase.Keep == 0 && hasSlowWatchers(c.Observation) {
				s.Warning = fmt.Sprintf("etcd still reported slow watchers after %s; they may have to list their keys again",
					slowWatcherGracePeriod)
			}
			return nil
		case waited > timeout:
			return refuse(refusedKeep, shortRetryDelay,
				"the age of revision %d is still unknown after the wait; the cluster may have been restarted or restored, "+
					"or the clock may have jumped",
				s.Revision)
		}

		reportWaitProgress(c, phase, waited)
		if err := cmp.Or(timeutil.Sleep(ctx, time.Second), c.CheckStillAllowed(ctx, s)); err != nil {
			return err
		}
		c.Observe(ctx)
	}
}

// reportWaitProgress reports the progress of a wait. It stays silent during the short grace period for
// watchers.
func reportWaitProgress(c *remediate.RunContext, phase remediate.Phase, waited time.Duration) {
	switch {
	case phase.Keep > 0:
		c.ReportProgress("waited %s of about %s (compact.keep)", display.Duration(waited), phase.Keep)
	case hasSlowWatchers(c.Observation):
		c.ReportProgress("waited %s of up to %s for slow watchers", display.Duration(waited), slowWatcherGracePeriod)
	}
}

// mayCompact reports whether the wait before compacting to a revision is over.
func mayCompact(c *remediate.RunContext, phase remediate.Phase, revision int64, waited time.Duration) bool {
	if phase.Keep > 0 {
		oldRevision, err := revisionBefore(c, phase.Keep)
		return err == nil && oldRevision >= revision
	}

	if hasSlowWatchers(c.Observation) {
		return waited >= slowWatcherGracePeriod
	}
	return waited >= watcherGracePeriod
}

func hasSlowWatchers(o *etcd.Observation) bool {
	return slices.ContainsFunc(o.Members, func(m etcd.MemberState) bool { return m.Process.SlowWatchers > 0 })
}
