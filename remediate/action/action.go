// SPDX-License-Identifier: Apache-2.0

// Package action plans the remediator's actions (defrag, compact, prune_events, disarm,
// snapshot, and recover_space) and applies their steps.
//
// Each step is chosen from the newest observation, so a new run continues where an interrupted one
// stopped.
package action

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

// These names identify refusals by actions. They appear in run records and metrics in place of a guard name.
const (
	refusedKeep      = "keep"       // the revisions are too recent to compact, or their age is unknown
	refusedOlderThan = "older_than" // too few events are old enough to clear the alarm
	refusedMaxKeys   = "max_keys"   // clearing the alarm would require deleting more than max_keys events
	refusedValues    = "values"     // the values are encrypted at rest or are not events
)

// shortRetryDelay is the retry delay for refusals that are expected to clear quickly, such as a missing leader.
const shortRetryDelay = 5 * time.Second

// Refusals returns the guard names that actions use for their refusals. It is used to initialize metrics.
func Refusals() []string {
	return []string{remediate.PlanGuardName, refusedKeep, refusedOlderThan, refusedMaxKeys, refusedValues}
}

// action implements remediate.Action for all policies.
type action struct {
	pruner                    pruner
	compactedRevisionByMember map[uint64]int64 // the revision of each member's last finished compaction, by member ID
}

// New returns the Action for a single run. The run's policy determines what it plans.
func New() remediate.Action { return &action{compactedRevisionByMember: map[uint64]int64{}} }

func (a *action) Plan(ctx context.Context, c *remediate.RunContext) (*remediate.Plan, error) {
	switch c.Policy.Action {
	case config.ActionDefrag:
		return planDefrag(c), nil
	case config.ActionCompact:
		return planCompact(c), nil
	case config.ActionPruneEvents:
		return a.pruner.plan(ctx, c)
	case config.ActionDisarm:
		return planDisarm(c), nil
	case config.ActionSnapshot:
		return planSnapshot(ctx, c), nil
	case config.ActionRecoverSpace:
		return planRecoverSpace(ctx, c)
	}
	return nil, fmt.Errorf("unknown action %q", c.Policy.Action)
}

func (a *action) Steps(ctx context.Context, c *remediate.RunContext, phase remediate.Phase) ([]*remediate.Step, error) {
	if a.pruner.startRevision == 0 {
		a.pruner.startRevision = c.Observation.Revision()
	}

	// Defragmentation takes separate steps for each member, and pruning takes one step per batch. All other
	// phases take a single step.
	multiStep := phase.Action == remediate.StepDefrag || phase.Action == remediate.StepPrune
	if !multiStep && c.Run.HasCompletedStep(phase, phase.Action, 0) {
		return nil, nil
	}
	if needed, err := a.isNeeded(ctx, c, phase.If); err != nil || !needed {
		return nil, err
	}

	switch phase.Action {
	case remediate.StepWait:
		return waitSteps(ctx, c, phase)
	case remediate.StepCompact:
		return compactSteps(ctx, c, phase)
	case remediate.StepDefrag:
		return a.defragSteps(ctx, c, phase)
	case remediate.StepSnapshot:
		return snapshotSteps(ctx, c)
	case remediate.StepPrune:
		return a.pruner.steps(ctx, c, phase)
	case remediate.StepDisarm:
		if err := a.explainIfStillFull(ctx, c); err != nil {
			return nil, err
		}
		return disarmSteps(c)
	}
	return nil, fmt.Errorf("unknown phase %q", phase.Action)
}

func (a *action) Apply(ctx context.Context, c *remediate.RunContext, phase remediate.Phase, s *remediate.Step) error {
	switch s.Action {
	case remediate.StepWait:
		// A defrag phase waits for a member to finish compacting. A wait phase waits for revisions to age.
		if phase.Action == remediate.StepDefrag {
			return a.finishCompaction(ctx, c, s)
		}
		return wait(ctx, c, phase, s)
	case remediate.StepCompact:
		return a.compact(ctx, c, phase, s)
	case remediate.StepMoveLeader:
		return moveLeader(ctx, c, s)
	case remediate.StepDefrag:
		return defragment(ctx, c, s)
	case remediate.StepSnapshot:
		return snapshot(ctx, c, s)
	case remediate.StepPrune:
		return a.pruner.apply(ctx, c, s)
	case remediate.StepDisarm:
		return disarm(ctx, c, s)
	}
	return fmt.Errorf("unknown step %q", s.Action)
}

// refuse returns a refusal with the given guard name. retryAfter is how long to wait before trying again, or 0
// if the refusal is not expected to clear on its own.
func refuse(guard string, retryAfter time.Duration, format string, args ...any) error {
	return &remediate.Blocked{Guard: guard, Reason: fmt.Sprintf(format, args...), RetryAfter: retryAfter}
}

// memberForReads returns the member to use for requests that any voter can serve.
func memberForReads(c *remediate.RunContext) (etcd.MemberState, error) {
	m, ok := c.Observation.MemberForReads()
	if !ok {
		return m, refuse(remediate.PlanGuardName, shortRetryDelay, "no voter can serve a linearizable read")
	}
	return m, nil
}

// describeSizes returns a description of the quota and each database's measured size.
func describeSizes(o *etcd.Observation) string {
	var sizes []string
	for _, m := range o.ReachableMembers() {
		sizes = append(sizes, fmt.Sprintf("%s has %s (%s in use)",
			m.DisplayName(), display.Size(m.Status.DBSize), display.Size(m.Status.DBInUse)))
	}
	slices.Sort(sizes)

	quota := "unknown"
	if o.LowestQuota() > 0 {
		quota = display.Size(o.LowestQuota())
	}
	return strings.Join(sizes, ", ") + "; the quota is " + quota
}

// observeUntil observes the cluster until condition is true, or returns false if the timeout expires first. It
// keeps going even if ctx is canceled because the caller must learn the step's result.
func observeUntil(ctx context.Context, c *remediate.RunContext, timeout time.Duration, condition func() bool) bool {
	const pollInterval = 250 * time.Millisecond

	deadline := time.Now().Add(timeout)
	for time.Now().Before(deadline) {
		c.Observe(context.WithoutCancel(ctx))
		if condition() {
			return true
		}
		time.Sleep(pollInterval)
	}
	return false
}
