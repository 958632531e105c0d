// SPDX-License-Identifier: Apache-2.0

package collector

// These metrics describe the etcd_exporter process. They are set by the program rather than by a collector.
var (
	// ProcessMetrics lists the metrics that are served at /metrics regardless of the number of clusters.
	ProcessMetrics metricList

	ReloadSuccessful = ProcessMetrics.gauge(
		"exporter_config_last_reload_successful",
		"Whether the last configuration reload attempt was successful.",
	)
	ReloadTimestamp = ProcessMetrics.gauge(
		"exporter_config_last_reload_success_timestamp_seconds",
		"Timestamp of the last successful configuration reload.",
	)
	ConfigValid = ProcessMetrics.gauge(
		"exporter_cluster_config_valid",
		"Whether the cluster's configuration is valid and its credentials are available. If not, the log and "+
			"the status page show the error.",
		"name",
	)
	ShardInfo = ProcessMetrics.gauge(
		"exporter_shard_info",
		"Shard of this exporter, with a constant value of 1. The shard and shards labels are I and N from "+
			"--shard=I/N, or 0 and 1 without that flag.",
		"shard", "shards",
	)
)
