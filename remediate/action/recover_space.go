// SPDX-License-Identifier: Apache-2.0

package action

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
	"github.com/etcdops/etcdops/remediate"
)

// planRecoverSpace returns a plan to clear the NOSPACE alarm or, if there is no alarm yet, to prevent it.
func planRecoverSpace(ctx context.Context, c *remediate.RunContext) (*remediate.Plan, error) {
	if c.Outage {
		return planRecovery(ctx, c)
	}
	return planPrevention(ctx, c)
}

// planRecovery returns a plan to clear the NOSPACE alarm, following docs/runbooks/EtcdAlarmNoSpace.md.
func planRecovery(ctx context.Context, c *remediate.RunContext) (*remediate.Plan, error) {
	plan := &remediate.Plan{Summary: "the NOSPACE alarm is active: " + describeSizes(c.Observation)}
	if !isAnyFull(c) {
		plan.Add(disarmPhase())
		return plan, nil
	}

	// If the policy keeps history, the run has to wait for recent revisions to age. Freeing the space taken up
	// by older revisions may be enough, so try that before waiting.
	var keep time.Duration
	if c.Policy.Explicit.Keep {
		keep = c.Policy.Compact.Keep
	}
	if keep > 0 {
		plan.Add(when(remediate.IfFull, compactPhase(keep))...)
		plan.Add(when(remediate.IfFragmented, defragPhase(c, c.Observation.Voters()))...)
	}

	plan.Add(when(remediate.IfFull, reclaimPhases(c, keep)...)...)
	if err := addPruning(ctx, c, plan, keep); err != nil {
		return nil, err
	}
	plan.Add(disarmPhase())
	return plan, nil
}

// planPrevention returns a plan to free space before the NOSPACE alarm is raised. Since there is no outage
// yet, the run is guarded and paced like routine maintenance.
func planPrevention(ctx context.Context, c *remediate.RunContext) (*remediate.Plan, error) {
	plan := &remediate.Plan{
		Summary: fmt.Sprintf("there is no NOSPACE alarm: %s, and a database counts as full at %.0f%% of the quota (min_quota_used)",
			describeSizes(c.Observation), 100*c.Policy.MinQuotaUsed),
	}
	if !isAnyFull(c) {
		return plan, nil
	}

	// A compaction has to wait until the ages of revisions are known. If they are not known yet and
	// defragmenting alone is enough, skip the compaction.
	_, agesKnown := c.History.RevisionAt(c.Now().Add(-c.Policy.Compact.Keep))
	defragIsEnough := !isFull(c, largestInUse(c.Observation))
	if !agesKnown && defragIsEnough {
		plan.Add(when(remediate.IfFull, defragPhase(c, c.Observation.Voters()))...)
		return plan, nil
	}

	plan.Add(compactPhase(c.Policy.Compact.Keep))
	plan.Add(when(remediate.IfFragmented, defragPhase(c, c.Observation.Voters()))...)
	return plan, addPruning(ctx, c, plan, c.Policy.Compact.Keep)
}

// addPruning adds the phases that delete events as a last resort, provided that the policy allows pruning and
// there are events to delete.
func addPruning(ctx context.Context, c *remediate.RunContext, plan *remediate.Plan, keep time.Duration) error {
	if c.Policy.PruneEvents == nil {
		return nil
	}

	prune, whyNot, err := prunePhase(ctx, c)
	if err != nil {
		return err
	}
	if whyNot != "" {
		plan.Summary += "; " + whyNot
		return nil
	}

	plan.Add(when(remediate.IfEventsHelp, withSnapshot(c, prune)...)...)
	plan.Add(when(remediate.IfPruned, reclaimPhases(c, keep)...)...)
	return nil
}

// reclaimPhases returns the phases that free the space held by overwritten and deleted keys.
func reclaimPhases(c *remediate.RunContext, keep time.Duration) []remediate.Phase {
	return []remediate.Phase{waitPhase(keep), compactPhase(keep), defragPhase(c, c.Observation.Voters())}
}

// when sets a condition on each phase and prefixes the phase's description with it.
func when(condition remediate.Condition, phases ...remediate.Phase) []remediate.Phase {
	descriptions := map[remediate.Condition]string{
		remediate.IfFull:       "if still full",
		remediate.IfFragmented: "if still full and fragmented",
		remediate.IfEventsHelp: "if still full and deleting events helps",
		remediate.IfPruned:     "if events were deleted",
	}

	for i := range phases {
		phases[i].If = condition
		phases[i].Description = descriptions[condition] + ": " + phases[i].Description
	}
	return phases
}

