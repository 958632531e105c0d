// SPDX-License-Identifier: Apache-2.0

package action

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

func planSnapshot(ctx context.Context, c *remediate.RunContext) *remediate.Plan {
	if c.IsRescue() {
		return planRescue(ctx, c)
	}
	if c.IsRescueOnly() {
		return &remediate.Plan{Summary: "the cluster has a quorum, so no rescue snapshot is needed"}
	}

	phase := remediate.Phase{Action: remediate.StepSnapshot, Description: "write a snapshot and verify it"}
	if s := c.Policy.Snapshot; s != nil && s.Keep > 0 {
		phase.Description += fmt.Sprintf(", then delete all but the newest %d of the remediator's own snapshots",
			s.Keep)
	}

	plan := &remediate.Plan{Summary: describeSizes(c.Observation)}
	plan.Add(phase)
	return plan
}

// withSnapshot returns the prune phase, preceded by a snapshot phase if the policy requires a snapshot and
// has a directory store to write it to.
func withSnapshot(c *remediate.RunContext, prune remediate.Phase) []remediate.Phase {
	store := c.SnapshotStore()
	if c.Policy.RequireSnapshot == 0 || store == nil {
		prune.Description += "; no snapshot is taken"
		return []remediate.Phase{prune}
	}

	description := fmt.Sprintf("write a snapshot to %s, unless there is a verified one from the last %s (require_snapshot)",
		store.Config.Directory(), c.Policy.RequireSnapshot)
	return []remediate.Phase{{Action: remediate.StepSnapshot, Description: description}, prune}
}

// snapshotSteps returns the step that writes a snapshot, or no step if an existing snapshot satisfies
// require_snapshot. Only a rescue snapshot may be taken without quorum.
func snapshotSteps(ctx context.Context, c *remediate.RunContext) ([]*remediate.Step, error) {
	if c.IsRescue() {
		return rescueSteps(ctx, c)
	}

	beforePruning := c.Policy.Action != config.ActionSnapshot
	if beforePruning && c.WhyNoSnapshot(ctx) == "" {
		return nil, nil // an existing snapshot satisfies require_snapshot
	}

	// Without quorum, the data may be out of date, so it must not replace an older snapshot.
	switch lostQuorum := len(c.Observation.Survivors()) > 0; {
	case lostQuorum && beforePruning:
		return nil, refuse(remediate.PlanGuardName, shortRetryDelay, "no voter can serve a linearizable read")
	case lostQuorum:
		return nil, refuse(remediate.PlanGuardName, 0,
			"the cluster has lost its quorum since the plan was made; plan again for a rescue snapshot")
	}

	store := c.SnapshotStore()
	if store == nil {
		return nil, errors.New("there is no directory for the snapshot")
	}

	m := snapshotSource(c.Observation)
	if !m.Up() {
		return nil, refuse(remediate.PlanGuardName, 0, "no voter is responding")
	}

	file := filepath.Join(store.Config.Directory(), c.SnapshotName())
	if _, err := os.Lstat(file); err == nil {
		return nil, refuse(remediate.PlanGuardName, time.Second, "%s already exists", file)
	}

	s := remediate.MemberStep(remediate.StepSnapshot, m, "write a snapshot of %s (%s) to %s",
		m.DisplayName(), display.Size(m.Status.DBSize), file)
	s.Detail = file
	return []*remediate.Step{s}, nil
}

// snapshotSource returns a healthy voter if there is one, and otherwise the voter with the newest data.
func snapshotSource(o *etcd.Observation) etcd.MemberState {
	m, healthy := o.MemberForReads()
	if healthy {
		return m
	}

	for _, voter := range o.Voters() {
		if voter.Status.RaftAppliedIndex > m.Status.RaftAppliedIndex {
			m = voter
		}
	}
	return m
}

// snapshot writes a snapshot and deletes old snapshots. The file gets its final name only when it is complete
// and verified.
func snapshot(ctx context.Context, c *remediate.RunContext, s *remediate.Step) error {
	if source, ok := s.Detail.(rescueSource); ok {
		return rescue(ctx, c, s, source)
	}

	m, _ := remediate.Target(c.Observation, s)
	name := s.Detail.(string)

	// Backup stores ignore this file. After a crash, the next snapshot replaces it.
	partial := filepath.Join(filepath.Dir(name), ".partial-"+c.ClusterName)
	defer func() { _ = os.Remove(partial) }()

	contents, err := writeSnapshot(ctx, c, s, m, partial)
	if err != nil {
		return fmt.Errorf("take a snapshot of %s: %w", m.DisplayName(), err)
	}
	if _, err := os.Lstat(name); err == nil {
		return fmt.Errorf("%s already exists", name)
	}
	if err := renameDurably(partial, name); err != nil {
		return err
	}

	s.File = name
	s.Revision = contents.StartRevision
	s.Keys = contents.Keys
	s.ClusterID = etcd.FormatID(m.Status.ClusterID)
	s.RaftTerm = m.Status.RaftTerm
	for _, voter := range c.Observation.Voters() {
		s.RaftIndex = max(s.RaftIndex, voter.Status.RaftIndex)
	}

	mayBeCorrupt := c.Observation.HasAlarm(etcd.AlarmCorrupt) || len(c.Observation.Disagreements()) > 0
	if mayBeCorrupt {
		s.Warning = "kept all older snapshots: the members disagree, so the new snapshot may have the wrong data"
		return nil
	}
	return deleteOldSnapshots(c, s)
}

