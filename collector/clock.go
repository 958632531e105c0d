// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/clockskew"
	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/limit"
)

func clockCollector() Collector {
	return Collector{
		Name: "clock", Default: true,
		Help: "Difference between the clock of each member and of the exporter (Date headers of HTTP answers, sampled in the background).",
		Metrics: []Metric{
			gauge("endpoint_clock_skew_seconds", "Clock of the member minus clock of the exporter; positive if the member is ahead.", "url"),
			gauge("endpoint_clock_skew_error_seconds", "Maximum error of endpoint_clock_skew_seconds.", "url"),
		},
		New: func(d Deps) Update {
			return (&clocks{deps: d, members: map[string]*memberClock{}}).update
		},
	}
}

const (
	// samplePause is the minimum time between two samples once the error is below lowError.
	// Before that, it is samplePauseHigh, but only for maxFastSamples: the error of a slow or
	// distant member stays higher.
	samplePause     = 5 * time.Second
	samplePauseHigh = 500 * time.Millisecond
	lowError        = 50 * time.Millisecond
	maxFastSamples  = 20
	sampleTimeout   = 3 * time.Second
	samplePatience  = time.Second            // how long a sample may hang before another one begins
	readyTimeout    = 200 * time.Millisecond // how long a scrape waits for the first samples
	sampleIdle      = time.Minute            // how long sampling continues after the last scrape
	// maxFailures in a row make an estimate too old to be exported.
	maxFailures = 3
)

// ClockSkew is the clock of a member minus that of the exporter.
type ClockSkew struct{ Skew, MaxError time.Duration }

// clocks estimates the clock of every endpoint.
type clocks struct {
	deps    Deps
	mu      sync.Mutex
	members map[string]*memberClock // by URL
}

// memberClock is what is known about the clock at one endpoint.
type memberClock struct {
	job
	url     string
	cluster *etcd.Cluster
	limit   *limit.Limit
	ready   chan struct{} // closed after two samples

	mu        sync.Mutex
	estimator clockskew.Estimator
	samples   int
	imprecise int   // samples in a row that left the error above lowError
	failures  int   // in a row
	err       error // of the newest sample
}

func (c *clocks) update(o *etcd.Observation, out *Output) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.members
	c.members = map[string]*memberClock{}
	for _, e := range o.Endpoints {
		if !e.Up() { // it may come back with another clock
			continue
		}
		m := known[e.URL]
		if m == nil {
			m = &memberClock{url: e.URL, cluster: c.deps.Cluster, limit: c.deps.Limits.ClockSamples, ready: make(chan struct{})}
			m.job = job{jobs: c.deps.Jobs, log: c.deps.Log, run: m.sample, idle: sampleIdle}
		}
		m.want()
		c.members[e.URL] = m
	}
	var errs []error
	start := time.Now()
	for url, m := range c.members {
		select {
		case <-m.ready:
		case <-time.After(time.Until(start.Add(readyTimeout))):
		}
		if err := m.export(out); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", url, err))
		}
	}
	return errors.Join(errs...)
}

// sample reads the clock once. It returns the time until the next sample, which is taken when
// it reduces the error most.
func (m *memberClock) sample(ctx context.Context) time.Duration {
	client := m.cluster.Client(m.url)
	if client == nil { // it was removed meanwhile
		return samplePause
	}

	turn, err := m.limit.Wait(ctx, samplePatience)
	if err != nil {
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	at, err := client.ServerTime(ctx)
	turn.End()

	m.mu.Lock()
	defer m.mu.Unlock()
	if err == nil {
		err = m.estimator.Add(at.Sent, at.Received, at.Date)
	}
	if m.samples++; m.samples == 2 {
		defer close(m.ready)
	}
	if m.err = err; err != nil {
		m.failures++
		return samplePause
	}
	m.failures = 0
	if m.samples == 1 {
		// A second sample a little later makes up for the duration of the first one, so that
		// the error starts at half a second and not above.
		return max(2*at.Received.Sub(at.Sent), 5*time.Millisecond)
	}

	now := time.Now()
	m.imprecise++
	if _, width, _ := m.estimator.Estimate(now); width <= lowError {
		m.imprecise = 0
	}

	pause := samplePause
	if m.imprecise > 0 && m.imprecise <= maxFastSamples {
		pause = samplePauseHigh
	}
	return time.Until(m.estimator.Next(now.Add(pause)))
}

func (m *memberClock) export(out *Output) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	skew, width, ok := m.estimator.Estimate(time.Now())
	if m.failures >= maxFailures || m.err != nil && !ok {
		return fmt.Errorf("read clock: %w", m.err)
	}
	if ok {
		out.Clocks[m.url] = ClockSkew{skew, width}
		out.Add("endpoint_clock_skew_seconds", skew.Seconds(), m.url)
		out.Add("endpoint_clock_skew_error_seconds", width.Seconds(), m.url)
	}
	return nil
}
