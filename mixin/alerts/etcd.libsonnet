// Alerts from etcd's own metrics.
local quotaLow = import 'quota.libsonnet';

// The quota of the members that a selector matches, or the configured number.
local quotaBytes(config, selector) =
  if config.etcdQuotaBytes == '0' then 'etcd_server_quota_backend_bytes{%s}' % selector else config.etcdQuotaBytes;

// Failed and slow requests. Those of a member without a leader are left to EtcdMemberDown and EtcdQuorumLost.
local requests(config) =
  local fields = config {
    // Streams end with an error code whenever a client disconnects, so they do not count.
    methods: 'grpc_method=~"Range|Put|DeleteRange|Txn|LeaseGrant"',
    // Codes such as FailedPrecondition and NotFound are normal responses, and DataLoss is the CORRUPT alarm.
    codes: 'Unknown|Unavailable|Internal|DeadlineExceeded',
    unlessNoLeader: 'unless on (%(etcdMember)s) min_over_time(etcd_server_has_leader{%(etcdSelector)s}[5m]) == 0' % config,
    quota: quotaBytes(config, config.etcdSelector),
  };

  [
    {
      alert: 'EtcdRequestsFailing',
      expr: |||
        (sum by (%(etcdCluster)s) (
          increase(grpc_server_handled_total{%(methods)s, grpc_code=~"%(codes)s", %(etcdSelector)s}[5m])
          %(unlessNoLeader)s
        ) > %(failuresLeast)s)
        / sum by (%(etcdCluster)s) (increase(grpc_server_started_total{%(methods)s, %(etcdSelector)s}[5m])) > %(failuresCritical)s
      ||| % fields,
      'for': '5m',
      keep_firing_for: '5m',
      labels: { severity: 'critical' },
      annotations: { description: '{{ $value | humanizePercentage }} of recent requests to cluster %(clusterName)s have failed.' % config },
    },
    {
      // Many successful reads could hide failing writes, so each method counts separately. ResourceExhausted
      // means too many requests, unless the database is full. The value is 0 if only proposals are failing.
      alert: 'EtcdRequestsFailing',
      expr: |||
        max by (%(etcdCluster)s) ((
          (sum without (grpc_code) (
            increase(grpc_server_handled_total{%(methods)s, grpc_code=~"%(codes)s|ResourceExhausted", %(etcdSelector)s}[5m])
          ) > %(failuresLeast)s)
          / increase(grpc_server_started_total{%(methods)s, %(etcdSelector)s}[5m]) > %(failuresWarning)s
          or 0 * (rate(etcd_server_proposals_failed_total{%(etcdSelector)s}[5m]) > %(proposalsFailed)s)
        ) %(unlessNoLeader)s)
        unless on (%(etcdCluster)s) max_over_time(etcd_mvcc_db_total_size_in_bytes{%(etcdSelector)s}[5m]) / %(quota)s > 0.95
      ||| % fields,
      'for': '15m',
      keep_firing_for: '5m',
      labels: { severity: 'warning' },
      annotations: {
        description: (
          'On a member of cluster %(clusterName)s, {{ if $value }}{{ $value | humanizePercentage }} of the requests for one method are failing'
          + '{{ else }}more than %(proposalsFailed)s raft proposals per second are failing{{ end }}.'
        ) % config,
      },
    },
    {
      // The histogram needs --metrics=extensive. Without it, etcd still counts requests that take over 100 ms
      // to apply and read indexes that arrive late, and the value is 0. The exporter's alert fires first.
      alert: 'EtcdRequestsSlow',
      expr: |||
        max by (%(etcdMember)s) (
          histogram_quantile(0.99, rate(grpc_server_handling_seconds_bucket{%(methods)s, %(etcdSelector)s}[5m])) > %(requestSlow)s
          or 0 * (increase(etcd_server_slow_apply_total{%(etcdSelector)s}[5m])  # many, and a large share, with the value 0
            + increase(etcd_server_slow_read_indexes_total{%(etcdSelector)s}[5m]) > %(slowRequestsLeast)s
            > %(slowRequestsShare)s * (increase(etcd_mvcc_range_total{%(etcdSelector)s}[5m])
              + increase(etcd_server_proposals_applied_total{%(etcdSelector)s}[5m])))
        ) %(unlessNoLeader)s
      ||| % fields,
      'for': '12m',
      keep_firing_for: '3m',
      labels: { severity: 'warning' },
      annotations: {
        description: (
          'Some requests to member %(memberName)s of cluster %(clusterName)s {{ if $value }}are taking {{ $value | humanizeDuration }} or longer'
          + '{{ else }}are slow. etcd is reporting many slow applies or slow read indexes{{ end }}.'
        ) % config,
      },
    },
  ];

