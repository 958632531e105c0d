// SPDX-License-Identifier: Apache-2.0

package remediate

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
	"github.com/etcdops/etcdops/remediate/events"
)

const (
	// Unless a person asks, events are pruned only if there are this many or they take up this share of the quota.
	minEvents     = 20_000
	minQuotaShare = 0.1

	// pruneTargetRatio is the database size, as a fraction of the quota, that a recovery aims for.
	pruneTargetRatio = 0.8

	// maxKeysPerStep limits how many keys one step deletes, though the last page read may exceed it.
	maxKeysPerStep = 20_000
	// A transaction blocks other writers, so maintenance uses small ones and limits their rate. By default, etcd
	// allows 128 operations per transaction (--max-txn-ops).
	pacedTxnKeys       = 25
	pacedKeysPerSecond = 4000
	unpacedTxnKeys     = 100
)

// pruning holds the progress of deleting a selection of events.
type pruning struct {
	member    etcd.MemberState // receives the requests
	client    *etcd.Client
	cursor    events.Cursor
	filter    events.Filter
	selection events.Selection
	keysLeft  int64 // how many more keys may be deleted
	epoch     int   // in which the revisions of the cursor and the filter were read
	paced     bool
}

// batch holds the keys that one step deletes.
type batch struct {
	keys []etcd.KeyValue // without values

	classes    map[events.Class]int // number of examined keys in each class
	causes     map[string]int       // number of events for each combination of reason, reporter, and namespace
	notEvent   string               // an example of a key that is not an event
	hasUndated bool                 // some event has no readable timestamp and no revision known to be old
}

func (r *run) planPruning(ctx context.Context) error {
	settings := r.Settings.Actions.PruneEvents

	client, err := r.findEvents(ctx)
	if err != nil {
		return err
	}
	scan, err := keyspace.New(r.prefix, 1).Scan(ctx, client) // one large request would delay writers
	if err != nil {
		return err
	}
	if !r.isManual() {
		if r.report.Reason, err = r.whyNotPrune(ctx, client, scan.Keys); err != nil || r.report.Reason != "" {
			return err
		}
	}

	// Look for a first event that may be deleted.
	p, err := r.selectOldEvents(1)
	if err != nil {
		return err
	}
	first, err := p.nextBatch(ctx)
	if err != nil {
		return err
	}

	_, ageErr := r.revisionBefore(settings.OlderThan)
	switch {
	case len(first.keys) > 0:
	case first.hasUndated && ageErr != nil:
		if err := r.planToWait(settings.OlderThan, "--older-than", ageErr); err != nil {
			return err
		}
	case first.classes[events.Encrypted] > 0:
		return Refuse("values", "the values under %s are encrypted at rest; %s", r.prefix, events.EncryptedHelp)
	default:
		r.report.Reason = fmt.Sprintf("no key under %s is known to be an event older than %s", r.prefix, settings.OlderThan)
		return nil
	}

	r.report.MaxEvents = min(scan.Keys, cmp.Or(int64(settings.MaxKeys), scan.Keys))
	r.allow(fmt.Sprintf("delete at most %d events older than %s under %s", r.report.MaxEvents, settings.OlderThan, r.prefix),
		&Step{Kind: StepPrune, tentative: true})
	return nil
}

// findEvents sets r.prefix and returns a client for reading the events.
func (r *run) findEvents(ctx context.Context) (*etcd.Client, error) {
	_, client, err := r.reader()
	if err != nil {
		return nil, err
	}

	if r.prefix = r.Settings.Events.Prefix; r.prefix == "" {
		r.prefix, err = events.FindPrefix(ctx, client)
	}
	return client, err
}

