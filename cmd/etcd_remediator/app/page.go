// SPDX-License-Identifier: Apache-2.0

package app

import (
	"bytes"
	"cmp"
	"context"
	_ "embed" // the template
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
	maxShown      = 50 // runs on the page; the API has the rest
	lateHeartbeat = 30 * time.Minute
)

// status is what the page and the metrics show.
type status struct {
	remediate.Ledger
	Version   string
	Now       time.Time
	Mode      string
	Leader    bool
	Queued    int
	Heartbeat time.Time
	Policies  []policyStatus
	Alerts    []alertStatus // that are not handled
	Clusters  []clusterStatus
}

// clusterStatus is a configured cluster.
type clusterStatus struct {
	Name     string
	Invalid  error // why its configuration is invalid
	InUse    bool  // also with the last valid settings
	Seen     *etcd.Observation
	Refusals *[]dispatch.Refusal // nil before the first preflight
}

// policyStatus is a policy on one of its clusters.
type policyStatus struct {
	config.Policy
	Cluster       string
	Firing        bool
	Budget        int // runs that are left in 24 hours
	CooldownUntil time.Time
	Breaker       string // why it is open
	BlockedBy     string // the guard that refused the last attempt for a pending alert
	Recoveries    int    // from NOSPACE, in the last hour
}

type alertStatus struct {
	state.Alert
	dispatch.Attempt
}

func (a *app) status() status {
	s := status{Ledger: a.state.Ledger(), Version: version.Version, Now: time.Now(), Mode: a.Mode, Queued: a.dispatcher.Queued()}
	if at := a.metrics.heartbeat.Load(); at != 0 {
		s.Heartbeat = time.Unix(at, 0)
	}

	v := a.config.Load()
	inUse := map[string]bool{}
	for _, c := range a.present() {
		inUse[c.Name] = true
		s.Leader = s.Leader || c.leads()
		s.Clusters = append(s.Clusters, clusterStatus{Name: c.Name, Invalid: failure(v, c.Name), InUse: true, Seen: c.history.Latest(), Refusals: c.refusals.Load()})
	}
	for _, f := range v.Failed {
		if !inUse[f.Name] {
			s.Clusters = append(s.Clusters, clusterStatus{Name: f.Name, Invalid: f.Err, Seen: &etcd.Observation{}})
		}
	}

	firing := map[[2]string]bool{}
	blockedBy := map[[2]string]string{}
	for _, alert := range a.state.Alerts() {
		key := [2]string{alert.Policy, alert.Cluster}
		firing[key] = true
		if alert.Handled {
			continue
		}

		attempt := a.dispatcher.LastAttempt(alert)
		s.Alerts = append(s.Alerts, alertStatus{alert, attempt})
		if attempt.Run != nil && !strings.Contains(attempt.Run.Reason, guard.Standby) {
			blockedBy[key] = attempt.Run.RefusedBy
		}
	}

	for _, p := range a.router.Load().Policies {
		for _, cluster := range p.Clusters {
			one := policyStatus{
				Policy:     p,
				Cluster:    cluster,
				Firing:     firing[[2]string{p.Name, cluster}],
				BlockedBy:  blockedBy[[2]string{p.Name, cluster}],
				Breaker:    s.Breaker(cluster, p.Account()),
				Recoveries: s.Recoveries(cluster, p.Name, s.Now.Add(-time.Hour)),
				Budget:     max(0, p.MaxRunsPerDay-len(s.RunTimes(cluster, p.Account(), s.Now.Add(-24*time.Hour)))),
			}
			if runs := s.RunTimes(cluster, p.Account(), time.Time{}); len(runs) > 0 {
				one.CooldownUntil = runs[len(runs)-1].Add(p.Cooldown)
			}
			s.Policies = append(s.Policies, one)
		}
	}
	return s
}

// only returns the status without the other clusters.
func (s status) only(c clusterStatus) status {
	s.Clusters = []clusterStatus{c}
	s.Policies = filter(s.Policies, func(p *policyStatus) bool { return p.Cluster == c.Name })
	s.Alerts = filter(s.Alerts, func(a *alertStatus) bool { return a.Cluster == c.Name })
	s.Runs = filter(s.Runs, func(r **remediate.Run) bool { return (*r).Cluster == c.Name })
	return s
}