local peers(config) = [
  {
    // A member without a target, such as a deleted pod, is visible only in the leader's failures to reach it.
    // etcd_network_active_peers cannot be used, because it stays at 0 for a removed member. If a scrape fails
    // or the exporter sees an unhealthy member, another rule fires with a better name than the ID.
    alert: 'EtcdMemberDown',
    expr: |||
      group by (%(etcdCluster)s, To) (increase(etcd_network_peer_sent_failures_total{%(etcdSelector)s}[2m]) > 1.5)
      unless on (%(etcdCluster)s, To) label_replace(etcd_server_id{%(etcdSelector)s}, "To", "$1", "server_id", "(.*)")
      unless on (%(etcdCluster)s) up{%(directSelector)s} == 0
      unless on (%(cluster)s) etcdops_member_healthy{%(exporterSelector)s} == 0
    ||| % config,
    'for': '5m',
    keep_firing_for: '2m',
    labels: { severity: 'warning', reason: 'no_target' },
    annotations: { description: 'The members of cluster %(clusterName)s cannot reach member {{ $labels.To }}, and Prometheus has no metrics from it.' % config },
  },
  {
    // Both ends must be running and have a leader. Otherwise, EtcdMemberDown fires. The value is 0 if the link is down.
    alert: 'EtcdPeerUnreachable',
    expr: |||
      max by (%(etcdMember)s, To) (
        label_replace(etcd_network_active_peers{%(etcdSelector)s} == 0, "To", "$1", "Remote", "(.*)")
        or 0 * (increase(etcd_network_peer_sent_failures_total{%(etcdSelector)s}[2m]) > 1.5)
        or histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{%(etcdSelector)s}[5m])) > %(roundTripSlow)s
      )
      and on (%(etcdMember)s) etcd_server_has_leader{%(etcdSelector)s} == 1
      and on (%(etcdCluster)s, To) label_replace(
        etcd_server_id{%(etcdSelector)s} and ignoring (server_id) etcd_server_has_leader{%(etcdSelector)s} == 1, "To", "$1", "server_id", "(.*)")
    ||| % config,
    'for': '10m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      description: (
        'Member %(memberName)s of cluster %(clusterName)s '
        + '{{ if $value }}has a 99th percentile round-trip time of {{ $value | humanizeDuration }} to member {{ $labels.To }}'
        + '{{ else }}cannot reach member {{ $labels.To }}, although both are running{{ end }}.'
      ) % config,
    },
  },
];

