// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
)

// fullRatio is the fraction of the lowest quota that the databases must be under before the NOSPACE alarm is
// disarmed. Without this margin, the next writes would raise the alarm again.
const fullRatio = 0.9

// recoverSpace is the recover_space action. It follows docs/runbooks/EtcdAlarmNoSpace.md.
func (r *run) recoverSpace(ctx context.Context) error {
	if err := r.checkWorthRetrying(ctx); err != nil {
		return err
	}

	full, err := r.reclaim(ctx)
	if err != nil {
		return err
	}

	if full != nil && r.report.MaxEvents > 0 {
		err := r.pruneOldestEvents(ctx, full) // deletes nothing unless that can end the alarm
		if isRejection(err) {
			return r.rememberFailure(err)
		}
		if err != nil {
			return err
		}
	}
	if r.report.PrunedKeys() > 0 {
		if full, err = r.reclaim(ctx); err != nil {
			return err
		}
	}

	if full != nil {
		return r.giveUp(ctx, full)
	}
	return r.disarm(ctx)
}

// fullDatabase is a database that is still full after a compaction and a defragmentation. All members hold the same
// data, so one such database proves that these two are not enough. The size in use is no proof, because it includes
// pages that are almost empty.
type fullDatabase struct {
	member   etcd.MemberState
	quota    int64 // the lowest one, in bytes
	revision int64 // of the compaction
	epoch    int   // after the defragmentation, which may itself have been a gap in the observations

	refusal *Refusal // names the setting, if any, that keeps pruning from ending the alarm
}

func (r *run) planRecovery(ctx context.Context) error {
	if r.isManual() {
		if elected, _ := r.cluster.Elected(ctx, r.observation); elected != "" {
			r.warn("election", fmt.Sprintf("replica %s is elected and may be recovering this cluster too", elected))
		}
	}

	if slices.ContainsFunc(r.observation.HealthyVoters(), r.isMemberFull) {
		r.allow(fmt.Sprintf("give watchers %s to catch up (up to %s while etcd reports slow ones), then remove all history",
			watcherGracePeriod, slowWatcherGracePeriod), &Step{Kind: StepCompact, tentative: true})
		r.allowDefrag("where a database is full, defragment", leaderLast(r.observation.Voters()), true)

		if r.Settings.Actions.RecoverSpace.PruneEvents {
			if err := r.planLastResort(ctx); err != nil {
				return err
			}
		}
	}

	r.allow(fmt.Sprintf("if the databases are below %.0f%% of the quota, disarm the NOSPACE alarm", 100*fullRatio),
		&Step{Kind: StepDisarm, tentative: len(r.planned) > 0})
	return nil
}

// isFull reports whether a database of the given size is too large to disarm the alarm. If the quota is unknown,
// every database is.
func (r *run) isFull(bytes int64) bool {
	return float64(bytes) >= fullRatio*float64(r.observation.LowestQuota())
}

func (r *run) isMemberFull(m etcd.MemberState) bool { return r.isFull(m.Status.DBSize) }

// reclaim compacts the cluster and defragments the members that are full. It stops at the first database that is still
// full afterward, and returns it.
func (r *run) reclaim(ctx context.Context) (*fullDatabase, error) {
	done := map[uint64]bool{}
	isNeeded := func(m etcd.MemberState) bool { return r.mayDefragment(m) && !done[m.ID] && r.isMemberFull(m) }

	if _, ok, err := r.nextMember(ctx, isNeeded); err != nil || !ok {
		return nil, err
	}
	epoch := r.cluster.history.Epoch()
	revision, err := r.compactToNewest(ctx)
	if err != nil {
		return nil, err
	}

	for {
		m, ok, err := r.nextMember(ctx, isNeeded)
		if err != nil || !ok {
			return nil, err
		}

		if !r.compactedOn[m.ID] { // the member was unresponsive during the compaction
			err = r.compact(ctx, revision, epoch)
		} else {
			done[m.ID], err = r.defragMember(ctx, m, isNeeded)
		}
		if err != nil {
			return nil, err
		}

		quota := r.observation.LowestQuota()
		if m = r.member(m.ID); done[m.ID] && r.isMemberFull(m) && quota > 0 {
			return &fullDatabase{member: m, quota: quota, revision: revision, epoch: r.cluster.history.Epoch()}, nil
		}
	}
}

