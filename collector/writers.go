// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
	"github.com/etcdops/etcdops/internal/metric"
	"github.com/etcdops/etcdops/internal/writes"
)

var (
	keyspaceWritesPerSecond = gauge(
		"keyspace_writes_per_second",
		"Writes per second during the last sample, for the 20 most active combinations of writer and "+
			"resource. The writer is the field manager that changed the object, the holder that renewed a lease, "+
			"or the reporter of an event. It is \"(unknown: REASON)\" if it cannot be determined by comparing the "+
			"object with its previous version.",
		"writer", "resource",
	)
	keyspaceWritesTimestamp = gauge(
		"keyspace_writes_timestamp_seconds",
		"Unix time when the last sample of writes finished.",
	)
)

const (
	writersSampleTime = 10 * time.Second
	writersInterval   = 5 * time.Minute
	maxWriters        = 20
)

func writersCollector() Spec {
	return Spec{
		Name: "writers",
		Help: "Write rates by writer. All keys are watched for 10s every 5 minutes, preferably on a follower. " +
			"Requires read permission for all keys if authentication is enabled.",
		Expensive: true,
		Metrics:   []*metric.Definition{keyspaceWritesPerSecond, keyspaceWritesTimestamp},
		New: func(d Deps) Update {
			w := &writeSampler{cluster: d.Cluster}
			w.job = job{jobs: d.Jobs, log: d.Log, run: w.sample, idleTimeout: 2 * writersInterval}
			return w.update
		},
	}
}

// writeSampler periodically measures which clients are writing to a cluster.
type writeSampler struct {
	job
	cluster *etcd.Cluster

	mu        sync.Mutex
	sampledAt time.Time // when the last successful sample finished
	rates     []writes.Rate
	err       error // error of the latest sample
}

func (w *writeSampler) update(_ *etcd.Observation, out *Output) error {
	w.keepRunning()

	w.mu.Lock()
	defer w.mu.Unlock()

	for _, rate := range w.rates {
		writer := keyspace.Label([]byte(rate.Writer))
		resource := keyspace.Label([]byte(rate.Resource))
		out.Add(keyspaceWritesPerSecond, rate.PerSecond, writer, resource)
	}
	if !w.sampledAt.IsZero() {
		out.Add(keyspaceWritesTimestamp, unixSeconds(w.sampledAt))
	}
	return w.err
}

// sample updates the write rates and returns the delay until the next sample.
func (w *writeSampler) sample(ctx context.Context) time.Duration {
	rates, err := w.measureRates(ctx)

	w.mu.Lock()
	defer w.mu.Unlock()

	w.err = err
	if err == nil {
		w.rates = rates[:min(len(rates), maxWriters)]
		w.sampledAt = time.Now()
	}
	return writersInterval - writersSampleTime
}

// measureRates watches all keys for writersSampleTime.
func (w *writeSampler) measureRates(ctx context.Context) ([]writes.Rate, error) {
	watcher, err := writes.Watch(ctx, w.cluster, "", writersSampleTime)
	if err != nil {
		return nil, err
	}
	if err := watcher.Wait(); err != nil {
		return nil, err
	}
	return watcher.Rates(), nil
}
