// SPDX-License-Identifier: Apache-2.0

// Package action plans the actions of the remediator (defrag, compact, prune_events, disarm,
// snapshot and recover_space) and applies their steps.
//
// Each step is chosen from the newest observation, so a new run continues where an interrupted one
// stopped.
package action

import (
	"cmp"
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

// Names of refusals, next to those of the guards.
const (
	refusedKeep      = "keep"       // the age of revisions is unknown, or too low
	refusedOlderThan = "older_than" // too few events are old enough to end the alarm
	refusedMaxKeys   = "max_keys"   // more events would have to be deleted to end the alarm
	refusedValues    = "values"     // the events are encrypted at rest
)

// retrySoon is when to look again after a refusal that should not last, such as a missing leader.
const retrySoon = 5 * time.Second

// Refusals returns the names under which actions refuse, for metrics that exist from the start.
func Refusals() []string {
	return []string{remediate.RefusedPlan, refusedKeep, refusedOlderThan, refusedMaxKeys, refusedValues}
}

type action struct {
	pruner    pruner
	compacted map[uint64]int64 // by member ID: the last compaction that it is known to have finished
}

// New returns the action for one run. The policy of the run says what it plans.
func New() remediate.Action { return &action{compacted: map[uint64]int64{}} }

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
	a.pruner.startRevision = cmp.Or(a.pruner.startRevision, c.Seen.Revision())

	repeats := phase.Action == remediate.StepDefrag || phase.Action == remediate.StepPrune
	if !repeats && c.Run.Did(phase, phase.Action, 0) {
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

// refuse returns a refusal. after is when it may have ended, 0 if that is unknown.
func refuse(name string, after time.Duration, format string, args ...any) error {
	return &remediate.Blocked{Guard: name, Reason: fmt.Sprintf(format, args...), After: after}
}

// reader returns the member for requests that any voter can answer.
func reader(c *remediate.RunContext) (etcd.MemberState, error) {
	m, ok := c.Seen.Reader()
	if !ok {
		return m, refuse(remediate.RefusedPlan, retrySoon, "no voter can serve a linearizable read")
	}
	return m, nil
}

// describeSizes states the measured sizes of all databases.
func describeSizes(o *etcd.Observation) string {
	var sizes []string
	for _, m := range o.Reachable() {
		sizes = append(sizes, fmt.Sprintf("%s has %s (%s in use)", m.Label(), display.Size(m.Status.DBSize), display.Size(m.Status.DBInUse)))
	}
	slices.Sort(sizes)

	quota := "unknown"
	if o.LowestQuota() > 0 {
		quota = display.Size(o.LowestQuota())
	}
	return strings.Join(sizes, ", ") + "; the quota is " + quota
}

// observeUntil observes the cluster until a condition is true, or returns false after the timeout.
// It does not stop when ctx ends: the result of a step must be known.
func observeUntil(ctx context.Context, c *remediate.RunContext, timeout time.Duration, condition func() bool) bool {
	for start := time.Now(); time.Since(start) < timeout; time.Sleep(250 * time.Millisecond) {
		c.Observe(context.WithoutCancel(ctx))
		if condition() {
			return true
		}
	}
	return false
}
