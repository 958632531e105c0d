// SPDX-License-Identifier: Apache-2.0

package app

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	versioncollector "github.com/prometheus/client_golang/prometheus/collectors/version"

	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/metric"
	defs "github.com/etcdops/etcdops/internal/metric/remediator"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/webhook"
)

// durationBuckets are the bucket boundaries for run durations, in seconds. They span everything from
// disarming an alarm (the fastest run) to pruning events and waiting for a compaction (the slowest).
var durationBuckets = []float64{1, 3, 10, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 14400}

// metrics holds the remediator's counters and computes the gauges from the engine's status on each scrape.
// Every series that a policy can produce is initialized to 0.
type metrics struct {
	engine   *engine
	registry *prometheus.Registry

	runs            *prometheus.CounterVec
	refused         *prometheus.CounterVec
	reclaimedBytes  *prometheus.CounterVec
	prunedKeys      *prometheus.CounterVec
	webhookRequests *prometheus.CounterVec
	webhookAlerts   *prometheus.CounterVec
	truncatedAlerts *prometheus.CounterVec
	durations       *prometheus.HistogramVec

	heartbeat atomic.Int64 // Unix time of the last heartbeat alert, or 0
}

func newMetrics(e *engine) *metrics {
	m := &metrics{
		engine:          e,
		registry:        prometheus.NewRegistry(),
		runs:            defs.Runs.NewCounterVec(),
		refused:         defs.Refused.NewCounterVec(),
		reclaimedBytes:  defs.ReclaimedBytes.NewCounterVec(),
		prunedKeys:      defs.PrunedKeys.NewCounterVec(),
		webhookRequests: defs.WebhookRequests.NewCounterVec(),
		webhookAlerts:   defs.WebhookAlerts.NewCounterVec(),
		truncatedAlerts: defs.WebhookTruncatedAlerts.NewCounterVec(),
		durations:       defs.Duration.NewHistogramVec(durationBuckets),
	}

	m.registry.MustRegister(
		m,
		m.runs,
		m.refused,
		m.reclaimedBytes,
		m.prunedKeys,
		m.webhookRequests,
		m.webhookAlerts,
		m.truncatedAlerts,
		m.durations,
		versioncollector.NewCollector("etcd_remediator"),
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)

	// Initialize the webhook series to 0 so that rate() detects their first increase.
	m.truncatedAlerts.WithLabelValues()
	for _, code := range []string{"200", "400", "401", "403", "404", "405", "413", "415", "503"} {
		m.webhookRequests.WithLabelValues(code)
	}
	for _, status := range []string{webhook.Firing, webhook.Resolved} {
		for _, matched := range []string{"true", "false", webhook.UnknownCluster} {
			m.webhookAlerts.WithLabelValues(status, matched)
		}
	}
	return m
}

// initSeries initializes every counter and histogram series that the policies can produce to 0.
func (m *metrics) initSeries(clusters []string, policies []config.Policy, guards []string) {
	for _, cluster := range clusters {
		m.reclaimedBytes.WithLabelValues(cluster)
		m.prunedKeys.WithLabelValues(cluster)
	}

	for _, p := range policies {
		m.durations.WithLabelValues(p.Action)

		for _, cluster := range p.Clusters {
			for _, outcome := range remediate.Outcomes {
				m.runs.WithLabelValues(cluster, p.Name, p.Action, string(outcome))
			}
			for _, guard := range guards {
				m.refused.WithLabelValues(cluster, p.Name, guard)
			}
		}
	}
}

// deleteSeries deletes a removed cluster's counter series.
func (m *metrics) deleteSeries(cluster string) {
	for _, counter := range []*prometheus.CounterVec{m.runs, m.refused, m.reclaimedBytes, m.prunedKeys} {
		counter.DeletePartialMatch(prometheus.Labels{"cluster": cluster})
	}
}

// recordRun updates the metrics when a run reaches an outcome. A run that needs approval is counted twice:
// once as awaiting approval and again with its final outcome.
func (m *metrics) recordRun(r *remediate.Run) {
	if m.engine.findCluster(r.Cluster) == nil { // do not recreate the series of a removed cluster
		return
	}

	m.runs.WithLabelValues(r.Cluster, r.Policy, r.Action, string(r.Outcome)).Inc()
	if r.RefusedBy != "" {
		m.refused.WithLabelValues(r.Cluster, r.Policy, r.RefusedBy).Inc()
	}

	unapproved := r.Outcome == remediate.AwaitingApproval || r.Outcome == remediate.Expired
	executed := !unapproved && !r.StartedAt.IsZero()
	if !executed {
		return
	}

	duration := max(0, r.FinishedAt.Sub(r.StartedAt)) // the clock may have been set back
	m.durations.WithLabelValues(r.Action).Observe(duration.Seconds())
	m.reclaimedBytes.WithLabelValues(r.Cluster).Add(float64(r.Reclaimed()))
	m.prunedKeys.WithLabelValues(r.Cluster).Add(float64(r.Pruned()))
}

// alertLabels holds the label values of one webhook_alerts_total series.
type alertLabels struct {
	status  string
	matched string
}

