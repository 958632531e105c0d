// SPDX-License-Identifier: Apache-2.0

package action

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/internal/timeutil"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/events"
)

const (
	// pruneTargetRatio is the database size, as a fraction of the quota, that a recovery from NOSPACE aims for
	// when it selects the events to delete.
	pruneTargetRatio = 0.8

	// maxKeysPerStep limits how many keys one step deletes, though the last page read may exceed it. The guards
	// check the cluster between steps.
	maxKeysPerStep = 20_000
	// maxPacedTxnKeys limits the keys per transaction when deletes are rate limited. It is low because a
	// transaction blocks other writers.
	maxPacedTxnKeys = 25
	// maxUnpacedTxnKeys limits the keys per transaction when deletes are not rate limited. By default, etcd
	// allows 128 operations per transaction (--max-txn-ops).
	maxUnpacedTxnKeys = 100

	// maxBatchAge is how old a batch may be when its step is chosen. The limit is short enough that the
	// cluster cannot have been restored from a backup in the meantime.
	maxBatchAge = 10 * time.Second
)

// pruner deletes Kubernetes events for one run. A key is deleted only if events.Filter allows it and its mod
// revision has not changed since the key was read.
type pruner struct {
	position *position // end of the last deleted batch; nil until events have been selected
	batch    *batch    // keys that have been read but not yet deleted
	lastKey  string    // last key of the last successful transaction

	startRevision int64 // the newest revision when the run began

	cannotFreeEnoughSpace bool               // deleting events cannot clear the alarm
	refusal               *remediate.Blocked // names the setting, if any, that caused cannotFreeEnoughSpace
}

// position records how far the selected events have been read.
type position struct {
	cursor    events.Cursor
	selection events.Selection
	keysLeft  int64 // how many more keys may be deleted
}

// hasMore reports whether unread keys remain and more keys may be deleted.
func (p *position) hasMore() bool { return !p.cursor.Done() && p.keysLeft > 0 }

// batch holds the keys that one step deletes.
type batch struct {
	keys   []etcd.KeyValue // without values
	end    position        // where the next batch starts
	readAt time.Time

	classes         map[events.Class]int // number of examined keys in each class
	causes          map[string]int       // number of events for each combination of reason, reporter, and namespace
	notEventExample string               // an example of a key that is not an event
	hasUndated      bool                 // some event has no readable timestamp and no revision known to be old
}

func (p *pruner) plan(ctx context.Context, c *remediate.RunContext) (*remediate.Plan, error) {
	phase, whyNot, err := prunePhase(ctx, c)
	if err != nil {
		return nil, err
	}
	if whyNot != "" {
		return &remediate.Plan{Summary: whyNot}, nil
	}

	steps, err := p.steps(ctx, c, phase)
	if err != nil {
		return nil, err
	}
	if len(steps) == 0 {
		return &remediate.Plan{Summary: c.Run.Reason}, nil
	}

	plan := &remediate.Plan{Summary: describeSizes(c.Observation)}
	plan.Add(withSnapshot(c, phase)...)
	return plan, nil
}

// prunePhase finds and counts the events and returns the phase that deletes them. If there are too few events
// to be worth deleting, it returns the reason in whyNot instead.
func prunePhase(ctx context.Context, c *remediate.RunContext) (phase remediate.Phase, whyNot string, err error) {
	m, err := memberForReads(c)
	if err != nil {
		return phase, "", err
	}
	api := c.KeyReader(m.URL)

	prefix, err := events.FindPrefix(ctx, api, c.Policy)
	if err != nil {
		return phase, "", err
	}
	count, err := countEvents(ctx, c, api, prefix)
	if err != nil {
		return phase, "", err
	}
	if count == 0 {
		return phase, "there are no keys under " + prefix, nil
	}

	// An alert is only a hint, so confirm that the events are numerous or large enough to be a problem.
	requestedByOperator := c.Run.Manual() && c.Policy.Action == config.ActionPruneEvents
	if !c.Outage && !requestedByOperator {
		if whyNot, err := checkPruneThresholds(ctx, c, api, prefix, count); err != nil || whyNot != "" {
			return phase, whyNot, err
		}
	}
	return newPrunePhase(c, prefix, count), "", nil
}

