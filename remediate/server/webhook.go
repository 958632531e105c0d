// SPDX-License-Identifier: Apache-2.0

package server

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/alertmanager/pkg/labels"
	"github.com/prometheus/common/model"

	"github.com/etcdops/etcdops/internal/display"
)

const (
	maxBodyBytes = 1 << 20
	// alertLifetime is how long an alert counts after its last notification, in case the resolution is never sent.
	alertLifetime = 30 * time.Minute
	// maxFiringAlerts limits the memory per action. One firing alert is enough to make the action due.
	maxFiringAlerts = 1000
)

// notification is the part of a webhook request that Alertmanager and Grafana Alerting have in common. An alert only
// makes the loop look at its cluster, so nothing but the status and the labels is read.
type notification struct {
	Alerts []struct {
		Status model.AlertStatus `json:"status"`
		Labels model.LabelSet    `json:"labels"`
	} `json:"alerts"`
}

type firingAlert struct {
	name       string
	notifiedAt time.Time
}

// receiveAlerts notes which alerts are firing.
func (s *server) receiveAlerts(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		s.reject(w, r, http.StatusMethodNotAllowed, "the method must be POST")
		return
	}
	if s.Enforce && !s.authenticates.Load() && !s.AllowUnauthenticated {
		s.reject(w, r, http.StatusForbidden, "with --mode=enforce, the webhook needs authentication: "+authenticationAdvice)
		return
	}

	n, err := readNotification(http.MaxBytesReader(w, r.Body, maxBodyBytes))
	if _, tooLarge := errors.AsType[*http.MaxBytesError](err); tooLarge {
		s.reject(w, r, http.StatusRequestEntityTooLarge, "the request is larger than 1 MiB: set max_alerts in the webhook's configuration")
		return
	}
	if err != nil {
		s.reject(w, r, http.StatusBadRequest, err.Error())
		return
	}

	for _, alert := range n.Alerts {
		cluster := string(alert.Labels["cluster"])
		if l := s.loopFor(cluster); l != nil {
			l.noteAlert(alert.Labels, alert.Status == model.AlertFiring)
		} else if s.requestLogLimit.Allow() {
			s.Logger.Warn("alert ignored: its cluster label must name a cluster that this replica acts on",
				"alert", display.Printable(string(alert.Labels[model.AlertNameLabel])), "cluster", display.Printable(cluster))
		}
	}
	fmt.Fprintf(w, "accepted %d alerts\n", len(n.Alerts))
}

func readNotification(body io.Reader) (n notification, err error) {
	data, err := io.ReadAll(body)
	if err != nil {
		return n, err
	}
	if err := json.Unmarshal(data, &n); err != nil {
		return n, fmt.Errorf("invalid JSON: %.200s", err.Error())
	}
	if n.Alerts == nil {
		return n, errors.New("the notification has no alerts field")
	}

	for i, alert := range n.Alerts {
		if alert.Status != model.AlertFiring && alert.Status != model.AlertResolved {
			return n, fmt.Errorf("alerts[%d]: invalid status %.20q: want firing or resolved", i, alert.Status)
		}
	}
	return n, nil
}

// loopFor returns the loop that a cluster label selects, or nil. The label may be empty if only one cluster can exist.
func (s *server) loopFor(cluster string) *loop {
	s.mu.Lock()
	defer s.mu.Unlock()

	isOnlyCluster := len(s.config.Clusters) == 1 && len(s.config.FailedClusters) == 0 && len(s.config.ClusterFiles) == 0
	if cluster == "" && isOnlyCluster {
		cluster = s.config.Clusters[0].Name
	}
	return s.loops[cluster]
}

// noteAlert updates the actions that select an alert, and wakes the loop if the alert is new.
func (l *loop) noteAlert(alert model.LabelSet, isFiring bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	fingerprint := alert.Fingerprint()
	for _, a := range l.actions {
		if !slices.ContainsFunc(a.Alerts, func(selector labels.Matchers) bool { return selector.Matches(alert) }) {
			continue
		}

		_, wasFiring := a.firing[fingerprint]
		delete(a.firing, fingerprint)
		if isFiring && len(a.firing) < maxFiringAlerts {
			const maxNameLength = 100
			name := display.Sanitize(string(alert[model.AlertNameLabel]), maxNameLength)
			a.firing[fingerprint] = firingAlert{name: name, notifiedAt: time.Now()}
		}

		if isFiring != wasFiring {
			select {
			case l.wake <- struct{}{}:
			default: // the loop is about to wake up anyway
			}
		}
	}
}

// firingAlert returns the name of an alert that makes the action due, or "" if none is firing.
func (a *action) firingAlert() string {
	maps.DeleteFunc(a.firing, func(_ model.Fingerprint, alert firingAlert) bool {
		return time.Since(alert.notifiedAt) > alertLifetime
	})

	for _, alert := range a.firing {
		return cmp.Or(alert.name, "without a name")
	}
	return ""
}