// whyNotPrune explains why the given number of events is not a problem, or returns "" if it is. An alert is only
// a hint.
func (r *run) whyNotPrune(ctx context.Context, client *etcd.Client, count int64) (string, error) {
	if count >= minEvents {
		return "", nil
	}

	cursor := events.NewCursor(r.prefix, 0)
	size, err := cursor.EstimateRemainingBytes(ctx, client)
	if err != nil {
		return "", err
	}

	if quota := r.observation.LowestQuota(); quota > 0 && float64(size) >= minQuotaShare*float64(quota) {
		return "", nil
	}
	return fmt.Sprintf("the %d keys under %s (about %s) are fewer than %d and take up less than %.0f%% of the quota",
		count, r.prefix, display.Size(size), minEvents, 100*minQuotaShare), nil
}

// checkEventsReadable refuses if the events cannot be read, or if every value on their first page is encrypted at rest
// and such values are not accepted. It only serves to warn early, since every value is examined before it is deleted.
func checkEventsReadable(ctx context.Context, r *run, _ *Step) error {
	client, err := r.findEvents(ctx)
	if err != nil {
		return err
	}
	cursor := events.NewCursor(r.prefix, 0)
	keys, err := cursor.Next(ctx, client)
	if err != nil || len(keys) == 0 {
		return err
	}

	for _, kv := range keys {
		if class, _ := r.eventFilter().Classify(kv); class != events.Encrypted {
			return nil
		}
	}
	return fmt.Errorf("the values under %s are encrypted at rest; %s", r.prefix, events.EncryptedHelp)
}

// eventFilter returns the filter for events of any age.
func (r *run) eventFilter() events.Filter {
	return events.Filter{Prefix: r.prefix, AcceptOpaque: r.Settings.Events.AcceptOpaqueValues}
}

// pruneOldEvents is the prune_events action.
func (r *run) pruneOldEvents(ctx context.Context) error {
	p, err := r.selectOldEvents(r.report.MaxEvents)
	if err != nil {
		return err
	}
	if err := r.prune(ctx, p); err != nil {
		return err
	}

	r.report.Reason = fmt.Sprintf("deleted %d events", r.report.PrunedKeys())
	return nil
}

// selectOldEvents selects up to maxKeys events that are older than older_than. It dates them by the revisions that
// this process has observed or, if they have not changed since its first observation, by their own timestamps.
func (r *run) selectOldEvents(maxKeys int64) (*pruning, error) {
	m, client, err := r.reader()
	if err != nil {
		return nil, err
	}

	p := &pruning{
		member:    m,
		client:    client,
		cursor:    events.NewCursor(r.prefix, 0),
		filter:    r.eventFilter(),
		selection: events.All(),
		keysLeft:  maxKeys,
		epoch:     r.cluster.history.Epoch(),
		paced:     true,
	}

	if age := r.Settings.Actions.PruneEvents.OlderThan; age > 0 {
		_, firstRevision, sampled := r.cluster.history.FirstSample()
		if !sampled {
			return nil, Refuse("age", "the age of the events is unknown because the cluster was not observed with a quorum")
		}

		p.filter.Cutoff = time.Now().Add(-age)
		p.filter.OldRevision, _ = r.cluster.history.RevisionAt(p.filter.Cutoff)
		p.filter.FirstRevision = firstRevision
	}
	return p, nil
}

// planLastResort allows a recovery to delete events.
func (r *run) planLastResort(ctx context.Context) error {
	// Compaction and defragmentation may be enough, so a problem with the events must not stop the recovery.
	if err := checkEventsReadable(ctx, r, nil); err != nil {
		r.warn("values", "if events have to be deleted: "+err.Error())
	}

	client, err := r.findEvents(ctx)
	if err != nil {
		return err
	}

	r.report.MaxEvents = int64(r.Settings.Actions.RecoverSpace.MaxKeys)
	if count, err := countKeys(ctx, client, r.prefix, 0); err == nil { // one large request delays no writer now
		r.report.MaxEvents = min(r.report.MaxEvents, count)
	}
	if r.report.MaxEvents == 0 {
		return nil
	}

	r.allow(fmt.Sprintf("if that is not enough and deleting events can end the alarm, delete at most %d events of any age under %s, "+
		"oldest first, down to %.0f%% of the quota, then compact and defragment again",
		r.report.MaxEvents, r.prefix, 100*pruneTargetRatio), &Step{Kind: StepPrune, tentative: true})
	return nil
}

