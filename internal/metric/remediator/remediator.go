// SPDX-License-Identifier: Apache-2.0

// Package remediator defines the metrics of etcd_remediator. The definitions are kept apart from the code
// that sets the values so that etcd_exporter and the documentation generator can refer to them without
// linking any code that can modify etcd.
package remediator

import "github.com/etcdops/etcdops/internal/metric"

const prefix = "etcdops_remediation_"

// Metrics exported by etcd_remediator serve. The action label is rescue, recover_space, prune_events, compact,
// or defrag. Manual runs are not counted.
var (
	Runs = counter(
		"runs_total",
		"Total number of finished runs. The outcome label is succeeded, failed, refused (by a safety check), "+
			"planned (a dry run), or nothing_to_do. Each retry is counted.",
		"cluster", "action", "outcome",
	)
	Blocked = gauge(
		"blocked",
		"1 while an action is due but has to wait or was last refused, and absent otherwise. The check label names "+
			"the cause. The checks unreachable and config mean that the remediator cannot tell whether the action is due.",
		"cluster", "action", "check",
	)
	InProgress = gauge(
		"in_progress",
		"Whether the action is running.",
		"cluster", "action",
	)
	LastSuccessTimestamp = gauge(
		"last_success_timestamp_seconds",
		"Unix time when this replica last finished a run with the outcome succeeded, or 0 if it never has. "+
			"The value persists across restarts.",
		"cluster", "action",
	)
	ReclaimedBytes = counter(
		"reclaimed_bytes_total",
		"Total number of bytes reclaimed by defragmentation, summed over all members.",
		"cluster",
	)
	PrunedKeys = counter(
		"pruned_keys_total",
		"Total number of Kubernetes events deleted.",
		"cluster",
	)
	Paused = gauge(
		"paused",
		"Whether this replica is paused for the cluster.",
		"cluster",
	)
	Leader = gauge(
		"leader",
		"Whether this replica is the cluster's elected replica. A replica that only does dry runs is never elected.",
		"cluster",
	)
	DryRun = gauge(
		"dry_run",
		"Whether the action is only planned, because of --mode=plan or its dry_run setting.",
		"cluster", "action",
	)
	WebhookRequests = counter(
		"webhook_requests_total",
		"Total number of webhook requests, by HTTP status code. Requests that fail TLS or basic authentication "+
			"are not counted.",
		"code",
	)
)

// All returns every metric, in the order in which the documentation lists them.
func All() []*metric.Definition {
	return []*metric.Definition{
		Runs,
		Blocked,
		InProgress,
		LastSuccessTimestamp,
		ReclaimedBytes,
		PrunedKeys,
		Paused,
		Leader,
		DryRun,
		WebhookRequests,
	}
}

func counter(name, help string, labels ...string) *metric.Definition {
	return metric.Define(metric.Counter, prefix+name, help, labels...)
}

func gauge(name, help string, labels ...string) *metric.Definition {
	return metric.Define(metric.Gauge, prefix+name, help, labels...)
}
