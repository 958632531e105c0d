// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/metric"
)

var (
	clusterHashConsistent = gauge(
		"cluster_hash_consistent",
		"Whether all voters returned the same keyspace hash for the same revision. Absent if the hashes "+
			"cannot be compared.",
	)
	clusterHashRevision = gauge(
		"cluster_hash_revision",
		"Revision at which the voters' keyspace hashes were last compared. Absent if the last attempt was "+
			"inconclusive.",
	)
	clusterHashTimestamp = gauge(
		"cluster_hash_timestamp_seconds",
		"Unix time when the voters' keyspace hashes were last compared. Absent if the last attempt was "+
			"inconclusive.",
	)
)

func hashCollector() Spec {
	return Spec{
		Name: "hash",
		Help: "Data consistency between voters. At least 30s after a compaction, Maintenance.HashKV is called on " +
			"one voter at a time. Requires etcd 3.5.5 or later, and the root role if authentication is enabled.",
		Expensive:      true,
		ObserveOptions: etcd.WithCompactRevision,
		Metrics:        []*metric.Definition{clusterHashConsistent, clusterHashRevision, clusterHashTimestamp},
		New: func(d Deps) UpdateFunc {
			h := &hashChecker{cluster: d.Cluster}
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
	result          *HashResult
	err             error
}

func (h *hashChecker) update(o *etcd.Observation, out *Output) error {
	h.keepRunning()

	h.mu.Lock()
	defer h.mu.Unlock()

	h.lastObservation = o
	if o.CompactErr == nil && o.CompactRevision != h.compactRevision {
		h.compactRevision = o.CompactRevision
		h.nextComparison = o.At.Add(hashSettleTime)
	}

	if r := h.result; r != nil {
		out.Hash = r
		out.AddBool(clusterHashConsistent, r.Consistent)
		out.Add(clusterHashRevision, float64(r.Revision))
		out.Add(clusterHashTimestamp, unixSeconds(r.Time))
	}
	return errors.Join(o.CompactErr, h.err)
}

// check compares the hashes if a comparison is due and returns the delay until the next check.
func (h *hashChecker) check(ctx context.Context) time.Duration {
	h.mu.Lock()
	o := h.lastObservation
	revision := h.compactRevision
	isDue := revision != 0 && !time.Now().Before(h.nextComparison)
	h.mu.Unlock()
	if !isDue {
		return hashPollInterval
	}

	hashes, err := h.fetchHashes(ctx, o, revision)

	h.mu.Lock()
	defer h.mu.Unlock()

	compactedAgain := h.compactRevision != revision
	if ctx.Err() != nil || compactedAgain {
		return hashPollInterval
	}

	h.nextComparison = time.Now().Add(hashInterval)
	h.err = err
	h.result = nil
	if consistent, known := compareHashes(o.Voters(), hashes); known {
		h.result = &HashResult{Consistent: consistent, Revision: revision, Time: time.Now()}
	}
	return hashPollInterval
}

// fetchHashes asks one voter at a time for its hash at the given revision. The result is keyed by member ID.
func (h *hashChecker) fetchHashes(
	ctx context.Context, o *etcd.Observation, revision int64,
) (map[uint64]etcd.KVHash, error) {
	hashes := map[uint64]etcd.KVHash{}
	var errs []error

	for _, e := range backgroundEndpoints(o) {
		client := h.cluster.Client(e.URL)
		if e.Status.Learner || client == nil {
			continue
		}

		hash, err := client.HashKV(ctx, revision)
		if err == nil && hash.ClusterID == o.ClusterID {
			hashes[hash.MemberID] = hash
		}

		if isUnexpectedHashError(err) {
			errs = append(errs, fmt.Errorf("%s: %w", e.URL, err))
		}
	}
	return hashes, errors.Join(errs...)
}

// isUnexpectedHashError reports whether a HashKV error should fail the collector.
func isUnexpectedHashError(err error) bool {
	// ErrCompacted is expected after another compaction. Versions before etcd 3.5.5 cannot hash the
	// compacted revision, so they always return this error.
	if errors.Is(err, etcd.ErrCompacted) {
		return false
	}

	// A member that does not respond is already reported by endpoint_up.
	etcdErr, ok := errors.AsType[*etcd.Error](err)
	return ok && etcdErr.FromServer
}

// compareHashes reports whether all voters have the same hash. Hashes are comparable only if they cover the
// same revision range, and a member reports a different range after a restart.
//
// known is true if two comparable hashes differ, or if there are at least two voters and all of them
// returned comparable hashes.
func compareHashes(voters []etcd.MemberState, hashes map[uint64]etcd.KVHash) (consistent, known bool) {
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

	for _, m := range voters {
		if _, responded := hashes[m.ID]; !responded {
			return false, false
		}
	}

	allComparable := len(byRange) == 1
	return true, len(voters) > 1 && allComparable
}
