// SPDX-License-Identifier: Apache-2.0

package remediate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
)

const (
	// rescueDirectory is the directory for rescue snapshots in the state directory.
	rescueDirectory = "rescue"
	// rescuesToKeep is how many of the newest rescue snapshots are kept; see deleteOldRescues.
	rescuesToKeep = 3
)

// planRescue plans a snapshot of a cluster that has lost its quorum.
func (s *snapshot) planRescue(ctx context.Context) error {
	// A manual run prefers its store, unless the files there are encrypted.
	store, _ := s.selectStore()
	encrypts := s.Settings.Actions.Snapshot.AgeRecipientsFile != ""
	isPlainDirectory := store.Path != "" && !encrypts
	isUsable := s.isManual() && isPlainDirectory && unix.Access(existingAncestor(store.Path), unix.W_OK) == nil

	s.writer.store = destination{Backup: store}
	if !isUsable && s.BackupPath == "" {
		s.writer.store = destination{Backup: config.Backup{Path: s.Settings.StateDir}, subdirectory: rescueDirectory}
	}

	var revisions []string
	for _, m := range s.survivors {
		revisions = append(revisions, fmt.Sprintf("%s has revision %d", m.DisplayName(), m.Status.Revision))
	}
	s.report.Observed = "no member can serve a linearizable read, so the quorum is lost: " + strings.Join(revisions, ", ")

	newest := s.survivors[0]
	if file := s.findRescue(ctx, newest); file != "" {
		s.report.Reason = "the newest data is already in the verified rescue snapshot " + file
		return nil
	}

	if encrypts {
		s.warn("store", "unlike the backups, a rescue snapshot is not encrypted; delete it after the outage")
	}
	s.allow(fmt.Sprintf("write a rescue snapshot of the member with the newest data to %s and verify it", s.rescues().path()))
	s.allow(fmt.Sprintf("delete old rescue snapshots, keeping at least the newest %d and the first of the outage", rescuesToKeep))

	if err := checkRoomForRescue(s.rescues().path(), newest.Status.DBSize); err != nil {
		return Refuse("store", "%v", err)
	}
	return nil
}

// rescues returns the directory that planRescue has chosen.
func (s *snapshot) rescues() directory { return s.writer.store.directory() }

// checkRoomForRescue returns an error unless a snapshot leaves a survivor that shares the disk enough room for any
// database that a new leader sends it.
func checkRoomForRescue(dir string, size int64) error {
	return checkRoom(existingAncestor(dir), 2*size)
}

// checkRescueDirectory refuses if serve could not write a rescue snapshot now.
func checkRescueDirectory(_ context.Context, r *run, _ *Step) error {
	m, _ := r.observation.MemberForReads()
	return checkRoomForRescue(filepath.Join(r.Settings.StateDir, rescueDirectory), m.Status.DBSize)
}

// rescue writes a snapshot of the survivor with the newest data. If that fails, it tries the next one.
func (s *snapshot) rescue(ctx context.Context) error {
	var firstErr error

	for _, m := range s.survivors {
		if firstErr != nil {
			if file := s.findRescue(ctx, m); file != "" {
				return fmt.Errorf("%w; the data of %s is already in %s", firstErr, m.DisplayName(), file)
			}
			s.warn("survivors", "another member may have newer data: "+firstErr.Error())
		}

		file := s.newRescueFile(m)
		s.writer.member = m
		_, err := s.write(ctx, func(context.Context, store, *backup.Contents) (string, error) { return file.name, nil })
		if err == nil {
			s.cluster.verifiedRescue.Store(filepath.Join(s.rescues().path(), file.name))
			s.deleteOldRescues(ctx, file)
			return nil
		}
		firstErr = cmp.Or(firstErr, err)
	}
	return firstErr
}

// rescueFile is a rescue snapshot. Its name contains everything needed to detect duplicates and to limit the number of
// files, so both keep working even if the remediator's state is lost.
type rescueFile struct {
	name      string
	time      time.Time
	clusterID string // in hex
	revision  int64
	index     uint64 // applied raft index; unlike the revision, it reflects lease, user, and member changes
}

