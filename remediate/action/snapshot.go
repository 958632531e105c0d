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
	if c.Rescues() {
		return planRescue(ctx, c)
	}
	if c.OnlyRescues() {
		return &remediate.Plan{Summary: "the cluster has a quorum, so no rescue snapshot is needed"}
	}

	phase := remediate.Phase{Action: remediate.StepSnapshot, Description: "write a snapshot and verify it"}
	if s := c.Policy.Snapshot; s != nil && s.Keep > 0 {
		phase.Description += fmt.Sprintf(", then delete all but the newest %d of the remediator's own snapshots", s.Keep)
	}

	plan := &remediate.Plan{Summary: describeSizes(c.Seen)}
	plan.Add(phase)
	return plan
}

// withSnapshot puts the snapshot that the policy requires before a phase that deletes events.
func withSnapshot(c *remediate.RunContext, prune remediate.Phase) []remediate.Phase {
	store := c.SnapshotStore()
	if c.Policy.RequireSnapshot == 0 || store == nil {
		prune.Description += "; no snapshot is taken"
		return []remediate.Phase{prune}
	}

	description := fmt.Sprintf("write a snapshot to %s, unless a verified one is younger than %s (require_snapshot)", store.Config.Directory(), c.Policy.RequireSnapshot)
	return []remediate.Phase{{Action: remediate.StepSnapshot, Description: description}, prune}
}

// snapshotSteps needs only one member that answers.
func snapshotSteps(ctx context.Context, c *remediate.RunContext) ([]*remediate.Step, error) {
	if c.Rescues() {
		return rescueSteps(ctx, c)
	}

	beforePruning := c.Policy.Action != config.ActionSnapshot
	if beforePruning && c.NoSnapshot(ctx) == "" {
		return nil, nil
	}

	// A snapshot without a quorum must not take part in the rotation.
	switch lostQuorum := len(c.Seen.Survivors()) > 0; {
	case lostQuorum && beforePruning:
		return nil, refuse(remediate.RefusedPlan, retrySoon, "no voter can serve a linearizable read")
	case lostQuorum:
		return nil, refuse(remediate.RefusedPlan, 0, "the cluster has lost its quorum since the plan was made; plan again for a rescue snapshot")
	}

	store := c.SnapshotStore()
	if store == nil {
		return nil, errors.New("there is no directory for the snapshot")
	}

	m, healthy := c.Seen.Reader()
	for _, voter := range c.Seen.Voters() {
		if !healthy && voter.Status.RaftAppliedIndex > m.Status.RaftAppliedIndex {
			m = voter
		}
	}
	if !m.Up() {
		return nil, refuse(remediate.RefusedPlan, 0, "no voter is responding")
	}

	file := filepath.Join(store.Config.Directory(), c.SnapshotName())
	if _, err := os.Lstat(file); err == nil {
		return nil, refuse(remediate.RefusedPlan, time.Second, "%s already exists", file)
	}

	s := remediate.MemberStep(remediate.StepSnapshot, m, "write %s of %s to %s", display.Size(m.Status.DBSize), m.Label(), file)
	s.Detail = file
	return []*remediate.Step{s}, nil
}

// snapshot gives the file its name when it is complete and verified.
func snapshot(ctx context.Context, c *remediate.RunContext, s *remediate.Step) error {
	if source, ok := s.Detail.(rescueSource); ok {
		return rescue(ctx, c, s, source)
	}

	m, _ := remediate.Target(c.Seen, s)
	name := s.Detail.(string)
	partial := filepath.Join(filepath.Dir(name), ".partial-"+c.Name) // stores ignore it, and the next snapshot replaces it after a crash
	defer func() { _ = os.Remove(partial) }()
	contents, err := write(ctx, c, s, m, partial)
	if err != nil {
		return fmt.Errorf("snapshot of %s: %w", m.Label(), err)
	}
	if _, err := os.Lstat(name); err == nil {
		return fmt.Errorf("%s already exists", name)
	}
	if err := os.Rename(partial, name); err != nil {
		return err
	}
	if err := syncDirectory(filepath.Dir(name)); err != nil {
		return err
	}
	s.File, s.Revision, s.Keys = name, contents.StartRevision, contents.Keys
	s.ClusterID, s.RaftTerm = etcd.FormatID(m.Status.ClusterID), m.Status.RaftTerm
	for _, voter := range c.Seen.Voters() {
		s.RaftIndex = max(s.RaftIndex, voter.Status.RaftIndex)
	}

	if c.Seen.HasAlarm(etcd.AlarmCorrupt) || len(c.Seen.Disagreements()) > 0 {
		s.Warning = "kept all older snapshots: the members disagree, so the new snapshot may have the wrong data"
		return nil
	}
	return deleteOld(c, s)
}

