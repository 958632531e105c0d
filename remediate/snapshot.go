// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/disk"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/timeutil"
)

const (
	// timeLayout is the layout of the UTC timestamp in snapshot file names.
	timeLayout = "20060102T150405Z"
	// listInterval is how often serve lists the store of the snapshot action.
	listInterval = time.Minute
	// maxClockOffset is how far another replica's clock may be ahead. A later backup is from the future.
	maxClockOffset = time.Minute
)

// errBackupExists ends a scheduled snapshot that is not needed, or no longer needed.
var errBackupExists = errors.New("the store already has a recent backup")

// snapshot is a run of the snapshot or the rescue action. Neither changes etcd.
type snapshot struct {
	*run
	writer writer

	// These fields are only set if the cluster has lost its quorum.
	survivors []etcd.MemberState
	rescues   directory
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
	line := fmt.Sprintf("write a verified snapshot of %s to %s", w.member.DisplayName(), location(w.store))
	if w.recipients != nil {
		line += ", encrypted for the recipients in " + s.Settings.Actions.Snapshot.AgeRecipientsFile
	}
	s.allow(line)

	if s.deletesOldBackups() {
		s.allow(fmt.Sprintf("then delete the older files named %s-TIME-COUNTkeys%s, keeping at least the newest %d",
			s.cluster.Config.Name, w.extension(), s.Settings.Actions.Snapshot.Retain))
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

	if w.store, err = s.selectStore(); err != nil {
		return Refuse("store", "%v", err)
	}
	if w.recipients, err = readRecipients(s.Settings.Actions.Snapshot.AgeRecipientsFile); err != nil {
		return Refuse("store", "age_recipients_file: %v", err)
	}
	if err := checkNameIsAccepted(w.store, s.backupName(time.Now(), 0)); err != nil {
		return Refuse("store", "%v", err)
	}

	return s.transfer(ctx, func(ctx context.Context, t *transfer) error {
		store, err := openStore(w.store, t)
		if err != nil {
			return Refuse("store", "%v", err)
		}

		// A recent backup comes first, because it may be what has used up the space.
		roomErr := s.checkRoom()
		err = s.checkIsNeeded(ctx, store)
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
		return err
	}

	if !s.isManual() && !s.cluster.NeedsBackup(s.Settings.Actions.Snapshot) {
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
		} else if errors.Is(err, errLockIsHeld) {
			return err
		}
	}

	takenAt := time.Now().UTC().Truncate(time.Second)
	file, err := s.write(ctx, func(ctx context.Context, t *transfer) (written, error) {
		w := s.writer
		store, err := openStore(w.store, t)
		if err != nil {
			return written{}, err
		}

		// Look again at the end, because replicas may share a directory or act without the lock.
		w.name = func(contents *backup.Contents) (string, error) {
			return s.backupName(takenAt, contents.Keys), s.checkIsNeeded(ctx, store)
		}
		return w.write(ctx, t, store)
	})
	if err != nil {
		return err
	}

	s.cluster.newestBackup.Store(&takenAt)
	if isCorrupt {
		s.warn("retain", "no older backup is deleted while the CORRUPT alarm is raised")
	} else if s.deletesOldBackups() {
		s.deleteOldBackups(ctx, backupFile{name: file.name, time: takenAt, keys: file.contents.Keys})
	}
	return nil
}

// write calls the writer as a step of the run.
func (s *snapshot) write(ctx context.Context, write func(context.Context, *transfer) (written, error)) (written, error) {
	m, to := s.writer.member, location(s.writer.store)
	step := memberStep(StepSnapshot, m, fmt.Sprintf("write a snapshot of %s (%s) to %s", m.DisplayName(), display.Size(m.Status.DBSize), to))

	var file written
	err := s.record(step, func() error {
		err := s.transfer(ctx, func(ctx context.Context, t *transfer) (err error) {
			file, err = write(ctx, t)
			return err
		})
		if err != nil {
			return err
		}

		step.File = path.Join(s.writer.store.Path, file.name)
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
	if s.writer.store.ObjStore != nil {
		s.report.Reason += " in " + to
	}
	return file, nil
}

// transfer calls f, which accesses the writer's store, and reports its progress. See runTransfer.
func (s *snapshot) transfer(ctx context.Context, f func(context.Context, *transfer) error) error {
	return s.cluster.runTransfer(ctx, location(s.writer.store), func(status string) { s.progress("%s", status) }, f)
}

// location names a store in messages.
func location(store config.Backup) string { return cmp.Or(store.Path, "object store "+store.Name) }

// backupFile is a snapshot that the snapshot action has written. Its name contains everything that the schedule and
// retain need, so both work without any state and without the key for encrypted files.
type backupFile struct {
	name string
	time time.Time
	keys int64
}

func (s *snapshot) backupName(takenAt time.Time, keys int64) string {
	return fmt.Sprintf("%s-%s-%dkeys%s", s.cluster.Config.Name, takenAt.UTC().Format(timeLayout), keys, s.writer.extension())
}

// backupNamePattern captures the cluster name, the time, and the number of keys from a file name.
var backupNamePattern = regexp.MustCompile(`^(.*)-(\d{8}T\d{6}Z)-(\d+)keys\.db(?:\.zst|\.zst\.age)?$`)

// listBackups returns the cluster's backups, newest first, and remembers the time of the newest. It leaves out those
// from the future, which would hold off the next backups after a clock was set back.
func (c *Cluster) listBackups(ctx context.Context, store store) (files []backupFile, err error) {
	names, err := store.list(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the store: %w", err)
	}

	for _, name := range names {
		parts := backupNamePattern.FindStringSubmatch(name)
		if parts == nil || parts[1] != c.Config.Name {
			continue
		}

		takenAt, timeErr := time.Parse(timeLayout, parts[2])
		keys, keysErr := strconv.ParseInt(parts[3], 10, 64)
		if timeErr == nil && keysErr == nil && time.Until(takenAt) <= maxClockOffset {
			files = append(files, backupFile{name: name, time: takenAt, keys: keys})
		}
	}
	slices.SortFunc(files, func(a, b backupFile) int { return b.time.Compare(a.time) })

	var newest time.Time
	if len(files) > 0 {
		newest = files[0].time
	}
	c.newestBackup.Store(&newest)
	return files, nil
}

// WatchStore lists the store of the snapshot action once a minute until ctx is done.
func (c *Cluster) WatchStore(ctx context.Context, settings config.Snapshot) {
	for {
		if cfg, err := settings.StoreOf(c.Config); err == nil {
			_ = c.runTransfer(ctx, location(cfg), func(string) {}, func(ctx context.Context, t *transfer) error {
				store, err := openStore(cfg, t)
				if err == nil {
					_, err = c.listBackups(ctx, store)
				}
				return err
			})
		}

		// After an error, the last listing stands. If there is none, a backup is due, and its run reports the error.
		c.newestBackup.CompareAndSwap(nil, &time.Time{})

		if timeutil.Sleep(ctx, listInterval) != nil {
			return
		}
	}
}

// NeedsBackup reports whether the newest backup was older than every when the store was last listed, or has become so
// since. It returns false until the first listing has ended.
func (c *Cluster) NeedsBackup(settings config.Snapshot) bool {
	store, _ := settings.StoreOf(c.Config) // the run reports the error
	newest := c.newestBackup.Load()
	return newest != nil && time.Since(*newest) >= cmp.Or(settings.Every, store.Interval)
}

// deleteOldBackups applies retain once the newest backup is in place. A failure is only a warning.
func (s *snapshot) deleteOldBackups(ctx context.Context, newest backupFile) {
	var deleted, larger []string
	var deleteErr error
	err := s.transfer(ctx, func(ctx context.Context, t *transfer) error {
		store, err := openStore(s.writer.store, t)
		if err != nil {
			return err
		}
		files, err := s.cluster.listBackups(ctx, store)
		if err != nil {
			return err
		}

		// Only older files count, so that two writers cannot delete each other's new file.
		older := slices.DeleteFunc(files, func(f backupFile) bool { return !f.time.Before(newest.time) })
		keep := min(s.Settings.Actions.Snapshot.Retain-1, len(older))

		for _, f := range older[keep:] {
			t.begin("deleting " + f.name)
			if mayBeWiped := f.keys > 2*newest.keys; mayBeWiped {
				larger = append(larger, f.name)
			} else if err := store.remove(ctx, f.name); err != nil {
				deleteErr = cmp.Or(deleteErr, fmt.Errorf("cannot delete the old backup %s: %w", f.name, err))
			} else {
				deleted = append(deleted, f.name)
			}
		}
		return nil
	})
	if err != nil {
		s.warn("retain", "cannot delete old backups: "+err.Error())
		return
	}

	for _, name := range deleted {
		s.log.Info("old backup deleted", "file", name)
		s.tell("deleted " + name)
	}
	if deleteErr != nil {
		s.warn("retain", deleteErr.Error())
	}
	if len(larger) > 0 {
		s.warn("retain", fmt.Sprintf("the cluster has only %d keys and may have lost data, so the backups with more than twice as many "+
			"are kept until you delete them: %s", newest.keys, display.List(larger, 3)))
	}
}
