// Alerts from etcd_remediator's metrics.
function(config)
  local selector(name, matchers) = 'etcdops_remediation_%s{%s, %s}' % [name, matchers, config.remediatorSelector];

  // The check is not a label of the alert, so that the timer does not restart when another check
  // takes over. The description looks it up instead.
  local blockedAction(reason, actions, duration) = {
    local blocked = selector('blocked', actions + ', check!~"window|cooldown|nospace|unreachable|config"'),
    local checks = 'group by (check) (etcdops_remediation_blocked{%(clusterLabel)s=%%q, action=%%q})' % config,

    alert: 'EtcdRemediationBlocked',
    expr: |||
      group by (%(cluster)s, action) (%(blocked)s)
    ||| % config { blocked: if reason == 'outage' then blocked else 'last_over_time(%s[2m])' % blocked },
    'for': duration,
    keep_firing_for: '1m',
    labels: { severity: 'warning', reason: reason },
    annotations: {
      description: (
        'The {{ $labels.action }} action is due on cluster %(clusterName)s, but is blocked'
        + '{{ range printf "%(checks)s" $labels.%(clusterLabel)s $labels.action | query | sortByLabel "check" }} (check: {{ .Labels.check }}){{ end }}.'
      ) % config { checks: checks },
    },
  };

  local rules = [
    {
      // A recovery can end between two scrapes, so that EtcdAlarmNoSpace never fires. Unlike a
      // counter, the timestamp also shows a recovery that came before the first scrape.
      alert: 'EtcdRecoveredFromNoSpace',
      expr: |||
        time() - max by (%(cluster)s) (last_over_time(%(recovered)s[5m]) > 0) < 60 * %(recoveredMinutes)s
      ||| % config { recovered: selector('last_success_timestamp_seconds', 'action="recover_space"') },
      labels: { severity: 'warning' },
      annotations: {
        description: 'Cluster %(clusterName)s rejected writes until {{ $value | humanizeDuration }} ago. Find out what filled the database.' % config,
      },
    },
    {
      // The exporter supplies the clusters' names. Every running remediator exports the `paused` metric.
      alert: 'EtcdRemediatorUnreachable',
      expr: |||
        (group by (%(cluster)s) (last_over_time(etcdops_endpoint_up{%(exporterSelector)s}[5m])) or on () vector(1))
        unless on () (etcdops_remediation_paused{%(remediatorSelector)s} unless on () increase(%(rejected)s[30m]) > 0)
      ||| % config { rejected: selector('webhook_requests_total', 'code!="200"') },
      'for': '15m',
      labels: { severity: 'warning' },
      annotations: {
        description: 'Cluster %(clusterName)s may not be remediated. Prometheus has no metrics from any remediator, or a remediator is rejecting notifications.' % config,
      },
    },
    {
      // increase() misses a run that failed before the first scrape, so a new series counts in full.
      alert: 'EtcdRemediationFailed',
      expr: |||
        group by (%(cluster)s, action) (
          increase(%(failed)s[1h]) > 0
          or last_over_time(%(failed)s[1h]) > 0 unless last_over_time(%(failed)s[1h] offset 1h)
        )
      ||| % config { failed: selector('runs_total', 'outcome="failed"') },
      labels: { severity: 'warning', reason: 'failed' },
      annotations: {
        description: 'The {{ $labels.action }} action on cluster %(clusterName)s failed in the last hour.' % config,
      },
    },
    {
      // The remediator itself gives up after an hour.
      alert: 'EtcdRemediationFailed',
      expr: |||
        max by (%(cluster)s, action) (last_over_time(etcdops_remediation_in_progress{%(remediatorSelector)s}[5m])) > 0
      ||| % config,
      'for': '45m',
      labels: { severity: 'warning', reason: 'stuck' },
      annotations: {
        description: 'The {{ $labels.action }} action on cluster %(clusterName)s has been running for more than 45 minutes.' % config,
      },
    },
    {
      // increase() would extrapolate, and would miss a recovery before the first scrape. A counter
      // that is new or was reset counts in full.
      alert: 'EtcdRemediationFailed',
      expr: |||
        sum by (%(cluster)s) (
          last_over_time(%(recoveries)s[1h])
            - last_over_time(%(recoveries)s[1h] offset 1h) >= 0
          or last_over_time(%(recoveries)s[1h])
        ) >= %(repeatedRecoveries)s
      ||| % config { recoveries: selector('runs_total', 'action="recover_space", outcome="succeeded"') },
      keep_firing_for: '5m',
      labels: { severity: 'warning', reason: 'repeated' },
      annotations: {
        description: 'Cluster %(clusterName)s was recovered from NOSPACE {{ $value }} times in the last hour. The remediator will keep recovering it, but the cause of the growth needs to be fixed.' % config,
      },
    },
    blockedAction('outage', 'action=~"rescue|recover_space"', '1m'),
    blockedAction('maintenance', 'action!~"rescue|recover_space"', config.blockedFor),
    {
      // These two checks block every action, whether it is due or not.
      alert: 'EtcdRemediationBlocked',
      expr: |||
        group by (%(cluster)s, check) (%(blocked)s)
      ||| % config { blocked: selector('blocked', 'check=~"unreachable|config"') },
      'for': '5m',
      keep_firing_for: '1m',
      labels: { severity: 'warning', reason: 'cluster' },
      annotations: {
        description: (
          'The remediator cannot {{ if eq $labels.check "config" }}use the configuration{{ else }}reach any endpoint{{ end }} '
          + 'of cluster %(clusterName)s.'
        ) % config,
      },
    },
  ];

  [{ name: 'etcdops-remediation', rules: rules }]
