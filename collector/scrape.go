// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"golang.org/x/sync/semaphore"
	"golang.org/x/sync/singleflight"

	"github.com/etcdops/etcdops/internal/etcd"
)

// maxScrapes is how many different scrapes of a cluster may run at the same time: etcd must not
// suffer from its monitoring.
const maxScrapes = 10

// Scraper collects the metrics of one cluster.
type Scraper struct {
	cluster *etcd.Cluster
	enabled []enabledCollector
	descs   map[string]desc
	log     *slog.Logger
	slots   *semaphore.Weighted
	running singleflight.Group
	last    atomic.Pointer[Results]

	mu      sync.Mutex
	failing map[string]bool // collectors
}

type enabledCollector struct {
	Collector
	update Update
}

// NewScraper prepares the named collectors.
func NewScraper(names []string, deps Deps) *Scraper {
	s := &Scraper{cluster: deps.Cluster, log: deps.Log, slots: semaphore.NewWeighted(maxScrapes), descs: map[string]desc{}, failing: map[string]bool{}}
	s.describe(ExporterMetrics())
	for _, c := range All() {
		if !slices.Contains(names, c.Name) {
			continue
		}
		if update := c.New(deps); update != nil {
			s.enabled = append(s.enabled, enabledCollector{c, update})
			s.describe(c.Metrics)
		}
	}
	return s
}

func (s *Scraper) describe(metrics []Metric) {
	for _, m := range metrics {
		s.descs[m.Name] = desc{prometheus.NewDesc(m.FullName(), m.Help, m.Labels, nil), m.Kind}
	}
}

// Names are the enabled collectors.
func (s *Scraper) Names() []string {
	var names []string
	for _, c := range s.enabled {
		names = append(names, c.Name)
	}
	return names
}

// Last gives the results of the newest scrape of all collectors, nil before the first.
func (s *Scraper) Last() *Results { return s.last.Load() }

// Scrape observes the cluster within timeout and returns the metrics. only selects
// collectors; empty means all. Equal scrapes at the same time share one observation, which
// continues if the client that started it disconnects.
func (s *Scraper) Scrape(ctx context.Context, only []string, timeout time.Duration) ([]*dto.MetricFamily, error) {
	if len(s.enabled) == 0 { // the endpoint may be a port with only metrics, which would look down
		return nil, nil
	}

	only = slices.Compact(slices.Sorted(slices.Values(only)))
	shared := s.running.DoChan(fmt.Sprint(only, timeout), func() (any, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
		defer cancel()
		if s.slots.Acquire(ctx, 1) != nil {
			return nil, fmt.Errorf("%d other scrapes are running", maxScrapes)
		}
		defer s.slots.Release(1)
		return s.scrape(ctx, only)
	})
	select {
	case r := <-shared:
		families, _ := r.Val.([]*dto.MetricFamily)
		return families, r.Err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (s *Scraper) scrape(ctx context.Context, only []string) ([]*dto.MetricFamily, error) {
	var needs etcd.Extra
	for _, c := range s.enabled {
		if len(only) == 0 || slices.Contains(only, c.Name) {
			needs |= c.Needs
		}
	}
	// Requests end a little before the scrape does, so that there is time left to answer it.
	deadline, _ := ctx.Deadline()
	left := time.Until(deadline)
	requests, cancel := context.WithTimeout(ctx, left-min(left/5, 500*time.Millisecond))
	defer cancel()
	return s.Collect(s.cluster.Observe(requests, needs), only)
}

// Collect turns an observation into metrics. only selects collectors; empty means all.
func (s *Scraper) Collect(o *etcd.Observation, only []string) ([]*dto.MetricFamily, error) {
	out := &Output{
		Results: Results{Observation: o, Clocks: map[string]ClockSkew{}, Disks: map[string][]Disk{}, Failing: map[string]error{}},
		descs:   s.descs, seen: map[string]bool{},
	}
	for _, c := range s.enabled {
		if len(only) > 0 && !slices.Contains(only, c.Name) {
			continue
		}
		start := time.Now()
		err := safely(func() error { return c.update(o, out) })
		if err != nil {
			out.Failing[c.Name] = err
		}
		s.logFailure(c.Name, err)
		out.AddBool("exporter_collector_success", err == nil, c.Name)
		out.Add("exporter_collector_duration_seconds", time.Since(start).Seconds(), c.Name)
	}
	out.Add("exporter_collector_duration_seconds", o.Took.Seconds(), "etcd")
	for call, count := range o.RPCErrors {
		out.Add("exporter_rpc_errors_total", float64(count), call.Method, call.Code)
	}
	if len(only) == 0 {
		s.last.Store(&out.Results)
	}
	registry := prometheus.NewRegistry()
	if err := registry.Register(out); err != nil {
		return nil, err
	}
	return registry.Gather()
}

// Describe implements prometheus.Collector.
func (out *Output) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range out.descs {
		ch <- d.Desc
	}
}

// Collect implements prometheus.Collector.
func (out *Output) Collect(ch chan<- prometheus.Metric) {
	for _, m := range out.metrics {
		ch <- m
	}
}

// safely returns a panic as an error: it costs one collector, not the scrape.
func safely(f func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic: %v", r)
		}
	}()
	return f()
}

// logFailure logs when a collector starts to fail, and when it works again.
func (s *Scraper) logFailure(name string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err != nil && !s.failing[name]:
		s.log.Warn("collector failed", "collector", name, "err", err)
	case err == nil && s.failing[name]:
		s.log.Info("collector recovered", "collector", name)
	}
	s.failing[name] = err != nil
}
