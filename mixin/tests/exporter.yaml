# The monitoring itself.
rule_files:
  - ../../alerts/etcdops-sources.yaml
  - ../../alerts/etcdops-history.yaml
  - ../../alerts/etcdops-exporter.yaml
evaluation_interval: 1m
group_eval_order: [etcdops-sources, etcdops-history, etcdops-exporter]

tests:
  - name: one of two clusters is no longer scraped; a pod is replaced
    interval: 5m
    input_series:
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '1x20 stale'}
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="dev",instance="x",url="https://10.0.0.1:2379"}', values: '1x20 stale'}
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="dev",instance="y",url="https://10.0.0.1:2379"}', values: '_x21 1x800'}
    alert_rule_test:
      - {eval_time: 100m, alertname: EtcdExporterDown}
      - eval_time: 120m
        alertname: EtcdExporterDown
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod'}
            exp_annotations:
              summary: The etcd exporter cannot be scraped.
              description: 'Prometheus has no metrics from etcd_exporter for cluster prod. Alerts that depend on the exporter cannot fire.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdExporterDown.md
      - eval_time: 600m
        alertname: EtcdExporterDown
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod'}
            exp_annotations:
              summary: The etcd exporter cannot be scraped.
              description: 'Prometheus has no metrics from etcd_exporter for cluster prod. Alerts that depend on the exporter cannot fire.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdExporterDown.md

  - name: there has never been an exporter
    interval: 5m
    input_series:
      - {series: 'up{job="etcd_cluster",cluster="prod",instance="x"}', values: '1x10'}
    alert_rule_test:
      - eval_time: 20m
        alertname: EtcdExporterDown
        exp_alerts:
          - exp_labels: {severity: 'warning'}
            exp_annotations:
              summary: The etcd exporter cannot be scraped.
              description: 'Prometheus has no metrics from etcd_exporter. Alerts that depend on the exporter cannot fire.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdExporterDown.md

  - name: each reason
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '1x100'}
      - {series: 'etcdops_exporter_collector_success{job="etcd_cluster",cluster="prod",instance="x",collector="keyspace"}', values: '0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1 0x3 1'}
      - {series: 'etcdops_exporter_collector_success{job="etcd_cluster",cluster="prod",instance="x",collector="status"}', values: '1x100'}
      - {series: 'etcdops_keyspace_scan_timestamp_seconds{job="etcd_cluster",cluster="prod",instance="x",prefix="/registry/"}', values: '60x100'}
      - {series: 'etcdops_member_info{job="etcd_cluster",cluster="prod",instance="x",member_id="1",member="a",learner="false"}', values: '1x100'}
      - {series: 'etcdops_member_info{job="etcd_cluster",cluster="prod",instance="x",member_id="2",member="b",learner="false"}', values: '1x100'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="a",member="a"}', values: '1x100'}
      - {series: 'etcdops_endpoint_db_size_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '5x100'}
      - {series: 'etcdops_exporter_config_last_reload_successful{job="etcd_cluster",cluster="prod",instance="x"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 60m
        alertname: EtcdMonitoringDegraded
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'collector', collector: 'keyspace'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: 'The keyspace collector is failing for cluster prod (success rate: 20%).'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'keys', prefix: '/registry/'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: The keys under /registry/ in cluster prod were last counted 59m 0s ago.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'member', member: 'b'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: 'No exporter can check member b of cluster prod. Its endpoint is either not configured or failing.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'quota', member: 'https://10.0.0.1:2379'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: The quota of member https://10.0.0.1:2379 of cluster prod is unknown, so EtcdQuotaLow cannot fire. Configure metrics_urls, or make sure that the etcd_server_quota_backend_bytes metric is not dropped.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'configuration'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: An exporter of cluster prod rejected a new configuration and kept the previous one.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'etcd_metrics'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: Prometheus is not scraping etcd's own metrics for cluster prod, so the alerts on failed requests, peers, slow disks, memory, file descriptors, and watchers cannot fire.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md

  - name: all metrics are present
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '1x100'}
      - {series: 'etcdops_exporter_collector_success{job="etcd_cluster",cluster="prod",instance="x",collector="keyspace"}', values: '1x50 0x3 1x50'}
      - {series: 'etcdops_keyspace_scan_timestamp_seconds{job="etcd_cluster",cluster="prod",instance="x",prefix="/registry/"}', values: '0+60x100'}
      - {series: 'etcdops_member_info{job="etcd_cluster",cluster="prod",instance="x",member_id="1",member="a",learner="false"}', values: '1x100'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="y",member_id="a",member="a"}', values: '0x100'}
      - {series: 'etcdops_endpoint_db_size_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '5x100'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '5x100'}
      - {series: 'etcdops_endpoint_db_quota_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '100x2000'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '0.1x100'}
      - {series: 'etcdops_exporter_config_last_reload_successful{job="etcd_cluster",cluster="prod",instance="x"}', values: '1x100'}
      - {series: 'etcd_server_has_leader{job="etcd",cluster="prod",instance="10.0.0.1:2379"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 60m, alertname: EtcdMonitoringDegraded}
      - {eval_time: 60m, alertname: EtcdExporterDown}

  - name: a fleet
    interval: 1m
    input_series:
      - {series: 'etcdops_exporter_shard_info{job="etcd_exporter",instance="x",shard="0",shards="3"}', values: '1x30'}
      - {series: 'etcdops_exporter_cluster_config_valid{job="etcd_exporter",instance="x",name="a"}', values: '0x30'}
      - {series: 'etcdops_exporter_cluster_config_valid{job="etcd_exporter",instance="x",name="b"}', values: '0x30'}
      - {series: 'etcdops_exporter_collector_success{job="etcd_cluster",cluster="d",instance="x",collector="etcd"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 4m, alertname: EtcdMonitoringDegraded}
      - eval_time: 20m
        alertname: EtcdMonitoringDegraded
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'a', reason: 'cluster_configuration'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: The configuration of cluster a is invalid, or its credentials are missing. Check the exporter logs.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'b', reason: 'cluster_configuration'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: The configuration of cluster b is invalid, or its credentials are missing. Check the exporter logs.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'd', reason: 'busy'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: The exporter is too busy to check cluster d in most scrapes. Give the exporter more CPU, or add shards.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', shards: '3', reason: 'shards'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: Prometheus is scraping only 1 of 3 exporter shards. Clusters on the missing shards are not being monitored.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