local resources(config) =
  local fields = config {
    fsync: 'etcd_disk_wal_fsync_duration_seconds',
    memory: 'process_resident_memory_bytes{%(etcdSelector)s}' % config,
    watchers: 'etcd_debugging_mvcc_watcher_total{%(etcdSelector)s}' % config,
  };

  [
    {
      // Rare stalls cause elections, but no quantile shows them. They are counted, and the value is then 0.
      // Prometheus 3 rewrites le="1" to "1.0", but leaves "1.024" alone.
      alert: 'EtcdDiskSlow',
      expr: |||
        max by (%(etcdMember)s) (
          histogram_quantile(0.99, rate(%(fsync)s_bucket{%(etcdSelector)s}[5m])) > %(fsyncSlow)s
          or histogram_quantile(0.5, rate(%(fsync)s_bucket{%(etcdSelector)s}[5m])) > %(typicalFsyncSlow)s
          or histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{%(etcdSelector)s}[5m])) > %(commitSlow)s
          or 0 * (round(increase(%(fsync)s_count{%(etcdSelector)s}[45m])  # rare stalls, with the value 0
            - ignoring (le) increase(%(fsync)s_bucket{le="1.024", %(etcdSelector)s}[45m])) >= %(fsyncStalls)s)
        )
      ||| % fields,
      'for': '10m',
      keep_firing_for: '5m',
      labels: { severity: 'warning' },
      annotations: {
        description: (
          'The disk of member %(memberName)s of cluster %(clusterName)s {{ if $value }}takes {{ $value | humanizeDuration }} for many writes'
          + '{{ else }}stalled for over a second at least %(fsyncStalls)s times in 45 minutes. Each stall on the leader can cause an election{{ end }}.'
        ) % config,
      },
    },
    {
      // Resident memory includes the mapped database file, which GOMEMLIMIT does not limit. etcd exports
      // GOMEMLIMIT as of 3.6. If several nodes have the member's address, the largest one counts.
      alert: 'EtcdMemoryHigh',
      expr: |||
        max by (%(etcdMember)s) (
          %(memory)s / (go_gc_gomemlimit_bytes{%(etcdSelector)s} + etcd_mvcc_db_total_size_in_bytes{%(etcdSelector)s}) > %(memoryShare)s
          or %(memory)s / on (%(clusterLabel)s, namespace, pod) group_left min by (%(clusterLabel)s, namespace, pod) (
            kube_pod_container_resource_limits{container=~"etcd|etcd-container", resource="memory", %(kubeStateMetricsSelector)s}) > %(memoryShare)s
          or label_replace(%(memory)s, "host", "$1", "instance", "(.*):.*") / on (host) group_left max by (host) (
            label_replace(node_memory_MemTotal_bytes{instance=~".+:.+", %(nodeExporterSelector)s}, "host", "$1", "instance", "(.*):.*")) > %(memoryShare)s
        )
      ||| % fields,
      'for': '15m',
      keep_firing_for: '5m',
      labels: { severity: 'warning' },
      annotations: { description: 'Member %(memberName)s of cluster %(clusterName)s is using {{ $value | humanizePercentage }} of its memory limit.' % config },
    },
    {
      // etcd reserves 150 file descriptors (reservedInternalFDNum). A member at its limit may fail a scrape.
      alert: 'EtcdFileDescriptorsLow',
      expr: |||
        max by (%(etcdMember)s) (
          last_over_time(process_open_fds{%(etcdSelector)s}[5m]) / (last_over_time(process_max_fds{%(etcdSelector)s}[5m]) - 150)
        ) > %(fileDescriptorShare)s
      ||| % config,
      'for': '5m',
      keep_firing_for: '5m',
      labels: { severity: 'warning' },
      annotations: {
        description: (
          'Member %(memberName)s of cluster %(clusterName)s is using {{ $value | humanizePercentage }} of the file descriptors available to clients. '
          + 'At the limit, etcd stops accepting connections.'
        ) % config,
      },
    },
    {
      // The sum does not change when clients move from one member to another. On the first day, the baseline
      // is the last hour's minimum.
      alert: 'EtcdWatchersHigh',
      expr: |||
        sum by (%(etcdCluster)s) (%(watchers)s) > %(watchersLeast)s
          > 1.002 * sum by (%(etcdCluster)s) (%(watchers)s offset 10m)  # and still growing
          > %(watchersFactor)s * (sum by (%(etcdCluster)s) (%(watchers)s offset 1d)  # and far more than yesterday
            or sum by (%(etcdCluster)s) (min_over_time(%(watchers)s[1h])))
        or max by (%(etcdCluster)s) (%(watchers)s) > %(watchersMost)s
      ||| % fields,
      'for': '20m',
      keep_firing_for: '10m',
      labels: { severity: 'warning', reason: 'growing' },
      annotations: { description: 'Cluster %(clusterName)s has {{ $value | humanize }} watchers, far more than expected.' % config },
    },
    {
      alert: 'EtcdWatchersHigh',
      expr: 'max by (%(etcdMember)s) (quantile_over_time(0.5, etcd_debugging_mvcc_slow_watcher_total{%(etcdSelector)s}[5m])) > %(slowWatchers)s' % config,
      'for': '15m',
      keep_firing_for: '5m',
      labels: { severity: 'warning', reason: 'slow' },
      annotations: {
        description: 'Member %(memberName)s of cluster %(clusterName)s has {{ $value | humanize }} watchers that are not keeping up with changes.' % config,
      },
    },
  ];

