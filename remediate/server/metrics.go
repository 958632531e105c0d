// SPDX-License-Identifier: Apache-2.0

package server

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	versioncollector "github.com/prometheus/client_golang/prometheus/collectors/version"

	"github.com/etcdops/etcdops/internal/metric"
	"github.com/etcdops/etcdops/internal/metric/remediator"
	"github.com/etcdops/etcdops/remediate"
)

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
		runs:            remediator.Runs.NewCounterVec(),
		reclaimedBytes:  remediator.ReclaimedBytes.NewCounterVec(),
		prunedKeys:      remediator.PrunedKeys.NewCounterVec(),
		webhookRequests: remediator.WebhookRequests.NewCounterVec(),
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
		ch <- remediator.Paused.Sample(metric.Bool(c.Paused), name)
		ch <- remediator.Leader.Sample(metric.Bool(c.Leader), name)

		for _, a := range c.Actions {
			ch <- remediator.InProgress.Sample(metric.Bool(a.Running), name, a.Action)
			ch <- remediator.DryRun.Sample(metric.Bool(a.DryRun), name, a.Action)
			ch <- remediator.LastSuccessTimestamp.Sample(float64(max(a.LastSuccess.Unix(), 0)), name, a.Action)
			if a.Blocked != nil {
				ch <- remediator.Blocked.Sample(1, name, a.Action, a.Blocked.Check)
			}
		}
	}
}
