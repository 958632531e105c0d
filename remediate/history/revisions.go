// SPDX-License-Identifier: Apache-2.0

package history

import (
	"fmt"
	"sort"
	"time"
)

const (
	maxJump = time.Second // of the wall clock since the samples were taken
	// maxPause is the longest time between two observations without a gap: a cluster cannot be
	// restored faster.
	maxPause = 10 * time.Second
	// startError is how wrong a process's start time may be: Linux counts it from the boot time,
	// which it reports in whole seconds.
	startError = 2 * time.Second
	// busyEntries is how many entries a voter may apply between reading the revision and the
	// raft index for one Status, in addition to 5 % of what was written since the last one.
	busyEntries = 10

	maxAge = 7 * 24 * time.Hour
	// storeTime is the time between two writes of the samples. Without the last ones, keys look
	// younger than they are after a restart, which is safe.
	storeTime = 30 * time.Second
)

// Sample says that a revision was current at a time or before.
type Sample struct {
	At        time.Time // by our wall clock
	ClusterID uint64
	Revision  int64
	Term      uint64 // of raft
	Index     uint64 // of the raft log; every voter had applied it
}

// SampleStore keeps samples across restarts of this process.
type SampleStore interface {
	// Samples returns the samples of a cluster, oldest first.
	Samples(cluster string) []Sample
	PutSamples(cluster string, all []Sample)
}

// revisions knows how old revisions are. A sample pairs the lowest revision that a voter
// reports with the time after the last answer. So every key with this mod revision or a lower
// one is at least that old on every voter. A voter that lags makes keys look younger, never older.
type revisions struct {
	cluster string
	store   SampleStore

	samples []Sample // in order of time, each with a higher revision than the one before; never modified, only replaced
	stored  clocks   // when they were stored last
	start   *clocks  // to notice when the wall clock is set

	// Of the last observation with a revision. Without one there are no samples.
	seen   *clocks
	last   Sample
	leader uint64 // 0 if there was an observation without a revision since
}

// hasRevision says whether a quorum answers and agrees.
func (v *view) hasRevision() bool {
	return v.problem == "" && v.quorum && v.leader != 0 && v.clusterID != 0 && v.lowest > 0
}

// afterGap says whether the cluster may have been restored since the last observation, because
// it was not observed all the time or because it has elected a leader. Then the start times of
// the members' processes are needed.
func (r *revisions) afterGap(v *view, now clocks) bool {
	return r.seen == nil || now.since(*r.seen) > maxPause || v.leader != r.leader || v.term != r.last.Term
}

// add adds an observation. If the older samples may be wrong, it drops them and returns why.
func (r *revisions) add(v *view, now clocks) (dropped string) {
	drop := func(reason string) {
		dropped, r.samples = reason, nil
		r.put(now)
	}
	if r.start == nil {
		r.start = &now
	}
	if jump := now.jump(*r.start); jump.Abs() > maxJump {
		drop(fmt.Sprintf("the wall clock jumped by %s, or the machine was suspended", jump.Round(time.Millisecond)))
		r.start = &now
	}
	if !v.hasRevision() {
		r.leader = 0
		return dropped
	}
	gap, reason := r.afterGap(v, now), ""
	if r.seen == nil && r.store != nil {
		reason = r.load(now)
	}
	if reason == "" && len(r.samples) > 0 {
		reason = r.restored(v, gap)
	}
	if reason != "" {
		drop(reason)
	}
	r.seen, r.leader = &now, v.leader
	r.last = Sample{now.wall.Round(0), v.clusterID, v.lowest, v.term, v.applied}
	if n := len(r.samples); n > 0 && v.lowest <= r.samples[n-1].Revision {
		return dropped
	}
	first := len(r.samples) == 0
	r.samples = thin(append(r.samples, r.last), now.wall)
	if first || now.since(r.stored) >= storeTime {
		r.put(now)
	}
	return dropped
}

func (r *revisions) put(now clocks) {
	if r.store != nil {
		r.store.PutSamples(r.cluster, r.samples)
	}
	r.stored = now
}

// restored says why the cluster may have been restored since the last observation. A restored
// cluster may keep its ids and have a higher revision, but its raft log starts again, and every
// member runs in a new process.
func (r *revisions) restored(v *view, gap bool) string {
	last := r.last
	revisions, entries := v.lowest-last.Revision, int64(v.index)-int64(last.Index)
	switch {
	case v.clusterID != last.ClusterID:
		return "the cluster ID changed"
	case v.highest < last.Revision:
		return fmt.Sprintf("the cluster was restored: its revision went back from %d to %d", last.Revision, v.highest)
	case v.term < last.Term:
		return fmt.Sprintf("the cluster was restored: its raft term went back from %d to %d", last.Term, v.term)
	case entries < 0:
		return fmt.Sprintf("the cluster was restored: its raft index went back from %d to %d", last.Index, v.index)
	case revisions > entries+entries/20+busyEntries: // each revision needs an entry
		return fmt.Sprintf("the cluster was restored: its revision grew by %d, but its raft index by only %d", revisions, entries)
	case gap && v.started.IsZero():
		return "the cluster may have been restored while it was not observed: the start times of its members are unknown"
	case gap && !v.started.Add(startError).Before(last.At):
		return fmt.Sprintf("the cluster may have been restored while it was not observed: every voter was started after %s", last.At.UTC().Format(time.RFC3339))
	}
	return ""
}

// load reads the samples of an earlier process. It returns why they cannot be used.
func (r *revisions) load(now clocks) (reason string) {
	stored := r.store.Samples(r.cluster)
	if len(stored) == 0 {
		return ""
	}
	for i, s := range stored {
		if s.At.IsZero() || s.Revision <= 0 || s.Index == 0 ||
			i > 0 && (s.At.Before(stored[i-1].At) || s.Revision < stored[i-1].Revision || s.ClusterID != stored[i-1].ClusterID) {
			return "the stored samples are inconsistent"
		}
	}
	r.last = stored[len(stored)-1]
	if now.wall.Round(0).Before(r.last.At) {
		return "the wall clock was set back: the last stored sample is in the future"
	}
	r.samples = thin(stored, now.wall)
	return ""
}

// thin drops samples that are close to the one before, compared with their age, so that those
// of a week need little memory. Revisions look up to 2 % younger because of it, never older.
// The first sample before maxAge stays.
func thin(all []Sample, now time.Time) []Sample {
	now = now.Round(0)
	from := sort.Search(len(all), func(i int) bool { return now.Sub(all[i].At) < maxAge })
	all = all[max(from-1, 0):]
	var kept []Sample
	for i, s := range all {
		if i == 0 || i == len(all)-1 || s.At.Sub(kept[len(kept)-1].At) >= now.Sub(s.At)/100 {
			kept = append(kept, s)
		}
	}
	return kept
}

// valid says whether the samples can be used now: what happened since the last observation is
// unknown.
func (r *revisions) valid(now clocks) bool {
	return r.seen != nil && now.since(*r.seen) <= maxGap && now.jump(*r.start).Abs() <= maxJump
}

func (r *revisions) at(t time.Time, now clocks) (revision int64, ok bool) {
	if !r.valid(now) {
		return 0, false
	}
	later := sort.Search(len(r.samples), func(i int) bool { return r.samples[i].At.After(t.Round(0)) })
	if later == 0 {
		return 0, false
	}
	return r.samples[later-1].Revision, true
}
