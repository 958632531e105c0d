// Alerts on failed and slow requests, and on the resources that a member can run out of.
function(config) [
  {
    // Clusters that are having an outage, or had one in the last ten minutes. The outage explains
    // their failed and slow requests.
    record: 'cluster:etcdops_outage:info',
    expr: 'group by (%(clusterLabels)s) (last_over_time(ALERTS{alertname=~"EtcdQuorumLost|EtcdAlarmNoSpace"}[10m]))' % config,
  },
  {
    record: 'cluster:etcd_errors:burning_fast',
    expr: |||
      cluster:etcd_errors:ratio_1h > 14.4 * (1 - %(errorBudgetTarget)s)
      and cluster:etcd_errors:ratio_5m > 14.4 * (1 - %(errorBudgetTarget)s)
    ||| % config,
  },
  {
    // The API server's metrics also cover outages that take down the other sources, and requests
    // that never reach etcd.
    alert: 'EtcdErrorBudgetBurn',
    sources:: ['etcd', 'apiserver'],
    expr: |||
      cluster:etcd_errors:burning_fast unless cluster:etcdops_outage:info
      or on (%(clusterLabel)s)
      cluster:apiserver_etcd_errors:ratio_5m > %(apiserverFailuresCritical)s
      unless on (%(clusterLabel)s) cluster:etcdops_outage:info
      unless on () (etcdops:single_cluster:info and on () (cluster:etcd_errors:burning_fast or cluster:etcdops_outage:info))
    ||| % config,
    'for': '2m',
    labels: { severity: 'critical' },
    annotations: {
      summary: 'Too many etcd requests are failing.',
      description: (
        '{{ $value | humanizePercentage }} of recent requests to cluster %(clusterName)s have failed. '
        + 'The availability objective is {{ %(errorBudgetTarget)s | humanizePercentage }}.'
      ) % config,
    },
  },
  {
    // The ratio of failed requests, or 0 if only raft proposals are failing.
    record: 'cluster:etcd_errors:burning',
    expr: |||
      cluster:etcd_errors:ratio_6h > 6 * (1 - %(errorBudgetTarget)s) and cluster:etcd_errors:ratio_30m > 6 * (1 - %(errorBudgetTarget)s)
      or
      cluster:etcd_errors:ratio_3d > 1 - %(errorBudgetTarget)s and cluster:etcd_errors:ratio_6h > 1 - %(errorBudgetTarget)s
      or
      cluster:etcd_method_errors:ratio_5m > %(methodFailures)s
      or
      0 * max by (%(clusterLabels)s) (cluster_member:etcd_proposals_failed:rate5m > %(proposalsFailed)s)
    ||| % config,
  },
  {
    alert: 'EtcdErrorBudgetBurn',
    sources:: ['etcd', 'apiserver'],
    expr: |||
      cluster:etcd_errors:burning unless on (%(clusterLabels)s) cluster:etcdops_exporter:removed
      or on (%(clusterLabel)s)
      cluster:apiserver_etcd_errors:ratio_5m > %(methodFailures)s
      unless on (%(clusterLabel)s) cluster:etcdops_outage:info
      unless on () (etcdops:single_cluster:info and on () (cluster:etcd_errors:burning or cluster:etcdops_outage:info))
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'Too many etcd requests are failing.',
      description: (
        '{{ if $value }}{{ $value | humanizePercentage }} of recent requests to cluster %(clusterName)s have failed, '
        + 'either across the cluster or for a single gRPC method on one member. '
        + 'The availability objective is {{ %(errorBudgetTarget)s | humanizePercentage }}'
        + '{{ else }}More than %(proposalsFailed)s raft proposals per second are failing on a member of cluster %(clusterName)s{{ end }}.'
      ) % config,
    },
  },
  {
    // The request latency in seconds, or 0 if only the number of slow requests is known.
    record: 'cluster_member:etcdops_request_seconds:slow',
    expr: |||
      (
        cluster_member:etcdops_read_seconds:median > %(typicalRequestSlow)s
        or on (%(clusterLabels)s)
        (
          cluster_member:etcd_request_seconds:p99 > %(requestSlow)s
          or
          0 * (cluster_member:etcd_slow_requests:increase5m > %(slowRequestsLeast)s)
          unless
          cluster_member:etcd_slow_requests:increase5m <= %(slowRequestsShare)s * cluster_member:etcd_operations:increase5m
        )
      )
      unless avg_over_time(cluster_member:etcdops_healthy:max[3m]) < 0.5
    ||| % config,
  },
  {
    alert: 'EtcdRequestsSlow',
    sources:: ['exporter', 'etcd', 'apiserver'],
    limits:: { etcd: 'fully with `--metrics=extensive`' },
    expr: |||
      cluster_member:etcdops_request_seconds:slow
      or on (%(clusterLabel)s)
      (cluster:apiserver_etcd_request_seconds:mean > %(typicalRequestSlow)s or cluster:apiserver_etcd_list_seconds:mean > %(listSlow)s)
      unless on (%(clusterLabel)s) cluster:etcdops_outage:info
      unless on () (etcdops:single_cluster:info and on () (cluster_member:etcdops_request_seconds:slow or cluster:etcdops_outage:info))
    ||| % config,
    'for': '10m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'etcd requests are slow.',
      description: (
        'Some requests to {{ with $labels.member }}member {{ . }} of {{ end }}cluster %(clusterName)s '
        + '{{ if $value }}are taking {{ $value | humanizeDuration }} or longer'
        + '{{ else }}are slow. etcd is reporting many slow applies or slow read indexes{{ end }}.'
      ) % config,
    },
  },
  {
    alert: 'EtcdDiskSlow',
    sources:: ['etcd'],
    expr: |||
      cluster_member:etcd_wal_fsync_seconds:p99 > %(fsyncSlow)s
      or
      cluster_member:etcd_backend_commit_seconds:p99 > %(commitSlow)s
      or
      cluster_member:etcd_wal_fsync_seconds:p99 and cluster_member:etcd_wal_fsync_seconds:median > %(typicalFsyncSlow)s
    ||| % config,
    'for': '10m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'An etcd member has a slow disk.',
      description: 'The 99th percentile disk write latency on member {{ $labels.member }} of cluster %(clusterName)s is {{ $value | humanizeDuration }}.' % config,
    },
  },
  {
    alert: 'EtcdMemoryHigh',
    sources:: ['etcd'],
    limits:: { etcd: 'if a limit is known' },
    expr: |||
      cluster_member:etcd_memory_bytes:max / cluster_member:etcd_memory_limit_bytes:min > %(memoryShare)s
    ||| % config,
    'for': '15m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'An etcd member is close to its memory limit.',
      description: 'Member {{ $labels.member }} of cluster %(clusterName)s is using {{ $value | humanizePercentage }} of its memory limit.' % config,
    },
  },
  {
    alert: 'EtcdFileDescriptorsLow',
    sources:: ['etcd'],
    expr: |||
      cluster_member:etcd_file_descriptors:used > %(fileDescriptorShare)s
    ||| % config,
    'for': '5m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'An etcd member is running out of file descriptors.',
      description: (
        'Member {{ $labels.member }} of cluster %(clusterName)s is using {{ $value | humanizePercentage }} of the file descriptors available to clients. '
        + 'At the limit, etcd stops accepting connections.'
      ) % config,
    },
  },
  {
    // Clients that move from another member or reconnect after a restart are not a leak, so the
    // cluster as a whole must have gained at least half as many watchers as the member. A one-time
    // jump counts as growth for only 15 minutes.
    //
    // In the description, the e0 suffix makes the threshold a float.
    alert: 'EtcdWatchersHigh',
    sources:: ['etcd'],
    expr: |||
      cluster_member:etcd_watchers:max > %(watchersLeast)s
      and cluster_member:etcd_watchers:max > %(watchersFactor)s * cluster_member:etcd_watchers:min1d
      and
      (cluster_member:etcd_watchers:max - cluster_member:etcd_watchers:min1d) / 2 < on (%(clusterLabels)s) group_left
      sum by (%(clusterLabels)s) (cluster_member:etcd_watchers:max) - cluster:etcd_watchers:min1d
      and avg_over_time(cluster_member:etcd_watchers:max[5m]) > 1.002 * avg_over_time(cluster_member:etcd_watchers:max[5m] offset 10m)
      or
      cluster_member:etcd_watchers:max > %(watchersMost)s
    ||| % config,
    'for': '20m',
    keep_firing_for: '10m',
    labels: { severity: 'warning', reason: 'growing' },
    annotations: {
      summary: 'An etcd member has too many watchers.',
      description: (
        'Member {{ $labels.member }} of cluster %(clusterName)s has {{ $value | humanize }} watchers'
        + '{{ if le $value %(watchersMost)se0 }}, and the number is still growing{{ end }}.'
      ) % config,
    },
  },
  {
    alert: 'EtcdWatchersHigh',
    sources:: ['etcd'],
    expr: |||
      quantile_over_time(0.5, cluster_member:etcd_slow_watchers:max[5m]) > %(slowWatchers)s
      or
      quantile_over_time(0.5, cluster_member:etcd_slow_watchers:max[5m]) > %(slowWatchersLeast)s > %(slowWatchersShare)s * cluster_member:etcd_watchers:max
    ||| % config,
    'for': '15m',
    keep_firing_for: '5m',
    labels: { severity: 'warning', reason: 'slow' },
    annotations: {
      summary: 'An etcd member has too many slow watchers.',
      description: 'Member {{ $labels.member }} of cluster %(clusterName)s has {{ $value | humanize }} watchers that are not keeping up with changes.' % config,
    },
  },
]
