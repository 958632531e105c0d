# Generated from mixin/ by make generate: do not edit.
groups:
  - name: "etcdops-exporter"
    rules:
      - expr: "group by (cluster) (cluster:etcdops_endpoints:count or cluster_instance:etcdops_config_valid:probed)"
        record: "cluster:etcdops_exporter:answering"
      - alert: "EtcdExporterDown"
        annotations:
          description: "Prometheus has no metrics from etcd_exporter{{ with $labels.cluster }} for cluster {{ . }}{{ end }}. Alerts that depend on the exporter cannot fire."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdExporterDown.md"
          summary: "The etcd exporter cannot be scraped."
        expr: |
          group by (cluster) (cluster:etcdops_exporter:expected or up{job=~"etcd_cluster|(.*[-/])?etcd[-_]exporter", cluster!=""} == 0)
          unless (cluster:etcdops_exporter:answering or cluster:etcdops_exporter:removed)
          unless on (cluster) cluster_instance:etcdops_config_valid:listed == 0
          or on ()
          group(up{job=~"etcd_cluster|(.*[-/])?etcd[-_]exporter"} == 0) unless on () cluster:etcdops_exporter:answering
          or on ()
          absent(cluster:etcdops_known:info or cluster_group:apiserver_keys:max or instance:etcdops_shard:info)
        for: "5m"
        labels:
          severity: "warning"
      - expr: |
          group by (cluster, job, namespace, instance) (
            up{job=~"etcd_cluster|(.*[-/])?etcd[-_]exporter"} == 0
            and on (cluster, job, namespace) etcdops_exporter_shard_info
            and on (cluster, job, namespace) etcdops_endpoint_up
          )
        record: "instance:etcdops_exporter:down"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "Prometheus cannot scrape exporter {{ $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }}. The disk and backups on its node are not being monitored, and key counts may be missing."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          group by (cluster, instance) (
            instance:etcdops_exporter:down unless on (cluster, etcd_job) cluster:etcdops_unhealthy:sum > 0
            or
            instance:etcdops_exporter:down
            and on (cluster, instance) (instance:etcdops_target:identified and on (cluster, etcd_job, member) cluster_member:etcdops_healthy:max == 1)
          )
        for: "15m"
        labels:
          reason: "exporter"
          severity: "warning"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "The exporter cannot check endpoint {{ $labels.url }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} (reason: {{ $labels.reason }})."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          max by (cluster, url, reason) (
            max_over_time(etcdops_endpoint_failure{reason=~"tls|auth|dns|not_etcd"}[5m])
          ) == 1
        for: "15m"
        labels:
          severity: "warning"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "The {{ $labels.collector }} collector is failing for cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} (success rate: {{ $value | humanizePercentage }})."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          min by (cluster, collector) (
            avg_over_time(etcdops_exporter_collector_success{collector!="etcd"}[15m])
            and last_over_time(etcdops_exporter_collector_success[5m])
            unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off
          ) < 0.5
          unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
        for: "15m"
        labels:
          reason: "collector"
          severity: "warning"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "The keys under {{ $labels.prefix }} in cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} were last counted {{ $value | humanizeDuration }} ago."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          time() - max by (cluster, prefix) (last_over_time(etcdops_keyspace_scan_timestamp_seconds[5m]))
          > 1800
        for: "15m"
        labels:
          reason: "keys"
          severity: "warning"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "No exporter can check member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }}. Its endpoint is either not configured or failing."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          max by (cluster, member) (
            etcdops_member_info{learner="false"} unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off
            or on (cluster)
            last_over_time(etcdops_member_info{learner="false"}[5m])
          )
          unless cluster_member:etcdops_healthy:max
        for: "15m"
        labels:
          reason: "member"
          severity: "warning"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "The quota of member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} is unknown, so EtcdQuotaLow cannot fire. Configure metrics_urls, or make sure that the etcd_server_quota_backend_bytes metric is not dropped."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          cluster_member:etcdops_db_size_bytes:max unless cluster_member:etcdops_quota:used unless cluster_member:etcd_quota:disabled
        for: "15m"
        labels:
          reason: "quota"
          severity: "warning"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "The exporter clock differs from the clocks of all members of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} by at least {{ $value | humanizeDuration }}. The backup ages that the exporter reports may be wrong."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          min by (cluster) (
            instance_url:etcdops_clock_skew_seconds:min > 0 or -instance_url:etcdops_clock_skew_seconds:max
          ) > 1
        for: "15m"
        labels:
          reason: "clock"
          severity: "warning"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "{{ if gt $value 1.0 }}{{ $value }} exporters{{ else }}An exporter{{ end }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} rejected a new configuration and kept the previous one."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          count by (cluster) (last_over_time(etcdops_exporter_config_last_reload_successful[5m]) == 0)
        for: "15m"
        labels:
          reason: "configuration"
          severity: "warning"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "The configuration of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} is invalid, or its credentials are missing. Check the exporter logs."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          group by (cluster) (
            (last_over_time(cluster_instance:etcdops_config_valid:probed[2m]) or on (name) cluster_instance:etcdops_config_valid:listed) == 0
          )
        for: "5m"
        labels:
          reason: "cluster_configuration"
          severity: "warning"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "The exporter is too busy to check cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} in most scrapes. Give the exporter more CPU, or add shards."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          max by (cluster) (avg_over_time(etcdops_exporter_collector_success{collector="etcd"}[10m])) < 0.5
          unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
        for: "15m"
        labels:
          reason: "busy"
          severity: "warning"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "Prometheus is scraping only {{ $value }} of {{ $labels.shards }} exporter shards{{ with $labels.cluster }} in cluster {{ . }}{{ end }}. Clusters on the missing shards are not being monitored."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          shards:etcdops_running:incomplete
        for: "15m"
        labels:
          reason: "shards"
          severity: "warning"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "Prometheus is no longer receiving metrics for cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          cluster:etcdops_lost:info
        for: "15m"
        labels:
          reason: "targets"
          severity: "warning"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "Prometheus is not scraping etcd's own metrics for cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }}, so the alerts on failed requests, peers, slow disks, memory, file descriptors, and watchers cannot fire."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          cluster:etcdops_endpoints:count
          unless on (cluster) (
            cluster:etcdops_exporter:info
            and on (resolved_cluster) (
              instance:etcdops_target:info{etcd_job=""}
              and on (cluster, job, namespace, instance) last_over_time(etcd_server_has_leader{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m])
            )
            or
            cluster_member:etcdops_member_id:info and on (server_id) cluster_member:etcd_server_id:info{etcd_job!=""}
          )
        for: "15m"
        labels:
          reason: "etcd_metrics"
          severity: "warning"

