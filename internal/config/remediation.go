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

// alertNames lists the alerts that etcdops ships, one per line. The file is written by "make generate".
//
//go:embed alert_names.txt
var alertNames string

// Remediation configures what etcd_remediator is allowed to do.
type Remediation struct {
	// Directory in which the remediator stores accepted alerts, runs, pauses, and rescue snapshots. It must be
	// writable only by the user that runs the remediator.
	StateDir string `yaml:"state_dir" type:"directory" default:"/var/lib/etcd_remediator"`
	// Alert label that holds the cluster name. Alerts may omit the label if there is only one cluster and
	// `cluster_files` is not set.
	AlertClusterLabel string `yaml:"alert_cluster_label" default:"cluster"`
	// File that contains the bearer token that Alertmanager sends. The token must be at least 16 bytes long. The file
	// is reloaded when it changes.
	BearerTokenFile string `yaml:"bearer_token_file" type:"file"`
	// File that contains the bearer token for administrators, which is required to start runs over the network. If
	// this is set, the token is also required to approve or stop runs, pause or resume remediation, and reload the
	// configuration. Otherwise, any client that may send alerts can perform these operations.
	AdminTokenFile string `yaml:"admin_token_file" type:"file"`
	// Leader election settings. If several remediators manage the same cluster, only the elected remediator starts
	// maintenance in response to alerts. Snapshots and manual runs do not require an election, and another remediator
	// can take over a NOSPACE recovery.
	Election Election `yaml:"election"`
	// Maximum number of clusters on which one remediator performs maintenance at the same time. NOSPACE recoveries and
	// rescue snapshots do not count toward this limit.
	MaxConcurrentClusters int `yaml:"max_concurrent_clusters" default:"1"`
	// Maintenance windows for runs triggered by alerts, as Alertmanager [time
	// intervals](https://prometheus.io/docs/alerting/latest/configuration/#time_interval-0). If a window closes during
	// a run, the run takes no further steps. An empty list allows runs at any time. Windows do not apply to manual
	// runs, NOSPACE recoveries, or rescue snapshots.
	Windows []timeinterval.TimeInterval `yaml:"windows"`
	// Prometheus server that evaluates `require_queries`.
	Prometheus Prometheus `yaml:"prometheus"`
	// Policies that map alerts to actions.
	Policies []Policy `yaml:"policies"`
}

// Election configures leader election between replicas.
type Election struct {
	// Whether to elect a leader. If you disable this, run only one remediator per cluster.
	Enabled bool `yaml:"enabled" default:"true"`
	// Prefix of the etcd keys used for the election. Must end with a slash.
	Prefix string `yaml:"prefix" default:"/etcdops/remediator/"`
}

// Prometheus configures the server that evaluates require_queries.
type Prometheus struct {
	// URL of the Prometheus server.
	URL string `yaml:"url" type:"URL"`
}

// validAlertLabel matches Prometheus label names.
var validAlertLabel = regexp.MustCompile(`^[a-zA-Z_][a-zA-Z0-9_]*$`)

// check validates the remediation settings against the clusters in cfg.
func (r *Remediation) check(at location, cfg *Config) {
	if !validAlertLabel.MatchString(r.AlertClusterLabel) {
		at.field("alert_cluster_label").errorf("invalid label name %q", r.AlertClusterLabel)
	}

	at.field("bearer_token_file").warnIfWorldReadable(r.BearerTokenFile)
	at.field("admin_token_file").warnIfWorldReadable(r.AdminTokenFile)
	if r.AdminTokenFile != "" && r.AdminTokenFile == r.BearerTokenFile {
		at.field("admin_token_file").errorf("must differ from bearer_token_file, so that Alertmanager can only send alerts")
	}

	prefix := r.Election.Prefix
	coversKubernetesKeys := prefix == "/" || strings.HasPrefix(prefix, kubernetes.DefaultRoot)
	if coversKubernetesKeys || !strings.HasSuffix(prefix, "/") {
		at.field("election.prefix").errorf("must be outside /registry/ and end with a slash, such as /etcdops/remediator/")
	}

	if r.Prometheus.URL != "" {
		if _, err := parseURL(r.Prometheus.URL); err != nil {
			at.field("prometheus.url").errorf("%v", err)
		}
	}

	names := uniqueValues{}
	for i := range r.Policies {
		policy := &r.Policies[i]
		policyAt := at.field("policies").item(i)
		names.add(policyAt.field("name"), policy.Name)
		policy.check(policyAt, cfg)

		if len(policy.RequireQueries) > 0 && r.Prometheus.URL == "" {
			policyAt.field("require_queries").errorf("queries require a Prometheus server: set remediation.prometheus.url")
		}
		if reason := policy.whyNeverTriggered(r.AlertClusterLabel); reason != "" {
			policyAt.warnf("no alert can start this policy: %s", reason)
		}
	}
}

