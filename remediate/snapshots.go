// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"context"
	"fmt"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
)

const (
	// verifyTimeout limits how long a single step may wait for stores to be listed and files to be verified.
	verifyTimeout = 10 * time.Minute
	// maxListingAge is how long a store's listing is reused, which avoids listing the store again for each
	// batch of deleted events.
	maxListingAge = 30 * time.Second
	// maxClockSkew is how far in the future a snapshot's timestamp may be.
	maxClockSkew = time.Minute
)

// SnapshotTimeLayout is the layout of the UTC timestamp in snapshot file names.
const SnapshotTimeLayout = "20060102T150405Z"

// SnapshotStore returns the directory store that the policy writes snapshots to, or nil if there is none.
func (c *RunContext) SnapshotStore() *backup.Store {
	if c.Policy.IsRescueOnly() {
		return nil
	}

	for _, store := range c.Backups {
		chosen := c.Policy.Snapshot == nil || c.Policy.Snapshot.Store == store.Config.Name
		if chosen && store.Config.Directory() != "" {
			return store
		}
	}
	return nil
}

// SnapshotName returns the file name for a snapshot taken now.
func (c *RunContext) SnapshotName() string {
	return c.ClusterName + "-" + c.Now().UTC().Format(SnapshotTimeLayout) + ".db"
}

// WhyNoSnapshot explains why there is no verified snapshot younger than Policy.RequireSnapshot. It
// returns an empty string if there is such a snapshot.
func (c *RunContext) WhyNoSnapshot(ctx context.Context) (reason string) {
	ctx, cancel := context.WithTimeout(ctx, verifyTimeout)
	defer cancel()

	reason = "no backup store is configured for the cluster"
	for _, store := range c.Backups {
		store.Observe(c.Observation)
		cached := store.Status()
		isFresh := c.Now().Sub(cached.ListedAt) < maxListingAge
		if isFresh && c.whyUnusable(cached) == "" {
			return ""
		}

		if err := store.Refresh(ctx); err != nil {
			reason = fmt.Sprintf("%s: %v", store.Config.Name, err)
			continue
		}

		store.Verify(ctx)
		problem := c.whyUnusable(store.Status())
		if problem == "" {
			return ""
		}
		reason = store.Config.Name + ": " + problem
	}
	return reason
}

// whyUnusable explains why a store has no recent, verified snapshot of the cluster, or returns "" if it does
// have one. It checks revisions as well as times because a fresh copy of an old snapshot has a recent file
// time.
func (c *RunContext) whyUnusable(status backup.StoreStatus) string {
	maxAge := c.Policy.RequireSnapshot
	now := c.Now()

	switch {
	case status.Err != nil:
		return status.Err.Error()
	case status.NewestValid == nil && len(status.Problems) > 0:
		return "no file is a verified snapshot: " + status.Problems[0].Error()
	case status.NewestValid == nil:
		return "no file is a verified snapshot"
	}

	snapshot := status.NewestValid
	if snapshot.Time.After(now.Add(maxClockSkew)) {
		return fmt.Sprintf("the timestamp of %s is in the future", snapshot.Name)
	}
	if age := now.Sub(snapshot.Comparison.DataTime); age >= maxAge {
		return fmt.Sprintf("%s is %s old", snapshot.Name, age.Round(time.Second))
	}

	// Use the revision at which a restored cluster would start. The newest record's revision can be lower
	// because a compaction may have removed later records.
	revision := snapshot.Verification.Contents.StartRevision
	if head := c.Observation.Revision(); revision > head {
		return fmt.Sprintf("%s has revision %d, but the cluster is at %d, so it is from another cluster or from before a restore",
			snapshot.Name, revision, head)
	}
	if past, ok := c.History.RevisionAt(now.Add(-maxAge)); ok && revision < past {
		return fmt.Sprintf("%s has revision %d, which is more than %s old, so it is a copy of an older snapshot",
			snapshot.Name, revision, maxAge)
	}
	return ""
}