// checkPruneThresholds returns an explanation if the keys under prefix reach neither min_keys nor
// min_quota_share, and an empty string otherwise. count is the number of those keys.
func checkPruneThresholds(
	ctx context.Context,
	c *remediate.RunContext,
	api keyspace.API,
	prefix string,
	count int64,
) (whyNot string, err error) {
	policy := c.Policy.PruneEvents
	if count >= int64(policy.MinKeys) {
		return "", nil
	}

	cursor := events.NewCursor(prefix, 0)
	size, err := cursor.EstimateRemainingBytes(ctx, api)
	if err != nil {
		return "", err
	}

	quota := c.Observation.LowestQuota()
	reachesQuotaShare := quota != 0 && float64(size) >= policy.MinQuotaShare*float64(quota)
	if reachesQuotaShare {
		return "", nil
	}
	return fmt.Sprintf("the %d keys under %s (about %s) reach neither min_keys (%d) nor min_quota_share (%g)",
		count, prefix, display.Size(size), policy.MinKeys, policy.MinQuotaShare), nil
}

// newPrunePhase returns a phase that deletes up to count events under prefix, within the policy's limits.
func newPrunePhase(c *remediate.RunContext, prefix string, count int64) remediate.Phase {
	policy := c.Policy.PruneEvents
	phase := remediate.Phase{Action: remediate.StepPrune, Prefix: prefix, MaxKeys: min(count, int64(policy.MaxKeys))}

	// The default age limit could prolong an outage, so only an explicit older_than applies during a NOSPACE
	// alarm.
	if !c.Outage || c.Policy.Explicit.OlderThan {
		phase.OlderThan = policy.OlderThan
	}

	phase.Description = fmt.Sprintf("delete at most %d events %s under %s", phase.MaxKeys, describeAge(phase), prefix)
	if c.Outage {
		phase.Description += fmt.Sprintf(", oldest first, down to %g%% of the quota", 100*pruneTargetRatio)
	}
	return phase
}

func describeAge(phase remediate.Phase) string {
	if phase.OlderThan == 0 {
		return "of any age"
	}
	return "older than " + phase.OlderThan.String()
}

// countEvents counts the keys under a prefix. One large request would delay writers, so it normally uses many
// small requests. During a NOSPACE alarm, etcd rejects writes anyway, so it uses a single request.
func countEvents(ctx context.Context, c *remediate.RunContext, api keyspace.API, prefix string) (int64, error) {
	if c.Outage {
		return countKeys(ctx, api, prefix, 0)
	}

	result, err := keyspace.New(prefix, 1).Scan(ctx, api)
	return result.Keys, err
}

// countKeys counts the keys under a prefix in a single request. A revision of 0 means the newest revision.
func countKeys(ctx context.Context, api keyspace.API, prefix string, revision int64) (int64, error) {
	request := etcd.RangeRequest{Span: etcd.PrefixSpan(prefix), Revision: revision, CountOnly: true}
	response, err := api.Range(ctx, request)
	return response.Count, err
}

// newFilter returns the filter for a phase. It dates events by the revisions that this process has observed.
func newFilter(c *remediate.RunContext, phase remediate.Phase) (events.Filter, error) {
	filter := events.Filter{Prefix: phase.Prefix, AcceptOpaque: c.Policy.PruneEvents.AcceptOpaqueValues}
	if phase.OlderThan == 0 {
		return filter, nil
	}

	// If no revision is known to be old enough yet, events can still be dated by their timestamps. Doing so
	// requires a first revision sample that does not predate a restore.
	oldRevision, ageErr := revisionBefore(c, phase.OlderThan)
	_, firstRevision, sampled := c.History.FirstSample()
	restored := firstRevision > c.Observation.Revision()
	if !sampled || restored {
		return filter, cmp.Or(ageErr, errors.New("the age of the events is unknown"))
	}

	filter.Cutoff = c.Now().Add(-phase.OlderThan)
	filter.OldRevision = oldRevision
	filter.FirstRevision = firstRevision
	return filter, nil
}

