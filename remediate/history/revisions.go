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
	// minRestoreTime is how long it takes at least to restore all but the smallest clusters. Any longer
	// interval between two observations counts as a gap.
	minRestoreTime = 10 * time.Second
	// startTimeError is the uncertainty in a process's start time. Linux derives the start time from the
	// boot time, which it reports only in whole seconds.
	startTimeError = 2 * time.Second
	// statusSlack is how many raft entries a voter may apply while assembling one Status response. The
	// slack is needed because the revision and the raft index in a response are not read atomically.
	statusSlack = 10

	// maxAge is how long samples are kept.
	maxAge = 7 * 24 * time.Hour
)

// sample records that the cluster had reached a revision at a given time.
type sample struct {
	at        time.Time // according to the local wall clock
	clusterID uint64
	revision  int64
	term      uint64 // raft term
	index     uint64 // raft index that every voter had applied
}

// revisions tracks the age of revisions. Each sample pairs the lowest revision reported by any voter with
// a time taken after the last voter responded. A key whose mod revision is at most the sample's revision
// was therefore written before that time. A lagging voter makes keys look younger, never older.
type revisions struct {
	samples []sample // sorted by time and by revision
	start   *clocks  // baseline for detecting wall clock jumps

	// These fields describe the last observation that had a revision.
	lastSeen *clocks // nil until there is such an observation
	last     sample
	leader   uint64 // reset to 0 by an observation without a revision

	// These fields describe the last observation that also had the members' start times.
	startsSeen time.Time
	started    time.Time // earliest process start
}

// needsRestoreCheck reports whether the cluster may have been restored since the last observation, which
// is the case after a gap in the observations or an election. Only the members' start times can then rule
// out a restore.
func (r *revisions) needsRestoreCheck(v *view, now clocks) bool {
	unobserved := r.lastSeen == nil || now.since(*r.lastSeen) > minRestoreTime
	elected := v.leader != r.leader || v.term != r.last.term
	return unobserved || elected
}

// add records an observation. If the older samples may be wrong, it drops them and returns the reason.
func (r *revisions) add(v *view, now clocks) (dropReason string) {
	dropReason = r.detectClockJump(now)
	if dropReason == "" && v.usable && len(r.samples) > 0 {
		dropReason = r.restoreEvidence(v, r.needsRestoreCheck(v, now))
	}
	if dropReason != "" {
		r.samples = nil
	}

	if !v.usable {
		r.leader = 0
		return dropReason
	}

	r.lastSeen = &now
	r.leader = v.leader
	r.last = sample{at: now.wall.Round(0), clusterID: v.clusterID, revision: v.minRevision, term: v.term, index: v.applied}

	if len(r.samples) == 0 || v.minRevision > r.samples[len(r.samples)-1].revision {
		r.samples = thin(append(r.samples, r.last), now.wall)
	}
	return dropReason
}

// addStartTimes drops the samples and returns the reason if every voter has been restarted since the start times were
// last read. Nothing else reveals a restore that fits between two observations and ends in the same term.
func (r *revisions) addStartTimes(v *view, now clocks) (dropReason string) {
	if v.started.IsZero() {
		return ""
	}

	isNewProcess := !r.started.IsZero() && v.started.Sub(r.started) > startTimeError
	if isNewProcess && !v.started.Add(startTimeError).Before(r.startsSeen) {
		r.samples = nil
		dropReason = "the cluster may have been restored: every voter was started after " + r.startsSeen.UTC().Format(time.RFC3339)
	}

	r.startsSeen, r.started = now.wall.Round(0), v.started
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

// restoreEvidence describes any evidence that the cluster was restored since the last observation, or
// returns "" if there is none. A restored cluster may keep its IDs and have a higher revision, but its
// raft log starts over and every member runs in a new process. gap is the result of needsRestoreCheck.
func (r *revisions) restoreEvidence(v *view, gap bool) string {
	last := r.last
	newRevisions := v.minRevision - last.revision
	newEntries := int64(v.index) - int64(last.index)

	// Each revision needs a raft entry. Allow an extra 5% because a busy voter may exceed statusSlack.
	maxNewRevisions := newEntries + newEntries/20 + statusSlack
	allVotersRestarted := !v.started.Add(startTimeError).Before(last.at)

	switch {
	case v.clusterID != last.clusterID:
		return "the cluster ID changed"
	case v.maxRevision < last.revision:
		return fmt.Sprintf("the cluster was restored: its revision decreased from %d to %d", last.revision, v.maxRevision)
	case v.term < last.term:
		return fmt.Sprintf("the cluster was restored: its raft term decreased from %d to %d", last.term, v.term)
	case newEntries < 0:
		return fmt.Sprintf("the cluster was restored: its raft index decreased from %d to %d", last.index, v.index)
	case newRevisions > maxNewRevisions:
		return fmt.Sprintf("the cluster was restored: its revision grew by %d, but its raft index by only %d",
			newRevisions, newEntries)
	case gap && v.started.IsZero():
		return "the cluster may have been restored while it was not observed: the start times of its members are unknown"
	case gap && allVotersRestarted:
		return fmt.Sprintf("the cluster may have been restored while it was not observed: every voter was started after %s",
			last.at.UTC().Format(time.RFC3339))
	}
	return ""
}

// thin keeps a week of samples small by dropping each sample that follows its predecessor by less than 1%
// of its own age. As a result, revisions look up to 2% younger than they are, but never older. Of the
// samples older than maxAge, only the newest is kept.
func thin(samples []sample, now time.Time) []sample {
	now = now.Round(0) // strip the monotonic reading
	firstRecent := sort.Search(len(samples), func(i int) bool { return now.Sub(samples[i].at) < maxAge })
	samples = samples[max(firstRecent-1, 0):]

	var kept []sample
	for i, s := range samples {
		isFirstOrLast := i == 0 || i == len(samples)-1
		minDistance := now.Sub(s.at) / 100 // 1% of the sample's age
		if isFirstOrLast || s.at.Sub(kept[len(kept)-1].at) >= minDistance {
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

	firstLater := sort.Search(len(r.samples), func(i int) bool { return r.samples[i].at.After(t.Round(0)) })
	if firstLater == 0 {
		return 0, false
	}
	return r.samples[firstLater-1].revision, true
}
