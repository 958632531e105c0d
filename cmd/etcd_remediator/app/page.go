// SPDX-License-Identifier: Apache-2.0

package app

import (
	"bytes"
	"cmp"
	"context"
	_ "embed" // for the template
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"
	"github.com/prometheus/common/version"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/dispatch"
	"github.com/etcdops/etcdops/remediate/guard"
	"github.com/etcdops/etcdops/remediate/state"
)

const (
	// maxShownRuns is how many runs the status page lists. Older runs are available through the API.
	maxShownRuns = 50
	// maxHeartbeatAge is how old the last heartbeat may be before it is reported as a problem.
	maxHeartbeatAge = 30 * time.Minute
	// maxProblemLength is the length to which a problem is truncated in the overview.
	maxProblemLength = 200
)

// status is a point-in-time view of the remediator, for the status page and the metrics.
type status struct {
	remediate.Ledger
	Version   string
	Now       time.Time
	Mode      string
	Leader    bool
	Queued    int
	Heartbeat time.Time
	Policies  []policyStatus
	Alerts    []alertStatus // pending alerts only
	Clusters  []clusterStatus
}

// clusterStatus is the status of one configured cluster.
type clusterStatus struct {
	Name        string
	ConfigErr   error // nil if the configuration is valid
	InUse       bool  // true if the cluster is being watched, possibly with its last valid settings
	Observation *etcd.Observation
	Refusals    *[]dispatch.Refusal // nil before the first preflight
}

// policyStatus is the status of a policy on one of its clusters.
type policyStatus struct {
	config.Policy
	Cluster           string
	Firing            bool
	RunsRemaining     int // runs remaining in the 24-hour window
	CooldownUntil     time.Time
	BreakerOpenReason string // why the circuit breaker is open; empty if it is closed
	BlockedBy         string // the guard that refused the last attempt for a pending alert
	Recoveries        int    // number of recoveries from NOSPACE in the last hour
}

// alertStatus pairs a pending alert with the last attempt to handle it.
type alertStatus struct {
	state.Alert
	dispatch.Attempt
}

// status collects the current status of the process and all of its clusters.
func (e *engine) status() status {
	s := status{
		Ledger:  e.state.Ledger(),
		Version: version.Version,
		Now:     time.Now(),
		Mode:    e.Mode,
		Queued:  e.dispatcher.Queued(),
	}
	if at := e.metrics.heartbeat.Load(); at != 0 {
		s.Heartbeat = time.Unix(at, 0)
	}

	e.addClusters(&s)
	e.addAlertsAndPolicies(&s)
	return s
}

// addClusters fills in s.Clusters and s.Leader.
func (e *engine) addClusters(s *status) {
	cfg := e.config.Load()
	inUse := map[string]bool{}
	for _, c := range e.currentClusters() {
		inUse[c.name] = true
		s.Leader = s.Leader || c.isLeader()
		s.Clusters = append(s.Clusters, clusterStatus{
			Name:        c.name,
			ConfigErr:   configError(cfg, c.name),
			InUse:       true,
			Observation: c.history.Latest(),
			Refusals:    c.refusals.Load(),
		})
	}

	for _, f := range cfg.FailedClusters {
		if !inUse[f.Name] {
			s.Clusters = append(s.Clusters, clusterStatus{Name: f.Name, ConfigErr: f.Err, Observation: &etcd.Observation{}})
		}
	}
}

// addAlertsAndPolicies fills in s.Alerts and s.Policies.
func (e *engine) addAlertsAndPolicies(s *status) {
	type target struct {
		policy  string
		cluster string
	}
	firing := map[target]bool{}
	blockedBy := map[target]string{}

	for _, alert := range e.state.Alerts() {
		key := target{policy: alert.Policy, cluster: alert.Cluster}
		firing[key] = true
		if alert.Handled {
			continue
		}

		attempt := e.dispatcher.LastAttempt(alert)
		s.Alerts = append(s.Alerts, alertStatus{Alert: alert, Attempt: attempt})

		// A replica that leaves the alert to the leader does not count as blocked.
		if attempt.Run != nil && !strings.Contains(attempt.Run.Reason, guard.StandbyReason) {
			blockedBy[key] = attempt.Run.RefusedBy
		}
	}

	for _, p := range e.router.Load().Policies {
		for _, cluster := range p.Clusters {
			key := target{policy: p.Name, cluster: cluster}
			policy := s.policyLimits(p, cluster)
			policy.Firing = firing[key]
			policy.BlockedBy = blockedBy[key]
			s.Policies = append(s.Policies, policy)
		}
	}
}

