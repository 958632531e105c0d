// SPDX-License-Identifier: Apache-2.0

package remediator

import (
	"bytes"
	"context"
	_ "embed" // the template
	"html/template"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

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
	Version         string
	Now             time.Time
	Mode            string
	Leader          bool
	Queued          int
	Heartbeat       time.Time
	Policies        []policyStatus
	Alerts          []alertStatus // that are not handled
	ClusterProblems []string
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
	s := status{
		Ledger: a.state.Ledger(), Version: version.Version, Now: time.Now(), Mode: a.Mode, Queued: a.dispatcher.Queued(),
		Leader: slices.ContainsFunc(a.present(), (*cluster).leads),
	}
	if at := a.metrics.heartbeat.Load(); at != 0 {
		s.Heartbeat = time.Unix(at, 0)
	}
	for _, c := range a.present() {
		s.ClusterProblems = append(s.ClusterProblems, c.problems(c.history.Latest())...)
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

// problems returns the alarms of a cluster and the lasting refusals of its policies.
func (c *cluster) problems(latest *etcd.Observation) (all []string) {
	refusals := c.refusals.Load()

	if latest.At.IsZero() || refusals == nil {
		all = append(all, "Cluster "+c.Name+" has not been checked yet")
	}
	if latest.AlarmsErr != nil {
		all = append(all, "Cluster "+c.Name+": "+latest.AlarmsErr.Error())
	}
	for _, alarm := range []string{etcd.AlarmNoSpace, etcd.AlarmCorrupt} {
		if latest.HasAlarm(alarm) {
			all = append(all, "Cluster "+c.Name+" has the "+alarm+" alarm")
		}
	}

	if refusals != nil {
		for _, refusal := range *refusals {
			all = append(all, "The "+refusal.String())
		}
	}
	return all
}

// Problems are what a person should look at.
func (s status) Problems() (all []string) {
	all = slices.Clone(s.ClusterProblems)
	for _, a := range s.Alerts {
		if a.Run != nil && a.Run.Outcome == remediate.Refused {
			all = append(all, "Policy "+a.Policy+" is being refused on cluster "+a.Cluster+": "+a.Run.Reason)
		}
	}

	if s.Fault != nil {
		all = append(all, "Only dry runs are allowed: "+s.Fault.Error())
	}
	if !s.Paused.IsZero() {
		all = append(all, "Paused by "+s.PausedBy+" since "+display.Stamp(s.Paused))
	}
	if !s.Heartbeat.IsZero() && s.Now.Sub(s.Heartbeat) > lateHeartbeat {
		all = append(all, "No heartbeat from Alertmanager for "+display.Whole(s.Now.Sub(s.Heartbeat))+": alerts may not arrive")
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

//go:embed page.html
var pageHTML string

var pageTemplate = template.Must(template.New("status").Funcs(template.FuncMap{
	"size": display.Size[int64],
	"time": func(t time.Time) string {
		if t.IsZero() {
			return "–"
		}
		return display.Stamp(t)
	},
}).Parse(pageHTML))

// currentProblems observes all clusters and returns their problems.
func (a *app) currentProblems(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, watchTime)
	defer cancel()

	clusters := a.present()
	problems := make([][]string, len(clusters))

	var observing sync.WaitGroup
	for i, c := range clusters {
		observing.Go(func() { problems[i] = c.problems(c.etcd.Observe(ctx, etcd.FailFast)) })
	}
	observing.Wait()
	return slices.Concat(problems...)
}

// page answers the status page. It asks etcd only before it says that there are no problems.
func (a *app) page(w http.ResponseWriter, r *http.Request) {
	s := a.status()
	if len(s.Problems()) == 0 {
		s.ClusterProblems = a.currentProblems(r.Context())
	}

	var page bytes.Buffer
	if err := pageTemplate.Execute(&page, s); err != nil {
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
