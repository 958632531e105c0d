// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"errors"
	"sync"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

func healthCollector() Collector {
	return Collector{
		Name: "health", Default: true,
		Help: "A linearizable and a serializable read through each endpoint (KV.Range, count only).",
		Metrics: []Metric{
			gauge("endpoint_healthy", "Whether the endpoint answered a read of the probe key in time. check: linearizable_read (through the leader and a quorum; not for learners), serializable_read (by the member alone). If the user may not read the key, that is healthy.", "url", "check"),
			gauge("endpoint_check_duration_seconds", "Duration of that read, successful or not. Missing if the endpoint is down.", "url", "check"),
		},
		New: func(Deps) Update { return new(health).update },
	}
}

// SlowRead is the default threshold of EtcdRequestsSlow for a linearizable read.
const SlowRead = 250 * time.Millisecond

// SlowReads are consecutive linearizable reads that succeeded, but took longer than SlowRead.
type SlowReads struct {
	Since time.Time
	Count int
}

// health remembers slow reads for the status page, because a single one proves nothing.
type health struct {
	mu   sync.Mutex
	slow map[string]SlowReads // by endpoint; replaced, never changed
}

func (h *health) slowReads(o *etcd.Observation) map[string]SlowReads {
	h.mu.Lock()
	defer h.mu.Unlock()

	previous := h.slow
	h.slow = map[string]SlowReads{}
	for _, e := range o.Endpoints {
		succeeded := e.Up() && e.ReadErr == nil
		if !succeeded || e.ReadTook <= SlowRead {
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

func (h *health) update(o *etcd.Observation, out *Output) error {
	out.SlowReads = h.slowReads(o)

	learners := map[string]bool{} // also those that are down
	for _, m := range o.Members {
		learners[m.URL] = m.Learner
	}
	for _, e := range o.Endpoints {
		add := func(check string, took time.Duration, err error) {
			out.AddBool("endpoint_healthy", e.Up() && err == nil, e.URL, check)
			if e.Up() {
				out.Add("endpoint_check_duration_seconds", took.Seconds(), e.URL, check)
			}
		}
		if !learners[e.URL] && !errors.Is(e.ReadErr, etcd.ErrLearner) {
			add("linearizable_read", e.ReadTook, e.ReadErr)
		}
		add("serializable_read", e.SerializableTook, e.SerializableErr)
	}
	return nil
}
