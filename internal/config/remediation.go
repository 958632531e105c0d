// SPDX-License-Identifier: Apache-2.0

package config

import (
	"cmp"
	_ "embed" // for alertNames
	"errors"
	"fmt"
	"math"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/units"
	"github.com/prometheus/alertmanager/pkg/labels"
	"github.com/prometheus/alertmanager/timeinterval"

	"github.com/etcdops/etcdops/internal/kubernetes"
)

// alertNames lists the alerts that etcdops ships, one per line. make generate writes the file.
//
//go:embed alert_names.txt
var alertNames string

// Remediation says what etcd_remediator may do.
type Remediation struct {
	// Directory for accepted alerts, runs, pauses and rescue snapshots. Only the user of the program may have write access.
	StateDir string `yaml:"state_dir" type:"directory" default:"/var/lib/etcd_remediator"`
	// Label of alerts with the name of the cluster. Optional if there is only one cluster and no `cluster_files`.
	AlertClusterLabel string `yaml:"alert_cluster_label" default:"cluster"`
	// File with the token that Alertmanager sends, at least 16 bytes. It is reloaded when it changes.
	BearerTokenFile string `yaml:"bearer_token_file" type:"file"`
	// File with the token for administrators, who can also start and approve runs, pause and resume.
	AdminTokenFile string `yaml:"admin_token_file" type:"file"`
	// Leader election. Of several remediators for a cluster, one acts.
	Election Election `yaml:"election"`
	// Maximum number of clusters in maintenance at the same time. Recoveries from NOSPACE and rescue snapshots do not count.
	MaxConcurrentClusters int `yaml:"max_concurrent_clusters" default:"1"`
	// Times in which alerts may start a run, as [time intervals](https://prometheus.io/docs/alerting/latest/configuration/#time_interval-0) of Alertmanager. Empty: always. They do not apply to a recovery from NOSPACE or a rescue snapshot.
	Windows []timeinterval.TimeInterval `yaml:"windows"`
	// Prometheus server for `require_queries`.
	Prometheus Prometheus `yaml:"prometheus"`
	// Which alerts start which actions.
	Policies []Policy `yaml:"policies"`
}

// Election lets one of several replicas act.
type Election struct {
	// Elect a leader. If you disable it, run only one remediator for each cluster.
	Enabled bool `yaml:"enabled" default:"true"`
	// Prefix of the keys in etcd for the election. It must end with a slash.
	Prefix string `yaml:"prefix" default:"/etcdops/remediator/"`
}

// Prometheus is a server to query.
type Prometheus struct {
	// URL of the server.
	URL string `yaml:"url" type:"URL"`
}

func (r *Remediation) check(at place, file *Config) {
	if !regexp.MustCompile(`^[a-zA-Z_][a-zA-Z0-9_]*$`).MatchString(r.AlertClusterLabel) {
		at.field("alert_cluster_label").errorf("invalid label name %q", r.AlertClusterLabel)
	}
	at.field("bearer_token_file").checkPrivate(r.BearerTokenFile)
	at.field("admin_token_file").checkPrivate(r.AdminTokenFile)
	if r.AdminTokenFile != "" && r.AdminTokenFile == r.BearerTokenFile {
		at.field("admin_token_file").errorf("must be another file than bearer_token_file: Alertmanager's token must not allow more than alerts")
	}
	if prefix := r.Election.Prefix; !strings.HasSuffix(prefix, "/") || prefix == "/" || strings.HasPrefix(prefix, kubernetes.DefaultRoot) {
		at.field("election").field("prefix").errorf("want a prefix outside /registry/ that ends with a slash, such as /etcdops/remediator/")
	}
	if r.Prometheus.URL != "" {
		if _, err := parseURL(r.Prometheus.URL); err != nil {
			at.field("prometheus").field("url").errorf("%v", err)
		}
	}
	names := unique{}
	for i := range r.Policies {
		p, where := &r.Policies[i], at.field("policies").item(i)
		names.add(where.field("name"), p.Name)
		p.check(where, file)
		if len(p.RequireQueries) > 0 && r.Prometheus.URL == "" {
			where.field("require_queries").errorf("queries need a server: set remediation.prometheus.url")
		}
		if why := p.neverStarts(r.AlertClusterLabel); why != "" {
			where.warnf("no alert can start this policy: %s", why)
		}
	}
}

