# etcd's own metrics.
rule_files:
  - ../../alerts/etcdops-sources.yaml
  - ../../alerts/etcdops-requests.yaml
  - ../../alerts/etcdops-hosts.yaml
  - ../../alerts/etcdops-history.yaml
  - ../../alerts/etcdops-space.yaml
  - ../../alerts/etcdops-performance.yaml
evaluation_interval: 1m
group_eval_order: [etcdops-sources, etcdops-requests, etcdops-hosts, etcdops-history, etcdops-space, etcdops-performance]

tests:
  - name: 'requests fail: 5% in prod, 0.7% in dev, one of 20 in a quiet cluster, all where the database is full'
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{job="etcd",cluster="prod",instance="10.0.0.1:2379"}', values: '1x60'}
      - {series: 'etcd_server_has_leader{job="etcd",cluster="dev",instance="10.0.0.1:2379"}', values: '1x60'}
      - {series: 'etcd_server_has_leader{job="etcd",cluster="quiet",instance="10.0.0.1:2379"}', values: '1x60'}
      - {series: 'etcd_server_has_leader{job="etcd",cluster="full",instance="10.0.0.1:2379"}', values: '1x60'}
      - {series: 'grpc_server_handled_total{job="etcd",cluster="prod",instance="10.0.0.1:2379",grpc_type="unary",grpc_method="Txn",grpc_code="OK"}', values: '0+950x500'}
      - {series: 'grpc_server_handled_total{job="etcd",cluster="prod",instance="10.0.0.1:2379",grpc_type="unary",grpc_method="Txn",grpc_code="Unavailable"}', values: '0+50x500'}
      - {series: 'grpc_server_handled_total{job="etcd",cluster="dev",instance="10.0.0.1:2379",grpc_type="unary",grpc_method="Txn",grpc_code="OK"}', values: '0+9930x500'}
      - {series: 'grpc_server_handled_total{job="etcd",cluster="dev",instance="10.0.0.1:2379",grpc_type="unary",grpc_method="Txn",grpc_code="Unavailable"}', values: '0+70x500'}
      - {series: 'grpc_server_handled_total{job="etcd",cluster="quiet",instance="10.0.0.1:2379",grpc_type="unary",grpc_method="Txn",grpc_code="OK"}', values: '0+1x500'}
      - {series: 'grpc_server_handled_total{job="etcd",cluster="quiet",instance="10.0.0.1:2379",grpc_type="unary",grpc_method="Txn",grpc_code="Unavailable"}', values: '0x99 1x400'}
      - {series: 'grpc_server_handled_total{job="etcd",cluster="full",instance="10.0.0.1:2379",grpc_type="unary",grpc_method="Txn",grpc_code="OK"}', values: '0+1x500'}
      - {series: 'grpc_server_handled_total{job="etcd",cluster="full",instance="10.0.0.1:2379",grpc_type="unary",grpc_method="Txn",grpc_code="Unavailable"}', values: '0+900x500'}
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="full",instance="x",url="a"}', values: '1x60'}
      - {series: 'etcdops_alarm_active{job="etcd_cluster",cluster="full",instance="x",member="a",member_id="1",alarm="NOSPACE"}', values: '1x500'}
    alert_rule_test:
      - eval_time: 60m
        alertname: EtcdErrorBudgetBurn
        exp_alerts:
          - exp_labels: {severity: 'critical', cluster: 'prod', etcd_job: 'etcd'}
            exp_annotations:
              summary: Too many etcd requests are failing.
              description: 5% of recent requests to cluster prod in job etcd have failed. The availability objective is 99.9%.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdErrorBudgetBurn.md
          - exp_labels: {severity: 'warning', cluster: 'prod', etcd_job: 'etcd'}
            exp_annotations:
              summary: Too many etcd requests are failing.
              description: 5% of recent requests to cluster prod in job etcd have failed, either across the cluster or for a single gRPC method on one member. The availability objective is 99.9%.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdErrorBudgetBurn.md
          - exp_labels: {severity: 'warning', cluster: 'dev', etcd_job: 'etcd'}
            exp_annotations:
              summary: Too many etcd requests are failing.
              description: 0.7% of recent requests to cluster dev in job etcd have failed, either across the cluster or for a single gRPC method on one member. The availability objective is 99.9%.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdErrorBudgetBurn.md
          - exp_labels: {severity: 'warning', cluster: 'full'}
            exp_annotations:
              summary: Too many etcd requests are failing.
              description: 99.89% of recent requests to cluster full have failed, either across the cluster or for a single gRPC method on one member. The availability objective is 99.9%.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdErrorBudgetBurn.md

  - name: 'a slow disk in prod: the WAL; in dev: the database'
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{job="etcd",cluster="prod",instance="10.0.0.1:2379"}', values: '1x60'}
      - {series: 'etcd_server_has_leader{job="etcd",cluster="dev",instance="10.0.0.1:2379"}', values: '1x60'}
      - {series: 'etcd_server_has_leader{job="etcd",cluster="fast",instance="10.0.0.1:2379"}', values: '1x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd",cluster="prod",instance="10.0.0.1:2379",le="0.128"}', values: '0+90x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd",cluster="prod",instance="10.0.0.1:2379",le="1.024"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd",cluster="prod",instance="10.0.0.1:2379",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd",cluster="dev",instance="10.0.0.1:2379",le="0.128"}', values: '0+90x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd",cluster="dev",instance="10.0.0.1:2379",le="1.024"}', values: '0+100x60'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd",cluster="dev",instance="10.0.0.1:2379",le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd",cluster="fast",instance="10.0.0.1:2379",le="0.128"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd",cluster="fast",instance="10.0.0.1:2379",le="1.024"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd",cluster="fast",instance="10.0.0.1:2379",le="+Inf"}', values: '0+100x60'}
    alert_rule_test:
      - eval_time: 30m
        alertname: EtcdDiskSlow
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', member: '10.0.0.1:2379', etcd_job: 'etcd'}
            exp_annotations:
              summary: An etcd member has a slow disk.
              description: The 99th percentile disk write latency on member 10.0.0.1:2379 of cluster prod in job etcd is 934.4ms.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDiskSlow.md
          - exp_labels: {severity: 'warning', cluster: 'dev', member: '10.0.0.1:2379', etcd_job: 'etcd'}
            exp_annotations:
              summary: An etcd member has a slow disk.
              description: The 99th percentile disk write latency on member 10.0.0.1:2379 of cluster dev in job etcd is 934.4ms.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDiskSlow.md

  - name: 'memory: near the limit, far from it, no limit'
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{job="etcd",cluster="prod",instance="10.0.0.1:2379"}', values: '1x60'}
      - {series: 'etcd_server_has_leader{job="etcd",cluster="dev",instance="10.0.0.1:2379"}', values: '1x60'}
      - {series: 'etcd_server_has_leader{job="etcd",cluster="free",instance="10.0.0.1:2379"}', values: '1x60'}
      - {series: 'process_resident_memory_bytes{job="etcd",cluster="prod",instance="10.0.0.1:2379"}', values: '85x60'}
      - {series: 'go_gc_gomemlimit_bytes{job="etcd",cluster="prod",instance="10.0.0.1:2379"}', values: '100x60'}
      - {series: 'process_resident_memory_bytes{job="etcd",cluster="dev",instance="10.0.0.1:2379"}', values: '50x60'}
      - {series: 'go_gc_gomemlimit_bytes{job="etcd",cluster="dev",instance="10.0.0.1:2379"}', values: '100x60'}
      - {series: 'process_resident_memory_bytes{job="etcd",cluster="free",instance="10.0.0.1:2379"}', values: '50x60'}
      - {series: 'go_gc_gomemlimit_bytes{job="etcd",cluster="free",instance="10.0.0.1:2379"}', values: '9.2e18x60'}
    alert_rule_test:
      - eval_time: 30m
        alertname: EtcdMemoryHigh
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', member: '10.0.0.1:2379', etcd_job: 'etcd'}
            exp_annotations:
              summary: An etcd member is close to its memory limit.
              description: Member 10.0.0.1:2379 of cluster prod in job etcd is using 85% of its memory limit.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemoryHigh.md
