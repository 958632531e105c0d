// The remediation dashboard, with the remediator's runs and the guards that block them.
function(config, d)
  local q = (import 'queries.libsonnet')(config, d, '%(clusterLabel)s=~"$clusters"' % config);

  // The increase of a counter in each step. increase() would extrapolate, and would count a run in
  // several steps.
  local counted(series, label) = |||
    sum by (%(clusterLabel)s, policy, %(label)s) (
      %(series)s - %(series)s offset $__interval > 0
    )
  ||| % q { series: series, label: label };

  // The election guard is excluded, because a standby replica counts a refusal whenever it leaves
  // an alert to the leader.
  local refusals = 'etcdops_remediation_refused_total{guard!="election", %(chosen)s, %(remediatorSelector)s}' % q;
  local runs = 'etcdops_remediation_runs_total{outcome!="refused", %(chosen)s, %(remediatorSelector)s}' % q;

  local panels = [
    d.stat(
      title='Mode',
      description="The remediator's --mode flag, which limits the mode of every policy.",
      expr=|||
        max(
          3 * etcdops_remediation_mode{mode="enforce", %(remediatorSelector)s}
          or 2 * etcdops_remediation_mode{mode="approve", %(remediatorSelector)s}
          or etcdops_remediation_mode{mode="plan", %(remediatorSelector)s}
        )
      ||| % q,
      mappings=d.words([
        { value: 1, text: 'dry run', color: d.colors.notice },
        { value: 2, text: 'approve', color: d.colors.notice },
        { value: 3, text: 'enforce', color: d.colors.good },
      ]),
      empty='no remediator',
      width=6,
    ),
    d.stat(
      title='Last heartbeat',
      description='Time since the last heartbeat on the remediator replica that has waited longest. A recent heartbeat shows that alerts are reaching all replicas. Alerts: EtcdRemediationHeartbeat, EtcdRemediatorUnreachable.',
      expr=|||
        %(never)d * group(
          etcdops_remediation_heartbeat_timestamp_seconds{%(remediatorSelector)s} == 0
          and on (%(targetLabels)s) time() - instance:etcdops_heartbeat:timestamp > 2 * %(triggerRepeatSeconds)g
        )
        or time() - min(etcdops_remediation_heartbeat_timestamp_seconds{%(remediatorSelector)s} > 0)
        or %(never)d * group(etcdops_remediation_heartbeat_timestamp_seconds{%(remediatorSelector)s})
      ||| % q,
      unit='s',
      thresholds=d.above(2 * config.triggerRepeatSeconds, base='text'),
      mappings=q.neverWords,
      empty='no remediator',
      width=6,
    ),
    d.stat(
      title='Paused',
      description='A paused replica runs no policies until an operator resumes it. Other replicas are not affected.',
      expr='(min(etcdops_remediation_paused{%(remediatorSelector)s}) + max(etcdops_remediation_paused{%(remediatorSelector)s})) / 2' % q,
      mappings=d.words([
        { value: 0, text: 'no', color: d.colors.good },
        { value: 0.5, text: 'some replicas', color: d.colors.warning },
        { value: 1, text: 'paused', color: d.colors.warning },
      ]),
      empty='no remediator',
      width=6,
    ),
    d.stat(
      title='Runs in progress',
      description='Number of runs in progress. EtcdRemediationFailed fires if a run takes more than an hour.',
      expr='sum(etcdops_remediation_in_progress{%(chosen)s, %(remediatorSelector)s}) or 0 * group(etcdops_remediation_paused{%(remediatorSelector)s})' % q,
      empty='no remediator',
      width=6,
    ),
    d.table(
      title='Policies',
      description='State of each policy on each cluster. Policies with a firing alert are listed first. Refusals and remaining runs are based on the last 24 hours, not the calendar day.',
      columns=[
        { title: 'Cluster', label: config.clusterLabel, links: [d.toDetails] },
        { title: 'Policy', label: 'policy' },
        {
          title: 'Alert',
          expr: 'max by (%(clusterLabel)s, policy) (etcdops_remediation_alert_firing{%(chosen)s, %(remediatorSelector)s})' % q,
          mappings: d.words([{ value: 0, text: 'none' }, { value: 1, text: 'firing', color: d.colors.warning }]),
        },
        {
          title: 'Since last success',
          expr: |||
            time() - max by (%(clusterLabel)s, policy) (
              etcdops_remediation_last_run_timestamp_seconds{outcome="succeeded", %(chosen)s, %(remediatorSelector)s} > 0
            )
          ||| % q,
          unit: 's',
          decimals: 0,
        },
        {
          title: 'Since last failure',
          expr: |||
            time() - max by (%(clusterLabel)s, policy) (
              etcdops_remediation_last_run_timestamp_seconds{outcome="failed", %(chosen)s, %(remediatorSelector)s} > 0
            )
          ||| % q,
          unit: 's',
          decimals: 0,
        },
        {
          title: 'Refusals in a day',
          expr: 'round(sum by (%(clusterLabel)s, policy) (increase(%(refusals)s[1d])))' % q { refusals: refusals },
        },
        {
          title: 'Runs left today',
          expr: 'min by (%(clusterLabel)s, policy) (etcdops_remediation_budget_remaining{%(chosen)s, %(remediatorSelector)s})' % q,
          mappings: d.words([{ value: 0, text: 'none', color: d.colors.warning }]),
        },
        {
          title: 'Stopped',
          expr: 'max by (%(clusterLabel)s, policy) (etcdops_remediation_breaker_open{%(chosen)s, %(remediatorSelector)s})' % q,
          mappings: d.words([{ value: 0, text: 'no' }, { value: 1, text: 'no effect', color: d.colors.critical }]),
        },
      ],
      sort=[{ field: 'Alert', desc: true }, { field: 'Cluster', desc: false }],
      empty='no policies',
      width=24,
      height=8,
    ),
    d.graph(
      title='Runs by outcome',
      description='Number of runs by outcome. A planned run is a dry run that changed nothing. Refusals are shown in a separate graph. Alert: EtcdRemediationFailed.',
      queries=[{ legend: '{{%(clusterLabel)s}} {{policy}} {{outcome}}' % q, expr: counted(runs, 'outcome') }],
      empty='no runs',
    ) + d.bars({
      '.* succeeded': d.colors.good,
      '.* (failed|interrupted)': d.colors.critical,
      '.* expired': d.colors.warning,
      '.* (planned|nothing_to_do|awaiting_approval)': d.colors.notice,
    }),
    d.graph(
      title='Refusals by guard',
      description='Number of refused runs by guard. The election guard is excluded because standby replicas count a refusal whenever they leave an alert to the leader. EtcdRemediationBlocked fires if a refusal persists.',
      queries=[{ legend: '{{%(clusterLabel)s}} {{policy}} {{guard}}' % q, expr: counted(refusals, 'guard') }],
      empty='no refusals',
    ) + d.bars(),
    d.graph(
      title='Reclaimable quota',
      description='The eight members on which defragmentation would free the highest percentage of the quota. The dashed line is one of the EtcdFragmented thresholds.',
      queries=[{ legend: '{{name}} {{member}}', expr: q.top(q.named('cluster_member:etcdops_quota:reclaimable{%(chosen)s}' % q, ['member'])) }],
      unit='percentunit',
      thresholds=d.above(config.fragmentedQuota),
      softMax=config.fragmentedQuota,
      empty='the quota is unknown',
      width=24,
      height=8,
    ),
  ];

  d.dashboard(
    uid='etcdops-remediation',
    title='Remediation',
    description="The remediator's runs, and the guards that block them.",
    variables=[d.clusters('etcdops_remediation_budget_remaining')],
    annotations=[d.runs(q.chosen) { enable: false }],  // With many clusters, these would hide the graphs.
    panels=panels,
  )
