// SPDX-License-Identifier: Apache-2.0

package action

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

// fragmentedThreshold is the fraction of a database that must be reclaimable to satisfy remediate.IfFragmented.
const fragmentedThreshold = 0.05

func planDefrag(c *remediate.RunContext) *remediate.Plan {
	var members []etcd.MemberState
	var skipped []string
	for _, m := range c.Observation.Voters() {
		if reason := defragSkipReason(m, c.Policy.Defrag); reason != "" {
			skipped = append(skipped, m.DisplayName()+": "+reason)
		} else {
			members = append(members, m)
		}
	}

	plan := &remediate.Plan{Summary: cmp.Or(strings.Join(skipped, "; "), describeSizes(c.Observation))}
	if len(members) > 0 {
		plan.Add(defragPhase(c, members))
	}
	return plan
}

// defragSkipReason explains why a member does not need to be defragmented. It returns an empty string if the
// member does need it, or if the member is down and its size is therefore unknown.
func defragSkipReason(m etcd.MemberState, limits config.Defrag) string {
	switch {
	case !m.Up():
		return ""
	case m.ReclaimableBytes() == 0 || m.ReclaimableBytes() < int64(limits.MinReclaimable):
		return fmt.Sprintf("%s, not more than min_reclaimable %s (--min-reclaimable)",
			describeReclaimable(m), limits.MinReclaimable)
	case m.Fragmentation() < limits.MinFragmentation:
		return fmt.Sprintf("%s, less than min_fragmentation %g (--min-fragmentation)",
			describeReclaimable(m), limits.MinFragmentation)
	}
	return ""
}

func describeReclaimable(m etcd.MemberState) string {
	if !m.Up() {
		return "the size of its database is unknown"
	}
	return fmt.Sprintf("%s of %s reclaimable", display.Size(m.ReclaimableBytes()), display.Size(m.Status.DBSize))
}

// defragPhase returns a phase that defragments the members. The move_leader setting applies even during a
// NOSPACE alarm because a leader that is being defragmented stops renewing leases but still lets them expire.
func defragPhase(c *remediate.RunContext, members []etcd.MemberState) remediate.Phase {
	phase := remediate.Phase{Action: remediate.StepDefrag}
	phase.MoveLeader = c.Policy.Defrag.MoveLeader && len(c.Observation.Voters()) > 1

	var names []string
	for _, m := range leaderLast(members) {
		phase.Members = append(phase.Members, etcd.FormatID(m.ID))
		names = append(names, m.DisplayName())
	}

	phase.Description = "defragment " + english.WordSeries(names, "and")
	if len(members) > 1 {
		phase.Description += ", one at a time, the leader last"
	}
	if phase.MoveLeader {
		phase.Description += "; a leader transfers leadership before its turn"
	}
	return phase
}

// leaderLast moves the leader to the end. The other members stay sorted by ID so that two remediators choose
// the same member.
func leaderLast(members []etcd.MemberState) []etcd.MemberState {
	i := slices.IndexFunc(members, isLeader)
	if i < 0 {
		return members
	}
	return slices.Concat(members[:i], members[i+1:], members[i:i+1])
}

func isLeader(m etcd.MemberState) bool { return m.Status.Leader == m.ID }

// defragSteps returns the remaining steps of a defrag phase.
func (a *action) defragSteps(
	ctx context.Context,
	c *remediate.RunContext,
	phase remediate.Phase,
) (steps []*remediate.Step, err error) {
	var compacted int64
	if c.Outage {
		if _, compacted, err = compactedRevision(ctx, c); err != nil {
			return nil, err
		}
	}

	// If a member is still full after being defragmented and deleting events would help, postpone
	// defragmenting the other members until the events have been deleted.
	defragWasNotEnough := c.Outage && phase.If == remediate.IfFull && stillFullSize(c, compacted) > 0
	if defragWasNotEnough {
		if helps, err := a.pruner.canFreeEnoughSpace(ctx, c); err != nil || helps {
			return nil, err
		}
	}

	for _, m := range leaderLast(c.Observation.Voters()) {
		if !needsDefrag(c, phase, m, compacted) {
			continue
		}

		memberSteps, err := a.memberDefragSteps(c, phase, m, compacted)
		if err != nil {
			return nil, err
		}
		steps = append(steps, memberSteps...)
	}
	return steps, nil
}