// policyLimits returns a policy's status on a cluster with only the fields that depend on past runs filled
// in: the budget, cooldown, circuit breaker, and recovery count.
func (s status) policyLimits(p config.Policy, cluster string) policyStatus {
	runsInLastDay := len(s.RunTimes(cluster, p.BudgetKey(), s.Now.Add(-24*time.Hour)))
	policy := policyStatus{
		Policy:            p,
		Cluster:           cluster,
		BreakerOpenReason: s.BreakerOpenReason(cluster, p.BudgetKey()),
		Recoveries:        s.CountRecoveries(cluster, p.Name, s.Now.Add(-time.Hour)),
		RunsRemaining:     max(0, p.MaxRunsPerDay-runsInLastDay),
	}

	if runs := s.RunTimes(cluster, p.BudgetKey(), time.Time{}); len(runs) > 0 {
		policy.CooldownUntil = runs[len(runs)-1].Add(p.Cooldown)
	}
	return policy
}

// forCluster returns the part of the status that concerns one cluster.
func (s status) forCluster(c clusterStatus) status {
	s.Clusters = []clusterStatus{c}
	s.Policies = filter(s.Policies, func(p policyStatus) bool { return p.Cluster == c.Name })
	s.Alerts = filter(s.Alerts, func(alert alertStatus) bool { return alert.Cluster == c.Name })
	s.Runs = filter(s.Runs, func(r *remediate.Run) bool { return r.Cluster == c.Name })
	return s
}

// filter returns a new slice with the elements for which keep returns true.
func filter[T any](all []T, keep func(T) bool) (kept []T) {
	for _, element := range all {
		if keep(element) {
			kept = append(kept, element)
		}
	}
	return kept
}

// problems describes what is wrong with the cluster and which policies would be refused on it.
func (c clusterStatus) problems() (problems []string) {
	if !c.InUse {
		return []string{
			fmt.Sprintf("Cluster %s is not being remediated because its configuration is invalid: %v", c.Name, c.ConfigErr),
		}
	}
	if c.ConfigErr != nil {
		problems = append(problems, fmt.Sprintf(
			"Cluster %s is using its last valid settings because its configuration is invalid: %v", c.Name, c.ConfigErr))
	}

	problems = append(problems, c.healthProblems()...)

	if c.Refusals != nil {
		for _, refusal := range *c.Refusals {
			problems = append(problems, "The "+refusal.String())
		}
	}
	if !c.isChecked() {
		problems = append(problems, "Cluster "+c.Name+" has not been checked yet")
	}
	return problems
}

// healthProblems describes the alarms and outages in the cluster's last observation.
func (c clusterStatus) healthProblems() (problems []string) {
	for _, alarm := range []string{etcd.AlarmNoSpace, etcd.AlarmCorrupt} {
		if c.Observation.HasAlarm(alarm) {
			problems = append(problems, fmt.Sprintf("Cluster %s has an active %s alarm", c.Name, alarm))
		}
	}

	switch {
	case c.isUnreachable(): // no need to list each member as well
		return append(problems, fmt.Sprintf("No endpoint of cluster %s is responding", c.Name))
	case c.hasLostQuorum():
		problems = append(problems, fmt.Sprintf("Cluster %s has lost its quorum", c.Name))
	case c.Observation.AlarmsErr != nil:
		problems = append(problems, fmt.Sprintf("Cannot read the alarms of cluster %s: %v", c.Name, c.Observation.AlarmsErr))
	}

	for _, m := range c.Observation.Voters() {
		if !m.Up() && !m.Defragmenting() {
			problems = append(problems, fmt.Sprintf("Member %s of cluster %s is not responding", m.DisplayName(), c.Name))
		}
	}
	return problems
}

// isChecked reports whether the first observation and the first preflight have finished.
func (c clusterStatus) isChecked() bool { return !c.Observation.At.IsZero() && c.Refusals != nil }