// newRescueFile describes the file for a snapshot of survivor m taken now. It does not create the file.
func (s *snapshot) newRescueFile(m etcd.MemberState) rescueFile {
	f := rescueFile{
		time:      time.Now().UTC().Truncate(time.Second),
		clusterID: etcd.FormatID(m.Status.ClusterID),
		revision:  m.Status.Revision,
		index:     m.Status.RaftAppliedIndex,
	}
	f.name = fmt.Sprintf("%s-rescue-%s-%s-rev%d-index%d.db",
		s.cluster.Config.Name, f.time.Format(timeLayout), f.clusterID, f.revision, f.index)
	return f
}

// rescueNamePattern captures the cluster name, time, cluster ID, revision, and raft index from a file name.
var rescueNamePattern = regexp.MustCompile(`^(.*)-rescue-(\w+)-([0-9a-f]+)-rev(\d+)-index(\d+)\.db$`)

// rescueFiles returns the cluster's rescue snapshots, oldest first.
func (s *snapshot) rescueFiles(ctx context.Context) (files []rescueFile) {
	names, _ := s.rescues().list(ctx) // checkRoomForRescue reports an unusable directory

	for _, name := range names {
		parts := rescueNamePattern.FindStringSubmatch(name)
		if parts == nil || parts[1] != s.cluster.Config.Name {
			continue
		}

		taken, timeErr := time.Parse(timeLayout, parts[2])
		revision, revisionErr := strconv.ParseInt(parts[4], 10, 64)
		index, indexErr := strconv.ParseUint(parts[5], 10, 64)
		if errors.Join(timeErr, revisionErr, indexErr) == nil {
			files = append(files, rescueFile{name: name, time: taken, clusterID: parts[3], revision: revision, index: index})
		}
	}

	slices.SortFunc(files, func(a, b rescueFile) int { return cmp.Or(a.time.Compare(b.time), cmp.Compare(a.index, b.index)) })
	return files
}

// findRescue returns the path of a valid rescue snapshot that holds a survivor's current data, or "" if there is none.
func (s *snapshot) findRescue(ctx context.Context, m etcd.MemberState) string {
	wanted := s.newRescueFile(m)

	for _, f := range s.rescueFiles(ctx) {
		if f.clusterID != wanted.clusterID || f.revision != wanted.revision || f.index != wanted.index {
			continue
		}

		// The action stays due throughout the outage, so do not read the same file again every time.
		file := filepath.Join(s.rescues().path(), f.name)
		if s.cluster.verifiedRescue.Load() == file {
			return file
		}
		if verification, err := backup.VerifyFile(ctx, file, ""); err == nil && verification.Valid() {
			s.cluster.verifiedRescue.Store(file)
			return file
		}
	}
	return ""
}

// deleteOldRescues deletes all rescue snapshots except the newest rescuesToKeep and the first of the outage. It also
// keeps the first snapshot of the last 24 hours, in case a repair attempt briefly restored the quorum or the remediator
// was restarted. A failure is only a warning.
//
// A manual run does not know when the outage began, so it keeps the oldest file instead. It also keeps files with other
// cluster IDs because all clusters have the same name when there is no configuration file.
func (s *snapshot) deleteOldRescues(ctx context.Context, newest rescueFile) {
	older := slices.DeleteFunc(s.rescueFiles(ctx), func(f rescueFile) bool {
		otherCluster := s.isManual() && f.clusterID != newest.clusterID
		return f.name == newest.name || otherCluster
	})

	firstSince := func(t time.Time) int {
		return slices.IndexFunc(older, func(f rescueFile) bool { return !f.time.Before(t.Truncate(time.Second)) })
	}
	firstOfOutage := firstSince(s.QuorumLostAt)
	firstOfDay := firstSince(newest.time.Add(-24 * time.Hour))

	for i, f := range older {
		isRecent := len(older)-i < rescuesToKeep // the new file counts toward the limit
		if isRecent || i == firstOfOutage || i == firstOfDay {
			continue
		}

		if err := s.rescues().remove(ctx, f.name); err != nil {
			s.warn("store", "cannot delete an old rescue snapshot: "+err.Error())
		} else {
			s.log.Info("old rescue snapshot deleted", "file", filepath.Join(s.rescues().path(), f.name))
		}
	}
}