// pruneOldestEvents deletes as many of the oldest events as it takes to end the alarm, or none if that is not possible.
// It reads at the compacted revision so that a repeated run or a second remediator selects the same events.
func (r *run) pruneOldestEvents(ctx context.Context, full *fullDatabase) error {
	// Use the member that was just defragmented, because old etcd versions reject deletes above the quota.
	client, err := r.client(full.member)
	if err != nil {
		return err
	}
	size := full.member.Status.DBSize

	compacted, err := r.compactedRevision(ctx)
	if err != nil {
		return err
	}
	if compacted != full.revision {
		return Refuse("plan", "the cluster was compacted again or restored, so the recovery has to start again")
	}

	// Read the events first. If even deleting all of them would leave the database full, the other keys do not matter.
	survey := events.NewSurvey(size)
	if err := r.survey(ctx, client, survey, events.NewCursor(r.prefix, full.revision)); err != nil {
		return err
	}
	if r.isFull(size - survey.MaxFreedBytes) {
		return nil
	}
	if err := r.survey(ctx, client, survey, events.CursorsOutside(r.prefix, full.revision)...); err != nil {
		return err
	}

	allowed := max(int64(r.Settings.Actions.RecoverSpace.MaxKeys)-r.cluster.prunedInAlarm.Load(), 0)
	keysLeft := min(allowed, r.report.MaxEvents)
	target := int64(pruneTargetRatio * float64(full.quota))
	selection, sizeAfter := survey.Oldest(target, keysLeft)

	// The sizes are estimates, so allow for an error of 5% of the freed space.
	endsAlarm := func(estimate int64) bool { return estimate <= target || !r.isFull(estimate+(size-estimate)/20) }
	if !endsAlarm(sizeAfter) {
		full.refusal = r.explainShortfall(full, survey, keysLeft, endsAlarm)
		return nil
	}

	if err := checkNoMassDelete(ctx, client, r.prefix, full.revision); err != nil {
		return err
	}
	return r.prune(ctx, &pruning{
		member:    full.member,
		client:    client,
		cursor:    events.NewCursor(r.prefix, full.revision),
		filter:    r.eventFilter(),
		selection: selection,
		keysLeft:  keysLeft,
		epoch:     full.epoch,
	})
}

// survey reads the cursors to the end and adds their keys to the survey.
func (r *run) survey(ctx context.Context, client *etcd.Client, survey *events.Survey, cursors ...events.Cursor) error {
	filter := r.eventFilter()

	for _, cursor := range cursors {
		for !cursor.Done() {
			keys, err := cursor.Next(ctx, client)
			if err != nil {
				return refuseIfCompacted(err)
			}

			for _, kv := range keys {
				class, _ := filter.Classify(kv)
				survey.Add(kv, class)
			}
			r.progress("checking whether deleting events can clear the alarm: %d keys read", survey.Keys)
		}
	}
	return nil
}

// explainShortfall names the restriction that keeps a recovery from deleting enough events, or returns nil if there is
// none. endsAlarm reports whether an estimated database size is small enough.
func (r *run) explainShortfall(full *fullDatabase, survey *events.Survey, keysLeft int64, endsAlarm func(int64) bool) *Refusal {
	switch {
	case endsAlarm(survey.SizeWithout(events.Deletable)):
		return &Refusal{Check: "max_keys", Reason: fmt.Sprintf(
			"max_keys allows deleting %d more events during this alarm, which is not enough. Raise it, or run %s.",
			keysLeft, r.suggest(config.ActionRecoverSpace, "--prune-events", fmt.Sprint("--max-keys=", survey.Keys)))}

	case endsAlarm(survey.SizeWithout(events.Deletable, events.Encrypted)):
		return &Refusal{Check: "values", Reason: "The events are encrypted at rest; " + events.EncryptedHelp}

	case endsAlarm(survey.SizeWithout(events.Deletable, events.NotEvent)):
		return &Refusal{Check: "values", Reason: fmt.Sprintf(
			"About %s of values under %s are never deleted because they are too large to decode "+
				"or are not events that match their keys. Inspect them with %s.",
			display.Size(full.member.Status.DBSize-survey.SizeWithout(events.NotEvent)), r.prefix,
			r.suggestEtcdctl(full.member.URL, "get", "--limit=3", "--prefix", r.prefix))}
	}
	return nil
}