// isNeeded evaluates a phase's condition. It treats IfFragmented like IfFull because needsDefrag checks each
// member's fragmentation later.
func (a *action) isNeeded(ctx context.Context, c *remediate.RunContext, condition remediate.Condition) (bool, error) {
	if condition == remediate.Always {
		return true, nil
	}

	// All other conditions require a full database, so the database sizes must be known.
	allReachable := len(c.Observation.ReachableMembers()) >= len(c.Observation.Members)
	switch {
	case !c.Outage && !allReachable:
		return false, refuse(remediate.PlanGuardName, shortRetryDelay, "not all members are reporting their database size")
	case isAnyDefragmenting(c):
		return false, refuse(remediate.PlanGuardName, shortRetryDelay,
			"a member is being defragmented, so the size of its database is unknown")
	case !isAnyFull(c):
		return false, nil
	case condition == remediate.IfPruned:
		return c.Run.LastSuccessfulStep(remediate.StepPrune) != nil, nil
	case condition == remediate.IfEventsHelp:
		return a.pruner.canFreeEnoughSpace(ctx, c)
	default:
		return true, nil
	}
}

// isFull reports whether a database of the given size counts as full. During a NOSPACE alarm, that means too
// large to disarm the alarm; otherwise, it means at or above min_quota_used. If the quota is unknown, every
// database counts as full during an alarm, and none does otherwise.
func isFull(c *remediate.RunContext, bytes int64) bool {
	quota := float64(c.Observation.LowestQuota())
	if c.Outage {
		return float64(bytes) >= remediate.DisarmThresholdRatio*quota
	}
	return quota > 0 && float64(bytes) >= c.Policy.MinQuotaUsed*quota
}

// isAnyFull reports whether any voter's database is full. During a NOSPACE alarm, a member that is being
// defragmented counts as full because it does not report its size.
func isAnyFull(c *remediate.RunContext) bool {
	return slices.ContainsFunc(c.Observation.Voters(), func(m etcd.MemberState) bool {
		if !m.Up() {
			return c.Outage && m.Defragmenting()
		}
		return isFull(c, m.Status.DBSize)
	})
}

// isAnyDefragmenting reports whether any member is unresponsive because it is being defragmented.
func isAnyDefragmenting(c *remediate.RunContext) bool {
	return slices.ContainsFunc(c.Observation.Members, func(m etcd.MemberState) bool { return !m.Up() && m.Defragmenting() })
}

// stillFullSize returns the size of a database that is still full even though it was defragmented after the
// given compaction, or 0 if there is none. All members hold the same data, so one such database proves that
// compaction and defragmentation are not enough. The in-use size is no proof, because it includes pages that
// are almost empty.
func stillFullSize(c *remediate.RunContext, compacted int64) int64 {
	for _, m := range c.Observation.HealthyVoters() {
		if s := lastDefrag(c, m, compacted); s != nil && isFull(c, s.AfterBytes) {
			return s.AfterBytes
		}
	}
	return 0
}

// explainIfStillFull returns an error if a database is still full after a recovery has defragmented it. The error
// describes what is filling the database and what to do next.
func (a *action) explainIfStillFull(ctx context.Context, c *remediate.RunContext) error {
	quota := c.Observation.LowestQuota()
	if c.Policy.Action != config.ActionRecoverSpace || quota == 0 || !isAnyFull(c) {
		return nil
	}

	m, compacted, err := compactedRevision(ctx, c)
	if err != nil {
		return err
	}
	size := stillFullSize(c, compacted)
	if size == 0 {
		return nil // the quota guard will refuse to disarm and report which member is full
	}

	usage, err := keyspace.LargestGroup(ctx, c.KeyReader(m.URL), size)
	contents := usage.String()
	if err != nil {
		contents = fmt.Sprintf("its contents are unknown (%v)", err)
	}
	problem := fmt.Sprintf("after compaction and defragmentation the database still takes up %d%% of the quota of %s: %s.",
		100*size/quota, describeLowestQuota(c.Observation), contents)

	if refusal := a.pruner.refusal; refusal != nil {
		return refuse(refusal.Guard, 0, "%s %s", problem, refusal.Reason)
	}

	// If nothing was deleted and no history is left, another attempt cannot help until the cluster changes.
	if c.Run.Pruned() == 0 && compacted >= c.Observation.Revision() {
		c.Run.StalledFingerprint = remediate.Fingerprint(c.Observation)
	}

	sentences := []string{problem, describePruning(c, usage), describeNextStep(c, usage)}
	if allBelowQuota(c.Observation) {
		sentences = append(sentences,
			"To allow writes until the remaining space is used up, run `etcd_remediator run disarm` for this cluster.")
	}
	return errors.New(strings.Join(sentences, " "))
}

