// Alerts on the remediator. Load them only if one is installed.
function(config)
  local selector(name, matchers) = 'etcdops_remediation_%s{%s, %s}' % [name, matchers, config.remediatorSelector];

  // The check is not a label of the alert, so that the timer does not restart when another check
  // takes over. The description looks it up instead.
  local blockedAction(reason, actions, duration) = {
    local blocked = selector('blocked', actions + ', check!~"window|cooldown|nospace|unreachable|config"'),
    local checks = 'group by (check) (etcdops_remediation_blocked{%(clusterLabel)s=%%q, action=%%q})' % config,

    alert: 'EtcdRemediationBlocked',
    sources:: ['remediator'],
    expr: |||
      group by (%(clusterLabel)s, action) (
        %(blocked)s
      )
    ||| % config { blocked: if reason == 'outage' then blocked else 'last_over_time(%s[2m])' % blocked },
    'for': duration,
    keep_firing_for: '1m',
    labels: { severity: 'warning', reason: reason },
    annotations: {
      summary: 'An automated etcd remediation is blocked.',
      description: (
        'The {{ $labels.action }} action is due on cluster %(clusterName)s, but is blocked'
        + '{{ range printf "%(checks)s" $labels.%(clusterLabel)s $labels.action | query | sortByLabel "check" }} (check: {{ .Labels.check }}){{ end }}.'
      ) % config { checks: checks },
    },
  };

  [
    {
      // A recovery can end between two scrapes, so that EtcdAlarmNoSpace never fires. Unlike a
      // counter, the timestamp also shows a recovery that came before the first scrape.
      alert: 'EtcdRecoveredFromNoSpace',
      sources:: ['remediator'],
      expr: |||
        time() - max by (%(clusterLabel)s) (last_over_time(%(recovered)s[5m]) > 0)
        < 60 * %(recoveredMinutes)s
      ||| % config { recovered: selector('last_success_timestamp_seconds', 'action="recover_space"') },
      labels: { severity: 'warning' },
      annotations: {
        summary: 'The etcd database was full, and the remediator ended the outage.',
        description: 'Cluster %(clusterName)s rejected writes until {{ $value | humanizeDuration }} ago. Find out what filled the database.' % config,
      },
    },
    {
      alert: 'EtcdRemediatorUnreachable',
      sources:: ['remediator'],
      expr: |||
        group by (%(clusterLabel)s) (last_over_time(etcdops_endpoint_up{%(exporterSelector)s}[5m]))
        unless on () (
          etcdops_remediation_paused{%(remediatorSelector)s}
          unless on () increase(%(rejected)s[30m]) > 0
        )
      ||| % config { rejected: selector('webhook_requests_total', 'code!="200"') },
      'for': '15m',
      labels: { severity: 'warning' },
      annotations: {
        summary: 'The remediator is down or is rejecting notifications.',
        description: 'Cluster %(clusterName)s may not be remediated. Prometheus has no metrics from any remediator, or a remediator is rejecting notifications.' % config,
      },
    },
    {
      // increase() misses a run that failed before the first scrape, so a new series counts in full.
      alert: 'EtcdRemediationFailed',
      sources:: ['remediator'],
      expr: |||
        group by (%(clusterLabel)s, action) (
          increase(%(failed)s[1h]) > 0
          or
          last_over_time(%(failed)s[1h]) > 0
          unless last_over_time(%(failed)s[1h] offset 1h)
        )
        unless on (%(clusterLabels)s) cluster:etcdops_exporter:removed
      ||| % config { failed: selector('runs_total', 'outcome="failed"') },
      labels: { severity: 'warning', reason: 'failed' },
      annotations: {
        summary: 'An automated etcd remediation has failed.',
        description: 'The {{ $labels.action }} action on cluster %(clusterName)s failed in the last hour.' % config,
      },
    },
    {
      // The remediator itself gives up after an hour.
      alert: 'EtcdRemediationFailed',
      sources:: ['remediator'],
      expr: |||
        max by (%(clusterLabel)s, action) (last_over_time(etcdops_remediation_in_progress{%(remediatorSelector)s}[5m])) > 0
      ||| % config,
      'for': '45m',
      labels: { severity: 'warning', reason: 'stuck' },
      annotations: {
        summary: 'An automated etcd remediation is stuck.',
        description: 'The {{ $labels.action }} action on cluster %(clusterName)s has been running for more than 45 minutes.' % config,
      },
    },
    {
      // increase() would extrapolate, and would miss a recovery before the first scrape. A counter
      // that is new or was reset counts in full.
      alert: 'EtcdRemediationFailed',
      sources:: ['remediator'],
      expr: |||
        sum by (%(clusterLabel)s) (
          last_over_time(%(recoveries)s[1h])
          - last_over_time(%(recoveries)s[1h] offset 1h) >= 0
          or
          last_over_time(%(recoveries)s[1h])
        ) >= %(repeatedRecoveries)s
        unless on (%(clusterLabels)s) cluster:etcdops_exporter:removed
      ||| % config { recoveries: selector('runs_total', 'action="recover_space", outcome="succeeded"') },
      keep_firing_for: '5m',
      labels: { severity: 'warning', reason: 'repeated' },
      annotations: {
        summary: 'The etcd database keeps filling up after automated recoveries.',
        description: 'Cluster %(clusterName)s was recovered from NOSPACE {{ $value }} times in the last hour. The remediator will keep recovering it, but the cause of the growth needs to be fixed.' % config,
      },
    },
    blockedAction('outage', 'action=~"rescue|recover_space"', '1m'),
    blockedAction('maintenance', 'action!~"rescue|recover_space"', config.blockedFor),
    {
      // These two checks block every action, whether it is due or not.
      alert: 'EtcdRemediationBlocked',
      sources:: ['remediator'],
      expr: |||
        group by (%(clusterLabel)s, check) (%(blocked)s)
      ||| % config { blocked: selector('blocked', 'check=~"unreachable|config"') },
      'for': '5m',
      keep_firing_for: '1m',
      labels: { severity: 'warning', reason: 'cluster' },
      annotations: {
        summary: 'An automated etcd remediation is blocked.',
        description: (
          'The remediator cannot {{ if eq $labels.check "config" }}use the configuration{{ else }}reach any endpoint{{ end }} '
          + 'of cluster %(clusterName)s.'
        ) % config,
      },
    },
  ]
