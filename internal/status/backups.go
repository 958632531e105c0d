// SPDX-License-Identifier: Apache-2.0

package status

import (
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/kubernetes"
	"github.com/etcdops/etcdops/internal/usage"
)

// Store is a backup store.
type Store struct {
	Name            string    `json:"store"`
	IntervalSeconds float64   `json:"interval_seconds"`
	Error           string    `json:"error,omitempty"`
	Problems        []string  `json:"problems,omitempty"`
	Newest          *File     `json:"newest,omitempty"`
	LastValid       time.Time `json:"last_valid,omitzero"`
	Drill           *Drill    `json:"restore_drill,omitempty"`

	Usage *usage.Usage `json:"-"` // of the newest valid snapshot, or nil; contains parts of keys
}

// LargestResources returns the Kubernetes resources that take up the most space in the newest valid snapshot. It
// leaves out the keys of other applications, which may be private.
func (s Store) LargestResources(n int) []usage.Row {
	groups, _, _ := s.Usage.Groups(kubernetes.DefaultRoot, n)
	return groups
}

// File is a backup in a store.
type File struct {
	Name        string         `json:"name"`
	Time        time.Time      `json:"time"`
	SizeBytes   *int64         `json:"size_bytes,omitempty"`
	Valid       etcd.Condition `json:"valid"`
	SameCluster etcd.Condition `json:"same_cluster"`
	UpToDate    etcd.Condition `json:"up_to_date"`
	Revision    *int64         `json:"revision,omitempty"`
	Keys        *int64         `json:"keys,omitempty"`
}

// Drill is the result of the last restore drill. It omits the failure reason, which can contain key names.
type Drill struct {
	Time    time.Time `json:"time"`
	Success bool      `json:"success"`
}

// addStore adds a store and checks its backups and restore drills. With one exporter per member, a missing file may
// be on another member's host, so addStore leaves that case to the alerts.
func (r *Report) addStore(cfg backup.Config, state backup.StoreStatus, perMember bool) {
	const summaryUnverified = "A backup could not be verified"

	store := newStore(cfg, state)
	r.Backups = append(r.Backups, store)
	if state.ListedAt.IsZero() {
		r.AddUnknown(summaryUnverified, "%s: %s", cfg.Name, store.Error).NextStep = stepUnverified
		return
	}

	isEmptyDirectory := cfg.Path != "" && state.Err == nil && state.FileCount == 0 && len(state.Problems) == 0
	backupsMayBeElsewhere := perMember && isEmptyDirectory
	if !backupsMayBeElsewhere {
		r.checkBackupAge(cfg, state)
		r.checkNewestBackup(cfg, state.Newest)
	}

	isUndecided := cfg.Verify && store.Newest != nil && store.Newest.Valid.Status == etcd.Unknown
	if state.Err == nil && (isUndecided || state.Partial()) { // checkBackupAge reports state.Err
		details := describeProblems(cfg, state)
		if len(state.Problems) == 0 {
			details += ": " + store.Newest.Valid.Reason
		}
		r.AddUnknown(summaryUnverified, "%s", details).NextStep = stepUnverified
	}

	hasNoDrill := state.DrillErr == nil && state.Drill.Time.IsZero()
	drillMayBeElsewhere := perMember && hasNoDrill
	if !drillMayBeElsewhere {
		r.checkDrill(cfg, state)
	}
}

const stepUnverified = "Check the store, the age identity file, and the scratch directory. " +
	"A large backup may need more time (--timeout for status)."

func newStore(cfg backup.Config, state backup.StoreStatus) Store {
	store := Store{Name: cfg.Name, IntervalSeconds: cfg.Interval.Seconds(), Error: errorText(state.Err), Usage: state.Usage}
	if state.ListedAt.IsZero() {
		store.Error = "the listing has not finished"
	}

	for _, p := range state.Problems {
		store.Problems = append(store.Problems, p.Error())
	}
	if state.Newest != nil {
		store.Newest = newestFile(cfg, state)
	}
	if state.NewestValid != nil {
		store.LastValid = state.NewestValid.Comparison.DataTime.UTC()
	}
	if !state.Drill.Time.IsZero() {
		store.Drill = &Drill{Time: state.Drill.Time.UTC(), Success: state.Drill.Success}
	}
	return store
}

