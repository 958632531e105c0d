// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"errors"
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
	"github.com/etcdops/etcdops/internal/limit"
)

// maxScrapes is how many different scrapes of a cluster may run at the same time: etcd must not
// suffer from its monitoring.
const maxScrapes = 10

// connectPatience is how long a first scrape may take before that of another cluster begins.
const connectPatience = time.Second

// requestsCollector is the name of the requests to etcd in the metrics about collectors.
const requestsCollector = "etcd"

var errStarved = errors.New("requests timed out while the exporter was waiting for a CPU, so the state of the cluster is unknown: give it more CPU, or use --shard")

// Scraper collects the metrics of one cluster.
type Scraper struct {
	cluster *etcd.Cluster
	enabled []enabledCollector
	descs   map[string]desc
	log     *slog.Logger
	slots   *semaphore.Weighted
	running singleflight.Group
	last    atomic.Pointer[Results]

	ownMember  string // see Deps
	connecting *limit.Limit
	started    chan struct{} // closed when the cluster may connect; nil without a limit

	mu      sync.Mutex
	failing map[string]bool // collectors
	duty    Duty            // as logged
}

type enabledCollector struct {
	Collector
	update  Update
	standby *standby // if not nil, it has the function to use instead of update
}

// NewScraper prepares the named collectors.
func NewScraper(names []string, deps Deps) *Scraper {
	s := &Scraper{cluster: deps.Cluster, log: deps.Log, slots: semaphore.NewWeighted(maxScrapes), descs: map[string]desc{}, failing: map[string]bool{}}
	s.ownMember = deps.OwnMember
	if deps.Limits.Connecting != nil {
		s.connecting = deps.Limits.Connecting
		s.started = make(chan struct{})
	}

	s.describe(ExporterMetrics())
	for _, c := range All() {
		if !slices.Contains(names, c.Name) {
			continue
		}

		enabled := enabledCollector{Collector: c, update: c.New(deps)}
		if enabled.update == nil {
			continue
		}
		if c.Expensive && s.ownMember != "" {
			enabled.standby = &standby{collector: c, deps: deps}
		}
		s.enabled = append(s.enabled, enabled)
		s.describe(c.Metrics)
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

// Start waits for a turn of Limits.Connecting, and scrapes for the first time. That opens the
// connections, starts the key counts and fills the status page. With that limit, it must be called
// once, and scrapes send no request before the turn has come.
func (s *Scraper) Start(ctx context.Context, timeout time.Duration) {
	turn, err := s.connecting.Wait(ctx, connectPatience)
	if err != nil {
		return
	}
	defer turn.End()

	if s.started != nil {
		close(s.started)
	}
	_, _ = s.Scrape(ctx, nil, timeout)
}

// awaitStart reports whether the cluster may connect within d.
func (s *Scraper) awaitStart(d time.Duration) bool {
	if s.started == nil {
		return true
	}

	select {
	case <-s.started:
		return true
	case <-time.After(d):
		return false
	}
}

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

	deadline, _ := ctx.Deadline()
	if !s.awaitStart(time.Until(deadline) / 4) {
		return s.unmeasured()
	}

	// Requests end a little before the scrape does, so that there is time left to answer it.
	left := time.Until(deadline)
	requests, cancel := context.WithTimeout(ctx, left-min(left/5, 500*time.Millisecond))
	defer cancel()
	o := s.cluster.Observe(requests, needs)

	if o.Starved {
		s.logFailure(requestsCollector, errStarved)
		return s.unmeasured()
	}
	s.logFailure(requestsCollector, nil)
	return s.Collect(o, only)
}

// unmeasured returns the metrics of a scrape that has learned nothing about the cluster.
func (s *Scraper) unmeasured() ([]*dto.MetricFamily, error) {
	out := &Output{descs: s.descs, seen: map[string]bool{}}
	out.AddBool("exporter_collector_success", false, requestsCollector)
	return out.gather()
}

// Collect turns an observation into metrics. only selects collectors; empty means all.
func (s *Scraper) Collect(o *etcd.Observation, only []string) ([]*dto.MetricFamily, error) {
	out := &Output{
		Results: Results{Observation: o, Clocks: map[string]ClockSkew{}, Disks: map[string][]Disk{}, Failing: map[string]error{}},
		descs:   s.descs, seen: map[string]bool{},
	}
	if s.ownMember != "" {
		out.Duty = new(dutyOf(o, s.ownMember))
		s.logDuty(*out.Duty)
	}

	for _, c := range s.enabled {
		if c.standby != nil && !out.Duty.IsOurs {
			c.standby.deactivate()
			continue
		}
		if len(only) > 0 && !slices.Contains(only, c.Name) {
			continue
		}
		if c.standby != nil {
			c.update = c.standby.activate()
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
	out.Add("exporter_collector_duration_seconds", o.Took.Seconds(), requestsCollector)
	for call, count := range o.RPCErrors {
		out.Add("exporter_rpc_errors_total", float64(count), call.Method, call.Code)
	}
	if len(only) == 0 {
		out.AddBool("exporter_collector_success", true, requestsCollector)
		s.last.Store(new(out.Results)) // a pointer into out would keep all of its metrics
	}
	return out.gather()
}

func (out *Output) gather() ([]*dto.MetricFamily, error) {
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

// logDuty logs when another exporter gets the duty.
func (s *Scraper) logDuty(duty Duty) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if duty != s.duty && duty.Member != "" {
		s.log.Info("the exporter of one member counts the keys", "member", duty.Member, "is_this_exporter", duty.IsOurs)
	}
	s.duty = duty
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
