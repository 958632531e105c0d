// SPDX-License-Identifier: Apache-2.0

package app

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	versioncollector "github.com/prometheus/client_golang/prometheus/collectors/version"

	definitions "github.com/etcdops/etcdops/cmd/etcd_remediator/metrics"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/remediate"
	"github.com/etcdops/etcdops/remediate/webhook"
)

// durationBuckets are in seconds: from a disarm to a prune that waits for a compaction.
var durationBuckets = []float64{1, 3, 10, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 14400}

// metrics counts what happens, and reads the rest from the app with each scrape. Every
// series that a policy can produce exists at 0 from the start.
type metrics struct {
	app       *app
	registry  *prometheus.Registry
	counters  map[string]*prometheus.CounterVec
	durations *prometheus.HistogramVec
	gauges    map[string]*prometheus.Desc
	heartbeat atomic.Int64 // Unix seconds; 0: none came
}

func newMetrics(a *app) *metrics {
	m := &metrics{app: a, registry: prometheus.NewRegistry(), counters: map[string]*prometheus.CounterVec{}, gauges: map[string]*prometheus.Desc{}}
	for _, row := range definitions.Metrics() {
		switch row.Kind {
		case definitions.Counter:
			m.counters[row.Name] = prometheus.NewCounterVec(prometheus.CounterOpts{Name: row.FullName(), Help: row.Help}, row.Labels)
			m.registry.MustRegister(m.counters[row.Name])
		case definitions.Histogram:
			m.durations = prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: row.FullName(), Help: row.Help, Buckets: durationBuckets}, row.Labels)
			m.registry.MustRegister(m.durations)
		case definitions.Gauge:
			m.gauges[row.Name] = prometheus.NewDesc(row.FullName(), row.Help, row.Labels, nil)
		}
	}
	m.registry.MustRegister(m, versioncollector.NewCollector("etcd_remediator"),
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	m.counters["webhook_truncated_alerts_total"].WithLabelValues()
	for _, code := range []string{"200", "400", "401", "403", "404", "405", "413", "415", "503"} {
		m.counters["webhook_requests_total"].WithLabelValues(code)
	}
	for _, status := range []string{webhook.Firing, webhook.Resolved} {
		for _, matched := range []string{"true", "false", webhook.UnknownCluster} {
			m.counters["webhook_alerts_total"].WithLabelValues(status, matched)
		}
	}
	return m
}

// expect creates the series that the policies can produce.
func (m *metrics) expect(clusters []string, policies []config.Policy, guards []string) {
	for _, cluster := range clusters {
		m.counters["reclaimed_bytes_total"].WithLabelValues(cluster)
		m.counters["pruned_keys_total"].WithLabelValues(cluster)
	}
	for _, p := range policies {
		m.durations.WithLabelValues(p.Action)
		for _, cluster := range p.Clusters {
			for _, outcome := range remediate.Outcomes {
				m.counters["runs_total"].WithLabelValues(cluster, p.Name, p.Action, string(outcome))
			}
			for _, guard := range guards {
				m.counters["refused_total"].WithLabelValues(cluster, p.Name, guard)
			}
		}
	}
}

// forget deletes the counters of a cluster.
func (m *metrics) forget(cluster string) {
	for _, counter := range m.counters {
		counter.DeletePartialMatch(prometheus.Labels{"cluster": cluster})
	}
}

// finished counts a run that has an outcome. A run that awaits approval is counted again
// when it has ended.
func (m *metrics) finished(r *remediate.Run) {
	if m.app.findCluster(r.Cluster) == nil { // its series are gone
		return
	}

	m.counters["runs_total"].WithLabelValues(r.Cluster, r.Policy, r.Action, string(r.Outcome)).Inc()
	if r.RefusedBy != "" {
		m.counters["refused_total"].WithLabelValues(r.Cluster, r.Policy, r.RefusedBy).Inc()
	}
	if r.Outcome == remediate.AwaitingApproval || r.StartedAt.IsZero() {
		return
	}
	m.durations.WithLabelValues(r.Action).Observe(max(0, r.FinishedAt.Sub(r.StartedAt).Seconds()))
	m.counters["reclaimed_bytes_total"].WithLabelValues(r.Cluster).Add(float64(r.Reclaimed()))
	m.counters["pruned_keys_total"].WithLabelValues(r.Cluster).Add(float64(r.Pruned()))
}

// notified counts the alerts of a notification by status and whether they matched.
func (m *metrics) notified(message webhook.Message, count map[[2]string]int) {
	for labels, n := range count {
		m.counters["webhook_alerts_total"].WithLabelValues(labels[0], labels[1]).Add(float64(n))
	}
	m.counters["webhook_truncated_alerts_total"].WithLabelValues().Add(float64(message.TruncatedAlerts))
	for _, a := range message.Alerts {
		if a.Name() == webhook.HeartbeatAlert && a.Status == webhook.Firing {
			m.heartbeat.Store(time.Now().Unix())
		}
	}
}

// Describe implements prometheus.Collector.
func (m *metrics) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range m.gauges {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (m *metrics) Collect(ch chan<- prometheus.Metric) {
	put := func(name string, value float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(m.gauges[name], prometheus.GaugeValue, value, labels...)
	}
	s := m.app.status()
	guards := refusalNames()
	put("paused", number(!s.Paused.IsZero()))
	put("state_writable", number(s.Fault == nil))
	put("leader", number(s.Leader))
	put("queue_length", float64(s.Queued))
	put("heartbeat_timestamp_seconds", float64(m.heartbeat.Load()))
	for _, mode := range config.Modes {
		put("mode", number(mode == s.Mode), mode)
	}
	inUse := map[string]bool{}
	refusals := map[[2]string]int{}
	for _, c := range s.Clusters {
		put("cluster_config_valid", number(c.Invalid == nil), c.Name)
		inUse[c.Name] = c.InUse
		if c.Refusals != nil {
			for _, r := range *c.Refusals {
				refusals[[2]string{r.Cluster, r.Policy}]++
			}
		}
	}

	running, last := map[[2]string]int{}, map[[3]string]time.Time{}
	for _, p := range s.Policies {
		running[[2]string{p.Cluster, p.Action}] = 0
		for _, outcome := range remediate.Outcomes {
			last[[3]string{p.Cluster, p.Name, string(outcome)}] = time.Unix(0, 0)
		}
		put("budget_remaining", float64(p.Budget), p.Cluster, p.Name)
		put("breaker_open", number(p.Breaker != ""), p.Cluster, p.Name)
		put("lasting_refusals", float64(refusals[[2]string{p.Cluster, p.Name}]), p.Cluster, p.Name)
		put("recent_recoveries", float64(p.Recoveries), p.Cluster, p.Name)
		for _, guard := range guards {
			put("blocked", number(guard == p.BlockedBy), p.Cluster, p.Name, guard)
		}
		put("alert_firing", number(p.Firing), p.Cluster, p.Name)
	}
	for _, r := range slices.Backward(s.Runs) { // newest last
		switch {
		case r.Outcome != "" && inUse[r.Cluster]:
			last[[3]string{r.Cluster, r.Policy, string(r.Outcome)}] = r.FinishedAt
		case r.Outcome == "" && !r.StartedAt.IsZero():
			running[[2]string{r.Cluster, r.Action}]++
		}
	}
	for labels, n := range running {
		put("in_progress", float64(n), labels[0], labels[1])
	}
	for labels, at := range last {
		put("last_run_timestamp_seconds", float64(at.UnixMilli())/1000, labels[0], labels[1], labels[2])
	}
}

func number(truth bool) float64 {
	if truth {
		return 1
	}
	return 0
}
