// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
)

var (
	hashMetrics metricList

	clusterHashConsistent = hashMetrics.gauge(
		"cluster_hash_consistent",
		"Whether the responding voters returned the same keyspace hash for the same revision. Absent if the hashes "+
			"cannot be compared.",
	)
	clusterHashRevision = hashMetrics.gauge(
		"cluster_hash_revision",
		"Revision at which the voters' keyspace hashes were last compared. Absent if the last attempt was "+
			"inconclusive.",
	)
	clusterHashTimestamp = hashMetrics.gauge(
		"cluster_hash_timestamp_seconds",
		"Unix time when the voters' keyspace hashes were last compared. Absent if the last attempt was "+
			"inconclusive.",
	)
)

func hashCollector() Spec {
	return Spec{
		Name: "hash",
		Help: "Data consistency between voters. Every 10 minutes and 30s after a compaction, Maintenance.HashKV is " +
			"called on one voter at a time. Requires the root role if authentication is enabled.",
		Expensive:      true,
		ObserveOptions: etcd.WithCompactRevision,
		Metrics:        hashMetrics,
		New: func(d Deps) UpdateFunc {
			h := &hashChecker{cluster: d.Cluster, lastAttempt: time.Now()}
			h.job = job{jobs: d.Jobs, log: d.Log, run: h.check, idleTimeout: hashIdleTimeout}
			return h.update
		},
	}
}

const (
	// hashSettleTime is how long to wait after a compaction before comparing hashes. Members compact
	// at their own pace, and the hash at a revision keeps changing until they have finished.
	hashSettleTime = 30 * time.Second
	// hashInterval is the time between comparisons at the same revision. It is long because a member may
	// have to read its whole database to compute a hash, which delays writes.
	hashInterval = 10 * time.Minute
	// hashPollInterval is how often the job checks whether a comparison is due.
	hashPollInterval = 10 * time.Second
	// hashIdleTimeout is how long comparisons continue after the last scrape.
	hashIdleTimeout = 10 * time.Minute
)

// HashResult is the result of comparing the voters' data.
type HashResult struct {
	Consistent bool
	Revision   int64
	Time       time.Time
}

// hashChecker compares the voters' data after each compaction.
type hashChecker struct {
	job
	cluster *etcd.Cluster

	mu              sync.Mutex
	lastObservation *etcd.Observation
	compactRevision int64
	nextComparison  time.Time
	lastAttempt     time.Time // when a comparison last ran to its end
	result          *HashResult
	err             error
}

func (h *hashChecker) update(o *etcd.Observation, out *Output) error {
	h.mu.Lock()
	defer h.mu.Unlock()

	h.lastObservation = o
	if o.CompactErr == nil && o.CompactRevision != h.compactRevision {
		h.compactRevision = o.CompactRevision
		h.nextComparison = o.At.Add(hashSettleTime)
	}
	h.keepRunning()

	if r := h.result; r != nil {
		out.AddBool(clusterHashConsistent, r.Consistent)
		out.Add(clusterHashRevision, float64(r.Revision))
		out.Add(clusterHashTimestamp, unixSeconds(r.Time))
	}

	out.Hash = h.result
	if !o.AnyUp() { // not the collector's fault
		return nil
	}

	out.HashErr = errors.Join(o.CompactErr, h.err)
	if waited := time.Since(h.lastAttempt); waited > 2*hashInterval {
		out.HashErr = fmt.Errorf("no comparison has finished for %s, because compactions keep interrupting it", display.Duration(waited))
	}
	return out.HashErr
}

// check compares the hashes if a comparison is due and returns the delay until the next check.
func (h *hashChecker) check(ctx context.Context) time.Duration {
	h.mu.Lock()
	o := h.lastObservation
	compactRevision := h.compactRevision
	isDue := o.AnyUp() && !time.Now().Before(h.nextComparison)
	h.mu.Unlock()
	if !isDue {
		return hashPollInterval
	}

	// Members remember the hash that they computed during a compaction, which makes that revision cheap to
	// compare. It is of no use before the first compaction, before etcd 3.5.5, or after a member has restarted.
	result, err := h.compare(ctx, o, compactRevision)
	if errors.Is(err, errIncomparable) || errors.Is(err, etcd.ErrCompacted) {
		result, err = h.compare(ctx, o, commonRevision(o))
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	compactedAgain := h.compactRevision != compactRevision || errors.Is(err, etcd.ErrCompacted)
	if ctx.Err() != nil || compactedAgain {
		h.nextComparison = time.Now().Add(hashSettleTime)
		return hashPollInterval
	}

	h.lastAttempt = time.Now()
	h.nextComparison = h.lastAttempt.Add(hashInterval)
	h.result, h.err = result, err
	return hashPollInterval
}

// commonRevision returns the newest revision that every healthy voter has.
func commonRevision(o *etcd.Observation) int64 {
	revision := o.Revision()
	for _, m := range o.HealthyVoters() {
		revision = min(revision, m.Status.Revision)
	}
	return revision
}

var errIncomparable = errors.New("the voters' hashes cover different revisions")

// compare asks one responding voter at a time for its hash at the given revision. It returns a result, an error, or
// neither if the other voters are down, which other metrics report.
func (h *hashChecker) compare(ctx context.Context, o *etcd.Observation, revision int64) (*HashResult, error) {
	if revision == 0 {
		return nil, errIncomparable
	}

	var hashes []etcd.KVHash
	var errs []error
	for _, m := range o.MembersForReads() {
		client := h.cluster.Client(m.URL)
		if m.Learner || client == nil || m.Status.Revision < revision { // a member that is cut off stays behind
			continue
		}

		if hash, err := client.HashKV(ctx, revision); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", m.URL, err))
		} else if hash.MemberID == m.ID { // a load balancer may have chosen another member
			hashes = append(hashes, hash)
		}
	}

	consistent, allComparable := compareHashes(hashes)
	hasEnoughHashes := len(hashes) >= min(len(o.Voters()), 2)
	lacksEndpoints := len(o.Members) == 0 || slices.ContainsFunc(o.Voters(), func(m etcd.MemberState) bool { return m.URL == "" })

	switch {
	case !consistent:
		return &HashResult{Consistent: false, Revision: revision, Time: time.Now()}, nil
	case len(errs) > 0:
		return nil, errors.Join(errs...)
	case !allComparable:
		return nil, errIncomparable
	case hasEnoughHashes && len(o.Members) > 0:
		return &HashResult{Consistent: true, Revision: revision, Time: time.Now()}, nil
	case lacksEndpoints:
		return nil, errors.New("cannot compare the hashes without endpoints for the other voters: enable discovery")
	default:
		return nil, nil
	}
}

// compareHashes reports whether all comparable hashes are equal. Hashes are comparable only if they cover the
// same revision range, and a member reports a different range after a restart.
func compareHashes(hashes []etcd.KVHash) (consistent, allComparable bool) {
	type revisionRange struct {
		from int64
		to   int64
	}

	byRange := map[revisionRange]uint32{}
	for _, h := range hashes {
		revisions := revisionRange{from: h.CompactRevision, to: h.HashRevision}
		if other, ok := byRange[revisions]; ok && other != h.Hash {
			return false, true
		}
		byRange[revisions] = h.Hash
	}
	return true, len(byRange) <= 1
}
