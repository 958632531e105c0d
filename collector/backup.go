// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
)

// Metrics exported by the backup collector.
var (
	backupMetrics metricList

	backupStoreUp = backupMetrics.gauge(
		"backup_store_up",
		"Whether the last attempt to list the backup store succeeded. The value is also 0 if reading a snapshot "+
			"has stalled.",
		"store",
	)
	backupFiles = backupMetrics.gauge(
		"backup_files",
		"Number of candidate snapshot files in the backup store. Absent if no files were found and the store "+
			"could not be read completely.",
		"store",
	)
	backupInterval = backupMetrics.gauge(
		"backup_interval_seconds",
		"Configured interval between backups, in seconds.",
		"store",
	)
	backupTimestamp = backupMetrics.gauge(
		"backup_timestamp_seconds",
		"Unix time of the newest complete snapshot file. This is its modification time, or the time in its "+
			"name if time_from_name is set.",
		"store",
	)
	backupAge = backupMetrics.gauge(
		"backup_age_seconds",
		"Age of the newest snapshot file, in seconds.",
		"store",
	)
	backupSizeBytes = backupMetrics.gauge(
		"backup_size_bytes",
		"Size of the newest snapshot file as stored, in bytes.",
		"store",
	)
	backupUncompressedSizeBytes = backupMetrics.gauge(
		"backup_uncompressed_size_bytes",
		"Size of the newest snapshot after decompression, in bytes.",
		"store",
	)
	backupVerified = backupMetrics.gauge(
		"backup_verified",
		"Whether the newest snapshot is intact and not known to be from another cluster. Absent until "+
			"verification has produced a definite result.",
		"store",
	)
	backupMatchesCluster = backupMetrics.gauge(
		"backup_matches_cluster",
		"Whether the newest snapshot matches the cluster. For check=\"identity\", 1 means that the snapshot was "+
			"taken from this cluster. For check=\"age\", 1 means that its data was less than one backup "+
			"interval old when the file was written. Absent if the result is unknown.",
		"store", "check",
	)
	backupVerifiedTimestamp = backupMetrics.gauge(
		"backup_verified_timestamp_seconds",
		"Unix time when the newest snapshot was checked, whether or not it passed verification.",
		"store",
	)
	backupRevision = backupMetrics.gauge(
		"backup_revision",
		"Keyspace revision of the newest snapshot.",
		"store",
	)
	backupKeys = backupMetrics.gauge(
		"backup_keys",
		"Number of live keys in the newest snapshot.",
		"store",
	)
	backupLeases = backupMetrics.gauge(
		"backup_leases",
		"Number of leases in the newest snapshot.",
		"store",
	)
	backupGroupBytes = backupMetrics.gauge(
		"backup_group_bytes",
		"Size of all stored revisions of a key group in the newest valid snapshot, in bytes. The prefix and "+
			"group labels match those of "+keyspaceGroupKeys.Name+".",
		"store", "prefix", "group",
	)
	backupProblem = backupMetrics.gauge(
		"backup_problem",
		"Problem or warning found in the backup store, with a constant value of 1. See docs/backups.md for the "+
			"values of the reason label.",
		"store", "reason",
	)
	backupValidTimestamp = backupMetrics.gauge(
		"backup_valid_timestamp_seconds",
		"Unix time of the newest valid snapshot. If the exporter saw newer data in the cluster more than a "+
			"minute (or one backup interval, if shorter) before the file was written, that earlier time is "+
			"reported instead.",
		"store",
	)
	backupAcceptedTimestamp = backupMetrics.gauge(
		"backup_accepted_timestamp_seconds",
		"Unix time of the newest snapshot that counts as a backup. It is either valid or accepted without full "+
			"verification, for example because verification is disabled.",
		"store",
	)
	drillInterval = backupMetrics.gauge(
		"backup_restore_drill_interval_seconds",
		"Configured interval between restore drills, in seconds. Only present for stores with a "+
			"drill_result_file.",
		"store",
	)
	drillSuccess = backupMetrics.gauge(
		"backup_restore_drill_success",
		"Whether the last restore drill restored a snapshot from the store and passed all checks. A drill that "+
			"was interrupted or could not run leaves the value unchanged.",
		"store",
	)
	drillTimestamp = backupMetrics.gauge(
		"backup_restore_drill_timestamp_seconds",
		"Unix time when the last restore drill finished.",
		"store",
	)
	drillRecovery = backupMetrics.gauge(
		"backup_restore_drill_recovery_seconds",
		"Duration of each recovery phase in the last restore drill, in seconds. The phase label is "+
			"\"download\", \"verify\", \"restore\", \"start etcd\", or \"start kube-apiserver\". Absent if the drill failed.",
		"store", "phase",
	)
	drillFailures = backupMetrics.gauge(
		"backup_restore_drill_failures",
		"Number of objects that kube-apiserver did not return in the last restore drill, excluding those that "+
			"need a conversion webhook. See docs/restore-drill.md for the values of the reason label.",
		"store", "reason",
	)
)

