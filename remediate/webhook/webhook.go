// SPDX-License-Identifier: Apache-2.0

// Package webhook parses Alertmanager notifications and matches their alerts against policies.
//
// An alert is only a hint. Its labels select among the configured policies and clusters, and its status
// indicates whether it is firing. Nothing else in a notification affects a run.
package webhook

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/remediate/state"
)

// HeartbeatAlert is the name of an always-firing alert that shows that notifications are arriving. It
// never starts a run, even if a policy matches it.
const HeartbeatAlert = "EtcdRemediationHeartbeat"

// UnknownCluster is the metric label value for alerts that match a policy but name no known cluster.
const UnknownCluster = "unknown_cluster"

// The values of Alert.Status.
const (
	Firing   = string(model.AlertFiring)
	Resolved = string(model.AlertResolved)
)

// Message is a webhook notification. Unknown fields are ignored because Alertmanager may add new fields.
type Message struct {
	Version         string  `json:"version"`
	Receiver        string  `json:"receiver"`
	TruncatedAlerts uint64  `json:"truncatedAlerts"` // number of alerts omitted because of max_alerts
	Alerts          []Alert `json:"alerts"`
}

// Alert is a single alert in a notification.
type Alert struct {
	Status string         `json:"status"`
	Labels model.LabelSet `json:"labels"`
}

// Name returns the value of the alertname label.
func (a Alert) Name() string { return string(a.Labels[model.AlertNameLabel]) }

// Parse decodes and validates a notification. It accepts only version 4 of the format, which Alertmanager
// has used since release 0.6.
func Parse(body []byte) (m Message, err error) {
	if err := json.Unmarshal(body, &m); err != nil {
		return m, fmt.Errorf("invalid JSON: %.200s", err.Error())
	}
	if m.Version != "4" {
		return m, fmt.Errorf("invalid version %.20q: want an Alertmanager webhook notification, version 4", m.Version)
	}
	if m.Alerts == nil {
		return m, errors.New("the notification has no alerts field")
	}

	for i, a := range m.Alerts {
		if a.Status != Firing && a.Status != Resolved {
			return m, fmt.Errorf("alerts[%d]: invalid status %.20q: want firing or resolved", i, a.Status)
		}

		// Drop empty labels, as Alertmanager does before it computes the fingerprint.
		for name, value := range a.Labels {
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

// Router matches alerts against policies.
type Router struct {
	ClusterLabel string   // the alert label that names the cluster
	Clusters     []string // names of the clusters in use
	Policies     []config.Policy

	// RequireClusterLabel requires alerts to carry ClusterLabel even if only one cluster is in use. It is
	// set if cluster_files may add more clusters or if InvalidClusters is not empty.
	RequireClusterLabel bool
	// InvalidClusters lists the clusters that are configured but cannot be used.
	InvalidClusters []string
	// RemovedClusterDeadlines maps each removed cluster to the end of its grace period, during which its
	// alerts are silently ignored.
	RemovedClusterDeadlines map[string]time.Time
}

// Match returns one entry for each policy that matches the alert and allows its cluster. If a policy matches
// but the cluster is unknown or invalid, Match returns a description of the problem instead.
func (r *Router) Match(a Alert) (matched []state.Alert, problem string) {
	if a.Name() == HeartbeatAlert {
		return nil, ""
	}

	cluster := string(a.Labels[model.LabelName(r.ClusterLabel)])
	labelIsOptional := len(r.Clusters) == 1 && !r.RequireClusterLabel
	if cluster == "" && labelIsOptional {
		cluster = r.Clusters[0]
	}

	for _, p := range r.Policies {
		manualOnly := len(p.Matchers) == 0
		if manualOnly || !p.Matchers.Matches(a.Labels) {
			continue
		}

		switch {
		case slices.Contains(r.InvalidClusters, cluster):
			problem = fmt.Sprintf("the configuration of cluster %s is invalid; see the status page", cluster)
		case time.Now().Before(r.RemovedClusterDeadlines[cluster]):
			// Alerts for a removed cluster keep arriving for a while, so don't report them as a problem.
		case !slices.Contains(r.Clusters, cluster):
			problem = fmt.Sprintf("the %s label is %.100q, but must be the name of a configured cluster; see alert_cluster_label",
				r.ClusterLabel, cluster)
		case slices.Contains(p.Clusters, cluster):
			matched = append(matched, state.Alert{
				Policy:      p.Name,
				Cluster:     cluster,
				Name:        a.Name(),
				Fingerprint: a.Labels.Fingerprint().String(),
				Resolved:    a.Status == Resolved,
			})
		}
	}
	return matched, problem
}
