// SPDX-License-Identifier: Apache-2.0

package action

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

func planCompact(c *remediate.RunContext) *remediate.Plan {
	plan := &remediate.Plan{Summary: fmt.Sprintf("the newest revision is %d", c.Observation.Revision())}
	plan.Add(compactPhase(c.Policy.Compact.Keep))
	return plan
}

// compactPhase returns a phase that removes history older than keep, or all history if keep is 0.
func compactPhase(keep time.Duration) remediate.Phase {
	phase := remediate.Phase{Action: remediate.StepCompact, Keep: keep}
	phase.Description = "remove the history before the newest revision"
	if keep > 0 {
		phase.Description = fmt.Sprintf("remove the history that is older than %s", keep)
	}
	return phase
}

// compactSteps returns the step that compacts the cluster, or no step if there is nothing to compact yet.
func compactSteps(ctx context.Context, c *remediate.RunContext, phase remediate.Phase) ([]*remediate.Step, error) {
	// During a NOSPACE alarm, it is not an error if no revision is old enough yet, because a later phase waits
	// for the revisions to age.
	revision, err := compactionLimit(c, phase)
	if err != nil && !c.Outage {
		return nil, err
	}

	m, compacted, err := compactedRevision(ctx, c)
	if err != nil {
		return nil, err
	}
	if revision <= compacted {
		c.Run.Reason = fmt.Sprintf("nothing to compact: no revision after %d is known to be older than %s",
			compacted, phase.Keep)
		return nil, nil
	}

	s := remediate.MemberStep(remediate.StepCompact, m, "remove %s before revision %d",
		english.Plural(int(revision-compacted), "revision", ""), revision)
	s.Revision = revision
	s.BeforeBytes = largestInUse(c.Observation)
	return []*remediate.Step{s}, nil
}

// compactionLimit returns the highest revision to which a phase may compact now.
func compactionLimit(c *remediate.RunContext, phase remediate.Phase) (int64, error) {
	if phase.Keep > 0 || !c.Outage {
		return revisionBefore(c, phase.Keep)
	}

	// A recovery that keeps no history compacts to the revision of its last wait step, which watchers have had
	// time to receive. If that revision is ahead of the cluster, the cluster was restored and must not be
	// compacted.
	lastWait := c.Run.LastSuccessfulStep(remediate.StepWait)
	if lastWait == nil || lastWait.Revision > c.Observation.Revision() {
		return 0, nil
	}
	return lastWait.Revision, nil
}

// revisionBefore returns the highest revision that is known to be older than age. It returns a refusal if
// revisions have not been recorded for long enough or if the cluster has been restored.
func revisionBefore(c *remediate.RunContext, age time.Duration) (int64, error) {
	revision, ok := c.History.RevisionAt(c.Now().Add(-age))
	if !ok {
		var recorded time.Duration
		if firstAt, _, sampled := c.History.FirstSample(); sampled {
			recorded = max(c.Now().Sub(firstAt), 0)
		}

		retryAfter := max(age-recorded, 0) + time.Second
		return 0, refuse(refusedKeep, retryAfter,
			"revisions have been recorded for %s, but %s are needed to determine their age; "+
				"wait, or lower --keep (for compaction) or --older-than (for events)",
			display.Duration(recorded), age)
	}

	if newest := c.Observation.Revision(); revision > newest {
		return 0, refuse(refusedKeep, shortRetryDelay,
			"the revision decreased from %d to %d; the cluster may have been restored", revision, newest)
	}
	return revision, nil
}

// compactedRevision returns the lowest revision that can still be read, along with the member that reported
// it. The revision is 1 if the cluster has never been compacted.
func compactedRevision(ctx context.Context, c *remediate.RunContext) (etcd.MemberState, int64, error) {
	m, err := memberForReads(c)
	if err != nil {
		return m, 0, err
	}

	revision, err := c.Client.Compacted(ctx, m)
	return m, max(revision, 1), err
}

