// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"context"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/keyspace"
	"github.com/etcdops/etcdops/internal/top"
)

const (
	writersSample   = 10 * time.Second
	writersInterval = 5 * time.Minute
	maxWriters      = 20
)

func writersCollector() Collector {
	return Collector{
		Name: "writers", Expensive: true,
		Help: "Who writes to etcd (Watch of all keys on a follower, for 10 s every 5 minutes; with authentication enabled the user needs read permission for all keys).",
		Metrics: []Metric{
			gauge("keyspace_writes_per_second", "Writes during the last sample, for the 20 largest pairs of writer and resource. writer: the field manager that changed the object, the holder that renewed a lease, the reporter of an event, or (unknown: REASON) if comparing the object with its previous version does not decide.", "writer", "resource"),
			gauge("keyspace_writes_timestamp_seconds", "Unix time at which the last sample ended."),
		},
		New: func(d Deps) Update {
			w := &writers{cluster: d.Cluster}
			w.job = job{jobs: d.Jobs, log: d.Log, run: w.sample, idle: 2 * writersInterval}
			return w.update
		},
	}
}

// writers samples who writes to a cluster.
type writers struct {
	job
	cluster *etcd.Cluster

	mu    sync.Mutex
	ended time.Time
	rates []top.WriterRate
	err   error
}

func (w *writers) update(_ *etcd.Observation, out *Output) error {
	w.want()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, c := range w.rates {
		out.Add("keyspace_writes_per_second", c.PerSecond, keyspace.Label([]byte(c.Writer)), keyspace.Label([]byte(c.Resource)))
	}
	if !w.ended.IsZero() {
		out.Add("keyspace_writes_timestamp_seconds", seconds(w.ended))
	}
	return w.err
}

func (w *writers) sample(ctx context.Context) time.Duration {
	rates, err := top.Writers(ctx, w.cluster, writersSample)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err = err; err == nil {
		w.ended = time.Now()
		w.rates = rates[:min(len(rates), maxWriters)]
	}
	return writersInterval - writersSample
}