// giveUp returns an error that says what fills the database and what to do next.
func (r *run) giveUp(ctx context.Context, full *fullDatabase) error {
	size, quota := full.member.Status.DBSize, full.quota

	// If the data fits into the quota at all, shrink the other members too, so that a person can disarm the alarm.
	done := map[uint64]bool{}
	isAboveQuota := func(m etcd.MemberState) bool {
		return size < quota && m.Status.DBSize >= quota && r.mayDefragment(m) && r.compactedOn[m.ID] && !done[m.ID]
	}
	for {
		m, ok, err := r.nextMember(ctx, isAboveQuota)
		if ok {
			done[m.ID], err = r.defragMember(ctx, m, isAboveQuota)
		}
		if err != nil {
			return err
		}
		if !ok {
			break
		}
	}

	err := r.explainFull(ctx, full)
	if r.report.PrunedKeys() > 0 { // the estimate was too low, and deleting more events may help
		return err
	}
	return r.rememberFailure(err)
}

func (r *run) explainFull(ctx context.Context, full *fullDatabase) error {
	size, quota := full.member.Status.DBSize, full.quota

	client, err := r.client(full.member)
	if err != nil {
		return err
	}
	usage, err := keyspace.LargestGroup(ctx, client, size)
	contents := usage.String()
	if err != nil {
		contents = fmt.Sprintf("its contents are unknown (%v)", err)
	}

	sentences := []string{fmt.Sprintf("after compaction and defragmentation the database still takes up %d%% of the quota of %s: %s.",
		100*size/quota, display.Size(quota), contents)}
	if full.refusal != nil {
		return &Refusal{Check: full.refusal.Check, Reason: sentences[0] + " " + full.refusal.Reason}
	}

	sentences = append(sentences, r.describePruning(usage), r.describeNextStep(full.member, usage))
	if size < quota {
		sentences = append(sentences,
			fmt.Sprintf("To allow writes until the remaining space is used up, run %s.", r.suggest(config.ActionDisarm)))
	}
	return errors.New(strings.Join(sentences, " "))
}

// describePruning tells the operator whether an unsuccessful recovery deleted any events.
func (r *run) describePruning(usage keyspace.Usage) string {
	// If events are themselves the largest resource, describeNextStep suggests deleting them.
	mayHaveEvents := usage.Resource != "" && usage.Resource != "events" && usage.Share < 0.95

	switch pruned := r.cluster.prunedInAlarm.Load(); {
	case pruned > 0:
		return fmt.Sprintf("Deleting %d events during this alarm was not enough.", pruned)
	case r.report.MaxEvents > 0:
		return fmt.Sprintf("Deleting the events under %s is not expected to clear the alarm, so none were deleted.", r.prefix)
	case !r.Settings.Actions.RecoverSpace.PruneEvents && mayHaveEvents:
		return fmt.Sprintf("Nothing was deleted. %s deletes the oldest events if that can clear the alarm.",
			r.suggest(config.ActionRecoverSpace, "--prune-events"))
	default:
		return "Nothing was deleted."
	}
}

// describeNextStep tells the operator how to shrink a database that is full of live keys.
func (r *run) describeNextStep(m etcd.MemberState, usage keyspace.Usage) string {
	if usage.Resource == "events" && usage.Prefix != r.prefix {
		return fmt.Sprintf("To delete the oldest events, run %s.",
			r.suggest(config.ActionRecoverSpace, "--prune-events", "--events-prefix="+usage.Prefix))
	}

	list, remove := formatCommand("kubectl", "get", usage.Resource, "--namespace", usage.Namespace), "kubectl delete"
	switch {
	case usage.Resource == "":
		list, remove = r.suggestEtcdctl(m.URL, "get", "--keys-only", "--limit=20", "--prefix", usage.Prefix), "etcdctl del"
	case usage.Namespace == "":
		list = formatCommand("kubectl", "get", usage.Resource, "--all-namespaces")
	}

	then := "The recovery then continues by itself."
	if r.isManual() {
		then = fmt.Sprintf("Then run %s again.", r.suggest(config.ActionRecoverSpace))
	}
	return fmt.Sprintf("Next, run %s and remove what is not needed with %s, or raise --quota-backend-bytes on every member. %s",
		list, remove, then)
}

