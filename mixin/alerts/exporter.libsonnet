// Alerts from etcd_exporter's metrics. They aggregate by cluster, so that several exporters for one
// cluster, or a restarted one, fire a single alert.
local quotaLow = import 'quota.libsonnet';

local outages(config) = [
  {
    // The second clause is for exporters that each see only a part of the outage. The name of a pod that
    // is gone does not resolve, which counts only next to a member that is known to be unhealthy. The
    // third clause is for an exporter that starts during a total outage and never gets a member list.
    alert: 'EtcdQuorumLost',
    expr: |||
      (
        max by (%(cluster)s) (etcdops_cluster_has_quorum{%(exporterSelector)s}) == 0
        or count by (%(cluster)s) (  # no exporter sees the whole outage
          max by (%(cluster)s, member) (etcdops_member_healthy{%(exporterSelector)s} or 0 * etcdops_endpoint_failure{reason="dns", %(exporterSelector)s}) == 0
        ) >= max by (%(cluster)s) (etcdops_cluster_members{role="voter", %(exporterSelector)s}) / 2
          and on (%(cluster)s) etcdops_member_healthy{%(exporterSelector)s} == 0
        or max by (%(cluster)s) (etcdops_endpoint_up{%(exporterSelector)s}) == 0  # no member has ever responded
          unless on (%(cluster)s) (etcdops_cluster_members{%(exporterSelector)s} or etcdops_exporter_problem{url!="", %(exporterSelector)s})
      ) unless on (%(cluster)s) etcdops_cluster_has_quorum{%(exporterSelector)s} == 1
    ||| % config,
    'for': '90s',
    keep_firing_for: '5m',
    labels: { severity: 'critical' },
    annotations: {
      description: (
        'No member of cluster %(clusterName)s can serve a linearizable read. '
        + 'Do not restart a running member before you have saved a snapshot from it.'
      ) % config,
    },
  },
  {
    // The remediator can end the outage within Alertmanager's group_wait. Without keep_firing_for, the
    // alert would resolve before anyone is notified.
    alert: 'EtcdAlarmNoSpace',
    expr: 'max by (%(cluster)s) (etcdops_alarm_active{alarm="NOSPACE", %(exporterSelector)s}) == 1' % config,
    keep_firing_for: '3m',
    labels: { severity: 'critical' },
    annotations: {
      description: (
        'Cluster %(clusterName)s has reached its quota. '
        + 'Compact the history, delete keys if necessary, defragment the members, and then disarm the NOSPACE alarm.'
      ) % config,
    },
  },
];

