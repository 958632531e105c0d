// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/disk"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
)

// timeLayout is the layout of the UTC timestamp in snapshot file names.
const timeLayout = "20060102T150405Z"

// errBackupExists ends a scheduled snapshot that is not needed, or no longer needed.
var errBackupExists = errors.New("the store already has a recent backup")

// snapshot is a run of the snapshot or the rescue action. Neither changes etcd.
type snapshot struct {
	*run
	writer    writer
	survivors []etcd.MemberState // nil if the cluster has a quorum
}

func (s *snapshot) plan(ctx context.Context) error {
	s.survivors = s.observation.Survivors()
	isScheduled := s.Action == config.ActionSnapshot && !s.isManual()

	switch {
	case !s.observation.AnyUp():
		return noSourceError(s.observation)
	case len(s.survivors) > 0 && isScheduled:
		return CheckQuorum(s.observation)
	case len(s.survivors) > 0:
		return s.planRescue(ctx)
	case s.Action == config.ActionRescue:
		s.report.Reason = "the cluster has a quorum"
		return nil
	default:
		return s.planBackup(ctx)
	}
}

func (s *snapshot) take(ctx context.Context) error {
	if len(s.survivors) > 0 {
		return s.rescue(ctx)
	}
	return s.backUp(ctx)
}