// Values of Policy.Action.
const (
	ActionDefrag       = "defrag"
	ActionCompact      = "compact"
	ActionPruneEvents  = "prune_events"
	ActionDisarm       = "disarm"
	ActionSnapshot     = "snapshot"
	ActionRecoverSpace = "recover_space"
)

// Actions lists all valid actions.
var Actions = []string{ActionDefrag, ActionCompact, ActionPruneEvents, ActionDisarm, ActionSnapshot, ActionRecoverSpace}

// Values of Policy.Mode.
const (
	ModePlan    = "plan"
	ModeApprove = "approve"
	ModeEnforce = "enforce"
)

// Modes lists all valid modes, from the most restrictive to the most permissive.
var Modes = []string{ModePlan, ModeApprove, ModeEnforce}

// Policy maps alerts to an action and sets limits on that action.
type Policy struct {
	// Unique name of the policy.
	Name string `yaml:"name"`
	// What to do when an alert triggers the policy: `plan` (perform a dry run), `approve` (wait for approval), or
	// `enforce` (run the action). The `--mode` flag sets both the default and the most permissive mode that a policy
	// can use. Manual runs ignore this field.
	Mode string `yaml:"mode"`
	// Alertmanager matchers, all of which an alert must match to trigger the policy. Set this to `[]` for a policy
	// that you only run manually.
	Matchers labels.Matchers `yaml:"matchers"`
	// Clusters to which the policy applies, as names or as patterns such as `tenant-*`, where `*` matches any text.
	// A pattern also covers clusters that are added to `cluster_files` later.
	Clusters []string `yaml:"clusters"`
	// Action to run: `defrag`, `compact`, `prune_events`, `disarm`, `snapshot`, or `recover_space`.
	Action string `yaml:"action"`
	// Minimum time between the end of one run of this policy and the start of the next on the same cluster. Dry runs
	// and runs that did nothing do not count. 0 disables the cooldown. NOSPACE recoveries and rescue snapshots are
	// exempt.
	Cooldown time.Duration `yaml:"cooldown" default:"6h" zero:"no cooldown"`
	// Maximum number of runs of this policy per cluster within any 24 hours. Dry runs and runs that did nothing do not
	// count. NOSPACE recoveries and rescue snapshots are exempt.
	MaxRunsPerDay int `yaml:"max_runs_per_day" default:"4"`
	// Maximum duration of a run, excluding time spent waiting. A run that exceeds this duration is stopped, but a
	// defragmentation in progress is allowed to finish.
	MaxDuration time.Duration `yaml:"max_duration" default:"1h"`
	// How long the leader, term, membership, and versions must have been unchanged, and every member must have been
	// running. This is checked before each step, except for snapshots. If this is not set, manual runs use 10s and
	// NOSPACE recoveries do not wait. If it is set, a recovery waits only for a stable leader, and only before its
	// first step.
	StableFor time.Duration `yaml:"stable_for" default:"10m"`
	// Whether to allow defragmentation and leadership transfers on clusters with fewer than three voters. NOSPACE
	// recoveries are allowed on such clusters regardless of this setting.
	AllowSmallCluster bool `yaml:"allow_small_cluster"`
	// Known etcd issues that should not block a run, given by issue number, such as 14685.
	AcceptKnownIssues []string `yaml:"accept_known_issues"`
	// Whether to defragment even if the free disk space is unknown. To have the free space checked instead, leave this
	// disabled and either set `data_dirs` or add a disk space query to `require_queries`.
	AcceptUnknownDisk bool `yaml:"accept_unknown_disk"`
	// PromQL expressions to evaluate before a run and again before each step. The run is refused or
	// stopped unless every expression returns at least one series.
	RequireQueries []string `yaml:"require_queries"`
	// Maximum age of the newest verified snapshot before events are deleted. If no snapshot is recent enough, the
	// run takes one first, or refuses to delete events if none of the stores in `backups` is a directory. Set this to
	// `off` to skip the check. Required if the policy deletes events.
	RequireSnapshot time.Duration `yaml:"require_snapshot"`
	// Fraction of the quota at which `recover_space` starts freeing space, even though etcd has not yet raised the
	// NOSPACE alarm. Such a run follows the rules for regular maintenance.
	MinQuotaUsed float64 `yaml:"min_quota_used" default:"0.9"`
	// Defragmentation settings for the `defrag` and `recover_space` actions.
	Defrag Defrag `yaml:"defrag"`
	// Compaction settings for the `compact` and `recover_space` actions.
	Compact Compact `yaml:"compact"`
	// Which Kubernetes events to delete. Required for the `prune_events` action and optional for `recover_space`.
	PruneEvents *PruneEvents `yaml:"prune_events"`
	// Where the `snapshot` action writes its snapshots. If this is not set, the policy must match the EtcdQuorumLost
	// alert and takes only rescue snapshots, which are written to `rescue/` in `state_dir`.
	Snapshot *Snapshot `yaml:"snapshot"`

	Explicit Explicit `yaml:"-"`
}