local members(config) = [
  {
    // The average keeps one good sample from hiding a crash loop, and the second clause catches a member
    // that is up most of the time. It takes the median because an exporter misses its own node's outages. A
    // member without a name is left to EtcdMemberNotJoined.
    alert: 'EtcdMemberDown',
    expr: |||
      max by (%(cluster)s, member) (avg_over_time(etcdops_member_healthy{member!="", %(exporterSelector)s}[2m])) <= 0.5
      or quantile by (%(cluster)s, member) (0.5,
        changes(etcdops_member_healthy{%(exporterSelector)s}[1h]) and etcdops_member_healthy{%(exporterSelector)s}) >= 2 * %(memberOutages)s
    ||| % config,
    'for': '4m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: { description: 'Member {{ $labels.member }} of cluster %(clusterName)s is down, has no leader, or is failing repeatedly.' % config },
  },
  {
    // etcd publishes a member's name when the member first starts.
    alert: 'EtcdMemberNotJoined',
    expr: |||
      group by (%(cluster)s, member_id) (
        last_over_time(etcdops_member_info{member="", %(exporterSelector)s}[3m]) or last_over_time(etcdops_member_info{learner="true", %(exporterSelector)s}[3m])
      )
    ||| % config,
    'for': '30m',
    labels: { severity: 'warning' },
    annotations: { description: 'Member {{ $labels.member_id }} of cluster %(clusterName)s has never started or is still a learner.' % config },
  },
  {
    // A view is a checksum of something that a member with a leader reports.
    alert: 'EtcdMembersDisagree',
    expr: |||
      max by (%(cluster)s, of) (last_over_time(etcdops_endpoint_view{%(exporterSelector)s}[2m]))
      != min by (%(cluster)s, of) (last_over_time(etcdops_endpoint_view{%(exporterSelector)s}[2m]))
    ||| % config,
    'for': '5m',
    keep_firing_for: '5m',
    labels: { severity: 'critical' },
    annotations: {
      description: 'Members of cluster %(clusterName)s disagree about the {{ if eq $labels.of "cluster_id" }}cluster ID{{ else }}{{ $labels.of }}{{ end }}.' % config,
    },
  },
  {
    // A hash comparison can be inconclusive, so the last result counts for an hour or until there is a new one.
    alert: 'EtcdDataInconsistent',
    expr: |||
      group by (%(cluster)s, member) (etcdops_alarm_active{alarm="CORRUPT", %(exporterSelector)s} == 1 or etcdops_member_diverged_revisions{%(exporterSelector)s} > 0)
      or on (%(cluster)s) min by (%(cluster)s) (
        etcdops_cluster_hash_consistent{%(exporterSelector)s} or on (%(cluster)s) last_over_time(etcdops_cluster_hash_consistent{%(exporterSelector)s}[1h])) == 0
    ||| % config,
    keep_firing_for: '5m',
    labels: { severity: 'critical' },
    annotations: {
      description: 'Members of cluster %(clusterName)s have inconsistent data{{ with $labels.member }} (CORRUPT alarm or diverged revision on {{ . }}){{ end }}.' % config,
    },
  },
  {
    // Without a quorum, the members that still respond may just be behind.
    alert: 'EtcdRevisionRegressed',
    expr: |||
      max by (%(cluster)s) (max_over_time(etcdops_cluster_revision{%(exporterSelector)s}[1h]))
      - max by (%(cluster)s) (etcdops_cluster_revision{%(exporterSelector)s} and etcdops_cluster_has_quorum{%(exporterSelector)s} == 1) > 0
    ||| % config,
    'for': '1m',
    keep_firing_for: '1h',
    labels: { severity: 'critical' },
    annotations: {
      description: (
        'The revision of cluster %(clusterName)s decreased by at least {{ $value | humanize }}, probably in a restore without a revision bump. '
        + 'Clients with open watches, such as Kubernetes components, will miss changes until they are restarted.'
      ) % config,
    },
  },
  {
    // Each election starts a new raft term.
    alert: 'EtcdLeaderChanges',
    expr: 'max by (%(cluster)s) (round(increase(etcdops_endpoint_raft_term{%(exporterSelector)s}[15m]))) >= %(leaderChanges)s' % config,
    'for': '2m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: { description: 'Cluster %(clusterName)s had {{ $value }} elections in the last 15 minutes. Writes stall during each election.' % config },
  },
  {
    // Reads that mostly fail are left to EtcdMemberDown.
    alert: 'EtcdRequestsSlow',
    expr: |||
      min by (%(cluster)s, member) (
        quantile_over_time(0.5, etcdops_endpoint_check_duration_seconds{check="linearizable_read", %(exporterSelector)s}[3m])
        unless avg_over_time(etcdops_endpoint_healthy{check="linearizable_read", %(exporterSelector)s}[3m]) <= 0.5
      ) > %(typicalRequestSlow)s
    ||| % config,
    'for': '9m',
    keep_firing_for: '10m',
    labels: { severity: 'warning' },
    annotations: {
      description: 'A read from member {{ $labels.member }} of cluster %(clusterName)s typically takes {{ $value | humanizeDuration }}.' % config,
    },
  },
  {
    // Comparing with the median cancels out the exporter's own clock.
    alert: 'EtcdClockSkew',
    expr: |||
      min by (%(cluster)s, member) (
        abs(etcdops_endpoint_clock_skew_seconds{%(exporterSelector)s}
          - ignoring (url, member) group_left quantile without (url, member) (0.5, etcdops_endpoint_clock_skew_seconds{%(exporterSelector)s}))
        - etcdops_endpoint_clock_skew_error_seconds{%(exporterSelector)s}
      ) > %(clockSkew)s
    ||| % config,
    'for': '10m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      description: "The clock on member {{ $labels.member }} of cluster %(clusterName)s differs from the members' median by {{ $value | humanizeDuration }}." % config,
    },
  },
];

local certificates(config) =
  local fields = config {
    notAfter: 'etcdops_certificate_not_after_timestamp_seconds{%(exporterSelector)s}' % config,
    notBefore: 'etcdops_certificate_not_before_timestamp_seconds{%(exporterSelector)s}' % config,
  };
  local expiring = {
    alert: 'EtcdCertificateExpiring',
    'for': '5m',
    keep_firing_for: '5m',
    annotations: {
      description: (
        'The {{ $labels.role }} certificate {{ $labels.subject }} {{ with $labels.url }}at {{ . }} {{ end }}of cluster %(clusterName)s '
        + '{{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.'
      ) % config,
    },
  };

  [
    expiring {
      expr: |||
        min by (%(cluster)s, role, url, subject) (
          %(notAfter)s - time() < %(certificateCriticalDays)s * 86400
          and %(notAfter)s - time()
            < %(certificateCriticalShare)s * (%(notAfter)s - %(notBefore)s)
        )
      ||| % fields,
      labels: { severity: 'critical' },
    },
    expiring {
      expr: |||
        min by (%(cluster)s, role, url, subject) (
          (
            %(notAfter)s - time() < %(certificateWarningDays)s * 86400
            or etcdops_certificate_not_after_timestamp_seconds{role="issuer", %(exporterSelector)s} - time() < %(caWarningDays)s * 86400
          ) and %(notAfter)s - time()
            < %(certificateWarningShare)s * (%(notAfter)s - %(notBefore)s)
        )
      ||| % fields,
      labels: { severity: 'warning' },
    },
  ];