// write writes a snapshot to a new file and verifies it.
func write(ctx context.Context, c *remediate.RunContext, s *remediate.Step, m etcd.MemberState, name string) (*backup.Contents, error) {
	if err := os.Remove(name); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) // it has every secret of the cluster
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()

	return download(ctx, c, s, m, file, 0)
}

// download writes a snapshot to an empty file and verifies it. It fails if the member sends nothing
// for stallTime; 0: no limit.
func download(ctx context.Context, c *remediate.RunContext, s *remediate.Step, m etcd.MemberState, file *os.File, stallTime time.Duration) (*backup.Contents, error) {
	stallTime = cmp.Or(stallTime, math.MaxInt64)
	stream, cancel := context.WithCancel(ctx)
	defer cancel()
	stalled := time.AfterFunc(stallTime, cancel)
	defer stalled.Stop()

	err := c.Live.Snapshot(stream, m.URL, m.ID, writerFunc(func(data []byte) (int, error) {
		stalled.Stop() // a slow disk is not the member's fault
		defer stalled.Reset(stallTime)

		s.AfterBytes += int64(len(data))
		c.Progress("snapshot: %s of %s", display.Size(s.AfterBytes), display.Size(m.Status.DBSize))
		if err := c.StillAllowed(ctx, s); err != nil {
			return 0, err
		}
		return file.Write(data)
	}))
	if err != nil && stream.Err() != nil && ctx.Err() == nil {
		return nil, fmt.Errorf("the member has sent nothing for %s", stallTime)
	}
	if err != nil {
		return nil, err
	}

	if err := file.Sync(); err != nil {
		return nil, err
	}
	verdict, err := backup.VerifyFile(ctx, file.Name(), "", nil)
	switch {
	case err != nil:
		return nil, err
	case verdict.Problem != nil:
		return nil, fmt.Errorf("verification failed: %w", verdict.Problem)
	case verdict.Contents == nil:
		return nil, fmt.Errorf("verification failed: %w", verdict.Skipped)
	case verdict.Contents.StartRevision < m.Status.Revision:
		return nil, fmt.Errorf("the snapshot ends at revision %d, but the member was already at %d", verdict.Contents.StartRevision, m.Status.Revision)
	}
	return verdict.Contents, nil
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(data []byte) (int, error) { return f(data) }

// syncDirectory makes the names of files durable.
func syncDirectory(name string) error {
	dir, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// deleteOld deletes the oldest snapshots of earlier runs. If the cluster seems to have lost data, it
// deletes none: they may be the only good ones. Each snapshot is compared with the next, since
// a restored cluster soon has a higher revision than before.
func deleteOld(c *remediate.RunContext, s *remediate.Step) error {
	older := slices.DeleteFunc(c.Ledger.Snapshots(c.Name), func(old *remediate.Step) bool {
		_, err := os.Lstat(old.File)
		return err != nil || old.File == s.File || filepath.Dir(old.File) != filepath.Dir(s.File)
	})
	keep := 0
	if c.Policy.Snapshot != nil {
		keep = c.Policy.Snapshot.Keep
	}
	if keep <= 0 || len(older) < keep {
		return nil
	}
	for i, old := range older {
		next := s
		if i+1 < len(older) {
			next = older[i+1]
		}
		if next.ClusterID != old.ClusterID || next.Revision < old.Revision || next.RaftTerm < old.RaftTerm || next.RaftIndex < old.RaftIndex || s.Keys < old.Keys/2 {
			s.Warning = fmt.Sprintf("kept all older snapshots, since the cluster was restored or lost data after %s; check that file, then move or delete it", old.File)
		}
	}
	if s.Warning != "" {
		return nil
	}
	for _, old := range older[:len(older)+1-keep] {
		if err := os.Remove(old.File); err != nil {
			return fmt.Errorf("delete old snapshot: %w", err)
		}
		s.Removed = append(s.Removed, old.File)
	}
	return nil
}
