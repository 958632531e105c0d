// The dashboard for one cluster. A one-screen summary is followed by collapsed rows, so that every
// alert has a panel. variables.libsonnet explains the variables in the queries.
function(config, d)
  local q = (import 'queries.libsonnet')(config, d, {
    exporter: '%(clusterLabel)s="$exporter_cluster"' % config,
    etcd: '%(clusterLabel)s="$cluster_label", namespace="$namespace", job="$job"' % config,
    apiserver: '%(clusterLabel)s="$cluster_label"' % config,
    ids: [],
    member: '$member',
  });

  // One series per member from etcd's own metrics, even if several exporters proxy them.
  local perMember(expr, suffix='') = { legend: '{{$member}}' + suffix, expr: 'max by ($member) (%s)' % (expr % q) };
  local rate(metric) = 'rate(%s{%s}[$__rate_interval])' % [metric, q.etcd];
  local p99(histogram) = 'histogram_quantile(0.99, %s) >= 0' % rate(histogram + '_bucket');
  local etcdGraph(title, description, queries, unit='short', thresholds=null, softMax=null, width=12, height=6) =
    d.graph(title, description, queries, unit, thresholds=thresholds, softMax=softMax, empty="needs etcd's own metrics", width=width, height=height);
  local traffic(title, what, metric, width=12) =
    etcdGraph(title, 'Bytes per second %s.' % what, [perMember('sum without (From, To) (%s)' % rate(metric))], 'Bps', width=width);

  // Gives the `member` label to the series that come from etcd's own metrics.
  local asMember(expr) = 'max by (member) (label_replace(%s, "member", "$1", "$member", "(.+)"))' % expr;
  local either(exporter, etcd) = 'max by (member) (%s{%s})\nor on () %s' % [exporter, q.exporter, asMember('%s{%s}' % [etcd, q.etcd])];
  local size = either('etcdops_endpoint_db_size_bytes', 'etcd_mvcc_db_total_size_in_bytes');

  // Like asMember, but finds the exporter's name for the member, so that a table has one row for it.
  local asListedMember(expr) = |||
    max by (member) (max by (instance) (%(expr)s) * on (instance) group_right () (
      etcd_server_id{%(etcd)s} * on (server_id) group_left (member)
      group by (server_id, member) (label_join(etcdops_member_info{member!="", %(exporter)s}, "server_id", "", "member_id"))
      or on (instance) label_join(etcd_server_id{%(etcd)s}, "member", "", "$member")
    ))
  ||| % q { expr: expr };

  // Keeps the series whose `label` is the ID of a running member, and names that member in `peer`.
  // etcd keeps reporting the last round-trip time to a lost peer.
  local toPeers(expr, label) = |||
    (%(expr)s) * on (%(label)s) group_left (peer)
    topk by (%(label)s) (1, label_join(label_join(etcd_server_id{%(etcd)s}, "%(label)s", "", "server_id"), "peer", "", "$member"))
  ||| % q { expr: expr, label: label };
  local perPeer(expr, label) = { legend: '{{$member}} to {{peer}}', expr: 'max by ($member, peer) (%s)' % toPeers(expr, label) };
  local connected = 'etcd_network_active_peers{%(etcd)s}' % q;

  // An alarm on any member makes all members reject writes.
  local health = 'clamp_max(%s, scalar(0.75 * group((%s) > 0) or vector(1)))' % [asMember(q.health), q.alarm];
  local healthWords = d.words([
    { value: 0, text: 'unhealthy', color: d.colors.critical },
    { value: 0.5, text: 'unknown', color: d.colors.unknown },
    { value: 0.75, text: 'no writes', color: d.colors.degraded },
    { value: 1, text: 'healthy', color: d.colors.good },
  ]);
  local yesOrNo = d.words([{ value: 0, text: 'no', color: d.colors.warning }, { value: 1, text: 'yes' }]);

  // Replaces the exporter's two reserved group names.
  local perGroup(expr) = {
    legend: '{{group}}',
    expr: 'label_replace(label_replace(%s, "group", "(others)", "group", "__other__"), "group", "(no group)", "group", "__leaf__")' % expr,
  };

  // Groups under .../events/ are namespaces, and are already included in the `events` group.
  // Kubernetes 1.34 added apiserver_resource_objects, and 1.37 hides apiserver_storage_objects.
  local keys = 'max by (group) (etcdops_keyspace_group_keys{prefix!~".+/events/", %(exporter)s} > 0)' % q;
  local objects = 'max by (resource, group) (apiserver_resource_objects{%(apiserver)s} or on () apiserver_storage_objects{%(apiserver)s})' % q;
  local perResource(select) = [
    perGroup(select(keys)),
    { legend: '{{resource}} {{group}}', expr: '(%s) unless on () %s' % [select(objects), keys] },
  ];

  // The rise above the minimum of the last hour. A resource that is newer than the others starts
  // from zero.
  local newKeys(count) = |||
    topk(8, %(count)s - min_over_time(%(count)s[1h:1m])
    * (count_over_time(%(count)s[1h:1m]) >= bool scalar(count_over_time(group(%(count)s)[1h:1m]))))
  ||| % { count: count };

  local alerts = '%sor %s' % [
    q.alerts('source!="etcd", %(clusterLabel)s="$exporter_cluster"' % q),
    q.alerts('source="etcd", %(clusterLabel)s="$cluster_label", namespace="$namespace", job="$job"' % q),
  ];

  local summary = [
    d.stat(title='Status', description=q.statusHelp, expr=q.status, mappings=q.statusWords),
    d.stat(
      title='Healthy members',
      description='Number of voting members that are known to have a quorum. Alert: EtcdQuorumLost.',
      expr=q.healthy,
    ),
    d.stat(
      title='Alarm',
      description='Active etcd alarm. Without the exporter, alarms are inferred from a full database or rejected requests. Alerts: EtcdAlarmNoSpace, EtcdDataInconsistent.',
      expr='%(alarm)s or -group(etcd_server_has_leader{%(direct)s})' % q,
      mappings=q.alarmWords(none='text'),
    ),
    d.stat(
      title='Quota used',
      description='Database size as a percentage of the quota, for the member with the highest usage.',
      expr='max(%(quota)s)' % q,
      unit='percentunit',
      thresholds=d.above(config.quotaWarningUsed, config.quotaCriticalUsed, base='text'),
    ),
    d.stat(
      title='Failed requests',
      description='Percentage of recent reads and writes that failed with a server error.',
      expr=q.failedShare('', q.etcd),
      unit='percentunit',
      decimals=1,
      thresholds=d.above(config.failuresWarning, config.failuresCritical, base='text'),
    ),
    d.stat(
      title='Backup age',
      description='Age of the newest backup that is valid or accepted without full verification. With several backup stores, the one that is furthest behind is shown.',
      expr='max(%(backupAge)s)' % q,
      unit='s',
      mappings=q.neverWords,
      empty='not monitored',
    ),
    q.alertTable('max by (alertname, subject) (%s)' % q.withSubject(alerts), height=7),
    d.table(
      title='Members',
      description='Cluster members, least healthy first. The "Lost peers" column shows the number of running members that the member cannot reach. Alerts: EtcdMemberDown, EtcdMemberNotJoined.',
      columns=[
        { title: 'Member', label: 'member', width: 190 },
        { title: 'Health', expr: health, mappings: healthWords },
        {
          title: 'Role',
          expr: |||
            -group by (member) (etcdops_member_info{learner="true", %(exporter)s})
            or max by (member) (etcdops_endpoint_is_leader{%(exporter)s})
            or on () %(role)s
          ||| % q { role: asMember('etcd_server_is_leader{%(etcd)s} - etcd_server_is_learner' % q) },
          mappings: d.words([{ value: 1, text: 'leader' }, { value: 0, text: 'follower' }, { value: -1, text: 'learner', color: d.colors.notice }]),
        },
        { title: 'Lost peers', expr: asListedMember('sum without (Remote, peer) (%s)' % toPeers('1 - ' + connected, 'Remote')), thresholds: d.above(1) },
        { title: 'Alarm', expr: 'max by (member) (%(reportedAlarms)s)' % q, mappings: q.alarmWords() },
        { title: 'Database', expr: size, unit: 'bytes' },
        {
          title: 'WAL fsync',
          expr: asListedMember(p99('etcd_disk_wal_fsync_duration_seconds')),
          unit: 's',
          decimals: 0,
          thresholds: d.above(config.fsyncSlow),
        },
      ],
      sort=[{ field: 'Health', desc: false }, { field: 'Member', desc: false }],
      empty="needs the exporter or etcd's own metrics",
      width=14,
      height=7,
    ),
    d.timeline(
      title='Health',
      description='A member is healthy if it serves a linearizable read and no alarm is active. Without the exporter, it must be scraped and have a leader.',
      queries=[{ legend: '{{member}}', expr: health }],
      mappings=healthWords,
      empty='unknown',
      width=8,
      height=5,
    ),
    etcdGraph(
      title='Disk: WAL fsync',
      description='99th percentile of WAL fsync latency. The dashed line is the EtcdDiskSlow threshold.',
      queries=[perMember(p99('etcd_disk_wal_fsync_duration_seconds'))],
      unit='s',
      thresholds=d.above(config.fsyncSlow),
      width=8,
      height=5,
    ),
    d.graph(
      title='Round trip to peers',
      description='99th percentile of the round-trip time between running members. The dashed line is the EtcdPeerUnreachable threshold.',
      queries=[perPeer(p99('etcd_network_peer_round_trip_time_seconds'), 'To')],
      unit='s',
      thresholds=d.above(config.roundTripSlow),
      empty="needs etcd's own metrics from two members",
      width=8,
      height=5,
    ),
    d.graph(
      title='Quota used by member',
      description='Database size as a percentage of the quota. The dashed lines are the EtcdQuotaLow thresholds. If only API server metrics are available, the quota is assumed.',
      queries=[{ legend: '{{member}}', expr: 'label_replace(%s, "member", "database", "member", "")' % asMember(q.quota) }],
      unit='percentunit',
      thresholds=q.quotaThresholds,
      softMax=1,
      empty='the quota is unknown',
      width=8,
      height=5,
    ),
    d.graph(
      title='New keys by resource',
      description='The resources whose key count has risen the most above its minimum in the preceding hour. A few large objects can also fill the database, so check the sizes in the Keys row.',
      queries=perResource(newKeys),
      softMax=10,
      empty='no keys, or no exporter or API server',
      width=8,
      height=5,
    ),
    d.graph(
      title='Events by namespace',
      description='The eight namespaces with the most Kubernetes events.',
      queries=[perGroup(q.top('max by (group) (etcdops_keyspace_group_keys{prefix=~".+/events/", %(exporter)s} > 0)' % q))],
      empty='no events, or no exporter',
      width=8,
      height=5,
    ),
  ];

  local perMethod(codes) = 'max by ($member, grpc_method, grpc_code) (%s)' % q.requests(codes);
  local openStreams(method) = |||
    grpc_server_started_total{grpc_method="%(method)s", %(etcd)s}
    - sum without (grpc_code) (grpc_server_handled_total{grpc_method="%(method)s", %(etcd)s})
  ||| % q { method: method };

  local requests = [
    etcdGraph(
      title='Requests by method',
      description='Rate of reads and writes, excluding client errors.',
      queries=[{ legend: '{{grpc_method}}', expr: 'sum by (grpc_method) (%s) > 0' % perMethod('OK|' + q.failureCodes) }],
      unit='reqps',
    ),
    etcdGraph(
      title='Failures by method',
      description='Rate of server errors. Client errors are not included. Alert: EtcdRequestsFailing.',
      queries=[
        { legend: 'all', expr: 'sum(%s)' % perMethod(q.failureCodes) },
        { legend: '{{$member}} {{grpc_method}}', expr: 'sum by ($member, grpc_method) (%s) > 0' % perMethod(q.failureCodes) },
      ],
      unit='reqps',
      softMax=1,
    ),
    d.graph(
      title='Request duration',
      description="Latency of the exporter's linearizable reads, of etcd's slowest method (requires --metrics=extensive), and of the API server's requests to etcd (excluding lists). Alert: EtcdRequestsSlow.",
      queries=[
        { legend: '{{member}} read', expr: 'min by (member) (etcdops_endpoint_check_duration_seconds{check="linearizable_read", %(exporter)s})' % q },
        perMember('histogram_quantile(0.99, rate(grpc_server_handling_seconds_bucket{grpc_method=~"Range|Put|DeleteRange|Txn", %(etcd)s}[$__rate_interval])) >= 0', ' p99'),
        {
          legend: 'API server, mean',
          expr: |||
            sum(rate(etcd_request_duration_seconds_sum{operation!~"list.*", %(apiserver)s}[$__rate_interval]))
            / sum(rate(etcd_request_duration_seconds_count{operation!~"list.*", %(apiserver)s}[$__rate_interval]))
          ||| % q,
        },
      ],
      unit='s',
      empty='needs the exporter, the API server or --metrics=extensive',
    ),
    etcdGraph(
      title='Slow applies and reads',
      description='Rate of requests that took over 100 ms to apply, and of read indexes that the leader returned late. Alert: EtcdRequestsSlow.',
      queries=[perMember(rate('etcd_server_slow_apply_total'), ' applies'), perMember(rate('etcd_server_slow_read_indexes_total'), ' reads')],
      unit='ops',
      softMax=1,
    ),
    etcdGraph(
      title='Active streams',
      description='Number of open watch and lease keep-alive streams. One watch stream can carry many watchers.',
      queries=[perMember(openStreams('Watch'), ' watch'), perMember(openStreams('LeaseKeepAlive'), ' lease')],
      softMax=5,
    ),
    etcdGraph(
      title='Watchers',
      description='Number of watchers. Slow watchers are behind the current revision. Alert: EtcdWatchersHigh.',
      queries=[perMember('etcd_debugging_mvcc_watcher_total{%(etcd)s}'), perMember('etcd_debugging_mvcc_slow_watcher_total{%(etcd)s}', ' slow')],
      softMax=5,
    ),
    traffic('Client traffic in', 'received from gRPC clients', 'etcd_network_client_grpc_received_bytes_total'),
    traffic('Client traffic out', 'sent to gRPC clients', 'etcd_network_client_grpc_sent_bytes_total'),
  ];

  // The increase of a counter in each step. It aggregates first, because several exporters may see
  // one event in different steps.
  local perStep(label, counter) = std.join('\n- ', [
    'max by (%s) (%s)' % [label, counter % q { offset: offset }]
    for offset in ['', ' offset $__interval']
  ]);
  local stalls = 'etcd_disk_wal_fsync_duration_seconds_count{%(etcd)s}%(offset)s - ignoring (le) etcd_disk_wal_fsync_duration_seconds_bucket{le="1.024", %(etcd)s}%(offset)s';

  local raft = [
    d.graph(
      title='Stalls and elections',
      description='WAL fsyncs that took over 1.024 s, heartbeats that the leader sent late, and elections. If stalls precede the elections, the disk of that member is the cause. Late heartbeats without stalls suggest a lack of CPU. With the exporter, failed elections count too. Alerts: EtcdDiskSlow, EtcdLeaderChanges.',
      queries=[
        { legend: '{{$member}} fsync stalls', expr: perStep('$member', stalls) + ' > 0' },
        { legend: '{{$member}} missed heartbeats', expr: perStep('$member', 'etcd_server_heartbeat_send_failures_total{%(etcd)s}%(offset)s') + ' > 0' },
        {
          legend: 'elections',
          expr: '%s >= 0\nor %s >= 0' % [
            perStep('', 'etcdops_endpoint_raft_term{%(exporter)s}%(offset)s'),
            perStep('', 'etcd_server_leader_changes_seen_total{%(etcd)s}%(offset)s'),
          ],
        },
      ],
      softMax=3,
      empty="needs the exporter or etcd's own metrics",
    ) + d.bars({ elections: 'purple' }),
    etcdGraph(
      title='Leader changes in a day',
      description='Leader changes and member restarts in the preceding 24 hours. A member that restarts also sees a new leader.',
      queries=[
        { legend: 'new leaders', expr: 'round(max(increase(etcd_server_leader_changes_seen_total{%(etcd)s}[1d])))' % q },
        perMember('changes(process_start_time_seconds{%(etcd)s}[1d]) > 0', ' restarts'),
      ],
      softMax=5,
    ),
    d.timeline(
      title='Peer connections',
      description='State of the connections between running members. Alert: EtcdPeerUnreachable.',
      queries=[perPeer(connected, 'Remote')],
      mappings=d.words([{ value: 0, text: 'disconnected', color: d.colors.critical }, { value: 1, text: 'connected', color: d.colors.good }]),
      empty="needs etcd's own metrics from two members",
    ),
    d.timeline(
      title='Member agreement',
      description='Whether members agree on the leader, the member list, and the cluster ID. Data is compared only if the hash collector is enabled. Alerts: EtcdMembersDisagree, EtcdDataInconsistent.',
      queries=[
        { legend: '{{of}}', expr: 'max by (of) (etcdops_endpoint_view{%(exporter)s}) == bool min by (of) (etcdops_endpoint_view{%(exporter)s})' % q },
        { legend: 'data', expr: 'min(etcdops_cluster_hash_consistent{%(exporter)s})' % q },
      ],
      mappings=d.words([{ value: 0, text: 'disagree', color: d.colors.critical }, { value: 1, text: 'agree', color: d.colors.good }]),
      empty='needs the exporter',
    ),
    etcdGraph(
      title='Raft proposals',
      description='Rate of committed, applied, and failed proposals. A member that applies fewer proposals than it commits is falling behind.',
      queries=[perMember(rate('etcd_server_proposals_%s_total' % state), ' ' + state) for state in ['committed', 'applied', 'failed']],
      unit='ops',
    ),
    etcdGraph(
      title='Pending proposals',
      description='Number of writes that are waiting for a quorum or for the disk.',
      queries=[perMember('etcd_server_proposals_pending{%(etcd)s}')],
      softMax=5,
    ),
    traffic('Peer traffic in', 'received from other members', 'etcd_network_peer_received_bytes_total', width=8),
    traffic('Peer traffic out', 'sent to other members', 'etcd_network_peer_sent_bytes_total', width=8),
    d.graph(
      title='Clock skew',
      description="Difference between each member's clock and the median of all members, after subtracting the measurement error. The dashed line is the EtcdClockSkew threshold.",
      queries=[{
        legend: '{{member}}',
        expr: |||
          clamp_min(min by (member) (
            abs(%(skew)s - ignoring (url, member) group_left quantile without (url, member) (0.5, %(skew)s))
            - etcdops_endpoint_clock_skew_error_seconds{%(exporter)s}
          ), 0)
        ||| % q { skew: 'etcdops_endpoint_clock_skew_seconds{%(exporter)s}' % q },
      }],
      unit='s',
      thresholds=d.above(config.clockSkew),
      softMax=config.clockSkew,
      empty='needs the exporter',
      width=8,
    ),
  ];

  local revision = 'max(etcdops_cluster_revision{%(exporter)s} or on () etcd_debugging_mvcc_current_revision{%(etcd)s})' % q;

  local storage = [
    d.graph(
      title='Database size',
      description='Size of the database file and of the data in use. Defragmentation frees the difference. Alert: EtcdFragmented.',
      queries=[
        { legend: '{{member}} file', expr: '%s\nor on () max(apiserver_storage_size_bytes{%s})' % [size, q.apiserver] },
        { legend: '{{member}} in use', expr: either('etcdops_endpoint_db_in_use_bytes', 'etcd_mvcc_db_total_size_in_use_in_bytes') },
      ],
      unit='bytes',
    ),
    etcdGraph(
      title='Disk: backend commit',
      description='99th percentile of backend commit latency. The dashed line is the EtcdDiskSlow threshold.',
      queries=[perMember(p99('etcd_disk_backend_commit_duration_seconds'))],
      unit='s',
      thresholds=d.above(config.commitSlow),
    ),
    d.graph(
      title='Free disk space',
      description="Free space on each member's disks. Defragmentation needs room for a copy of the data in use. Alert: EtcdDiskLow.",
      queries=[{ legend: '{{member}} {{disk}}', expr: 'min by (member, disk) (etcdops_endpoint_disk_free_bytes{%(exporter)s})' % q }],
      unit='bytes',
      lowIsBad=true,
      empty='needs the exporter with data_dirs',
    ),
    d.graph(
      title='Revisions',
      description='The current revision, which must never decrease, and the number of revisions that have not been compacted. Alerts: EtcdRevisionRegressed, EtcdCompactionStalled.',
      queries=[
        { legend: 'current', expr: revision },
        {
          legend: 'not compacted',
          expr: revision + '\n- max(etcdops_cluster_compact_revision{%(exporter)s} or on () clamp_min(etcd_debugging_mvcc_compact_revision{%(etcd)s}, 0))' % q,
        },
      ],
      empty="needs the exporter or etcd's own metrics",
    ),
  ];

  // Selects a backup metric from the exporter with the newest result, because every node may have
  // a store of the same name.
  local newest(metric, timestamp='etcdops_backup_timestamp_seconds', matchers=q.exporter) =
    '%s{%s}\nand on (instance, store) topk by (store) (1, %s{%s})' % [metric, matchers, timestamp, q.exporter];
  local newestDrill(metric) = newest(metric, 'etcdops_backup_restore_drill_timestamp_seconds');

  local objectSizes = 'apiserver_resource_size_estimate_bytes{%(apiserver)s}' % q;
  local backupSizes = newest('etcdops_backup_group_bytes', matchers='prefix!~".+/events/", ' + q.exporter);

  local keyspace = [
    d.graph(
      title='Keys by resource',
      description='The eight resources with the most keys, regardless of their size. Alert: EtcdKeysFlood.',
      queries=perResource(q.top),
      empty='no keys, or no exporter or API server',
      height=8,
    ),
    d.graph(
      title='Bytes by resource',
      description="The API server's size estimate for current objects. If that is unavailable, the sizes come from the newest valid backup and include all of its stored revisions, but no later writes.",
      queries=[
        { legend: '{{resource}} {{group}}', expr: q.top('max by (resource, group) (apiserver_resource_objects{%s} * (%s > 0))' % [q.apiserver, objectSizes]) },
        perGroup(q.top('max by (group) (%s) > 0 unless on () %s' % [backupSizes, objectSizes])) { legend+: ' (last backup)' },
      ],
      unit='bytes',
      empty='needs Kubernetes 1.34 or a backup store',
      height=8,
    ),
  ];

  local process = [
    etcdGraph(
      title='Memory',
      description='Resident memory, and GOMEMLIMIT if it is set (etcd 3.6 or later). The database size is added to the limit, which does not cover the memory-mapped file. Alert: EtcdMemoryHigh.',
      queries=[
        perMember('process_resident_memory_bytes{%(etcd)s}'),
        perMember('(go_gc_gomemlimit_bytes{%(etcd)s} < 1e18) + etcd_mvcc_db_total_size_in_bytes', ' limit'),
      ],
      unit='bytes',
      width=8,
    ),
    etcdGraph(
      title='CPU',
      description='CPU usage of the etcd process. 100% is one core.',
      queries=[perMember(rate('process_cpu_seconds_total'))],
      unit='percentunit',
      width=8,
    ),
    etcdGraph(
      title='File descriptors',
      description='File descriptors in use, as a percentage of the limit minus the 150 that etcd reserves. At 100%, etcd stops accepting connections. The dashed line is the EtcdFileDescriptorsLow threshold.',
      queries=[perMember('process_open_fds{%(etcd)s} / (process_max_fds{%(etcd)s} - 150)')],
      unit='percentunit',
      thresholds=d.above(config.fileDescriptorShare),
      softMax=1,
      width=8,
    ),
  ];

  local endpoints = [
    d.table(
      title='Endpoints',
      description='Endpoints that the exporter checks. TLS, authentication, and DNS failures count as monitoring problems, not as member failures. Known issues are etcd bugs that a later release fixes. Alert: EtcdMonitoringDegraded.',
      columns=[
        { title: 'Member', label: 'member' },
        { title: 'URL', label: 'url', width: 200 },
        { title: 'Version', label: 'version' },
        {
          title: 'Up',
          expr: 'max by (member, url, version, reason) (etcdops_endpoint_info{%(exporter)s} or 0 * etcdops_endpoint_failure{%(exporter)s})' % q,
          mappings: yesOrNo,
        },
        { title: 'Failure', label: 'reason' },
        {
          title: 'Known issues',
          expr: 'max by (member, url) (count without (issue, severity) (etcdops_endpoint_known_issue{%(exporter)s}))' % q,
          thresholds: d.above(1),
          width: 115,
        },
      ],
      sort=[{ field: 'Up', desc: false }, { field: 'Member', desc: false }],
      empty='needs the exporter',
    ),
    d.table(
      title='Member list',
      description='All members, including learners and members that have never started. Alert: EtcdMemberNotJoined.',
      columns=[
        { title: 'Member', label: 'member' },
        { title: 'ID', label: 'member_id' },
        { title: 'Learner', label: 'learner' },
        {
          title: 'Started',
          expr: 'max by (member, member_id, learner) (etcdops_member_info{member!="", %(exporter)s} or 0 * etcdops_member_info{%(exporter)s})' % q,
          mappings: yesOrNo,
        },
      ],
      sort=[{ field: 'Started', desc: false }, { field: 'Member', desc: false }],
      empty='needs the exporter',
    ),
    d.table(
      title='Certificates',
      description='Time until each certificate expires. CA certificates are listed with the role "issuer". Alert: EtcdCertificateExpiring.',
      columns=[
        { title: 'Role', label: 'role', width: 90 },
        { title: 'Location', label: 'url' },
        { title: 'Subject', label: 'subject' },
        {
          title: 'Expires in',
          expr: 'min by (role, url, subject) (etcdops_certificate_not_after_timestamp_seconds{%(exporter)s}) - time()' % q,
          unit: 's',
          decimals: 0,
          width: 100,
        },
      ],
      sort=[{ field: 'Expires in', desc: false }],
      empty='no TLS, or no exporter',
      height=8,
    ),
    d.timeline(
      title='Exporter',
      description='Whether all exporters are being scraped and their collectors are succeeding, and any other problem that they report. Alerts: EtcdExporterDown, EtcdMonitoringDegraded.',
      queries=[
        { legend: 'scrape', expr: 'min(up{job=~"%(exporterJobs)s", %(exporter)s})' % q },
        { legend: '{{collector}}', expr: 'min by (collector) (etcdops_exporter_collector_success{%(exporter)s})' % q },
        { legend: 'problem: {{reason}}', expr: '0 * group by (reason) (etcdops_exporter_problem{%(exporter)s})' % q },
      ],
      mappings=d.words([{ value: 0, text: 'failing', color: d.colors.warning }, { value: 1, text: 'working', color: d.colors.good }]),
      empty='needs the exporter',
      height=8,
    ),
  ];

  local backups = [
    d.table(
      title='Backups',
      description='State of each backup store. The Age column shows the age of the newest backup that is valid or accepted without full verification. Alerts: EtcdBackupStale, EtcdBackupInvalid.',
      columns=[
        { title: 'Store', label: 'store' },
        { title: 'Age', expr: q.backupAge, unit: 's', decimals: 0, mappings: q.neverWords },
        {
          title: 'Recent',
          expr: '(%(backupAge)s) <= bool %(backupIntervals)g * max by (store) (etcdops_backup_interval_seconds{%(exporter)s})' % q,
          mappings: yesOrNo,
        },
        { title: 'Readable', expr: 'min by (store) (etcdops_backup_store_up{%(exporter)s})' % q, mappings: yesOrNo },
        { title: 'Valid', expr: 'min by (store) (%s)' % newest('etcdops_backup_verified'), mappings: yesOrNo },
        { title: 'Restored', expr: 'min by (store) (%s)' % newestDrill('etcdops_backup_restore_drill_success'), mappings: yesOrNo },
        { title: 'Size', expr: 'max by (store) (%s)' % newest('etcdops_backup_size_bytes'), unit: 'bytes' },
      ],
      sort=[{ field: 'Age', desc: true }],
      empty='no store is configured',
    ),
    d.graph(
      title='Recovery time',
      description='Time to restore a backup, as measured by restore drills in the last 12 weeks. The time covers downloading, verifying, and restoring the snapshot, and then starting etcd and, if the drill uses it, kube-apiserver.',
      queries=[{ legend: '{{store}}: {{phase}}', expr: 'max by (store, phase) (%s)' % newestDrill('etcdops_backup_restore_drill_recovery_seconds') }],
      unit='s',
      empty='no restore drill results',
    ) + d.stacked + { timeFrom: '12w' },
  ];

  d.dashboard(
    uid='etcdops-details',
    title='Details',
    description='Health of one etcd cluster, and the metrics behind its alerts.',
    variables=(import 'variables.libsonnet')(config, d),
    annotations=[
      d.runs(q.remediator),
      d.annotation(
        name='Leader changes',
        expr='max(increase(etcd_server_leader_changes_seen_total{%(etcd)s}[2m]) or changes(etcdops_endpoint_is_leader{%(exporter)s}[2m])) > 0' % q,
        text='A member has seen a new leader.',
        color='orange',
      ),
    ],
    panels=summary + [
      d.row('Requests and clients', requests),
      d.row('Raft and peers', raft),
      d.row('Database and disk', storage),
      d.row('Keys', keyspace),
      d.row('Memory, CPU, and file descriptors', process),
      d.row('Endpoints and certificates (with the exporter)', endpoints),
      d.row('Backups (with a backup store)', backups),
    ],
  )
