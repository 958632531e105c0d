// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"github.com/etcdops/etcdops/internal/etcd"
)

var (
	compactionMetrics metricList

	clusterRevision = compactionMetrics.gauge(
		"cluster_revision",
		"Highest keyspace revision reported by any member of the cluster.",
	)
	clusterCompactRevision = compactionMetrics.gauge(
		"cluster_compact_revision",
		"Revision of the last compaction, or 0 if the keyspace has never been compacted.",
	)
)

func compactionCollector() Spec {
	return Spec{
		Name:             "compaction",
		Help:             "Current and compacted revision. The compacted revision is found by bisection with count-only KV.Range requests.",
		EnabledByDefault: true,
		ObserveOptions:   etcd.WithCompactRevision,
		Metrics:          compactionMetrics,
		New:              func(Deps) UpdateFunc { return updateCompaction },
	}
}

func updateCompaction(o *etcd.Observation, out *Output) error {
	if !o.AnyUp() {
		return nil
	}

	if revision := o.Revision(); revision > 0 {
		out.Add(clusterRevision, float64(revision))
	}
	if o.CompactErr == nil {
		out.Add(clusterCompactRevision, float64(o.CompactRevision))
	}
	return o.CompactErr
}
