// SPDX-License-Identifier: Apache-2.0

// Package history observes a cluster every few seconds and records what a single observation cannot show:
// how long the cluster has been stable and which revision was current at a given time.
//
// Both results are conservative. A cluster that has not been observed for a while does not count as
// stable, and revision samples that may be wrong are dropped.
package history

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

const (
	defaultInterval = 5 * time.Second
	// maxGap is how long the history stays valid without a successful observation.
	maxGap = 30 * time.Second
)

// Options configure the History of one cluster.
type Options struct {
	// Cluster is the key under which the samples are stored.
	Cluster string
	// Observe observes the cluster once and returns within a few seconds. After an election or a gap in the
	// observations, extra includes etcd.WithProcessInfo because the members' start times show whether the
	// cluster may have been restored.
	Observe func(ctx context.Context, extra etcd.ObserveOption) *etcd.Observation
	// Interval is the time between observations. The default is 5 seconds.
	Interval time.Duration
	// Store keeps the revision samples across restarts. It is optional.
	Store SampleStore
	// Log receives messages about cluster changes and dropped samples. It is optional.
	Log *slog.Logger
}

// History holds the past observations of one cluster. It is safe for concurrent use.
type History struct {
	options Options
	clocks  func() clocks

	mu        sync.Mutex
	stability stability
	revisions revisions
	activity  activity
}

var _ remediate.History = (*History)(nil)

// New returns an empty history. The cluster does not count as stable until Run has observed it.
func New(o Options) *History {
	o.Interval = cmp.Or(o.Interval, defaultInterval)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))

	start := time.Now()
	return &History{
		options:   o,
		clocks:    func() clocks { return clocks{wall: time.Now(), uptime: time.Since(start)} },
		stability: stability{maintenanceEndedAt: map[uint64]*clocks{}},
		revisions: revisions{cluster: o.Cluster, store: o.Store},
		activity:  activity{latest: &etcd.Observation{}},
	}
}

// Run observes the cluster until ctx is canceled.
func (h *History) Run(ctx context.Context) {
	tick := time.NewTicker(h.options.Interval)
	defer tick.Stop()

	for {
		o := h.options.Observe(ctx, 0)
		if v := newView(o); h.needsRestoreCheck(&v, h.clocks()) {
			// Observe again, this time including the members' start times, to rule out a restore.
			o = h.options.Observe(ctx, etcd.WithProcessInfo|etcd.FailFast)
		}
		if ctx.Err() != nil { // the observation is incomplete
			return
		}

		h.mu.Lock()
		h.activity.add(o)
		h.mu.Unlock()
		h.add(newView(o), h.clocks())

		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// add records an observation. The clocks must have been read after the observation finished.
func (h *History) add(v view, now clocks) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if change := h.stability.add(v, now); change != "" {
		h.options.Log.Info("cluster changed", "change", change)
	}
	if reason := h.revisions.add(&v, now); reason != "" {
		h.options.Log.Warn("revision samples dropped", "reason", reason)
	}
}

func (h *History) needsRestoreCheck(v *view, now clocks) bool {
	h.mu.Lock()
	defer h.mu.Unlock()

	return v.hasRevision() && h.revisions.needsRestoreCheck(v, now)
}

// Observed reports whether the cluster has been observed at least once.
func (h *History) Observed() bool {
	h.mu.Lock()
	defer h.mu.Unlock()

	return h.stability.event != ""
}

// StableSince implements remediate.History.
func (h *History) StableSince() (since time.Time, last string) {
	now := h.clocks()

	h.mu.Lock()
	defer h.mu.Unlock()

	return h.stability.stable(now)
}

// DescribeChange implements remediate.History. It returns an empty string for an unusable observation because
// other guards report what is wrong in that case.
func (h *History) DescribeChange(o *etcd.Observation) string {
	v := newView(o)

	h.mu.Lock()
	defer h.mu.Unlock()

	if v.problem != "" {
		return ""
	}
	return h.stability.change(&v)
}

// ExpectLeader implements remediate.History. The expectation covers one leader change and expires after a
// minute.
func (h *History) ExpectLeader(member uint64) {
	now := h.clocks()

	h.mu.Lock()
	defer h.mu.Unlock()

	h.stability.expectedLeader = member
	h.stability.expectedAt = now
}

// BeginMaintenance implements remediate.History. The returned function may be called more than once.
func (h *History) BeginMaintenance(member uint64) (done func()) {
	h.mu.Lock()
	defer h.mu.Unlock()

	h.stability.maintenanceEndedAt[member] = nil // no end time yet
	return sync.OnceFunc(func() {
		now := h.clocks()
		h.mu.Lock()
		defer h.mu.Unlock()
		h.stability.maintenanceEndedAt[member] = &now
	})
}

// RevisionAt implements remediate.History. Keys whose mod revision is at most the returned revision
// have not changed since t.
func (h *History) RevisionAt(t time.Time) (revision int64, ok bool) {
	now := h.clocks()

	h.mu.Lock()
	defer h.mu.Unlock()

	return h.revisions.at(t, now)
}

// FirstSample implements remediate.History.
func (h *History) FirstSample() (at time.Time, revision int64, ok bool) {
	now := h.clocks()

	h.mu.Lock()
	defer h.mu.Unlock()

	if !h.revisions.valid(now) || len(h.revisions.samples) == 0 {
		return time.Time{}, 0, false
	}

	first := h.revisions.samples[0]
	return first.At, first.Revision, true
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
