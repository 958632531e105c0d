// The overview dashboard, with the status and alerts of all clusters.
function(config, d)
  local q = (import 'queries.libsonnet')(config, d, '%(clusterLabel)s=~"$clusters"' % config);

  local panels = [
    d.table(
      title='Clusters',
      description='All clusters, worst status first. Click a name to open its details. Backup is the age of the newest valid or unverified backup in the store that is furthest behind, '
                  + 'and TLS is the time until the first certificate expires. '
                  + q.statusHelp,
      columns=[
        { title: 'Cluster', label: 'name', links: [d.toDetails], width: 185 },
        { title: 'Status', expr: q.named(q.status), mappings: q.statusWords },
        // Members whose health is unknown (0.5) are counted in neither column.
        { title: 'Healthy', expr: q.named('sum by (%(clusterLabels)s) (floor((%(health)s) != 0.5))' % q) },
        { title: 'Unhealthy', expr: q.named('sum by (%(clusterLabels)s) (1 - ((%(health)s) != 0.5))' % q), thresholds: d.above(1) },
        { title: 'Alarm', expr: q.named(q.alarms), mappings: q.alarmWords() },
        {
          title: 'Quota',
          expr: q.named('cluster_member:etcdops_quota:used{%(chosen)s}' % q),
          unit: 'percentunit',
          decimals: 0,
          thresholds: q.quotaThresholds,
        },
        { title: 'Backup', expr: q.named(q.backupAge), unit: 's', decimals: 0, mappings: q.neverWords },
        {
          title: 'TLS',
          expr: q.named('min by (%(clusterLabel)s) (cluster_certificate:etcdops_seconds_left:min{%(chosen)s})' % q),
          unit: 's',
          decimals: 0,
        },
      ],
      sort=[{ field: 'Status', desc: true }, { field: 'Cluster', desc: false }],
      empty='No clusters found. Are the rules in alerts/ loaded?',
      width=14,
      height=20,
    ),
    d.table(
      title='Alerts',
      description='Firing alerts, followed by pending alerts. Click an alert name to open its runbook.',
      columns=[
        {
          title: 'State',
          expr: q.named(
            q.withSubject('(%(alerts)s) and ALERTS{%(clusterLabel)s=~"$clusters|"}' % q),
            labels=['alertname', 'subject'],
            nameless='',
          ),
          mappings: q.statusWords,
          width: 80,
        },
        { title: 'Alert', label: 'alertname', links: [d.toRunbook], width: 215 },
        { title: 'Cluster', label: 'name' },
        { title: 'Subject', label: 'subject' },
      ],
      sort=[{ field: 'State', desc: true }, { field: 'Cluster', desc: false }],
      empty='no alert is firing or pending',
      width=10,
      height=20,
    ),
    d.graph(
      title='Unhealthy members',
      description='The eight clusters with the most unhealthy members.',
      queries=[{ legend: '{{name}}', expr: q.top(q.named('cluster:etcdops_unhealthy:sum{%(chosen)s}' % q)) }],
      decimals=0,
      softMax=3,
      width=8,
      height=8,
    ),
    d.graph(
      title='Quota used',
      description='The eight clusters with the highest quota usage. The dashed lines are the EtcdQuotaLow thresholds.',
      queries=[{ legend: '{{name}}', expr: q.top(q.named('cluster_member:etcdops_quota:used{%(chosen)s}' % q)) }],
      unit='percentunit',
      thresholds=q.quotaThresholds,
      softMax=1,
      width=8,
      height=8,
    ),
    d.graph(
      title='Failed requests',
      description='The eight clusters with the highest percentage of failed requests.',
      queries=[{ legend: '{{name}}', expr: q.top(q.named('cluster:etcd_errors:ratio_5m{%(chosen)s}' % q)) }],
      unit='percentunit',
      softMax=0.01,
      empty="needs etcd's own metrics",
      width=8,
      height=8,
    ),
  ];

  d.dashboard(
    uid='etcdops-overview',
    title='Overview',
    description='Status and alerts of all etcd clusters.',
    variables=[d.clusters('cluster:etcdops_known:info')],
    panels=panels,
  )
