// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/etcd/mutate"
	"github.com/etcdops/etcdops/remediate/history"
)

const (
	// ObserveInterval is how often a cluster must be observed for its history to stay usable.
	ObserveInterval = 5 * time.Second
	// observeTimeout limits how long an observation waits for unresponsive endpoints.
	observeTimeout = 4500 * time.Millisecond

	// KeyPrefix is the prefix of the etcd keys for the election and the lock.
	KeyPrefix = "/etcdops/remediator/"
	// LeaseTTL is how long the election and the lock outlive the process that holds them.
	LeaseTTL = 15 * time.Second
)

// Cluster is the connection to an etcd cluster, along with what carries over from one run to the next. It is safe
// for concurrent use.
type Cluster struct {
	Config config.Cluster
	Client *mutate.Client

	etcd    *etcd.Cluster
	history *history.History
	state   *StateFile
	log     *slog.Logger

	// These two are forgotten when the NOSPACE alarm ends.
	prunedInAlarm  atomic.Int64
	failedRecovery atomic.Pointer[failedRecovery]

	verifiedRescue atomic.Value                 // path of the last rescue snapshot that was verified
	backups        atomic.Pointer[[]backupFile] // the last listing of the store, or nil before the first
	futureBackups  sync.Map                     // the names of the backups that were ever listed before their time
	stuckLocations sync.Map                     // the stores for which a transfer is still waiting; see runTransfer

	// IsElected is whether this replica was the elected one when that was last known.
	IsElected atomic.Bool

	mu sync.Mutex
	// healthyInAlarm holds the IDs of the voters that were healthy during the current NOSPACE alarm.
	healthyInAlarm map[uint64]bool
	// An observation that began before this time cannot show that a member has survived its defragmentation.
	defragEndsAt time.Time
}

// NewCluster returns a cluster that is not connected yet. The caller must close it.
func NewCluster(cfg config.Cluster, state *StateFile, log *slog.Logger) *Cluster {
	log = log.With("cluster", cfg.Name)
	connection := etcd.NewCluster(cfg, log)

	return &Cluster{
		Config:  cfg,
		Client:  mutate.New(connection),
		etcd:    connection,
		history: history.New(),
		state:   state,
		log:     log,

		healthyInAlarm: map[uint64]bool{},
	}
}

// Close closes the connections.
func (c *Cluster) Close() { c.etcd.Close() }

// Observe queries every endpoint, without adding entries to the raft log, and records the result in the history.
func (c *Cluster) Observe(ctx context.Context) *etcd.Observation { return c.observe(ctx, 0) }

func (c *Cluster) observe(ctx context.Context, options etcd.ObserveOption) *etcd.Observation {
	observeCtx, cancel := context.WithTimeout(ctx, observeTimeout)
	defer cancel()

	o := c.etcd.Observe(observeCtx, options)
	if ctx.Err() != nil { // the observation is incomplete
		return o
	}
	if options&etcd.WithProcessInfo == 0 && c.history.NeedsStartTimes(o) {
		return c.observe(ctx, etcd.WithProcessInfo|etcd.FailFast)
	}

	if reason := c.history.Add(o); reason != "" {
		c.log.Info("revision samples dropped", "reason", reason)
	}
	if isWritable(o) {
		c.forgetAlarm()
	}
	c.followDefragmentations(o)
	return o
}

// isWritable reports whether the cluster is known to have a quorum and no NOSPACE alarm.
func isWritable(o *etcd.Observation) bool {
	return o.AlarmsErr == nil && !o.NoSpace() && len(o.HealthyVoters()) > 0
}

func (c *Cluster) forgetAlarm() {
	c.prunedInAlarm.Store(0)
	c.failedRecovery.Store(nil)
}