// Explicit records which policy fields the user has set, for the fields where an explicit value is treated
// differently from the default. For example, manual runs and NOSPACE recoveries have their own defaults. Flags count
// as setting a field, except for Settle and MinQuotaUsed.
type Explicit struct {
	StableFor     bool
	Settle        bool
	Keep          bool
	OlderThan     bool
	KeysPerSecond bool
	MinQuotaUsed  bool
	EventsPrefix  bool // set only by the flag, never by the file
}

// Defrag configures when and how members are defragmented.
type Defrag struct {
	// Minimum amount of reclaimable space that a member must have to be defragmented. Applies only to the `defrag`
	// action.
	MinReclaimable units.Base2Bytes `yaml:"min_reclaimable" default:"100MiB" zero:"any"`
	// Minimum fraction of a member's database file that must be unused for the member to be defragmented. Applies only
	// to the `defrag` action.
	MinFragmentation float64 `yaml:"min_fragmentation" default:"0.45" zero:"any"`
	// Time to wait after defragmenting one member before moving on to the next. If this is not set, manual runs use
	// 5s. NOSPACE recoveries do not wait.
	Settle time.Duration `yaml:"settle" default:"30s" zero:"no pause"`
	// Whether to transfer leadership before defragmenting the leader.
	MoveLeader bool `yaml:"move_leader" default:"true"`
	// Maximum time that a member may be unresponsive during defragmentation. If the estimated pause is longer, the
	// step is refused. A NOSPACE recovery only warns, unless the estimate also exceeds 75s and the member is needed
	// for quorum.
	MaxPause time.Duration `yaml:"max_pause" default:"30s"`
}

// Compact configures how much history a compaction keeps.
type Compact struct {
	// How much history to keep. If this is not set, a NOSPACE recovery compacts up to the newest revision. If it is
	// set, a recovery may have to wait for this duration, or for twice this duration if the recovery deletes events.
	Keep time.Duration `yaml:"keep" default:"10m"`
}

// PruneEvents selects the Kubernetes events to delete.
type PruneEvents struct {
	// Key prefix of the events. Must end with `/events/` or `/events/NAMESPACE/`. If the prefix begins with
	// `/registry/` but etcd has no keys there, `/registry/` is replaced with the prefix that the API server uses.
	Prefix string `yaml:"prefix" default:"/registry/events/"`
	// Minimum time since an event was last modified before it can be deleted. If this is not set, a NOSPACE recovery
	// deletes events of any age, oldest first.
	OlderThan time.Duration `yaml:"older_than" default:"30m"`
	// Maximum number of events to delete per run, or per NOSPACE alarm.
	MaxKeys int `yaml:"max_keys" default:"5000000"`
	// Minimum number of events required before any are deleted. Reaching either this threshold or `min_quota_share` is
	// enough. Neither threshold applies to a NOSPACE recovery or a manual `prune_events` run.
	MinKeys int `yaml:"min_keys" default:"10000" zero:"any"`
	// Minimum fraction of the quota that events must be estimated to use before any are deleted. Reaching either this
	// threshold or `min_keys` is enough. Neither threshold applies to a NOSPACE recovery or a manual `prune_events`
	// run.
	MinQuotaShare float64 `yaml:"min_quota_share" default:"0.1" zero:"any"`
	// Maximum number of events to delete per second. The rate is reduced while etcd is slow. If this is not set,
	// NOSPACE recoveries are not rate-limited.
	KeysPerSecond int `yaml:"keys_per_second" default:"4000"`
	// Whether to also delete values that cannot be decoded because they are encrypted at rest. Applies only to keys
	// under `/registry/events/` or `/kubernetes.io/events/`.
	AcceptOpaqueValues bool `yaml:"accept_opaque_values"`
}

