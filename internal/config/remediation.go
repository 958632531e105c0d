// SPDX-License-Identifier: Apache-2.0

package config

import (
	_ "embed" // for alertNames
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/units"
	"github.com/prometheus/alertmanager/pkg/labels"
	"github.com/prometheus/alertmanager/timeinterval"

	"github.com/etcdops/etcdops/internal/kubernetes"
)

// alertNames lists the alerts that etcdops ships, one per line. The file is written by "make generate".
//
//go:embed alert_names.txt
var alertNames string

// The actions of etcd_remediator. ActionRescue is only run by serve, and ActionDisarm is only run by hand.
const (
	ActionRescue       = "rescue"
	ActionRecoverSpace = "recover_space"
	ActionPruneEvents  = "prune_events"
	ActionCompact      = "compact"
	ActionDefrag       = "defrag"
	ActionDisarm       = "disarm"
	ActionSnapshot     = "snapshot"
)

// Remediation configures what etcd_remediator is allowed to do.
type Remediation struct {
	// Directory for the state file, the pause files, and rescue snapshots. Each replica needs its own.
	StateDir string `yaml:"state_dir" type:"directory" default:"/var/lib/etcd_remediator"`
	// File that contains the bearer token for the webhook and the status page. The token must be at least 16 bytes
	// long. The file is reloaded when it changes.
	BearerTokenFile string `yaml:"bearer_token_file" type:"file"`
	// Clusters that `serve` acts on, as names or as patterns such as `tenant-*`, where `*` matches any text.
	Clusters []string `yaml:"clusters" default:"['*']"`
	// Times at which `serve` may start maintenance, as Alertmanager [time
	// intervals](https://prometheus.io/docs/alerting/latest/configuration/#time_interval-0). An empty list allows
	// any time.
	Windows []timeinterval.TimeInterval `yaml:"windows"`
	// How long the raft term and the member list must have been unchanged, and every member must have been running,
	// before `serve` starts maintenance.
	StableFor time.Duration `yaml:"stable_for" default:"10m" zero:"no wait"`
	// Whether `defrag` may run on a cluster with fewer than three voters, which is unavailable in the meantime.
	AllowSmallCluster bool `yaml:"allow_small_cluster"`
	// Known etcd issues that should not block a run, given by issue number, such as 14685.
	AcceptKnownIssues []string `yaml:"accept_known_issues"`
	// Which keys `prune_events` and `recover_space` treat as Kubernetes events.
	Events Events `yaml:"events"`
	// The actions that `serve` runs. An action is on if it is listed, even without settings.
	Actions Actions `yaml:"actions"`
}

// Events identifies the Kubernetes events in etcd.
type Events struct {
	// Key prefix of the events. Must end with `/events/` or `/events/NAMESPACE/`. If this is empty, the prefix is
	// `/registry/events/`, or the API server's prefix if etcd has no keys under `/registry/`.
	Prefix string `yaml:"prefix"`
	// Whether to also delete values that cannot be decoded because they are encrypted at rest. Applies only to keys
	// under `/registry/events/` or `/kubernetes.io/events/`.
	AcceptOpaqueValues bool `yaml:"accept_opaque_values"`
}

// Actions holds the settings of each action. An action that is not listed has its defaults, which manual runs use.
type Actions struct {
	// Saves a surviving member's data to `rescue/` in `state_dir` once the quorum has been lost for 30 seconds.
	Rescue Rescue `yaml:"rescue"`
	// Frees space and disarms the alarm when etcd reports NOSPACE.
	RecoverSpace RecoverSpace `yaml:"recover_space"`
	// Writes a verified snapshot to a backup store whenever the newest one there is too old. See [Backups](backups.md).
	Snapshot Snapshot `yaml:"snapshot"`
	// Deletes old events if there are at least 20,000 events, or if events take up a tenth of the quota.
	PruneEvents PruneEvents `yaml:"prune_events"`
	// Removes old revisions.
	Compact Compact `yaml:"compact"`
	// Defragments the members one at a time.
	Defrag Defrag `yaml:"defrag"`

	// Listed has an entry for each action that the file lists, in order of priority.
	Listed []Trigger `yaml:"-"`
}