func filter[T any](all []T, keep func(*T) bool) (kept []T) {
	for i := range all {
		if keep(&all[i]) {
			kept = append(kept, all[i])
		}
	}
	return kept
}

// problems returns what is wrong with the cluster itself, and the lasting refusals of its policies.
func (c clusterStatus) problems() (all []string) {
	switch {
	case !c.InUse:
		return []string{"Cluster " + c.Name + " is not remediated, because its configuration is invalid: " + c.Invalid.Error()}
	case c.Invalid != nil:
		all = append(all, "Cluster "+c.Name+" uses its last valid settings, because its configuration is invalid: "+c.Invalid.Error())
	}

	for _, alarm := range []string{etcd.AlarmNoSpace, etcd.AlarmCorrupt} {
		if c.Seen.HasAlarm(alarm) {
			all = append(all, "Cluster "+c.Name+" has the "+alarm+" alarm")
		}
	}
	switch {
	case c.isUnreachable():
		all = append(all, "No endpoint of cluster "+c.Name+" answers")
	case c.hasLostQuorum():
		all = append(all, "Cluster "+c.Name+" has lost its quorum")
	case c.Seen.AlarmsErr != nil:
		all = append(all, "Cluster "+c.Name+": "+c.Seen.AlarmsErr.Error())
	}
	for _, m := range c.Seen.Voters() {
		if !m.Up() && !m.Defragmenting() && !c.isUnreachable() {
			all = append(all, "Member "+m.Label()+" of cluster "+c.Name+" does not answer")
		}
	}

	if c.Refusals != nil {
		for _, refusal := range *c.Refusals {
			all = append(all, "The "+refusal.String())
		}
	}
	if !c.isChecked() {
		all = append(all, "Cluster "+c.Name+" has not been checked yet")
	}
	return all
}

func (c clusterStatus) isChecked() bool { return !c.Seen.At.IsZero() && c.Refusals != nil }

func (c clusterStatus) isUnreachable() bool { return !c.Seen.At.IsZero() && !c.Seen.AnyUp() }

func (c clusterStatus) hasLostQuorum() bool {
	return c.Seen.AnyUp() && c.Seen.HasQuorum().Status == etcd.False
}

// Problems are what a person should look at.
func (s status) Problems() []string { return slices.Concat(s.OwnProblems(), s.clusterProblems()) }

// OwnProblems are the problems of this process, which affect all clusters.
func (s status) OwnProblems() (all []string) {
	if s.Fault != nil {
		all = append(all, "Only dry runs are allowed: "+s.Fault.Error())
	}
	if !s.Paused.IsZero() {
		all = append(all, "Paused by "+s.PausedBy+" since "+display.Stamp(s.Paused))
	}
	if !s.Heartbeat.IsZero() && s.Now.Sub(s.Heartbeat) > lateHeartbeat {
		all = append(all, "No heartbeat from Alertmanager for "+display.Whole(s.Now.Sub(s.Heartbeat))+": alerts may not arrive")
	}
	return all
}

func (s status) clusterProblems() (all []string) {
	for _, c := range s.Clusters {
		all = append(all, c.problems()...)
	}
	for _, a := range s.Alerts {
		if a.Run != nil && a.Run.Outcome == remediate.Refused {
			all = append(all, "Policy "+a.Policy+" is being refused on cluster "+a.Cluster+": "+a.Run.Reason)
		}
	}

	for _, p := range s.Policies {
		if p.Breaker != "" {
			all = append(all, "Breaker open for policy "+p.Name+" on cluster "+p.Cluster+": "+p.Breaker)
		}
		if p.Firing && p.Budget == 0 {
			all = append(all, "Budget of policy "+p.Name+" on cluster "+p.Cluster+" is exhausted while its alert fires")
		}
	}
	last := map[[3]string]bool{}
	for _, r := range s.Runs {
		key := [3]string{r.Cluster, r.Policy, r.Action}
		switch {
		case r.Outcome == remediate.AwaitingApproval:
			all = append(all, "Run "+r.ID+" waits for approval until "+display.Stamp(r.ExpiresAt)+": etcd_remediator approve "+r.ID)
		case !last[key] && (r.Outcome == remediate.Failed || r.Outcome == remediate.Interrupted):
			all = append(all, "The last "+r.Action+" on cluster "+r.Cluster+" "+string(r.Outcome)+": "+r.Reason)
		}
		last[key] = last[key] || r.Outcome != ""
	}
	return all
}

