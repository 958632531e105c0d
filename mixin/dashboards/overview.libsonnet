// The overview dashboard, with the status and alerts of all clusters.
function(config, d)
  local chosen = '%(clusterLabel)s=~"$clusters"' % config;
  local q = (import 'queries.libsonnet')(config, d, {
    exporter: chosen,
    etcd: chosen,
    apiserver: chosen,
    ids: [config.clusterLabel, 'namespace', 'job'],
    member: 'instance',
  });

  // Only the alerts of a direct scrape keep their job, so that they have the name of their row.
  local alerts = |||
    (%(alerts)s) and on (%(clusterLabel)s, job) up{%(direct)s}
    or max without (namespace, job) ((%(alerts)s) unless on (%(clusterLabel)s, job) up{%(direct)s})
  ||| % q { alerts: q.alerts('%(clusterLabel)s=~"$clusters|"' % config) };

  local failed = '%s\nor %s' % [q.failedShare(q.cluster, q.etcd + ', via!=""'), q.failedShare(q.ids, q.direct)];

  local worst(title, what, expr, unit='percentunit', softMax=1, decimals=null, thresholds=null) = d.graph(
    title=title,
    description='The eight clusters with %s.' % what,
    queries=[{ legend: '{{name}}', expr: q.top(q.named(expr)) }],
    unit=unit,
    decimals=decimals,
    thresholds=thresholds,
    softMax=softMax,
    width=8,
    height=8,
  );

  local panels = [
    d.table(
      title='Clusters',
      description='All clusters, worst status first. Click a name to open its details. Backup is the age of the newest accepted backup in the store that is furthest behind, '
                  + 'and TLS is the time until the first certificate expires. '
                  + q.statusHelp,
      columns=[
        { title: 'Cluster', label: 'name', links: [d.toDetails], width: 185 },
        { title: 'Status', expr: q.named(q.status), mappings: q.statusWords },
        // Members whose health is unknown (0.5) are counted in neither column.
        { title: 'Healthy', expr: q.named(q.healthy) },
        { title: 'Unhealthy', expr: q.named('sum by (%(ids)s) (1 - ((%(health)s) != 0.5))' % q), thresholds: d.above(1) },
        { title: 'Alarm', expr: q.named(q.alarm), mappings: q.alarmWords() },
        { title: 'Quota', expr: q.named(q.quota), unit: 'percentunit', decimals: 0, thresholds: q.quotaThresholds },
        { title: 'Backup', expr: q.named(q.backupAge), unit: 's', decimals: 0, mappings: q.neverWords },
        {
          title: 'TLS',
          expr: q.named('min by (%(clusterLabel)s) (etcdops_certificate_not_after_timestamp_seconds{%(exporter)s}) - time()' % q),
          unit: 's',
          decimals: 0,
        },
      ],
      sort=[{ field: 'Status', desc: true }, { field: 'Cluster', desc: false }],
      empty="needs the exporter, etcd's own metrics or the API server",
      width=14,
      height=20,
    ),
    q.alertTable(q.named(q.withSubject(alerts), ['alertname', 'subject'], nameless=''), height=20, columns=[{ title: 'Cluster', label: 'name', width: 100 }]),
    worst('Unhealthy members', 'the most unhealthy members', 'sum by (%(ids)s) ((%(health)s) == bool 0)' % q, 'short', softMax=3, decimals=0),
    worst('Quota used', 'the highest quota usage. The dashed lines are the EtcdQuotaLow thresholds', q.quota, thresholds=q.quotaThresholds),
    worst('Failed requests', "the most failed requests in etcd's own metrics", failed, softMax=0.01),
  ];

  d.dashboard(
    uid='etcdops-overview',
    title='Overview',
    description='Status and alerts of all etcd clusters.',
    variables=[d.clusters('{__name__=~"etcdops_endpoint_up|etcd_server_has_leader|apiserver_storage_size_bytes"}')],
    panels=panels,
  )