// Snapshot configures where the snapshot action writes its snapshots.
type Snapshot struct {
	// Name of a store in the cluster's `backups`. The store's `path` must be a directory.
	Store string `yaml:"store"`
	// How many of the remediator's own snapshots to keep, not counting rescue snapshots. 0 keeps all snapshots.
	Keep int `yaml:"keep"`
}

// DefaultPolicy returns the policy for a manual run that does not specify a policy. The default policy
// deletes no events.
func DefaultPolicy(action string) Policy {
	p := Default[Policy]()
	p.Action = action
	p.Mode = ModeEnforce
	return p
}

// CanClearNoSpace reports whether the policy's action can clear the NOSPACE alarm.
func (p Policy) CanClearNoSpace() bool {
	return p.Action == ActionRecoverSpace || p.Action == ActionDisarm
}

// QuorumLostAlert is the name of the alert that triggers a rescue snapshot.
const QuorumLostAlert = "EtcdQuorumLost"

// IsRescueOnly reports whether p is a named snapshot policy without a store. Such a policy takes only rescue
// snapshots.
func (p Policy) IsRescueOnly() bool {
	return p.Action == ActionSnapshot && p.Name != "" && p.Snapshot == nil
}

// BudgetKey returns the key under which the state file tracks the cooldown and budget, which is normally the policy
// name. Manual runs without a policy have one key per action so that a manual compaction does not use up the budget
// for the defragmentation that follows it.
func (p Policy) BudgetKey() string { return cmp.Or(p.Name, "(by hand) "+p.Action) }

// ParseEventsPrefix returns prefix unchanged, or an error if it is not a prefix of Kubernetes events.
func ParseEventsPrefix(prefix string) (string, error) {
	if !kubernetes.IsEventsPrefix(prefix) {
		return "", fmt.Errorf("invalid prefix %q: it must end with /events/ or /events/NAMESPACE/", prefix)
	}
	return prefix, nil
}

// actionsByField maps each action-specific policy field to the actions that it applies to.
var actionsByField = map[string][]string{
	"defrag":         {ActionDefrag, ActionRecoverSpace},
	"compact":        {ActionCompact, ActionRecoverSpace},
	"prune_events":   {ActionPruneEvents, ActionRecoverSpace},
	"snapshot":       {ActionSnapshot},
	"min_quota_used": {ActionRecoverSpace},
}

// recordExplicitFields records which of the fields in Explicit are set in the file.
func (p *Policy) recordExplicitFields(at location) {
	p.Explicit = Explicit{
		StableFor:     at.field("stable_for").isSet(),
		Settle:        at.field("defrag.settle").isSet(),
		Keep:          at.field("compact.keep").isSet(),
		OlderThan:     at.field("prune_events.older_than").isSet(),
		KeysPerSecond: at.field("prune_events.keys_per_second").isSet(),
		MinQuotaUsed:  at.field("min_quota_used").isSet(),
	}
}

// check validates the policy against the clusters in cfg and records which fields are set explicitly.
func (p *Policy) check(at location, cfg *Config) {
	p.recordExplicitFields(at)

	checkName(at.field("name"), p.Name)
	if p.Mode != "" && !slices.Contains(Modes, p.Mode) {
		at.field("mode").errorf("invalid mode %q: use one of %s", p.Mode, strings.Join(Modes, ", "))
	}
	if slices.Contains(p.RequireQueries, "") {
		at.field("require_queries").errorf("a query must not be empty")
	}

	if !slices.Contains(Actions, p.Action) {
		at.field("action").errorf("invalid action %q: use one of %s", p.Action, strings.Join(Actions, ", "))
	}
	for field, actions := range actionsByField {
		if at.field(field).isSet() && !slices.Contains(actions, p.Action) {
			at.field(field).errorf("only applies to the %s action", strings.Join(actions, " or "))
		}
	}

	at.field("defrag.min_fragmentation").checkFraction(p.Defrag.MinFragmentation)
	at.field("min_quota_used").checkFraction(p.MinQuotaUsed)
	if p.Compact.Keep < 5*time.Minute {
		at.field("compact.keep").warnf("values below 5m may cause Kubernetes watches to fail and relist all objects")
	}

	p.checkPruneEvents(at)
	p.checkSnapshot(at)
	p.checkClusters(at, cfg)
}

