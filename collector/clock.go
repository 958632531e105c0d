// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/clockskew"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/limit"
)

var (
	clockMetrics metricList

	endpointClockSkew = clockMetrics.endpointGauge(
		"endpoint_clock_skew_seconds",
		"Estimated difference between the member's clock and the exporter's clock, in seconds. It is positive "+
			"if the member is ahead. Absent if the client port serves only gRPC and metrics_urls has no entry for it.",
	)
	endpointClockSkewError = clockMetrics.endpointGauge(
		"endpoint_clock_skew_error_seconds",
		"Maximum error of the clock skew estimate, in seconds.",
	)
)

func clockCollector() Spec {
	return Spec{
		Name: "clock",
		Help: "Clock skew between each member and the exporter. It is estimated in the background from the Date " +
			"headers of HTTP responses.",
		EnabledByDefault: true,
		Metrics:          clockMetrics,
		New: func(d Deps) UpdateFunc {
			c := &clockTracker{deps: d, members: map[string]*Clock{}}
			return c.update
		},
	}
}

const (
	// clockTargetError is the largest error that an estimate can have and still be considered precise.
	clockTargetError = 50 * time.Millisecond
	// clockInterval is the minimum time between samples once the estimate is precise.
	clockInterval = 5 * time.Second
	// clockFastInterval replaces clockInterval until the estimate is precise.
	clockFastInterval = 500 * time.Millisecond
	// clockMaxFastSamples caps the number of consecutive samples at clockFastInterval. Without a cap, a slow
	// or distant member that never reaches clockTargetError would be sampled at that rate forever.
	clockMaxFastSamples = 20
	// clockInitialSamples is the number of samples needed for a useful first estimate.
	clockInitialSamples = 2
	// clockMaxFailures is the number of consecutive failures after which an estimate is too old to export.
	clockMaxFailures = 3

	clockRequestTimeout = 3 * time.Second
	clockSlotTimeout    = time.Second            // how long a hung request can block other members' samples
	clockReadyTimeout   = 200 * time.Millisecond // how long a scrape waits for the first samples
	clockIdleTimeout    = time.Minute            // how long sampling continues after the last scrape
)

// MaxClockSkew is the largest difference between two clocks that is not a problem.
const MaxClockSkew = time.Second

// ClockSkew is the member's clock minus the exporter's clock. The true value is within MaxError of Skew.
type ClockSkew struct {
	Skew     time.Duration
	MaxError time.Duration
}

// ErrPending means that a background job has no result yet.
var ErrPending = errors.New("not finished yet")

// clockTracker estimates the clock skew of every endpoint in a cluster.
type clockTracker struct {
	deps Deps

	mu      sync.Mutex
	members map[string]*Clock // by URL
}

// Clock samples one endpoint's clock in the background.
type Clock struct {
	job
	url     string
	cluster *etcd.Cluster
	limit   *limit.Limiter
	ready   chan struct{} // closed after clockInitialSamples samples

	mu                  sync.Mutex
	estimator           clockskew.Estimator
	samples             int
	impreciseSamples    int // consecutive samples that left the error above clockTargetError
	consecutiveFailures int
	err                 error // error from the latest sample
}

func newClock(url string, d Deps) *Clock {
	m := &Clock{url: url, cluster: d.Cluster, limit: d.Limits.ClockSamples, ready: make(chan struct{})}
	m.job = job{jobs: d.Jobs, log: d.Log, run: m.sample, idleTimeout: clockIdleTimeout}
	return m
}

