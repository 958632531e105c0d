// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"context"
	"fmt"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
)

const (
	// verifyTimeout limits the time for listing stores and verifying files before one step.
	verifyTimeout = 10 * time.Minute
	// maxListingAge is how long a store's listing is reused, because pruning takes many steps.
	maxListingAge = 30 * time.Second
)

// SnapshotTimeLayout is the layout of the UTC timestamp in snapshot file names.
const SnapshotTimeLayout = "20060102T150405Z"

// SnapshotStore returns the directory store that the policy writes snapshots to, or nil if there is none.
func (c *RunContext) SnapshotStore() *backup.Store {
	if c.Policy.OnlyRescues() {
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

// SnapshotName returns the file name for a snapshot that is taken now.
func (c *RunContext) SnapshotName() string {
	return c.Name + "-" + c.Now().UTC().Format(SnapshotTimeLayout) + ".db"
}

// WhyNoSnapshot explains why no verified snapshot is younger than Policy.RequireSnapshot. It returns an
// empty string if there is such a snapshot.
func (c *RunContext) WhyNoSnapshot(ctx context.Context) (reason string) {
	ctx, cancel := context.WithTimeout(ctx, verifyTimeout)
	defer cancel()

	reason = "the cluster has no backups"
	for _, b := range c.Backups {
		b.Observe(c.Seen)
		if r := b.Status(); c.Now().Sub(r.Checked) < maxListingAge && c.whyUnusable(r) == "" {
			return ""
		}

		if err := b.Refresh(ctx); err != nil {
			reason = fmt.Sprintf("%s: %v", b.Config.Name, err)
			continue
		}

		b.Verify(ctx)
		if reason = c.whyUnusable(b.Status()); reason == "" {
			return ""
		}
		reason = b.Config.Name + ": " + reason
	}
	return reason
}

// whyUnusable explains why the newest verified snapshot in a store is too old or belongs to another cluster.
// It also compares revisions, because a copy of an old snapshot has a recent file time.
func (c *RunContext) whyUnusable(r backup.StoreStatus) string {
	limit := c.Policy.RequireSnapshot
	now := c.Now()

	switch {
	case r.Err != nil:
		return r.Err.Error()
	case r.Valid == nil && len(r.Problems) > 0:
		return "no file is a verified snapshot: " + r.Problems[0].Error()
	case r.Valid == nil:
		return "no file is a verified snapshot"
	case r.Valid.Time.After(now.Add(time.Minute)):
		return fmt.Sprintf("the time of %s is in the future", r.Valid.Name)
	case now.Sub(r.Valid.Comparison.DataTime) >= limit:
		return fmt.Sprintf("%s is %s old", r.Valid.Name, now.Sub(r.Valid.Comparison.DataTime).Round(time.Second))
	}

	// Use the revision at which a restored cluster would start. The newest record may have been compacted.
	revision := r.Valid.Verification.Contents.StartRevision
	if head := c.Seen.Revision(); revision > head {
		return fmt.Sprintf("%s has revision %d, but the cluster is at %d, so it is from another cluster or from before a restore",
			r.Valid.Name, revision, head)
	}
	if past, ok := c.History.RevisionAt(now.Add(-limit)); ok && revision < past {
		return fmt.Sprintf("%s has revision %d, which is older than %s, so it is a copy of an older snapshot",
			r.Valid.Name, revision, limit)
	}
	return ""
}
