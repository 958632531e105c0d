// Alerts on the monitoring itself. They fire when other alerts lack the data that they need.
local sources = import '../lib/sources.libsonnet';

function(config) [
  {
    // A probe has no endpoint series while its cluster is starting or has an invalid configuration.
    record: 'cluster:etcdops_exporter:answering',
    expr: 'group by (%(clusterLabel)s) (cluster:etcdops_endpoints:count or cluster_instance:etcdops_config_valid:probed)' % config,
  },
  {
    // Fires in four cases:
    //   - An exporter has stopped, even if its target no longer exists.
    //   - An exporter lists a cluster that Prometheus does not scrape.
    //   - An exporter has never responded.
    //   - There is no source of metrics at all.
    // A setup without an exporter, or an exporter without clusters, does not fire it.
    alert: 'EtcdExporterDown',
    sources:: ['exporter'],
    expr: |||
      group by (%(clusterLabel)s) (cluster:etcdops_exporter:expected or up{job=~"%(exporterJobs)s", %(clusterLabel)s!=""} == 0)
      unless (cluster:etcdops_exporter:answering or cluster:etcdops_exporter:removed)
      unless on (%(clusterLabel)s) cluster_instance:etcdops_config_valid:listed == 0
      or on ()
      group(up{job=~"%(exporterJobs)s"} == 0) unless on () cluster:etcdops_exporter:answering
      or on ()
      absent(cluster:etcdops_known:info or cluster_group:apiserver_keys:max or instance:etcdops_shard:info)
    ||| % config,
    'for': '5m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'The etcd exporter cannot be scraped.',
      description: 'Prometheus has no metrics from etcd_exporter{{ with $labels.%(clusterLabel)s }} for cluster {{ . }}{{ end }}. Alerts that depend on the exporter cannot fire.' % config,
    },
  },
  {
    // Targets that are down in a job whose other targets serve the same cluster at /metrics.
    record: 'instance:etcdops_exporter:down',
    expr: |||
      group by (%(targetLabels)s) (
        up{job=~"%(exporterJobs)s"} == 0
        and on (%(jobLabels)s) etcdops_exporter_shard_info{%(exporterSelector)s}
        and on (%(jobLabels)s) etcdops_endpoint_up{%(exporterSelector)s}
      )
    ||| % config,
  },
  {
    // EtcdMemberDown already covers a node that is down. While any member is unhealthy, an exporter
    // therefore counts only if its own member is healthy. That member has the same instance label,
    // because the exporter forwards its metrics.
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter'],
    expr: |||
      group by (%(clusterLabel)s, %(instanceLabel)s) (
        instance:etcdops_exporter:down unless on (%(clusterLabels)s) cluster:etcdops_unhealthy:sum > 0
        or
        instance:etcdops_exporter:down
        and on (%(clusterLabel)s, %(instanceLabel)s) (instance:etcdops_target:identified and on (%(memberLabels)s) cluster_member:etcdops_healthy:max == 1)
      )
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning', reason: 'exporter' },
    annotations: {
      summary: 'etcd monitoring is degraded.',
      description: (
        'Prometheus cannot scrape exporter {{ $labels.%(instanceLabel)s }} of cluster %(clusterName)s. '
        + 'The disk and backups on its node are not being monitored, and key counts may be missing.'
      ) % config,
    },
  },
  {
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter'],
    expr: |||
      max by (%(clusterLabel)s, url, reason) (
        max_over_time(etcdops_endpoint_failure{reason=~"tls|auth|dns|not_etcd", %(exporterSelector)s}[5m])
      ) == 1
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'etcd monitoring is degraded.',
      description: 'The exporter cannot check endpoint {{ $labels.url }} of cluster %(clusterName)s (reason: {{ $labels.reason }}).' % config,
    },
  },
  {
    // Use the lowest value among the exporters because each has its own disk, backups, and
    // certificate files.
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter'],
    expr: |||
      min by (%(clusterLabel)s, collector) (
        avg_over_time(etcdops_exporter_collector_success{collector!="etcd", %(exporterSelector)s}[15m])
        and last_over_time(etcdops_exporter_collector_success{%(exporterSelector)s}[5m])
        unless on (%(targetLabels)s) instance:etcdops_exporter:cut_off
      ) < 0.5
      unless on (%(clusterLabels)s) cluster:etcdops_exporter:removed
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning', reason: 'collector' },
    annotations: {
      summary: 'etcd monitoring is degraded.',
      description: 'The {{ $labels.collector }} collector is failing for cluster %(clusterName)s (success rate: {{ $value | humanizePercentage }}).' % config,
    },
  },
  {
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter'],
    expr: |||
      time() - max by (%(clusterLabel)s, prefix) (last_over_time(etcdops_keyspace_scan_timestamp_seconds{%(exporterSelector)s}[5m]))
      > %(scanAgeSeconds)s
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning', reason: 'keys' },
    annotations: {
      summary: 'etcd monitoring is degraded.',
      description: 'The keys under {{ $labels.prefix }} in cluster %(clusterName)s were last counted {{ $value | humanizeDuration }} ago.' % config,
    },
  },
  {
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter'],
    expr: |||
      max by (%(clusterLabel)s, member) (
        %(voters)s
      )
      unless cluster_member:etcdops_healthy:max
    ||| % config { voters: sources(config).current('etcdops_member_info', ['learner="false"']) },
    'for': '15m',
    labels: { severity: 'warning', reason: 'member' },
    annotations: {
      summary: 'etcd monitoring is degraded.',
      description: 'No exporter can check member {{ $labels.member }} of cluster %(clusterName)s. Its endpoint is either not configured or failing.' % config,
    },
  },
  {
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter', 'etcd'],
    expr: |||
      cluster_member:etcdops_db_size_bytes:max unless cluster_member:etcdops_quota:used unless cluster_member:etcd_quota:disabled
    |||,
    'for': '15m',
    labels: { severity: 'warning', reason: 'quota' },
    annotations: {
      summary: 'etcd monitoring is degraded.',
      description: (
        'The quota of member {{ $labels.member }} of cluster %(clusterName)s is unknown, so EtcdQuotaLow cannot fire. '
        + 'Configure metrics_urls, or make sure that the etcd_server_quota_backend_bytes metric is not dropped.'
      ) % config,
    },
  },
  {
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter'],
    expr: |||
      min by (%(clusterLabel)s) (
        instance_url:etcdops_clock_skew_seconds:min > 0 or -instance_url:etcdops_clock_skew_seconds:max
      ) > %(clockSkew)s
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning', reason: 'clock' },
    annotations: {
      summary: 'etcd monitoring is degraded.',
      description: (
        'The exporter clock differs from the clocks of all members of cluster %(clusterName)s by at least {{ $value | humanizeDuration }}. '
        + 'The backup ages that the exporter reports may be wrong.'
      ) % config,
    },
  },
  {
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter'],
    expr: |||
      count by (%(clusterLabel)s) (last_over_time(etcdops_exporter_config_last_reload_successful{%(exporterSelector)s}[5m]) == 0)
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning', reason: 'configuration' },
    annotations: {
      summary: 'etcd monitoring is degraded.',
      description: (
        '{{ if gt $value 1.0 }}{{ $value }} exporters{{ else }}An exporter{{ end }}{{ with $labels.%(clusterLabel)s }} of cluster {{ . }}{{ end }} '
        + 'rejected a new configuration and kept the previous one.'
      ) % config,
    },
  },
  {
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter'],
    expr: |||
      group by (%(clusterLabel)s) (
        (last_over_time(cluster_instance:etcdops_config_valid:probed[2m]) or on (name) cluster_instance:etcdops_config_valid:listed) == 0
      )
    ||| % config,
    'for': '5m',
    labels: { severity: 'warning', reason: 'cluster_configuration' },
    annotations: {
      summary: 'etcd monitoring is degraded.',
      description: 'The configuration of cluster %(clusterName)s is invalid, or its credentials are missing. Check the exporter logs.' % config,
    },
  },
  {
    // The delay gives an exporter with many clusters time to start.
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter'],
    expr: |||
      max by (%(clusterLabel)s) (avg_over_time(etcdops_exporter_collector_success{collector="etcd", %(exporterSelector)s}[10m])) < 0.5
      unless on (%(clusterLabels)s) cluster:etcdops_exporter:removed
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning', reason: 'busy' },
    annotations: {
      summary: 'etcd monitoring is degraded.',
      description: 'The exporter is too busy to check cluster %(clusterName)s in most scrapes. Give the exporter more CPU, or add shards.' % config,
    },
  },
  {
    // No other alert covers a shard that has never run, because Prometheus does not know which
    // clusters it would monitor.
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter'],
    expr: |||
      shards:etcdops_running:incomplete
    |||,
    'for': '15m',
    labels: { severity: 'warning', reason: 'shards' },
    annotations: {
      summary: 'etcd monitoring is degraded.',
      description: (
        'Prometheus is scraping only {{ $value }} of {{ $labels.shards }} exporter shards{{ with $labels.%(clusterLabel)s }} in cluster {{ . }}{{ end }}. '
        + 'Clusters on the missing shards are not being monitored.'
      ) % config,
    },
  },
  {
    alert: 'EtcdMonitoringDegraded',
    sources:: ['etcd', 'apiserver'],
    expr: |||
      cluster:etcdops_lost:info
    |||,
    'for': '15m',
    labels: { severity: 'warning', reason: 'targets' },
    annotations: {
      summary: 'etcd monitoring is degraded.',
      description: 'Prometheus is no longer receiving metrics for cluster %(clusterName)s.' % config,
    },
  },
] + if !config.groups.performance then [] else [
  {
    // Members that are scraped under another cluster label also count.
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter'],
    expr: |||
      cluster:etcdops_endpoints:count
      unless on (%(clusterLabel)s) (
        cluster:etcdops_exporter:info
        and on (resolved_cluster) (
          instance:etcdops_target:info{etcd_job=""}
          and on (%(targetLabels)s) last_over_time(etcd_server_has_leader{%(etcdSelector)s}[5m])
        )
        or
        cluster_member:etcdops_member_id:info and on (server_id) cluster_member:etcd_server_id:info{etcd_job!=""}
      )
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning', reason: 'etcd_metrics' },
    annotations: {
      summary: 'etcd monitoring is degraded.',
      description: (
        "Prometheus is not scraping etcd's own metrics for cluster %(clusterName)s, "
        + 'so the alerts on failed requests, peers, slow disks, memory, file descriptors, and watchers cannot fire.'
      ) % config,
    },
  },
]
