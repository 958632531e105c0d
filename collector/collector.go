// SPDX-License-Identifier: Apache-2.0

// Package collector exports the state of an etcd cluster as Prometheus metrics.
//
// To add etcd_exporter's metrics to your own program, call [New] and register the result. [New] and
// [Options] are the only stable API. Everything else is exported for etcd_exporter and may change in any
// release.
//
// The metrics are grouped into collectors, such as status and alarms, that can be enabled separately. Each
// collector lives in one file, which defines its metrics and a function that reads an etcd.Observation. Work
// that takes longer than a scrape, such as counting keys, runs in a background job, and the scrape exports
// the latest result. To add a collector, write such a file and add its [Spec] to [All]. A metric's
// variable is exported only if another package refers to the metric.
package collector

import (
	"log/slog"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/config"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/limit"
	"github.com/etcdops/etcdops/internal/metric"
)

// Namespace is the prefix of every metric name.
const Namespace = "etcdops"

// Spec describes a collector: a group of metrics that is enabled with --collector.NAME.
type Spec struct {
	Name             string
	Help             string // what the collector exports and which requests it sends
	EnabledByDefault bool
	Metrics          []*metric.Definition

	// ObserveOptions lists the optional parts of an observation that the collector reads.
	ObserveOptions etcd.ObserveOption

	// Expensive collectors run only on the active exporter if every member has its own exporter. Their New
	// function must not start a job, because every exporter calls New, even if it does not run the collector.
	Expensive bool

	// New prepares the collector for one cluster. It returns nil if there is nothing to collect, such as
	// when no backup store is configured.
	New func(Deps) UpdateFunc
}

// UpdateFunc adds one scrape's metrics to out. It returns an error if some metrics could not be collected. An
// endpoint that is down is reported by endpoint_up and is not an error.
type UpdateFunc func(o *etcd.Observation, out *Output) error

// All returns all collectors, in the order in which they run and are documented.
func All() []Spec {
	return []Spec{
		statusCollector(),
		healthCollector(),
		clockCollector(),
		membersCollector(),
		alarmsCollector(),
		compactionCollector(),
		tlsCollector(),
		keyspaceCollector(),
		backupCollector(),
		hashCollector(),
	}
}

// Deps holds what a cluster's collectors need besides the observation.
type Deps struct {
	Jobs    *Jobs
	Limits  Limits
	Cluster *etcd.Cluster
	Log     *slog.Logger

	// LocalEndpoint is the local member's endpoint if every member has its own exporter, and is empty
	// otherwise.
	LocalEndpoint string

	// OnResult, if set, receives the result of each scrape that ran all enabled collectors.
	OnResult func(Result)

	Keyspaces []config.Keyspace
	Backups   []*backup.Store
}

// Limits restricts concurrent work across all clusters. A nil field means no limit.
type Limits struct {
	Connecting   *limit.Limiter // limits the first scrapes; see Scraper.Start
	ClockSamples *limit.Limiter // limits requests for a member's time
	KeyCounts    *limit.Limiter // limits key scans
	Snapshots    *limit.Limiter // limits snapshot verifications
}

// metricList holds the definitions of a group of metrics, in the order of their declaration. It is complete once
// the package's variables have been initialized, and does not change afterward.
type metricList []*metric.Definition

func (l *metricList) gauge(name, help string, labels ...string) *metric.Definition {
	return l.add(metric.Gauge, name, help, labels...)
}

// endpointGauge defines a gauge whose first labels are url and member. See Output.addEndpoint.
func (l *metricList) endpointGauge(name, help string, labels ...string) *metric.Definition {
	return l.gauge(name, help, append([]string{"url", "member"}, labels...)...)
}

func (l *metricList) add(metricType metric.Type, name, help string, labels ...string) *metric.Definition {
	m := metric.Define(metricType, Namespace+"_"+name, help, labels...)
	*l = append(*l, m)
	return m
}