// The actions.
const (
	ActionDefrag       = "defrag"
	ActionCompact      = "compact"
	ActionPruneEvents  = "prune_events"
	ActionDisarm       = "disarm"
	ActionSnapshot     = "snapshot"
	ActionRecoverSpace = "recover_space"
)

// Actions are all of them.
var Actions = []string{ActionDefrag, ActionCompact, ActionPruneEvents, ActionDisarm, ActionSnapshot, ActionRecoverSpace}

// The modes.
const (
	ModePlan    = "plan"
	ModeApprove = "approve"
	ModeEnforce = "enforce"
)

// Modes are in the order of what they allow.
var Modes = []string{ModePlan, ModeApprove, ModeEnforce}

// Policy says which alerts start which action, and its limits.
type Policy struct {
	// Name of the policy, unique in the file.
	Name string `yaml:"name"`
	// `plan` is a dry run, `approve` waits for an approval, `enforce` runs the action. Limited by the flag `--mode`, which is also the default.
	Mode string `yaml:"mode"`
	// Alertmanager matchers. An alert that matches all of them starts the policy. With `[]`, the policy can only be run by hand.
	Matchers labels.Matchers `yaml:"matchers"`
	// Clusters to which the policy applies: names, or patterns such as `tenant-*`, in which `*` stands for any text. A pattern also covers clusters that are added to `cluster_files` later.
	Clusters []string `yaml:"clusters"`
	// `defrag`, `compact`, `prune_events`, `disarm`, `snapshot` or `recover_space`.
	Action string `yaml:"action"`
	// Minimum time between two runs on a cluster. 0: no cooldown. It does not apply to a recovery from NOSPACE or a rescue snapshot.
	Cooldown time.Duration `yaml:"cooldown" default:"6h" zero:"no cooldown"`
	// Maximum number of runs on a cluster within 24 hours. It does not apply to a recovery from NOSPACE or a rescue snapshot.
	MaxRunsPerDay int `yaml:"max_runs_per_day" default:"4"`
	// Maximum duration of a run, without its waits. After that, it stops after the current step.
	MaxDuration time.Duration `yaml:"max_duration" default:"1h"`
	// How long leader, term, members and versions must be unchanged before a run. If it is not set, a manual run uses 10s and a recovery from NOSPACE does not wait.
	StableFor time.Duration `yaml:"stable_for" default:"10m"`
	// Allow maintenance of clusters with fewer than three voters. A recovery from NOSPACE does not need it.
	AllowSmallCluster bool `yaml:"allow_small_cluster"`
	// Known etcd issues that do not refuse a run, such as 14685.
	AcceptKnownIssues []string `yaml:"accept_known_issues"`
	// Defragment even if the free disk space is unknown. To check it instead, set `data_dirs` or `require_queries`.
	AcceptUnknownDisk bool `yaml:"accept_unknown_disk"`
	// PromQL expressions. A run is refused if one returns no result.
	RequireQueries []string `yaml:"require_queries"`
	// Maximum age of the newest verified snapshot, or `off`. Required to delete events.
	RequireSnapshot time.Duration `yaml:"require_snapshot"`
	// Share of the quota from which `recover_space` frees space before etcd raises NOSPACE, under the maintenance rules.
	MinQuotaUsed float64 `yaml:"min_quota_used" default:"0.9"`
	// Limits of defragmentations, for `defrag` and `recover_space`.
	Defrag Defrag `yaml:"defrag"`
	// Limits of compactions, for `compact` and `recover_space`.
	Compact Compact `yaml:"compact"`
	// Events to delete, for `prune_events` and, optionally, `recover_space`.
	PruneEvents *PruneEvents `yaml:"prune_events"`
	// Destination, for `snapshot`. Without it, the policy must match EtcdQuorumLost, and only writes rescue snapshots to `rescue/` in `state_dir`.
	Snapshot *Snapshot `yaml:"snapshot"`

	Explicit Explicit `yaml:"-"`
}

// Explicit says which fields of a policy the user has set, in the file or with a flag. Their
// defaults depend on the situation, but a value that was set is honored in all of them.
type Explicit struct {
	StableFor, Settle, Keep, OlderThan, KeysPerSecond, MinQuotaUsed bool

	EventsPrefix bool // only by the flag
}

