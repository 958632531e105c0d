// Alerts on backups and restore drills.
function(config) [
  {
    record: 'cluster_store:etcdops_backup_interval_seconds:max',
    expr: |||
      max by (%(clusterLabel)s, store) (last_over_time(etcdops_backup_interval_seconds{%(exporterSelector)s}[5m]))
    ||| % config,
  },
  {
    // The time of the newest valid or unverified backup. A store may have either or both. Backups
    // on a node that is down still count until they are too old or the node's target is removed.
    record: 'instance_store:etcdops_backup_timestamp_seconds:max',
    expr: |||
      max by (%(targetLabels)s, store) (
        (
          last_over_time(etcdops_backup_unverified_timestamp_seconds{%(exporterSelector)s}[5m])
          >
          last_over_time(etcdops_backup_valid_timestamp_seconds{%(exporterSelector)s}[5m])
        )
        or
        last_over_time(etcdops_backup_valid_timestamp_seconds{%(exporterSelector)s}[5m])
        or
        last_over_time(etcdops_backup_unverified_timestamp_seconds{%(exporterSelector)s}[5m])
      )
      or
      last_over_time(instance_store:etcdops_backup_timestamp_seconds:max[1h]) and on (%(targetLabels)s) up{%(exporterSelector)s} == 0
    ||| % config,
  },
  {
    record: 'cluster_store:etcdops_backup_timestamp_seconds:max',
    expr: |||
      max by (%(clusterLabel)s, store) (instance_store:etcdops_backup_timestamp_seconds:max)
      and cluster_store:etcdops_backup_interval_seconds:max
    ||| % config,
  },
  {
    // Exporters that see the newest backup in a store.
    record: 'instance_store:etcdops_backup:newest',
    expr: |||
      instance_store:etcdops_backup_timestamp_seconds:max
      == on (%(clusterLabel)s, store) group_left cluster_store:etcdops_backup_timestamp_seconds:max
    ||| % config,
  },
  {
    // Exporters whose newest file, valid or not, is older than a backup on another node.
    record: 'instance_store:etcdops_backup:superseded',
    expr: |||
      max by (%(targetLabels)s, store) (last_over_time(etcdops_backup_timestamp_seconds{%(exporterSelector)s}[5m]))
      < on (%(clusterLabel)s, store) group_left cluster_store:etcdops_backup_timestamp_seconds:max
      unless instance_store:etcdops_backup:newest
    ||| % config,
  },
  {
    record: 'instance_store:etcdops_drill_timestamp_seconds:max',
    expr: |||
      max by (%(targetLabels)s, store) (last_over_time(etcdops_backup_restore_drill_timestamp_seconds{%(exporterSelector)s}[5m]))
      or
      last_over_time(instance_store:etcdops_drill_timestamp_seconds:max[1h]) and on (%(targetLabels)s) up{%(exporterSelector)s} == 0
    ||| % config,
  },
  {
    // Exporters whose restore drill result is older than the result on another node.
    record: 'instance_store:etcdops_drill:superseded',
    expr: |||
      instance_store:etcdops_drill_timestamp_seconds:max
      < on (%(clusterLabel)s, store) group_left max by (%(clusterLabel)s, store) (instance_store:etcdops_drill_timestamp_seconds:max)
    ||| % config,
  },
  {
    // The age of the newest backup, as a multiple of the backup interval. For a store without a
    // backup, the age is counted from the Unix epoch.
    record: 'cluster_store:etcdops_backup_age:intervals',
    expr: |||
      (time() - (cluster_store:etcdops_backup_timestamp_seconds:max or 0 * cluster_store:etcdops_backup_interval_seconds:max))
      / cluster_store:etcdops_backup_interval_seconds:max
    |||,
  },
  {
    // Whether the store is readable. The value is 0 if any exporter cannot read the store, unless
    // another exporter can read it and sees a recent backup.
    record: 'cluster_store:etcdops_backup_store_up:min',
    expr: |||
      min by (%(clusterLabel)s, store) (
        last_over_time(etcdops_backup_store_up{%(exporterSelector)s}[5m]) == 1
        and on (%(targetLabels)s, store) instance_store:etcdops_backup:newest
        and on (%(clusterLabel)s, store) cluster_store:etcdops_backup_age:intervals <= %(backupIntervals)s
      )
      or
      min by (%(clusterLabel)s, store) (last_over_time(etcdops_backup_store_up{%(exporterSelector)s}[5m]))
    ||| % config,
  },
  {
    // The value selects the description: 0 if the store cannot be read, -1 if the newest file
    // contains old data, and otherwise the backup age in intervals.
    alert: 'EtcdBackupStale',
    sources:: ['exporter'],
    expr: |||
      cluster_store:etcdops_backup_store_up:min == 0
      or
      (
        0 * max by (%(clusterLabel)s, store) (last_over_time(etcdops_backup_problem{reason=~"unreadable|link_outside", %(exporterSelector)s}[5m]))
        and
        cluster_store:etcdops_backup_age:intervals > %(backupIntervals)s
      )
      or
      -1 + (max by (%(clusterLabel)s, store) (
        last_over_time(etcdops_backup_matches_cluster{check="age", %(exporterSelector)s}[5m])
        unless on (%(targetLabels)s, store) (instance_store:etcdops_backup_timestamp_seconds:max unless instance_store:etcdops_backup:newest)
      ) == 0)
      or
      cluster_store:etcdops_backup_age:intervals > %(backupIntervals)s
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'There is no recent etcd backup.',
      description: (
        'Backup store {{ $labels.store }} of cluster %(clusterName)s '
        + '{{ if gt $value 0.0 }}has no valid backup from the last %(backupIntervals)s backup intervals'
        + '{{ else if lt $value 0.0 }}has a recent backup file, but the data in it is outdated'
        + '{{ else }}cannot be read{{ end }}.'
      ) % config,
    },
  },
  {
    // The value is the time of the last restore drill, or 0 if there is no result.
    alert: 'EtcdBackupStale',
    sources:: ['exporter'],
    expr: |||
      (
        max by (%(clusterLabel)s, store) (instance_store:etcdops_drill_timestamp_seconds:max)
        or
        0 * max by (%(clusterLabel)s, store) (last_over_time(etcdops_backup_restore_drill_interval_seconds{%(exporterSelector)s}[5m]))
      )
      <
      time() - %(backupIntervals)s * max by (%(clusterLabel)s, store) (last_over_time(etcdops_backup_restore_drill_interval_seconds{%(exporterSelector)s}[5m]))
    ||| % config,
    'for': '30m',
    labels: { severity: 'warning', reason: 'restore_drill' },
    annotations: {
      summary: 'No etcd restore drill has run recently.',
      description: (
        'No restore drill has run for backup store {{ $labels.store }} of cluster %(clusterName)s '
        + '{{ if $value }}since {{ $value | humanizeTimestamp }}{{ else }}yet, or the result cannot be read{{ end }}.'
      ) % config,
    },
  },
  {
    alert: 'EtcdBackupInvalid',
    sources:: ['exporter'],
    expr: |||
      min by (%(clusterLabel)s, store) (
        last_over_time(etcdops_backup_verified{%(exporterSelector)s}[5m])
        unless on (%(targetLabels)s, store) instance_store:etcdops_backup:superseded
      ) == 0
      or
      min by (%(clusterLabel)s, store) (
        last_over_time(etcdops_backup_restore_drill_success{%(exporterSelector)s}[5m])
        unless on (%(targetLabels)s, store) instance_store:etcdops_drill:superseded
      ) == 0
    ||| % config,
    'for': '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'An etcd backup is invalid or failed a restore drill.',
      description: (
        'The newest backup of cluster %(clusterName)s in store {{ $labels.store }} is damaged '
        + 'or belongs to another cluster, or the last restore drill failed'
        + '{{ with printf `sum(max by (reason) (etcdops_backup_restore_drill_failures{%(clusterLabel)s=%%q, store=%%q, %(exporterSelector)s} '
        + 'unless on (%(targetLabels)s, store) instance_store:etcdops_drill:superseded)) > 0` $labels.%(clusterLabel)s $labels.store | query }}'
        + '. In that drill, kube-apiserver could not read {{ . | first | value }} of the restored objects{{ end }}.'
      ) % config,
    },
  },
] + [
  {
    // A mirror counts as a backup store of its source cluster, and must have about as many keys.
    alert: 'EtcdBackupStale',
    sources:: ['exporter'],
    expr: |||
      abs(
        1 - max(etcdops_keyspace_keys{%(clusterLabel)s="%(mirror)s", prefix="%(mirrorPrefix)s", %(exporterSelector)s})
        / max(etcdops_keyspace_keys{%(clusterLabel)s="%(source)s", prefix="%(sourcePrefix)s", %(exporterSelector)s})
      ) > %(mirrorDifference)s
    ||| % (config { sourcePrefix: '/registry/', mirrorPrefix: self.sourcePrefix } + pair),
    'for': '1h',
    labels: { severity: 'warning', [config.clusterLabel]: pair.source, store: pair.mirror },
    annotations: {
      summary: 'An etcd mirror is out of sync.',
      description: 'The key count of mirror %(mirror)s differs from that of cluster %(source)s by {{ $value | humanizePercentage }}.' % pair,
    },
  }
  for pair in config.mirrors
]
