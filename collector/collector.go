// SPDX-License-Identifier: Apache-2.0

// Package collector exports the state of an etcd cluster as Prometheus metrics.
//
// To add the metrics of etcd_exporter to your own program, call [New] and register the result.
// [New] and [Options] are the only stable API. Everything else is exported for etcd_exporter and may
// change in any release.
//
// The metrics are grouped into collectors that can be enabled separately, such as status and alarms.
// Each collector is one file with its metrics and a function that reads an etcd.Observation. Work
// that takes longer than a scrape, such as counting keys, runs in a background job, and the scrape
// exports the latest result. To add a collector, write such a file and add its [Spec] to [All].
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
	Name    string
	Help    string // what the collector exports, and which requests it sends
	Default bool   // whether the collector is enabled by default
	Metrics []*metric.Definition

	// Needs lists the optional parts of an observation that the collector reads.
	Needs etcd.ObserveOption

	// Expensive collectors run on only one exporter per cluster; see ActiveExporter. Their New function must
	// not start a job, because New is also called on the exporters that do not run the collector.
	Expensive bool

	// New prepares the collector for one cluster. It returns nil if there is nothing to collect, for
	// example if no backup store is configured.
	New func(Deps) Update
}

// Update adds the metrics of one scrape to out. It returns an error if some metrics could not be
// collected. An endpoint that is down is not an error, because endpoint_up reports that.
type Update func(o *etcd.Observation, out *Output) error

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
		writersCollector(),
	}
}

// Deps holds what the collectors of one cluster need in addition to the observation.
type Deps struct {
	Jobs    *Jobs
	Limits  Limits
	Cluster *etcd.Cluster
	Log     *slog.Logger

	// LocalEndpoint is the endpoint of the local member if every member has its own exporter. Otherwise
	// it is empty.
	LocalEndpoint string

	DataDirs         map[string]string // data directories on this host, by client URL
	WALDirs          map[string]string // write-ahead log directories on this host, by client URL
	CertificateFiles []config.CertificateFile
	Keyspaces        []config.Keyspace
	Backups          []*backup.Store
}

// Limits restricts concurrent work across all clusters. A nil field means no limit.
type Limits struct {
	Connecting   *limit.Limit // limits the first scrapes; see Scraper.Start
	ClockSamples *limit.Limit // limits requests for a member's time
	KeyCounts    *limit.Limit // limits key scans
	Snapshots    *limit.Limit // limits snapshot verifications
}

func gauge(name, help string, labels ...string) *metric.Definition {
	return metric.Define(metric.Gauge, Namespace+"_"+name, help, labels...)
}

func counter(name, help string, labels ...string) *metric.Definition {
	return metric.Define(metric.Counter, Namespace+"_"+name, help, labels...)
}