local space(config) =
  local fields = config {
    size: 'etcdops_endpoint_db_size_bytes{%(exporterSelector)s}' % config,
    inUse: 'etcdops_endpoint_db_in_use_bytes{%(exporterSelector)s}' % config,
    quota: 'etcdops_endpoint_db_quota_bytes{%(exporterSelector)s}' % config,
    // The groups under .../events/ are namespaces, and are already included in the `events` group.
    keys: 'etcdops_keyspace_group_keys{prefix!~".+/events/", %(exporterSelector)s}' % config,
    reserve: 'clamp(%(diskReserveShare)s * etcdops_endpoint_disk_size_bytes{%(exporterSelector)s}, %(diskReserveMinBytes)s, %(diskReserveMaxBytes)s)' % config,
  };
  local quota = quotaLow(config, fields {
    lastQuota: 'last_over_time(%(quota)s[2m])' % fields,
    labels: '%(cluster)s, member' % config,
    database: 'The database of member {{ $labels.member }} of cluster %(clusterName)s' % config,
    unlessFull: 'unless on (%(cluster)s) etcdops_alarm_active{alarm="NOSPACE", %(exporterSelector)s} == 1\n' % config,
  });

  [
    quota.critical,
    quota.warning,
    {
      // The two hours ignore free pages that new writes reuse between hourly compactions. last_over_time
      // keeps a failed scrape from restarting them.
      alert: 'EtcdFragmented',
      expr: |||
        max by (%(cluster)s, member) (
          1 - last_over_time(%(inUse)s[5m]) / last_over_time(%(size)s[5m]) > %(fragmentedFile)s
          and (last_over_time(%(inUse)s[5m]) > %(fragmentedInUseBytes)s
            or last_over_time(%(size)s[5m]) > %(fragmentedQuota)s * last_over_time(%(quota)s[5m]))
        )
      ||| % fields,
      'for': '2h',
      keep_firing_for: '2m',
      labels: { severity: 'warning' },
      annotations: {
        description: 'Defragmenting member {{ $labels.member }} of cluster %(clusterName)s would free {{ $value | humanizePercentage }} of its database file.' % config,
      },
    },
    {
      alert: 'EtcdCompactionStalled',
      expr: |||
        max by (%(cluster)s) (last_over_time(etcdops_cluster_revision{%(exporterSelector)s}[5m]))
          - max by (%(cluster)s) (last_over_time(etcdops_cluster_revision{%(exporterSelector)s}[5m] offset %(compactionWithin)s)) > %(compactionRevisions)s
        and max by (%(cluster)s) (last_over_time(etcdops_cluster_compact_revision{%(exporterSelector)s}[5m]))
          == max by (%(cluster)s) (last_over_time(etcdops_cluster_compact_revision{%(exporterSelector)s}[5m] offset %(compactionWithin)s))
      ||| % config,
      'for': '30m',
      keep_firing_for: '5m',
      labels: { severity: 'warning' },
      annotations: {
        description: 'Cluster %(clusterName)s added {{ $value | humanize }} revisions in the last %(compactionWithin)s without a compaction.' % config,
      },
    },
    {
      // A group that did not exist a day ago counts as multiplied, if the cluster was monitored then.
      alert: 'EtcdKeysFlood',
      expr: |||
        max by (%(cluster)s, group) (%(keys)s) > %(floodKeysLeast)s  # and far more than yesterday
          unless max by (%(cluster)s, group) (%(keys)s)
            <= %(floodFactor)s * max by (%(cluster)s, group) (%(keys)s offset 1d)
          and on (%(cluster)s) %(keys)s offset 1d
        or max by (%(cluster)s, group) (%(keys)s) > %(floodKeys)s  # and too many for the pods
          unless max by (%(cluster)s, group) (%(keys)s)
            <= ignoring (group) group_left %(floodKeysPerPod)s * max by (%(cluster)s) (etcdops_keyspace_group_keys{group="pods", %(exporterSelector)s})
      ||| % fields,
      'for': '15m',
      keep_firing_for: '5m',
      labels: { severity: 'warning' },
      annotations: { description: 'Cluster %(clusterName)s has {{ $value | humanize }} keys in the {{ $labels.group }} group, far more than expected.' % config },
    },
    {
      // A defragmentation needs room for a copy of the data. A member that is down reports no size.
      alert: 'EtcdDiskLow',
      expr: |||
        min by (%(cluster)s, member, disk) (
          etcdops_endpoint_disk_free_bytes{%(exporterSelector)s} < %(reserve)s
          or etcdops_endpoint_disk_free_bytes{disk="data", %(exporterSelector)s} < %(reserve)s
            + ignoring (disk) group_left %(diskFactor)s * %(inUse)s
        )
      ||| % fields,
      'for': '10m',
      keep_firing_for: '5m',
      labels: { severity: 'warning', reason: 'bytes' },
      annotations: {
        description: 'The {{ $labels.disk }} disk of member {{ $labels.member }} of cluster %(clusterName)s has only {{ $value | humanize1024 }}B free.' % config,
      },
    },
    {
      // etcd creates a file for each WAL segment, and exits if it cannot.
      alert: 'EtcdDiskLow',
      expr: 'min by (%(cluster)s, member, disk) (etcdops_endpoint_disk_free_inodes{%(exporterSelector)s}) < %(diskInodesLeast)s' % config,
      'for': '10m',
      keep_firing_for: '5m',
      labels: { severity: 'warning', reason: 'inodes' },
      annotations: {
        description: 'The {{ $labels.disk }} disk of member {{ $labels.member }} of cluster %(clusterName)s has only {{ $value }} inodes free.' % config,
      },
    },
  ];