local monitoring(config) = [
  {
    // A cluster that the exporter sees has no metrics of etcd's own. Or there are none at all, and no
    // exporter whose absence would explain that.
    alert: 'EtcdMonitoringDegraded',
    expr: |||
      group by (%(cluster)s) (etcdops_cluster_has_quorum{%(exporterSelector)s} == 1 unless on (%(cluster)s) etcd_server_has_leader{%(etcdSelector)s})
      or absent(etcd_server_has_leader{%(etcdSelector)s} or up{job=~"%(exporterJobs)s", %(exporterSelector)s}
        or last_over_time(etcdops_endpoint_up{%(exporterSelector)s}[1h]))
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning', reason: 'no_data' },
    annotations: {
      description: (
        "Prometheus is not scraping etcd's own metrics{{ with $labels.%(clusterLabel)s }} with the label %(clusterLabel)s={{ . }}{{ end }} "
        + 'in a job that the rules select, so the alerts that need them cannot fire.'
      ) % config,
    },
  },
] + if config.etcdQuotaBytes != '0' then [] else [
  {
    alert: 'EtcdMonitoringDegraded',
    expr: |||
      group by (%(etcdCluster)s) (etcd_server_has_leader{%(directSelector)s})
      unless on (%(etcdCluster)s) (
        etcd_server_quota_backend_bytes{%(directSelector)s}
        and on (%(etcdCluster)s) grpc_server_started_total{grpc_method="Range", %(directSelector)s}
      )
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning', reason: 'series' },
    annotations: {
      description: (
        'The metrics of cluster %(clusterName)s lack the quota or the gRPC counters, so a full database may go unnoticed. '
        + 'Stop dropping them, or set etcdQuotaBytes.'
      ) % config,
    },
  },
];

