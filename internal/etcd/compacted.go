// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"fmt"
)

// compaction caches the result of the last search for the compacted revision.
type compaction struct {
	clusterID      uint64
	newestRevision int64 // at the time of the search
	lowestReadable int64 // 0 if unknown
}

// findCompaction returns the compacted revision. If the best member to read from fails, it tries the runner-up.
func (c *Cluster) findCompaction(ctx context.Context, o *Observation) (int64, error) {
	members := o.MembersForReads()
	if len(members) == 0 {
		return 0, errors.New("no endpoint is responding")
	}

	revision, err := c.CompactRevision(ctx, members[0].URL, members[0].Status)
	if err != nil && len(members) > 1 {
		return c.CompactRevision(ctx, members[1].URL, members[1].Status)
	}
	return revision, err
}

// ForgetCompaction makes the next call to CompactRevision search all revisions. Call it if the cluster may
// have been restored. CompactRevision cannot detect every restore and would otherwise rely on a stale
// cached result.
func (c *Cluster) ForgetCompaction() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.compaction = compaction{}
}

// CompactRevision returns the revision of the last compaction, or 0 if the cluster has never been
// compacted. status must be a recent response from the endpoint at url.
//
// No RPC returns this revision. However, a read at a compacted revision fails quickly (within 0.2 ms),
// so a binary search can find the lowest readable revision. If there has been no compaction since the
// last call, one request is enough.
func (c *Cluster) CompactRevision(ctx context.Context, url string, status Status) (int64, error) {
	client := c.Client(url)
	if client == nil {
		return 0, c.unknownEndpoint(url)
	}

	c.mu.Lock()
	known := c.compaction
	c.mu.Unlock()

	wasRestored := status.ClusterID != known.clusterID || status.Revision < known.newestRevision
	if wasRestored {
		known = compaction{}
	}

	// Try the previous result first because it is usually still correct.
	low := max(known.lowestReadable, 1)
	high := max(status.Revision, 1) // the newest revision is always readable
	for revision := low; ; revision = low + (high-low)/2 {
		err := client.ReadProbeKey(ctx, serializableRead, revision)
		switch {
		case err == nil:
			high = revision
		case errors.Is(err, ErrCompacted):
			low = revision + 1
		default:
			return 0, fmt.Errorf("find compacted revision at %s: %w", url, err)
		}

		if low >= high {
			break
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.compaction = compaction{clusterID: status.ClusterID, newestRevision: status.Revision, lowestReadable: high}

	if high == 1 { // the first revision is readable, so nothing has been compacted
		return 0, nil
	}
	return high, nil
}
