// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
)

// compaction is the last known compacted revision.
type compaction struct {
	clusterID uint64
	head      int64 // revision of the key space at that time
	lowest    int64 // lowest readable revision; 0: not known
}

// askCompaction finds the compacted revision. The endpoint with the highest revision is asked,
// and if it fails the next one.
func (c *Cluster) askCompaction(ctx context.Context, o *Observation) (revision int64, err error) {
	var candidates []*Answers
	for i := range o.Endpoints {
		if e := &o.Endpoints[i]; e.Up() && e.Status.ClusterID == o.ClusterID {
			candidates = append(candidates, e)
		}
	}
	slices.SortStableFunc(candidates, func(a, b *Answers) int { return cmp.Compare(b.Status.Revision, a.Status.Revision) })
	err = errors.New("no endpoint is responding")
	for _, e := range candidates[:min(2, len(candidates))] {
		if revision, err = c.CompactRevision(ctx, e.URL, e.Status); err == nil {
			break
		}
	}
	return revision, err
}

// ForgetCompaction makes the next CompactRevision search all revisions. The last known result is
// wrong after a restore that went unnoticed.
func (c *Cluster) ForgetCompaction() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.compaction = compaction{}
}

// CompactRevision finds the revision of the last compaction; 0 if there was none. No request
// returns it, but a count at a revision fails with "compacted" in 0.2 ms, so the lowest readable
// revision is found by bisection. If there was no compaction since the last call, that takes one
// request. status is a recent answer of the endpoint.
func (c *Cluster) CompactRevision(ctx context.Context, url string, status Status) (int64, error) {
	client := c.Client(url)
	if client == nil {
		return 0, c.unknownEndpoint(url)
	}
	c.mu.Lock()
	known := c.compaction
	c.mu.Unlock()
	if status.ClusterID != known.clusterID || status.Revision < known.head { // another state was restored
		known = compaction{}
	}
	low, high := max(known.lowest, 1), max(status.Revision, 1) // the newest revision can always be read
	for next := low; ; next = low + (high-low)/2 {
		err := client.Read(ctx, false, next)
		switch {
		case err == nil:
			high = next
		case errors.Is(err, ErrCompacted):
			low = next + 1
		default:
			return 0, fmt.Errorf("find compacted revision at %s: %w", url, err)
		}
		if low >= high {
			break
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.compaction = compaction{clusterID: status.ClusterID, head: status.Revision, lowest: high}
	if high == 1 { // the first revision can be read: nothing was ever compacted
		return 0, nil
	}
	return high, nil
}