// writeSnapshot writes a snapshot to a new file and verifies it.
func writeSnapshot(
	ctx context.Context,
	c *remediate.RunContext,
	s *remediate.Step,
	m etcd.MemberState,
	name string,
) (*backup.Contents, error) {
	if err := os.Remove(name); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}

	// The file will contain all of the cluster's secrets.
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()

	return download(ctx, c, s, m, file, 0)
}

// download writes a snapshot to an empty file and verifies it. It fails if the member sends nothing
// for stallTimeout. A stallTimeout of 0 means no limit.
func download(
	ctx context.Context,
	c *remediate.RunContext,
	s *remediate.Step,
	m etcd.MemberState,
	file *os.File,
	stallTimeout time.Duration,
) (*backup.Contents, error) {
	stallTimeout = cmp.Or(stallTimeout, math.MaxInt64)
	streamCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	stallTimer := time.AfterFunc(stallTimeout, cancel)
	defer stallTimer.Stop()

	write := func(data []byte) (int, error) {
		// Pause the timer so that a slow local disk is not mistaken for a stalled member.
		stallTimer.Stop()
		defer stallTimer.Reset(stallTimeout)

		s.AfterBytes += int64(len(data))
		c.ReportProgress("snapshot: %s of %s", display.Size(s.AfterBytes), display.Size(m.Status.DBSize))
		if err := c.CheckStillAllowed(ctx, s); err != nil {
			return 0, err
		}
		return file.Write(data)
	}

	if err := c.Client.Snapshot(streamCtx, m.URL, m.ID, writerFunc(write)); err != nil {
		stalled := streamCtx.Err() != nil && ctx.Err() == nil
		if stalled {
			return nil, fmt.Errorf("the member has sent nothing for %s", stallTimeout)
		}
		return nil, err
	}

	if err := file.Sync(); err != nil {
		return nil, err
	}
	return verifySnapshot(ctx, file.Name(), m)
}

// verifySnapshot checks that a file is a valid snapshot and includes the member's observed revision.
func verifySnapshot(ctx context.Context, name string, m etcd.MemberState) (*backup.Contents, error) {
	verification, err := backup.VerifyFile(ctx, name, "", nil)
	switch {
	case err != nil:
		return nil, err
	case verification.Problem != nil:
		return nil, fmt.Errorf("verification failed: %w", verification.Problem)
	case verification.Contents == nil:
		return nil, fmt.Errorf("verification failed: %w", verification.SkipReason)
	case verification.Contents.StartRevision < m.Status.Revision:
		return nil, fmt.Errorf("the snapshot ends at revision %d, but the member was already at %d",
			verification.Contents.StartRevision, m.Status.Revision)
	}
	return verification.Contents, nil
}

// writerFunc adapts a function to io.Writer.
type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(data []byte) (int, error) { return f(data) }

// renameDurably renames a file and syncs its directory so that the new name survives a crash.
func renameDurably(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}

	dir, err := os.Open(filepath.Dir(to))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// deleteOldSnapshots deletes the oldest snapshots from earlier runs so that only snapshot.keep remain. It deletes
// nothing if snapshot.keep is 0 or if the cluster seems to have lost data, in which case the old snapshots may be
// the only good copies.
func deleteOldSnapshots(c *remediate.RunContext, s *remediate.Step) error {
	older := olderSnapshots(c, s.File)

	keep := 0
	if c.Policy.Snapshot != nil {
		keep = c.Policy.Snapshot.Keep
	}
	if keep <= 0 || len(older) < keep {
		return nil
	}

	if last := lastBeforeDataLoss(older, s); last != nil {
		s.Warning = fmt.Sprintf("kept all older snapshots because the cluster was restored or lost most of its keys "+
			"after %s was taken; check that file, then move or delete it",
			last.File)
		return nil
	}

	excess := len(older) + 1 - keep // the new snapshot counts toward the limit
	for _, old := range older[:excess] {
		if err := os.Remove(old.File); err != nil {
			return fmt.Errorf("delete old snapshot: %w", err)
		}
		s.Removed = append(s.Removed, old.File)
	}
	return nil
}

// olderSnapshots returns the steps of earlier runs whose snapshots still exist in the same directory as newFile.
func olderSnapshots(c *remediate.RunContext, newFile string) []*remediate.Step {
	var older []*remediate.Step
	for _, s := range c.Ledger.Snapshots(c.ClusterName) {
		if s.File == newFile || filepath.Dir(s.File) != filepath.Dir(newFile) {
			continue
		}
		if _, err := os.Lstat(s.File); err == nil {
			older = append(older, s)
		}
	}
	return older
}

// lastBeforeDataLoss returns the most recent snapshot in older after which the cluster was restored or lost
// more than half of its keys, or nil if there is none. To detect a restore, it compares each snapshot with its
// successor rather than with newest because a restored cluster soon passes its old revision again.
func lastBeforeDataLoss(older []*remediate.Step, newest *remediate.Step) *remediate.Step {
	next := newest
	for _, old := range slices.Backward(older) {
		otherCluster := next.ClusterID != old.ClusterID
		restored := next.Revision < old.Revision || next.RaftTerm < old.RaftTerm || next.RaftIndex < old.RaftIndex
		lostKeys := newest.Keys < old.Keys/2
		if otherCluster || restored || lostKeys {
			return old
		}
		next = old
	}
	return nil
}
