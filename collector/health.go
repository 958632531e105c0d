// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"errors"
	"fmt"
	"time"

	"github.com/etcdops/etcdops/internal/etcd"
)

var (
	healthMetrics metricList

	endpointHealthy = healthMetrics.endpointGauge(
		"endpoint_healthy",
		"Whether the endpoint responded in time to a read of the probe key, even if permission was denied. The "+
			"check label is linearizable_read (requires a quorum; skipped for learners) or serializable_read (local "+
			"to the member). Absent if the exporter cannot connect or log in, which says nothing about the member.",
		"check",
	)
	endpointCheckDuration = healthMetrics.endpointGauge(
		"endpoint_check_duration_seconds",
		"Duration of the health check read in seconds, whether or not it succeeded. Absent if the endpoint is "+
			"down.",
		"check",
	)
)

func healthCollector() Spec {
	return Spec{
		Name: "health",
		Help: "Health of each endpoint. It is checked with one linearizable and one serializable count-only " +
			"KV.Range request.",
		EnabledByDefault: true,
		Metrics:          healthMetrics,
		New:              func(Deps) UpdateFunc { return updateHealth },
	}
}

func updateHealth(o *etcd.Observation, out *Output) error {
	learners := map[string]bool{} // by URL; built from the member list to include learners that are down
	for _, m := range o.Members {
		learners[m.URL] = m.Learner
	}

	var errs []error
	for _, e := range o.Endpoints {
		add := func(check string, took time.Duration, err error) {
			out.AddCondition(endpointHealthy, e.Serves(err), e.URL, e.MemberLabel(), check)
			if e.Up() {
				out.addEndpoint(endpointCheckDuration, took.Seconds(), e.Endpoint, check)
			}
		}

		isLearner := learners[e.URL] || e.Status.Learner
		if !isLearner {
			add("linearizable_read", e.ReadTook, e.ReadErr)
		}
		add("serializable_read", e.SerializableTook, e.SerializableErr)

		// Unknown health must not go unnoticed. endpoint_failure already shows the reasons that StateUnknown covers.
		if health := e.Serves(e.SerializableErr); health.Status == etcd.Unknown && !e.StateUnknown() {
			errs = append(errs, fmt.Errorf("%s: %s", e.URL, health.Reason))
		}
	}
	return errors.Join(errs...)
}
