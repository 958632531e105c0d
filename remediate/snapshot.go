// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/disk"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
)

const (
	// timeLayout is the layout of the UTC timestamp in snapshot file names.
	timeLayout = "20060102T150405Z"
	// stallTimeout is how long a member may send nothing before its snapshot is given up.
	stallTimeout = 30 * time.Second

	loginNeedsQuorum = "a login with a password needs a quorum; " +
		"use a client certificate whose common name is a user with the root role, or copy the member's data directory"
)

// snapshot is a run of the snapshot or the rescue action. Both take a rescue snapshot if the cluster has lost its
// quorum. Neither changes etcd.
type snapshot struct {
	*run
	survivors []etcd.MemberState // nil if the cluster has a quorum

	// The directory is subdirectory below parent. Symbolic links in parent are not followed out of it, because the
	// state directory belongs to the service's user and a manual run may be root's.
	parent       string
	subdirectory string
}

func (s *snapshot) directory() string { return filepath.Join(s.parent, s.subdirectory) }

func (s *snapshot) plan(ctx context.Context) error {
	if !s.observation.AnyUp() {
		return noSourceError(s.observation)
	}
	if s.survivors = s.observation.Survivors(); len(s.survivors) > 0 {
		return s.planRescue(ctx)
	}
	if s.Action == config.ActionRescue {
		s.report.Reason = "the cluster has a quorum"
		return nil
	}

	store := s.store()
	if s.parent = store.Path; s.parent == "" {
		return Refuse("store", "cluster %s has no backup store whose path is a directory; add one to its backups or use --backup.path",
			s.cluster.Config.Name)
	}
	if matches, _ := path.Match(path.Clean(store.Pattern), s.fileName()); !matches {
		return Refuse("store", "store %s would ignore files named %s-TIME.db because its pattern is %q",
			store.Name, s.cluster.Config.Name, store.Pattern)
	}

	m, _ := s.observation.MemberForReads()
	s.allow(fmt.Sprintf("write a snapshot of %s to %s and verify it", m.DisplayName(), s.directory()))

	if err := checkPermission(ctx, s.run, nil); err != nil {
		return Refuse("permission", "%v", err)
	}

	// A store that does not exist is probably not mounted, but --backup.path is created.
	dir := s.directory()
	if s.BackupPath != "" {
		dir = existingAncestor(dir)
	}
	// Require twice the database size so that the snapshot does not fill the disk.
	if err := checkDirectory(dir, 2*m.Status.DBSize, 0); err != nil {
		return Refuse("store", "%v", err)
	}
	return nil
}

// store returns the store for a manual snapshot. Its path is empty if there is none.
func (s *snapshot) store() config.Backup {
	stores := s.cluster.Config.Backups
	i := slices.IndexFunc(stores, func(b config.Backup) bool { return b.Directory() != "" })
	if s.BackupPath != "" || i < 0 {
		return config.Backup{Path: s.BackupPath, Pattern: "*"}
	}
	return stores[i]
}

func (s *snapshot) fileName() string {
	return s.cluster.Config.Name + "-" + time.Now().UTC().Format(timeLayout) + ".db"
}

// noSourceError explains why no member can provide a snapshot.
func noSourceError(o *etcd.Observation) error {
	reasons := []string{"no member is responding to status requests " +
		"(if a member was restarted without a quorum, stop it and copy its member/snap/db file)"}

	for _, e := range o.Endpoints {
		if etcd.IsLoginTimeout(e.StatusErr) {
			return Refuse("unreachable", "cannot authenticate to %s: %s", e.URL, loginNeedsQuorum)
		}
		reasons = append(reasons, fmt.Sprintf("%s: %v", e.URL, e.StatusErr))
	}
	return Refuse("unreachable", "%s", strings.Join(reasons, "; "))
}

// checkDirectory returns an error unless dir is writable and has room for the given number of bytes, plus up to
// maxReserve bytes for a write-ahead log on the same disk.
func checkDirectory(dir string, bytes int64, maxReserve float64) error {
	if err := unix.Access(dir, unix.W_OK); err != nil {
		return fmt.Errorf("cannot write a snapshot to %s: %w", dir, err)
	}
	space, err := disk.Stat(dir)
	if err != nil {
		return fmt.Errorf("read the free space of %s: %w", dir, err)
	}

	if need := float64(bytes) + min(walReserve(space), maxReserve); float64(space.FreeBytes) < need {
		return fmt.Errorf("%s has %s free, but a snapshot needs %s to avoid filling the disk; "+
			"free some space, or take the snapshot by hand with --backup.path",
			dir, display.Size(float64(space.FreeBytes)), display.Size(need))
	}
	return nil
}