// Each node may have its own directory, so the newest result on any node counts. A node whose exporter
// is down keeps its result for an hour.
local backups(config) = [
  {
    alert: 'EtcdBackupStale',
    expr: |||
      group by (%(cluster)s, store) (last_over_time(etcdops_backup_interval_seconds{%(exporterSelector)s}[5m]))
        unless on (%(cluster)s, store) time() - last_over_time(etcdops_backup_accepted_timestamp_seconds{%(exporterSelector)s}[1h])
          < %(backupIntervals)s * last_over_time(etcdops_backup_interval_seconds{%(exporterSelector)s}[1h])
      or max by (%(cluster)s, store) (etcdops_backup_store_up{%(exporterSelector)s}) == 0
      or max by (%(cluster)s, store) (etcdops_backup_matches_cluster{check="age", %(exporterSelector)s}) == 0
    ||| % config,
    'for': '15m',
    keep_firing_for: '2m',
    labels: { severity: 'warning' },
    annotations: {
      description: (
        'Backup store {{ $labels.store }} of cluster %(clusterName)s '
        + '{{ if $value }}has no valid backup from the last %(backupIntervals)s backup intervals'
        + '{{ else }}cannot be read, or its newest backup has outdated data{{ end }}.'
      ) % config,
    },
  },
  {
    alert: 'EtcdBackupStale',
    expr: |||
      group by (%(cluster)s, store) (last_over_time(etcdops_backup_restore_drill_interval_seconds{%(exporterSelector)s}[5m]))
      unless on (%(cluster)s, store) time() - last_over_time(etcdops_backup_restore_drill_timestamp_seconds{%(exporterSelector)s}[1h])
        < %(backupIntervals)s * last_over_time(etcdops_backup_restore_drill_interval_seconds{%(exporterSelector)s}[1h])
    ||| % config,
    'for': '30m',
    labels: { severity: 'warning', reason: 'restore_drill' },
    annotations: {
      description: 'No restore drill has run for backup store {{ $labels.store }} of cluster %(clusterName)s in the last %(backupIntervals)s drill intervals.' % config,
    },
  },
  {
    alert: 'EtcdBackupInvalid',
    expr: |||
      min by (%(cluster)s, store) (
        etcdops_backup_verified{%(exporterSelector)s} and topk by (%(cluster)s, store) (1, etcdops_backup_timestamp_seconds{%(exporterSelector)s})
      ) == 0
      or min by (%(cluster)s, store) (
        etcdops_backup_restore_drill_success{%(exporterSelector)s} and topk by (%(cluster)s, store) (1, etcdops_backup_restore_drill_timestamp_seconds{%(exporterSelector)s})
      ) == 0
    ||| % config,
    'for': '5m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      description: (
        'The newest backup of cluster %(clusterName)s in store {{ $labels.store }} is damaged or belongs to another cluster, '
        + 'or the last restore drill failed.'
      ) % config,
    },
  },
];

