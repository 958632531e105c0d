// SPDX-License-Identifier: Apache-2.0

package server

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	versioncollector "github.com/prometheus/client_golang/prometheus/collectors/version"

	"github.com/etcdops/etcdops/internal/metric"
	"github.com/etcdops/etcdops/remediate"
)

const metricPrefix = "etcdops_remediation_"

// Metrics exported by etcd_remediator serve. The action label is rescue, recover_space, snapshot, prune_events,
// compact, or defrag. Manual runs are not counted.
var (
	runsMetric = counter(
		"runs_total",
		"Total number of finished runs. The outcome label is succeeded, failed, refused (by a safety check), "+
			"planned (a dry run), or nothing_to_do. Each retry is counted.",
		"cluster", "action", "outcome",
	)
	blockedMetric = gauge(
		"blocked",
		"1 while an action is due but has to wait or was last refused, and absent otherwise. The check label names "+
			"the cause. The checks unreachable and config mean that the remediator cannot tell whether the action is due.",
		"cluster", "action", "check",
	)
	inProgressMetric = gauge(
		"in_progress",
		"Whether the action is running.",
		"cluster", "action",
	)
	lastSuccessTimestampMetric = gauge(
		"last_success_timestamp_seconds",
		"Unix time when this replica last finished a run with the outcome succeeded, or 0 if it never has. "+
			"The value persists across restarts.",
		"cluster", "action",
	)
	reclaimedBytesMetric = counter(
		"reclaimed_bytes_total",
		"Total number of bytes reclaimed by defragmentation, summed over all members.",
		"cluster",
	)
	prunedKeysMetric = counter(
		"pruned_keys_total",
		"Total number of Kubernetes events deleted.",
		"cluster",
	)
	pausedMetric = gauge(
		"paused",
		"Whether this replica is paused for the cluster.",
		"cluster",
	)
	leaderMetric = gauge(
		"leader",
		"Whether this replica is the cluster's elected replica. A replica that only does dry runs is never elected.",
		"cluster",
	)
	dryRunMetric = gauge(
		"dry_run",
		"Whether the action is only planned, because of --mode=plan or its dry_run setting.",
		"cluster", "action",
	)
	webhookRequestsMetric = counter(
		"webhook_requests_total",
		"Total number of webhook requests, by HTTP status code. Requests that fail TLS or basic authentication "+
			"are not counted.",
		"code",
	)
)

// Metrics returns every metric, in the order in which the documentation lists them.
func Metrics() []*metric.Definition {
	return []*metric.Definition{
		runsMetric,
		blockedMetric,
		inProgressMetric,
		lastSuccessTimestampMetric,
		reclaimedBytesMetric,
		prunedKeysMetric,
		pausedMetric,
		leaderMetric,
		dryRunMetric,
		webhookRequestsMetric,
	}
}

func counter(name, help string, labels ...string) *metric.Definition {
	return metric.Define(metric.Counter, metricPrefix+name, help, labels...)
}

func gauge(name, help string, labels ...string) *metric.Definition {
	return metric.Define(metric.Gauge, metricPrefix+name, help, labels...)
}

// metrics holds the counters. The gauges are derived from server.status at each scrape.
type metrics struct {
	registry        *prometheus.Registry
	runs            *prometheus.CounterVec
	reclaimedBytes  *prometheus.CounterVec
	prunedKeys      *prometheus.CounterVec
	webhookRequests *prometheus.CounterVec
}

func newMetrics(s *server) *metrics {
	m := &metrics{
		registry:        prometheus.NewRegistry(),
		runs:            runsMetric.NewCounterVec(),
		reclaimedBytes:  reclaimedBytesMetric.NewCounterVec(),
		prunedKeys:      prunedKeysMetric.NewCounterVec(),
		webhookRequests: webhookRequestsMetric.NewCounterVec(),
	}
	for _, code := range []string{"200", "400", "401", "403", "405", "413", "503"} {
		m.webhookRequests.WithLabelValues(code)
	}

	m.registry.MustRegister(
		m.runs, m.reclaimedBytes, m.prunedKeys, m.webhookRequests,
		gauges{s},
		versioncollector.NewCollector("etcd_remediator"),
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)
	return m
}

// initialize creates a cluster's counters so that their first increase is visible.
func (m *metrics) initialize(cluster string, actions []string) {
	m.reclaimedBytes.WithLabelValues(cluster)
	m.prunedKeys.WithLabelValues(cluster)

	outcomes := []remediate.Outcome{remediate.Succeeded, remediate.Failed, remediate.Refused, remediate.Planned, remediate.NothingToDo}
	for _, action := range actions {
		for _, outcome := range outcomes {
			m.runs.WithLabelValues(cluster, action, string(outcome))
		}
	}
}

func (m *metrics) count(report *remediate.Report) {
	m.reclaimedBytes.WithLabelValues(report.Cluster).Add(float64(report.ReclaimedBytes()))
	m.prunedKeys.WithLabelValues(report.Cluster).Add(float64(report.PrunedKeys()))
	m.runs.WithLabelValues(report.Cluster, report.Action, string(report.Outcome)).Inc()
}

func (m *metrics) forget(cluster string) {
	for _, counters := range []*prometheus.CounterVec{m.runs, m.reclaimedBytes, m.prunedKeys} {
		counters.DeletePartialMatch(prometheus.Labels{"cluster": cluster})
	}
}

// gauges is a prometheus.Collector for the current status.
type gauges struct{ server *server }

func (gauges) Describe(chan<- *prometheus.Desc) {}

func (g gauges) Collect(ch chan<- prometheus.Metric) {
	for _, c := range g.server.status() {
		name := strings.ToValidUTF8(c.Name, "?") // an invalid cluster may be named after its file
		ch <- pausedMetric.Sample(metric.Bool(c.Paused), name)
		ch <- leaderMetric.Sample(metric.Bool(c.Leader), name)

		for _, a := range c.Actions {
			ch <- inProgressMetric.Sample(metric.Bool(a.Running), name, a.Action)
			ch <- dryRunMetric.Sample(metric.Bool(a.DryRun), name, a.Action)
			ch <- lastSuccessTimestampMetric.Sample(float64(max(a.LastSuccess.Unix(), 0)), name, a.Action)
			if a.Blocked != nil {
				ch <- blockedMetric.Sample(1, name, a.Action, a.Blocked.Check)
			}
		}
	}
}
