// Whether etcd could be restored.
function(config, lib)
  local last(name) = lib.last(lib.exporter(name));
  local newest = 'cluster_store:etcdops_backup_timestamp_seconds:max';
  local interval = 'cluster_store:etcdops_backup_interval_seconds:max';
  local age = 'cluster_store:etcdops_backup_age:intervals';
  // Each mirror is a store of its source: it must hold about as many keys.
  local keys(cluster, prefix) = 'max(%s)' % lib.exporter('keyspace_keys', ['%s="%s"' % [config.clusterLabel, cluster], 'prefix="%s"' % prefix]);

  [
    // A store with verify: false has only the second metric, any other only the first.
    lib.record(newest, lib.max('%s\nor %s' % [last('backup_sound_timestamp_seconds'), last('backup_unverified_timestamp_seconds')], ['store'])),
    lib.record(interval, lib.max(last('backup_interval_seconds'), ['store'])),
    // A store without such a backup counts from 1970.
    lib.record(age, '(time() - (%s or 0 * %s))\n/ %s' % [newest, interval, interval]),
    lib.alert(
      'EtcdBackupStale',
      'warning',
      '%s > %.12g\nor %s == 0' % [age, config.backupIntervals, lib.max(last('backup_store_up'), ['store'])],
      'There is no recent etcd backup.',
      'Store {{ $labels.store }} of cluster {{ $labels.cluster }} {{ if $value }}has no sound backup of the last %g intervals{{ else }}cannot be read{{ end }}.' % config.backupIntervals,
      hold='15m',
    ),
    lib.alert(
      'EtcdBackupInvalid',
      'warning',
      '%s == 0\nor %s == 0' % [lib.min(last('backup_verified'), ['store']), lib.min(last('backup_restore_drill_success'), ['store'])],
      'The newest etcd backup cannot be restored.',
      'The newest backup of cluster {{ $labels.cluster }} in {{ $labels.store }} is damaged, or its restore drill failed{{ with printf `sum(max by (reason) (' +
      lib.exporter('backup_restore_drill_failures', [config.clusterLabel + '="%s"', 'store="%s"']) +
      ')) > 0` $labels.cluster $labels.store | query }}: kube-apiserver cannot read {{ . | first | value }} of its objects{{ end }}.',
      hold='5m',
    ),
  ] + [
    lib.alert(
      'EtcdBackupStale',
      'warning',
      'abs(1 - %s\n/ %s) > %.12g' % [keys(m.mirror, m.mirrorPrefix), keys(m.source, m.sourcePrefix), config.mirrorDifference],
      'There is no recent etcd backup.',
      'The mirror %s of cluster %s differs by {{ $value | humanizePercentage }} of the keys.' % [m.mirror, m.source],
      hold='1h',
      labels={ [config.clusterLabel]: m.source, store: m.mirror },
    )
    for m in [{ sourcePrefix: '/registry/', mirrorPrefix: self.sourcePrefix } + m for m in config.mirrors]
  ]
