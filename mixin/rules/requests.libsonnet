// Recording rules for failed and slow requests, disk latency, file descriptors and watchers.
function(config)
  local sources = (import '../lib/sources.libsonnet')(config);

  [
    {
      record: 'cluster_member_method:etcd_requests:increase5m',
      expr: sources.etcd(|||
        sum by (%(targetLabels)s, grpc_method) (
          increase(grpc_server_handled_total{
            %(requestSelector)s,
            grpc_code=~"OK|%(failureCodes)s", %(etcdSelector)s}[5m])
        ) > 0
      ||| % config, ['grpc_method']),
    },
    {
      record: 'cluster_member_method:etcd_failures:increase5m',
      expr: sources.etcd(|||
        sum by (%(targetLabels)s, grpc_method) (
          increase(grpc_server_handled_total{
            %(requestSelector)s,
            grpc_code=~"%(failureCodes)s", %(etcdSelector)s}[5m])
        ) > 0
      ||| % config, ['grpc_method']),
    },
    {
      record: 'cluster:etcd_requests:increase5m',
      expr: 'sum by (%(clusterLabels)s) (cluster_member_method:etcd_requests:increase5m)' % config,
    },
    {
      record: 'cluster:etcd_failures:increase5m',
      expr: |||
        sum by (%(clusterLabels)s) (cluster_member_method:etcd_failures:increase5m)
        or 0 * cluster:etcd_requests:increase5m
      ||| % config,
    },
    {
      record: 'cluster:etcd_errors:ratio_5m',
      expr: 'cluster:etcd_failures:increase5m / cluster:etcd_requests:increase5m',
    },

    // On a quiet cluster, a few failed requests produce a high ratio, so a minimum count is
    // required.
    {
      record: 'cluster:etcd_errors:ratio_30m',
      expr: |||
        (avg_over_time(cluster:etcd_failures:increase5m[30m]) > %(errorBudgetLeast)s / 6)
        / avg_over_time(cluster:etcd_requests:increase5m[30m])
      ||| % config,
    },
    {
      record: 'cluster:etcd_errors:ratio_1h',
      expr: |||
        (avg_over_time(cluster:etcd_failures:increase5m[1h]) > %(errorBudgetLeast)s / 12)
        / avg_over_time(cluster:etcd_requests:increase5m[1h])
      ||| % config,
    },
    {
      // Unavailable and Unknown are ignored, because streams also end with them when a client
      // disconnects.
      record: 'cluster_member:etcd_stream_errors:ratio_5m',
      expr: sources.etcd(|||
        (increase(grpc_server_handled_total{grpc_method=~"Watch|LeaseKeepAlive", grpc_code=~"Internal|DataLoss|ResourceExhausted", %(etcdSelector)s}[5m]) > %(errorBudgetLeast)s)
        / ignoring (grpc_code) group_left
        sum without (grpc_code) (increase(grpc_server_handled_total{grpc_method=~"Watch|LeaseKeepAlive", %(etcdSelector)s}[5m]))
      ||| % config),
    },
    {
      // The failure ratio of the worst method on any member. In the overall ratio, many successful
      // reads could hide failing writes.
      record: 'cluster:etcd_method_errors:ratio_5m',
      expr: |||
        max by (%(clusterLabels)s) (
          (cluster_member_method:etcd_failures:increase5m > %(methodFailuresLeast)s) / cluster_member_method:etcd_requests:increase5m
          or cluster_member:etcd_stream_errors:ratio_5m
        )
      ||| % config,
    },
    {
      record: 'cluster:apiserver_etcd_errors:ratio_5m',
      expr: |||
        (sum by (%(clusterLabel)s) (increase(etcd_request_errors_total{%(apiserverSelector)s}[5m])) > %(errorBudgetLeast)s)
        / sum by (%(clusterLabel)s) (increase(etcd_requests_total{%(apiserverSelector)s}[5m]))
      ||| % config,
    },
    {
      record: 'cluster_member:etcd_proposals_failed:rate5m',
      expr: sources.etcd('rate(etcd_server_proposals_failed_total{%(etcdSelector)s}[5m])' % config),
    },
    {
      // The exporter's own successful reads, which require a leader and a quorum.
      record: 'cluster_member:etcdops_read_seconds:median',
      expr: sources.exporter(|||
        quantile_over_time(0.5, etcdops_endpoint_check_duration_seconds{check="linearizable_read", %(exporterSelector)s}[5m])
        unless avg_over_time(etcdops_endpoint_healthy{check="linearizable_read", %(exporterSelector)s}[5m]) <= 0.5
      ||| % config),
    },
    {
      // The slowest method. etcd exposes this histogram only with --metrics=extensive.
      // Authentication has its own threshold, because checking a password is slow by design.
      record: 'cluster_member:etcd_request_seconds:p99',
      expr: sources.etcd(|||
        histogram_quantile(0.99, rate(
          grpc_server_handling_seconds_bucket{grpc_method=~"Range|Put|DeleteRange|Txn|Lease(Grant|Revoke|TimeToLive)", %(etcdSelector)s}[5m]
        )) >= 0
        or
        histogram_quantile(0.99, rate(
          grpc_server_handling_seconds_bucket{grpc_method="Authenticate", %(etcdSelector)s}[5m]
        )) > %(loginSlow)s
      ||| % config),
    },
    {
      // etcd counts requests that take over 100 ms to apply, and read indexes that the leader
      // returns late.
      record: 'cluster_member:etcd_slow_requests:increase5m',
      expr: sources.etcd(|||
        increase(etcd_server_slow_read_indexes_total{%(etcdSelector)s}[5m])
        > increase(etcd_server_slow_apply_total{%(etcdSelector)s}[5m])
        or
        increase(etcd_server_slow_apply_total{%(etcdSelector)s}[5m])
      ||| % config),
    },
    {
      // The operations that a member could count as slow: its own requests and all writes in the
      // cluster.
      record: 'cluster_member:etcd_operations:increase5m',
      expr: |||
        sum by (%(memberLabels)s) (
          cluster_member_method:etcd_requests:increase5m
          or
          %(applied)s
        )
      ||| % config { applied: sources.etcd('increase(etcd_server_proposals_applied_total{%(etcdSelector)s}[5m])' % config) },
    },
    {
      // List requests are excluded, because their duration depends on their size.
      record: 'cluster:apiserver_etcd_request_seconds:mean',
      expr: |||
        sum by (%(clusterLabel)s) (rate(etcd_request_duration_seconds_sum{operation!~"list.*", %(apiserverSelector)s}[5m]))
        /
        sum by (%(clusterLabel)s) (rate(etcd_request_duration_seconds_count{operation!~"list.*", %(apiserverSelector)s}[5m]))
      ||| % config,
    },
    {
      record: 'cluster:apiserver_etcd_list_seconds:mean',
      expr: |||
        sum by (%(clusterLabel)s) (rate(etcd_request_duration_seconds_sum{operation=~"list.*", %(apiserverSelector)s}[5m]))
        /
        sum by (%(clusterLabel)s) (rate(etcd_request_duration_seconds_count{operation=~"list.*", %(apiserverSelector)s}[5m]))
      ||| % config,
    },
    {
      record: 'cluster_member:etcd_wal_fsync_seconds:p99',
      expr: sources.etcd('histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{%(etcdSelector)s}[5m]))' % config),
    },
    {
      record: 'cluster_member:etcd_wal_fsync_seconds:median',
      expr: sources.etcd('histogram_quantile(0.5, rate(etcd_disk_wal_fsync_duration_seconds_bucket{%(etcdSelector)s}[5m]))' % config),
    },
    {
      record: 'cluster_member:etcd_backend_commit_seconds:p99',
      expr: sources.etcd('histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{%(etcdSelector)s}[5m]))' % config),
    },
    {
      // etcd reserves 150 file descriptors (reservedInternalFDNum), and does not use them for
      // clients.
      record: 'cluster_member:etcd_file_descriptors:used',
      expr: sources.etcd(|||
        last_over_time(process_open_fds{%(etcdSelector)s}[5m])
        / (last_over_time(process_max_fds{%(etcdSelector)s}[5m]) - 150)
      ||| % config),
    },
    {
      record: 'cluster_member:etcd_watchers:max',
      expr: sources.etcd('last_over_time(etcd_debugging_mvcc_watcher_total{%(etcdSelector)s}[5m])' % config),
    },
    {
      record: 'cluster_member:etcd_slow_watchers:max',
      expr: sources.etcd('last_over_time(etcd_debugging_mvcc_slow_watcher_total{%(etcdSelector)s}[5m])' % config),
    },
  ]