// memberDefragSteps returns the steps that defragment one member. The defragmentation may be preceded by a
// wait for the member's compaction and by a leadership transfer.
func (a *action) memberDefragSteps(
	c *remediate.RunContext,
	phase remediate.Phase,
	m etcd.MemberState,
	compacted int64,
) ([]*remediate.Step, error) {
	var steps []*remediate.Step

	// Make sure that the member has finished compacting. Another client may have started the compaction, or
	// the member may have been down when this run compacted the cluster.
	everCompacted := compacted > 1 // see compactedRevision
	if everCompacted && a.compactedRevisionByMember[m.ID] != compacted {
		steps = append(steps, finishCompactionStep(m, compacted))
	}

	// If leadership cannot be transferred during an outage, defragment the leader anyway.
	if phase.MoveLeader && isLeader(m) {
		move, err := moveLeaderStep(c, phase, m)
		if err == nil {
			steps = append(steps, move)
		} else if !c.Outage {
			return nil, err
		}
	}

	defrag := remediate.MemberStep(remediate.StepDefrag, m, "%s", describeReclaimable(m))
	defrag.EstimatedReclaimBytes = m.ReclaimableBytes()
	defrag.Revision = compacted
	return append(steps, defrag), nil
}

// needsDefrag reports whether the phase still has to defragment a member.
func needsDefrag(c *remediate.RunContext, phase remediate.Phase, m etcd.MemberState, compacted int64) bool {
	planned := slices.Contains(phase.Members, etcd.FormatID(m.ID))
	if !planned || c.Run.HasCompletedStep(phase, remediate.StepDefrag, m.ID) {
		return false
	}

	// The defrag action applies the policy's thresholds.
	if phase.If == remediate.Always {
		return defragSkipReason(m, c.Policy.Defrag) == ""
	}

	// The recover_space action defragments only databases that are known to be full.
	if !m.Up() || !isFull(c, m.Status.DBSize) {
		return false
	}
	if phase.If == remediate.IfFragmented && m.Fragmentation() < fragmentedThreshold {
		return false
	}
	if !c.Outage {
		return true
	}

	// During a NOSPACE alarm, skip a member that would gain nothing or whose last defragmentation is still up
	// to date; see lastDefrag.
	return !defragGainsNothing(c, m, compacted) && lastDefrag(c, m, compacted) == nil
}

// defragGainsNothing reports whether defragmenting m would free no useful space. All members hold the same
// data, so if one member was still full after being defragmented, m is expected to end up the same size.
func defragGainsNothing(c *remediate.RunContext, m etcd.MemberState, compacted int64) bool {
	quota := c.Observation.LowestQuota()
	expectedSize := stillFullSize(c, compacted)
	if quota == 0 || expectedSize == 0 {
		return false
	}

	// After a manual run, the operator may choose to disarm the alarm with the databases just under the quota,
	// so even a small gain is useful.
	alreadyMinimal := !c.Run.Manual() && similarSize(m.Status.DBSize, expectedSize)
	return expectedSize >= quota || alreadyMinimal
}

// similarSize reports whether size is within 5% of other. The tolerance is needed because every commit,
// even a delete, allocates some pages.
func similarSize(size, other int64) bool { return max(size-other, other-size) <= other/20 }

// lastDefrag returns the member's last defragmentation during the current alarm. It returns nil if there is
// none or if it is out of date because the cluster has since been compacted or the database has changed size.
func lastDefrag(c *remediate.RunContext, m etcd.MemberState, compacted int64) *remediate.Step {
	for _, s := range slices.Backward(c.AlarmSteps()) {
		if s.Action != remediate.StepDefrag || s.MemberID != etcd.FormatID(m.ID) || !s.Succeeded() {
			continue
		}

		if s.Revision == compacted && similarSize(m.Status.DBSize, s.AfterBytes) {
			return s
		}
		return nil
	}
	return nil
}