// existingAncestor returns dir if it exists, and otherwise its nearest existing ancestor.
func existingAncestor(dir string) string {
	for errors.Is(unix.Access(dir, unix.F_OK), fs.ErrNotExist) && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
	}
	return dir
}

func (s *snapshot) take(ctx context.Context) error {
	dir, err := s.openDirectory()
	if err != nil {
		return err
	}
	defer dir.Close()

	if len(s.survivors) > 0 {
		return s.rescue(ctx, dir)
	}
	m, _ := s.observation.MemberForReads()
	return s.write(ctx, dir, s.fileName(), m)
}

// openDirectory creates the directory if necessary and opens it.
func (s *snapshot) openDirectory() (*os.Root, error) {
	if err := os.MkdirAll(s.parent, 0o700); err != nil {
		return nil, err
	}
	parent, err := os.OpenRoot(s.parent)
	if err != nil {
		return nil, err
	}
	defer parent.Close()

	subdirectory := cmp.Or(s.subdirectory, ".")
	if err := parent.MkdirAll(subdirectory, 0o700); err != nil {
		return nil, err
	}
	return parent.OpenRoot(subdirectory)
}

// write saves a member's database. The file gets its final name only when it is complete and verified.
func (s *snapshot) write(ctx context.Context, dir *os.Root, name string, m etcd.MemberState) error {
	file := filepath.Join(s.directory(), name)
	step := memberStep(StepSnapshot, m,
		fmt.Sprintf("write a snapshot of %s (%s) to %s", m.DisplayName(), display.Size(m.Status.DBSize), file))

	return s.record(step, func() error {
		err := writeDurably(dir, name, func(partial *os.File) error {
			if err := s.download(ctx, step, m, partial); err != nil {
				return err
			}
			return verifySnapshot(ctx, step, partial.Name(), m)
		})

		switch {
		case etcd.IsLoginTimeout(err):
			return fmt.Errorf("cannot authenticate to %s: %s", m.URL, loginNeedsQuorum)
		case err != nil:
			return fmt.Errorf("take a snapshot of %s: %w", m.DisplayName(), err)
		}

		if len(m.CorruptMembers()) > 0 {
			s.warn("corrupt", "the CORRUPT alarm is raised, so this member may have the wrong data")
		}
		step.File = file
		s.report.Reason = "the verified snapshot is " + file
		return nil
	})
}

// download streams a member's database to w. It fails if the member sends nothing for stallTimeout.
func (s *snapshot) download(ctx context.Context, step *Step, m etcd.MemberState, w io.Writer) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stallTimer := time.AfterFunc(stallTimeout, func() { cancel(fmt.Errorf("the member has sent nothing for %s", stallTimeout)) })
	defer stallTimer.Stop()

	err := s.cluster.Client.Snapshot(ctx, m.URL, m.ID, writerFunc(func(data []byte) (int, error) {
		// Pause the timer so that a slow local disk is not mistaken for a stalled member.
		stallTimer.Stop()
		defer stallTimer.Reset(stallTimeout)

		step.AfterBytes += int64(len(data))
		s.progress("received %s of %s", display.Size(step.AfterBytes), display.Size(m.Status.DBSize))
		return w.Write(data)
	}))
	return cmp.Or(context.Cause(ctx), err)
}

// writerFunc adapts a function to io.Writer.
type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(data []byte) (int, error) { return f(data) }

// verifySnapshot checks that a file is a valid snapshot and includes the member's observed revision. It records the
// file's contents in the step.
func verifySnapshot(ctx context.Context, step *Step, file string, m etcd.MemberState) error {
	verification, err := backup.VerifyFile(ctx, file)
	switch {
	case err != nil:
		return err
	case verification.Problem != nil:
		return fmt.Errorf("verification failed: %w", verification.Problem)
	case verification.Contents == nil:
		return fmt.Errorf("verification failed: %w", verification.SkipReason)
	case verification.Contents.StartRevision < m.Status.Revision:
		return fmt.Errorf("the snapshot ends at revision %d, but the member was already at %d",
			verification.Contents.StartRevision, m.Status.Revision)
	}

	step.Revision = verification.Contents.StartRevision
	step.Keys = verification.Contents.Keys
	return nil
}
