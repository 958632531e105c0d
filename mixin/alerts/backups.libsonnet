// Whether etcd could be restored.
function(config) [
  {
    record: 'cluster_store:etcdops_backup_interval_seconds:max',
    expr: |||
      max by (%(clusterLabel)s, store) (last_over_time(etcdops_backup_interval_seconds{%(exporterSelector)s}[5m]))
    ||| % config,
  },
  {
    // The later of the two times. A store may have either. The backups of a node that is off count
    // until they are too old, or until its target is removed.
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
    // Exporters that have the newest backup of a store.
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
    // Exporters whose drill result is older than one on another node.
    record: 'instance_store:etcdops_drill:superseded',
    expr: |||
      instance_store:etcdops_drill_timestamp_seconds:max
      < on (%(clusterLabel)s, store) group_left max by (%(clusterLabel)s, store) (instance_store:etcdops_drill_timestamp_seconds:max)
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
    // 0 if an exporter cannot read the store, unless another one reads the newest backup, and that is recent.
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
    // The value selects the description: 0 if the store cannot be read, -1 if the data is old.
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
        'Store {{ $labels.store }} of cluster %(clusterName)s {{ if gt $value 0.0 }}has no valid backup of the last %(backupIntervals)s intervals'
        + '{{ else if lt $value 0.0 }}has a new file with old data{{ else }}cannot be read{{ end }}.'
      ) % config,
    },
  },
  {
    // The value is the time of the last drill, or 0 if there is no result.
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
      summary: 'There is no recent restore drill.',
      description: 'Store {{ $labels.store }} of cluster %(clusterName)s has had no restore drill {{ if $value }}since {{ $value | humanizeTimestamp }}{{ else }}yet, or its result cannot be read{{ end }}.' % config,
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
      summary: 'The newest etcd backup cannot be restored.',
      description: 'The newest backup of cluster %(clusterName)s in {{ $labels.store }} is damaged or of another cluster, or its restore drill failed{{ with printf `sum(max by (reason) (etcdops_backup_restore_drill_failures{%(clusterLabel)s=%%q, store=%%q, %(exporterSelector)s} unless on (%(targetLabels)s, store) instance_store:etcdops_drill:superseded)) > 0` $labels.%(clusterLabel)s $labels.store | query }}: kube-apiserver cannot read {{ . | first | value }} of its objects{{ end }}.' % config,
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
      ) > %(mirrorDifference)s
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
