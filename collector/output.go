// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/etcdops/etcdops/internal/backup"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/metric"
)

// Result is what one scrape has found: its observation, and the background jobs whose results it exported.
// Those jobs may have newer results by now.
type Result struct {
	*etcd.Observation
	Clocks    map[string]*Clock // by endpoint
	Keyspaces []*Keyspace
	Backups   []*backup.Store
	Hash      *HashResult // nil unless the last hash comparison was conclusive
	HashErr   error
}

// Output collects one scrape's samples and results.
type Output struct {
	Result
	samples samples
	seen    map[string]bool // series that already have a sample
}

func newOutput(o *etcd.Observation) *Output {
	return &Output{Result: Result{Observation: o}, seen: map[string]bool{}}
}

// Add adds a sample. The label values must be in the same order as m.Labels.
//
// Label values come from etcd and are untrusted. Add replaces invalid UTF-8 and keeps only the first sample
// of each series, because a duplicate would fail the whole scrape.
func (out *Output) Add(m *metric.Definition, value float64, labelValues ...string) {
	for i := range labelValues {
		labelValues[i] = strings.ToValidUTF8(labelValues[i], "\uFFFD")
	}

	const separator = "\xff" // never occurs in valid UTF-8
	series := m.Name + separator + strings.Join(labelValues, separator)
	if out.seen[series] {
		return
	}
	out.seen[series] = true

	out.samples = append(out.samples, m.Sample(value, labelValues...))
}

// addEndpoint adds a sample of a metric that was defined with endpointGauge.
func (out *Output) addEndpoint(m *metric.Definition, value float64, e etcd.Endpoint, labelValues ...string) {
	out.Add(m, value, append([]string{e.URL, e.MemberLabel()}, labelValues...)...)
}

// AddBool adds 1 for true and 0 for false.
func (out *Output) AddBool(m *metric.Definition, value bool, labelValues ...string) {
	out.Add(m, metric.Bool(value), labelValues...)
}

// AddCondition adds 1 for True and 0 for False. It adds nothing for Unknown so that missing information is
// not mistaken for a zero.
func (out *Output) AddCondition(m *metric.Definition, c etcd.Condition, labelValues ...string) {
	if c.Status != etcd.Unknown {
		out.AddBool(m, c.Status == etcd.True, labelValues...)
	}
}

// samples holds the samples from a finished scrape. It implements prometheus.Collector.
type samples []prometheus.Metric

// Describe sends nothing, which makes samples an unchecked collector.
func (samples) Describe(chan<- *prometheus.Desc) {}

// Collect sends all samples.
func (s samples) Collect(ch chan<- prometheus.Metric) {
	for _, sample := range s {
		ch <- sample
	}
}

// Gather implements prometheus.Gatherer. It groups the samples into sorted metric families.
func (s samples) Gather() ([]*dto.MetricFamily, error) {
	registry := prometheus.NewRegistry()
	if err := registry.Register(s); err != nil {
		return nil, err
	}
	return registry.Gather()
}

// unixSeconds converts t to Unix time in seconds, with millisecond precision.
func unixSeconds(t time.Time) float64 { return float64(t.UnixMilli()) / 1000 }
