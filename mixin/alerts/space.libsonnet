// The quota, what fills it, and the disks.
local sources = import '../lib/sources.libsonnet';

function(config) [
  {
    // Reads the exporter's metric itself, so that a recovery does not wait for another rule group.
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
    // The remediator can end the outage within Alertmanager's group_wait, and an alert that has
    // resolved by then reaches nobody.
    keep_firing_for: '1m',
    labels: { severity: 'critical' },
    annotations: {
      summary: 'The etcd database is full: all writes fail.',
      description: '{{ with $labels.member }}Member {{ . }}{{ else }}A member{{ end }} of cluster %(clusterName)s has reached its quota. Delete or compact, defragment, then disarm the alarm.' % config,
    },
  },
  {
    // The peaks need an hour of samples and follow a change slowly, so the last 15 minutes must show
    // at least half of the growth that fills the quota in time. The size of the file needs no
    // smoothing: it stays the same while compactions free enough pages for new writes. A file that
    // has not grown during a whole compaction cycle of Kubernetes has leveled off.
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
    // Once the quota is reached, EtcdAlarmNoSpace is the only page.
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
      summary: 'The etcd database is close to its quota.',
      description: 'The database of {{ with $labels.member }}member {{ . }} of {{ end }}cluster %(clusterName)s uses {{ $value | humanizePercentage }} of its {{ if not $labels.member }}assumed {{ end }}quota: more than {{ %(quotaCriticalUsed)s | humanizePercentage }}, or full within %(quotaCriticalHours)s hours at this rate.' % config,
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
      summary: 'The etcd database is close to its quota.',
      description: 'The database of {{ with $labels.member }}member {{ . }} of {{ end }}cluster %(clusterName)s uses {{ $value | humanizePercentage }} of its {{ if not $labels.member }}assumed {{ end }}quota: more than {{ %(quotaWarningUsed)s | humanizePercentage }}, or full within %(quotaWarningHours)s hours at this rate.' % config,
    },
  },
  {
    // Free pages that new writes fill between two hourly compactions are no fragmentation.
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
      summary: 'A defragmentation would free much of the etcd database.',
      description: 'A defragmentation of member {{ $labels.member }} of cluster %(clusterName)s would free {{ $value | humanizePercentage }} of its database file.' % config,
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
      summary: 'The etcd history is not compacted.',
      description: 'Cluster %(clusterName)s added {{ $value | humanize }} revisions within %(compactionWithin)s without a compaction. The database grows until it is full.' % config,
    },
  },
  {
    // Groups that are far larger than usual. Fewer keys matter if the quota is below etcd's default
    // of 2 GiB.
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
    // Groups that are too large for a cluster with this many pods.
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
      summary: 'A group of keys floods etcd.',
      description: 'Cluster %(clusterName)s holds {{ $value | humanize }} keys of the group {{ $labels.group }}{{ with printf `topk(1, etcdops_keyspace_writes_per_second{%(clusterLabel)s=%%q, resource=~%%q, %(exporterSelector)s})` $labels.%(clusterLabel)s (print `\\Q` $labels.group `\\E(/.+)?`) | query }}, mostly written by {{ . | first | label "writer" }}{{ end }}: far more than expected.' % config,
    },
  },
  {
    // Free bytes beyond the reserve.
    record: 'cluster_member_disk:etcdops_disk_spare_bytes:min',
    expr: |||
      cluster_member_disk:etcdops_disk_free_bytes:min
      - clamp(%(diskReserveShare)s * cluster_member_disk:etcdops_disk_size_bytes:min, %(diskReserveMinBytes)s, %(diskReserveMaxBytes)s)
      or
      cluster_member_disk:etcdops_disk_free_bytes:min - %(diskReserveMaxBytes)s
    ||| % config,
  },
  {
    // A defragmentation writes a copy of the data in use.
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
      summary: 'A disk of an etcd member is nearly full.',
      description: 'Only {{ $value | humanize1024 }}B are free on the disk "{{ $labels.disk }}" of member {{ $labels.member }} of cluster %(clusterName)s.' % config,
    },
  },
  {
    // etcd creates a file for each segment of its log, and stops if it cannot.
    alert: 'EtcdDiskLow',
    sources:: ['exporter'],
    expr: |||
      cluster_member_disk:etcdops_disk_free_inodes:min < %(diskInodesLeast)s
    ||| % config,
    'for': '10m',
    keep_firing_for: '5m',
    labels: { severity: 'warning', reason: 'inodes' },
    annotations: {
      summary: 'A disk of an etcd member is nearly full.',
      description: 'Only {{ $value }} inodes are free on the disk "{{ $labels.disk }}" of member {{ $labels.member }} of cluster %(clusterName)s.' % config,
    },
  },
]