func (c *clockTracker) update(o *etcd.Observation, out *Output) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	previous := c.members
	c.members = map[string]*Clock{}
	for _, e := range o.Endpoints {
		if !e.Up() {
			continue // drop the estimate because the member may come back with a different clock
		}

		m := previous[e.URL]
		if m == nil {
			m = newClock(e.URL, c.deps)
		}
		m.keepRunning()
		c.members[e.URL] = m
	}

	out.Clocks = c.members

	// Wait briefly for new endpoints so that even their first scrape can include an estimate.
	var errs []error
	var distances []time.Duration // how far each clock is at least from the exporter's
	deadline := time.Now().Add(clockReadyTimeout)
	for _, e := range o.Endpoints {
		m := c.members[e.URL]
		if m == nil {
			continue
		}

		select {
		case <-m.ready:
		case <-time.After(time.Until(deadline)):
		}

		switch estimate, err := m.Estimate(); {
		case err == nil:
			out.addEndpoint(endpointClockSkew, estimate.Skew.Seconds(), e.Endpoint)
			out.addEndpoint(endpointClockSkewError, estimate.MaxError.Seconds(), e.Endpoint)
			distances = append(distances, estimate.Skew.Abs()-estimate.MaxError)
		case !errors.Is(err, ErrPending) && !errors.Is(err, etcd.ErrNoHTTP):
			errs = append(errs, fmt.Errorf("%s: %w", e.URL, err))
		}
	}

	if len(distances) > 0 && slices.Min(distances) > MaxClockSkew {
		out.Add(exporterProblem, 1, "clock", "", "", "")
	}
	return errors.Join(errs...)
}

// sample reads the member's clock once and returns the delay until the next sample.
func (m *Clock) sample(ctx context.Context) time.Duration {
	client := m.cluster.Client(m.url)
	if client == nil { // the endpoint has been removed
		return clockInterval
	}

	slot, err := m.limit.Wait(ctx, clockSlotTimeout)
	if err != nil { // the job is being stopped
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, clockRequestTimeout)
	defer cancel()
	reading, err := client.ServerTime(ctx)
	slot.Release()

	m.mu.Lock()
	defer m.mu.Unlock()

	if err == nil {
		err = m.estimator.Add(reading.Sent, reading.Received, reading.Date)
	}
	m.err = err
	m.samples++
	if m.samples == clockInitialSamples {
		defer close(m.ready)
	}

	if err != nil {
		m.consecutiveFailures++
		return clockInterval
	}
	m.consecutiveFailures = 0

	if m.samples < clockInitialSamples {
		// The Date header has a resolution of one second, and the round-trip time adds to that error. A
		// second sample shortly after the first reduces the initial error to half a second or less.
		roundTrip := reading.Received.Sub(reading.Sent)
		return max(2*roundTrip, 5*time.Millisecond)
	}
	return m.nextDelay()
}

// nextDelay returns the delay until the next sample, which is timed to reduce the error as much as possible.
// nextDelay also updates impreciseSamples. The caller must hold m.mu.
func (m *Clock) nextDelay() time.Duration {
	now := time.Now()
	if _, maxError, _ := m.estimator.Estimate(now); maxError <= clockTargetError {
		m.impreciseSamples = 0
	} else {
		m.impreciseSamples++
	}

	interval := clockInterval
	isConverging := m.impreciseSamples > 0 && m.impreciseSamples <= clockMaxFastSamples
	if isConverging {
		interval = clockFastInterval
	}
	return time.Until(m.estimator.NextSampleTime(now.Add(interval)))
}

// Estimate returns the current estimate. The error is ErrPending before the first sample, and etcd.ErrNoHTTP
// if the member's flags hide its clock. Any other error means that failed samples have left no usable estimate.
func (m *Clock) Estimate() (ClockSkew, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	skew, maxError, ok := m.estimator.Estimate(time.Now())
	failedWithoutEstimate := m.err != nil && !ok

	switch {
	case failedWithoutEstimate || m.consecutiveFailures >= clockMaxFailures:
		return ClockSkew{}, fmt.Errorf("read clock: %w", m.err)
	case !ok:
		return ClockSkew{}, ErrPending
	default:
		return ClockSkew{Skew: skew, MaxError: maxError}, nil
	}
}
