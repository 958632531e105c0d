// Alerts on individual members: health, membership, peers, clocks and certificates.
local sources = import '../lib/sources.libsonnet';

function(config) [
  {
    // Averages and change counts keep a single healthy sample from hiding a crash loop. Members
    // without a name have never started, and are left to EtcdMemberNotJoined.
    alert: 'EtcdMemberDown',
    sources:: ['exporter', 'etcd'],
    expr: |||
      avg_over_time(cluster_member:etcdops_healthy:max{member!=""}[2m]) <= 0.5 and cluster_member:etcdops_healthy:max
      or
      avg_over_time(cluster_member:etcdops_healthy:max{member!=""}[10m]) < 0.5 and cluster_member:etcdops_healthy:max offset 10m
      unless on (%(clusterLabels)s) cluster:etcdops_exporter:removed
      or
      changes(cluster_member:etcdops_healthy:max{member!=""}[1h]) >= 2 * %(memberOutages)s
      and last_over_time(cluster_member:etcdops_healthy:max[5m])
      unless on (%(clusterLabels)s) cluster:etcdops_exporter:removed
    ||| % config,
    'for': '3m30s',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'An etcd member is down, unhealthy, or restarting repeatedly.',
      description: 'Member {{ $labels.member }} of cluster %(clusterName)s is down, has no leader, or is failing repeatedly.' % config,
    },
  },
  {
    alert: 'EtcdMemberNotJoined',
    sources:: ['exporter', 'etcd'],
    limits:: { etcd: 'only learners' },
    expr: |||
      max by (%(clusterLabel)s, member_id) (
        %(started)s
      ) == 0
      or
      max by (%(clusterLabel)s, member_id) ((
        %(members)s
      ) and last_over_time(etcdops_member_info{learner="true", %(exporterSelector)s}[5m]))
      or on (%(clusterLabels)s)
      cluster_member:etcd_is_learner:max == 1
    ||| % config { started: sources(config).current('etcdops_member_started'), members: sources(config).current('etcdops_member_info') },
    'for': '30m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'A new etcd member has not joined the cluster.',
      description: 'Member {{ or $labels.member_id $labels.member }} of cluster %(clusterName)s {{ if $value }}is still a learner{{ else }}was added but has never started{{ end }}.' % config,
    },
  },
  {
    // A member that is cut off from the leader is left to EtcdMemberDown.
    alert: 'EtcdPeerUnreachable',
    sources:: ['etcd'],
    expr: |||
      (
        0 * (avg_over_time(cluster_member_peer:etcd_peer_connected:min[3m]) <= 0.5)
        or
        cluster_member_peer:etcd_round_trip_seconds:p99 > %(roundTripSlow)s
      )
      unless on (%(memberLabels)s) avg_over_time(cluster_member:etcdops_healthy:max[3m]) < 0.5
    ||| % config,
    'for': '10m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'The connection between two etcd members is down or slow.',
      description: (
        'Member {{ $labels.member }} of cluster %(clusterName)s '
        + '{{ if $value }}has a 99th percentile round-trip time of {{ $value | humanizeDuration }} to member {{ $labels.peer }}'
        + '{{ else }}cannot reach member {{ $labels.peer }}, although both are running{{ end }}.'
      ) % config,
    },
  },
  {
    // etcd counts one leader change whenever a member starts, so restarts are subtracted.
    alert: 'EtcdLeaderChanges',
    sources:: ['exporter', 'etcd'],
    expr: |||
      cluster:etcdops_elections:increase15m >= %(leaderChanges)s
      unless on (%(clusterLabels)s) cluster:etcdops_exporter:removed
      or
      max by (%(clusterLabels)s) (cluster_member:etcd_leader_changes:increase15m)
      >= %(leaderChangesSeen)s + sum by (%(clusterLabels)s) (cluster_member:etcd_restarts:increase15m)
      unless cluster:etcdops_elections:increase15m
    ||| % config,
    'for': '5m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'etcd leader elections are too frequent.',
      description: 'Cluster %(clusterName)s had {{ $value }} elections in the last 15 minutes. Writes stall during each election.' % config,
    },
  },
  {
    alert: 'EtcdClockSkew',
    sources:: ['exporter'],
    expr: |||
      cluster_member:etcdops_clock_difference:seconds > %(clockSkew)s
    ||| % config,
    'for': '10m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: "An etcd member's clock is out of sync.",
      description: 'The clock on member {{ $labels.member }} of cluster %(clusterName)s differs from the median of all members by at least {{ $value | humanizeDuration }}.' % config,
    },
  },
  {
    alert: 'EtcdCertificateExpiring',
    sources:: ['exporter'],
    expr: |||
      cluster_certificate:etcdops_seconds_left:min < %(certificateCriticalDays)s * 86400
      unless cluster_certificate:etcdops_lifetime_left:ratio > %(certificateCriticalShare)s
    ||| % config,
    'for': '5m',
    labels: { severity: 'critical' },
    annotations: {
      summary: 'An etcd certificate is expiring or has expired.',
      description: (
        'The {{ $labels.role }} certificate {{ $labels.subject }} {{ with $labels.url }}at {{ . }} {{ end }}of cluster %(clusterName)s '
        + '{{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.'
      ) % config,
    },
  },
  {
    alert: 'EtcdCertificateExpiring',
    sources:: ['exporter'],
    expr: |||
      (
        cluster_certificate:etcdops_seconds_left:min < %(certificateWarningDays)s * 86400
        or
        cluster_certificate:etcdops_seconds_left:min{role="issuer"} < %(caWarningDays)s * 86400
      )
      unless cluster_certificate:etcdops_lifetime_left:ratio > %(certificateWarningShare)s
    ||| % config,
    'for': '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'An etcd certificate is expiring or has expired.',
      description: (
        'The {{ $labels.role }} certificate {{ $labels.subject }} {{ with $labels.url }}at {{ . }} {{ end }}of cluster %(clusterName)s '
        + '{{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.'
      ) % config,
    },
  },
]
