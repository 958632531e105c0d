// Recording rules that query hours or days of data. Their group is evaluated less often.
function(config) [
  {
    record: 'cluster_instance:etcdops_owner:remembered',
    expr: 'last_over_time(cluster_instance:etcdops_owner:state[%(forgetAfter)s])' % config,
  },
  {
    record: 'cluster_member:etcd_server_id:remembered',
    expr: 'last_over_time(cluster_member:etcd_server_id:info{etcd_job!=""}[%(forgetAfter)s])' % config,
  },
  {
    record: 'cluster:apiserver:remembered',
    expr: 'group by (%(clusterLabel)s) (last_over_time(cluster:apiserver_storage_size_bytes:unmonitored[%(forgetAfter)s]))' % config,
  },
  {
    record: 'cluster_member:etcdops_revision:max1d',
    expr: 'max_over_time(cluster_member:etcdops_revision:max[1d] offset 5m)',
  },
  {
    record: 'cluster_member:etcd_watchers:min1d',
    expr: 'min_over_time(cluster_member:etcd_watchers:max[1d])',
  },
  {
    // Using the 30-minute peak hides the dip during a restart.
    record: 'cluster:etcd_watchers:peak',
    expr: 'sum by (%(clusterLabels)s) (max_over_time(cluster_member:etcd_watchers:max[30m]))' % config,
  },
  {
    record: 'cluster:etcd_watchers:min1d',
    expr: 'min_over_time(cluster:etcd_watchers:peak[1d])',
  },
  {
    record: 'cluster_member:etcdops_quota:predicted',
    expr: 'predict_linear(cluster_member:etcdops_quota:in_use_peak[6h], %(quotaWarningHours)s * 3600)' % config,
  },
  {
    // A downsampled copy of the key counts, which makes the one-day average below cheaper to
    // compute.
    record: 'cluster_source_group:etcdops_keys:sampled',
    expr: 'cluster_source_group:etcdops_keys:max',
  },
  {
    // The average of the last day. For a new group in a known cluster, it is 0. During the first
    // hour of monitoring, it is the lowest count so far.
    record: 'cluster_source_group:etcdops_keys:usual',
    expr: |||
      avg_over_time(cluster_source_group:etcdops_keys:sampled[1d] offset 1h)
      or
      0 * cluster_source_group:etcdops_keys:sampled and ignoring (group) cluster_source_group:etcdops_keys:sampled offset 1h
      or
      min_over_time(cluster_source_group:etcdops_keys:sampled[1h])
    |||,
  },
  {
    record: 'cluster:etcd_errors:ratio_6h',
    expr: |||
      (avg_over_time(cluster:etcd_failures:increase5m[6h]) > %(errorBudgetLeast)s / 72)
      / avg_over_time(cluster:etcd_requests:increase5m[6h])
    ||| % config,
  },
  {
    record: 'cluster:etcd_errors:ratio_3d',
    expr: |||
      (avg_over_time(cluster:etcd_failures:increase5m[3d]) > %(errorBudgetLeast)s / 864)
      / avg_over_time(cluster:etcd_requests:increase5m[3d])
    ||| % config,
  },
]
