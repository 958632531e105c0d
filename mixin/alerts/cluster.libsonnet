// Alerts on quorum and on consistency between members.
function(config) [
  {
    // With an exporter, one healthy member proves that there is a quorum. Unchecked members may be
    // healthy, so the known failures alone must exceed the failure tolerance.
    //
    // Without an exporter, a job may contain two clusters, so the alert fires when half of its
    // targets are unhealthy, unless a member is connected to a majority of them. A member without a
    // target is not counted, because it may be a learner.
    alert: 'EtcdQuorumLost',
    sources:: ['exporter', 'etcd'],
    expr: |||
      cluster:etcdops_healthy:sum == 0
      unless cluster:etcdops_unhealthy:sum <= cluster:etcdops_tolerated:max
      unless on (%(clusterLabels)s) max by (%(clusterLabel)s) (etcdops_cluster_has_quorum{%(exporterSelector)s}) == 1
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
      summary: 'etcd has lost quorum and all writes are failing.',
      description: (
        '{{ if $labels.etcd_job }}At least half of the members of cluster %(clusterName)s have no leader or cannot be scraped'
        + '{{ else }}No member of cluster %(clusterName)s can serve a linearizable read{{ end }}. '
        + 'Do not restart a running member before you have saved a snapshot from it.'
      ) % config,
    },
  },
  {
    // Each etcdops_endpoint_view value is a checksum of something that a voting member reports, so
    // different values mean that the members disagree.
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
      summary: 'etcd members disagree about the state of the cluster.',
      description: 'Members of cluster %(clusterName)s disagree about the {{ if eq $labels.of "cluster_id" }}cluster ID{{ else }}{{ $labels.of }}{{ end }}.' % config,
    },
  },
  {
    // Hashes are compared only after a compaction, so a result remains valid for an hour, or until
    // another exporter has a newer one.
    alert: 'EtcdDataInconsistent',
    sources:: ['exporter', 'etcd'],
    limits:: { etcd: 'only the CORRUPT alarm, while clients are writing' },
    expr: |||
      max by (%(memberLabels)s) (cluster_member_alarm:etcdops_alarm_active:max{alarm="CORRUPT"}) == 1
      or
      group by (%(clusterLabel)s, member) (last_over_time(etcdops_member_diverged_revisions{%(exporterSelector)s}[5m]) > 0)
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
      summary: 'etcd members have inconsistent data.',
      description: 'Members of cluster %(clusterName)s have inconsistent data{{ with $labels.member }} (CORRUPT alarm or diverged revision on {{ . }}){{ end }}.' % config,
    },
  },
  {
    // How far the cluster's revision is below its maximum of the last day. If any responding member
    // is still at or above its own maximum, that member is merely lagging behind the others, and
    // nothing was lost.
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
    // The alert keeps firing because of this range selector. With keep_firing_for, it would not
    // resolve when the cluster is removed.
    alert: 'EtcdRevisionRegressed',
    sources:: ['exporter', 'etcd'],
    expr: |||
      last_over_time(cluster:etcdops_revision:newly_lost[1h])
      unless on (%(clusterLabels)s) cluster:etcdops_exporter:removed
    ||| % config,
    labels: { severity: 'critical' },
    annotations: {
      summary: 'The etcd revision has decreased, and clients are missing changes.',
      description: (
        'The revision of cluster %(clusterName)s decreased by at least {{ $value | humanize }}, probably because the cluster was restored without a revision bump. '
        + 'Clients with open watches, such as Kubernetes components, will miss changes until they are restarted.'
      ) % config,
    },
  },
]
