// SPDX-License-Identifier: Apache-2.0

package action

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
)

const (
	// rescuesToKeep is how many of the newest rescue snapshots are kept; see deleteOldRescues.
	rescuesToKeep = 3
	// rescueStallTimeout is how long a survivor may send nothing before the next survivor is tried.
	rescueStallTimeout = 15 * time.Second
)

// rescueFile is a rescue snapshot. Its name contains everything that is needed to find duplicates and to
// limit the number of files, so both work even if the remediator's state is lost.
type rescueFile struct {
	path      string
	time      time.Time
	clusterID string // in hex
	revision  int64
	index     uint64 // applied raft index; changes to leases, users and members do not raise the revision
}

// newRescueFile returns the file for a snapshot of a survivor that is taken now.
func newRescueFile(c *remediate.RunContext, m etcd.MemberState) rescueFile {
	f := rescueFile{
		time:      c.Now().UTC().Truncate(time.Second),
		clusterID: etcd.FormatID(m.Status.ClusterID),
		revision:  m.Status.Revision,
		index:     m.Status.RaftAppliedIndex,
	}

	name := fmt.Sprintf("%s-rescue-%s-%s-rev%d-index%d.db",
		c.Name, f.time.Format(remediate.SnapshotTimeLayout), f.clusterID, f.revision, f.index)
	f.path = filepath.Join(c.RescueDirectory(), name)
	return f
}

// rescueNamePattern matches the cluster name, time, cluster ID, revision and raft index in a file name.
var rescueNamePattern = regexp.MustCompile(`^(.*)-rescue-(\w+)-([0-9a-f]+)-rev(\d+)-index(\d+)\.db$`)

// parseRescueFile parses a path that newRescueFile has chosen. It returns false if the path does not name a
// rescue snapshot of the given cluster.
func parseRescueFile(clusterName, path string) (rescueFile, bool) {
	parts := rescueNamePattern.FindStringSubmatch(filepath.Base(path))
	if parts == nil || parts[1] != clusterName {
		return rescueFile{}, false
	}

	taken, timeErr := time.Parse(remediate.SnapshotTimeLayout, parts[2])
	revision, revisionErr := strconv.ParseInt(parts[4], 10, 64)
	index, indexErr := strconv.ParseUint(parts[5], 10, 64)
	if errors.Join(timeErr, revisionErr, indexErr) != nil {
		return rescueFile{}, false
	}
	return rescueFile{path: path, time: taken, clusterID: parts[3], revision: revision, index: index}, true
}

// rescueFiles returns the rescue snapshots of the cluster in a directory, oldest first.
func rescueFiles(c *remediate.RunContext, dir string) []rescueFile {
	entries, _ := os.ReadDir(dir) // the store guard reports an unusable directory

	var files []rescueFile
	for _, entry := range entries {
		file, ok := parseRescueFile(c.Name, filepath.Join(dir, entry.Name()))
		if ok && entry.Type().IsRegular() {
			files = append(files, file)
		}
	}

	slices.SortFunc(files, func(a, b rescueFile) int {
		return cmp.Or(a.time.Compare(b.time), cmp.Compare(a.index, b.index))
	})
	return files
}

// findRescueSnapshot returns the path of a valid rescue snapshot with a survivor's current data, or an empty string.
func findRescueSnapshot(ctx context.Context, c *remediate.RunContext, m etcd.MemberState) string {
	wanted := newRescueFile(c, m)

	for _, f := range rescueFiles(c, filepath.Dir(wanted.path)) {
		sameData := f.clusterID == wanted.clusterID && f.revision == wanted.revision && f.index == wanted.index
		if !sameData {
			continue
		}
		if verdict, err := backup.VerifyFile(ctx, f.path, "", nil); err == nil && verdict.Valid() {
			return f.path
		}
	}
	return ""
}

// planRescue plans a snapshot of a cluster without a quorum. At least one member must still be responding.
func planRescue(ctx context.Context, c *remediate.RunContext) *remediate.Plan {
	survivors := c.Observation.Survivors()
	newest := survivors[0]

	var revisions []string
	for _, m := range survivors {
		revisions = append(revisions, fmt.Sprintf("%s has revision %d", m.DisplayName(), m.Status.Revision))
	}
	plan := &remediate.Plan{
		Summary:  "no member can serve a linearizable read, so the quorum is lost: " + strings.Join(revisions, ", "),
		Revision: newest.Status.Revision,
	}

	if file := findRescueSnapshot(ctx, c, newest); file != "" {
		plan.Summary += "; this data is already in the verified rescue snapshot " + file
		return plan
	}

	plan.Add(remediate.Phase{
		Action: remediate.StepSnapshot,
		Description: fmt.Sprintf("write a rescue snapshot of the member with the newest data and verify it, "+
			"then delete rescue snapshots other than the newest %d and the first of the outage", rescuesToKeep),
	})
	return plan
}

