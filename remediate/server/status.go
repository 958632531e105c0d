// SPDX-License-Identifier: Apache-2.0

package server

import (
	"cmp"
	_ "embed" // for pageText
	"fmt"
	"html/template"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/version"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/display"
	"github.com/etcdops/etcdops/remediate"
)

// clusterStatus is what the metrics and the page show about a cluster.
type clusterStatus struct {
	Name      string
	Paused    bool
	Leader    bool
	Outage    string // empty if there is none
	ConfigErr error  // if the cluster has a loop, it uses the last valid settings
	Actions   []actionStatus
}

type actionStatus struct {
	config.Trigger
	Running     bool
	Blocked     *remediate.Refusal // nil unless the action is blocked
	Last        *remediate.Report  // the last run since the action became due, or nil
	LastSuccess time.Time
}

// status returns the status of every cluster that serve should act on, sorted by name.
func (s *server) status() []clusterStatus {
	s.mu.Lock()
	cfg := s.config
	loops := s.loops // apply replaces the map instead of changing it
	s.mu.Unlock()

	clusters := map[string]clusterStatus{}
	for name, l := range loops {
		clusters[name] = l.status()
	}

	for _, f := range cfg.FailedClusters {
		if !cfg.Remediation.Covers(f.Name) {
			continue
		}

		c, hasLoop := clusters[f.Name]
		c.Name, c.ConfigErr = f.Name, f.Err
		for _, trigger := range cfg.Remediation.Actions.Listed {
			if !hasLoop {
				trigger.DryRun = trigger.DryRun || !s.Enforce
				blocked := &remediate.Refusal{Check: "config", Reason: "the cluster's configuration is invalid"}
				c.Actions = append(c.Actions, actionStatus{Trigger: trigger, Blocked: blocked})
			}
		}
		clusters[f.Name] = c
	}

	return slices.SortedFunc(maps.Values(clusters), func(a, b clusterStatus) int { return cmp.Compare(a.Name, b.Name) })
}

func (l *loop) status() clusterStatus {
	status := clusterStatus{Name: l.name, Paused: l.checkPaused() != nil, Leader: l.election.IsHeld()}

	l.mu.Lock()
	defer l.mu.Unlock()

	status.Outage = l.outage
	for _, a := range l.actions {
		status.Actions = append(status.Actions, actionStatus{
			Trigger:     a.Trigger,
			Running:     a.isRunning(),
			Blocked:     a.blockedBy(),
			Last:        a.last,
			LastSuccess: l.runTimes(a).Succeeded,
		})
	}
	return status
}

// DueWhen describes what makes the action due.
func (a actionStatus) DueWhen() string {
	switch a.Action {
	case config.ActionRescue:
		return fmt.Sprintf("the quorum has been lost for %s", rescueDelay)
	case config.ActionRecoverSpace:
		return triggerNoSpace
	case config.ActionSnapshot:
		return triggerNoBackup
	}

	var triggers []string
	if a.Every > 0 {
		triggers = append(triggers, fmt.Sprintf("every %s", a.Every))
	}
	for _, selector := range a.Alerts {
		triggers = append(triggers, selector.String())
	}
	return cmp.Or(strings.Join(triggers, " or "), "never")
}

//go:embed status.html
var pageText string

func (s *server) servePage(w http.ResponseWriter, _ *http.Request) {
	page := template.Must(template.New("").Funcs(template.FuncMap{"time": display.Time}).Parse(pageText))

	s.mu.Lock()
	runs := s.recent
	s.mu.Unlock()

	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'")
	w.Header().Set("Cache-Control", "no-store")

	err := page.Execute(w, map[string]any{
		"Version":  cmp.Or(version.Version, "unknown"),
		"Replica":  s.replica,
		"Enforce":  s.Enforce,
		"Clusters": s.status(),
		"Runs":     runs,
	})
	if err != nil {
		s.Logger.Debug("cannot send the status page", "err", err)
	}
}
