// Whether etcd could be restored.
function(config) [
  {
    // A store with verify: false has only the second metric, any other only the first.
    record: 'cluster_store:etcdops_backup_timestamp_seconds:max',
    expr: |||
      max by (%(clusterLabel)s, store) (
        last_over_time(etcdops_backup_valid_timestamp_seconds{%(exporterSelector)s}[5m])
        or
        last_over_time(etcdops_backup_unverified_timestamp_seconds{%(exporterSelector)s}[5m])
      )
    ||| % config,
  },
  {
    record: 'cluster_store:etcdops_backup_interval_seconds:max',
    expr: |||
      max by (%(clusterLabel)s, store) (last_over_time(etcdops_backup_interval_seconds{%(exporterSelector)s}[5m]))
    ||| % config,
  },
  {
    // A store without such a backup counts from 1970.
    record: 'cluster_store:etcdops_backup_age:intervals',
    expr: |||
      (time() - (cluster_store:etcdops_backup_timestamp_seconds:max or 0 * cluster_store:etcdops_backup_interval_seconds:max))
      / cluster_store:etcdops_backup_interval_seconds:max
    |||,
  },
  {
    alert: 'EtcdBackupStale',
    sources:: ['exporter'],
    expr: |||
      cluster_store:etcdops_backup_age:intervals > %(backupIntervals)g
      or
      max by (%(clusterLabel)s, store) (last_over_time(etcdops_backup_store_up{%(exporterSelector)s}[5m])) == 0
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'There is no recent etcd backup.',
      description: 'Store {{ $labels.store }} of cluster %(clusterName)s {{ if $value }}has no valid backup of the last %(backupIntervals)g intervals{{ else }}cannot be read{{ end }}.' % config,
    },
  },
  {
    alert: 'EtcdBackupInvalid',
    sources:: ['exporter'],
    expr: |||
      min by (%(clusterLabel)s, store) (last_over_time(etcdops_backup_verified{%(exporterSelector)s}[5m])) == 0
      or
      min by (%(clusterLabel)s, store) (last_over_time(etcdops_backup_restore_drill_success{%(exporterSelector)s}[5m])) == 0
    ||| % config,
    'for': '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'The newest etcd backup cannot be restored.',
      description: 'The newest backup of cluster %(clusterName)s in {{ $labels.store }} is damaged, or its restore drill failed{{ with printf `sum(max by (reason) (etcdops_backup_restore_drill_failures{%(clusterLabel)s=%%q, store=%%q, %(exporterSelector)s})) > 0` $labels.%(clusterLabel)s $labels.store | query }}: kube-apiserver cannot read {{ . | first | value }} of its objects{{ end }}.' % config,
    },
  },
] + [
  {
    // Each mirror is a store of its source: it must hold about as many keys.
    alert: 'EtcdBackupStale',
    sources:: ['exporter'],
    expr: |||
      abs(
        1 - max(etcdops_keyspace_keys{%(clusterLabel)s="%(mirror)s", prefix="%(mirrorPrefix)s", %(exporterSelector)s})
        / max(etcdops_keyspace_keys{%(clusterLabel)s="%(source)s", prefix="%(sourcePrefix)s", %(exporterSelector)s})
      ) > %(mirrorDifference)g
    ||| % (config { sourcePrefix: '/registry/', mirrorPrefix: self.sourcePrefix } + pair),
    'for': '1h',
    labels: { severity: 'warning', [config.clusterLabel]: pair.source, store: pair.mirror },
    annotations: {
      summary: 'There is no recent etcd backup.',
      description: 'The mirror %(mirror)s of cluster %(source)s differs by {{ $value | humanizePercentage }} of the keys.' % pair,
    },
  }
  for pair in config.mirrors
]