const (
	verifyPollInterval = time.Second     // how often a store is checked for snapshots that await verification
	startTimesTimeout  = 5 * time.Second // how long to wait for the members' start times
)

func backupCollector() Spec {
	return Spec{
		Name: "backup",
		Help: "Age and validity of backups. Each store is listed in the background every check_interval. New " +
			"snapshots are read once and compared with the cluster.",
		EnabledByDefault: true,
		Metrics:          backupMetrics,
		New:              newBackupUpdate,
	}
}

func newBackupUpdate(d Deps) UpdateFunc {
	if len(d.Backups) == 0 {
		return nil
	}
	for _, store := range d.Backups {
		watchStore(store, d)
	}

	return func(o *etcd.Observation, out *Output) error {
		out.Backups = d.Backups

		var errs []error
		for _, store := range d.Backups {
			store.Observe(o)
			status := store.Status()
			errs = append(errs, addStore(out, store.Config, status))
			addUsage(out, store.Config.Name, status, d.Keyspaces)
		}
		return errors.Join(errs...)
	}
}

// watchStore starts the jobs that list the store and verify its snapshots. Verification has its own job
// because a rate-limited read can take hours. Neither job waits for the first scrape.
func watchStore(store *backup.Store, d Deps) {
	store.Limit = d.Limits.Snapshots

	list := func(ctx context.Context) time.Duration {
		_ = store.Refresh(ctx) // the error is part of the store's status
		return store.Config.CheckInterval
	}
	verify := func(ctx context.Context) time.Duration {
		if foundNew := store.Verify(ctx); foundNew {
			observeStartTimes(ctx, store, d.Cluster)
		}
		return verifyPollInterval
	}

	listJob := &job{jobs: d.Jobs, log: d.Log, run: list}
	listJob.keepRunning()
	verifyJob := &job{jobs: d.Jobs, log: d.Log, run: verify}
	verifyJob.keepRunning()
}

// observeStartTimes passes the members' start times to the store. A start time is available only from the
// member's /metrics page, which is too large to fetch on every scrape.
func observeStartTimes(ctx context.Context, store *backup.Store, cluster *etcd.Cluster) {
	ctx, cancel := context.WithTimeout(ctx, startTimesTimeout)
	defer cancel()

	store.Observe(cluster.Observe(ctx, etcd.WithProcessInfo))
}

