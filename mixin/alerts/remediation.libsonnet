// For clusters with a remediator.
function(config, lib)
  local last(name, matchers=[]) = lib.last(lib.remediation(name, matchers));
  local rejected = 'remediator:etcdops_webhook_rejected:increase';
  local guardBlocked = 'cluster_policy_guard:etcdops_remediation_blocked:max';
  local policyBlocked = 'cluster_policy:etcdops_remediation_blocked:max';
  local lasting = 'cluster_policy:etcdops_remediation_blocked:lasting';
  local overdue = 'cluster_policy:etcdops_remediation_blocked:overdue';
  local failed(reason, expr, description, hold='0m') = lib.alert(
    'EtcdRemediationFailed',
    'warning',
    expr,
    'An automated remediation did not help.',
    description,
    hold=hold,
    labels={ reason: reason },
  );

  [
    // Always fires. The remediator measures by it whether alerts arrive.
    lib.alert(
      'EtcdRemediationHeartbeat',
      'none',
      'cluster:etcdops_endpoints:count',
      'Heartbeat for the remediator.',
      'Always fires for cluster {{ $labels.cluster }} ({{ $value }} endpoints). Route it to the remediator only.',
    ),
    lib.record(rejected, 'sum(increase(%s[%s]) or increase(%s[%s]))' % [
      lib.remediation('webhook_requests_total', ['code!="200"']),
      lib.scaled('30m'),
      lib.remediation('webhook_alerts_total', ['matched="unknown_cluster"']),
      lib.scaled('30m'),
    ]),
    lib.alert(
      'EtcdRemediatorUnreachable',
      'warning',
      'cluster:etcdops_endpoints:count\nunless on () (time() - max(%s) < %.12g unless %s > 0)' % [
        last('heartbeat_timestamp_seconds'),
        2 * lib.seconds(config.triggerRepeat),
        rejected,
      ],
      'Alerts do not reach the remediator.',
      'Alerts of cluster {{ $labels.cluster }} may not start a remediation: the remediator is down, Alertmanager does not reach it, or it rejects notifications.',
      hold='15m',
    ),
    lib.alert(
      'EtcdFragmented',
      'warning',
      '%(free)s > %(quota).12g and %(free)s / cluster_url:etcdops_quota:used > %(file).12g' % {
        free: 'cluster_url:etcdops_quota:reclaimable',
        quota: config.fragmentedQuota,
        file: config.fragmentedFile,
      },
      'A defragmentation would free much of the etcd quota.',
      'A defragmentation of {{ $labels.url }} in cluster {{ $labels.cluster }} would free {{ $value | humanizePercentage }} of the quota.',
      hold='2h',
    ),
    failed(
      'failed',
      '%s > 0' % lib.sum('increase(%s[%s])' % [lib.remediation('runs_total', ['outcome="failed"']), lib.scaled('1h')], ['policy']),
      'A run of policy {{ $labels.policy }} on cluster {{ $labels.cluster }} failed within the last hour.',
    ),
    failed(
      'no_effect',
      '%s == 1' % lib.max(last('breaker_open'), ['policy']),
      'Runs of policy {{ $labels.policy }} on cluster {{ $labels.cluster }} achieved next to nothing. It is stopped until someone resumes it.',
    ),
    failed(
      'stuck',
      '%s > 0' % lib.max(last('in_progress'), ['action']),
      'A run of {{ $labels.action }} on cluster {{ $labels.cluster }} has been in progress for more than an hour.',
      hold='1h',
    ),
    // Each replica counts its own recoveries. Without last_over_time, a pod that was replaced
    // does not count twice.
    failed(
      'repeated',
      '%s >= %d' % [lib.sum(lib.remediation('recent_recoveries')), config.repeatedRecoveries],
      'Cluster {{ $labels.cluster }} was recovered from NOSPACE {{ $value }} times within an hour. Recoveries continue, but something keeps filling the database.',
    ) + { keep_firing_for: lib.scaled('5m') },
    // A cooldown follows every run.
    lib.record(guardBlocked, lib.max(last('blocked', ['guard!="cooldown"']), ['policy', 'guard'])),
    // By policy, so that the time does not start over when another guard refuses.
    lib.record(policyBlocked, lib.max(guardBlocked, ['policy'])),
    lib.record(lasting, 'min_over_time(%(blocked)s[%(range)s]) == 1\nand %(blocked)s offset %(range)s' % {
      blocked: policyBlocked,
      range: lib.scaled(config.blockedFor),
    }),
    lib.record(overdue, '%s\nor %s and %s ALERTS{alertname="EtcdAlarmNoSpace"}' % [lasting, policyBlocked, lib.on()]),
    lib.alert(
      'EtcdRemediationBlocked',
      'warning',
      '%s == 1\nand %s %s' % [guardBlocked, lib.on(['policy']), overdue],
      'An automated remediation is refused while its alert fires.',
      'The guard {{ $labels.guard }} refuses policy {{ $labels.policy }} on cluster {{ $labels.cluster }}.',
      hold='1m',
      keep='1m',
    ),
  ]