// recordNotification updates the alert counters and the heartbeat time for a webhook notification.
func (m *metrics) recordNotification(message webhook.Message, counts map[alertLabels]int) {
	for labels, n := range counts {
		m.webhookAlerts.WithLabelValues(labels.status, labels.matched).Add(float64(n))
	}
	m.truncatedAlerts.WithLabelValues().Add(float64(message.TruncatedAlerts))

	for _, a := range message.Alerts {
		if a.Name() == webhook.HeartbeatAlert && a.Status == webhook.Firing {
			m.heartbeat.Store(time.Now().Unix())
		}
	}
}

// Describe implements prometheus.Collector for the gauges.
func (m *metrics) Describe(ch chan<- *prometheus.Desc) {
	for _, def := range defs.All() {
		if def.Type == metric.Gauge {
			ch <- def.Desc()
		}
	}
}

// Collect implements prometheus.Collector for the gauges.
func (m *metrics) Collect(ch chan<- prometheus.Metric) {
	s := m.engine.status()

	ch <- defs.Paused.Sample(metric.Bool(!s.PausedAt.IsZero()))
	ch <- defs.StateWritable.Sample(metric.Bool(s.StateErr == nil))
	ch <- defs.Leader.Sample(metric.Bool(s.Leader))
	ch <- defs.QueueLength.Sample(float64(s.Queued))
	ch <- defs.HeartbeatTimestamp.Sample(float64(m.heartbeat.Load()))

	for _, mode := range config.Modes {
		ch <- defs.Mode.Sample(metric.Bool(mode == s.Mode), mode)
	}
	for _, c := range s.Clusters {
		ch <- defs.ClusterConfigValid.Sample(metric.Bool(c.ConfigErr == nil), c.Name)
	}

	collectPolicies(ch, s)
	collectRunsInProgress(ch, s)
	collectLastRuns(ch, s)
}

// collectPolicies sends the gauges that describe each policy on each of its clusters.
func collectPolicies(ch chan<- prometheus.Metric, s status) {
	type series struct {
		cluster string
		policy  string
	}

	refusals := map[series]int{}
	for _, c := range s.Clusters {
		if c.Refusals == nil {
			continue
		}
		for _, r := range *c.Refusals {
			refusals[series{cluster: r.Cluster, policy: r.Policy}]++
		}
	}

	guards := guardLabelValues()
	for _, p := range s.Policies {
		refusalCount := refusals[series{cluster: p.Cluster, policy: p.Name}]
		ch <- defs.LastingRefusals.Sample(float64(refusalCount), p.Cluster, p.Name)
		ch <- defs.BudgetRemaining.Sample(float64(p.RunsRemaining), p.Cluster, p.Name)
		ch <- defs.BreakerOpen.Sample(metric.Bool(p.BreakerOpenReason != ""), p.Cluster, p.Name)
		ch <- defs.RecentRecoveries.Sample(float64(p.Recoveries), p.Cluster, p.Name)
		ch <- defs.AlertFiring.Sample(metric.Bool(p.Firing), p.Cluster, p.Name)

		for _, guard := range guards {
			ch <- defs.Blocked.Sample(metric.Bool(guard == p.BlockedBy), p.Cluster, p.Name, guard)
		}
	}
}

// collectRunsInProgress sends the number of runs in progress for each cluster and action.
func collectRunsInProgress(ch chan<- prometheus.Metric, s status) {
	type series struct {
		cluster string
		action  string
	}

	running := map[series]int{}
	for _, p := range s.Policies { // report 0 for idle actions instead of omitting the series
		running[series{cluster: p.Cluster, action: p.Action}] = 0
	}
	for _, r := range s.Runs {
		inProgress := !r.StartedAt.IsZero() && r.Outcome == ""
		if inProgress {
			running[series{cluster: r.Cluster, action: r.Action}]++
		}
	}

	for key, n := range running {
		ch <- defs.InProgress.Sample(float64(n), key.cluster, key.action)
	}
}

// collectLastRuns sends, for each cluster, policy, and outcome, the time when the latest such run
// finished, or 0 if there has been none.
func collectLastRuns(ch chan<- prometheus.Metric, s status) {
	type series struct {
		cluster string
		policy  string
		outcome remediate.Outcome
	}

	inUse := map[string]bool{}
	for _, c := range s.Clusters {
		inUse[c.Name] = c.InUse
	}

	last := map[series]time.Time{}
	for _, p := range s.Policies {
		for _, outcome := range remediate.Outcomes {
			last[series{cluster: p.Cluster, policy: p.Name, outcome: outcome}] = time.Unix(0, 0)
		}
	}
	for _, r := range slices.Backward(s.Runs) { // oldest first so that the newest run wins
		if r.Outcome != "" && inUse[r.Cluster] {
			last[series{cluster: r.Cluster, policy: r.Policy, outcome: r.Outcome}] = r.FinishedAt
		}
	}

	for key, at := range last {
		seconds := float64(at.UnixMilli()) / 1000
		ch <- defs.LastRunTimestamp.Sample(seconds, key.cluster, key.policy, string(key.outcome))
	}
}
