// Each member: health, membership, peers, clock and certificates.
local sources = import '../lib/sources.libsonnet';

function(config) [
  {
    // Averages and counts: a good sample does not hide a crash loop. A member without a name has
    // never started.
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
      summary: 'An etcd member is down, unhealthy or restarting repeatedly.',
      description: 'Member {{ $labels.member }} of cluster %(clusterName)s is down, has no leader, or fails repeatedly.' % config,
    },
  },
  {
    alert: 'EtcdMemberNotJoined',
    sources:: ['exporter', 'etcd'],
    limits:: { etcd: 'learners' },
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
      summary: 'A new etcd member has not joined.',
      description: 'Member {{ or $labels.member_id $labels.member }} of cluster %(clusterName)s {{ if $value }}is still a learner{{ else }}was added and has never started{{ end }}.' % config,
    },
  },
  {
    // EtcdMemberDown reports a member that is cut off from the leader.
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
      summary: 'Two etcd members cannot reach each other, or only slowly.',
      description: 'Member {{ $labels.member }} of cluster %(clusterName)s {{ if $value }}needs up to {{ $value | humanizeDuration }} for a round trip to{{ else }}cannot reach the running{{ end }} member {{ $labels.peer }}.' % config,
    },
  },
  {
    // In etcd's own counter, each restart of a member explains one change.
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
      summary: 'The etcd leader changes too often.',
      description: 'Cluster %(clusterName)s had {{ $value }} elections within 15 minutes. Writes stop during each.' % config,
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
      summary: 'The clock of an etcd member is wrong.',
      description: 'The clock of member {{ $labels.member }} of cluster %(clusterName)s is at least {{ $value | humanizeDuration }} off from the other members.' % config,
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
      summary: 'An etcd certificate expires soon.',
      description: 'The {{ $labels.role }} certificate {{ $labels.subject }} {{ with $labels.url }}at {{ . }} {{ end }}of cluster %(clusterName)s {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.' % config,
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
      summary: 'An etcd certificate expires soon.',
      description: 'The {{ $labels.role }} certificate {{ $labels.subject }} {{ with $labels.url }}at {{ . }} {{ end }}of cluster %(clusterName)s {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.' % config,
    },
  },
]