// allBelowQuota reports whether every reachable member's database is smaller than the lowest quota.
func allBelowQuota(o *etcd.Observation) bool {
	return !slices.ContainsFunc(o.ReachableMembers(), func(m etcd.MemberState) bool { return m.Status.DBSize >= o.LowestQuota() })
}

// describeLowestQuota formats the lowest quota. If the members' quotas differ, it also names the members with
// the lowest quota.
func describeLowestQuota(o *etcd.Observation) string {
	var lowest []string
	for _, m := range o.ReachableMembers() {
		if m.Quota == o.LowestQuota() {
			lowest = append(lowest, m.DisplayName())
		}
	}

	if len(lowest) == len(o.ReachableMembers()) {
		return display.Size(o.LowestQuota())
	}
	return display.Size(o.LowestQuota()) + " on " + english.WordSeries(lowest, "and")
}

// describePruning tells the operator whether an unsuccessful recovery deleted any events.
func describePruning(c *remediate.RunContext, usage keyspace.Usage) string {
	phase, planned := plannedPruning(c)

	// Events may be worth deleting if the largest Kubernetes resource takes up less than 95% of the database.
	// If events are themselves the largest resource, describeNextStep suggests deleting them.
	mayHaveEvents := usage.Resource != "" && usage.Resource != "events" && usage.Share < 0.95

	switch pruned := prunedDuringAlarm(c); {
	case pruned > 0:
		return fmt.Sprintf("Deleting %d events during this alarm was not enough.", pruned)
	case planned:
		return fmt.Sprintf("Deleting the events under %s is not expected to clear the alarm, so none were deleted.",
			phase.Prefix)
	case c.Policy.PruneEvents == nil && mayHaveEvents:
		return "Nothing was deleted. " +
			"`etcd_remediator run recover_space --prune-events` deletes the oldest events if that can clear the alarm."
	default:
		return "Nothing was deleted."
	}
}

// describeNextStep tells the operator how to shrink a database that is full of live keys.
func describeNextStep(c *remediate.RunContext, usage keyspace.Usage) string {
	phase, _ := plannedPruning(c)
	hasUnplannedEvents := usage.Resource == "events" && usage.Prefix != phase.Prefix
	if hasUnplannedEvents {
		return fmt.Sprintf("To delete the oldest events, run `%s`, keeping any other flags that you used.",
			pruneCommand(c.Policy, usage.Prefix))
	}

	advice := fmt.Sprintf(
		"Next, run `%s` and remove what is not needed with `%s`, or raise --quota-backend-bytes on every member.",
		listCommand(usage), deleteCommand(usage))
	if c.Run.Manual() {
		return advice + " Then run `etcd_remediator run recover_space` again with the same flags."
	}
	return advice + " The recovery then continues automatically."
}

// pruneCommand returns the command for a recovery that deletes the events under prefix.
func pruneCommand(policy config.Policy, prefix string) string {
	const command = "etcd_remediator run recover_space --prune-events"

	// The prefix may be omitted if it is the default and the policy has no prune_events settings to override it.
	if policy.PruneEvents == nil && prefix == config.Default[config.PruneEvents]().Prefix {
		return command
	}
	return command + " --events-prefix=" + shellQuote(prefix)
}

// listCommand returns a command that lists the keys or Kubernetes objects that use the most space.
func listCommand(usage keyspace.Usage) string {
	switch {
	case usage.Resource == "":
		return "etcdctl get --keys-only --limit=20 --prefix " + shellQuote(usage.Prefix)
	case usage.Namespace == "":
		return fmt.Sprintf("kubectl get %s --all-namespaces", shellQuote(usage.Resource))
	default:
		return fmt.Sprintf("kubectl get %s --namespace %s", shellQuote(usage.Resource), shellQuote(usage.Namespace))
	}
}

// deleteCommand returns the command, without arguments, that deletes the items that listCommand shows.
func deleteCommand(usage keyspace.Usage) string {
	if usage.Resource == "" {
		return "etcdctl del"
	}
	return "kubectl delete"
}

// plannedPruning returns the planned phase that deletes events, if there is one.
func plannedPruning(c *remediate.RunContext) (remediate.Phase, bool) {
	for _, phase := range c.Run.Plan.Phases {
		if phase.Action == remediate.StepPrune {
			return phase, true
		}
	}
	return remediate.Phase{}, false
}

// plainWord matches text that needs no quoting in a shell.
var plainWord = regexp.MustCompile(`^[\w/][\w./-]*$`)

// shellQuote quotes text, if necessary, for safe use in a command that an operator will paste into a shell.
func shellQuote(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
