// SPDX-License-Identifier: Apache-2.0

package history

import (
	"fmt"
	"sort"
	"time"
)

const (
	// maxJump is how far the wall clock may jump before the samples are dropped.
	maxJump = time.Second
	// minRestoreTime is a lower bound on how long it takes to restore a cluster. Any longer interval
	// between two observations counts as a gap.
	minRestoreTime = 10 * time.Second
	// startTimeError is the uncertainty in a process's start time. Linux derives the start time from the
	// boot time, which it reports only in whole seconds.
	startTimeError = 2 * time.Second
	// statusSlack is how many raft entries a voter may apply while assembling one Status response. The
	// slack is needed because the revision and the raft index in a response are not read atomically.
	statusSlack = 10

	// maxAge is how long samples are kept.
	maxAge = 7 * 24 * time.Hour
	// storeInterval is how often the samples are written to the store. If a restart loses the newest
	// samples, keys look younger than they are, which is safe.
	storeInterval = 30 * time.Second
)

// Sample records that the cluster had reached a revision at a given time.
type Sample struct {
	At        time.Time // according to the local wall clock
	ClusterID uint64
	Revision  int64
	Term      uint64 // raft term
	Index     uint64 // raft index that every voter had applied
}

// SampleStore keeps samples across restarts of this process.
type SampleStore interface {
	// Samples returns a cluster's samples, oldest first.
	Samples(cluster string) []Sample
	// PutSamples replaces a cluster's samples.
	PutSamples(cluster string, samples []Sample)
}

// revisions tracks the age of revisions. Each sample pairs the lowest revision reported by any voter with
// a time taken after the last voter responded. A key whose mod revision is at most the sample's revision
// was therefore written before that time. A lagging voter makes keys look younger, never older.
type revisions struct {
	cluster string
	store   SampleStore

	// samples is sorted by time and by revision. Its elements are never modified.
	samples    []Sample
	lastStored clocks  // when the samples were last stored
	start      *clocks // baseline for detecting wall clock jumps

	// These fields describe the last observation that had a revision.
	lastSeen *clocks // nil until there is such an observation
	last     Sample
	leader   uint64 // reset to 0 by an observation without a revision
}

// hasRevision reports whether the view's revision can be trusted: a quorum of voters responded, and they
// agree on the cluster and its leader.
func (v *view) hasRevision() bool {
	return v.problem == "" && v.quorum && v.leader != 0 && v.clusterID != 0 && v.minRevision > 0
}

// needsRestoreCheck reports whether the cluster may have been restored since the last observation, which
// is the case after a gap in the observations or an election. Only the members' start times can then rule
// out a restore.
func (r *revisions) needsRestoreCheck(v *view, now clocks) bool {
	unobserved := r.lastSeen == nil || now.since(*r.lastSeen) > minRestoreTime
	elected := v.leader != r.leader || v.term != r.last.Term
	return unobserved || elected
}

// add records an observation. If the older samples may be wrong, it drops them and returns the reason.
func (r *revisions) add(v *view, now clocks) (dropReason string) {
	if reason := r.detectClockJump(now); reason != "" {
		r.dropSamples(now)
		dropReason = reason
	}

	if !v.hasRevision() {
		r.leader = 0
		return dropReason
	}

	if reason := r.verifySamples(v, now); reason != "" {
		r.dropSamples(now)
		dropReason = reason
	}

	r.sample(v, now)
	return dropReason
}

// detectClockJump returns a description of a wall clock jump, or "" if the clock has not jumped. Each jump
// is reported only once.
func (r *revisions) detectClockJump(now clocks) string {
	if r.start == nil {
		r.start = &now
	}

	jump := now.jump(*r.start)
	if jump.Abs() <= maxJump {
		return ""
	}

	r.start = &now
	return fmt.Sprintf("the wall clock jumped by %s, or the machine was suspended", jump.Round(time.Millisecond))
}

// verifySamples returns the reason that the samples may not apply to the observed cluster, or "" if they
// do apply. On the first observation, it loads the stored samples before checking them.
func (r *revisions) verifySamples(v *view, now clocks) (reason string) {
	gap := r.needsRestoreCheck(v, now)

	if r.lastSeen == nil && r.store != nil {
		if reason := r.load(now); reason != "" {
			return reason
		}
	}

	if len(r.samples) == 0 {
		return ""
	}
	return r.restoreEvidence(v, gap)
}

// dropSamples deletes all samples, both in memory and in the store.
func (r *revisions) dropSamples(now clocks) {
	r.samples = nil
	r.persist(now)
}

// sample remembers the observation and adds a sample if the revision has grown.
func (r *revisions) sample(v *view, now clocks) {
	r.lastSeen = &now
	r.leader = v.leader
	r.last = Sample{
		At:        now.wall.Round(0),
		ClusterID: v.clusterID,
		Revision:  v.minRevision,
		Term:      v.term,
		Index:     v.applied,
	}

	first := len(r.samples) == 0
	if !first && v.minRevision <= r.samples[len(r.samples)-1].Revision {
		return
	}

	r.samples = thin(append(r.samples, r.last), now.wall)
	if first || now.since(r.lastStored) >= storeInterval {
		r.persist(now)
	}
}