// canFreeEnoughSpace reports whether deleting events can shrink a full database (remediate.IfEventsHelp). During a
// NOSPACE alarm, the deletion must free enough space to clear the alarm, and the first call also selects the
// events to delete.
func (p *pruner) canFreeEnoughSpace(ctx context.Context, c *remediate.RunContext) (bool, error) {
	phase, planned := plannedPruning(c)
	if !planned {
		return false, nil
	}

	if !c.Outage {
		if !isFull(c, largestInUse(c.Observation)) {
			return false, nil
		}
		steps, err := p.steps(ctx, c, phase)
		return len(steps) > 0, err
	}

	if p.position == nil && !p.cannotFreeEnoughSpace {
		if err := p.selectOldest(ctx, c, phase); err != nil {
			return false, refuseIfCompacted(err)
		}
		p.cannotFreeEnoughSpace = p.position == nil
	}
	return !p.cannotFreeEnoughSpace, nil
}

// selectOldest selects as many of the oldest events as a recovery needs to delete, or none if deleting events
// cannot clear the alarm. It reads at the compacted revision so that a repeated run or a second remediator
// selects the same events.
func (p *pruner) selectOldest(ctx context.Context, c *remediate.RunContext, phase remediate.Phase) error {
	m, compacted, err := compactedRevision(ctx, c)
	if err != nil {
		return err
	}
	quota := c.Observation.LowestQuota()
	size := stillFullSize(c, compacted)
	if quota == 0 || size == 0 {
		return nil
	}

	// Never delete events before a compaction has been tried. The run may have skipped the compaction because
	// the cluster did not look full at the time.
	if compacted < p.startRevision {
		return refuse(remediate.PlanGuardName, 0,
			"revision %d was not compacted, so deleting events may be unnecessary; the recovery has to start again",
			p.startRevision)
	}

	api := c.KeyReader(m.URL)
	survey, err := surveyKeys(ctx, c, api, phase, compacted, size)
	if err != nil || survey == nil {
		return err
	}

	allowedKeys := max(int64(c.Policy.PruneEvents.MaxKeys)-prunedDuringAlarm(c), 0)
	keysLeft := min(allowedKeys, phase.MaxKeys)
	target := int64(pruneTargetRatio * float64(quota))
	selection, sizeAfter := survey.Oldest(target, keysLeft)

	// The sizes are estimates, so allow for an error of 5% of the freed space.
	endsAlarm := func(estimate int64) bool {
		margin := (size - estimate) / 20
		return estimate <= target || !isFull(c, estimate+margin)
	}
	if !endsAlarm(sizeAfter) {
		p.refusal = explainShortfall(survey, phase, size, keysLeft, endsAlarm)
		return nil
	}

	if err := checkNoMassDelete(ctx, api, phase.Prefix, compacted); err != nil {
		return err
	}
	p.position = &position{
		cursor:    events.NewCursor(phase.Prefix, compacted),
		selection: selection,
		keysLeft:  keysLeft,
	}
	return nil
}

// surveyKeys surveys all keys at a revision in a database of the given size. It reads the events first. If
// even deleting all events would leave the database full, it returns nil without reading the other keys.
func surveyKeys(
	ctx context.Context,
	c *remediate.RunContext,
	api keyspace.API,
	phase remediate.Phase,
	revision, size int64,
) (*events.Survey, error) {
	survey := events.NewSurvey(size)
	if err := addKeys(ctx, c, api, phase, survey, events.NewCursor(phase.Prefix, revision)); err != nil {
		return nil, err
	}
	if isFull(c, size-survey.MaxFreedBytes) {
		return nil, nil
	}

	if err := addKeys(ctx, c, api, phase, survey, events.CursorsOutside(phase.Prefix, revision)...); err != nil {
		return nil, err
	}
	return survey, nil
}

