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
		"Writes per second during the last sample, for the 20 most active combinations of writer and resource. "+
			"The writer label is a field manager, a lease holder, an event reporter, or \"(unknown: REASON)\".",
		"writer", "resource",
	)
	keyspaceWritesTimestamp = gauge(
		"keyspace_writes_timestamp_seconds",
		"Unix time when the last sample of writes finished.",
	)
)

const (
	writersSampleTime = 10 * time.Second // how long each sample watches the keys
	writersInterval   = 5 * time.Minute  // time from the start of one sample to the start of the next
	maxWriters        = 20               // maximum number of series
)

func writersCollector() Spec {
	return Spec{
		Name: "writers",
		Help: "Write rates by writer. All keys are watched for 10s every 5 minutes, preferably on a follower. " +
			"Requires read permission for all keys if authentication is enabled.",
		Expensive: true,
		Metrics:   []*metric.Definition{keyspaceWritesPerSecond, keyspaceWritesTimestamp},
		New: func(d Deps) UpdateFunc {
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
	err       error // error from the latest sample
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

// measureRates watches all keys for writersSampleTime and returns the observed write rates.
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
