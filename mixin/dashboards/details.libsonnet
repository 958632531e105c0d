// A panel for every alert. Descriptions name the alert whose threshold a line shows.
function(config, d)
  local cluster = config.clusterLabel;
  local instance = config.instanceLabel;
  local c = d.colors;
  local url(name, matchers=[]) = d.max(d.exporter(name, matchers), ['url']);
  local etcd(name) = d.max(d.etcd(name), [instance]);
  local member = '{{%s}} {{url}}' % cluster;
  local native = '{{%s}} {{%s}}' % [cluster, instance];
  local days(expr) = expr + ' / 86400';
  local yes(bad) = d.words({ '0': ['no', bad], '1': ['yes', c.none] });
  local quotaSteps = d.rising(config.quotaWarningUsed, config.quotaCriticalUsed, c.none);

  d.dashboard('etcdops-details', 'Details', 'Everything that the alerts are based on.', [
    d.row('Members'),
    d.table(
      'Endpoints',
      'Who answers at each endpoint.',
      [
        d.label(cluster, 'Cluster'),
        d.label('url', 'Endpoint', width=200),
        d.label('member', 'Member'),
        d.label('version', 'Version', width=80),
        d.value('%s * %s group_left (member, version) %s\nor %s' % [
          url('endpoint_up'),
          'on (%s, url)' % cluster,
          d.max(d.exporter('endpoint_info'), ['url', 'member', 'version']),
          url('endpoint_up'),
        ], 'Up', mappings=yes(c.vermillion), width=70),
        d.value(url('endpoint_is_leader'), 'Leader', mappings=d.words({ '0': ['', c.none], '1': ['leader', c.sky] }), width=80),
        d.value(url('endpoint_revision'), 'Revision', width=110),
        d.value('count by (%s, url) (%s == 1)' % [cluster, d.max(d.exporter('endpoint_known_issue'), ['url', 'issue'])], 'Known issues', thresholds=d.rising(1, null, c.none), width=110),
      ],
      ['Up', 'Endpoint'],
      none='no endpoint',
      w=16,
    ),
    d.table(
      'Member list',
      'Members that never started, and learners (EtcdMemberNotJoined).',
      [
        d.label(cluster, 'Cluster'),
        d.label('member', 'Member'),
        d.label('learner', 'Learner', width=75),
        d.value(
          '%s * on (%s, member_id) group_right () %s' % [d.max(d.exporter('member_started'), ['member_id']), cluster, d.max(d.exporter('member_info'), ['member_id', 'member', 'learner'])],
          'Started',
          mappings=yes(c.orange),
          width=80,
        ),
      ],
      ['Started'],
      none='unknown',
      w=8,
    ),
    d.graph('Healthy members', '1: a linearizable read through the member succeeds. EtcdQuorumLost, EtcdMemberDown.', [d.query(d.recorded('cluster_member:etcdops_healthy:max'), '{{%s}} {{member}}' % cluster)], min=0, max=1, decimals=0),
    d.graph('Different answers', 'More than 1 if members disagree on the leader, the member list or the cluster id. EtcdMembersDisagree.', [
      d.query('count by (%(c)s, of) (count_values by (%(c)s, of) ("view", %(view)s))' % { c: cluster, view: d.exporter('endpoint_view') }, '{{%s}} {{of}}' % cluster),
    ], min=0, decimals=0, softMax=2),
    d.graph('Data differs', 'The alarm CORRUPT, or different hashes of the same revision. EtcdDataInconsistent.', [
      d.query(d.max(d.exporter('alarm_active', ['alarm="CORRUPT"']), ['member']), '{{%s}} {{member}}' % cluster),
      d.query('1 - ' + d.min(d.exporter('cluster_hash_consistent')), '{{%s}} hashes' % cluster),
    ], min=0, max=1, decimals=0),
    d.graph('Elections', 'Within 15 minutes. Line: EtcdLeaderChanges.', [d.query(d.max('round(increase(%s[15m]))' % d.exporter('endpoint_raft_term')), d.cluster)], thresholds=d.rising(config.leaderChanges, null, c.none), min=0, decimals=0),
    d.graph('Clocks', 'Difference from the other members. Line: EtcdClockSkew.', [d.query(d.recorded('cluster_member:etcdops_clock_difference:seconds'), member)], 's', d.rising(config.clockSkew, null, c.none), min=0),
    d.graph('Time of a linearizable read', 'Through the leader and a quorum.', [d.query(url('endpoint_check_duration_seconds', ['check="linearizable_read"']), member)], 's', min=0),

    d.row('Space'),
    d.graph('Quota used', 'By the database file. Lines: EtcdQuotaLow. At 100%, EtcdAlarmNoSpace.', [d.query(d.recorded('cluster_member:etcdops_quota:used'), member)], 'percentunit', quotaSteps, min=0, max=1, none='quota unknown'),
    d.graph('Database', 'The file, and what is in use of it. The rest is freed by a defragmentation.', [
      d.query(url('endpoint_db_size_bytes'), member + ' file'),
      d.query(url('endpoint_db_in_use_bytes'), member + ' in use'),
    ], 'bytes', min=0),
    d.graph('Free disk', 'Only known where data_dirs is configured. EtcdDiskLow.', [d.query(url('endpoint_disk_free_bytes'), member)], 'bytes', min=0, none='no data_dirs'),
    d.graph('Revision', 'It never falls, except after a restore without a revision bump. EtcdRevisionRegressed.', [d.query(d.recorded('cluster:etcdops_revision:max'), d.cluster)]),
    d.graph('Revisions since the last compaction', 'EtcdCompactionStalled fires without a compaction for %s.' % config.compactionWithin, [
      d.query('%s - %s' % [d.recorded('cluster:etcdops_revision:max'), d.recorded('cluster:etcdops_compact_revision:max')], d.cluster),
    ], min=0),
    d.graph('Largest groups of keys', 'Resources of Kubernetes. Line: EtcdKeysFlood.', [d.query('topk(8, %s)' % d.recorded('cluster_group:etcdops_keys:max'), '{{%s}} {{group}}' % cluster)], thresholds=d.rising(config.floodKeys, null, c.none), min=0, none='not counted'),
    d.graph('Largest resources', 'Size in the newest backup, with old revisions. The largest eight.', [d.query('topk(8, %s)' % d.max(d.exporter('backup_group_bytes', ['prefix!~".+/events/"']), ['group']), '{{%s}} {{group}}' % cluster)], 'bytes', min=0, none='no backup was read'),
    d.graph('Events by namespace', 'The largest eight.', [d.query('topk(8, %s)' % d.max(d.exporter('keyspace_group_keys', ['prefix=~".+/events/"']), ['group']), '{{%s}} {{group}}' % cluster)], min=0, none='not counted'),
    d.graph('Writers', 'The largest eight. Needs the collector writers.', [d.query('topk(8, %s)' % d.max(d.exporter('keyspace_writes_per_second'), ['writer', 'resource']), '{{%s}} {{writer}}: {{resource}}' % cluster)], 'wps', min=0, none='not sampled'),

    d.row("Performance, from etcd's own metrics"),
    d.graph('Disk: WAL fsync', '99th percentile. Line: EtcdDiskSlow.', [d.query(d.recorded('cluster_member:etcd_wal_fsync_seconds:p99'), native)], 's', d.rising(config.fsyncSlow, null, c.none), min=0),
    d.graph('Disk: backend commit', '99th percentile. Line: EtcdDiskSlow.', [d.query(d.recorded('cluster_member:etcd_backend_commit_seconds:p99'), native)], 's', d.rising(config.commitSlow, null, c.none), min=0),
    d.graph('Slow requests', 'See EtcdRequestsSlow.', [d.query(d.recorded('cluster_member:etcdops_read_seconds:median'), '{{member}}')], 's', min=0),
    d.graph('Peers', 'See EtcdPeerUnreachable.', [d.query(d.recorded('cluster_member_peer:etcd_peer_connected:min'), '{{member}} to {{peer}}')], 'short', min=0),
    d.graph('File descriptors', 'See EtcdFileDescriptorsLow.', [d.query(d.recorded('cluster_member:etcd_file_descriptors:used'), '{{member}}')], 'percentunit', min=0),
    d.graph('Watchers', 'See EtcdWatchersHigh.', [d.query(d.recorded('cluster_member:etcd_watchers:max'), '{{member}}')], 'short', min=0),
    d.graph('Failed requests', 'EtcdErrorBudgetBurn fires if more than %g%% fail for long.' % (100 - 100 * config.errorBudgetTarget), [d.query(d.recorded('cluster:etcd_errors:ratio_5m'), d.cluster)], 'percentunit', min=0, softMax=0.01, none='none'),
    d.graph('Requests', 'Unary requests per second.', [d.query(d.sum('rate(%s[$__rate_interval])' % d.etcd('grpc_server_handled_total', ['grpc_type="unary"']), ['grpc_method']), '{{%s}} {{grpc_method}}' % cluster)], 'reqps', min=0),
    d.graph('Memory', 'Resident. EtcdMemoryHigh fires at %g%% of the limit.' % (100 * config.memoryShare), [d.query(etcd('process_resident_memory_bytes'), native)], 'bytes', min=0),
    d.graph('Round trip between members', '99th percentile.', [
      d.query('histogram_quantile(0.99, %s)' % d.sum('rate(%s[$__rate_interval])' % d.etcd('etcd_network_peer_round_trip_time_seconds_bucket'), [instance, 'le']), native),
    ], 's', min=0),

    d.row('Backups and certificates'),
    d.table(
      'Backups',
      'EtcdBackupStale, EtcdBackupInvalid.',
      [
        d.label(cluster, 'Cluster'),
        d.label('store', 'Store'),
        d.value(d.recorded('cluster_store:etcdops_backup_age:intervals'), 'Age', 'suffix: intervals', thresholds=d.rising(config.backupIntervals, null, c.none), decimals=1, width=130),
        d.value(d.max(d.exporter('backup_store_up'), ['store']), 'Readable', mappings=yes(c.orange), width=85),
        d.value(d.min(d.exporter('backup_verified'), ['store']), 'Sound', mappings=yes(c.orange), width=70),
        d.value(d.min(d.exporter('backup_restore_drill_success'), ['store']), 'Restored', mappings=yes(c.orange), width=85),
        d.value(d.max(d.exporter('backup_size_bytes'), ['store']), 'Size', 'bytes', decimals=1, width=90),
      ],
      ['-Age'],
      none='no store is configured',
      w=12,
    ),
    d.table(
      'Certificates',
      'EtcdCertificateExpiring. CA certificates have the role issuer.',
      [
        d.label(cluster, 'Cluster'),
        d.label('role', 'Role', width=80),
        d.label('url', 'Endpoint'),
        d.label('subject', 'Subject'),
        d.value(days(d.recorded('cluster_certificate:etcdops_seconds_left:min')), 'Days left', thresholds=d.falling(config.certificateWarningDays, config.certificateCriticalDays, c.none), decimals=0, width=90),
      ],
      ['Days left'],
      none='no TLS',
      w=12,
    ),
    d.graph('Recovery time', 'Measured by restore drills in the last 12 weeks: from the stored file until etcd and, if the drill starts it, kube-apiserver are ready.', [
      d.query(d.max(d.exporter('backup_restore_drill_recovery_seconds'), ['store', 'phase']), '{{%s}} {{store}}: {{phase}}' % cluster),
    ], 's', min=0, none='no restore drill', w=24, h=7) + { timeFrom: '12w', fieldConfig+: { defaults+: { custom+: { fillOpacity: 60, stacking: { mode: 'normal', group: 'A' } } } } },

    d.row('Monitoring'),
    d.graph('Endpoints with metrics', 'EtcdExporterDown fires if a cluster disappears.', [d.query(d.recorded('cluster:etcdops_endpoints:count'), d.cluster)], min=0, decimals=0),
    d.table(
      'Failing endpoints',
      'tls, auth and dns are errors of the exporter itself (EtcdMonitoringDegraded).',
      [d.label(cluster, 'Cluster'), d.label('url', 'Endpoint'), d.label('reason', 'Reason'), d.value(d.max(d.exporter('endpoint_failure'), ['url', 'reason']), 'Now', width=60)],
      ['Cluster'],
      none='none',
      w=8,
      h=8,
    ),
    d.graph('Failing collectors', 'EtcdMonitoringDegraded.', [d.query('1 - %s > 0' % d.max(d.exporter('exporter_collector_success'), ['collector']), '{{%s}} {{collector}}' % cluster)], min=0, max=1, decimals=0, none='none'),

    d.row('Clusters without access to etcd, from the API server'),
    d.graph('Database', 'EtcdQuotaLow assumes a quota of %g GiB.' % (config.apiserverQuotaBytes / std.pow(2, 30)), [d.query(d.max(d.recorded('apiserver_storage_size_bytes')), d.cluster)], 'bytes', min=0, none='no API server is scraped', w=12),
    d.graph('Objects by resource', 'Line: EtcdKeysFlood.', [d.query('topk(8, %s)' % d.recorded('cluster_group:apiserver_keys:max'), '{{%s}} {{group}}' % cluster)], thresholds=d.rising(config.floodKeys, null, c.none), min=0, none='no API server is scraped', w=12),
  ])