// explainShortfall finds the restriction that prevents the run from deleting enough events to clear the alarm
// and returns a refusal that names it. It returns nil if no restriction is responsible. endsAlarm reports
// whether an estimated database size is small enough.
func explainShortfall(
	survey *events.Survey,
	phase remediate.Phase,
	size, keysLeft int64,
	endsAlarm func(estimate int64) bool,
) *remediate.Blocked {
	var guard, reason string
	switch {
	case endsAlarm(survey.SizeWithout(events.Deletable)):
		guard = refusedMaxKeys
		reason = fmt.Sprintf("max_keys prolongs the outage: it allows deleting %d more events during this alarm, "+
			"which is not enough. Raise max_keys, or run `etcd_remediator run recover_space` with a higher --max-keys",
			keysLeft)

	case endsAlarm(survey.SizeWithout(events.Deletable, events.TooYoung)):
		guard = refusedOlderThan
		reason = fmt.Sprintf("older_than prolongs the outage: too few events are known to be older than %s. "+
			"To delete newer events, add --older-than=0s to `etcd_remediator run recover_space`",
			phase.OlderThan)

	case endsAlarm(survey.SizeWithout(events.Deletable, events.TooYoung, events.Encrypted)):
		guard = refusedValues
		reason = "The events are encrypted at rest; " + events.EncryptedHelp

	case endsAlarm(survey.SizeWithout(events.Deletable, events.TooYoung, events.NotEvent)):
		guard = refusedValues
		reason = fmt.Sprintf("About %s of values under %s are never deleted because they are too large to decode "+
			"or are not events that match their keys. "+
			"Inspect them with `etcdctl get --limit=3 --prefix %s`",
			display.Size(size-survey.SizeWithout(events.NotEvent)), phase.Prefix, shellQuote(phase.Prefix))

	default:
		return nil
	}
	return &remediate.Blocked{Guard: guard, Reason: reason}
}

// prunedDuringAlarm returns how many events this run and earlier runs have deleted during the current alarm.
// A step whose result was never stored counts with its planned number of keys.
func prunedDuringAlarm(c *remediate.RunContext) (keys int64) {
	for _, s := range c.AlarmSteps() {
		if s.Action == remediate.StepPrune {
			keys += s.Keys
		}
	}
	return keys
}

// addKeys reads the cursors to the end and adds their keys to the survey.
func addKeys(
	ctx context.Context,
	c *remediate.RunContext,
	api keyspace.API,
	phase remediate.Phase,
	survey *events.Survey,
	cursors ...events.Cursor,
) error {
	filter, err := newFilter(c, phase)
	if err != nil {
		return err
	}

	for _, cursor := range cursors {
		for !cursor.Done() {
			keys, err := cursor.Next(ctx, api)
			if err != nil {
				return err
			}

			for _, kv := range keys {
				class, _ := filter.Classify(kv)
				survey.Add(kv, class)
			}
			c.ReportProgress("checking whether deleting events can clear the alarm: %d keys read", survey.Keys)
		}
	}
	return nil
}

// checkNoMassDelete returns a refusal if many keys outside prefix have been deleted since the compaction, in
// which case another compaction may free enough space. Some keys disappear when their leases expire, so it
// tolerates a loss of 5% or 10 keys, whichever is more.
func checkNoMassDelete(ctx context.Context, api keyspace.API, prefix string, compacted int64) error {
	countOthers := func(revision int64) (int64, error) {
		total, err := api.Range(ctx, etcd.RangeRequest{Span: etcd.PrefixSpan(""), Revision: revision, CountOnly: true})
		if err != nil {
			return 0, err
		}
		eventCount, err := countKeys(ctx, api, prefix, cmp.Or(revision, total.Revision))
		return total.Count - eventCount, err
	}

	before, err := countOthers(compacted)
	if err != nil {
		return err
	}
	now, err := countOthers(0)
	if err != nil {
		return err
	}

	tolerated := max(before/20, 10)
	if deleted := before - now; deleted > tolerated {
		return refuse(remediate.PlanGuardName, 0,
			"%d keys other than events were deleted after the compaction, so deleting events may be unnecessary; "+
				"the recovery has to start again",
			deleted)
	}
	return nil
}

// refuseIfCompacted turns etcd.ErrCompacted into a refusal and returns other errors unchanged.
func refuseIfCompacted(err error) error {
	if errors.Is(err, etcd.ErrCompacted) {
		return refuse(remediate.PlanGuardName, 0,
			"etcd or another client has compacted the cluster, so the sizes are out of date; the recovery has to start again")
	}
	return err
}

