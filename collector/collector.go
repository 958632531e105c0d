// SPDX-License-Identifier: Apache-2.0

// Package collector turns observations of an etcd cluster into Prometheus metrics.
//
// Each collector is one file: a table of its metrics, and a function that reads an
// etcd.Observation. What takes longer than a scrape, such as counting keys, runs in a
// background job, and the scrape exports its last result. To add a collector, write such a
// file and add it to All.
package collector

import (
	"fmt"
	"log/slog"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/limit"
)

// Namespace is the prefix of every metric.
const Namespace = "etcdops"

// Collector is one group of metrics, which can be switched on and off.
type Collector struct {
	Name    string
	Help    string // where its metrics come from
	Default bool   // whether it is on by default
	Metrics []Metric
	Needs   etcd.Extra // what the observation must hold beyond the usual answers
	// Expensive says that one exporter per cluster runs it; see Duty. New must start no job.
	Expensive bool
	// New prepares the collector for one cluster; nil if the cluster has nothing for it.
	New func(Deps) Update
}

// Update adds the metrics for one scrape to out. The error says which of them are missing.
// An endpoint that is down is not an error: endpoint_up reports it.
type Update func(o *etcd.Observation, out *Output) error

// All lists the collectors in the order of the documentation.
func All() []Collector {
	return []Collector{
		statusCollector(), healthCollector(), clockCollector(), membersCollector(), alarmsCollector(),
		compactionCollector(), tlsCollector(), keyspaceCollector(), backupCollector(), hashCollector(), writersCollector(),
	}
}

// Deps is what collectors need besides the observation.
type Deps struct {
	Jobs             *Jobs
	Limits           Limits
	Cluster          *etcd.Cluster
	OwnMember        string            // its endpoint if every member has an exporter, and otherwise empty
	DataDirs         map[string]string // client URL: data directory of the member on this host
	WALDirs          map[string]string // client URL: its --wal-dir
	CertificateFiles []config.CertificateFile
	Keyspaces        []config.Keyspace
	Backups          []*backup.Store
	Log              *slog.Logger
}

// Limits bound the work of all clusters together. One that is nil bounds nothing.
type Limits struct {
	Connecting   *limit.Limit // first scrapes; see Scraper.Start
	ClockSamples *limit.Limit
	KeyCounts    *limit.Limit
	Snapshots    *limit.Limit // that are being read
}

// Metric is one row of a collector's table. Scrapes and docs/metrics.md use it.
type Metric struct {
	Name   string // without the namespace
	Help   string
	Kind   prometheus.ValueType
	Labels []string
}

// FullName is the name with the namespace.
func (m Metric) FullName() string { return prometheus.BuildFQName(Namespace, "", m.Name) }

func gauge(name, help string, labels ...string) Metric {
	return Metric{Name: name, Help: help, Kind: prometheus.GaugeValue, Labels: labels}
}

// ExporterMetrics are added to the metrics of every cluster.
func ExporterMetrics() []Metric {
	return []Metric{
		gauge("exporter_collector_success", "Whether the collector could export all of its metrics. An endpoint that is down is no failure: endpoint_up reports it. The collector \"etcd\" is 0, and all metrics of the cluster are absent, if the exporter was too busy to measure them or has not connected yet.", "collector"),
		gauge("exporter_collector_duration_seconds", "Duration of the collector. The requests to etcd, which all collectors share, are the collector \"etcd\".", "collector"),
		{"exporter_rpc_errors_total", "Failed requests to the endpoints of the cluster, without expected refusals. code is the gRPC code.", prometheus.CounterValue, []string{"method", "code"}},
	}
}

// The metrics that the exporter has besides those of its scrapers.
var (
	ReloadSuccessful = gauge("exporter_config_last_reload_successful", "Whether the last configuration reload attempt was successful.")
	ReloadTimestamp  = gauge("exporter_config_last_reload_success_timestamp_seconds", "Timestamp of the last successful configuration reload.")
	ConfigValid      = gauge("exporter_cluster_config_valid", "0 if the cluster has a bad file or missing credentials; the log and the status page have the error. name is that of the cluster. /metrics has a series for each cluster of the shard, and /probe for its own.", "name")
	ShardInfo        = gauge("exporter_shard_info", "Always 1. shard and shards are I and N of --shard=I/N, or 0 and 1.", "shard", "shards")
	LastScrape       = gauge("exporter_last_scrape_timestamp_seconds", "Unix time of the last request for /metrics, /probe or /native that had the header X-Prometheus-Scrape-Timeout-Seconds, which Prometheus sends. 0: none since the start.")
)

// ProcessMetrics are on /metrics, however many clusters there are.
func ProcessMetrics() []Metric {
	return []Metric{ReloadSuccessful, ReloadTimestamp, ConfigValid, ShardInfo, LastScrape}
}

// Output receives the metrics of one scrape, and the results that the status page shows.
type Output struct {
	Results
	metrics []prometheus.Metric
	descs   map[string]desc
	seen    map[string]bool
}

// Results is what the last scrape found out, besides metrics.
type Results struct {
	*etcd.Observation
	Clocks       map[string]ClockSkew // by endpoint
	Disks        map[string][]Disk    // by endpoint
	Certificates []Certificate        // in the order of their expiry
	SlowReads    map[string]SlowReads // by endpoint
	Hash         *HashResult          // nil if the data of the members was not compared
	Duty         *Duty                // nil unless every member has an exporter
	Keys         []*Keyspace
	Backups      []*backup.Store
	Failing      map[string]error // by collector
}

// desc is a metric that a scrape may contain.
type desc struct {
	*prometheus.Desc
	kind prometheus.ValueType
}

// Add adds a sample; label values come in the order of the table. They come from etcd and
// may be hostile: bytes that are not UTF-8 are replaced, and of two equal series only the first
// counts, since a duplicate would fail the whole scrape.
func (out *Output) Add(name string, value float64, labels ...string) {
	for i := range labels {
		labels[i] = strings.ToValidUTF8(labels[i], "\uFFFD")
	}
	key := name + "\xff" + strings.Join(labels, "\xff")
	if out.seen[key] {
		return
	}
	out.seen[key] = true
	d, ok := out.descs[name]
	if !ok {
		panic(fmt.Sprintf("metric %s is in no table", name))
	}
	out.metrics = append(out.metrics, prometheus.MustNewConstMetric(d.Desc, d.kind, value, labels...))
}

// AddBool adds 1 for true and 0 for false.
func (out *Output) AddBool(name string, value bool, labels ...string) {
	if value {
		out.Add(name, 1, labels...)
	} else {
		out.Add(name, 0, labels...)
	}
}

// AddCondition adds 1 for True and 0 for False. If the condition is Unknown there is no
// series: a missing input must not look like a zero.
func (out *Output) AddCondition(name string, c etcd.Condition, labels ...string) {
	if c.Status != etcd.Unknown {
		out.AddBool(name, c.Status == etcd.True, labels...)
	}
}