// Defrag limits defragmentations.
type Defrag struct {
	// Minimum space that the defragmentation of a member frees.
	MinReclaimable units.Base2Bytes `yaml:"min_reclaimable" default:"100MiB" zero:"any"`
	// Minimum share of the database that is not in use.
	MinFragmentation float64 `yaml:"min_fragmentation" default:"0.45" zero:"any"`
	// Pause between two members. If it is not set, a manual run uses 5s. A recovery from NOSPACE does not pause.
	Settle time.Duration `yaml:"settle" default:"30s" zero:"no pause"`
	// Move the leadership before defragmenting the leader.
	MoveLeader bool `yaml:"move_leader" default:"true"`
	// Maximum estimated time for which a member does not answer during its defragmentation. A recovery from NOSPACE only warns, unless the estimate is also above 75s and the quorum needs the member.
	MaxPause time.Duration `yaml:"max_pause" default:"30s"`
}

// Compact limits compactions.
type Compact struct {
	// Keep the revisions that were current within this time. If it is not set, a recovery from NOSPACE compacts to the newest revision. If it is set, the recovery may wait that long, twice if it deletes events.
	Keep time.Duration `yaml:"keep" default:"10m"`
}

// PruneEvents says which Kubernetes events are deleted.
type PruneEvents struct {
	// Ends with `/events/` or `/events/NAMESPACE/`. If the API server uses another prefix than `/registry/`, that one is found.
	Prefix string `yaml:"prefix" default:"/registry/events/"`
	// Minimum time since the last change of an event. If it is not set, a recovery from NOSPACE deletes events of any age, oldest first.
	OlderThan time.Duration `yaml:"older_than" default:"30m"`
	// Maximum number of events per run, or per NOSPACE alarm.
	MaxKeys int `yaml:"max_keys" default:"5000000"`
	// Without NOSPACE, an alert deletes events only if there are this many, or if they reach `min_quota_share`.
	MinKeys int `yaml:"min_keys" default:"10000" zero:"any"`
	// Without NOSPACE, an alert deletes events only if they take up this share of the quota (an estimate), or if they reach `min_keys`.
	MinQuotaShare float64 `yaml:"min_quota_share" default:"0.1" zero:"any"`
	// Maximum rate. It is lower while etcd is slow. If it is not set, a recovery from NOSPACE is not paced.
	KeysPerSecond int `yaml:"keys_per_second" default:"4000"`
	// Also delete values that cannot be decoded because they are encrypted at rest.
	AcceptOpaqueValues bool `yaml:"accept_opaque_values"`
}

// Snapshot says where snapshots are written.
type Snapshot struct {
	// Name of a store in the cluster's `backups` whose `path` is a directory.
	Store string `yaml:"store"`
	// How many of the remediator's own snapshots to keep. 0: all. Rescue snapshots do not count.
	Keep int `yaml:"keep"`
}

// DefaultPolicy is what a manual run uses without a policy. It deletes no events.
func DefaultPolicy(action string) Policy {
	p := Default[Policy]()
	p.Action = action
	p.Mode = ModeEnforce
	return p
}

// EndsOutage reports whether the action of the policy can end a NOSPACE alarm.
func (p Policy) EndsOutage() bool { return p.Action == ActionRecoverSpace || p.Action == ActionDisarm }

// QuorumLostAlert is the alert that asks for a rescue snapshot.
const QuorumLostAlert = "EtcdQuorumLost"

// OnlyRescues reports whether the policy is a configured one that takes snapshots and has no store
// for regular ones.
func (p Policy) OnlyRescues() bool {
	return p.Action == ActionSnapshot && p.Name != "" && p.Snapshot == nil
}

// Account is the name that cooldown and budget are kept under: the policy's, or one
// per action for runs by hand, so that a compaction by hand does not use up the budget
// of the defragmentation after it.
func (p Policy) Account() string { return cmp.Or(p.Name, "(by hand) "+p.Action) }

// ParseEventsPrefix returns a prefix unchanged, or an error if events cannot be deleted below it.
func ParseEventsPrefix(prefix string) (string, error) {
	if !kubernetes.IsEventsPrefix(prefix) {
		return "", fmt.Errorf("invalid prefix %q: it must end with /events/ or /events/NAMESPACE/", prefix)
	}
	return prefix, nil
}

