// The remediation dashboard, with the remediator's runs and the checks that block them.
function(config, d)
  local chosen = '%(clusterLabel)s=~"$clusters"' % config;
  local q = (import 'queries.libsonnet')(config, d, { exporter: chosen, etcd: chosen, ids: [config.clusterLabel] });

  local metric(name) = 'etcdops_remediation_%s{%s}' % [name, q.remediator];
  local byAction(aggregation, expr) = '%s by (%s, action) (%s)' % [aggregation, config.clusterLabel, expr];
  local runsInADay(outcome) = 'round(%s)' % byAction(
    'sum',
    'increase(etcdops_remediation_runs_total{outcome="%(outcome)s", %(remediator)s}[1d])' % q { outcome: outcome },
  );

  // 0 if all series of a 0/1 gauge are 0, 1 if all are 1, and 0.5 otherwise.
  local noneSomeAll(name) = '(min(%s) + max(%s)) / 2' % [metric(name), metric(name)];

  local panels = [
    d.stat(
      title='Mode',
      description='Whether the actions change etcd. With --mode=plan, every action is a dry run. Alert: EtcdRemediatorUnreachable.',
      expr=noneSomeAll('dry_run'),
      mappings=d.words([
        { value: 0, text: 'enforce', color: d.colors.good },
        { value: 0.5, text: 'some dry runs', color: d.colors.notice },
        { value: 1, text: 'dry run', color: d.colors.notice },
      ]),
      empty='no remediator',
      width=8,
    ),
    d.stat(
      title='Paused',
      description='A paused replica does not change the cluster until an operator resumes it. Other replicas are not affected.',
      expr=noneSomeAll('paused'),
      mappings=d.words([
        { value: 0, text: 'no', color: d.colors.good },
        { value: 0.5, text: 'partly', color: d.colors.warning },
        { value: 1, text: 'paused', color: d.colors.warning },
      ]),
      empty='no remediator',
      width=8,
    ),
    d.stat(
      title='Runs in progress',
      description='Number of runs in progress. EtcdRemediationFailed fires if a run takes more than 45 minutes.',
      expr='sum(%s)' % metric('in_progress'),
      empty='no remediator',
      width=8,
    ),
    d.table(
      title='Actions in the last day',
      description='State of each action on each cluster. Blocked actions are listed first, followed by those that have run. A success of recover_space fires EtcdRecoveredFromNoSpace.',
      columns=[
        { title: 'Cluster', label: config.clusterLabel, links: [d.toDetails] },
        { title: 'Action', label: 'action' },
        {
          title: 'Mode',
          expr: byAction('min', metric('dry_run')),
          mappings: d.words([{ value: 0, text: 'enforce' }, { value: 1, text: 'dry run', color: d.colors.notice }]),
        },
        {
          title: 'Blocked',
          expr: byAction('max', '%s or 0 * %s' % [metric('blocked'), metric('dry_run')]),
          mappings: d.words([{ value: 0, text: 'no' }, { value: 1, text: 'blocked', color: d.colors.warning }]),
        },
        {
          title: 'Since last success',
          expr: 'time() - ' + byAction('max', metric('last_success_timestamp_seconds') + ' > 0'),
          unit: 's',
          decimals: 0,
        },
        { title: 'Successes', expr: runsInADay('succeeded') },
        { title: 'Failures', expr: runsInADay('failed'), thresholds: d.above(1) },
        { title: 'Refusals', expr: runsInADay('refused') },
      ],
      sort=[{ field: field, desc: field != 'Cluster' } for field in ['Blocked', 'Failures', 'Successes', 'Cluster']],
      empty='no actions',
      width=24,
      height=8,
    ),
    d.graph(
      title='Runs by outcome',
      description='Number of runs by outcome. A planned run is a dry run that changed nothing. Alert: EtcdRemediationFailed.',
      queries=[{
        legend: '{{%(clusterLabel)s}} {{action}} {{outcome}}' % q,
        // increase() would extrapolate, and would count a run in several steps.
        expr: 'sum by (%(clusterLabel)s, action, outcome) (%(runs)s - %(runs)s offset $__interval > 0)' % q { runs: metric('runs_total') },
      }],
      empty='no runs',
    ) + d.bars({
      '.* succeeded': d.colors.good,
      '.* failed': d.colors.critical,
      '.* refused': d.colors.warning,
      '.* (planned|nothing_to_do)': d.colors.notice,
    }),
    d.timeline(
      title='Blocked actions',
      description='Actions that are due, and the check that blocks each. Waiting for a window, a cooldown, or the end of NOSPACE is normal. Otherwise, EtcdRemediationBlocked fires if an action stays blocked.',
      queries=[{
        legend: '{{%(clusterLabel)s}} {{action}} {{check}}' % q,
        expr: 'max by (%s, action, check) (%s)' % [config.clusterLabel, metric('blocked')],
      }],
      mappings=d.words([{ value: 1, text: 'blocked', color: d.colors.warning }]),
      empty='nothing is blocked',
    ),
    d.graph(
      title='Reclaimable quota',
      description='The eight members on which defragmentation would free the highest percentage of the quota.',
      queries=[{
        legend: '{{%(clusterLabel)s}} {{member}}' % q,
        expr: q.top(|||
          max by (%(clusterLabel)s, member) (
            (etcdops_endpoint_db_size_bytes{%(exporter)s} - etcdops_endpoint_db_in_use_bytes{%(exporter)s})
            / etcdops_endpoint_db_quota_bytes{%(exporter)s}
          )
        ||| % q),
      }],
      unit='percentunit',
      softMax=0.2,
      empty='needs the exporter',
      width=24,
      height=8,
    ),
  ];

  d.dashboard(
    uid='etcdops-remediation',
    title='Remediation',
    description="The remediator's runs, and the checks that block them.",
    variables=[d.clusters('etcdops_remediation_paused')],
    annotations=[d.runs(q.remediator) { enable: false }],  // With many clusters, these would hide the graphs.
    panels=panels,
  )
