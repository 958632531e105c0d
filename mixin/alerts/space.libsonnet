// Alerts on the quota, the data that fills it, and disk space.
local sources = import '../lib/sources.libsonnet';

function(config) [
  {
    // Uses the exporter's metric directly, so that a recovery does not wait for another rule group.
    alert: 'EtcdAlarmNoSpace',
    sources:: ['exporter', 'etcd'],
    limits:: { etcd: 'inferred from size and rejected writes' },
    expr: |||
      max by (%(clusterLabel)s, member) (
        %(alarms)s
      ) == 1
      or on (%(clusterLabels)s)
      max by (%(clusterLabels)s) (cluster_alarm:etcd_alarm_active:max{alarm="NOSPACE"})
    ||| % config { alarms: sources(config).current('etcdops_alarm_active', ['alarm="NOSPACE"']) },
    // The remediator can end the outage within Alertmanager's group_wait. Without keep_firing_for,
    // the alert would resolve before anyone is notified.
    keep_firing_for: '1m',
    labels: { severity: 'critical' },
    annotations: {
      summary: 'The etcd database is full and writes are being rejected.',
      description: (
        '{{ with $labels.member }}Member {{ . }}{{ else }}A member{{ end }} of cluster %(clusterName)s has reached its quota. '
        + 'Compact the history, delete keys if necessary, defragment the members, and then disarm the NOSPACE alarm.'
      ) % config,
    },
  },
  {
    // The first forecast uses hourly peaks, which need an hour of samples and react slowly. The
    // last 15 minutes must therefore show at least half of the growth that would fill the quota in
    // time.
    //
    // The second forecast uses the file size, which needs no smoothing because it stays constant
    // while compactions free enough pages for new writes. A file that has not grown for a whole
    // Kubernetes compaction cycle has leveled off.
    record: 'cluster_member:etcdops_quota:full_soon',
    expr: |||
      predict_linear(cluster_member:etcdops_quota:in_use_peak[1h], %(quotaCriticalHours)s * 3600) > 1
      and cluster_member:etcdops_quota:in_use > %(quotaPredictFrom)s
      and
      max_over_time(cluster_member:etcdops_quota:in_use[15m]) - min_over_time(cluster_member:etcdops_quota:in_use[15m])
      > (1 - cluster_member:etcdops_quota:in_use) / (%(quotaCriticalHours)s * 4) / 2
      or
      predict_linear(cluster_member:etcdops_quota:used[10m], %(quotaSurgeMinutes)s * 60) > 1
      and cluster_member:etcdops_quota:in_use > %(quotaSurgeFrom)s
      and delta(cluster_member:etcdops_quota:used[6m]) > 0
    ||| % config,
  },
  {
    // After the quota is reached, EtcdAlarmNoSpace pages instead of this alert.
    alert: 'EtcdQuotaLow',
    sources:: ['exporter', 'etcd', 'apiserver'],
    limits:: { apiserver: 'with an assumed quota' },
    expr: |||
      (
        cluster_member:etcdops_quota:used > %(quotaCriticalUsed)s
        or
        cluster_member:etcdops_quota:used and cluster_member:etcdops_quota:full_soon
      )
      unless on (%(clusterLabels)s) ALERTS{alertname="EtcdAlarmNoSpace"}
    ||| % config,
    'for': '10m',
    keep_firing_for: '5m',
    labels: { severity: 'critical' },
    annotations: {
      summary: 'The etcd database is filling up.',
      description: (
        'The database of {{ with $labels.member }}member {{ . }} of {{ end }}cluster %(clusterName)s '
        + 'is using {{ $value | humanizePercentage }} of its {{ if not $labels.member }}assumed {{ end }}quota. '
        + 'Usage is above {{ %(quotaCriticalUsed)s | humanizePercentage }} or is expected to reach the quota within %(quotaCriticalHours)s hours.'
      ) % config,
    },
  },
  {
    alert: 'EtcdQuotaLow',
    sources:: ['exporter', 'etcd', 'apiserver'],
    limits:: { apiserver: 'with an assumed quota' },
    expr: |||
      cluster_member:etcdops_quota:used > %(quotaWarningUsed)s
      or
      cluster_member:etcdops_quota:used
      and cluster_member:etcdops_quota:predicted > 1
      and cluster_member:etcdops_quota:in_use > %(quotaPredictFrom)s
    ||| % config,
    'for': '30m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'The etcd database is filling up.',
      description: (
        'The database of {{ with $labels.member }}member {{ . }} of {{ end }}cluster %(clusterName)s '
        + 'is using {{ $value | humanizePercentage }} of its {{ if not $labels.member }}assumed {{ end }}quota. '
        + 'Usage is above {{ %(quotaWarningUsed)s | humanizePercentage }} or is expected to reach the quota within %(quotaWarningHours)s hours.'
      ) % config,
    },
  },
  {
    // The two-hour delay ignores free pages that new writes reuse between hourly compactions.
    alert: 'EtcdFragmented',
    sources:: ['exporter', 'etcd'],
    expr: |||
      1 - cluster_member:etcdops_db_in_use_bytes:max / cluster_member:etcdops_db_size_bytes:max > %(fragmentedFile)s
      and
      (
        cluster_member:etcdops_quota:reclaimable > %(fragmentedQuota)s
        or
        cluster_member:etcdops_db_in_use_bytes:max > %(fragmentedInUseBytes)s
      )
    ||| % config,
    'for': '2h',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'The etcd database is fragmented.',
      description: 'Defragmenting member {{ $labels.member }} of cluster %(clusterName)s would free {{ $value | humanizePercentage }} of its database file.' % config,
    },
  },
  {
    alert: 'EtcdCompactionStalled',
    sources:: ['exporter', 'etcd'],
    expr: |||
      cluster:etcdops_revision:max - cluster:etcdops_revision:max offset %(compactionWithin)s > %(compactionRevisions)s
      and
      cluster:etcdops_compact_revision:max == cluster:etcdops_compact_revision:max offset %(compactionWithin)s
    ||| % config,
    'for': '30m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'The etcd history is not being compacted.',
      description: (
        'Cluster %(clusterName)s added {{ $value | humanize }} revisions in the last %(compactionWithin)s without a compaction. '
        + 'The database will keep growing until it is full.'
      ) % config,
    },
  },
  {
    // Groups that are far larger than usual. The minimum key count is scaled down if the quota is
    // below etcd's default of 2 GiB.
    record: 'cluster_source_group:etcdops_keys:multiplied',
    expr: |||
      (
        cluster_source_group:etcdops_keys:max > %(floodKeysLeast)s
        or
        cluster_source_group:etcdops_keys:max > on (%(clusterLabel)s) group_left
        %(floodKeysLeast)s * clamp_min(max by (%(clusterLabel)s) (cluster_member:etcdops_db_quota_bytes:max) / 2 ^ 31, 0.1)
      )
      > %(floodFactor)s * cluster_source_group:etcdops_keys:usual
    ||| % config,
  },
  {
    // Groups that are too large for the number of pods in the cluster.
    record: 'cluster_source_group:etcdops_keys:excessive',
    expr: |||
      (
        cluster_source_group:etcdops_keys:max > %(floodKeysSteady)s
        unless on (%(clusterLabels)s) (
          cluster_member:etcdops_quota:in_use{member!=""} < %(floodQuotaShare)s
          unless on (%(clusterLabel)s) cluster_source_group:etcdops_keys:max{group="pods"}
        )
        or
        cluster_source_group:etcdops_keys:max{group="events"} > %(floodKeys)s
        or
        cluster_source_group:etcdops_keys:max > %(floodKeys)s > %(floodGrowth)s * cluster_source_group:etcdops_keys:usual
      )
      unless
      cluster_source_group:etcdops_keys:max <= ignoring (group) group_left %(floodKeysPerPod)s * cluster_source_group:etcdops_keys:max{group="pods"}
    ||| % config,
  },
  {
    record: 'cluster_source_group:etcdops_keys:flood',
    expr: |||
      cluster_source_group:etcdops_keys:multiplied or cluster_source_group:etcdops_keys:excessive
    |||,
  },
  {
    alert: 'EtcdKeysFlood',
    sources:: ['exporter', 'apiserver'],
    expr: |||
      max by (%(clusterLabel)s, group, source) (
        cluster_source_group:etcdops_keys:flood{source="exporter"}
        or on (%(clusterLabel)s)
        cluster_source_group:etcdops_keys:flood{source="apiserver"}
        unless on () (etcdops:single_cluster:info and on () cluster_source_group:etcdops_keys:flood{source="exporter"})
      )
    ||| % config,
    'for': '15m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'The etcd key count is unusually high.',
      description: 'Cluster %(clusterName)s has {{ $value | humanize }} keys in the {{ $labels.group }} group, far more than expected.' % config,
    },
  },
  {
    // Free bytes after subtracting the reserve.
    record: 'cluster_member_disk:etcdops_disk_spare_bytes:min',
    expr: |||
      cluster_member_disk:etcdops_disk_free_bytes:min
      - clamp(%(diskReserveShare)s * cluster_member_disk:etcdops_disk_size_bytes:min, %(diskReserveMinBytes)s, %(diskReserveMaxBytes)s)
      or
      cluster_member_disk:etcdops_disk_free_bytes:min - %(diskReserveMaxBytes)s
    ||| % config,
  },
  {
    // Defragmentation needs enough free space for a copy of the data in use.
    alert: 'EtcdDiskLow',
    sources:: ['exporter', 'etcd'],
    limits:: { etcd: 'with metrics of the node or volume' },
    expr: |||
      cluster_member_disk:etcdops_disk_free_bytes:min
      and
      (
        cluster_member_disk:etcdops_disk_spare_bytes:min < 0
        or
        cluster_member_disk:etcdops_disk_spare_bytes:min{disk!="wal"}
        < ignoring (disk) group_left %(diskFactor)s * cluster_member:etcdops_db_in_use_bytes:max
      )
    ||| % config,
    'for': '10m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'An etcd member is running out of disk space.',
      description: 'Disk "{{ $labels.disk }}" on member {{ $labels.member }} of cluster %(clusterName)s has only {{ $value | humanize1024 }}B free.' % config,
    },
  },
  {
    // etcd creates a file for each WAL segment, and exits if it cannot.
    alert: 'EtcdDiskLow',
    sources:: ['exporter'],
    expr: |||
      cluster_member_disk:etcdops_disk_free_inodes:min < %(diskInodesLeast)s
    ||| % config,
    'for': '10m',
    keep_firing_for: '5m',
    labels: { severity: 'warning', reason: 'inodes' },
    annotations: {
      summary: 'An etcd member is running out of inodes.',
      description: 'Disk "{{ $labels.disk }}" on member {{ $labels.member }} of cluster %(clusterName)s has only {{ $value }} inodes free.' % config,
    },
  },
]