func (p *Policy) check(at place, file *Config) {
	checkName(at.field("name"), p.Name)
	if p.Mode != "" && !slices.Contains(Modes, p.Mode) {
		at.field("mode").errorf("invalid mode %q: use %s", p.Mode, strings.Join(Modes, ", "))
	}
	if !slices.Contains(Actions, p.Action) {
		at.field("action").errorf("invalid action %q: use %s", p.Action, strings.Join(Actions, ", "))
	}
	if slices.Contains(p.RequireQueries, "") {
		at.field("require_queries").errorf("empty query")
	}
	p.Explicit = Explicit{
		StableFor:     at.field("stable_for").given(),
		Settle:        at.field("defrag.settle").given(),
		Keep:          at.field("compact.keep").given(),
		OlderThan:     at.field("prune_events.older_than").given(),
		KeysPerSecond: at.field("prune_events.keys_per_second").given(),
		MinQuotaUsed:  at.field("min_quota_used").given(),
	}
	for block, actions := range map[string][]string{
		"defrag": {ActionDefrag, ActionRecoverSpace}, "compact": {ActionCompact, ActionRecoverSpace},
		"prune_events": {ActionPruneEvents, ActionRecoverSpace}, "snapshot": {ActionSnapshot},
		"min_quota_used": {ActionRecoverSpace},
	} {
		if at.field(block).given() && !slices.Contains(actions, p.Action) {
			at.field(block).errorf("only for the action %s", strings.Join(actions, " or "))
		}
	}
	at.field("defrag.min_fragmentation").checkShare(p.Defrag.MinFragmentation)
	at.field("min_quota_used").checkShare(p.MinQuotaUsed)
	if p.Compact.Keep < 5*time.Minute {
		at.field("compact").field("keep").warnf("below 5m, watches of Kubernetes may fail and list everything again")
	}
	if p.Action == ActionPruneEvents && p.PruneEvents == nil {
		at.errorf("prune_events is needed, such as prune_events: {prefix: /registry/events/}")
	}
	if p.PruneEvents != nil {
		at.field("prune_events.min_quota_share").checkShare(p.PruneEvents.MinQuotaShare)
		if _, err := ParseEventsPrefix(p.PruneEvents.Prefix); err != nil {
			at.field("prune_events").field("prefix").errorf("%v", err)
		}
		if !at.field("require_snapshot").given() {
			at.errorf("require_snapshot is needed because events are deleted: set a maximum age such as 24h, or off")
		}
	}
	answersQuorumLoss := slices.ContainsFunc(p.Matchers, func(m *labels.Matcher) bool {
		return m.Name == "alertname" && m.Matches(QuorumLostAlert)
	})
	if p.OnlyRescues() && !answersQuorumLoss {
		at.errorf("snapshot is needed, such as snapshot: {store: NAME}, unless the policy matches %s", QuorumLostAlert)
	}
	p.checkClusters(at, file)
}

// checkClusters compares the policy with the clusters of the configuration file. Those of cluster
// files may change at any time, and are left to ForRemediator.
func (p *Policy) checkClusters(at place, file *Config) {
	names := unique{}
	for i, pattern := range p.Clusters {
		where := at.field("clusters").item(i)
		names.add(where, pattern)

		exists := slices.ContainsFunc(file.Clusters, func(c Cluster) bool { return matchesName(pattern, c.Name) })
		switch {
		case !validName.MatchString(strings.ReplaceAll(pattern, "*", "x")):
			where.errorf("invalid name %q: use that of a cluster, or a pattern with *, such as tenant-*", pattern)
		case !exists && len(file.ClusterFiles) == 0:
			where.errorf("there is no cluster %q", pattern)
		}
	}

	for _, c := range file.Clusters {
		if field, problem := p.missingBackups(c); problem != "" && p.covers(c.Name) {
			at.field(field).errorf("%s", problem)
		}
	}
}

// matchesName reports whether a valid item of Policy.Clusters stands for a cluster.
func matchesName(pattern, cluster string) bool {
	matches, _ := path.Match(pattern, cluster)
	return matches
}

func (p *Policy) covers(cluster string) bool {
	return slices.ContainsFunc(p.Clusters, func(pattern string) bool { return matchesName(pattern, cluster) })
}

