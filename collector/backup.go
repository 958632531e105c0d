// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
)

func backupCollector() Collector {
	return Collector{
		Name: "backup", Default: true,
		Help: "Age and validity of backups. In the background, stores are listed at each check_interval, and each new file is read once and compared with the cluster.",
		Metrics: []Metric{
			gauge("backup_store_up", "Whether the last listing of the store succeeded.", "store"),
			gauge("backup_files", "Files in the store that may be snapshots. Absent if there are none and a part of the store cannot be read.", "store"),
			gauge("backup_interval_seconds", "How often a backup is due, as configured.", "store"),
			gauge("backup_timestamp_seconds", "Unix time of the newest complete file: its modification time, or the time in its name if time_from_name is set.", "store"),
			gauge("backup_age_seconds", "Age of that file at the time of the scrape.", "store"),
			gauge("backup_size_bytes", "Size of that file as stored.", "store"),
			gauge("backup_uncompressed_size_bytes", "Size of the snapshot in that file.", "store"),
			gauge("backup_verified", "1 if that file is valid: its sha256 is right, and every page and record is intact. 0 if it is invalid or of another cluster. Absent until it was read, and if it could not be verified completely.", "store"),
			gauge("backup_matches_cluster", "1 if that file fits the cluster, 0 if it contradicts it, absent if that is unknown. check is identity (it is of this cluster) or age (its data is less than one interval older than the file).", "store", "check"),
			gauge("backup_verified_timestamp_seconds", "Unix time at which that file was verified.", "store"),
			gauge("backup_revision", "Revision of the key space in that file.", "store"),
			gauge("backup_keys", "Keys in that file, without deleted ones.", "store"),
			gauge("backup_leases", "Leases in that file.", "store"),
			gauge("backup_group_bytes", "Size of all stored revisions of a group of keys, in the newest valid snapshot. prefix and group are those of keyspace_group_keys.", "store", "prefix", "group"),
			gauge("backup_problem", "Always 1. A problem with that file, a warning about its restore, or a problem with another entry of the store. docs/backups.md explains the reasons.", "store", "reason"),
			gauge("backup_valid_timestamp_seconds", "Unix time of the newest valid file, or of its data if the cluster is known to have had newer data more than a minute before.", "store"),
			gauge("backup_unverified_timestamp_seconds", "Unix time of a newer file that counts although it is not known to be valid: the store has verify: false, only the sha256 could be verified, or the first file is still being read.", "store"),
			gauge("backup_restore_drill_interval_seconds", "How often a restore drill is due, as configured. Only for stores with a drill_result_file.", "store"),
			gauge("backup_restore_drill_success", "1 if the last restore drill (etcd_restore_drill) restored a snapshot of the store, 0 if it failed.", "store"),
			gauge("backup_restore_drill_timestamp_seconds", "Unix time at which the last restore drill ended.", "store"),
			gauge("backup_restore_drill_recovery_seconds", "How long each phase of a recovery took in that drill: download, verify, restore, start etcd, start kube-apiserver. Absent if it failed.", "store", "phase"),
			gauge("backup_restore_drill_resources", "Resources that kube-apiserver listed in that drill. 0 if it was not started.", "store"),
			gauge("backup_restore_drill_objects", "Objects that kube-apiserver read in that drill.", "store"),
			gauge("backup_restore_drill_failures", "Objects that kube-apiserver could not read in that drill. docs/restore-drill.md explains the reasons.", "store", "reason"),
		},
		New: func(d Deps) Update {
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
					report := store.Report()
					errs = append(errs, updateBackup(out, store.Config, report))
					addUsage(out, store.Config.Name, report, d.Keyspaces)
				}
				return errors.Join(errs...)
			}
		},
	}
}

// watchStore lists and reads the store in two jobs: reading may take hours if it is limited.
// They do not wait for a scrape, since reading a snapshot takes a while.
func watchStore(store *backup.Store, d Deps) {
	store.Limit = d.Limits.Snapshots

	list := &job{jobs: d.Jobs, log: d.Log, run: func(ctx context.Context) time.Duration {
		_ = store.Refresh(ctx) // the report has the error
		return store.Config.CheckInterval
	}}
	verify := &job{jobs: d.Jobs, log: d.Log, run: func(ctx context.Context) time.Duration {
		if store.Verify(ctx) {
			observeStarts(ctx, store, d.Cluster)
		}
		return time.Second
	}}
	list.want()
	verify.want()
}