func newestFile(cfg backup.Config, state backup.StoreStatus) *File {
	newest := state.Newest
	f := &File{
		Name:        newest.Name,
		Time:        newest.Time.UTC(),
		SameCluster: newest.Comparison.SameCluster,
		UpToDate:    newest.Comparison.UpToDate,
	}

	switch {
	case newest.Valid():
		f.Valid.Status = etcd.True
	case newest.Invalid():
		f.Valid.Status = etcd.False
	case !cfg.Verify:
		f.Valid.Reason = "verification is disabled"
	case newest.Verification.Skipped():
		f.Valid.Reason = newest.Verification.SkipReason.Err.Error()
	case state.Partial():
		f.Valid.Reason = "the store could not be read completely"
	default:
		f.Valid.Reason = "the verification has not finished"
	}

	if newest.Size >= 0 { // negative if unknown
		f.SizeBytes = new(newest.Size)
	}
	if v := newest.Verification; v != nil && v.Contents != nil {
		f.Revision = new(v.Contents.Revision)
		f.Keys = new(v.Contents.Keys)
	}
	return f
}

// checkBackupAge reports a store that cannot be read or has no recent backup.
func (r *Report) checkBackupAge(store backup.Config, state backup.StoreStatus) {
	var lastBackup time.Time
	if state.NewestUnverified != nil {
		lastBackup = state.NewestUnverified.Time
	} else if state.NewestValid != nil {
		lastBackup = state.NewestValid.Comparison.DataTime
	}
	overdue := r.Time.Sub(lastBackup) > overdueIntervals*store.Interval

	switch {
	case state.Err != nil:
		r.add(Warning, "EtcdBackupStale", "A backup store cannot be read", "%s: %v", store.Name, state.Err)
	case overdue && state.Partial(): // a newer backup may be among the files that could not be read
		r.add(Warning, "EtcdBackupStale", "Part of a backup store cannot be read", "%s", describeProblems(store, state))
	case state.Newest != nil && state.Newest.Comparison.UpToDate.Status == etcd.False:
		r.add(Warning, "EtcdBackupStale", "The newest backup has old data",
			"%s: %s: %s", store.Name, state.Newest.Name, state.Newest.Comparison.UpToDate.Reason)
	case lastBackup.IsZero():
		r.add(Warning, "EtcdBackupStale", "There is no valid backup", "%s", describeProblems(store, state))
	case overdue:
		r.add(Warning, "EtcdBackupStale", "There is no recent backup",
			"%s: the newest usable backup is from %s, but one is due every %s",
			store.Name, display.Ago(lastBackup, r.Time), model.Duration(store.Interval))
	}
}

// checkNewestBackup reports a problem if f, the store's newest backup, is invalid. f is nil if the store has
// no backups.
func (r *Report) checkNewestBackup(store backup.Config, f *backup.File) {
	if f == nil || !f.Invalid() {
		return
	}

	if f.Verification.Valid() { // the file is intact, so it must have failed the comparison with the cluster
		r.add(Warning, "EtcdBackupInvalid", "The newest backup is from another cluster",
			"%s: %s: %s", store.Name, f.Name, f.Comparison.SameCluster.Reason)
	} else {
		r.add(Warning, "EtcdBackupInvalid", "The newest backup cannot be restored",
			"%s: %s: %v", store.Name, f.Name, f.Verification.Problem)
	}
}

func (r *Report) checkDrill(store backup.Config, state backup.StoreStatus) {
	const summaryStale = "There is no recent restore drill result"

	switch {
	case store.DrillResultFile == "": // drills are not configured
	case state.DrillErr != nil:
		r.add(Warning, "EtcdBackupStale", summaryStale, "%s: %v", store.Name, state.DrillErr)
	case state.Drill.Time.IsZero():
		r.add(Warning, "EtcdBackupStale", summaryStale, "%s: there is no result yet; run etcd_restore_drill", store.Name)
	case r.Time.Sub(state.Drill.Time) > overdueIntervals*store.DrillInterval:
		r.add(Warning, "EtcdBackupStale", summaryStale, "%s: the last drill finished %s, but one is due every %s",
			store.Name, display.Ago(state.Drill.Time, r.Time), model.Duration(store.DrillInterval))
	}

	if !state.Drill.Time.IsZero() && !state.Drill.Success {
		r.add(Warning, "EtcdBackupInvalid", "The last restore drill failed", "%s", store.Name)
	}
}

// describeProblems returns a store's name followed by its problems.
func describeProblems(store backup.Config, state backup.StoreStatus) string {
	parts := []string{store.Name}
	for _, p := range state.Problems {
		parts = append(parts, p.Error())
	}
	return strings.Join(parts, ": ")
}
