// What the remediator did, and what stops it.
function(config, d)
  local cluster = config.clusterLabel;
  local c = d.colors;
  local policy(op, name, matchers=[]) = d.by(op, ['policy'], d.remediation(name, matchers));
  local since(outcome) = 'time() - (%s > 0)' % policy('max', 'last_run_timestamp_seconds', ['outcome="%s"' % outcome]);
  local bars = { fieldConfig+: { defaults+: { custom+: { drawStyle: 'bars', fillOpacity: 80, stacking: { mode: 'normal', group: 'A' } } } } };

  d.dashboard('etcdops-remediation', 'Remediation', 'What the remediator did, and what stops it.', [
    d.stat('Mode', 'The highest mode that any policy may use.', 'max(3 * %s or 2 * %s or %s)' % [
      d.remediator('mode', ['mode="%s"' % mode]) + ' > 0'
      for mode in ['enforce', 'approve', 'plan']
    ], mappings=d.words({ '1': ['dry run', c.sky], '2': ['approve', c.sky], '3': ['enforce', c.green] }), none='no remediator', w=6),
    d.stat('Last heartbeat', 'Alerts reach the remediator if it is recent (EtcdRemediationHeartbeat, EtcdRemediatorUnreachable).', 'time() - (max(%s) > 0)' % d.remediator('heartbeat_timestamp_seconds'), 's', none='never', w=6, decimals=0),
    d.stat('Paused', 'No policy runs until someone resumes.', 'max(%s)' % d.remediator('paused'), mappings=d.words({ '0': ['no', c.green], '1': ['paused', c.orange] }), none='no remediator', w=6),
    d.stat('Runs in progress', 'EtcdRemediationFailed fires after an hour.', 'sum(%s) or vector(0)' % d.max(d.remediation('in_progress'), ['action']), w=6),
    d.table(
      'Policies',
      'Refusals are those of the last day.',
      [
        d.label(cluster, 'Cluster'),
        d.label('policy', 'Policy'),
        d.value(policy('max', 'alert_firing'), 'Alert', mappings=d.words({ '0': ['', c.none], '1': ['firing', c.orange] }), width=80),
        d.value(since('succeeded'), 'Last success', 's', decimals=0, width=120),
        d.value(since('failed'), 'Last failure', 's', decimals=0, width=120),
        d.value('round(%s)' % d.sum('increase(%s[1d])' % d.remediation('refused_total'), ['policy']), 'Refusals', 'short', width=85),
        d.value(policy('min', 'budget_remaining'), 'Runs left today', thresholds=d.steps([[null, c.orange], [1, c.none]]), width=125),
        d.value(policy('max', 'breaker_open'), 'Stopped', mappings=d.words({ '0': ['', c.none], '1': ['no effect', c.vermillion] }), width=90),
      ],
      ['-Alert'],
      none='no policy',
    ),
    d.graph('Runs by outcome', 'EtcdRemediationFailed. planned: a dry run, which changed nothing.', [d.query('%s > 0' % d.sum('increase(%s[$__rate_interval])' % d.remediation('runs_total'), ['policy', 'outcome']), '{{%s}} {{policy}} {{outcome}}' % cluster)], min=0, none='no run') + bars,
    d.graph('Refusals by guard', 'EtcdRemediationBlocked fires if the alert of the policy goes on.', [d.query('%s > 0' % d.sum('increase(%s[$__rate_interval])' % d.remediation('refused_total'), ['policy', 'guard']), '{{%s}} {{policy}} {{guard}}' % cluster)], min=0, none='no refusal') + bars,
    d.graph('Reclaimable quota', 'What a defragmentation would free. Line: EtcdFragmented.', [d.query(d.recorded('cluster_member:etcdops_quota:reclaimable'), '{{%s}} {{url}}' % cluster)], 'percentunit', d.rising(config.fragmentedQuota, null, c.none), min=0, none='quota unknown'),
  ])