// followDefragmentations keeps State.Unfinished up to date. It also notes the defragmentations of other processes,
// which may die along with the member.
func (c *Cluster) followDefragmentations(o *etcd.Observation) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if id := c.state.Get(c.Config.Name).Unfinished; id != 0 && o.At.After(c.defragEndsAt) {
		m, isListed := o.Member(id)
		wasRemoved := !isListed && o.MemberListErr == nil
		if wasRemoved || (isHealthy(m) && !m.Defragmenting()) {
			c.state.Update(c.Config.Name, func(s *State) { s.Unfinished = 0 })
		}
	}

	if isWritable(o) {
		clear(c.healthyInAlarm)
	}

	for _, m := range o.Voters() {
		// A short defragmentation is easy to miss. Unless this replica is the one that acts, it has to assume that a
		// member that goes down under NOSPACE was being defragmented.
		wentDown := c.healthyInAlarm[m.ID] && !m.Up()
		if isKnownToDefragment(m) || (wentDown && !c.IsElected.Load()) {
			c.markUnfinished(m.ID)
		}
		c.healthyInAlarm[m.ID] = m.Up() && (c.healthyInAlarm[m.ID] || (o.NoSpace() && isHealthy(m)))
	}
}

// markUnfinished sets State.Unfinished unless it already names a member.
func (c *Cluster) markUnfinished(member uint64) {
	if c.state.Get(c.Config.Name).Unfinished == 0 {
		c.state.Update(c.Config.Name, func(s *State) { s.Unfinished = member })
	}
}

// expectDefragUntil records that a member's defragmentation may last until the given time.
func (c *Cluster) expectDefragUntil(member uint64, end time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.defragEndsAt = end
	c.markUnfinished(member)
}

// CheckStable returns a *Refusal unless the cluster has been observed to be stable for the required time.
func (c *Cluster) CheckStable(required time.Duration) error {
	since, lastChange := c.history.StableSince()
	switch {
	case required == 0:
		return nil
	case since.IsZero():
		return Refuse("stable", "the cluster has not been observed with a quorum yet")
	case time.Since(since) < required:
		return Refuse("stable", "the cluster must be stable for %s (stable_for), but %s at %s",
			required, lastChange, display.Time(since))
	}
	return nil
}

// Elected returns the name of the replica that has won the election, or "" if no replica holds a lease.
func (c *Cluster) Elected(ctx context.Context, o *etcd.Observation) (string, error) {
	m, _ := o.MemberForReads()
	if len(o.HealthyVoters()) == 0 {
		return "", errNoReader
	}

	name, err := c.Client.Leader(ctx, m.URL, KeyPrefix)
	if errors.Is(err, etcd.ErrPermissionDenied) { // no replica with these credentials can have campaigned
		return "", nil
	}
	return name, err
}

var errNoReader = errors.New("no voter can serve a linearizable read")

// reader returns the member to use for reading keys, and its client.
func (r *run) reader() (etcd.MemberState, *etcd.Client, error) {
	m, _ := r.observation.MemberForReads()
	if len(r.observation.HealthyVoters()) == 0 {
		return m, nil, errNoReader
	}

	client, err := r.client(m)
	return m, client, err
}

// client returns the client for a member's endpoint.
func (r *run) client(m etcd.MemberState) (*etcd.Client, error) {
	client := r.cluster.etcd.Client(m.URL)
	if client == nil {
		return nil, fmt.Errorf("%s no longer has an endpoint", m.DisplayName())
	}
	return client, nil
}

// member returns what the newest observation says about a member. A member that is not listed counts as down.
func (r *run) member(id uint64) etcd.MemberState {
	m, _ := r.observation.Member(id)
	return m
}

func isHealthy(m etcd.MemberState) bool { return m.Healthy().Status == etcd.True }

func isLeader(m etcd.MemberState) bool { return m.Up() && m.Status.Leader == m.ID }

// isKnownToDefragment is like Defragmenting, but does not count a member that is merely stalled.
func isKnownToDefragment(m etcd.MemberState) bool {
	return m.Process.DefragInflight || m.FailureReason == etcd.ReasonDefragmenting
}

// hasRestarted reports whether a member is known to run in another process than before.
func hasRestarted(before, now etcd.MemberState) bool {
	const startTimeError = time.Second
	return !before.Process.StartTime.IsZero() && now.Process.StartTime.Sub(before.Process.StartTime) > startTimeError
}