// moveLeaderStep returns a step that transfers leadership to the healthy voter with the lowest read latency.
func moveLeaderStep(c *remediate.RunContext, phase remediate.Phase, leader etcd.MemberState) (*remediate.Step, error) {
	alreadyTransferred := slices.ContainsFunc(c.Run.Steps, func(s *remediate.Step) bool {
		return s.Phase == phase.Index && s.Action == remediate.StepMoveLeader && s.MemberID == etcd.FormatID(leader.ID)
	})
	if alreadyTransferred {
		return nil, refuse(remediate.PlanGuardName, 0, "%s became the leader again after it had transferred leadership",
			leader.DisplayName())
	}

	target, ok := c.Observation.MemberForReads()
	if !ok || target.ID == leader.ID {
		return nil, refuse(remediate.PlanGuardName, shortRetryDelay,
			"no other voter is healthy, so %s cannot transfer leadership",
			leader.DisplayName())
	}

	s := remediate.MemberStep(remediate.StepMoveLeader, leader, "transfer leadership to %s before %s is defragmented",
		target.DisplayName(), leader.DisplayName())
	s.BeforeBytes = 0
	s.Detail = target.ID
	return s, nil
}

// moveLeader transfers leadership and waits until another member is the leader.
func moveLeader(ctx context.Context, c *remediate.RunContext, s *remediate.Step) error {
	leader, _ := remediate.Target(c.Observation, s)
	target := s.Detail.(uint64)

	defer c.History.BeginMaintenance(leader.ID)()
	c.History.ExpectLeader(target)
	if err := c.Client.MoveLeader(context.WithoutCancel(ctx), leader.URL, leader.ID, target); err != nil {
		return err
	}

	const timeout = 10 * time.Second
	moved := observeUntil(ctx, c, timeout, func() bool {
		current, ok := c.Observation.Leader()
		return ok && current.ID != leader.ID
	})
	if !moved {
		return fmt.Errorf("%s did not transfer leadership to %s within %s", s.Member, etcd.FormatID(target), timeout)
	}
	return nil
}

// defragment defragments a member, waits until it is healthy again, and checks the result.
func defragment(ctx context.Context, c *remediate.RunContext, s *remediate.Step) error {
	m, _ := remediate.Target(c.Observation, s)
	defer c.History.BeginMaintenance(m.ID)()

	if err := requestDefrag(ctx, c, m); err != nil {
		return err
	}

	// Another client may have queued a second defragmentation of this member, so allow as much time again as
	// ours took, plus a margin.
	recoveryTime := 30*time.Second + c.Now().Sub(s.StartedAt)
	healthy := observeUntil(ctx, c, recoveryTime, func() bool {
		m, _ = remediate.Target(c.Observation, s)
		return m.Healthy().Status == etcd.True
	})
	if !healthy {
		return fmt.Errorf("%s is unhealthy %s after its defragmentation: %s",
			s.Member, display.Duration(recoveryTime), m.Healthy().Reason)
	}

	s.AfterBytes = m.Status.DBSize

	// A small gain alone is not a failure, because new writes may have used the free pages.
	barelyShrank := s.BeforeBytes-s.AfterBytes < s.EstimatedReclaimBytes/10
	stillFragmented := m.ReclaimableBytes() >= s.EstimatedReclaimBytes/2
	hadNoEffect := barelyShrank && stillFragmented
	if hadNoEffect && c.Policy.Action == config.ActionDefrag {
		return fmt.Errorf("the defragmentation of %s had no effect: still %s", s.Member, describeReclaimable(m))
	}
	return nil
}

// requestDefrag sends the Defragment request and waits for the response. It keeps waiting even if ctx is
// canceled, since canceling the request would not stop the defragmentation.
func requestDefrag(ctx context.Context, c *remediate.RunContext, m etcd.MemberState) error {
	// Allow 3 minutes plus 30 seconds per GB. In tests, 2 GB took 13 seconds on an ordinary disk, but 100 MB
	// took more than a minute on a very busy disk.
	const timePerByte = 30 * time.Second / 1e9
	timeout := 3*time.Minute + time.Duration(m.Status.DBSize)*timePerByte
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()

	err := c.Client.Defragment(ctx, m.URL, m.ID)
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		return fmt.Errorf("%s has not finished its defragmentation within %s and may still be working on it: %w",
			m.DisplayName(), timeout, err)
	}

	c.Run.StepRejected = !etcd.IsTransient(err)

	// After an error, etcd fails to remove its temporary database: it closes the database first, and bbolt
	// does not report the path of a closed database.
	return fmt.Errorf("%w; %s may have left a member/snap/db.tmp.* file in its data directory", err, m.DisplayName())
}
