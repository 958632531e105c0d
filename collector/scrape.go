// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	dto "github.com/prometheus/client_model/go"
	"golang.org/x/sync/semaphore"
	"golang.org/x/sync/singleflight"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/limit"
	"github.com/etcdops/etcdops/internal/metric"
)

// Metrics about the exporter itself.
var (
	// ExporterMetrics lists the metrics that are added to every scrape of a cluster.
	ExporterMetrics metricList

	collectorSuccess = ExporterMetrics.gauge(
		"exporter_collector_success",
		"Whether the collector succeeded. An endpoint that is down is not a failure. "+
			"A value of 0 for collector=\"etcd\" means that the cluster was not "+
			"scraped because the exporter is overloaded or still connecting.",
		"collector",
	)
	collectorDuration = ExporterMetrics.gauge(
		"exporter_collector_duration_seconds",
		"Time the collector took during this scrape, in seconds. The etcd requests that all collectors share "+
			"are reported as the \"etcd\" collector.",
		"collector",
	)
	rpcErrors = ExporterMetrics.add(
		metric.Counter,
		"exporter_rpc_errors_total",
		"Total number of failed requests to the cluster's endpoints, by gRPC method and status code. Expected "+
			"errors, such as reading a compacted revision, are not counted.",
		"method", "code",
	)
)

const (
	// maxScrapes limits concurrent scrapes of a cluster so that monitoring cannot overload etcd. Identical
	// scrapes count as a single scrape.
	maxScrapes = 10
	// connectSlotTimeout is how long one cluster's first scrape can hold up another cluster's first scrape.
	connectSlotTimeout = time.Second
	// maxResponseReserve is the maximum time that a scrape reserves for writing its response.
	maxResponseReserve = 500 * time.Millisecond
	// requestsCollector is the collector label for the etcd requests that all collectors share.
	requestsCollector = "etcd"
)

var errStarved = errors.New("requests timed out while the exporter was waiting for a CPU, " +
	"so the state of the cluster is unknown: give the exporter more CPU or use --shard")

// Scraper collects one cluster's metrics. It is safe for concurrent use.
type Scraper struct {
	cluster       *etcd.Cluster
	enabled       []enabledCollector
	log           *slog.Logger
	localEndpoint string // see Deps.LocalEndpoint

	slots    *semaphore.Weighted
	inFlight singleflight.Group
	onResult func(Result) // see Deps.OnResult

	connecting *limit.Limiter
	started    chan struct{} // closed when the scraper may connect; nil if there is no limit

	mu         sync.Mutex
	failing    map[string]bool // by collector name
	lastActive activeExporter
}

type enabledCollector struct {
	Spec
	update  UpdateFunc
	standby *standbyCollector // replaces update if only one exporter per cluster runs the collector
}

// NewScraper returns a Scraper that runs the named collectors. Unknown names are ignored.
func NewScraper(names []string, deps Deps) *Scraper {
	s := &Scraper{
		cluster:       deps.Cluster,
		log:           deps.Log,
		onResult:      deps.OnResult,
		localEndpoint: deps.LocalEndpoint,
		slots:         semaphore.NewWeighted(maxScrapes),
		connecting:    deps.Limits.Connecting,
		failing:       map[string]bool{},
	}
	if s.connecting != nil {
		s.started = make(chan struct{})
	}

	for _, spec := range All() {
		if !slices.Contains(names, spec.Name) {
			continue
		}

		enabled := enabledCollector{Spec: spec, update: spec.New(deps)}
		if enabled.update == nil {
			continue
		}
		if spec.Expensive && s.localEndpoint != "" {
			enabled.standby = &standbyCollector{spec: spec, deps: deps}
		}
		s.enabled = append(s.enabled, enabled)
	}
	return s
}

// Names returns the names of the enabled collectors.
func (s *Scraper) Names() []string {
	var names []string
	for _, c := range s.enabled {
		names = append(names, c.Name)
	}
	return names
}

// Start runs the first scrape, which opens the connections and starts the background jobs.
//
// If Limits.Connecting is set, Start first waits for a slot. Other scrapes send no requests until that
// wait is over, so Start must then be called exactly once.
func (s *Scraper) Start(ctx context.Context, timeout time.Duration) {
	slot, err := s.connecting.Wait(ctx, connectSlotTimeout)
	if err != nil {
		return
	}
	defer slot.Release()

	if s.started != nil {
		close(s.started)
	}
	_, _ = s.sharedScrape(ctx, nil, timeout) // the result goes to onResult
}

// awaitStart waits until the scraper may connect. It returns false if the timeout expires first.
func (s *Scraper) awaitStart(timeout time.Duration) bool {
	if s.started == nil {
		return true
	}

	select {
	case <-s.started:
		return true
	case <-time.After(timeout):
		return false
	}
}

// Scrape observes the cluster and returns its metrics within the timeout. It runs the collectors named in
// only, or all enabled collectors if only is empty.
//
// Problems with etcd are reported as metrics. Scrape returns an error if ctx is canceled or if the timeout
// expires while Scrape is waiting for other scrapes to finish.
func (s *Scraper) Scrape(ctx context.Context, only []string, timeout time.Duration) ([]*dto.MetricFamily, error) {
	result, err := s.sharedScrape(ctx, only, timeout)
	if err != nil || result == nil {
		return nil, err
	}
	return result.Gather()
}