local monitoring(config) =
  local fields = config {
    up: 'up{job=~"%(exporterJobs)s", %(exporterSelector)s}' % config,
    clusterUp: 'up{job=~"%(exporterJobs)s", %(clusterLabel)s!="", %(exporterSelector)s}' % config,
  };

  [
    {
      // The clauses, in order:
      //   - All targets of a cluster are down.
      //   - An exporter without a target for any named cluster is down.
      //   - A cluster's targets disappeared in the last hour. If its exporter is still running, the cluster
      //     was removed on purpose.
      //   - Nothing monitors etcd at all. keep_firing_for bridges the time until this clause takes over.
      alert: 'EtcdExporterDown',
      expr: |||
        max by (%(cluster)s) (%(clusterUp)s) == 0
        or group by (%(cluster)s, instance) (%(up)s == 0 unless on (instance) %(clusterUp)s)
        or group by (%(cluster)s) (  # the targets have disappeared
          last_over_time(etcdops_endpoint_up{%(exporterSelector)s}[1h])
          unless on (%(cluster)s) (etcdops_endpoint_up{%(exporterSelector)s} or %(up)s)
          unless on (instance) %(up)s
        )
        or on () absent(%(up)s or etcdops_endpoint_up{%(exporterSelector)s} or etcd_server_has_leader{%(etcdSelector)s})
      ||| % fields,
      'for': '5m',
      keep_firing_for: '7m',
      labels: { severity: 'warning' },
      annotations: {
        description: (
          'Prometheus has no metrics from etcd_exporter{{ with $labels.instance }} at {{ . }}{{ end }}'
          + '{{ with $labels.%(clusterLabel)s }} for cluster {{ . }}{{ end }}. Alerts that depend on the exporter cannot fire.'
        ) % config,
      },
    },
    {
      // One of a cluster's exporters is down, and a node that is off does not explain it. Or there is no
      // exporter, although etcd is scraped directly.
      alert: 'EtcdMonitoringDegraded',
      expr: |||
        group by (%(cluster)s, instance) (
          %(clusterUp)s == 0 and on (%(cluster)s) %(clusterUp)s == 1
          unless on (%(cluster)s) etcdops_member_healthy{%(exporterSelector)s} == 0
        )
        or absent_over_time(etcdops_endpoint_up{%(exporterSelector)s}[45m]) and on () etcd_server_has_leader{%(etcdSelector)s}
          unless on () %(up)s
      ||| % fields,
      'for': '15m',
      labels: { severity: 'warning', reason: 'exporter' },
      annotations: {
        description: (
          '{{ if $labels.instance }}Prometheus cannot scrape exporter {{ $labels.instance }} of cluster %(clusterName)s, '
          + 'so the disk and the backups on its node are not monitored'
          + "{{ else }}Prometheus has the exporter's alerts, but no exporter to scrape{{ end }}."
        ) % config,
      },
    },
    {
      // It is enough if some exporter checks each member.
      alert: 'EtcdMonitoringDegraded',
      expr: |||
        group by (%(cluster)s, reason, url, member, collector) (last_over_time(etcdops_exporter_problem{%(exporterSelector)s}[2m]))
        unless on (%(cluster)s, member) etcdops_member_healthy{member!="", %(exporterSelector)s}
      ||| % config,
      'for': '15m',
      labels: { severity: 'warning' },
      annotations: {
        description: (
          'The exporter cannot fully check cluster %(clusterName)s (reason: {{ $labels.reason }}'
          + '{{ with or $labels.url $labels.member $labels.collector }}, {{ . }}{{ end }}).'
        ) % config,
      },
    },
    {
      alert: 'EtcdMonitoringDegraded',
      expr: 'min by (%(cluster)s) (last_over_time(etcdops_exporter_config_last_reload_successful{%(exporterSelector)s}[2m])) == 0' % config,
      'for': '15m',
      labels: { severity: 'warning', reason: 'configuration' },
      annotations: {
        description: 'An exporter{{ with $labels.%(clusterLabel)s }} of cluster {{ . }}{{ end }} rejected a new configuration and kept the previous one.' % config,
      },
    },
  ];

function(config) [
  { name: 'etcdops-exporter-outages', interval: config.outageInterval, rules: outages(config) },
  { name: 'etcdops-exporter-members', rules: members(config) + certificates(config) },
  { name: 'etcdops-exporter-storage', rules: space(config) + backups(config) },
  { name: 'etcdops-exporter-monitoring', rules: monitoring(config) },
]