// steps returns a step for the next batch of events.
func (p *pruner) steps(ctx context.Context, c *remediate.RunContext, phase remediate.Phase) ([]*remediate.Step, error) {
	m, err := memberForReads(c)
	if err != nil {
		return nil, err
	}

	// During a NOSPACE alarm, canFreeEnoughSpace has already selected the events. Otherwise, select all events
	// that are old enough.
	if p.position == nil {
		p.position = &position{
			cursor:    events.NewCursor(phase.Prefix, 0),
			selection: events.All(),
			keysLeft:  phase.MaxKeys,
		}
	}

	hasFreshBatch := p.batch != nil && c.Now().Sub(p.batch.readAt) <= maxBatchAge
	if !hasFreshBatch {
		if p.batch, err = readBatch(ctx, c, c.KeyReader(m.URL), phase, *p.position); err != nil {
			return nil, refuseIfCompacted(err)
		}

		// Skip any keys that a failed step has already deleted. A recovery still sees those keys because it
		// reads at an old revision.
		p.batch.keys = slices.DeleteFunc(p.batch.keys, func(kv etcd.KeyValue) bool {
			return string(kv.Key) <= p.lastKey
		})
	}

	if len(p.batch.keys) == 0 {
		return nil, p.batch.explainEmpty(c, phase)
	}
	return []*remediate.Step{p.batch.step(m, phase)}, nil
}

// explainEmpty returns a refusal if the batch is empty because the events' age or content is unknown. It
// returns nil if the run has already deleted events or if there are none to delete.
func (b *batch) explainEmpty(c *remediate.RunContext, phase remediate.Phase) error {
	if c.Run.LastSuccessfulStep(remediate.StepPrune) != nil {
		return nil
	}

	// Events without a timestamp can be dated only by their revision.
	if _, err := revisionBefore(c, phase.OlderThan); err != nil && b.hasUndated {
		return err
	}
	if encrypted := b.classes[events.Encrypted]; encrypted > 0 {
		return refuse(refusedValues, 0, "%d values under %s are encrypted at rest; %s",
			encrypted, phase.Prefix, events.EncryptedHelp)
	}

	c.Run.Reason = fmt.Sprintf("no key under %s is known to be an event %s", phase.Prefix, describeAge(phase))
	return nil
}

// step returns the step that deletes the batch through member m.
func (b *batch) step(m etcd.MemberState, phase remediate.Phase) *remediate.Step {
	s := remediate.MemberStep(remediate.StepPrune, m, "delete %d events %s under %s",
		len(b.keys), describeAge(phase), phase.Prefix)
	s.BeforeBytes = 0
	s.Keys = int64(len(b.keys))

	if len(b.causes) > 0 {
		cause := b.mostCommonCause()
		s.Reason += fmt.Sprintf(", %d of them %s", b.causes[cause], cause)
	}
	if b.end.hasMore() {
		s.Reason += "; more may follow"
	}
	if b.notEventExample != "" {
		s.Warning = fmt.Sprintf("kept keys that are not recognized as events: %d, such as %s",
			b.classes[events.NotEvent], b.notEventExample)
	}
	return s
}

// mostCommonCause returns the cause with the most events, breaking ties alphabetically. b.causes must not be empty.
func (b *batch) mostCommonCause() string {
	byCount := func(x, y string) int { return cmp.Compare(b.causes[x], b.causes[y]) }
	return slices.MaxFunc(slices.Sorted(maps.Keys(b.causes)), byCount)
}

// readBatch continues reading from a position until it has enough keys for one step.
func readBatch(
	ctx context.Context,
	c *remediate.RunContext,
	api keyspace.API,
	phase remediate.Phase,
	from position,
) (*batch, error) {
	filter, err := newFilter(c, phase)
	if err != nil {
		return nil, err
	}

	b := &batch{end: from, classes: map[events.Class]int{}, causes: map[string]int{}}
	for b.end.hasMore() && len(b.keys) < maxKeysPerStep {
		start := time.Now()
		keys, err := b.end.cursor.Next(ctx, api)
		if err != nil {
			return nil, err
		}

		// The request blocked writers, so pause for half its duration to let them catch up.
		if !c.Outage {
			if err := timeutil.Sleep(ctx, time.Since(start)/2); err != nil {
				return nil, err
			}
		}

		for _, kv := range keys {
			if b.end.keysLeft > 0 && b.end.selection.Wants(kv) {
				b.add(kv, filter)
			}
		}
	}

	b.readAt = c.Now()
	return b, nil
}

