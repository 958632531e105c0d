// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
)

// compaction caches the result of the last search for the compacted revision.
type compaction struct {
	clusterID uint64
	head      int64 // newest revision at the time of the search
	lowest    int64 // lowest readable revision; 0 if unknown
}

// findCompaction queries the endpoint with the highest revision for the compacted revision. If that
// fails, it tries one more endpoint.
func (c *Cluster) findCompaction(ctx context.Context, o *Observation) (revision int64, err error) {
	var candidates []*EndpointState
	for i := range o.Endpoints {
		if e := &o.Endpoints[i]; e.Up() && e.Status.ClusterID == o.ClusterID {
			candidates = append(candidates, e)
		}
	}

	slices.SortStableFunc(candidates, func(a, b *EndpointState) int {
		return cmp.Compare(b.Status.Revision, a.Status.Revision)
	})

	err = errors.New("no endpoint is responding")
	for _, e := range candidates[:min(2, len(candidates))] {
		if revision, err = c.CompactRevision(ctx, e.URL, e.Status); err == nil {
			break
		}
	}
	return revision, err
}

// ForgetCompaction makes the next call to CompactRevision search all revisions. The cached result is
// wrong if the cluster was restored without that being detected.
func (c *Cluster) ForgetCompaction() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.compaction = compaction{}
}

// CompactRevision returns the revision of the last compaction, or 0 if there has been none. status must
// be a recent response from the endpoint at url.
//
// No RPC returns this revision. However, a count at a compacted revision fails within 0.2 ms, so a
// binary search finds the lowest readable revision. If there has been no compaction since the last
// call, one request is enough.
func (c *Cluster) CompactRevision(ctx context.Context, url string, status Status) (int64, error) {
	client := c.Client(url)
	if client == nil {
		return 0, c.unknownEndpoint(url)
	}

	c.mu.Lock()
	known := c.compaction
	c.mu.Unlock()

	wasRestored := status.ClusterID != known.clusterID || status.Revision < known.head
	if wasRestored {
		known = compaction{}
	}

	low := max(known.lowest, 1)
	high := max(status.Revision, 1) // the newest revision is always readable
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

	if high == 1 { // the first revision is readable, so nothing has been compacted
		return 0, nil
	}
	return high, nil
}
