// Quorum, and whether the members agree.
function(config) [
  {
    // One healthy member proves a quorum. Members that nothing checks may be healthy, so the others
    // must be enough to lose it. Without an exporter, a job may contain two clusters: half of its
    // targets are enough, unless a member is connected to a majority of them. A member without a
    // target does not count, since it may be a learner.
    alert: 'EtcdQuorumLost',
    sources:: ['exporter', 'etcd'],
    expr: |||
      cluster:etcdops_healthy:sum == 0
      unless cluster:etcdops_unhealthy:sum <= cluster:etcdops_tolerated:max
      or
      cluster:etcdops_healthy:sum{etcd_job!=""} <= cluster:etcdops_unhealthy:sum
      unless on (%(clusterLabels)s) cluster_member:etcd_missing:info
      unless
      1 + max by (%(clusterLabels)s) (sum by (%(memberLabels)s) (cluster_member_id:etcd_peer_connected:max))
      > (cluster:etcdops_healthy:sum + cluster:etcdops_unhealthy:sum) / 2
    ||| % config,
    'for': '2m',
    keep_firing_for: '5m',
    labels: { severity: 'critical' },
    annotations: {
      summary: 'etcd has lost its quorum: all writes fail.',
      description: '{{ if $labels.etcd_job }}At least half of the members of cluster %(clusterName)s have no leader, or Prometheus cannot reach them{{ else }}No member of cluster %(clusterName)s can serve a linearizable read{{ end }}. Do not restart a member that still runs: save a snapshot of it first.' % config,
    },
  },
  {
    // The values are checksums of what each voter reports.
    alert: 'EtcdMembersDisagree',
    sources:: ['exporter'],
    expr: |||
      max by (%(clusterLabel)s, of) (%(views)s)
      !=
      min by (%(clusterLabel)s, of) (%(views)s)
    ||| % config {
      views: 'last_over_time(etcdops_endpoint_view{%(exporterSelector)s}[2m]) unless on (%(targetLabels)s) instance:etcdops_exporter:cut_off' % config,
    },
    'for': '5m',
    keep_firing_for: '5m',
    labels: { severity: 'critical' },
    annotations: {
      summary: 'Members of one etcd cluster disagree about it.',
      description: 'Members of cluster %(clusterName)s report different values for: {{ $labels.of }}.' % config,
    },
  },
  {
    // A hash comparison runs after a compaction only, so its result stands for an hour, or until
    // another exporter has a newer one.
    alert: 'EtcdDataInconsistent',
    sources:: ['exporter', 'etcd'],
    limits:: { etcd: 'the alarm, while clients write' },
    expr: |||
      max by (%(memberLabels)s) (cluster_member_alarm:etcdops_alarm_active:max{alarm="CORRUPT"}) == 1
      or
      min by (%(clusterLabel)s) (
        last_over_time(etcdops_cluster_hash_consistent{%(exporterSelector)s}[1h])
        unless
        last_over_time(etcdops_cluster_hash_timestamp_seconds{%(exporterSelector)s}[1h]) < on (%(clusterLabel)s) group_left
        max by (%(clusterLabel)s) (last_over_time(etcdops_cluster_hash_timestamp_seconds{%(exporterSelector)s}[1h]))
      ) == 0
      unless on (%(clusterLabels)s) cluster:etcdops_exporter:removed
    ||| % config,
    labels: { severity: 'critical' },
    annotations: {
      summary: 'etcd members hold different data.',
      description: 'Members of cluster %(clusterName)s hold different data{{ with $labels.member }} (alarm CORRUPT for {{ . }}){{ end }}.' % config,
    },
  },
  {
    // Revisions that are missing compared with the last day. A member that lags behind has lost
    // nothing: no member that answers may have the revision that it had.
    record: 'cluster:etcdops_revision:lost',
    expr: |||
      max by (%(clusterLabels)s) (last_over_time(cluster_member:etcdops_revision:max1d[10m])) - cluster:etcdops_revision:max > 0
      unless on (%(clusterLabels)s)
      cluster_member:etcdops_revision:max >= last_over_time(cluster_member:etcdops_revision:max1d[10m])
    ||| % config,
  },
  {
    record: 'cluster:etcdops_revision:newly_lost',
    expr: 'cluster:etcdops_revision:lost unless cluster:etcdops_revision:lost offset 1h',
  },
  {
    // Unlike keep_firing_for, the range lets the alert end when the cluster is removed.
    alert: 'EtcdRevisionRegressed',
    sources:: ['exporter', 'etcd'],
    expr: |||
      last_over_time(cluster:etcdops_revision:newly_lost[1h])
      unless on (%(clusterLabels)s) cluster:etcdops_exporter:removed
    ||| % config,
    labels: { severity: 'critical' },
    annotations: {
      summary: 'etcd was restored without a revision bump: clients miss changes.',
      description: 'Cluster %(clusterName)s went back by {{ $value | humanize }} revisions. Watches, such as those of Kubernetes, miss every change until restarted.' % config,
    },
  },
]
