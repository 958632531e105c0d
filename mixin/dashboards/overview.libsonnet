// One screen: is it healthy, and what do I do?
function(config, d)
  local cluster = config.clusterLabel;
  local c = d.colors;
  local firing(severity, value) = '%d * (%s > bool 0)' % [value, d.by('count', [], d.alerts(['severity="%s"' % severity]))];
  local used = d.max(d.recorded('cluster_member:etcdops_quota:used'));
  local quotaSteps = d.rising(config.quotaWarningUsed, config.quotaCriticalUsed, c.none);
  local certificate = d.min(d.recorded('cluster_certificate:etcdops_seconds_left:min', ['role!="issuer"'])) + ' / 86400';

  d.dashboard('etcdops-overview', 'Overview', 'Is every etcd cluster healthy, and what needs to be done?', [
    d.table(
      'Clusters',
      'The status is that of the alerts that fire. Click on a name for details.',
      [
        d.label(cluster, 'Cluster', links=[d.toDashboard('etcdops-details', 'Details')]),
        d.value(
          '%s\nor %s\nor 0 * %s' % [firing('critical', 2), firing('warning', 1), d.recorded('cluster:etcdops_endpoints:count')],
          'Status',
          mappings=d.words({ '0': ['healthy', c.green], '1': ['warning', c.orange], '2': ['critical', c.vermillion] }),
          width=110,
        ),
        d.value(d.recorded('cluster:etcdops_healthy:sum'), 'Healthy members', width=140),
        d.value(d.recorded('cluster:etcdops_unhealthy:sum'), 'Unhealthy', thresholds=d.rising(1, null, c.none), width=100),
        d.value(used, 'Quota used', 'percentunit', thresholds=quotaSteps, decimals=1, width=110),
        d.value(d.max(d.recorded('cluster_store:etcdops_backup_age:intervals')), 'Backup age', 'suffix: intervals', thresholds=d.rising(config.backupIntervals, null, c.none), decimals=1, width=140),
        d.value(certificate, 'Certificates', 'suffix: days', thresholds=d.falling(config.certificateWarningDays, config.certificateCriticalDays, c.none), decimals=0, width=130),
      ],
      ['-Status', '-Quota used'],
      none='no cluster is monitored',
      h=6,
    ),
    d.table(
      'Firing alerts: click on a name to see what to do',
      'Each name leads to its runbook.',
      [
        d.label('severity', 'Severity', width=90),
        d.label('alertname', 'Alert', links=[d.toRunbook]),
        d.label(cluster, 'Cluster'),
      ] + [
        d.label(label[0], label[1])
        for label in [['member', 'Member'], ['url', 'Endpoint'], [config.instanceLabel, 'Instance'], ['group', 'Group'], ['store', 'Store'], ['reason', 'Reason'], ['policy', 'Policy']]
      ] + [
        d.value('count by (severity, alertname, %s, member, url, %s, group, store, reason, policy) (%s)' % [cluster, config.instanceLabel, d.alerts()], 'Count', width=70),
      ],
      ['Severity', 'Alert'],
      none='nothing fires',
      h=8,
    ),
    d.graph('Unhealthy members', 'Members that cannot serve a linearizable read.', [d.query(d.recorded('cluster:etcdops_unhealthy:sum'), d.cluster)], min=0, decimals=0, softMax=3, h=7),
    d.graph('Quota used', 'Of the fullest member. Lines: EtcdQuotaLow.', [d.query(used, d.cluster)], 'percentunit', quotaSteps, min=0, max=1, h=7),
    d.graph('Failed requests', "From etcd's own metrics.", [d.query(d.recorded('cluster:etcd_errors:ratio_5m'), d.cluster)], 'percentunit', min=0, softMax=0.01, none='none', h=7),
  ])