// Shown are the runs on the page.
func (s status) Shown() []*remediate.Run { return s.Runs[:min(len(s.Runs), maxShown)] }

// condition sums a cluster up. The worst one is first.
type condition int

const (
	hasAlarm condition = iota
	noQuorum
	unreachable
	misconfigured
	needsAttention
	unchecked
	fine
)

func (c condition) String() string {
	return [...]string{"alarm", "no quorum", "unreachable", "invalid configuration", "needs attention", "not checked yet", "OK"}[c]
}

// Class is the class of the condition in the style sheet.
func (c condition) Class() string {
	return [...]string{"bad", "bad", "bad", "bad", "warning", "unknown", "good"}[c]
}

// row is a cluster in the overview.
type row struct {
	status    // of only this cluster
	Cluster   clusterStatus
	Condition condition
	Problem   string // the first one
	Others    int    // further problems
}

// overview is the page for several clusters.
type overview struct {
	status
	Rows   []row // worst first
	Counts map[condition]int
}

func (s status) overview() overview {
	o := overview{status: s, Counts: map[condition]int{}}
	for _, c := range s.Clusters {
		r := row{status: s.only(c), Cluster: c}
		problems := r.clusterProblems()
		if len(problems) > 0 {
			r.Problem = display.Clean(problems[0], 200)
			r.Others = len(problems) - 1
		}

		switch {
		case c.Seen.NoSpace(), c.Seen.HasAlarm(etcd.AlarmCorrupt):
			r.Condition = hasAlarm
		case c.isUnreachable():
			r.Condition = unreachable
		case c.hasLostQuorum():
			r.Condition = noQuorum
		case c.Invalid != nil:
			r.Condition = misconfigured
		case len(problems) == 0:
			r.Condition = fine
		case len(problems) == 1 && !c.isChecked():
			r.Condition = unchecked
		default:
			r.Condition = needsAttention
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
	"ago":   func(t time.Time) string { return display.Whole(time.Since(t)) + " ago" },
	"time": func(t time.Time) string {
		if t.IsZero() {
			return "–"
		}
		return display.Stamp(t)
	},
}).Parse(pageHTML))

// page answers the overview, or the page of the cluster in the query or of the only one.
func (a *app) page(w http.ResponseWriter, r *http.Request) {
	s := a.status()
	name := r.URL.Query().Get("cluster")
	if name == "" && len(s.Clusters) != 1 {
		a.render(w, "overview", s.overview())
		return
	}

	i := slices.IndexFunc(s.Clusters, func(c clusterStatus) bool { return name == "" || c.Name == name })
	if i < 0 {
		http.Error(w, "unknown cluster: the status page at / lists all of them", http.StatusNotFound)
		return
	}
	one := s.only(s.Clusters[i])

	// It asks etcd before it says that there are no problems.
	if c := a.find(s.Clusters[i].Name); c != nil && len(one.Problems()) == 0 {
		ctx, cancel := context.WithTimeout(r.Context(), watchTime)
		defer cancel()
		one.Clusters[0].Seen = c.etcd.Observe(ctx, etcd.FailFast)
	}

	a.render(w, "cluster", struct {
		status
		Name      string
		HasOthers bool
	}{one, s.Clusters[i].Name, len(s.Clusters) > 1})
}

func (a *app) render(w http.ResponseWriter, name string, data any) {
	var page bytes.Buffer
	if err := pageTemplate.ExecuteTemplate(&page, name, data); err != nil {
		a.Logger.Error("cannot write status page", "err", err)
		http.Error(w, "cannot write the status page, see the log", http.StatusInternalServerError)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
	h.Set("Cache-Control", "no-store")
	_, _ = page.WriteTo(w)
}