// checkSnapshot validates a snapshot policy. Without a store, such a policy can only take rescue snapshots
// after quorum is lost.
func (p *Policy) checkSnapshot(at location) {
	matchesQuorumLost := slices.ContainsFunc(p.Matchers, func(m *labels.Matcher) bool {
		return m.Name == "alertname" && m.Matches(QuorumLostAlert)
	})
	if p.IsRescueOnly() && !matchesQuorumLost {
		at.errorf("the snapshot field is required unless the policy matches %s: add snapshot: {store: NAME}", QuorumLostAlert)
	}
}

// checkPruneEvents validates the settings for deleting events.
func (p *Policy) checkPruneEvents(at location) {
	if p.PruneEvents == nil {
		if p.Action == ActionPruneEvents {
			at.errorf("prune_events is required for this action: add prune_events: {prefix: /registry/events/}")
		}
		return
	}

	at.field("prune_events.min_quota_share").checkFraction(p.PruneEvents.MinQuotaShare)
	if _, err := ParseEventsPrefix(p.PruneEvents.Prefix); err != nil {
		at.field("prune_events.prefix").errorf("%v", err)
	}

	if !at.field("require_snapshot").isSet() {
		at.errorf("require_snapshot is required because the policy deletes events: set it to a maximum age such as 24h, or to off")
	}
}

// checkClusters validates the policy against the clusters in the main file. Clusters from cluster files can change
// at any time, so ForRemediator checks them instead.
func (p *Policy) checkClusters(at location, cfg *Config) {
	names := uniqueValues{}
	for i, pattern := range p.Clusters {
		clusterAt := at.field("clusters").item(i)
		names.add(clusterAt, pattern)

		// A pattern is valid if replacing its wildcards with a letter gives a valid name.
		exampleName := strings.ReplaceAll(pattern, "*", "x")
		switch {
		case !validName.MatchString(exampleName):
			clusterAt.errorf("invalid name %q: use a cluster name, or a pattern such as tenant-*", pattern)
		case !cfg.hasCluster(pattern) && len(cfg.ClusterFiles) == 0:
			clusterAt.errorf("there is no cluster %q", pattern)
		}
	}

	for _, c := range cfg.Clusters {
		if field, problem := p.missingBackups(c); problem != "" && p.covers(c.Name) {
			at.field(field).errorf("%s", problem)
		}
	}
}

// matchesName reports whether a valid entry of Policy.Clusters matches a cluster name.
func matchesName(pattern, cluster string) bool {
	matches, _ := path.Match(pattern, cluster)
	return matches
}

// covers reports whether the policy applies to a cluster.
func (p *Policy) covers(cluster string) bool {
	return slices.ContainsFunc(p.Clusters, func(pattern string) bool { return matchesName(pattern, cluster) })
}

// coveredNames returns the names of the clusters that the policy applies to.
func (p *Policy) coveredNames(clusters []Cluster) []string {
	var names []string
	for _, cluster := range clusters {
		if p.covers(cluster.Name) {
			names = append(names, cluster.Name)
		}
	}
	return names
}

// ForRemediator returns a copy of the configuration in which each policy's cluster patterns are replaced
// by the names of the matching clusters.
//
// A cluster is moved to FailedClusters if check returns an error for it or if it lacks a backup store that one of
// its policies needs. Dropping only that policy would be unsafe because a manual run would then use the
// defaults instead of the policy's limits.
func (c *Config) ForRemediator(check func(Cluster) error) *Config {
	resolved := *c
	resolved.Clusters = nil
	resolved.FailedClusters = slices.Clone(c.FailedClusters)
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

		if err != nil {
			resolved.addFailure(cluster, err)
		} else {
			resolved.Clusters = append(resolved.Clusters, cluster)
		}
	}

	for _, p := range c.Remediation.Policies {
		for _, pattern := range p.Clusters {
			if !resolved.hasCluster(pattern) {
				warning := fmt.Sprintf("policy %s: no cluster in cluster_files currently matches %q", p.Name, pattern)
				resolved.Warnings = append(resolved.Warnings, warning)
			}
		}

		p.Clusters = p.coveredNames(resolved.Clusters)
		resolved.Remediation.Policies = append(resolved.Remediation.Policies, p)
	}
	return &resolved
}