// checkNoMassDelete refuses if many keys outside prefix have been deleted since the compaction, in which case another
// compaction may free enough space. Some keys disappear when their leases expire, so it tolerates a loss of 5% or 10
// keys, whichever is more.
func checkNoMassDelete(ctx context.Context, client *etcd.Client, prefix string, compacted int64) error {
	countOthers := func(revision int64) (int64, error) {
		total, err := client.Range(ctx, etcd.RangeRequest{Span: etcd.PrefixSpan(""), Revision: revision, CountOnly: true})
		if err != nil {
			return 0, err
		}
		eventCount, err := countKeys(ctx, client, prefix, cmp.Or(revision, total.Revision))
		return total.Count - eventCount, err
	}

	before, err := countOthers(compacted)
	if err != nil {
		return refuseIfCompacted(err)
	}
	now, err := countOthers(0)
	if err != nil {
		return err
	}

	if deleted := before - now; deleted > max(before/20, 10) {
		return Refuse("plan", "%d keys other than events were deleted after the compaction, "+
			"so deleting events may be unnecessary; the recovery has to start again", deleted)
	}
	return nil
}

// countKeys counts the keys under a prefix in a single request. A revision of 0 means the newest revision.
func countKeys(ctx context.Context, client *etcd.Client, prefix string, revision int64) (int64, error) {
	response, err := client.Range(ctx, etcd.RangeRequest{Span: etcd.PrefixSpan(prefix), Revision: revision, CountOnly: true})
	return response.Count, err
}

// refuseIfCompacted turns etcd.ErrCompacted into a refusal and returns other errors unchanged.
func refuseIfCompacted(err error) error {
	if errors.Is(err, etcd.ErrCompacted) {
		return Refuse("plan", "etcd or another client has compacted the cluster, so the sizes are out of date; "+
			"the recovery has to start again")
	}
	return err
}

// prune deletes the selected events in batches. A key is deleted only if the filter allows it and its mod revision has
// not changed since it was read.
func (r *run) prune(ctx context.Context, p *pruning) error {
	for {
		b, err := p.nextBatch(ctx)
		if err != nil {
			return refuseIfCompacted(err)
		}
		if b.notEvent != "" {
			r.warn("values", "keys that are not recognized as events are kept, such as "+b.notEvent)
		}
		if len(b.keys) == 0 {
			return nil
		}

		s := &Step{Kind: StepPrune, Description: b.describe(r.prefix), Keys: int64(len(b.keys)), epoch: p.epoch}
		if !p.paced { // the quota may have been raised in the meantime
			s.isNeeded = func() bool { return r.isFull(p.member.Status.DBSize) }
		}

		if err := r.do(ctx, s, func() error { return r.deleteBatch(ctx, p, s, b.keys) }); err != nil || s.StartedAt.IsZero() {
			return err
		}
	}
}

// nextBatch continues reading until it has enough keys for one step.
func (p *pruning) nextBatch(ctx context.Context) (*batch, error) {
	b := &batch{classes: map[events.Class]int{}, causes: map[string]int{}}

	for !p.cursor.Done() && p.keysLeft > 0 && len(b.keys) < maxKeysPerStep {
		start := time.Now()
		keys, err := p.cursor.Next(ctx, p.client)
		if err != nil {
			return nil, err
		}

		// The request blocked writers, so pause for half its duration to let them catch up.
		if p.paced {
			_ = timeutil.Sleep(ctx, time.Since(start)/2) // the next request notices a cancellation
		}

		for _, kv := range keys {
			if p.keysLeft > 0 && p.selection.Wants(kv) && b.add(kv, p.filter) {
				p.selection.Take(kv)
				p.keysLeft--
			}
		}
	}
	return b, nil
}

