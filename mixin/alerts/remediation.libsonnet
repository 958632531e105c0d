// For clusters with a remediator.
function(config) [
  {
    // Always fires. The remediator measures by it whether alerts arrive.
    alert: 'EtcdRemediationHeartbeat',
    sources:: ['remediator'],
    expr: |||
      cluster:etcdops_endpoints:count
    |||,
    labels: { severity: 'none' },
    annotations: {
      summary: 'Heartbeat for the remediator.',
      description: 'Always fires for cluster %(clusterName)s ({{ $value }} endpoints). Route it to the remediator only.' % config,
    },
  },
  {
    // Alerts of a removed cluster arrive for a few minutes more. So after a removal, alerts of unknown
    // clusters count only if they keep arriving.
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
    // For each running remediator, the time of its last heartbeat, also from before a restart. Until
    // the first one, which Alertmanager sends only at its next repetition, the time of its first scrape.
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
    // One remediator must run, and all that run must get the heartbeat: any of them may be elected.
    // A new one gets time only if the route has worked before.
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
      summary: 'Alerts do not reach the remediator.',
      description: 'Alerts of cluster %(clusterName)s may not start a remediation: the remediator is down, Alertmanager does not reach it, or it rejects notifications.' % config,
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
      summary: 'An automated remediation did not help.',
      description: 'A run of policy {{ $labels.policy }} on cluster %(clusterName)s failed within the last hour.' % config,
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
      summary: 'An automated remediation did not help.',
      description: 'Runs of policy {{ $labels.policy }} on cluster %(clusterName)s achieved next to nothing. It is stopped until someone resumes it.' % config,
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
      summary: 'An automated remediation did not help.',
      description: 'A run of {{ $labels.action }} on cluster %(clusterName)s has been in progress for more than an hour.' % config,
    },
  },
  {
    // Each replica counts its own recoveries. Without last_over_time, a pod that was replaced does
    // not count twice.
    alert: 'EtcdRemediationFailed',
    sources:: ['remediator'],
    expr: |||
      sum by (%(clusterLabel)s) (etcdops_remediation_recent_recoveries{%(remediatorSelector)s}) >= %(repeatedRecoveries)s
    ||| % config,
    keep_firing_for: '5m',
    labels: { severity: 'warning', reason: 'repeated' },
    annotations: {
      summary: 'An automated remediation did not help.',
      description: 'Cluster %(clusterName)s was recovered from NOSPACE {{ $value }} times within an hour. Recoveries continue, but something keeps filling the database.' % config,
    },
  },
  {
    // A cooldown follows every run. The guard `election` rightly refuses a replica while another one
    // leads. A replica that has died soon stops counting if others run.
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
    // By policy, so that the time does not start over when another guard refuses.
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
      summary: 'An automated remediation is refused while its alert fires.',
      description: 'The guard {{ $labels.guard }} refuses policy {{ $labels.policy }} on cluster %(clusterName)s.' % config,
    },
  },
]