// addFailure adds a cluster to c.FailedClusters. If it is already listed, err is joined to the existing error.
func (c *Config) addFailure(cluster Cluster, err error) {
	i := slices.IndexFunc(c.FailedClusters, func(f Failure) bool { return f.Name == cluster.Name })
	if i >= 0 {
		c.FailedClusters[i].Err = errors.Join(c.FailedClusters[i].Err, err)
		return
	}

	c.FailedClusters = append(c.FailedClusters, Failure{Name: cluster.Name, Labels: cluster.Labels, Err: err})
}

// hasCluster reports whether a pattern matches any cluster, valid or failed.
func (c *Config) hasCluster(pattern string) bool {
	matchesValid := slices.ContainsFunc(c.Clusters, func(cluster Cluster) bool { return matchesName(pattern, cluster.Name) })
	matchesFailed := slices.ContainsFunc(c.FailedClusters, func(f Failure) bool { return matchesName(pattern, f.Name) })
	return matchesValid || matchesFailed
}

// checkFraction reports an error if value is above 1 or NaN. Decoding has already rejected negative values.
func (l location) checkFraction(value float64) {
	if value > 1 || math.IsNaN(value) {
		l.errorf("must be between 0 and 1")
	}
}

// missingBackups checks whether the cluster has the backup stores that the policy needs. If a store is missing, it
// returns the policy field that needs the store and a description of the problem. Otherwise, both results are empty.
func (p *Policy) missingBackups(c Cluster) (field, problem string) {
	if p.RequireSnapshot > 0 && len(c.Backups) == 0 {
		return "require_snapshot", fmt.Sprintf(
			"cluster %s has no backup store: add one to its backups field, or set require_snapshot to off", c.Name)
	}

	isDestination := func(b Backup) bool { return b.Name == p.Snapshot.Store && b.Directory() != "" }
	if p.Snapshot != nil && !slices.ContainsFunc(c.Backups, isDestination) {
		return "snapshot", fmt.Sprintf("cluster %s has no backup store %q whose path is a directory", c.Name, p.Snapshot.Store)
	}
	return "", ""
}

// whyNeverTriggered explains why no alert can trigger the policy. It returns "" if it finds no such problem.
func (p *Policy) whyNeverTriggered(clusterLabel string) string {
	if p.Matchers == nil {
		return "it has no matchers; set `matchers: []` if it is only for manual runs"
	}
	if len(p.Clusters) == 0 {
		return "it lists no clusters"
	}

	hasPattern := slices.ContainsFunc(p.Clusters, func(name string) bool { return strings.Contains(name, "*") })
	for _, m := range p.Matchers {
		var candidates []string // every value that the label can have, or nil if unknown
		switch {
		case m.Name == clusterLabel && !hasPattern:
			candidates = append([]string{""}, p.Clusters...) // with only one cluster, alerts may omit the label
		case m.Type == labels.MatchEqual:
			candidates = []string{m.Value}
		}

		isAccepted := func(value string) bool { return p.acceptsLabel(m.Name, value) }
		if len(candidates) > 0 && !slices.ContainsFunc(candidates, isAccepted) {
			return fmt.Sprintf("no alert from its clusters can satisfy all matchers on the %s label (use =~ for several values)", m.Name)
		}

		// An alert name that starts with Etcd but is not an etcdops alert is probably a typo.
		namesEtcdAlert := m.Name == "alertname" && strings.HasPrefix(m.Value, "Etcd")
		if namesEtcdAlert && !slices.ContainsFunc(strings.Fields(alertNames), m.Matches) {
			return fmt.Sprintf("there is no alert %q in etcdops", m.Value)
		}
	}
	return ""
}

// acceptsLabel reports whether a value satisfies all of the policy's matchers for one label.
func (p *Policy) acceptsLabel(name, value string) bool {
	for _, m := range p.Matchers {
		if m.Name == name && !m.Matches(value) {
			return false
		}
	}
	return true
}
