// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"context"
	"fmt"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
)

const (
	verifyTime = 10 * time.Minute // to list stores and to verify files before one step
	listAge    = 30 * time.Second // the list of a store is used for this long: a prune has many steps
)

// SnapshotTime is the layout of the time in the names of snapshots, in UTC.
const SnapshotTime = "20060102T150405Z"

// SnapshotStore returns the directory store to which the policy writes snapshots; nil if there is none.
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
	return c.Name + "-" + c.Now().UTC().Format(SnapshotTime) + ".db"
}

// NoSnapshot says why there is no verified snapshot that is younger than Policy.RequireSnapshot; empty:
// there is one.
func (c *RunContext) NoSnapshot(ctx context.Context) (reason string) {
	ctx, cancel := context.WithTimeout(ctx, verifyTime)
	defer cancel()
	reason = "the cluster has no backups"
	for _, b := range c.Backups {
		b.Observe(c.Seen)
		if r := b.Report(); c.Now().Sub(r.Checked) < listAge && c.unusable(r) == "" {
			return ""
		}
		if err := b.Refresh(ctx); err != nil {
			reason = fmt.Sprintf("%s: %v", b.Config.Name, err)
			continue
		}
		b.Verify(ctx)
		if reason = c.unusable(b.Report()); reason == "" {
			return ""
		}
		reason = b.Config.Name + ": " + reason
	}
	return reason
}

// unusable says why the newest verified snapshot of a store is too old, or is not one of this
// cluster. A copy has a recent time and old keys, so its revision is compared, too.
func (c *RunContext) unusable(r backup.Report) string {
	limit, now := c.Policy.RequireSnapshot, c.Now()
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
	revision := r.Valid.Verdict.Contents.StartRevision // the newest record may have been compacted
	if head := c.Seen.Revision(); revision > head {
		return fmt.Sprintf("%s has revision %d, but the cluster is at %d, so it is from another cluster or from before a restore", r.Valid.Name, revision, head)
	}
	if past, ok := c.History.RevisionAt(now.Add(-limit)); ok && revision < past {
		return fmt.Sprintf("%s has revision %d, which is older than %s, so it is a copy of an older snapshot", r.Valid.Name, revision, limit)
	}
	return ""
}
