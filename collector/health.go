// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"errors"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
	"github.com/etcdops/etcdops/internal/metric"
)

var (
	endpointHealthy = gauge(
		"endpoint_healthy",
		"Whether the endpoint responded in time to a read of the probe key, even if permission was denied. The "+
			"check label is linearizable_read (requires a quorum; skipped for learners) or serializable_read (local "+
			"to the member).",
		"url", "check",
	)
	endpointCheckDuration = gauge(
		"endpoint_check_duration_seconds",
		"Duration of the health check read in seconds, whether or not it succeeded. Absent if the endpoint is "+
			"down.",
		"url", "check",
	)
)

func healthCollector() Spec {
	return Spec{
		Name: "health",
		Help: "Health of each endpoint. It is checked with one linearizable and one serializable count-only " +
			"KV.Range request.",
		EnabledByDefault: true,
		Metrics:          []*metric.Definition{endpointHealthy, endpointCheckDuration},
		New:              func(Deps) UpdateFunc { return new(healthTracker).update },
	}
}

// SlowReadThreshold is the linearizable read latency above which the EtcdRequestsSlow alert fires by default.
const SlowReadThreshold = 250 * time.Millisecond

// SlowReads counts consecutive linearizable reads that succeeded but took longer than SlowReadThreshold.
type SlowReads struct {
	Since time.Time
	Count int
}

// healthTracker counts slow reads across scrapes so that the status page can ignore a single outlier.
type healthTracker struct {
	mu   sync.Mutex
	slow map[string]SlowReads // by endpoint; replaced on every scrape because earlier Results share the map
}

// recordSlowReads records the slow reads in o and returns the endpoints whose latest read was slow.
func (h *healthTracker) recordSlowReads(o *etcd.Observation) map[string]SlowReads {
	h.mu.Lock()
	defer h.mu.Unlock()

	previous := h.slow
	h.slow = map[string]SlowReads{}
	for _, e := range o.Endpoints {
		succeeded := e.Up() && e.ReadErr == nil
		if !succeeded || e.ReadTook <= SlowReadThreshold {
			continue
		}

		reads, known := previous[e.URL]
		if !known {
			reads.Since = o.At
		}
		reads.Count++
		h.slow[e.URL] = reads
	}
	return h.slow
}

func (h *healthTracker) update(o *etcd.Observation, out *Output) error {
	out.SlowReads = h.recordSlowReads(o)

	learners := map[string]bool{} // by URL; built from the member list to include learners that are down
	for _, m := range o.Members {
		learners[m.URL] = m.Learner
	}

	for _, e := range o.Endpoints {
		add := func(check string, took time.Duration, err error) {
			out.AddBool(endpointHealthy, e.Up() && err == nil, e.URL, check)
			if e.Up() {
				out.Add(endpointCheckDuration, took.Seconds(), e.URL, check)
			}
		}

		isLearner := learners[e.URL] || errors.Is(e.ReadErr, etcd.ErrLearner)
		if !isLearner {
			add("linearizable_read", e.ReadTook, e.ReadErr)
		}
		add("serializable_read", e.SerializableTook, e.SerializableErr)
	}
	return nil
}