// add classifies a key, and adds it to the batch if it may be deleted.
func (b *batch) add(kv etcd.KeyValue, filter events.Filter) (added bool) {
	class, event := filter.Classify(kv)
	b.classes[class]++

	switch {
	case class == events.NotEvent:
		b.notEvent = cmp.Or(b.notEvent, string(kv.Key))
	case class == events.TooYoung && event.LastTimestamp.IsZero():
		b.hasUndated = true
	case class == events.Deletable:
		b.keys = append(b.keys, etcd.KeyValue{Key: kv.Key, ModRevision: kv.ModRevision})
		if event.Name != "" {
			b.causes[describeCause(event)]++
		}
	}
	return class == events.Deletable
}

// describe names the batch's most common cause, which may be all that remains of these events.
func (b *batch) describe(prefix string) string {
	description := fmt.Sprintf("delete %d events under %s", len(b.keys), prefix)
	if len(b.causes) == 0 {
		return description
	}

	byCount := func(x, y string) int { return cmp.Compare(b.causes[x], b.causes[y]) }
	cause := slices.MaxFunc(slices.Sorted(maps.Keys(b.causes)), byCount)
	return fmt.Sprintf("%s, %d of them %s", description, b.causes[cause], cause)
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

// deleteBatch deletes keys in small transactions, and counts them in the step.
func (r *run) deleteBatch(ctx context.Context, p *pruning, s *Step, keys []etcd.KeyValue) error {
	txnKeys := unpacedTxnKeys
	if p.paced {
		txnKeys = pacedTxnKeys
	}

	s.Keys = 0
	for checkedAt := time.Now(); len(keys) > 0; {
		// A batch takes several seconds, which is too long to miss an alarm.
		if time.Since(checkedAt) > time.Second {
			r.observe(ctx)
			if err := r.passChecks(ctx, s); err != nil {
				return err
			}
			checkedAt = time.Now()
		}
		if err := r.mayContinue(ctx); err != nil {
			return err
		}

		start := time.Now()
		n := min(txnKeys, len(keys))
		err := r.deleteKeys(ctx, p.member, s, keys[:n])
		if errors.Is(err, etcd.ErrTooManyOps) && txnKeys > 1 {
			txnKeys /= 2 // the cluster has a lower --max-txn-ops than the default
			continue
		}
		if err != nil {
			return err
		}
		keys = keys[n:]

		// The transaction blocked other writers, so pause at least as long as it took.
		if took := time.Since(start); p.paced {
			allotted := time.Duration(n) * time.Second / pacedKeysPerSecond
			_ = timeutil.Sleep(ctx, max(took, allotted-took)) // mayContinue notices a cancellation
		}
	}
	return nil
}

// deleteKeys sends one transaction and adds its result to the step.
func (r *run) deleteKeys(ctx context.Context, m etcd.MemberState, s *Step, keys []etcd.KeyValue) error {
	deleted, revision, err := r.cluster.Client.Delete(context.WithoutCancel(ctx), m.URL, keys)

	var count int64
	for _, ok := range deleted {
		if ok {
			count++
		}
	}
	s.Keys += count
	s.Revision = max(s.Revision, revision)

	if r.endsAlarm() {
		if etcd.IsTransient(err) { // the transaction may have been applied, so it counts toward max_keys
			count = int64(len(keys))
		}
		r.cluster.prunedInAlarm.Add(count)
	}

	if errors.Is(err, etcd.ErrNoSpace) {
		return fmt.Errorf("etcd before 3.4.20 and 3.5.7 rejects conditional deletes above the quota (raise --quota-backend-bytes): %w", err)
	}
	return err
}