// Lists reports whether the file lists an action.
func (a *Actions) Lists(action string) bool {
	return slices.ContainsFunc(a.Listed, func(t Trigger) bool { return t.Action == action })
}

// Trigger holds the settings that decide when serve runs an action. Only maintenance has Alerts, Every, and
// Cooldown.
type Trigger struct {
	Action   string
	DryRun   bool
	Alerts   []labels.Matchers
	Every    time.Duration
	Cooldown time.Duration
}

// Rescue configures the rescue action.
type Rescue struct {
	// Whether to only plan this action, even with `--mode=enforce`.
	DryRun bool `yaml:"dry_run"`
}

// RecoverSpace configures the recover_space action.
type RecoverSpace struct {
	// Whether to only plan this action, even with `--mode=enforce`.
	DryRun bool `yaml:"dry_run"`
	// Whether to delete the oldest events, of any age, if nothing else can end the alarm. A manual run ignores this
	// field and needs `--prune-events`.
	PruneEvents bool `yaml:"prune_events"`
	// Maximum number of events to delete per alarm.
	MaxKeys int `yaml:"max_keys" default:"5000000"`
}

// Snapshot configures the snapshot action.
type Snapshot struct {
	// Whether to only plan this action, even with `--mode=enforce`.
	DryRun bool `yaml:"dry_run"`
	// Name of the store in the cluster's `backups`. Defaults to its first directory, or else its first object store.
	Store string `yaml:"store"`
	// The action is due when its newest file in the store is this old. Defaults to the store's `interval`.
	Every time.Duration `yaml:"every"`
	// Number of backups to keep. A backup with more than twice the keys of the newest one is never deleted.
	Retain int `yaml:"retain" default:"14"`
	// File with the [age](https://age-encryption.org) public keys to encrypt the backups for, one per line.
	AgeRecipientsFile string `yaml:"age_recipients_file" type:"file"`
}

// StoreOf returns the store for a cluster's snapshots, or an error if the cluster has no such store.
func (s *Snapshot) StoreOf(c Cluster) (Backup, error) {
	var directories, buckets []Backup
	for _, b := range c.Backups {
		switch {
		case s.Store != "" && s.Store != b.Name:
		case b.ObjStore != nil:
			buckets = append(buckets, b)
		case !b.Glob:
			directories = append(directories, b)
		}
	}

	if stores := slices.Concat(directories, buckets); len(stores) > 0 {
		return stores[0], nil
	}
	if s.Store != "" {
		return Backup{}, fmt.Errorf("cluster %s has no directory or object store named %q in its backups", c.Name, s.Store)
	}
	return Backup{}, fmt.Errorf("cluster %s has no directory or object store to write to: add one to its backups", c.Name)
}

// PruneEvents configures the prune_events action.
type PruneEvents struct {
	// Whether to only plan this action, even with `--mode=enforce`.
	DryRun bool `yaml:"dry_run"`
	// The action is due while an alert that matches any of these selectors is firing.
	Alerts []labels.Matchers `yaml:"alerts" default:"['{alertname=\"EtcdKeysFlood\",group=\"events\"}']"`
	// The action is also due this long after its last run.
	Every time.Duration `yaml:"every" default:"0s" zero:"off"`
	// Minimum time between a run that deleted events and the next run.
	Cooldown time.Duration `yaml:"cooldown" default:"10m" zero:"no cooldown"`
	// Minimum time since an event was last modified.
	OlderThan time.Duration `yaml:"older_than" default:"30m"`

	// MaxKeys limits a manual run. 0 means no limit.
	MaxKeys int `yaml:"-"`
}

