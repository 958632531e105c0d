// SPDX-License-Identifier: Apache-2.0

// Package metrics lists the remediator's metrics, for its registry and for docs/metrics.md.
// It imports nothing, so that generating the documentation links nothing that changes etcd.
package metrics

// Kind is a metric's type, as Prometheus calls it.
type Kind string

// The kinds.
const (
	Counter   Kind = "counter"
	Gauge     Kind = "gauge"
	Histogram Kind = "histogram"
)

// Metric is one row.
type Metric struct {
	Name   string // without the prefix etcdops_remediation_
	Help   string
	Kind   Kind
	Labels []string
}

// FullName is the name as it is scraped.
func (m Metric) FullName() string { return "etcdops_remediation_" + m.Name }

// Metrics are all of them, in the order of their documentation.
func Metrics() []Metric {
	return []Metric{
		{"runs_total", "Finished runs. outcome: succeeded, failed, refused (by a guard), planned (dry run), nothing_to_do, interrupted (the program stopped), awaiting_approval, expired (not approved in time). policy is empty for a manual run without one.", Counter, []string{"cluster", "policy", "action", "outcome"}},
		{"refused_total", "Refused runs by the first guard that refused. Pending alerts are retried, so one alert may count several times.", Counter, []string{"cluster", "policy", "guard"}},
		{"blocked", "1 if this guard refused the last attempt to handle an alert that is still firing. A replica that leaves the alert to the leader is not blocked.", Gauge, []string{"cluster", "policy", "guard"}},
		{"lasting_refusals", "Number of reasons for which the policy would be refused if its alert fired, and that do not end by themselves. It is checked about once a minute, and 0 before that. The log and the status page have the reasons.", Gauge, []string{"cluster", "policy"}},
		{"recent_recoveries", "Number of NOSPACE alarms that this replica has ended with the policy in the last hour.", Gauge, []string{"cluster", "policy"}},
		{"in_progress", "Runs in progress.", Gauge, []string{"cluster", "action"}},
		{"last_run_timestamp_seconds", "Unix time of the last run with this outcome, also before a restart. 0: never.", Gauge, []string{"cluster", "policy", "outcome"}},
		{"duration_seconds", "Duration of runs, waits included.", Histogram, []string{"action"}},
		{"reclaimed_bytes_total", "Bytes reclaimed by defragmentation, of all members.", Counter, []string{"cluster"}},
		{"pruned_keys_total", "Deleted keys.", Counter, []string{"cluster"}},
		{"budget_remaining", "Runs left for the policy on the cluster: max_runs_per_day minus the runs of the last 24 hours that changed something.", Gauge, []string{"cluster", "policy"}},
		{"breaker_open", "1 if the policy is blocked on the cluster, because its last two runs reclaimed less than a tenth of what they should. POST /-/resume unblocks it.", Gauge, []string{"cluster", "policy"}},
		{"alert_firing", "1 if an alert that starts the policy on the cluster is firing.", Gauge, []string{"cluster", "policy"}},
		{"cluster_config_valid", "0 if the cluster has a bad file, lacks its credentials, or lacks a backup store that one of its policies needs. It is then not remediated, or only with its last valid settings. The log and the status page have the reason.", Gauge, []string{"cluster"}},
		{"paused", "1 if all runs are paused.", Gauge, nil},
		{"state_writable", "0 if the state file is damaged or cannot be written. Only dry runs are allowed then.", Gauge, nil},
		{"leader", "1 if this process may change a cluster. Always 1 without leader election.", Gauge, nil},
		{"mode", "1 for the mode of --mode, which limits the mode of every policy: plan, approve or enforce.", Gauge, []string{"mode"}},
		{"queue_length", "Runs that are waiting to take their first step.", Gauge, nil},
		{"heartbeat_timestamp_seconds", "Unix time of the last EtcdRemediationHeartbeat alert. 0: none since the start.", Gauge, nil},
		{"webhook_requests_total", "Webhook requests by status code. 404: POST requests to other paths. Requests that fail TLS or basic authentication are not counted.", Counter, []string{"code"}},
		{"webhook_alerts_total", "Alerts received. status: firing, resolved; matched: true, false, or unknown_cluster if a policy matches but the label with the cluster does not.", Counter, []string{"status", "matched"}},
		{"webhook_truncated_alerts_total", "Alerts that Alertmanager left out of its notifications because of max_alerts.", Counter, nil},
	}
}
