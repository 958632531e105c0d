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
              description: 'Prometheus has no metrics of cluster prod from etcd_exporter. Only alerts with another source can fire.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdExporterDown.md
      - eval_time: 600m
        alertname: EtcdExporterDown
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod'}
            exp_annotations:
              summary: The etcd exporter cannot be scraped.
              description: 'Prometheus has no metrics of cluster prod from etcd_exporter. Only alerts with another source can fire.'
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
              description: 'Prometheus has no metrics from etcd_exporter. Only alerts with another source can fire.'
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
              summary: Part of the etcd monitoring does not work.
              description: 'The collector keyspace fails on cluster prod (success rate: 20%).'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'keys', prefix: '/registry/'}
            exp_annotations:
              summary: Part of the etcd monitoring does not work.
              description: The keys below /registry/ of cluster prod were last counted 59m 0s ago.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'member', member: 'b'}
            exp_annotations:
              summary: Part of the etcd monitoring does not work.
              description: 'No exporter can check member b of cluster prod: no endpoint is configured for it, or it fails.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'quota', member: 'https://10.0.0.1:2379'}
            exp_annotations:
              summary: Part of the etcd monitoring does not work.
              description: The quota of member https://10.0.0.1:2379 of cluster prod is unknown, so EtcdQuotaLow cannot fire. Configure metrics_urls, or keep the metric etcd_server_quota_backend_bytes.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'configuration'}
            exp_annotations:
              summary: Part of the etcd monitoring does not work.
              description: An exporter of cluster prod rejected a new configuration and kept the old one.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'etcd_metrics'}
            exp_annotations:
              summary: Part of the etcd monitoring does not work.
              description: Prometheus does not scrape etcd's own metrics of cluster prod, so the alerts on failed requests, peers, slow disks, memory, file descriptors and watchers cannot fire.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md

  - name: everything is there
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
      - {series: 'etcdops_remediation_cluster_config_valid{job="etcd_remediator",instance="r",cluster="b"}', values: '0x30'}
      - {series: 'etcdops_remediation_cluster_config_valid{job="etcd_remediator",instance="r",cluster="c"}', values: '0x30'}
      - {series: 'etcdops_exporter_collector_success{job="etcd_cluster",cluster="d",instance="x",collector="etcd"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 4m, alertname: EtcdMonitoringDegraded}
      - eval_time: 20m
        alertname: EtcdMonitoringDegraded
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'a', reason: 'cluster_configuration'}
            exp_annotations:
              summary: Part of the etcd monitoring does not work.
              description: The configuration of cluster a is invalid, or its credentials are missing. See the log of the exporter.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'b', reason: 'cluster_configuration'}
            exp_annotations:
              summary: Part of the etcd monitoring does not work.
              description: The configuration of cluster b is invalid, or its credentials are missing. See the log of the exporter and of the remediator.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'c', reason: 'cluster_configuration'}
            exp_annotations:
              summary: Part of the etcd monitoring does not work.
              description: The configuration of cluster c is invalid, or its credentials are missing. See the log of the remediator.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'd', reason: 'busy'}
            exp_annotations:
              summary: Part of the etcd monitoring does not work.
              description: The exporter is too busy to check cluster d in most scrapes. Give it more CPU, or add shards.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', shards: '3', reason: 'shards'}
            exp_annotations:
              summary: Part of the etcd monitoring does not work.
              description: Prometheus scrapes only 1 of the 3 shards of the exporter. The clusters of the others are not monitored.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
