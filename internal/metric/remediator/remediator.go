// SPDX-License-Identifier: Apache-2.0

// Package remediator defines the metrics of etcd_remediator. The definitions are kept apart from the code
// that sets the values so that etcd_exporter and the documentation generator can refer to them without
// linking any code that can modify etcd.
package remediator

import "github.com/etcdops/etcdops/internal/metric"

const prefix = "etcdops_remediation_"

// Metrics exported by etcd_remediator.
var (
	Runs = counter(
		"runs_total",
		"Total number of finished runs, excluding manual dry runs. The outcome label is succeeded, failed, "+
			"refused (by a guard), planned (a dry run), nothing_to_do, interrupted (stopped early), "+
			"awaiting_approval, or expired (can no longer be approved). A run that needs approval is counted "+
			"again with its final outcome. The policy label is empty for manual runs without a policy.",
		"cluster", "policy", "action", "outcome",
	)
	Refused = counter(
		"refused_total",
		"Total number of refused runs, by guard. If several guards refuse a run, the one whose refusal "+
			"lasts longest is reported. Each retry for the same alert is counted separately.",
		"cluster", "policy", "guard",
	)
	Blocked = gauge(
		"blocked",
		"Whether the guard refused the last run for an alert that is still firing. Leaving an alert to the "+
			"leader does not count as being blocked.",
		"cluster", "policy", "guard",
	)
	LastingRefusals = gauge(
		"lasting_refusals",
		"Number of persistent problems that would block the policy if its alert fired, not counting a pause, an "+
			"open circuit breaker, or an unwritable state file. Updated about once a minute, and 0 until the "+
			"first check.",
		"cluster", "policy",
	)
	RecentRecoveries = gauge(
		"recent_recoveries",
		"Number of NOSPACE alarms that this replica has resolved with the policy in the last hour.",
		"cluster", "policy",
	)
	InProgress = gauge(
		"in_progress",
		"Number of runs in progress, excluding those that are waiting to start their first step.",
		"cluster", "action",
	)
	LastRunTimestamp = gauge(
		"last_run_timestamp_seconds",
		"Unix time when the last run with this outcome finished, or 0 if the run history has no such run. The "+
			"history is limited in size and persists across restarts.",
		"cluster", "policy", "outcome",
	)
	Duration = histogram(
		"duration_seconds",
		"Duration of runs in seconds, measured from the start of the first step and including waits between "+
			"steps. Runs that take no step, such as dry runs, are measured from the start of planning.",
		"action",
	)
	ReclaimedBytes = counter(
		"reclaimed_bytes_total",
		"Total number of bytes reclaimed by defragmentation, summed over all members.",
		"cluster",
	)
	PrunedKeys = counter(
		"pruned_keys_total",
		"Total number of keys deleted by pruning Kubernetes events.",
		"cluster",
	)
	BudgetRemaining = gauge(
		"budget_remaining",
		"Number of runs left in the policy's daily budget: max_runs_per_day minus this replica's runs that "+
			"changed the cluster in the last 24 hours. Recoveries from NOSPACE and rescue snapshots do not "+
			"count.",
		"cluster", "policy",
	)
	BreakerOpen = gauge(
		"breaker_open",
		"Whether the circuit breaker is blocking the policy on the cluster, because its last two runs "+
			"reclaimed less than a tenth of the expected space. POST /-/resume resets the breaker.",
		"cluster", "policy",
	)
	AlertFiring = gauge(
		"alert_firing",
		"Whether an alert that triggers the policy is firing for the cluster.",
		"cluster", "policy",
	)
	ClusterConfigValid = gauge(
		"cluster_config_valid",
		"Whether the cluster's configuration is valid and has the credentials and backup stores that its "+
			"policies need. While the value is 0, the last valid settings are used, if there are any.",
		"cluster",
	)
	Paused = gauge(
		"paused",
		"Whether remediation is paused for all clusters.",
	)
	StateWritable = gauge(
		"state_writable",
		"Whether the state file is intact and writable. While the value is 0, only dry runs are allowed.",
	)
	Leader = gauge(
		"leader",
		"Whether this replica is the elected leader for at least one cluster. If leader election is disabled, "+
			"the replica counts as the leader for every cluster that it watches.",
	)
	Mode = gauge(
		"mode",
		"1 for the mode that the --mode flag selects, and 0 for the other modes. The mode label is plan, "+
			"approve, or enforce.",
		"mode",
	)
	QueueLength = gauge(
		"queue_length",
		"Number of runs that are waiting to start their first step.",
	)
	HeartbeatTimestamp = gauge(
		"heartbeat_timestamp_seconds",
		"Unix time when the EtcdRemediationHeartbeat alert was last received, or 0 if it has not been "+
			"received since startup.",
	)
	WebhookRequests = counter(
		"webhook_requests_total",
		"Total number of webhook requests, by HTTP status code. Includes POST requests to unknown paths, but "+
			"not requests that fail TLS or basic authentication.",
		"code",
	)
	WebhookAlerts = counter(
		"webhook_alerts_total",
		"Total number of alerts received, by status (firing or resolved). The matched label is true if a policy "+
			"matches the alert and applies to its cluster, unknown_cluster if a policy matches but the cluster "+
			"is unknown or has no valid configuration, and false otherwise.",
		"status", "matched",
	)
	WebhookTruncatedAlerts = counter(
		"webhook_truncated_alerts_total",
		"Total number of alerts that Alertmanager omitted from notifications because of its max_alerts "+
			"setting.",
	)
)

// All returns every metric, in the order in which the documentation lists them.
func All() []*metric.Definition {
	return []*metric.Definition{
		Runs,
		Refused,
		Blocked,
		LastingRefusals,
		RecentRecoveries,
		InProgress,
		LastRunTimestamp,
		Duration,
		ReclaimedBytes,
		PrunedKeys,
		BudgetRemaining,
		BreakerOpen,
		AlertFiring,
		ClusterConfigValid,
		Paused,
		StateWritable,
		Leader,
		Mode,
		QueueLength,
		HeartbeatTimestamp,
		WebhookRequests,
		WebhookAlerts,
		WebhookTruncatedAlerts,
	}
}

func counter(name, help string, labels ...string) *metric.Definition {
	return metric.Define(metric.Counter, prefix+name, help, labels...)
}

func gauge(name, help string, labels ...string) *metric.Definition {
	return metric.Define(metric.Gauge, prefix+name, help, labels...)
}

func histogram(name, help string, labels ...string) *metric.Definition {
	return metric.Define(metric.Histogram, prefix+name, help, labels...)
}
