// SPDX-License-Identifier: Apache-2.0

// Package webhook finds the policies that Alertmanager's notifications start.
//
// An alert is a hint. Its labels choose among the configured policies and clusters, and
// whether it fires counts. Nothing else in a notification chooses anything.
package webhook

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/remediate/state"
)

// HeartbeatAlert always fires, to show that notifications arrive. It starts no run,
// whatever the matchers of a policy are.
const HeartbeatAlert = "EtcdRemediationHeartbeat"

// UnknownCluster counts alerts that match a policy, but have no known cluster.
const UnknownCluster = "unknown_cluster"

// The states of an alert.
const (
	Firing   = string(model.AlertFiring)
	Resolved = string(model.AlertResolved)
)

// Message is one notification. New versions of Alertmanager may add fields.
type Message struct {
	Version         string  `json:"version"`
	Receiver        string  `json:"receiver"`
	TruncatedAlerts uint64  `json:"truncatedAlerts"` // left out because of max_alerts
	Alerts          []Alert `json:"alerts"`
}

// Alert is one alert of a notification.
type Alert struct {
	Status string         `json:"status"`
	Labels model.LabelSet `json:"labels"`
}

// Name is the alert's name.
func (a Alert) Name() string { return string(a.Labels[model.AlertNameLabel]) }

// Parse reads a notification of version 4, the only one since Alertmanager 0.6.
func Parse(body []byte) (m Message, err error) {
	if err := json.Unmarshal(body, &m); err != nil {
		return m, fmt.Errorf("invalid JSON: %.200s", err.Error())
	}
	if m.Version != "4" {
		return m, fmt.Errorf("invalid version %.20q: want an Alertmanager webhook notification, version 4", m.Version)
	}
	if m.Alerts == nil {
		return m, fmt.Errorf("no alerts")
	}
	for i, a := range m.Alerts {
		if a.Status != Firing && a.Status != Resolved {
			return m, fmt.Errorf("alerts[%d]: invalid status %.20q: want firing or resolved", i, a.Status)
		}
		for name, value := range a.Labels { // Alertmanager leaves them out of the fingerprint, too
			if value == "" {
				delete(a.Labels, name)
			}
		}
		if len(a.Labels) == 0 {
			return m, fmt.Errorf("alerts[%d]: no labels", i)
		}
	}
	return m, nil
}

// Router knows which alerts start which policies.
type Router struct {
	ClusterLabel string   // the label that names the cluster
	Clusters     []string // all that are in use
	Policies     []config.Policy

	// NeedsLabel says that the only cluster may be just one of several, so an alert has to name it.
	NeedsLabel bool
	// Invalid are clusters that are configured, but cannot be used.
	Invalid []string
	// Leaving are clusters that were removed, with the time until which their alerts may still arrive.
	Leaving map[string]time.Time
}

// Match returns what an alert asks for: one entry per policy. If policies match but the cluster of the
// alert is unknown, it returns why.
func (r *Router) Match(a Alert) (matched []state.Alert, problem string) {
	if a.Name() == HeartbeatAlert {
		return nil, ""
	}
	cluster := string(a.Labels[model.LabelName(r.ClusterLabel)])
	if cluster == "" && len(r.Clusters) == 1 && !r.NeedsLabel {
		cluster = r.Clusters[0]
	}
	for _, p := range r.Policies {
		switch {
		case len(p.Matchers) == 0 || !p.Matchers.Matches(a.Labels):
		case slices.Contains(r.Invalid, cluster):
			problem = fmt.Sprintf("the configuration of cluster %s is invalid; see the status page", cluster)
		case time.Now().Before(r.Leaving[cluster]):
		case !slices.Contains(r.Clusters, cluster):
			problem = fmt.Sprintf("the %s label is %.100q, but must be the name of a configured cluster; see alert_cluster_label", r.ClusterLabel, cluster)
		case slices.Contains(p.Clusters, cluster):
			matched = append(matched, state.Alert{
				Policy: p.Name, Cluster: cluster, Name: a.Name(), Fingerprint: a.Labels.Fingerprint().String(), Resolved: a.Status == Resolved,
			})
		}
	}
	return matched, problem
}