// ForRemediator returns a copy of the configuration in which each policy lists the names of the
// clusters that it covers now. A cluster moves to Failed if it lacks what one of its policies needs, or
// if check returns an error: without that policy, a manual run would use the defaults instead of its
// limits.
func (c *Config) ForRemediator(check func(Cluster) error) *Config {
	resolved := *c
	resolved.Clusters = nil
	resolved.Failed = slices.Clone(c.Failed)
	resolved.Warnings = slices.Clone(c.Warnings)
	resolved.Remediation = new(*c.Remediation)
	resolved.Remediation.Policies = nil

	for _, cluster := range c.Clusters {
		err := check(cluster)
		for _, p := range c.Remediation.Policies {
			if field, problem := p.missingBackups(cluster); problem != "" && p.covers(cluster.Name) {
				err = errors.Join(err, fmt.Errorf("policy %s: %s: %s", p.Name, field, problem))
			}
		}

		known := slices.IndexFunc(resolved.Failed, func(f Failure) bool { return f.Name == cluster.Name })
		switch {
		case err == nil:
			resolved.Clusters = append(resolved.Clusters, cluster)
		case known >= 0:
			resolved.Failed[known].Err = errors.Join(resolved.Failed[known].Err, err)
		default:
			resolved.Failed = append(resolved.Failed, Failure{Name: cluster.Name, Labels: cluster.Labels, Err: err})
		}
	}

	for _, p := range c.Remediation.Policies {
		for _, pattern := range p.Clusters {
			exists := slices.ContainsFunc(resolved.Clusters, func(c Cluster) bool { return matchesName(pattern, c.Name) })
			hasFailed := slices.ContainsFunc(resolved.Failed, func(f Failure) bool { return matchesName(pattern, f.Name) })
			if !exists && !hasFailed {
				resolved.Warnings = append(resolved.Warnings, fmt.Sprintf("policy %s: no cluster in cluster_files matches %q at the moment", p.Name, pattern))
			}
		}

		var names []string
		for _, cluster := range resolved.Clusters {
			if p.covers(cluster.Name) {
				names = append(names, cluster.Name)
			}
		}
		p.Clusters = names
		resolved.Remediation.Policies = append(resolved.Remediation.Policies, p)
	}
	return &resolved
}

func (p place) checkShare(share float64) {
	if share > 1 || math.IsNaN(share) {
		p.errorf("must be between 0 and 1")
	}
}

// missingBackups returns the field of the policy that the stores of a cluster do not fit, and why.
// Both are empty if they fit.
func (p *Policy) missingBackups(c Cluster) (field, problem string) {
	if p.RequireSnapshot > 0 && len(c.Backups) == 0 {
		return "require_snapshot", fmt.Sprintf("cluster %s has no backups: add them or write off", c.Name)
	}

	isDestination := func(b Backup) bool { return b.Name == p.Snapshot.Store && b.Directory() != "" }
	if p.Snapshot != nil && !slices.ContainsFunc(c.Backups, isDestination) {
		return "snapshot", fmt.Sprintf("cluster %s has no backup store %q whose path is a directory", c.Name, p.Snapshot.Store)
	}
	return "", ""
}

// neverStarts returns why no alert can start the policy, or an empty string.
func (p *Policy) neverStarts(clusterLabel string) string {
	if p.Matchers == nil {
		return "it has no matchers; write `matchers: []` if it is only for manual runs"
	}
	if len(p.Clusters) == 0 {
		return "it names no clusters"
	}
	hasPattern := slices.ContainsFunc(p.Clusters, func(name string) bool { return strings.Contains(name, "*") })
	for _, m := range p.Matchers {
		values := []string{m.Value}
		if m.Name == clusterLabel && !hasPattern {
			values = append([]string{""}, p.Clusters...) // with one cluster, alerts may lack the label
		} else if m.Type != labels.MatchEqual {
			values = nil
		}
		possible := func(value string) bool {
			return !slices.ContainsFunc(p.Matchers, func(o *labels.Matcher) bool { return o.Name == m.Name && !o.Matches(value) })
		}
		if len(values) > 0 && !slices.ContainsFunc(values, possible) {
			return fmt.Sprintf("no alert can match all matchers for %s (use =~ for several values)", m.Name)
		}
		if m.Name == "alertname" && strings.HasPrefix(m.Value, "Etcd") && !slices.ContainsFunc(strings.Fields(alertNames), m.Matches) {
			return fmt.Sprintf("there is no alert %q in etcdops", m.Value)
		}
	}
	return ""
}
