// SPDX-License-Identifier: Apache-2.0

// Package history observes a cluster every few seconds and remembers what one observation
// cannot show: since when nothing has changed, and which revision was current when.
//
// Both are cautious. A cluster that was not observed for a while is not stable, and revision
// samples that may be wrong are dropped.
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
	interval = 5 * time.Second
	// maxGap is the longest time between two good observations: after it, nothing is known.
	maxGap = 30 * time.Second
)

// Options describe one cluster to watch.
type Options struct {
	Cluster string // its name in the store
	// Observe observes the cluster once and returns within a few seconds. After a gap it is
	// called with etcd.Processes: their start times show whether the cluster was restored.
	Observe func(ctx context.Context, extra etcd.Extra) *etcd.Observation
	Every   time.Duration // default 5 s
	Store   SampleStore   // keeps the samples across restarts; nil: they are lost
	Log     *slog.Logger  // nil: no logs
}

// History is what was observed of one cluster. It is safe for concurrent use.
type History struct {
	options Options
	clocks  func() clocks

	mu        sync.Mutex
	stability stability
	revisions revisions
	activity  activity
}

var _ remediate.History = (*History)(nil)

// New returns an empty history: the cluster is not stable before Run has observed it.
func New(o Options) *History {
	o.Every, o.Log = cmp.Or(o.Every, interval), cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	start := time.Now()
	return &History{
		options: o, revisions: revisions{cluster: o.Cluster, store: o.Store}, stability: stability{maintained: map[uint64]*clocks{}},
		activity: activity{latest: &etcd.Observation{}},
		clocks:   func() clocks { return clocks{time.Now(), time.Since(start)} },
	}
}

// Run observes the cluster until ctx ends.
func (h *History) Run(ctx context.Context) {
	tick := time.NewTicker(h.options.Every)
	defer tick.Stop()
	for {
		o := h.options.Observe(ctx, 0)
		if v := newView(o); h.afterGap(&v, h.clocks()) {
			o = h.options.Observe(ctx, etcd.Processes|etcd.FailFast)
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

// add adds an observation that ended before now.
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

func (h *History) afterGap(v *view, now clocks) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return v.hasRevision() && h.revisions.afterGap(v, now)
}

// Observed says whether the cluster was observed at least once.
func (h *History) Observed() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.stability.event != ""
}

// Stable implements remediate.History.
func (h *History) Stable() (since time.Time, last string) {
	now := h.clocks()
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.stability.stable(now)
}

// Changed implements remediate.History. Problems that other guards check are no change.
func (h *History) Changed(o *etcd.Observation) string {
	v := newView(o)
	h.mu.Lock()
	defer h.mu.Unlock()
	if v.problem != "" {
		return ""
	}
	return h.stability.change(&v)
}

// ExpectLeader implements remediate.History. It is valid for a minute, and for one change.
func (h *History) ExpectLeader(member uint64) {
	now := h.clocks()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stability.expected, h.stability.expectedAt = member, now
}

// Maintain implements remediate.History. done may be called more than once.
func (h *History) Maintain(member uint64) (done func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stability.maintained[member] = nil
	return sync.OnceFunc(func() {
		now := h.clocks()
		h.mu.Lock()
		defer h.mu.Unlock()
		h.stability.maintained[member] = &now
	})
}

// RevisionAt implements remediate.History: a key with this mod revision or a lower one has not
// changed since t.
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

// clocks are the wall clock and the monotonic clock at one time. They differ after somebody
// has set the wall clock, or after the machine was suspended.
type clocks struct {
	wall   time.Time
	uptime time.Duration
}

// jump returns by how much the wall clock was set since before.
func (c clocks) jump(before clocks) time.Duration {
	return c.wall.Round(0).Sub(before.wall.Round(0)) - (c.uptime - before.uptime)
}

// since returns the time since before, by the clock that shows more.
func (c clocks) since(before clocks) time.Duration {
	return c.uptime - before.uptime + max(c.jump(before), 0)
}
