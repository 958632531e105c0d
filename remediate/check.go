// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"context"
	"errors"
	"slices"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
)

// appliesTo reports whether the guard applies to a step.
func (g Guard) appliesTo(c *RunContext, s *Step) bool {
	if g.MaintenanceOnly && c.Outage {
		return false
	}
	return slices.Contains(g.Steps, s.Action)
}

// verdict evaluates the guard for a step.
func (g Guard) verdict(ctx context.Context, c *RunContext, s *Step) Verdict {
	err := g.Check(ctx, c, s)
	if err == nil {
		return Verdict{Guard: g.Name, Verdict: VerdictAllow}
	}
	if _, ok := errors.AsType[Warning](err); ok {
		return Verdict{Guard: g.Name, Verdict: VerdictAllow, Reason: display.Printable(err.Error())}
	}
	if b, ok := AsBlocked(err); ok {
		return Verdict{Guard: g.Name, Verdict: VerdictRefuse, Reason: display.Printable(b.Reason), RetryAfter: b.RetryAfter}
	}
	return Verdict{Guard: g.Name, Verdict: VerdictError, Reason: display.Printable(err.Error())}
}

// IsPersistentRefusal reports whether the verdict is a refusal that is not expected to clear on its own.
func (v Verdict) IsPersistentRefusal() bool { return v.Verdict != VerdictAllow && v.RetryAfter == 0 }

// worseThan reports whether v is more severe than other. The order, from most to least severe, is a persistent
// refusal, a temporary refusal (the longer, the worse), a warning, and no objection.
func (v Verdict) worseThan(other Verdict) bool {
	switch {
	case v.IsPersistentRefusal() || other.IsPersistentRefusal():
		return !other.IsPersistentRefusal()
	case v.RetryAfter != other.RetryAfter:
		return v.RetryAfter > other.RetryAfter
	default:
		return v.Reason != "" && other.Reason == ""
	}
}

// Check returns each guard's worst verdict for the steps. A guard allows any step that it does not apply to.
func Check(ctx context.Context, c *RunContext, guards []Guard, steps ...*Step) []Verdict {
	verdicts := make([]Verdict, len(guards))
	for i, g := range guards {
		verdicts[i] = Verdict{Guard: g.Name, Verdict: VerdictAllow}
		for _, s := range steps {
			if !g.appliesTo(c, s) || verdicts[i].IsPersistentRefusal() {
				continue
			}
			if v := g.verdict(ctx, c, s); v.worseThan(verdicts[i]) {
				verdicts[i] = v
			}
		}
	}
	return verdicts
}

// worstRefusal returns the longest-lasting refusal as a *Blocked, or nil if no guard refuses.
func worstRefusal(verdicts []Verdict) error {
	worst := Verdict{Verdict: VerdictAllow}
	for _, v := range verdicts {
		if v.worseThan(worst) {
			worst = v
		}
	}

	if worst.Verdict == VerdictAllow {
		return nil
	}
	return &Blocked{Guard: worst.Guard, Reason: worst.Reason, RetryAfter: worst.RetryAfter}
}

// isPersistentError reports whether err is an error other than a temporary refusal.
func isPersistentError(err error) bool {
	if b, ok := AsBlocked(err); ok {
		return b.RetryAfter == 0
	}
	return err != nil
}

// Preflight evaluates the guards for the kinds of steps that c.Policy can take, whether or not the cluster
// needs them now. Its purpose is to reveal configuration problems before an outage.
func Preflight(ctx context.Context, c RunContext, guards []Guard) []Verdict {
	// Evaluate the guards as they would be when the policy acts. A policy that sets min_quota_used acts before
	// the NOSPACE alarm is raised, which counts as maintenance rather than as an outage.
	actsBeforeAlarm := c.Policy.Explicit.MinQuotaUsed && !c.Observation.NoSpace()
	actsOnAlarm := c.Policy.CanClearNoSpace() && !actsBeforeAlarm
	c.Outage = actsOnAlarm || c.IsRescueOnly() || c.NeedsRescue()

	return Check(ctx, &c, guards, preflightSteps(&c)...)
}

// preflightSteps returns example steps of the kinds that possibleStepKinds lists.
func preflightSteps(c *RunContext) []*Step {
	kinds := possibleStepKinds(c)

	var steps []*Step
	for _, kind := range kinds {
		steps = append(steps, &Step{Action: kind, Tentative: true})
	}

	// Also check each member's current size. During a NOSPACE alarm, these steps are tentative because a
	// compaction will change the sizes first.
	if slices.Contains(kinds, StepDefrag) {
		noSpace := c.Observation.NoSpace()
		for _, m := range c.Observation.HealthyVoters() {
			steps = append(steps, &Step{Action: StepDefrag, MemberID: etcd.FormatID(m.ID), Tentative: noSpace})
		}
	}
	return steps
}

// possibleStepKinds returns the kinds of steps that c.Policy can take, other than waits and leadership transfers.
func possibleStepKinds(c *RunContext) []string {
	kinds := []string{c.Policy.Action}
	if c.Policy.Action == config.ActionRecoverSpace {
		kinds = []string{StepCompact, StepDefrag, StepDisarm}
		if c.Policy.PruneEvents != nil {
			kinds = append(kinds, StepPrune)
		}
	}

	needsSnapshot := slices.Contains(kinds, StepPrune) && c.Policy.RequireSnapshot > 0
	if needsSnapshot && c.SnapshotStore() != nil {
		kinds = append(kinds, StepSnapshot)
	}
	return kinds
}