// compact sends the same compaction request to each healthy voter. A voter responds once it has finished
// compacting.
func (a *action) compact(ctx context.Context, c *remediate.RunContext, phase remediate.Phase, s *remediate.Step) error {
	// A compaction slows down every member, so mark all members as under maintenance until it finishes.
	for _, m := range c.Observation.Members {
		defer c.History.BeginMaintenance(m.ID)()
	}

	// Send the request to each voter twice. An etcd 3.6 member may report the freed pages only after its
	// next commit. A full cluster accepts no writes, so the second request is needed to cause that commit.
	voters := c.Observation.HealthyVoters()
	for _, m := range slices.Concat(voters, voters) {
		if !isStillOld(c, phase, s.Revision) {
			return fmt.Errorf("the cluster has changed since the step began, so the age of revision %d is unknown",
				s.Revision)
		}
		if err := awaitCompaction(ctx, c, s, m); err != nil {
			return err
		}
		a.compactedRevisionByMember[m.ID] = s.Revision
	}

	c.Observe(context.WithoutCancel(ctx))
	s.AfterBytes = largestInUse(c.Observation)
	return nil
}

// isStillOld reports whether a revision is still old enough to be compacted. The answer can change if the
// cluster is restored, because the same revision number then refers to new data. Unlike revisionBefore,
// isStillOld tolerates samples that are newer than c.Observation, which are normal during a long-running step.
func isStillOld(c *remediate.RunContext, phase remediate.Phase, revision int64) bool {
	if c.Outage && phase.Keep == 0 {
		return revision <= c.Observation.Revision()
	}

	oldRevision, known := c.History.RevisionAt(c.Now().Add(-phase.Keep))
	return known && revision <= min(oldRevision, c.Observation.Revision())
}

// finishCompactionStep returns a step that waits for a member to finish a compaction. The step removes no
// history, because the cluster has already been compacted to that revision.
func finishCompactionStep(m etcd.MemberState, compacted int64) *remediate.Step {
	s := remediate.MemberStep(remediate.StepWait, m, "wait until %s has finished the compaction to revision %d",
		m.DisplayName(), compacted)
	s.BeforeBytes = 0
	s.Revision = compacted
	return s
}

// finishCompaction applies a step returned by finishCompactionStep.
func (a *action) finishCompaction(ctx context.Context, c *remediate.RunContext, s *remediate.Step) error {
	m, _ := remediate.Target(c.Observation, s)

	// The second request makes etcd 3.6 report the freed pages; see action.compact.
	for range 2 {
		if err := awaitCompaction(ctx, c, s, m); err != nil {
			return err
		}
	}

	a.compactedRevisionByMember[m.ID] = s.Revision
	return nil
}

// awaitCompaction waits until a member has finished compacting to the step's revision. A compaction can take
// minutes, so a request that times out is repeated as long as the member is responding and has not restarted.
func awaitCompaction(ctx context.Context, c *remediate.RunContext, s *remediate.Step, m etcd.MemberState) error {
	for {
		err := c.Client.Compact(ctx, m.URL, m.ID, s.Revision)
		if !errors.Is(err, context.DeadlineExceeded) {
			return err
		}

		c.Observe(ctx)
		current, _ := c.Observation.Member(m.ID)
		restarted := current.Process.StartTime.Sub(m.Process.StartTime) > time.Second // start times are imprecise
		if !current.Up() || restarted {
			return fmt.Errorf("%s stopped responding or restarted during the compaction: %w", m.DisplayName(), err)
		}

		c.ReportProgress("%s is still compacting after %s", m.DisplayName(), display.Duration(c.Now().Sub(s.StartedAt)))
		if err := c.CheckStillAllowed(ctx, s); err != nil {
			return err
		}
	}
}

// largestInUse returns the largest in-use database size among the voters, in bytes.
func largestInUse(o *etcd.Observation) (largest int64) {
	for _, m := range o.Voters() {
		largest = max(largest, m.Status.DBInUse)
	}
	return largest
}
