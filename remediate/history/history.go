// SPDX-License-Identifier: Apache-2.0

// Package history records, in memory, what a single observation of a cluster cannot show: how long the cluster
// has been stable, and which revision was current at a given time.
//
// Both results are conservative. Time before the first observation does not count as stable, and revision
// samples that may be wrong are dropped.
package history

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

// maxGap is how long the revision samples stay valid without a usable observation.
const maxGap = 30 * time.Second

// History holds what was learned from the observations of one cluster. It is safe for concurrent use.
type History struct {
	clocks func() clocks

	mu        sync.Mutex
	addedAt   time.Time // when the last observation was added
	revisions revisions
	epoch     int

	last        view      // the last usable observation
	stableSince time.Time // zero before the first usable observation
	lastChange  string    // what happened at stableSince
}

// New returns an empty history.
func New() *History {
	start := time.Now()
	return &History{clocks: func() clocks { return clocks{wall: time.Now(), uptime: time.Since(start)} }}
}

// Add records an observation that has just finished. If that invalidates the revision samples, Add drops them and
// returns the reason.
func (h *History) Add(o *etcd.Observation) (dropReason string) {
	h.mu.Lock()
	defer h.mu.Unlock()

	now := h.clocks()
	v := newView(o)
	dropReason = h.revisions.addStartTimes(&v, now)

	// Of two overlapping observations, the one that ends later may have older revisions, which would look like a
	// restore.
	if !o.At.Before(h.addedAt) {
		h.addedAt = time.Now()
		if v.usable {
			h.noteChanges(v, now.wall)
		}
		dropReason = cmp.Or(h.revisions.add(&v, now), dropReason)
	}

	if dropReason != "" {
		h.epoch++
	}
	return dropReason
}

// noteChanges starts a new stable period if the cluster has changed since the last usable observation.
func (h *History) noteChanges(v view, now time.Time) {
	switch {
	case !h.last.usable:
		h.stableSince, h.lastChange = now, "the remediator began to observe the cluster"
	case v.members != h.last.members:
		h.stableSince, h.lastChange = now, "the member list changed"
	case v.term != h.last.term:
		h.stableSince, h.lastChange = now, "a leader was elected"
	case v.lastStarted.After(h.stableSince):
		h.stableSince, h.lastChange = v.lastStarted, "a member was started"
	}
	h.last = v
}

// StableSince returns the time of the last election, change to the member list, or known start of a member, and a
// description of that change. The time is zero if no observation has shown a quorum yet.
func (h *History) StableSince() (since time.Time, lastChange string) {
	h.mu.Lock()
	defer h.mu.Unlock()

	return h.stableSince, h.lastChange
}

// NeedsStartTimes reports whether an observation must include etcd.WithProcessInfo to rule out a restore. Adding
// such an observation without the members' start times drops the revision samples.
func (h *History) NeedsStartTimes(o *etcd.Observation) bool {
	h.mu.Lock()
	defer h.mu.Unlock()

	v := newView(o)
	return v.usable && h.revisions.needsRestoreCheck(&v, h.clocks())
}

// Epoch returns a number that changes whenever the cluster may have been restored or the clock has jumped. A
// revision that was read in another epoch may refer to different data.
func (h *History) Epoch() int {
	h.mu.Lock()
	defer h.mu.Unlock()

	return h.epoch
}

// RevisionAt returns the highest revision that is known to have existed at t. Keys whose mod revision is at most
// that revision have not changed since t. ok is false if no sample is that old or the samples cannot be trusted.
func (h *History) RevisionAt(t time.Time) (revision int64, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()

	return h.revisions.at(t, h.clocks())
}

// FirstSample returns the oldest revision sample. ok is false if there is none or it cannot be trusted.
func (h *History) FirstSample() (at time.Time, revision int64, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if !h.revisions.valid(h.clocks()) || len(h.revisions.samples) == 0 {
		return time.Time{}, 0, false
	}

	first := h.revisions.samples[0]
	return first.at, first.revision, true
}

// view summarizes the voters that respond and have a leader.
type view struct {
	usable    bool // those voters are a quorum and agree on the cluster, the leader, and the term
	clusterID uint64
	members   string // fingerprint of the member list
	leader    uint64
	term      uint64

	minRevision int64
	maxRevision int64
	index       uint64    // highest raft index
	applied     uint64    // lowest applied raft index
	started     time.Time // earliest process start according to the local clock; zero if unknown
	lastStarted time.Time // latest process start, likewise
}

func newView(o *etcd.Observation) view {
	voters := slices.DeleteFunc(o.Voters(), func(m etcd.MemberState) bool { return !m.Up() || m.Status.Leader == 0 })
	if len(voters) < etcd.QuorumSize(len(o.Voters())) || voters[0].MemberList == nil {
		return view{}
	}

	first := voters[0].Status
	v := view{
		usable:      true,
		clusterID:   first.ClusterID,
		members:     voters[0].MemberList.Fingerprint(),
		leader:      first.Leader,
		term:        first.RaftTerm,
		minRevision: first.Revision,
		applied:     first.RaftAppliedIndex,
	}

	var starts []time.Time
	for _, m := range voters {
		s := m.Status
		if s.ClusterID != v.clusterID || s.Leader != v.leader || s.RaftTerm != v.term {
			return view{}
		}

		v.minRevision = min(v.minRevision, s.Revision)
		v.maxRevision = max(v.maxRevision, s.Revision)
		v.index = max(v.index, s.RaftIndex)
		v.applied = min(v.applied, s.RaftAppliedIndex)

		if m.ProcessErr == nil && !m.Process.StartTime.IsZero() {
			starts = append(starts, m.Process.StartTime.Add(-m.Process.SkewMin)) // convert to the local clock
		}
	}

	if len(starts) > 0 {
		v.started = slices.MinFunc(starts, time.Time.Compare)
		v.lastStarted = slices.MaxFunc(starts, time.Time.Compare)
	}
	return v
}

// clocks is a reading of the wall clock and the monotonic clock. The two drift apart when the wall
// clock is set or the machine is suspended.
type clocks struct {
	wall   time.Time
	uptime time.Duration
}

// jump returns how far the wall clock has moved relative to the monotonic clock since an earlier reading.
// The result is negative if the wall clock was set back.
func (c clocks) jump(before clocks) time.Duration {
	wallElapsed := c.wall.Round(0).Sub(before.wall.Round(0)) // Round(0) strips the monotonic reading
	return wallElapsed - (c.uptime - before.uptime)
}

// since returns the time elapsed since an earlier reading, according to whichever clock advanced more.
func (c clocks) since(before clocks) time.Duration {
	return c.uptime - before.uptime + max(c.jump(before), 0)
}
