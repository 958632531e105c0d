// Whether the other alerts have their data.
local sources = import '../lib/sources.libsonnet';

function(config) [
  {
    // The probe of a cluster that is starting, or whose configuration is invalid, has no endpoints.
    record: 'cluster:etcdops_exporter:answering',
    expr: 'group by (%(clusterLabel)s) (cluster:etcdops_endpoints:count or cluster_instance:etcdops_config_valid:probed)' % config,
  },
  {
    // An exporter that has stopped, even if its target no longer exists; a cluster that it lists but
    // Prometheus does not scrape; an exporter that has never answered; or no source at all. A setup
    // without an exporter is not a fault, nor is an exporter without clusters.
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
      description: 'Prometheus has no metrics{{ with $labels.%(clusterLabel)s }} of cluster {{ . }}{{ end }} from etcd_exporter. Only alerts with another source can fire.' % config,
    },
  },
  {
    // Targets that fail in a job whose other targets serve the same cluster at /metrics.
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
    // EtcdMemberDown reports a node that is off. So while any member is unhealthy, an exporter counts
    // only if its own member, whose metrics it forwards under the same instance, is healthy.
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
      summary: 'Part of the etcd monitoring does not work.',
      description: 'Prometheus cannot scrape the exporter {{ $labels.%(instanceLabel)s }} of cluster %(clusterName)s. The disk and the backups of its node are not monitored, and keys may not be counted.' % config,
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
      summary: 'Part of the etcd monitoring does not work.',
      description: 'The exporter cannot connect to {{ $labels.url }} of cluster %(clusterName)s ({{ $labels.reason }} error), so it cannot check that member.' % config,
    },
  },
  {
    // The worst exporter counts, since each has its own disk, backups and certificate files.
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
      summary: 'Part of the etcd monitoring does not work.',
      description: 'The collector {{ $labels.collector }} fails on cluster %(clusterName)s (success rate: {{ $value | humanizePercentage }}).' % config,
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
      summary: 'Part of the etcd monitoring does not work.',
      description: 'The keys below {{ $labels.prefix }} of cluster %(clusterName)s were last counted {{ $value | humanizeDuration }} ago.' % config,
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
      summary: 'Part of the etcd monitoring does not work.',
      description: 'No exporter can check member {{ $labels.member }} of cluster %(clusterName)s: no endpoint is configured for it, or it fails.' % config,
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
      summary: 'Part of the etcd monitoring does not work.',
      description: 'The quota of member {{ $labels.member }} of cluster %(clusterName)s is unknown, so EtcdQuotaLow cannot fire. Configure metrics_urls, or keep the metric etcd_server_quota_backend_bytes.' % config,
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
      summary: 'Part of the etcd monitoring does not work.',
      description: 'The clock of the exporter is at least {{ $value | humanizeDuration }} off from all members of cluster %(clusterName)s. Ages of backups and certificates are wrong.' % config,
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
      summary: 'Part of the etcd monitoring does not work.',
      description: '{{ if gt $value 1.0 }}{{ $value }} exporters{{ else }}An exporter{{ end }}{{ with $labels.%(clusterLabel)s }} of cluster {{ . }}{{ end }} rejected a new configuration and kept the old one.' % config,
    },
  },
  {
    // The value selects the description: 1 for the exporter, 2 for the remediator, 3 for both.
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter'],
    expr: |||
      sum by (%(clusterLabel)s) (
        group by (%(clusterLabel)s) (
          (last_over_time(cluster_instance:etcdops_config_valid:probed[2m]) or on (name) cluster_instance:etcdops_config_valid:listed) == 0
        )
        or
        label_replace(
          2 * group by (%(clusterLabel)s) (last_over_time(etcdops_remediation_cluster_config_valid{%(remediatorSelector)s}[2m]) == 0),
          "program", "remediator", "", ""
        )
      )
    ||| % config,
    'for': '5m',
    labels: { severity: 'warning', reason: 'cluster_configuration' },
    annotations: {
      summary: 'Part of the etcd monitoring does not work.',
      description: (
        'The configuration of cluster %(clusterName)s is invalid, or its credentials are missing. See the log of the '
        + '{{ if eq $value 1.0 }}exporter{{ else if eq $value 2.0 }}remediator{{ else }}exporter and of the remediator{{ end }}.'
      ) % config,
    },
  },
  {
    // The delay covers the start of a large fleet.
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter'],
    expr: |||
      max by (%(clusterLabel)s) (avg_over_time(etcdops_exporter_collector_success{collector="etcd", %(exporterSelector)s}[10m])) < 0.5
      unless on (%(clusterLabels)s) cluster:etcdops_exporter:removed
    ||| % config,
    'for': '15m',
    labels: { severity: 'warning', reason: 'busy' },
    annotations: {
      summary: 'Part of the etcd monitoring does not work.',
      description: 'The exporter is too busy to check cluster %(clusterName)s in most scrapes. Give it more CPU, or add shards.' % config,
    },
  },
  {
    // Nothing else shows a shard that has never run: its clusters are unknown.
    alert: 'EtcdMonitoringDegraded',
    sources:: ['exporter'],
    expr: |||
      shards:etcdops_running:incomplete
    |||,
    'for': '15m',
    labels: { severity: 'warning', reason: 'shards' },
    annotations: {
      summary: 'Part of the etcd monitoring does not work.',
      description: 'Prometheus scrapes only {{ $value }} of the {{ $labels.shards }} shards of the exporter{{ with $labels.%(clusterLabel)s }} in cluster {{ . }}{{ end }}. The clusters of the others are not monitored.' % config,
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
      summary: 'Part of the etcd monitoring does not work.',
      description: 'Prometheus no longer has any metrics of cluster %(clusterName)s.' % config,
    },
  },
] + if !config.groups.performance then [] else [
  {
    // The members may also be scraped under another cluster label.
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
      summary: 'Part of the etcd monitoring does not work.',
      description: "Prometheus does not scrape etcd's own metrics of cluster %(clusterName)s, so the alerts on failed requests, peers, slow disks, memory, file descriptors and watchers cannot fire." % config,
    },
  },
]