// rescueSteps chooses the survivor with the newest data that has not failed in this run.
func rescueSteps(ctx context.Context, c *remediate.RunContext) ([]*remediate.Step, error) {
	// A successful step ends the run, so all earlier steps have failed.
	failed := c.Run.Steps
	alreadyTried := func(m etcd.MemberState) bool {
		return slices.ContainsFunc(failed, func(s *remediate.Step) bool { return s.MemberID == etcd.FormatID(m.ID) })
	}
	survivors := slices.DeleteFunc(c.Observation.Survivors(), alreadyTried)

	switch {
	case len(survivors) == 0 && len(failed) > 0:
		return nil, errors.New(failed[0].Error)
	case len(survivors) == 0:
		return nil, refuse(remediate.RefusedPlan, 0, "the cluster has regained its quorum; plan again")
	}

	// After a failure, do not write a duplicate of data that has already been rescued.
	m := survivors[0]
	if len(failed) > 0 {
		if file := findRescueSnapshot(ctx, c, m); file != "" {
			return nil, fmt.Errorf("%s; the data of %s is already in %s", failed[0].Error, m.DisplayName(), file)
		}
	}

	file := newRescueFile(c, m)
	s := remediate.MemberStep(remediate.StepSnapshot, m, "write %s of %s to %s",
		display.Size(m.Status.DBSize), m.DisplayName(), file.path)
	s.Detail = rescueSource{member: m, file: file}
	return []*remediate.Step{s}, nil
}

// rescueSource is the Detail of a rescue step. It holds the member, because a survivor may be missing from
// Observation.Members.
type rescueSource struct {
	member etcd.MemberState
	file   rescueFile
}

// rescue writes a rescue snapshot. The file gets its final name only when it is complete and verified.
func rescue(ctx context.Context, c *remediate.RunContext, s *remediate.Step, source rescueSource) error {
	m := source.member
	name := source.file.path

	partial, err := createPartial(filepath.Dir(name), ".partial-rescue-"+c.Name+"-")
	if err != nil {
		return err
	}
	defer func() {
		_ = os.Remove(partial.Name())
		_ = partial.Close()
	}()

	contents, err := download(ctx, c, s, m, partial, rescueStallTimeout)
	if etcd.IsLoginTimeout(err) {
		return fmt.Errorf("cannot log in at %s: %s", m.URL, remediate.LoginNeedsQuorum)
	}
	if err != nil {
		return fmt.Errorf("snapshot of %s: %w", m.DisplayName(), err)
	}

	if err := renameDurably(partial.Name(), name); err != nil {
		return err
	}

	s.File = name
	s.Revision = contents.StartRevision
	s.Keys = contents.Keys
	s.ClusterID = source.file.clusterID

	warnings := rescueWarnings(c)
	if err := deleteOldRescues(c, s, source.file); err != nil {
		warnings = append(warnings, err.Error())
	}
	s.Warning = strings.Join(warnings, "; ")
	return nil
}

// rescueWarnings returns the reasons why the rescue snapshot of the current step may not hold the best data.
func rescueWarnings(c *remediate.RunContext) []string {
	var warnings []string

	// Survivors are tried newest first, so an earlier step has failed on a member that may be further ahead.
	if len(c.Run.Steps) > 1 {
		warnings = append(warnings, "another member may have newer data: "+c.Run.Steps[0].Error)
	}
	if c.Observation.HasAlarm(etcd.AlarmCorrupt) {
		warnings = append(warnings, "the CORRUPT alarm is raised, so this member may have the wrong data")
	}
	return warnings
}

// createPartial creates a temporary file that backup stores ignore, and removes any that a crash left behind.
// Several processes may write to the directory at the same time, so each locks its own file.
func createPartial(dir, prefix string) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}

	for _, entry := range entries {
		if entry.Type().IsRegular() && strings.HasPrefix(entry.Name(), prefix) {
			removeUnlocked(filepath.Join(dir, entry.Name()))
		}
	}

	// The file will contain all of the cluster's secrets. CreateTemp uses mode 0600.
	file, err := os.CreateTemp(dir, prefix)
	if err != nil {
		return nil, err
	}

	// The error can be ignored. If the file system does not support locks, removeUnlocked cannot lock the
	// file either, and therefore keeps it.
	_ = unix.Flock(int(file.Fd()), unix.LOCK_EX)
	return file, nil
}

// removeUnlocked removes a file unless another process has locked it.
func removeUnlocked(name string) {
	file, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return
	}
	defer func() { _ = file.Close() }()

	if unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil {
		_ = os.Remove(name)
	}
}

// deleteOldRescues deletes all rescue snapshots except the newest ones and the first one since the alert
// began to fire. Repair attempts may resolve the alert in between, and the state may be lost, so the first
// snapshot of the last 24 hours is also kept.
//
// A manual run has no alert, so it keeps the oldest file instead. It also keeps the files of other cluster IDs,
// because all clusters have the same name when there is no configuration file.
func deleteOldRescues(c *remediate.RunContext, s *remediate.Step, written rescueFile) error {
	older := slices.DeleteFunc(rescueFiles(c, filepath.Dir(written.path)), func(f rescueFile) bool {
		otherCluster := c.Run.Manual() && f.clusterID != written.clusterID
		return f.path == written.path || otherCluster
	})

	firstSince := func(t time.Time) int {
		return slices.IndexFunc(older, func(f rescueFile) bool { return !f.time.Before(t.Truncate(time.Second)) })
	}
	firstOfAlert := firstSince(c.Run.Trigger.FiringSince)
	firstOfDay := firstSince(written.time.Add(-24 * time.Hour))

	for i, f := range older {
		isRecent := len(older)-i < rescuesToKeep // the new file counts toward the limit
		if isRecent || i == firstOfAlert || i == firstOfDay {
			continue
		}

		if err := os.Remove(f.path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("cannot delete an old rescue snapshot: %w", err)
		}
		s.Removed = append(s.Removed, f.path)
	}
	return nil
}