func (c clusterStatus) isUnreachable() bool {
	return !c.Observation.At.IsZero() && !c.Observation.AnyUp()
}

func (c clusterStatus) hasLostQuorum() bool {
	return c.Observation.AnyUp() && c.Observation.HasQuorum().Status == etcd.False
}

// Problems describes everything that needs an operator's attention.
func (s status) Problems() []string { return slices.Concat(s.ProcessProblems(), s.clusterProblems()) }

// ProcessProblems describes the problems with this process, which affect all clusters.
func (s status) ProcessProblems() (problems []string) {
	if s.StateErr != nil {
		problems = append(problems, "Only dry runs are allowed: "+s.StateErr.Error())
	}
	if !s.PausedAt.IsZero() {
		problems = append(problems, "Paused by "+s.PausedBy+" since "+display.Time(s.PausedAt))
	}
	if !s.Heartbeat.IsZero() && s.Now.Sub(s.Heartbeat) > maxHeartbeatAge {
		silence := display.Duration(s.Now.Sub(s.Heartbeat))
		problems = append(problems, "No heartbeat from Alertmanager for "+silence+": alerts may not be arriving")
	}
	return problems
}

// clusterProblems describes the problems with the clusters and their alerts, policies, and runs.
func (s status) clusterProblems() (problems []string) {
	for _, c := range s.Clusters {
		problems = append(problems, c.problems()...)
	}
	for _, alert := range s.Alerts {
		if alert.Run != nil && alert.Run.Outcome == remediate.Refused {
			problems = append(problems,
				fmt.Sprintf("Policy %s is being refused on cluster %s: %s", alert.Policy, alert.Cluster, alert.Run.Reason))
		}
	}

	for _, p := range s.Policies {
		if p.BreakerOpenReason != "" {
			problems = append(problems,
				fmt.Sprintf("The circuit breaker is open for policy %s on cluster %s: %s", p.Name, p.Cluster, p.BreakerOpenReason))
		}
		if p.Firing && p.RunsRemaining == 0 {
			problems = append(problems, fmt.Sprintf(
				"The run budget for policy %s on cluster %s is exhausted, but its alert is still firing", p.Name, p.Cluster))
		}
	}
	return append(problems, s.runProblems()...)
}

// runProblems describes the runs that are awaiting approval and the runs that failed or were interrupted.
// A failure is left out once a later run with the same cluster, policy, and action has finished.
func (s status) runProblems() (problems []string) {
	type runKind struct {
		cluster string
		policy  string
		action  string
	}

	superseded := map[runKind]bool{}
	for _, r := range s.Runs { // newest first
		key := runKind{cluster: r.Cluster, policy: r.Policy, action: r.Action}
		failed := r.Outcome == remediate.Failed || r.Outcome == remediate.Interrupted

		switch {
		case r.Outcome == remediate.AwaitingApproval:
			problems = append(problems, fmt.Sprintf(
				"Run %s is awaiting approval until %s. To approve it, run: etcd_remediator approve %s",
				r.ID, display.Time(r.ExpiresAt), r.ID))
		case failed && !superseded[key]:
			problems = append(problems, fmt.Sprintf("The last %s run on cluster %s did not succeed (%s): %s",
				r.Action, r.Cluster, r.Outcome, r.Reason))
		}

		if r.Outcome != "" {
			superseded[key] = true
		}
	}
	return problems
}

// RecentRuns returns the runs that the page lists.
func (s status) RecentRuns() []*remediate.Run { return s.Runs[:min(len(s.Runs), maxShownRuns)] }

// condition summarizes a cluster's state. The values are ordered from worst to best.
type condition int

const (
	hasAlarm condition = iota
	noQuorum
	unreachable
	misconfigured
	needsAttention
	unchecked
	healthy
)

func (c condition) String() string {
	return [...]string{
		hasAlarm:       "alarm",
		noQuorum:       "no quorum",
		unreachable:    "unreachable",
		misconfigured:  "invalid configuration",
		needsAttention: "needs attention",
		unchecked:      "not checked yet",
		healthy:        "OK",
	}[c]
}