// failedRecovery describes the cluster after a recovery that could not free enough space.
type failedRecovery struct {
	err         error
	quota       int64
	inUse       map[uint64]int64 // by the ID of each healthy voter
	compactedAt time.Time
}

// rememberFailure keeps the recovery from being repeated until the cluster changes. It returns err.
func (r *run) rememberFailure(err error) error {
	r.cluster.failedRecovery.Store(&failedRecovery{
		err:         err,
		quota:       r.observation.LowestQuota(),
		inUse:       sizesInUse(r.observation),
		compactedAt: time.Now(),
	})
	return err
}

// isRejection reports whether a request failed in a way that a retry would not change.
func isRejection(err error) bool {
	_, isRequest := errors.AsType[*etcd.Error](err)
	return isRequest && !etcd.IsTransient(err)
}

// checkWorthRetrying returns the error of the last recovery unless the cluster has changed since. Deleted keys free no
// space before a compaction, so it compacts once a minute to notice them.
func (r *run) checkWorthRetrying(ctx context.Context) error {
	last := r.cluster.failedRecovery.Load()
	if last == nil || last.differsFrom(r.observation) {
		return nil
	}

	compacted, err := r.compactedRevision(ctx)
	if err != nil {
		return err
	}
	if r.observation.Revision() > compacted && time.Since(last.compactedAt) >= time.Minute {
		_, err := r.compactToNewest(ctx)
		last.compactedAt = time.Now()
		if err != nil || last.differsFrom(r.observation) {
			return err
		}
	}
	return last.err
}

// differsFrom reports whether the quota, the healthy voters, or a size in use (by more than 1%) has changed.
func (f *failedRecovery) differsFrom(o *etcd.Observation) bool {
	isSimilar := func(before, now int64) bool { return max(before-now, now-before) <= before/100 }
	return o.LowestQuota() != f.quota || !maps.EqualFunc(f.inUse, sizesInUse(o), isSimilar)
}

func sizesInUse(o *etcd.Observation) map[uint64]int64 {
	sizes := map[uint64]int64{}
	for _, m := range o.HealthyVoters() {
		sizes[m.ID] = m.Status.DBInUse
	}
	return sizes
}

func (r *run) planDisarm(context.Context) error {
	r.allow("disarm the NOSPACE alarm, and check that writes are accepted", &Step{Kind: StepDisarm})
	return nil
}

// disarm clears all NOSPACE alarms, including those of members that are skipped or have been removed, and checks that
// the cluster accepts writes. It is also the disarm action.
func (r *run) disarm(ctx context.Context) error {
	return r.do(ctx, &Step{Kind: StepDisarm, Description: "disarm the NOSPACE alarm"}, func() error {
		ctx := context.WithoutCancel(ctx) // do not stop with only some of the alarms cleared
		m, _ := r.observation.MemberForReads()

		for _, alarm := range r.observation.Alarms {
			if alarm.Type != etcd.AlarmNoSpace {
				continue
			}
			if err := r.cluster.Client.Disarm(ctx, m.URL, alarm.MemberID); err != nil {
				return err
			}
		}

		if err := r.cluster.Client.TryWrite(ctx, m.URL); err != nil {
			return fmt.Errorf("the alarm was disarmed, but a write failed: %w", err)
		}

		r.cluster.forgetAlarm()
		r.report.Reason = "etcd accepts writes again"
		if pruned := r.report.PrunedKeys(); pruned > 0 {
			r.report.Reason += fmt.Sprintf(" after deleting %d events", pruned)
		}
		if skipped := slices.DeleteFunc(r.observation.Voters(), isHealthy); len(skipped) > 0 {
			r.report.Reason += "; skipped " + describeMembers(skipped)
		}
		return nil
	})
}
