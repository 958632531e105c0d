// The dashboard for one cluster. A one-screen summary is followed by collapsed rows, so that every
// alert has a panel.
function(config, d)
  local queries = import 'queries.libsonnet';
  local q = queries(config, d, '%(clusterLabel)s="$cluster_label", etcd_job="$job_label"' % config);

  // Users select a cluster by name. Two hidden variables hold its labels, either of which may be
  // empty.
  local clusters = q.named(queries(config, d, '').clusters, [config.clusterLabel, 'etcd_job']);
  local values(label, expr) = 'query_result(group by (%s) (%s))' % [label, std.strReplace(expr, '\n', ' ')];
  local quoted = '/"(.+)"/';
  local hidden(name, label) = d.variable(
    name=name,
    label=label,
    query=values(label, clusters + 'and on (name) label_replace(vector(1), "name", "$cluster", "", "")'),
    regex=quoted,
  ) { hide: 2, skipUrlSync: true };

  // Aggregates an expression over etcd's own metrics by member of the selected cluster. The second
  // selector covers a cluster label that is added as an external label, after the rules have run.
  local etcd(expr) = |||
    max by (member) (
      (%(expr)s)
      * on (%(targetLabels)s) group_left (member) (
        instance:etcdops_target:info{resolved_cluster="$cluster_label", etcd_job="$job_label"}
        or instance:etcdops_target:info{resolved_cluster="", %(chosen)s}
      )
    )
  ||| % q { expr: expr };

  // Like the etcd function above, but for exporter metrics that have a `url` label.
  local exporter(expr, labels=[]) = |||
    max by (%(labels)s) (
      (%(expr)s)
      * on (%(targetLabels)s, url) group_left (member) instance_url:etcdops_endpoint:info{%(chosen)s}
    )
  ||| % q { expr: expr, labels: std.join(', ', ['member'] + labels) };

  // Selects a metric of the API server that has the same cluster label, or of the only API server.
  local apiserver(metric, selector='') = |||
    %(metric)s{%(clusterLabel)s="$cluster_label", %(selector)s}
    or %(metric)s{%(selector)s} and on () etcdops:single_cluster:info
  ||| % q { metric: metric, selector: selector };

  // Keys by resource. A resource that did not exist an hour ago starts from zero.
  local keys = 'max by (group) (cluster_group:etcdops_keys:max{%s} or on () (%s))' % [q.chosen, apiserver('cluster_group:apiserver_keys:max')];
  local fewestKeys = |||
    min_over_time(%(keys)s[1h:1m])
    * (count_over_time(%(keys)s[1h:1m]) >= bool scalar(count_over_time(group(%(keys)s)[1h:1m])))
  ||| % { keys: keys };

  local yesOrNo = d.words([{ value: 0, text: 'no', color: d.colors.warning }, { value: 1, text: 'yes' }]);

  local summary = [
    d.stat(
      title='Status',
      description=q.statusHelp,
      expr=q.status,
      mappings=q.statusWords,
    ),
    d.stat(
      title='Healthy members',
      description='Number of voting members that are known to be healthy. Alert: EtcdQuorumLost.',
      expr='sum(floor((%(health)s) != 0.5))' % q,
    ),
    d.stat(
      title='Alarm',
      description='Active etcd alarm. Without the exporter, alarms are inferred from a full database or rejected requests. Alerts: EtcdAlarmNoSpace, EtcdDataInconsistent.',
      expr='max(%(alarms)s) or -group(cluster_member:etcd_healthy:max{%(chosen)s} == 1)' % q,
      mappings=q.alarmWords(none='text'),
    ),
    d.stat(
      title='Quota used',
      description='Database size as a percentage of the quota, for the member with the highest usage.',
      expr='max(cluster_member:etcdops_quota:used{%(chosen)s})' % q,
      unit='percentunit',
      thresholds=d.above(config.quotaWarningUsed, config.quotaCriticalUsed, base='text'),
    ),
    d.stat(
      title='Failed requests',
      description='Percentage of requests that failed with a server error in the last five minutes. Streams, administrative requests, and client errors are excluded.',
      expr='cluster:etcd_errors:ratio_5m{%(chosen)s}' % q,
      unit='percentunit',
      decimals=1,
      thresholds=d.above(1 - config.errorBudgetTarget, base='text'),
    ),
    d.stat(
      title='Backup age',
      description='Age of the newest backup that is valid or accepted without full verification. With several backup stores, the one that is furthest behind is shown.',
      expr='max(%(backupAge)s)' % q,
      unit='s',
      mappings=q.neverWords,
      empty='not monitored',
    ),
    d.table(
      title='Alerts',
      description='Firing alerts, followed by pending alerts. Click an alert name to open its runbook.',
      columns=[
        {
          title: 'State',
          expr: 'max by (alertname, subject) (%s)' % q.withSubject(|||
            (%(alerts)s) and ALERTS{%(chosen)s}
            or %(otherAlerts)s and ALERTS{%(clusterLabel)s="$cluster_label"}
            or %(otherAlerts)s and on () etcdops:single_cluster:info
          ||| % q),
          mappings: q.statusWords,
          width: 85,
        },
        { title: 'Alert', label: 'alertname', links: [d.toRunbook], width: 215 },
        { title: 'Subject', label: 'subject' },
      ],
      sort=[{ field: 'State', desc: true }, { field: 'Alert', desc: false }],
      empty='no alert is firing or pending',
      width=10,
      height=7,
    ),
    d.table(
      title='Members',
      description='Cluster members, least healthy first. The "Lost peers" column shows the number of running members that the member cannot reach. Alerts: EtcdMemberDown, EtcdMemberNotJoined.',
      columns=[
        { title: 'Member', label: 'member', width: 190 },
        { title: 'Health', expr: 'max by (member) (%(health)s)' % q, mappings: q.healthWords },
        {
          title: 'Role',
          expr: '%s or %s' % [
            exporter('etcdops_endpoint_is_leader{%(chosen)s, %(exporterSelector)s} - etcdops_endpoint_is_learner' % q),
            etcd('etcd_server_is_leader{%(etcdSelector)s} - etcd_server_is_learner' % q),
          ],
          mappings: d.words([{ value: 1, text: 'leader' }, { value: 0, text: 'follower' }, { value: -1, text: 'learner', color: d.colors.notice }]),
        },
        {
          title: 'Lost peers',
          expr: 'sum by (member) (1 - cluster_member_peer:etcd_peer_connected:min{%(chosen)s})' % q,
          thresholds: d.above(1),
        },
        {
          title: 'Alarm',
          expr: 'max by (member) ((%(alarms)s) and on (member) cluster_member_alarm:etcdops_alarm_active:max{member!="", %(chosen)s})' % q,
          mappings: q.alarmWords(),
        },
        { title: 'Database', expr: 'max by (member) (cluster_member:etcdops_db_size_bytes:max{%(chosen)s})' % q, unit: 'bytes' },
        {
          title: 'WAL fsync',
          expr: 'max by (member) (cluster_member:etcd_wal_fsync_seconds:p99{%(chosen)s}) >= 0' % q,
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
      description='A member is healthy if it serves a linearizable read. Without the exporter, it is healthy if it can be scraped and has a leader.',
      queries=[{ legend: '{{member}}', expr: 'max by (member) (%(health)s)' % q }],
      mappings=q.healthWords,
      empty='unknown',
      width=8,
      height=5,
    ),
    d.graph(
      title='Disk: WAL fsync',
      description='99th percentile of WAL fsync latency. The dashed line is the EtcdDiskSlow threshold.',
      queries=[{ legend: '{{member}}', expr: 'cluster_member:etcd_wal_fsync_seconds:p99{%(chosen)s} >= 0' % q }],
      unit='s',
      thresholds=d.above(config.fsyncSlow),
      empty="needs etcd's own metrics",
      width=8,
      height=5,
    ),
    d.graph(
      title='Round trip to peers',
      description='99th percentile of the round-trip time between members. The dashed line is the EtcdPeerUnreachable threshold.',
      queries=[{ legend: '{{member}} to {{peer}}', expr: 'cluster_member_peer:etcd_round_trip_seconds:p99{%(chosen)s}' % q }],
      unit='s',
      thresholds=d.above(config.roundTripSlow),
      empty="needs peers and etcd's own metrics",
      width=8,
      height=5,
    ),
    d.graph(
      title='Quota used by member',
      description='Database size as a percentage of the quota. The dashed lines are the EtcdQuotaLow thresholds. If only API server metrics are available, the quota is assumed.',
      queries=[{ legend: '{{member}}', expr: 'max by (member) (label_replace(cluster_member:etcdops_quota:used{%(chosen)s}, "member", "database", "member", ""))' % q }],
      unit='percentunit',
      thresholds=q.quotaThresholds,
      softMax=1,
      empty='the quota is unknown',
      width=8,
      height=5,
    ),
    d.graph(
      title='New keys by resource',
      description='The eight resources whose key count has risen the most above its minimum in the preceding hour. A few large objects can also fill the database, so check the sizes in the Keys row.',
      queries=[{ legend: '{{group}}', expr: q.top('(%s) - (%s)' % [keys, fewestKeys]) }],
      softMax=10,
      empty='needs the exporter or the API server',
      width=8,
      height=5,
    ),
    d.graph(
      title='Events by namespace',
      description='The eight namespaces with the most Kubernetes events.',
      queries=[{
        legend: '{{group}}',
        expr: q.top('max by (group) (etcdops_keyspace_group_keys{prefix=~".+/events/", %(chosen)s, %(exporterSelector)s})' % q),
      }],
      empty='no events, or no exporter',
      width=8,
      height=5,
    ),
  ];

  local requests = [
    d.graph(
      title='Requests by method',
      description='Request rate over five minutes, excluding streams, administrative requests, and client errors.',
      queries=[{ legend: '{{grpc_method}}', expr: 'sum by (grpc_method) (cluster_member_method:etcd_requests:increase5m{%(chosen)s}) / 300' % q }],
      unit='reqps',
      empty="needs etcd's own metrics",
    ),
    d.graph(
      title='Failures by method',
      description='Rate of server errors over five minutes. Client errors are not included. Alert: EtcdErrorBudgetBurn.',
      queries=[
        { legend: 'all', expr: 'cluster:etcd_failures:increase5m{%(chosen)s} / 300' % q },
        { legend: '{{member}} {{grpc_method}}', expr: 'cluster_member_method:etcd_failures:increase5m{%(chosen)s} / 300' % q },
      ],
      unit='reqps',
      softMax=1,
      empty="needs etcd's own metrics",
    ),
    d.graph(
      title='Request duration',
      description="Latency of the exporter's linearizable reads, of etcd's slowest method (requires --metrics=extensive), and of the API server's requests to etcd (excluding lists). Alert: EtcdRequestsSlow.",
      queries=[
        { legend: '{{member}} read, median', expr: 'cluster_member:etcdops_read_seconds:median{%(chosen)s}' % q },
        { legend: '{{member}} p99', expr: 'cluster_member:etcd_request_seconds:p99{%(chosen)s}' % q },
        { legend: 'API server, mean', expr: apiserver('cluster:apiserver_etcd_request_seconds:mean') },
      ],
      unit='s',
      empty='needs the exporter, the API server or --metrics=extensive',
    ),
    d.graph(
      title='Slow applies and reads',
      description='Rate of requests that took over 100 ms to apply, and of read indexes that the leader returned late. Alert: EtcdRequestsSlow.',
      queries=[
        { legend: '{{member}} applies', expr: etcd('rate(etcd_server_slow_apply_total{%(etcdSelector)s}[$__rate_interval])' % q) },
        { legend: '{{member}} reads', expr: etcd('rate(etcd_server_slow_read_indexes_total{%(etcdSelector)s}[$__rate_interval])' % q) },
      ],
      unit='ops',
      softMax=1,
      empty="needs etcd's own metrics",
    ),
    d.graph(
      title='Active streams',
      description='Number of open watch and lease keep-alive streams. One watch stream can carry many watchers.',
      queries=[
        {
          legend: '{{member}} watch',
          expr: etcd(|||
            sum by (%(targetLabels)s) (grpc_server_started_total{grpc_method="Watch", %(etcdSelector)s})
            - sum by (%(targetLabels)s) (grpc_server_handled_total{grpc_method="Watch", %(etcdSelector)s})
          ||| % q),
        },
        {
          legend: '{{member}} lease',
          expr: etcd(|||
            sum by (%(targetLabels)s) (grpc_server_started_total{grpc_method="LeaseKeepAlive", %(etcdSelector)s})
            - sum by (%(targetLabels)s) (grpc_server_handled_total{grpc_method="LeaseKeepAlive", %(etcdSelector)s})
          ||| % q),
        },
      ],
      softMax=5,
      empty="needs etcd's own metrics",
    ),
    d.graph(
      title='Watchers',
      description='Number of watchers. Slow watchers are behind the current revision. Alert: EtcdWatchersHigh.',
      queries=[
        { legend: '{{member}}', expr: 'cluster_member:etcd_watchers:max{%(chosen)s}' % q },
        { legend: '{{member}} slow', expr: 'cluster_member:etcd_slow_watchers:max{%(chosen)s}' % q },
      ],
      softMax=5,
      empty="needs etcd's own metrics",
    ),
    d.graph(
      title='Client traffic in',
      description='Bytes per second received from gRPC clients.',
      queries=[{ legend: '{{member}}', expr: etcd('rate(etcd_network_client_grpc_received_bytes_total{%(etcdSelector)s}[$__rate_interval])' % q) }],
      unit='Bps',
      empty="needs etcd's own metrics",
    ),
    d.graph(
      title='Client traffic out',
      description='Bytes per second sent to gRPC clients.',
      queries=[{ legend: '{{member}}', expr: etcd('rate(etcd_network_client_grpc_sent_bytes_total{%(etcdSelector)s}[$__rate_interval])' % q) }],
      unit='Bps',
      empty="needs etcd's own metrics",
    ),
  ];

  local raft = [
    d.timeline(
      title='Peer connections',
      description='State of the connections between running members. Alert: EtcdPeerUnreachable.',
      queries=[{ legend: '{{member}} to {{peer}}', expr: 'cluster_member_peer:etcd_peer_connected:min{%(chosen)s}' % q }],
      mappings=d.words([{ value: 0, text: 'disconnected', color: d.colors.critical }, { value: 1, text: 'connected', color: d.colors.good }]),
      empty="needs peers and etcd's own metrics",
    ),
    d.timeline(
      title='Member agreement',
      description='Whether members agree on the leader, the member list, and the cluster ID. Data is compared only if the hash collector is enabled. Alerts: EtcdMembersDisagree, EtcdDataInconsistent.',
      queries=[
        {
          legend: '{{of}}',
          expr: |||
            max by (of) (etcdops_endpoint_view{%(chosen)s, %(exporterSelector)s})
            == bool min by (of) (etcdops_endpoint_view{%(chosen)s, %(exporterSelector)s})
          ||| % q,
        },
        { legend: 'data', expr: 'min(etcdops_cluster_hash_consistent{%(chosen)s, %(exporterSelector)s})' % q },
      ],
      mappings=d.words([{ value: 0, text: 'disagree', color: d.colors.critical }, { value: 1, text: 'agree', color: d.colors.good }]),
      empty='needs the exporter',
    ),
    d.graph(
      title='Raft proposals',
      description='Rate of committed, applied, and failed proposals. A member that applies fewer proposals than it commits is falling behind.',
      queries=[
        { legend: '{{member}} committed', expr: etcd('rate(etcd_server_proposals_committed_total{%(etcdSelector)s}[$__rate_interval])' % q) },
        { legend: '{{member}} applied', expr: etcd('rate(etcd_server_proposals_applied_total{%(etcdSelector)s}[$__rate_interval])' % q) },
        { legend: '{{member}} failed', expr: etcd('rate(etcd_server_proposals_failed_total{%(etcdSelector)s}[$__rate_interval])' % q) },
      ],
      unit='ops',
      empty="needs etcd's own metrics",
    ),
    d.graph(
      title='Pending proposals',
      description='Number of writes that are waiting for a quorum or for the disk.',
      queries=[{ legend: '{{member}}', expr: etcd('etcd_server_proposals_pending{%(etcdSelector)s}' % q) }],
      softMax=5,
      empty="needs etcd's own metrics",
    ),
    d.graph(
      title='Elections',
      description='Elections, leader changes, and member restarts. The election count comes from the exporter and includes failed elections. Alert: EtcdLeaderChanges.',
      queries=[
        { legend: 'elections in 15 minutes', expr: 'cluster:etcdops_elections:increase15m{%(chosen)s}' % q },
        { legend: 'restarts in 15 minutes', expr: 'sum(cluster_member:etcd_restarts:increase15m{%(chosen)s})' % q },
        { legend: 'new leaders in 15 minutes', expr: 'max(cluster_member:etcd_leader_changes:increase15m{%(chosen)s})' % q },
        {
          legend: 'new leaders in a day',
          expr: 'max(%s)' % etcd('round(increase(etcd_server_leader_changes_seen_total{%(etcdSelector)s}[1d]))' % q),
        },
      ],
      decimals=0,
      softMax=config.leaderChanges,
    ),
    d.graph(
      title='Clock skew',
      description="Absolute difference between each member's clock and the median of all members, after subtracting the measurement error. The dashed line is the EtcdClockSkew threshold.",
      queries=[{ legend: '{{member}}', expr: 'cluster_member:etcdops_clock_difference:seconds{%(chosen)s}' % q }],
      unit='s',
      thresholds=d.above(config.clockSkew),
      softMax=config.clockSkew,
      empty='needs the exporter',
    ),
    d.graph(
      title='Peer traffic in',
      description='Bytes per second received from other members.',
      queries=[{
        legend: '{{member}}',
        expr: etcd('sum without (From) (rate(etcd_network_peer_received_bytes_total{%(etcdSelector)s}[$__rate_interval]))' % q),
      }],
      unit='Bps',
      empty="needs peers and etcd's own metrics",
    ),
    d.graph(
      title='Peer traffic out',
      description='Bytes per second sent to other members.',
      queries=[{
        legend: '{{member}}',
        expr: etcd('sum without (To) (rate(etcd_network_peer_sent_bytes_total{%(etcdSelector)s}[$__rate_interval]))' % q),
      }],
      unit='Bps',
      empty="needs peers and etcd's own metrics",
    ),
  ];

  local storage = [
    d.graph(
      title='Database size',
      description='Size of the database file and of the data in use. Defragmentation frees the difference. Alert: EtcdFragmented.',
      queries=[
        { legend: '{{member}} file', expr: 'cluster_member:etcdops_db_size_bytes:max{%(chosen)s}' % q },
        { legend: '{{member}} in use', expr: 'cluster_member:etcdops_db_in_use_bytes:max{%(chosen)s}' % q },
        { legend: 'file', expr: 'cluster:apiserver_storage_size_bytes:unmonitored{%(chosen)s}' % q },
      ],
      unit='bytes',
    ),
    d.graph(
      title='Disk: backend commit',
      description='99th percentile of backend commit latency. The dashed line is the EtcdDiskSlow threshold.',
      queries=[{ legend: '{{member}}', expr: 'cluster_member:etcd_backend_commit_seconds:p99{%(chosen)s} >= 0' % q }],
      unit='s',
      thresholds=d.above(config.commitSlow),
      empty="needs etcd's own metrics",
    ),
    d.graph(
      title='Free disk space',
      description="Free space on each member's disks. Defragmentation needs room for a copy of the data in use. Alert: EtcdDiskLow.",
      queries=[{ legend: '{{member}} {{disk}}', expr: 'cluster_member_disk:etcdops_disk_free_bytes:min{%(chosen)s}' % q }],
      unit='bytes',
      lowIsBad=true,
      empty='needs data_dirs, or metrics of the node or the volume',
    ),
    d.graph(
      title='Revisions',
      description='The current revision, which must never decrease, and the number of revisions that have not been compacted. Alerts: EtcdRevisionRegressed, EtcdCompactionStalled.',
      queries=[
        { legend: 'current', expr: 'cluster:etcdops_revision:max{%(chosen)s}' % q },
        { legend: 'not compacted', expr: 'cluster:etcdops_revision:max{%(chosen)s} - cluster:etcdops_compact_revision:max' % q },
      ],
    ),
  ];

  local keyspace = [
    d.graph(
      title='Keys by resource',
      description='The eight resources with the most keys, regardless of their size. Alert: EtcdKeysFlood.',
      queries=[{ legend: '{{group}}', expr: q.top(keys) }],
      empty='needs the exporter or the API server',
      height=8,
    ),
    d.graph(
      title='Bytes by resource',
      description="The API server's size estimate for current objects. If that is unavailable, the sizes come from the newest valid backup and include all of its stored revisions, but no later writes.",
      queries=[{
        legend: '{{group}}',
        expr: q.top(|||
          max by (group) (label_join((%(objects)s) * ((%(sizes)s) > 0), "group", " ", "resource", "group"))
          or on ()
          max by (group) (label_replace(
            etcdops_backup_group_bytes{prefix!~".+/events/", %(chosen)s, %(exporterSelector)s}
            unless on (%(targetLabels)s, store) instance_store:etcdops_backup:superseded,
            "group", "$1 (last backup)", "group", "(.*)"
          ))
        ||| % q {
          objects: apiserver('apiserver_resource_objects', config.apiserverSelector),
          sizes: apiserver('apiserver_resource_size_estimate_bytes', config.apiserverSelector),
        }),
      }],
      unit='bytes',
      empty='needs Kubernetes 1.34 or a backup store',
      height=8,
    ),
  ];

  local process = [
    d.graph(
      title='Memory',
      description='Resident memory and the lowest known memory limit. The database size is added to GOMEMLIMIT, which does not cover the memory-mapped file. Alert: EtcdMemoryHigh.',
      queries=[
        { legend: '{{member}}', expr: 'cluster_member:etcd_memory_bytes:max{%(chosen)s}' % q },
        { legend: '{{member}} limit', expr: 'cluster_member:etcd_memory_limit_bytes:min{%(chosen)s}' % q },
      ],
      unit='bytes',
      empty="needs etcd's own metrics",
      width=8,
    ),
    d.graph(
      title='CPU',
      description='CPU usage of the etcd process. 100% is one core.',
      queries=[{ legend: '{{member}}', expr: etcd('rate(process_cpu_seconds_total{%(etcdSelector)s}[$__rate_interval])' % q) }],
      unit='percentunit',
      empty="needs etcd's own metrics",
      width=8,
    ),
    d.graph(
      title='File descriptors',
      description='File descriptors in use, as a percentage of those available to clients. At 100%, etcd stops accepting connections. The dashed line is the EtcdFileDescriptorsLow threshold.',
      queries=[{ legend: '{{member}}', expr: 'cluster_member:etcd_file_descriptors:used{%(chosen)s}' % q }],
      unit='percentunit',
      thresholds=d.above(config.fileDescriptorShare),
      softMax=1,
      empty="needs etcd's own metrics",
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
          expr: exporter('etcdops_endpoint_info{%(chosen)s, %(exporterSelector)s} or 0 * etcdops_endpoint_failure{%(chosen)s, %(exporterSelector)s}' % q, ['url', 'version', 'reason']),
          mappings: yesOrNo,
        },
        { title: 'Failure', label: 'reason' },
        {
          title: 'Known issues',
          expr: exporter('count without (issue, severity) (etcdops_endpoint_known_issue{%(chosen)s, %(exporterSelector)s})' % q, ['url']),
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
          expr: |||
            max by (member, member_id, learner) (etcdops_member_info{%(chosen)s, %(exporterSelector)s})
            * on (member_id) group_left max by (member_id) (etcdops_member_started{%(chosen)s, %(exporterSelector)s})
          ||| % q,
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
          expr: 'min by (role, url, subject) (cluster_certificate:etcdops_seconds_left:min{%(chosen)s})' % q,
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
      description='Whether all exporters are being scraped and their collectors are succeeding. Alerts: EtcdExporterDown, EtcdMonitoringDegraded.',
      queries=[
        {
          legend: 'scrape',
          expr: |||
            0 * group(instance:etcdops_exporter:down{%(chosen)s})
            or group(etcdops_endpoint_up{%(chosen)s, %(exporterSelector)s})
            or 0 * group(cluster:etcdops_exporter:expected{%(chosen)s})
          ||| % q,
        },
        { legend: '{{collector}}', expr: 'min by (collector) (etcdops_exporter_collector_success{%(chosen)s, %(exporterSelector)s})' % q },
      ],
      mappings=d.words([{ value: 0, text: 'failing', color: d.colors.warning }, { value: 1, text: 'working', color: d.colors.good }]),
      empty='needs the exporter',
      height=8,
    ),
  ];

  // Selects a backup or restore drill metric, ignoring nodes whose result has been superseded.
  local newest(of, metric) = |||
    %(metric)s{%(chosen)s, %(exporterSelector)s} unless on (%(targetLabels)s, store) instance_store:etcdops_%(of)s:superseded
  ||| % q { of: of, metric: metric };

  local backups = [
    d.table(
      title='Backups',
      description='State of each backup store. The Age column shows the age of the newest backup that is valid or accepted without full verification. Alerts: EtcdBackupStale, EtcdBackupInvalid.',
      columns=[
        { title: 'Store', label: 'store' },
        { title: 'Age', expr: 'max by (store) (%(backupAge)s)' % q, unit: 's', decimals: 0, mappings: q.neverWords },
        {
          title: 'Recent',
          expr: 'max by (store) (cluster_store:etcdops_backup_age:intervals{%(chosen)s}) <= bool %(backupIntervals)g' % q,
          mappings: yesOrNo,
        },
        { title: 'Readable', expr: 'min by (store) (cluster_store:etcdops_backup_store_up:min{%(chosen)s})' % q, mappings: yesOrNo },
        { title: 'Valid', expr: 'min by (store) (%s)' % newest('backup', 'etcdops_backup_verified'), mappings: yesOrNo },
        {
          title: 'Restored',
          expr: 'min by (store) (%s)' % newest('drill', 'etcdops_backup_restore_drill_success'),
          mappings: yesOrNo,
        },
        { title: 'Size', expr: 'max by (store) (%s)' % newest('backup', 'etcdops_backup_size_bytes'), unit: 'bytes' },
      ],
      sort=[{ field: 'Age', desc: true }],
      empty='no store is configured',
    ),
    d.graph(
      title='Recovery time',
      description='Time to restore a backup, as measured by restore drills in the last 12 weeks. The time covers downloading, verifying, and restoring the snapshot, and then starting etcd and, if the drill uses it, kube-apiserver.',
      queries=[{
        legend: '{{store}}: {{phase}}',
        expr: 'max by (store, phase) (%s)' % newest('drill', 'etcdops_backup_restore_drill_recovery_seconds'),
      }],
      unit='s',
      empty='no restore drill results',
    ) + d.stacked + { timeFrom: '12w' },
  ];

  d.dashboard(
    uid='etcdops-details',
    title='Details',
    description='Health of one etcd cluster, and the metrics behind its alerts.',
    variables=[
      d.variable(name='cluster', label='Cluster', query=values('name', clusters), regex=quoted),
      hidden('cluster_label', config.clusterLabel),
      hidden('job_label', 'etcd_job'),
    ],
    annotations=[
      d.runs(q.chosen),
      d.annotation(
        name='Leader changes',
        expr='max(%s or %s) > 0' % [
          etcd('increase(etcd_server_leader_changes_seen_total{%(etcdSelector)s}[2m])' % q),
          exporter('changes(etcdops_endpoint_is_leader{%(chosen)s, %(exporterSelector)s}[2m])' % q),
        ],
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