// persist writes the samples to the store, if there is one.
func (r *revisions) persist(now clocks) {
	if r.store != nil {
		r.store.PutSamples(r.cluster, r.samples)
	}
	r.lastStored = now
}

// restoreEvidence describes any evidence that the cluster was restored since the last observation, or
// returns "" if there is none. A restored cluster may keep its IDs and have a higher revision, but its
// raft log starts over and every member runs in a new process. gap is the result of needsRestoreCheck.
func (r *revisions) restoreEvidence(v *view, gap bool) string {
	last := r.last
	newRevisions := v.minRevision - last.Revision
	newEntries := int64(v.index) - int64(last.Index)

	// Each revision needs a raft entry. Allow an extra 5% because a busy voter may exceed statusSlack.
	maxNewRevisions := newEntries + newEntries/20 + statusSlack
	allVotersRestarted := !v.started.Add(startTimeError).Before(last.At)

	switch {
	case v.clusterID != last.ClusterID:
		return "the cluster ID changed"
	case v.maxRevision < last.Revision:
		return fmt.Sprintf("the cluster was restored: its revision decreased from %d to %d", last.Revision, v.maxRevision)
	case v.term < last.Term:
		return fmt.Sprintf("the cluster was restored: its raft term decreased from %d to %d", last.Term, v.term)
	case newEntries < 0:
		return fmt.Sprintf("the cluster was restored: its raft index decreased from %d to %d", last.Index, v.index)
	case newRevisions > maxNewRevisions:
		return fmt.Sprintf("the cluster was restored: its revision grew by %d, but its raft index by only %d",
			newRevisions, newEntries)
	case gap && v.started.IsZero():
		return "the cluster may have been restored while it was not observed: the start times of its members are unknown"
	case gap && allVotersRestarted:
		return fmt.Sprintf("the cluster may have been restored while it was not observed: every voter was started after %s",
			last.At.UTC().Format(time.RFC3339))
	}
	return ""
}

// load reads the samples that an earlier process stored. If they cannot be used, it returns the reason.
func (r *revisions) load(now clocks) (reason string) {
	stored := r.store.Samples(r.cluster)
	if len(stored) == 0 {
		return ""
	}
	if !consistent(stored) {
		return "the stored samples are inconsistent"
	}

	r.last = stored[len(stored)-1]
	if now.wall.Round(0).Before(r.last.At) {
		return "the wall clock was set back: the last stored sample is in the future"
	}

	r.samples = thin(stored, now.wall)
	return ""
}

// consistent reports whether the samples are complete, sorted, and from a single cluster.
func consistent(samples []Sample) bool {
	for i, s := range samples {
		complete := !s.At.IsZero() && s.Revision > 0 && s.Index != 0
		if !complete {
			return false
		}
		if i == 0 {
			continue
		}

		previous := samples[i-1]
		outOfOrder := s.At.Before(previous.At) || s.Revision < previous.Revision
		if outOfOrder || s.ClusterID != previous.ClusterID {
			return false
		}
	}
	return true
}

// thin keeps a week of samples small by dropping each sample that follows its predecessor by less than 1%
// of its own age. As a result, revisions look up to 2% younger than they are, but never older. Of the
// samples older than maxAge, only the newest is kept.
func thin(samples []Sample, now time.Time) []Sample {
	now = now.Round(0) // strip the monotonic reading
	firstRecent := sort.Search(len(samples), func(i int) bool { return now.Sub(samples[i].At) < maxAge })
	samples = samples[max(firstRecent-1, 0):]

	var kept []Sample
	for i, s := range samples {
		isFirstOrLast := i == 0 || i == len(samples)-1
		minDistance := now.Sub(s.At) / 100 // 1% of the sample's age
		if isFirstOrLast || s.At.Sub(kept[len(kept)-1].At) >= minDistance {
			kept = append(kept, s)
		}
	}
	return kept
}

// valid reports whether the samples can be used, which requires a recent observation and no jump in the
// wall clock.
func (r *revisions) valid(now clocks) bool {
	if r.lastSeen == nil {
		return false
	}

	recentlyObserved := now.since(*r.lastSeen) <= maxGap
	clockJumped := now.jump(*r.start).Abs() > maxJump
	return recentlyObserved && !clockJumped
}

// at returns the revision of the newest sample that was taken no later than t.
func (r *revisions) at(t time.Time, now clocks) (revision int64, ok bool) {
	if !r.valid(now) {
		return 0, false
	}

	firstLater := sort.Search(len(r.samples), func(i int) bool { return r.samples[i].At.After(t.Round(0)) })
	if firstLater == 0 {
		return 0, false
	}
	return r.samples[firstLater-1].Revision, true
}