// observeStarts tells the store since when the members have been running. Only their /metrics say
// that, which are too large to read in every scrape.
func observeStarts(ctx context.Context, store *backup.Store, cluster *etcd.Cluster) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	store.Observe(cluster.Observe(ctx, etcd.Processes))
}

func updateBackup(out *Output, store backup.Config, r backup.Report) error {
	out.Add("backup_interval_seconds", store.Interval.Seconds(), store.Name)
	if r.Checked.IsZero() {
		return nil
	}

	out.AddBool("backup_store_up", r.Err == nil, store.Name)
	if r.Files > 0 || !r.Partial() { // a store that cannot be read is not an empty one
		out.Add("backup_files", float64(r.Files), store.Name)
	}
	for _, p := range r.Problems {
		out.Add("backup_problem", 1, store.Name, p.Reason)
	}
	if f := r.Newest; f != nil {
		out.Add("backup_timestamp_seconds", seconds(f.Time), store.Name)
		out.Add("backup_age_seconds", max(0, time.Since(f.Time).Seconds()), store.Name)
		if f.Size >= 0 {
			out.Add("backup_size_bytes", float64(f.Size), store.Name)
		}
		if f.Verdict != nil {
			addVerdict(out, store.Name, f)
		}
	}
	if r.Valid != nil {
		out.Add("backup_valid_timestamp_seconds", seconds(r.Valid.Comparison.DataTime), store.Name)
	}
	if r.Unverified != nil {
		out.Add("backup_unverified_timestamp_seconds", seconds(r.Unverified.Time), store.Name)
	}

	if store.DrillResultFile != "" {
		out.Add("backup_restore_drill_interval_seconds", store.DrillInterval.Seconds(), store.Name)
	}
	if !r.Drill.Time.IsZero() {
		out.AddBool("backup_restore_drill_success", r.Drill.Success, store.Name)
		out.Add("backup_restore_drill_timestamp_seconds", seconds(r.Drill.Time), store.Name)
		out.Add("backup_restore_drill_resources", float64(r.Drill.Resources), store.Name)
		out.Add("backup_restore_drill_objects", float64(r.Drill.Objects), store.Name)
		for phase, seconds := range r.Drill.Recovery {
			out.Add("backup_restore_drill_recovery_seconds", seconds, store.Name, phase)
		}
		for reason, objects := range r.Drill.Failures {
			out.Add("backup_restore_drill_failures", float64(objects), store.Name, reason)
		}
	}
	if err := errors.Join(r.Err, r.DrillErr); err != nil {
		return fmt.Errorf("store %s: %w", store.Name, err)
	}
	return nil
}

func addVerdict(out *Output, store string, f *backup.File) {
	v := f.Verdict
	if f.Valid() || f.Invalid() {
		out.AddBool("backup_verified", f.Valid(), store)
		out.Add("backup_verified_timestamp_seconds", seconds(v.At), store)
	}
	for check, c := range map[string]etcd.Condition{"identity": f.Comparison.SameCluster, "age": f.Comparison.Current} {
		if c.Status != etcd.Unknown {
			out.AddBool("backup_matches_cluster", c.Status == etcd.True, store, check)
		}
	}

	if v.Size > 0 {
		out.Add("backup_uncompressed_size_bytes", float64(v.Size), store)
	}
	if c := v.Contents; c != nil {
		out.Add("backup_revision", float64(c.Revision), store)
		out.Add("backup_keys", float64(c.Keys), store)
		out.Add("backup_leases", float64(c.Leases().Entries), store)
	}
}

func addUsage(out *Output, store string, r backup.Report, keyspaces []config.Keyspace) {
	if r.Usage == nil {
		return
	}
	for i, k := range keyspaces {
		prefix := k.Prefix
		if i < len(out.Keys) { // the API server may use another prefix
			prefix = out.Keys[i].Count().Prefix
		}
		groups, leaf, other := r.Usage.Groups(prefix, k.MaxGroups)
		prefix = keyspace.Label([]byte(prefix))
		out.Add("backup_group_bytes", float64(other), store, prefix, "__other__")
		out.Add("backup_group_bytes", float64(leaf), store, prefix, "__leaf__")
		for _, g := range groups {
			out.Add("backup_group_bytes", float64(g.Bytes), store, prefix, keyspace.Label([]byte(g.Name)))
		}
	}
}