// add classifies a key and adds it to the batch if it may be deleted.
func (b *batch) add(kv etcd.KeyValue, filter events.Filter) {
	class, event := filter.Classify(kv)
	b.classes[class]++

	if class == events.NotEvent {
		b.notEventExample = cmp.Or(b.notEventExample, string(kv.Key))
	}
	if class == events.TooYoung && event.LastTimestamp.IsZero() {
		b.hasUndated = true
	}
	if class != events.Deletable {
		return
	}

	b.keys = append(b.keys, etcd.KeyValue{Key: kv.Key, ModRevision: kv.ModRevision})
	b.end.selection.Take(kv)
	b.end.keysLeft--
	if event.Name != "" {
		b.causes[describeCause(event)]++
	}
}

// describeCause describes an event by its namespace and, if they are set, its reason and reporter.
func describeCause(event kubernetes.Event) string {
	cause := fmt.Sprintf("in namespace %.50q", event.Namespace)
	if event.Component != "" {
		cause = fmt.Sprintf("by %.50q %s", event.Component, cause)
	}
	if event.Reason != "" {
		cause = fmt.Sprintf("%.50q %s", event.Reason, cause)
	}
	return cause
}

// apply deletes the batch in small transactions and pauses between them. During a NOSPACE alarm, it pauses
// only if keys_per_second is set explicitly.
func (p *pruner) apply(ctx context.Context, c *remediate.RunContext, s *remediate.Step) error {
	b := p.batch
	perSecond := max(c.Policy.PruneEvents.KeysPerSecond, 1)
	paced := !c.Outage || c.Policy.Explicit.KeysPerSecond
	txnKeys := maxUnpacedTxnKeys
	if paced {
		txnKeys = min(maxPacedTxnKeys, perSecond)
	}

	s.Keys = 0
	total := len(b.keys)
	for len(b.keys) > 0 {
		if err := c.CheckStillAllowed(ctx, s); err != nil {
			return err
		}

		keys := b.keys[:min(txnKeys, len(b.keys))]
		start := time.Now()
		err := deleteKeys(ctx, c, s, keys)
		if errors.Is(err, etcd.ErrTooManyOps) && txnKeys > 1 {
			txnKeys /= 2 // the cluster has a lower --max-txn-ops than the default
			continue
		}
		if err != nil {
			return err
		}

		p.lastKey = string(keys[len(keys)-1].Key)
		b.keys = b.keys[len(keys):]
		c.ReportProgress("prune_events: %d of %d keys processed", total-len(b.keys), total)

		if paced {
			if err := timeutil.Sleep(ctx, pauseAfterTxn(len(keys), perSecond, time.Since(start))); err != nil {
				return err
			}
		}
	}

	p.position = &b.end
	p.batch = nil
	return nil
}

// pauseAfterTxn returns how long to pause after a transaction to stay within keysPerSecond. A transaction
// blocks other writers, so the pause always lasts at least as long as the transaction took.
func pauseAfterTxn(keys, keysPerSecond int, took time.Duration) time.Duration {
	allotted := time.Duration(keys) * time.Second / time.Duration(keysPerSecond)
	return max(took, allotted-took)
}

// deleteKeys sends one transaction and adds its result to the step.
func deleteKeys(ctx context.Context, c *remediate.RunContext, s *remediate.Step, keys []etcd.KeyValue) error {
	deleted, revision, err := c.Client.Delete(context.WithoutCancel(ctx), s.URL, keys)

	s.Revision = max(s.Revision, revision)
	for _, ok := range deleted {
		if ok {
			s.Keys++
		}
	}

	if errors.Is(err, etcd.ErrNoSpace) {
		return fmt.Errorf("etcd before 3.4.20 and 3.5.7 rejects conditional deletes above the quota (raise --quota-backend-bytes): %w",
			err)
	}
	return err
}