// Faults that the exporter also reports. These alerts count only members that are scraped directly. They
// start later and end earlier than the exporter's, so that one inhibition rule removes the duplicate.
local directGroups(config) =
  local fields = config {
    up: 'up{%(directSelector)s}' % config,
    hasLeader: 'etcd_server_has_leader{%(directSelector)s}' % config,
    size: 'etcd_mvcc_db_total_size_in_bytes{%(directSelector)s}' % config,
    inUse: 'etcd_mvcc_db_total_size_in_use_in_bytes{%(directSelector)s}' % config,
    quota: quotaBytes(config, config.directSelector),
    revision: 'etcd_debugging_mvcc_current_revision{%(directSelector)s}' % config,
    compacted: 'etcd_debugging_mvcc_compact_revision{%(directSelector)s}' % config,
    leaderChangesTotal: 'etcd_server_leader_changes_seen_total{%(directSelector)s}' % config,
    rejected: 'increase(grpc_server_handled_total{grpc_method=~"Put|Txn|LeaseGrant", grpc_code="ResourceExhausted", %(directSelector)s}[2m])' % config,
    // With kubeadm's defaults, the targets of kube-prometheus-stack's kube-etcd job are always down.
    andJobHasWorked: 'and on (%(etcdCluster)s) max_over_time(%(up)s[6h]) == 1' % self,
  };
  local quota = quotaLow(config, fields {
    lastQuota: if config.etcdQuotaBytes == '0' then 'last_over_time(%(quota)s[2m])' % fields else fields.quota,
    labels: config.etcdMember,
    database: 'The database of member %(memberName)s of cluster %(clusterName)s' % config,
    // If clients stop writing, only the exporter still sees the alarm.
    unlessFull: |||
      unless on (%(etcdCluster)s) (%(size)s / %(quota)s >= 1
        or %(size)s / %(quota)s > 0.95
          and on (%(etcdCluster)s) %(rejected)s > 0)
      unless on (%(cluster)s) etcdops_alarm_active{alarm="NOSPACE", %(exporterSelector)s} == 1
    ||| % fields,
  });

  local outages = [
    {
      // A member that has a leader and a peer proves that only the scrapes of the others are failing.
      alert: 'EtcdQuorumLost',
      expr: |||
        avg by (%(etcdCluster)s) (%(hasLeader)s or %(up)s) <= 0.5
        %(andJobHasWorked)s
        unless on (%(etcdCluster)s) (%(hasLeader)s == 1
          and on (%(etcdMember)s) etcd_network_active_peers{%(directSelector)s} == 1)
      ||| % fields,
      'for': '2m30s',
      keep_firing_for: '3m',
      labels: { severity: 'critical' },
      annotations: {
        description: (
          'At least half of the members of cluster %(clusterName)s have no leader or cannot be scraped. '
          + 'Do not restart a running member before you have saved a snapshot from it.'
        ) % config,
      },
    },
    {
      // etcd_debugging_server_alarms is unreliable: it increases with every activation, decreases only once,
      // and is reset by a restart. etcd also returns ResourceExhausted for oversized requests, so either the
      // file must be nearly full, or writes must fail repeatedly while none succeeds.
      alert: 'EtcdAlarmNoSpace',
      expr: |||
        max by (%(etcdCluster)s) (%(size)s / %(quota)s) >= 1
        or max by (%(etcdCluster)s) (%(size)s / %(quota)s) > 0.95
          and on (%(etcdCluster)s) %(rejected)s > 0
        or max by (%(etcdCluster)s) (increase(etcd_mvcc_put_total{%(directSelector)s}[2m])) == 0
          and on (%(etcdCluster)s) %(rejected)s > 10
      ||| % fields,
      'for': '1m',
      keep_firing_for: '30s',
      labels: { severity: 'critical' },
      annotations: {
        description: (
          'Cluster %(clusterName)s has reached its quota. '
          + 'Compact the history, delete keys if necessary, defragment the members, and then disarm the NOSPACE alarm.'
        ) % config,
      },
    },
  ];

  local others = [
    {
      alert: 'EtcdMemberDown',
      expr: |||
        group by (%(etcdMember)s) (
          avg_over_time(%(up)s[2m]) <= 0.5
          or avg_over_time(%(hasLeader)s[2m]) <= 0.5
          or changes(process_start_time_seconds{%(directSelector)s}[1h]) >= %(memberOutages)s and %(up)s
        ) %(andJobHasWorked)s
      ||| % fields,
      'for': '5m',
      keep_firing_for: '4m',
      labels: { severity: 'warning' },
      annotations: { description: 'Member %(memberName)s of cluster %(clusterName)s is down, has no leader, or is restarting repeatedly.' % config },
    },
    {
      alert: 'EtcdMemberNotJoined',
      expr: 'max by (%(etcdMember)s) (last_over_time(etcd_server_is_learner{%(directSelector)s}[2m])) == 1' % config,
      'for': '32m',
      labels: { severity: 'warning' },
      annotations: { description: 'Member %(memberName)s of cluster %(clusterName)s is still a learner.' % config },
    },
    {
      // etcd counts one leader change whenever a member starts, so restarts raise the limit. The exporter
      // counts differently, so its alert could start later. Elections that it sees are left to it.
      alert: 'EtcdLeaderChanges',
      expr: |||
        max by (%(etcdCluster)s) (round(increase(%(leaderChangesTotal)s[15m]))) >= %(leaderChangesSeen)s
        unless max by (%(etcdCluster)s) (round(increase(%(leaderChangesTotal)s[15m])))
          < %(leaderChangesSeen)s + sum by (%(etcdCluster)s) (changes(process_start_time_seconds{%(directSelector)s}[15m]))
        unless on (%(cluster)s) changes(etcdops_endpoint_raft_term{%(exporterSelector)s}[15m]) > 0
      ||| % fields,
      'for': '5m',
      keep_firing_for: '1m',
      labels: { severity: 'warning' },
      annotations: { description: 'The leader of cluster %(clusterName)s changed {{ $value }} times in the last 15 minutes. Writes stall during each election.' % config },
    },
    quota.critical { 'for': '11m', keep_firing_for: '3m' },
    quota.warning { 'for': '31m', keep_firing_for: '3m' },
    {
      alert: 'EtcdFragmented',
      expr: |||
        max by (%(etcdMember)s) (
          1 - last_over_time(%(inUse)s[5m]) / last_over_time(%(size)s[5m]) > %(fragmentedFile)s
          and last_over_time(%(inUse)s[5m]) > %(fragmentedInUseBytes)s
        )
      ||| % fields,
      'for': '2h1m',
      labels: { severity: 'warning' },
      annotations: {
        description: 'Defragmenting member %(memberName)s of cluster %(clusterName)s would free {{ $value | humanizePercentage }} of its database file.' % config,
      },
    },
    {
      alert: 'EtcdCompactionStalled',
      expr: |||
        max by (%(etcdCluster)s) (
          %(revision)s - %(revision)s offset %(compactionWithin)s > %(compactionRevisions)s
          and %(compacted)s == %(compacted)s offset %(compactionWithin)s
        )
      ||| % fields,
      'for': '31m',
      keep_firing_for: '3m',
      labels: { severity: 'warning' },
      annotations: {
        description: 'Cluster %(clusterName)s added {{ $value | humanize }} revisions in the last %(compactionWithin)s without a compaction.' % config,
      },
    },
    {
      // Under the CORRUPT alarm, etcd rejects writes with DataLoss.
      alert: 'EtcdDataInconsistent',
      expr: |||
        sum by (%(etcdCluster)s) (
          increase(grpc_server_handled_total{grpc_method=~"Put|Txn|LeaseGrant", grpc_code="DataLoss", %(directSelector)s}[2m])
        ) > 0
      ||| % config,
      'for': '1m',
      keep_firing_for: '2m',
      labels: { severity: 'critical' },
      annotations: { description: 'Cluster %(clusterName)s is rejecting writes because of the CORRUPT alarm.' % config },
    },
    {
      // Only the leader is certain to have every revision.
      alert: 'EtcdRevisionRegressed',
      expr: |||
        max by (%(etcdCluster)s) (max_over_time(%(revision)s[1h]))
        - max by (%(etcdCluster)s) (%(revision)s) > 0
        and on (%(etcdCluster)s) etcd_server_is_leader{%(directSelector)s} == 1
      ||| % fields,
      'for': '2m',
      keep_firing_for: '55m',
      labels: { severity: 'critical' },
      annotations: {
        description: (
          'The revision of cluster %(clusterName)s decreased by at least {{ $value | humanize }}, probably in a restore without a revision bump. '
          + 'Clients with open watches, such as Kubernetes components, will miss changes until they are restarted.'
        ) % config,
      },
    },
  ];

  [
    { name: 'etcdops-etcd-outages', interval: config.outageInterval, rules: outages },
    { name: 'etcdops-etcd-direct', rules: others },
  ];

function(config)
  directGroups(config) + [{ name: 'etcdops-etcd', rules: requests(config) + peers(config) + resources(config) + monitoring(config) }]