// Compact configures the compact action.
type Compact struct {
	// Whether to only plan this action, even with `--mode=enforce`.
	DryRun bool `yaml:"dry_run"`
	// The action is due while an alert that matches any of these selectors is firing.
	Alerts []labels.Matchers `yaml:"alerts" default:"['{alertname=\"EtcdCompactionStalled\"}', '{alertname=\"EtcdQuotaLow\",severity=\"critical\"}']"`
	// The action is also due this long after its last run.
	Every time.Duration `yaml:"every" default:"0s" zero:"off"`
	// Minimum time between a run that compacted the history and the next run.
	Cooldown time.Duration `yaml:"cooldown" default:"10m" zero:"no cooldown"`
	// How much history to keep.
	Keep time.Duration `yaml:"keep" default:"10m"`
}

// Defrag configures the defrag action.
type Defrag struct {
	// Whether to only plan this action, even with `--mode=enforce`.
	DryRun bool `yaml:"dry_run"`
	// The action is due while an alert that matches any of these selectors is firing.
	Alerts []labels.Matchers `yaml:"alerts" default:"['{alertname=\"EtcdFragmented\"}', '{alertname=\"EtcdQuotaLow\",severity=\"critical\"}']"`
	// The action is also due this long after its last run.
	Every time.Duration `yaml:"every" default:"0s" zero:"off"`
	// Minimum time between a run that defragmented a member and the next run.
	Cooldown time.Duration `yaml:"cooldown" default:"1h" zero:"no cooldown"`
	// A member is skipped unless this much space, or a tenth of the quota, can be reclaimed.
	MinReclaimable units.Base2Bytes `yaml:"min_reclaimable" default:"100MiB" zero:"any"`
	// A member is skipped unless this fraction of its database file is unused, or the file is above half of the
	// quota.
	MinFragmentation float64 `yaml:"min_fragmentation" default:"0.45" zero:"any"`
	// Longest time for which a defragmentation may block a member. Kubernetes controllers give up their leadership
	// after 10s. Above 80% of the quota, a longer pause only causes a warning. `recover_space` refuses only if the
	// pause would also exceed 75s and the member is needed for the quorum.
	MaxPause time.Duration `yaml:"max_pause" default:"8s"`
	// Time to wait between two members.
	Settle time.Duration `yaml:"settle" default:"30s" zero:"no wait"`
}

// Covers reports whether serve acts on the named cluster.
func (r *Remediation) Covers(cluster string) bool {
	return slices.ContainsFunc(r.Clusters, func(pattern string) bool { return matchesName(pattern, cluster) })
}

// matchesName reports whether a valid entry of Remediation.Clusters matches a cluster name.
func matchesName(pattern, cluster string) bool {
	matches, _ := path.Match(pattern, cluster)
	return matches
}

// check validates the remediation settings and fills in Actions.Listed. Cluster files can change at any time, so
// Clusters is validated only against the clusters in the main file.
func (r *Remediation) check(at location, cfg *Config) {
	at.field("bearer_token_file").warnIfWorldReadable(r.BearerTokenFile)

	for i, pattern := range r.Clusters {
		exampleName := strings.ReplaceAll(pattern, "*", "x")
		matchesAny := slices.ContainsFunc(cfg.Clusters, func(c Cluster) bool { return matchesName(pattern, c.Name) })

		switch patternAt := at.field("clusters").item(i); {
		case !validName.MatchString(exampleName):
			patternAt.errorf("invalid name %q: use a cluster name, or a pattern such as tenant-*", pattern)
		case !matchesAny && len(cfg.ClusterFiles) == 0 && patternAt.isSet():
			patternAt.errorf("there is no cluster %q", pattern)
		}
	}

	if r.Events.Prefix != "" {
		if _, err := ParseEventsPrefix(r.Events.Prefix); err != nil {
			at.field("events.prefix").errorf("%v", err)
		}
	}

	r.Actions.check(at.field("actions"))

	for _, c := range cfg.Clusters {
		if r.Actions.Lists(ActionSnapshot) && r.Covers(c.Name) {
			r.Actions.Snapshot.check(at.field("actions.snapshot"), c)
		}
	}
}

