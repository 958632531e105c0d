// Alerts on the remediator. Load them only if one is installed.
function(config) [
  {
    // Always fires, so that the remediator can verify that it is receiving alerts.
    alert: 'EtcdRemediationHeartbeat',
    sources:: ['remediator'],
    expr: |||
      cluster:etcdops_endpoints:count
    |||,
    labels: { severity: 'none' },
    annotations: {
      summary: 'This alert always fires to verify that alerts reach the remediator.',
      description: 'Heartbeat for cluster %(clusterName)s ({{ $value }} endpoints). Route this alert only to the remediator.' % config,
    },
  },
  {
    // Alerts for a removed cluster keep arriving for a few minutes. After a removal, alerts for
    // unknown clusters therefore count only if they persist.
    record: 'remediator:etcdops_webhook_unknown:increase',
    expr: |||
      increase(%(unknown)s[30m])
      unless (
        (increase(%(unknown)s[15m]) == 0
        or increase(%(unknown)s[15m] offset 15m) == 0)
        and on () (cluster:etcdops_exporter:removed unless cluster:etcdops_exporter:removed offset 1h)
      )
    ||| % { unknown: 'etcdops_remediation_webhook_alerts_total{matched="unknown_cluster", %(remediatorSelector)s}' % config },
  },
  {
    record: 'remediator:etcdops_webhook_rejected:increase',
    expr: |||
      sum(
        increase(etcdops_remediation_webhook_requests_total{code!="200", %(remediatorSelector)s}[30m])
        or
        remediator:etcdops_webhook_unknown:increase
      )
    ||| % config,
  },
  {
    // The time of each running remediator's last heartbeat, remembered across restarts. A new
    // remediator gets its first heartbeat only at Alertmanager's next repeat interval. Until then,
    // the time of its first scrape is used.
    record: 'instance:etcdops_heartbeat:timestamp',
    expr: |||
      max by (%(targetLabels)s) (%(heartbeat)s > 0)
      or
      last_over_time(instance:etcdops_heartbeat:timestamp[10m]) and on (%(targetLabels)s) %(heartbeat)s
      or
      max by (%(targetLabels)s) (timestamp(%(heartbeat)s))
    ||| % config { heartbeat: 'etcdops_remediation_heartbeat_timestamp_seconds{%(remediatorSelector)s}' % config },
  },
  {
    // At least one remediator must be running, and all running replicas must receive the heartbeat,
    // because any of them may be elected. A new replica gets a grace period only if the route has
    // worked before.
    alert: 'EtcdRemediatorUnreachable',
    sources:: ['remediator'],
    expr: |||
      cluster:etcdops_endpoints:count
      unless on () (
        time() - min(instance:etcdops_heartbeat:timestamp or on () last_over_time(instance:etcdops_heartbeat:timestamp[5m])) < 2 * %(triggerRepeatSeconds)s
        and max(max_over_time(etcdops_remediation_heartbeat_timestamp_seconds{%(remediatorSelector)s}[1h])) > 0
        unless remediator:etcdops_webhook_rejected:increase > 0
      )
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'Alerts are not reaching the remediator.',
      description: (
        'Alerts for cluster %(clusterName)s may not trigger a remediation. '
        + 'The remediator is down, is unreachable from Alertmanager, or is rejecting notifications.'
      ) % config,
    },
  },
  {
    alert: 'EtcdRemediationFailed',
    sources:: ['remediator'],
    expr: |||
      sum by (%(clusterLabel)s, policy) (increase(etcdops_remediation_runs_total{outcome="failed", %(remediatorSelector)s}[1h])) > 0
      unless on (%(clusterLabels)s) cluster:etcdops_exporter:removed
    ||| % config,
    labels: { severity: 'warning', reason: 'failed' },
    annotations: {
      summary: 'An automated etcd remediation has failed.',
      description: 'A run of policy {{ $labels.policy }} on cluster %(clusterName)s failed in the last hour.' % config,
    },
  },
  {
    alert: 'EtcdRemediationFailed',
    sources:: ['remediator'],
    expr: |||
      max by (%(clusterLabel)s, policy) (last_over_time(etcdops_remediation_breaker_open{%(remediatorSelector)s}[5m])) == 1
    ||| % config,
    labels: { severity: 'warning', reason: 'no_effect' },
    annotations: {
      summary: 'An automated etcd remediation is having no effect.',
      description: 'The last two runs of policy {{ $labels.policy }} on cluster %(clusterName)s freed less than a tenth of the expected space. The policy is suspended until an operator resumes it.' % config,
    },
  },
  {
    alert: 'EtcdRemediationFailed',
    sources:: ['remediator'],
    expr: |||
      max by (%(clusterLabel)s, action) (last_over_time(etcdops_remediation_in_progress{%(remediatorSelector)s}[5m])) > 0
    ||| % config,
    'for': '1h',
    labels: { severity: 'warning', reason: 'stuck' },
    annotations: {
      summary: 'An automated etcd remediation is stuck.',
      description: 'The {{ $labels.action }} action on cluster %(clusterName)s has been running for more than an hour.' % config,
    },
  },
  {
    // Each replica counts its own recoveries. last_over_time is left out so that a replaced pod is
    // not counted twice.
    alert: 'EtcdRemediationFailed',
    sources:: ['remediator'],
    expr: |||
      sum by (%(clusterLabel)s) (etcdops_remediation_recent_recoveries{%(remediatorSelector)s}) >= %(repeatedRecoveries)s
    ||| % config,
    keep_firing_for: '5m',
    labels: { severity: 'warning', reason: 'repeated' },
    annotations: {
      summary: 'The etcd database keeps filling up after automated recoveries.',
      description: 'Cluster %(clusterName)s was recovered from NOSPACE {{ $value }} times in the last hour. The remediator will keep recovering it, but the cause of the growth needs to be fixed.' % config,
    },
  },
  {
    // Two refusals are normal and are ignored: the cooldown that follows every run, and the
    // election guard on a standby replica. If other replicas are running, a dead one stops counting
    // after two minutes.
    record: 'cluster_policy_guard:etcdops_remediation_blocked:max',
    expr: |||
      max by (%(clusterLabel)s, policy, guard) (
        (last_over_time(%(blocked)s[2m]) or on (%(clusterLabel)s) last_over_time(%(blocked)s[5m]))
        unless (
          %(election)s and on (%(replica)s) %(leader)s == 0
          and on (%(clusterLabel)s) (%(election)s and on (%(replica)s) %(leader)s == 1)
        )
      )
    ||| % config {
      blocked: 'etcdops_remediation_blocked{guard!="cooldown", %(remediatorSelector)s}' % config,
      election: 'etcdops_remediation_blocked{guard="election", %(remediatorSelector)s}' % config,
      leader: 'etcdops_remediation_leader{%(remediatorSelector)s}' % config,
      replica: 'job, namespace, %(instanceLabel)s' % config,
    },
  },
  {
    // Aggregated by policy, so that the timer does not restart when a different guard refuses.
    record: 'cluster_policy:etcdops_remediation_blocked:max',
    expr: |||
      max by (%(clusterLabel)s, policy) (cluster_policy_guard:etcdops_remediation_blocked:max)
    ||| % config,
  },
  {
    alert: 'EtcdRemediationBlocked',
    sources:: ['remediator'],
    expr: |||
      cluster_policy_guard:etcdops_remediation_blocked:max == 1
      and on (%(clusterLabel)s, policy)
      (
        min_over_time(cluster_policy:etcdops_remediation_blocked:max[%(blockedFor)s]) == 1
        and cluster_policy:etcdops_remediation_blocked:max offset %(blockedFor)s
        or
        cluster_policy:etcdops_remediation_blocked:max and on (%(clusterLabels)s) ALERTS{alertname="EtcdAlarmNoSpace"}
      )
    ||| % config,
    'for': '1m',
    keep_firing_for: '1m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'An automated etcd remediation is blocked.',
      description: 'The {{ $labels.guard }} guard is blocking policy {{ $labels.policy }} on cluster %(clusterName)s.' % config,
    },
  },
]