// CheckQuorum returns a *Refusal if the members that respond have no quorum. Their data may be old, so it is worth a
// rescue but must not replace a backup.
func CheckQuorum(o *etcd.Observation) error {
	if len(o.Survivors()) > 0 {
		return Refuse("quorum", "no member can serve a linearizable read")
	}
	return nil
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

// planBackup plans a snapshot of a cluster that has a quorum.
func (s *snapshot) planBackup(ctx context.Context) error {
	if err := s.checkStore(ctx); err != nil {
		return err
	}
	if err := checkPermission(ctx, s.run, nil); err != nil {
		return Refuse("permission", "%v", err)
	}

	w := s.writer
	line := fmt.Sprintf("write a verified snapshot of %s to %s", w.member.DisplayName(), w.store)
	if w.recipients != nil {
		line += ", encrypted for the recipients in " + s.Settings.Actions.Snapshot.AgeRecipientsFile
	}
	s.allow(line)

	if s.deletesOldBackups() {
		s.allow(fmt.Sprintf("then delete this cluster's old backups, keeping at least the newest %d", s.Settings.Actions.Snapshot.Retain))
	}
	return nil
}

// deletesOldBackups reports whether the run applies retain, which the user has not asked for unless the action is listed.
func (s *snapshot) deletesOldBackups() bool {
	return s.BackupPath == "" && s.Settings.Actions.Lists(config.ActionSnapshot)
}

// selectStore returns the store that the run writes to.
func (r *run) selectStore() (config.Backup, error) {
	if r.BackupPath != "" {
		return config.Backup{Path: r.BackupPath, Pattern: backup.DefaultPattern}, nil
	}
	return r.Settings.Actions.Snapshot.StoreOf(r.cluster.Config)
}

// checkStore sets up the writer, and returns an error unless it could write a backup now and one is needed.
func (s *snapshot) checkStore(ctx context.Context) (err error) {
	w := &s.writer
	w.member, _ = s.observation.MemberForReads()

	if w.store.Backup, err = s.selectStore(); err != nil {
		return Refuse("store", "%v", err)
	}
	if w.recipients, err = readRecipients(s.Settings.Actions.Snapshot.AgeRecipientsFile); err != nil {
		return Refuse("store", "age_recipients_file: %v", err)
	}
	if err := checkNameIsAccepted(w.store.Backup, s.backupName(time.Now(), 0)); err != nil {
		return Refuse("store", "%v", err)
	}

	return s.access(ctx, func(ctx context.Context, store store, _ *transfer) error {
		// A recent backup comes first, because it may be what has used up the space.
		roomErr := s.checkRoom()
		err := s.checkIsNeeded(ctx, store)
		if roomErr != nil && !errors.Is(err, errBackupExists) {
			return Refuse("store", "%v", roomErr)
		}
		return err
	})
}

// checkBackupStore refuses if serve could not write a backup now.
func checkBackupStore(ctx context.Context, r *run, _ *Step) error {
	err := (&snapshot{run: r}).checkStore(ctx)
	if refusal, isRefusal := errors.AsType[*Refusal](err); isRefusal {
		return errors.New(refusal.Reason)
	}
	if errors.Is(err, errBackupExists) {
		return nil
	}
	return err
}

// readRecipients returns the public keys in an age recipients file, or nil if file is empty.
func readRecipients(file string) ([]age.Recipient, error) {
	if file == "" {
		return nil, nil
	}
	text, err := disk.ReadFile(file)
	if err != nil {
		return nil, err
	}

	recipients, err := age.ParseRecipients(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w; each line must be a public key (age1...), as printed by age-keygen -y", file, err)
	}
	return recipients, nil
}

// checkNameIsAccepted returns an error if the exporter and the drill would overlook a file in a store.
func checkNameIsAccepted(store config.Backup, name string) error {
	matches, _ := path.Match(path.Clean(store.Pattern), name)

	switch {
	case !matches && store.Pattern != backup.DefaultPattern:
		return fmt.Errorf("store %s would ignore files such as %s: remove its pattern, %q", store.Name, name, store.Pattern)
	case store.TimeFromName != "" && store.TimeFromName != timeLayout:
		return fmt.Errorf("store %s would ignore files such as %s: remove its time_from_name, or set it to %s", store.Name, name, timeLayout)
	}
	return nil
}

// checkRoom returns an error unless each disk has room for what is written to it, and for one more copy of the database.
func (s *snapshot) checkRoom() error {
	w := s.writer
	size := w.member.Status.DBSize

	if w.isPacked() { // a plain and a packed copy
		if err := checkRoom(w.store.Scratch(), 3*size); err != nil {
			return fmt.Errorf("scratch directory: %w", err)
		}
	}

	switch {
	case w.store.ObjStore != nil:
		return nil
	case s.BackupPath != "": // is created, whereas a store that does not exist is probably not mounted
		return checkRoom(existingAncestor(w.store.Path), 2*size)
	default:
		return checkRoom(w.store.Path, 2*size)
	}
}

// checkIsNeeded lists the store. It returns errBackupExists if the run is a scheduled one and another replica was faster.
func (s *snapshot) checkIsNeeded(ctx context.Context, store store) error {
	if s.BackupPath != "" {
		return nil
	}
	if _, err := s.cluster.listBackups(ctx, store); err != nil {
		return fmt.Errorf("list %s: %w", s.writer.store, err)
	}

	if !s.isManual() && !s.cluster.NeedsBackup(s.Settings.Actions.Snapshot, s.observation) {
		return errBackupExists
	}
	return nil
}

// backUp writes a snapshot to the store, and then deletes old ones.
func (s *snapshot) backUp(ctx context.Context) error {
	// Replicas share an object store. A backup matters more than the lock, which etcd does not grant under NOSPACE and
	// does not even release under CORRUPT.
	isCorrupt := len(s.writer.member.CorruptMembers()) > 0
	if s.writer.store.ObjStore != nil && !isCorrupt {
		if err := s.takeLock(ctx); s.lock != nil {
			defer s.lock.Unlock()
		} else if errors.Is(err, ErrLockIsHeld) {
			return err
		}
	}

	takenAt := time.Now().UTC().Truncate(time.Second)
	file, err := s.write(ctx, func(ctx context.Context, store store, contents *backup.Contents) (string, error) {
		// Look again at the end, because replicas may share a directory or act without the lock.
		return s.backupName(takenAt, contents.Keys), s.checkIsNeeded(ctx, store)
	})
	if err != nil {
		return err
	}

	newest := backupFile{name: file.name, time: takenAt, clusterID: s.clusterID, keys: file.contents.Keys}
	s.cluster.backups.Store(&[]backupFile{newest})

	if isCorrupt {
		s.warn("retain", "no older backup is deleted while the CORRUPT alarm is raised")
	} else if s.deletesOldBackups() {
		s.deleteOldBackups(ctx, newest)
	}
	return nil
}

// write calls the writer as a step of the run.
func (s *snapshot) write(ctx context.Context, name nameFunc) (written, error) {
	w := s.writer
	m, to := w.member, w.store.String()
	step := memberStep(StepSnapshot, m, fmt.Sprintf("write a snapshot of %s (%s) to %s", m.DisplayName(), display.Size(m.Status.DBSize), to))

	var file written
	err := s.record(step, func() error {
		err := s.access(ctx, func(ctx context.Context, store store, t *transfer) (err error) {
			file, err = w.write(ctx, store, t, name)
			return err
		})
		if err != nil {
			return err
		}

		step.File = path.Join(w.store.directory().path(), file.name)
		step.AfterBytes, step.Revision, step.Keys = file.bytes, file.contents.StartRevision, file.contents.Keys
		return nil
	})
	if err != nil {
		return written{}, err
	}

	if len(m.CorruptMembers()) > 0 {
		s.warn("corrupt", "the CORRUPT alarm is raised, so this member may have the wrong data")
	}
	s.report.Reason = "the verified snapshot is " + step.File
	if w.store.ObjStore != nil {
		s.report.Reason += " in " + to
	}
	return file, nil
}

// access opens the writer's store and calls f as a transfer, whose progress it reports. See runTransfer.
func (s *snapshot) access(ctx context.Context, f transferFunc) error {
	return s.cluster.runTransfer(ctx, s.writer.store, func(status string) { s.progress("%s", status) }, f)
}