// check validates the settings for one cluster.
func (s *Snapshot) check(at location, c Cluster) {
	store, err := s.StoreOf(c)
	switch {
	case err != nil:
		at.errorf("%v", err)
	case s.Every == 0 && at.field("every").isSet():
		at.field("every").errorf("must not be zero: omit the field to use the store's interval")
	case s.Every > store.Interval:
		at.field("every").warnf("store %s of cluster %s expects a backup every %s, so EtcdBackupStale may fire: raise its interval instead",
			store.Name, c.Name, store.Interval)
	}
}

// check validates the actions' settings and fills in Listed.
func (a *Actions) check(at location) {
	if fraction := a.Defrag.MinFragmentation; fraction > 1 || math.IsNaN(fraction) {
		at.field("defrag.min_fragmentation").errorf("must be between 0 and 1")
	}
	if a.Compact.Keep < 5*time.Minute {
		at.field("compact.keep").warnf("values below 5m may cause Kubernetes watches to fail and relist all objects")
	}

	for _, trigger := range []Trigger{
		{Action: ActionRescue, DryRun: a.Rescue.DryRun},
		{Action: ActionRecoverSpace, DryRun: a.RecoverSpace.DryRun},
		{Action: ActionSnapshot, DryRun: a.Snapshot.DryRun},
		{ActionPruneEvents, a.PruneEvents.DryRun, a.PruneEvents.Alerts, a.PruneEvents.Every, a.PruneEvents.Cooldown},
		{ActionCompact, a.Compact.DryRun, a.Compact.Alerts, a.Compact.Every, a.Compact.Cooldown},
		{ActionDefrag, a.Defrag.DryRun, a.Defrag.Alerts, a.Defrag.Every, a.Defrag.Cooldown},
	} {
		if actionAt := at.field(trigger.Action); actionAt.isSet() {
			a.Listed = append(a.Listed, trigger)
			checkAlertNames(actionAt.field("alerts"), trigger.Alerts)
		}
	}
}

// checkAlertNames warns about an alert name that starts with Etcd but is not an etcdops alert, which is probably
// a typo.
func checkAlertNames(at location, selectors []labels.Matchers) {
	for _, m := range slices.Concat(selectors...) {
		namesEtcdAlert := m.Name == "alertname" && strings.HasPrefix(m.Value, "Etcd")
		if namesEtcdAlert && !slices.ContainsFunc(strings.Fields(alertNames), m.Matches) {
			at.warnf("there is no alert %q in etcdops", m.Value)
		}
	}
}

// ParseEventsPrefix returns prefix unchanged, or an error if it is not a prefix of Kubernetes events.
func ParseEventsPrefix(prefix string) (string, error) {
	if !kubernetes.IsEventsPrefix(prefix) {
		return "", fmt.Errorf("invalid prefix %q: it must end with /events/ or /events/NAMESPACE/", prefix)
	}
	return prefix, nil
}

// StateDir returns the value of remediation.state_dir in a configuration file. It reads no other files and ignores
// errors in other fields.
func StateDir(file string) (string, error) {
	data, err := readFile(file)
	if err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}

	main, _, err := decodeConfig(file, data)
	switch {
	case err != nil:
		return "", err
	case main.Remediation == nil:
		return Default[Remediation]().StateDir, nil
	default:
		return main.Remediation.StateDir, nil
	}
}

// CheckClusterName returns an error if name is invalid, or if file can be loaded and has no such cluster.
func CheckClusterName(file, name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("invalid cluster name %q", name)
	}

	if c, err := NewLoader(file).Load(); err == nil {
		isValid := slices.ContainsFunc(c.Clusters, func(cluster Cluster) bool { return cluster.Name == name })
		isFailed := slices.ContainsFunc(c.FailedClusters, func(f Failure) bool { return f.Name == name })
		if !isValid && !isFailed {
			return fmt.Errorf("there is no cluster %q in %s", name, file)
		}
	}
	return nil
}