// addStore adds a store's metrics. It returns an error if the store or its restore drill result could not be
// read, or if its key does not decrypt the newest file.
func addStore(out *Output, store backup.Config, status backup.StoreStatus) error {
	out.Add(backupInterval, store.Interval.Seconds(), store.Name)
	if status.ListedAt.IsZero() { // the store has not been listed yet
		return nil
	}

	out.AddBool(backupStoreUp, status.Err == nil, store.Name)
	if status.FileCount > 0 || !status.Partial() { // an unreadable store must not look empty
		out.Add(backupFiles, float64(status.FileCount), store.Name)
	}
	for _, problem := range status.Problems {
		out.Add(backupProblem, 1, store.Name, problem.Reason)
	}

	if status.Newest != nil {
		addNewestFile(out, store.Name, status.Newest)
	}

	var accepted float64
	if status.NewestValid != nil {
		accepted = unixSeconds(status.NewestValid.Comparison.DataTime)
		out.Add(backupValidTimestamp, accepted, store.Name)
	}
	if status.NewestUnverified != nil {
		accepted = max(accepted, unixSeconds(status.NewestUnverified.Time))
	}
	if status.NewestValid != nil || status.NewestUnverified != nil {
		out.Add(backupAcceptedTimestamp, accepted, store.Name)
	}

	if store.DrillResultFile != "" {
		out.Add(drillInterval, store.DrillInterval.Seconds(), store.Name)
	}
	if !status.Drill.Time.IsZero() {
		addDrill(out, store.Name, status.Drill)
	}

	// If the configured key does not fit, nobody may be able to decrypt the backups.
	var keyErr error
	i := slices.IndexFunc(status.Problems, func(p backup.Problem) bool { return p.Reason == backup.ReasonNoKey })
	if i >= 0 && store.AgeIdentityFile != "" {
		keyErr = status.Problems[i].Err
	}

	if err := errors.Join(status.Err, status.DrillErr, keyErr); err != nil {
		return fmt.Errorf("store %s: %w", store.Name, err)
	}
	return nil
}

func addNewestFile(out *Output, store string, f *backup.File) {
	out.Add(backupTimestamp, unixSeconds(f.Time), store)
	out.Add(backupAge, max(0, time.Since(f.Time).Seconds()), store)
	if f.Size >= 0 { // negative if unknown
		out.Add(backupSizeBytes, float64(f.Size), store)
	}

	verification := f.Verification
	if verification == nil { // the file has not been read yet
		return
	}

	if f.Valid() || f.Invalid() { // both are false if the file could not be fully verified
		out.AddBool(backupVerified, f.Valid(), store)
		out.Add(backupVerifiedTimestamp, unixSeconds(verification.At), store)
	}
	out.AddCondition(backupMatchesCluster, f.Comparison.SameCluster, store, "identity")
	out.AddCondition(backupMatchesCluster, f.Comparison.UpToDate, store, "age")

	if verification.Size > 0 {
		out.Add(backupUncompressedSizeBytes, float64(verification.Size), store)
	}
	if contents := verification.Contents; contents != nil {
		out.Add(backupRevision, float64(contents.Revision), store)
		out.Add(backupKeys, float64(contents.Keys), store)
		out.Add(backupLeases, float64(contents.LeaseBucket().Entries), store)
	}
}

func addDrill(out *Output, store string, drill backup.DrillResult) {
	out.AddBool(drillSuccess, drill.Success, store)
	out.Add(drillTimestamp, unixSeconds(drill.Time), store)

	for phase, seconds := range drill.RecoverySeconds {
		out.Add(drillRecovery, seconds, store, phase)
	}
	for reason, objects := range drill.Failures {
		out.Add(drillFailures, float64(objects), store, reason)
	}
}

// addUsage adds the size of each key group in the newest valid snapshot.
func addUsage(out *Output, store string, status backup.StoreStatus, keyspaces []config.Keyspace) {
	if status.Usage == nil {
		return
	}

	for i, k := range keyspaces {
		// If the keyspace collector has run, out.Keyspaces has one entry per keyspace. Prefer that entry's
		// prefix, which differs from the configured prefix if the API server uses a root other than
		// /registry/.
		prefix := k.Prefix
		if i < len(out.Keyspaces) {
			prefix = out.Keyspaces[i].Count().Prefix
		}
		groups, leaf, other := status.Usage.Groups(prefix, k.MaxGroups)

		prefixLabel := keyspace.Label([]byte(prefix))
		out.Add(backupGroupBytes, float64(other), store, prefixLabel, otherGroup)
		out.Add(backupGroupBytes, float64(leaf), store, prefixLabel, leafGroup)
		for _, g := range groups {
			out.Add(backupGroupBytes, float64(g.Bytes), store, prefixLabel, keyspace.Label([]byte(g.Name)))
		}
	}
}
