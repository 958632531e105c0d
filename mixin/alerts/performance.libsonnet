// Whether etcd serves its clients well, and what it may run out of.
function(config) [
  {
    // These alerts explain failed and slow requests, also for a while afterwards.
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
    // The API server also sees an outage that has taken the other sources with it, and requests
    // that never arrive at etcd.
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
      summary: 'Too many etcd requests fail.',
      description: '{{ $value | humanizePercentage }} of the requests to cluster %(clusterName)s fail. The objective is that {{ %(errorBudgetTarget)s | humanizePercentage }} succeed.' % config,
    },
  },
  {
    // The share of failed requests, or 0 if only proposals fail.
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
      summary: 'Too many etcd requests fail.',
      description: '{{ if $value }}{{ $value | humanizePercentage }} of the requests to cluster %(clusterName)s fail, in total or of one method on one member. The objective is that {{ %(errorBudgetTarget)s | humanizePercentage }} succeed{{ else }}More than %(proposalsFailed)s raft proposals per second fail on a member of cluster %(clusterName)s{{ end }}.' % config,
    },
  },
  {
    // Seconds, or 0 if etcd only counts its slow requests.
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
      summary: 'Requests to etcd take too long.',
      description: 'Requests to {{ with $labels.member }}member {{ . }} of {{ end }}cluster %(clusterName)s {{ if $value }}take {{ $value | humanizeDuration }}{{ else }}are often slow: etcd counts many slow applies or read indexes{{ end }}.' % config,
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
      summary: 'The disk of an etcd member is slow.',
      description: 'On member {{ $labels.member }} of cluster %(clusterName)s, 1%% of the disk writes take {{ $value | humanizeDuration }} or longer. Every request waits for them.' % config,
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
      description: 'Member {{ $labels.member }} of cluster %(clusterName)s uses {{ $value | humanizePercentage }} of its memory limit.' % config,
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
      summary: 'An etcd member is about to refuse new connections.',
      description: 'Member {{ $labels.member }} of cluster %(clusterName)s uses {{ $value | humanizePercentage }} of the file descriptors that it allows for clients.' % config,
    },
  },
  {
    // Clients that move over from another member, or return after a restart, are no leak: the total
    // of the cluster must have gained at least half as many watchers as the member. A single step
    // is growth for only 15 minutes. In the description, e0 makes the threshold a float.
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
      summary: 'An etcd member has too many watchers, or slow ones.',
      description: 'Member {{ $labels.member }} of cluster %(clusterName)s has {{ $value | humanize }} watchers{{ if le $value %(watchersMost)se0 }}, and their number keeps growing{{ end }}.' % config,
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
      summary: 'An etcd member has too many watchers, or slow ones.',
      description: 'Member {{ $labels.member }} of cluster %(clusterName)s has {{ $value | humanize }} watchers that do not keep up with the changes.' % config,
    },
  },
]
