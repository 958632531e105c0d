// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/timeutil"
)

// Before a compaction to the newest revision, watchers are given time to receive that revision. The longer period
// applies while etcd reports slow watchers.
const (
	watcherGracePeriod     = 5 * time.Second
	slowWatcherGracePeriod = 30 * time.Second
)

func (r *run) planCompaction(ctx context.Context) error {
	keep := r.Settings.Actions.Compact.Keep

	compacted, err := r.compactedRevision(ctx)
	if err != nil {
		return err
	}

	revision, ageErr := r.revisionBefore(keep)
	if ageErr != nil {
		revision = r.observation.Revision()
	}
	if revision <= compacted {
		r.report.Reason = fmt.Sprintf("no revision after %d is older than %s", compacted, keep)
		return nil
	}

	if ageErr != nil {
		if err := r.planToWait(keep, "--keep", ageErr); err != nil {
			return err
		}
	}
	r.allow(fmt.Sprintf("remove the history that is older than %s", keep), &Step{Kind: StepCompact, tentative: true})
	return nil
}

// planToWait lets a manual run wait until it has observed the cluster for long enough to know which revisions have
// the given age. Any other run is refused with ageErr, since serve will try again.
func (r *run) planToWait(age time.Duration, flag string, ageErr error) error {
	if !r.isManual() {
		return ageErr
	}

	r.minAge = age
	r.allow(fmt.Sprintf("wait %s (%s), because etcd does not record when a revision was written", age, flag))
	return nil
}

// compactOldHistory is the compact action.
func (r *run) compactOldHistory(ctx context.Context) error {
	epoch := r.cluster.history.Epoch()
	revision, err := r.revisionBefore(r.Settings.Actions.Compact.Keep)
	if err != nil {
		return err
	}

	compacted, err := r.compactedRevision(ctx)
	if err != nil || revision <= compacted {
		return err
	}
	return r.compact(ctx, revision, epoch)
}

// compactToNewest removes all history once watchers have had time to catch up, and returns the revision that the
// cluster is then compacted to.
func (r *run) compactToNewest(ctx context.Context) (int64, error) {
	epoch := r.cluster.history.Epoch()
	revision := r.observation.Revision()

	compacted, err := r.compactedRevision(ctx)
	if err != nil {
		return 0, err
	}
	if revision > compacted {
		if err := r.waitForWatchers(ctx, revision); err != nil {
			return 0, err
		}
	}

	// Even if there is no history left, the members may still be working on another client's compaction.
	revision = max(revision, compacted)
	return revision, r.compact(ctx, revision, epoch)
}

func (r *run) waitForWatchers(ctx context.Context, revision int64) error {
	r.tell(fmt.Sprintf("give watchers time to receive revision %d", revision))
	start := time.Now()
	if err := timeutil.Sleep(ctx, watcherGracePeriod); err != nil {
		return err
	}

	isSlow := func(m etcd.MemberState) bool { return m.Process.SlowWatchers > 0 }
	for r.observe(ctx); slices.ContainsFunc(r.observation.HealthyVoters(), isSlow); r.observe(ctx) {
		if time.Since(start) >= slowWatcherGracePeriod {
			r.warn("watchers", fmt.Sprintf("etcd still reported slow watchers after %s; they may have to list their keys again",
				slowWatcherGracePeriod))
			break
		}

		r.progress("waiting up to %s for slow watchers", slowWatcherGracePeriod)
		if err := timeutil.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
	return nil
}

// compact sends the same compaction request to each healthy voter. A voter responds once it has finished compacting.
func (r *run) compact(ctx context.Context, revision int64, epoch int) error {
	s := &Step{
		Kind:        StepCompact,
		Description: fmt.Sprintf("remove the history before revision %d", revision),
		Revision:    revision,
		epoch:       epoch,
	}

	return r.do(ctx, s, func() error {
		s.BeforeBytes = largestInUse(r.observation)
		r.compactedOn = map[uint64]bool{}

		// Send the request to each voter twice. An etcd 3.6 member may report the freed pages only after its next
		// commit. A full cluster accepts no writes, so the second request is needed to cause that commit.
		voters := r.observation.HealthyVoters()
		for _, m := range slices.Concat(voters, voters) {
			if err := r.awaitCompaction(ctx, s, m); err != nil {
				return err
			}
			r.compactedOn[m.ID] = true
		}

		r.observe(context.WithoutCancel(ctx))
		s.AfterBytes = largestInUse(r.observation)
		return nil
	})
}

// awaitCompaction waits until a member has finished compacting to the step's revision. A compaction can take minutes,
// so a request that times out is repeated as long as the member is responding and has not restarted.
func (r *run) awaitCompaction(ctx context.Context, s *Step, m etcd.MemberState) error {
	for {
		if err := cmp.Or(r.mayContinue(ctx), checkNotRestored(ctx, r, s)); err != nil {
			return err
		}

		err := r.cluster.Client.Compact(ctx, m.URL, m.ID, s.Revision)
		if !errors.Is(err, context.DeadlineExceeded) {
			return err
		}

		r.observe(ctx)
		if current := r.member(m.ID); !current.Up() || hasRestarted(m, current) {
			return fmt.Errorf("%s stopped responding or restarted during the compaction: %w", m.DisplayName(), err)
		}
		r.progress("%s is still compacting after %s", m.DisplayName(), display.Duration(time.Since(s.StartedAt)))
	}
}

// revisionBefore returns the highest revision that is known to be older than age. It returns a *Refusal if revisions
// have not been recorded for long enough.
func (r *run) revisionBefore(age time.Duration) (int64, error) {
	revision, ok := r.cluster.history.RevisionAt(time.Now().Add(-age))
	if ok {
		return revision, nil
	}

	firstAt, _, sampled := r.cluster.history.FirstSample()
	if !sampled {
		return 0, Refuse("age", "the age of revisions is unknown because the cluster was not observed with a quorum")
	}
	return 0, Refuse("age", "no revision is known to be %s old until %s", age, display.Time(firstAt.Add(age)))
}

// compactedRevision returns the lowest revision that can still be read, which is 1 if the cluster has never been
// compacted.
func (r *run) compactedRevision(ctx context.Context) (int64, error) {
	m, _, err := r.reader()
	if err != nil {
		return 0, err
	}

	r.cluster.etcd.ForgetCompaction() // the cached revision may be from before a restore
	revision, err := r.cluster.etcd.CompactRevision(ctx, m.URL, m.Status)
	return max(revision, 1), err
}

// largestInUse returns the largest size in use among the healthy voters, in bytes.
func largestInUse(o *etcd.Observation) (largest int64) {
	for _, m := range o.HealthyVoters() {
		largest = max(largest, m.Status.DBInUse)
	}
	return largest
}