// sharedScrape lets identical concurrent scrapes share one observation. The observation continues
// even if the client that started it disconnects.
func (s *Scraper) sharedScrape(ctx context.Context, only []string, timeout time.Duration) (samples, error) {
	if len(s.enabled) == 0 {
		// Send no requests. The endpoint may be a metrics-only port, which would be reported as down.
		return nil, nil
	}

	// Normalize the names so that their order and any duplicates do not affect the singleflight key.
	only = slices.Compact(slices.Sorted(slices.Values(only)))
	key := fmt.Sprint(only, timeout)
	shared := s.inFlight.DoChan(key, func() (any, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
		defer cancel()

		if err := s.slots.Acquire(ctx, 1); err != nil {
			return nil, fmt.Errorf("%d other scrapes are running", maxScrapes)
		}
		defer s.slots.Release(1)

		return s.scrape(ctx, only), nil
	})

	select {
	case r := <-shared:
		result, _ := r.Val.(samples)
		return result, r.Err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// scrape observes the cluster and runs the collectors. ctx must have a deadline.
func (s *Scraper) scrape(ctx context.Context, only []string) samples {
	var needs etcd.ObserveOption
	for _, c := range s.enabled {
		if isSelected(c.Name, only) {
			needs |= c.ObserveOptions
		}
	}

	// Wait no longer than a quarter of the timeout, leaving enough time to connect and send the requests.
	deadline, _ := ctx.Deadline()
	if !s.awaitStart(time.Until(deadline) / 4) {
		return failedScrapeSamples()
	}

	// Make the etcd requests time out early, reserving a fifth of the remaining time (at most
	// maxResponseReserve) for writing the response.
	remaining := time.Until(deadline)
	reserve := min(remaining/5, maxResponseReserve)
	requestCtx, cancel := context.WithTimeout(ctx, remaining-reserve)
	defer cancel()
	o := s.cluster.Observe(requestCtx, needs)

	if o.CPUStarved {
		s.logStateChange(requestsCollector, errStarved)
		return failedScrapeSamples()
	}
	s.logStateChange(requestsCollector, nil)

	out := s.runCollectors(o, only)
	if isUnfiltered := len(only) == 0; isUnfiltered && s.onResult != nil {
		s.onResult(out.Result)
	}
	return out.samples
}

func isSelected(name string, only []string) bool {
	return len(only) == 0 || slices.Contains(only, name)
}

// failedScrapeSamples returns the result of a scrape that could not observe the cluster.
func failedScrapeSamples() samples {
	return samples{collectorSuccess.Sample(0, requestsCollector), exporterProblem.Sample(1, "busy", "", "", "")}
}

// Collect runs all enabled collectors on an existing observation, which starts their background jobs.
func (s *Scraper) Collect(o *etcd.Observation) Result { return s.runCollectors(o, nil).Result }

func (s *Scraper) runCollectors(o *etcd.Observation, only []string) *Output {
	out := newOutput(o)
	var active activeExporter
	if s.localEndpoint != "" {
		active = selectActiveExporter(o, s.localEndpoint)
		s.logActiveExporter(active)
	}

	for _, c := range s.enabled {
		if c.standby != nil && !active.isSelf {
			c.standby.deactivate()
			continue
		}
		if isSelected(c.Name, only) {
			s.runCollector(c, o, out)
		}
	}

	addProblems(out)
	out.Add(collectorDuration, o.Took.Seconds(), requestsCollector)
	for call, count := range o.RPCErrors {
		out.Add(rpcErrors, float64(count), call.Method, call.Code)
	}

	// A filtered scrape reports success only for the collectors that it selected.
	if isUnfiltered := len(only) == 0; isUnfiltered {
		out.AddBool(collectorSuccess, true, requestsCollector)
	}
	return out
}

// runCollector runs one collector and records its duration and success.
func (s *Scraper) runCollector(c enabledCollector, o *etcd.Observation, out *Output) {
	update := c.update
	if c.standby != nil {
		update = c.standby.activate()
	}

	start := time.Now()
	err := recoverPanic(func() error { return update(o, out) })
	s.logStateChange(c.Name, err)

	// Without a quorum, collectors fail through no fault of the exporter.
	if err != nil && o.HasQuorum().Status != etcd.False && len(o.Survivors()) == 0 {
		out.Add(exporterProblem, 1, "collector", "", "", c.Name)
	}
	out.AddBool(collectorSuccess, err == nil, c.Name)
	out.Add(collectorDuration, time.Since(start).Seconds(), c.Name)
}

// recoverPanic calls f and converts a panic to an error so that one collector's panic does not fail the
// whole scrape.
func recoverPanic(f func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic: %v", r)
		}
	}()
	return f()
}

// logActiveExporter logs a message when the active exporter changes.
func (s *Scraper) logActiveExporter(active activeExporter) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if active != s.lastActive && active.member != "" {
		s.log.Info("selected the member whose exporter counts the keys", "member", active.member, "is_this_exporter", active.isSelf)
	}
	s.lastActive = active
}

// logStateChange logs a message when a collector starts failing and when it recovers.
func (s *Scraper) logStateChange(name string, err error) {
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