// condition returns the worst condition that applies to the cluster, which has problemCount problems.
func (c clusterStatus) condition(problemCount int) condition {
	switch {
	case c.Observation.NoSpace(), c.Observation.HasAlarm(etcd.AlarmCorrupt):
		return hasAlarm
	case c.isUnreachable():
		return unreachable
	case c.hasLostQuorum():
		return noQuorum
	case c.ConfigErr != nil:
		return misconfigured
	case problemCount == 0:
		return healthy
	case problemCount == 1 && !c.isChecked(): // the only problem is the pending first check
		return unchecked
	default:
		return needsAttention
	}
}

// Class returns the CSS class for the condition.
func (c condition) Class() string {
	switch c {
	case healthy:
		return "good"
	case unchecked:
		return "unknown"
	case needsAttention:
		return "warning"
	default:
		return "bad"
	}
}

// row is one cluster in the overview.
type row struct {
	status       // restricted to this cluster
	Cluster      clusterStatus
	Condition    condition
	FirstProblem string
	MoreProblems int
}

// overview is the data for the page that lists all clusters.
type overview struct {
	status
	Rows   []row // worst first
	Counts map[condition]int
}

// clusterPage is the data for a single cluster's page.
type clusterPage struct {
	status
	Name      string
	HasOthers bool // other clusters are configured, so the page links to the overview
}

// overview returns one row per cluster, worst first, and the number of clusters in each condition.
func (s status) overview() overview {
	o := overview{status: s, Counts: map[condition]int{}}
	for _, c := range s.Clusters {
		r := row{status: s.forCluster(c), Cluster: c}
		problems := r.clusterProblems()
		r.Condition = c.condition(len(problems))
		if len(problems) > 0 {
			r.FirstProblem = display.Sanitize(problems[0], maxProblemLength)
			r.MoreProblems = len(problems) - 1
		}

		o.Rows = append(o.Rows, r)
		o.Counts[r.Condition]++
	}

	slices.SortFunc(o.Rows, func(a, b row) int {
		return cmp.Or(cmp.Compare(a.Condition, b.Condition), strings.Compare(a.Cluster.Name, b.Cluster.Name))
	})
	return o
}

//go:embed page.html
var pageHTML string

var pageTemplate = template.Must(template.New("status").Funcs(template.FuncMap{
	"size":  display.Size[int64],
	"count": func(n int, word string) string { return english.Plural(n, word, "") },
	"ago":   func(t time.Time) string { return display.Duration(time.Since(t)) + " ago" },
	"time": func(t time.Time) string {
		if t.IsZero() {
			return "–"
		}
		return display.Time(t)
	},
}).Parse(pageHTML))

// page serves the status page for the cluster named in the query. If the query names no cluster, it serves
// the only cluster's page or, if there isn't exactly one cluster, the overview.
func (e *engine) page(w http.ResponseWriter, r *http.Request) {
	s := e.status()
	name := r.URL.Query().Get("cluster")
	if name == "" && len(s.Clusters) != 1 {
		e.render(w, "overview", s.overview())
		return
	}

	i := slices.IndexFunc(s.Clusters, func(c clusterStatus) bool { return name == "" || c.Name == name })
	if i < 0 {
		http.Error(w, "unknown cluster; see / for the list of clusters", http.StatusNotFound)
		return
	}
	name = s.Clusters[i].Name
	page := clusterPage{status: s.forCluster(s.Clusters[i]), Name: name, HasOthers: len(s.Clusters) > 1}

	// The last observation may be stale, so query etcd before reporting that there are no problems.
	if c := e.findCluster(name); c != nil && len(page.Problems()) == 0 {
		ctx, cancel := context.WithTimeout(r.Context(), observeTimeout)
		defer cancel()
		page.Clusters[0].Observation = c.etcd.Observe(ctx, etcd.FailFast)
	}

	e.render(w, "cluster", page)
}

// render responds with the named template. It buffers the output so that an error cannot leave the client
// with a partial page.
func (e *engine) render(w http.ResponseWriter, name string, data any) {
	var page bytes.Buffer
	if err := pageTemplate.ExecuteTemplate(&page, name, data); err != nil {
		e.Logger.Error("cannot render the status page", "err", err)
		http.Error(w, "cannot render the status page; see the log", http.StatusInternalServerError)
		return
	}

	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy",
		"default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
	h.Set("Cache-Control", "no-store")
	_, _ = page.WriteTo(w)
}
