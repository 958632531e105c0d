// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

func hashCollector() Collector {
	return Collector{
		Name: "hash", Expensive: true,
		Help:  "Whether the voters have the same data (Maintenance.HashKV at the compacted revision, one voter at a time, at least 30 s after a compaction; etcd 3.5.5 and later; with authentication enabled the user needs the root role).",
		Needs: etcd.Compaction,
		Metrics: []Metric{
			gauge("cluster_hash_consistent", "Whether all voters returned the same hash of the key space at the same revision. Missing if they cannot be compared."),
			gauge("cluster_hash_revision", "Revision of that comparison."),
			gauge("cluster_hash_timestamp_seconds", "Unix time of that comparison."),
		},
		New: func(d Deps) Update {
			h := &hashes{cluster: d.Cluster}
			h.job = job{jobs: d.Jobs, log: d.Log, run: h.run, idle: 10 * time.Minute}
			return h.update
		},
	}
}

const (
	// hashSettle is the minimum age of a compaction: members compact at their own pace, and
	// the hash at a revision changes until they are done.
	hashSettle = 30 * time.Second
	// hashInterval is the time between two comparisons at the same revision. For a hash, a member
	// may have to read its whole database, and delays writes meanwhile.
	hashInterval = 10 * time.Minute
)

// hashes compares the data of the voters after each compaction.
type hashes struct {
	job
	cluster *etcd.Cluster

	mu        sync.Mutex
	latest    *etcd.Observation
	compacted int64
	due       time.Time // when to compare
	result    *HashResult
	err       error
}

// HashResult is a comparison of the data of the voters.
type HashResult struct {
	Consistent bool
	Revision   int64
	Time       time.Time
}

func (h *hashes) update(o *etcd.Observation, out *Output) error {
	h.want()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.latest = o
	if o.CompactErr == nil && o.CompactRevision != h.compacted {
		h.compacted, h.due = o.CompactRevision, o.At.Add(hashSettle)
	}
	if r := h.result; r != nil {
		out.Hash = r
		out.AddBool("cluster_hash_consistent", r.Consistent)
		out.Add("cluster_hash_revision", float64(r.Revision))
		out.Add("cluster_hash_timestamp_seconds", seconds(r.Time))
	}
	return errors.Join(o.CompactErr, h.err)
}

func (h *hashes) run(ctx context.Context) time.Duration {
	const pause = 10 * time.Second
	h.mu.Lock()
	o, revision, due := h.latest, h.compacted, h.due
	h.mu.Unlock()
	if revision == 0 || time.Now().Before(due) {
		return pause
	}
	answers := map[uint64]etcd.KVHash{}
	var errs []error
	for _, e := range backgroundEndpoints(o) {
		scanner := h.cluster.Client(e.URL)
		if e.Status.Learner || scanner == nil {
			continue
		}
		hash, err := scanner.HashKV(ctx, revision)
		if err == nil && hash.ClusterID == o.ClusterID {
			answers[hash.MemberID] = hash
		}
		// ErrCompacted: by the next compaction, or before 3.5.5, which has no such hash. A member
		// that does not answer is not an error: endpoint_up reports it.
		if refused, ok := errors.AsType[*etcd.Error](err); ok && refused.Answered && !errors.Is(err, etcd.ErrCompacted) {
			errs = append(errs, fmt.Errorf("%s: %w", e.URL, err))
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if ctx.Err() != nil || h.compacted != revision {
		return pause
	}
	h.due, h.err, h.result = time.Now().Add(hashInterval), errors.Join(errs...), nil
	if consistent, known := compareHashes(o.Voters(), answers); known {
		h.result = &HashResult{Consistent: consistent, Revision: revision, Time: time.Now()}
	}
	return pause
}

// compareHashes compares the hashes of the same range of revisions. A member that was restarted
// reports another range. The voters are consistent if all of them have the same hash.
func compareHashes(voters []etcd.MemberState, answers map[uint64]etcd.KVHash) (consistent, known bool) {
	hashes := map[[2]int64]uint32{} // by range
	for _, a := range answers {
		revisions := [2]int64{a.CompactRevision, a.HashRevision}
		if other, ok := hashes[revisions]; ok && other != a.Hash {
			return false, true
		}
		hashes[revisions] = a.Hash
	}
	for _, m := range voters {
		if _, answered := answers[m.ID]; !answered {
			return false, false
		}
	}
	return true, len(voters) > 1 && len(hashes) == 1
}
