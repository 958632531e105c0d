# Alerts that use only etcd's own metrics, and have no counterpart in etcd's mixin.
# Each cluster is one case, and each test lists every alert that fires at any time.
rule_files:
  - ../../alerts/etcdops-sources.yaml
  - ../../alerts/etcdops-history.yaml
  - ../../alerts/etcdops-cluster.yaml
  - ../../alerts/etcdops-membership.yaml
  - ../../alerts/etcdops-space.yaml
evaluation_interval: 1m
group_eval_order: [etcdops-sources, etcdops-history, etcdops-cluster, etcdops-membership, etcdops-space]

tests:
  - name: alarms
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{cluster="over",job="etcd",instance="a"}', values: '1x5'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="over",job="etcd",instance="a"}', values: '101x5'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="over",job="etcd",instance="a"}', values: '100x5'}
      - {series: 'etcd_server_has_leader{cluster="nearly",job="etcd",instance="a"}', values: '1x5'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="nearly",job="etcd",instance="a"}', values: '98x5'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="nearly",job="etcd",instance="a"}', values: '100x5'}
      - {series: 'etcd_server_has_leader{cluster="rejecting",job="etcd",instance="a"}', values: '1x5'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="rejecting",job="etcd",instance="a"}', values: '98x5'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="rejecting",job="etcd",instance="a"}', values: '100x5'}
      - {series: 'grpc_server_handled_total{cluster="rejecting",job="etcd",instance="a",grpc_type="unary",grpc_method="Txn",grpc_code="ResourceExhausted"}', values: '0+2x5'}
      - {series: 'etcd_server_has_leader{cluster="not-disarmed",job="etcd",instance="a"}', values: '1x5'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="not-disarmed",job="etcd",instance="a"}', values: '10x5'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="not-disarmed",job="etcd",instance="a"}', values: '100x5'}
      - {series: 'grpc_server_handled_total{cluster="not-disarmed",job="etcd",instance="a",grpc_type="unary",grpc_method="Txn",grpc_code="ResourceExhausted"}', values: '0+50x5'}
      - {series: 'etcd_mvcc_put_total{cluster="not-disarmed",job="etcd",instance="a"}', values: '7x5'}
      - {series: 'etcd_server_has_leader{cluster="large-requests",job="etcd",instance="a"}', values: '1x5'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="large-requests",job="etcd",instance="a"}', values: '10x5'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="large-requests",job="etcd",instance="a"}', values: '100x5'}
      - {series: 'grpc_server_handled_total{cluster="large-requests",job="etcd",instance="a",grpc_type="unary",grpc_method="Txn",grpc_code="ResourceExhausted"}', values: '0+50x5'}
      - {series: 'etcd_mvcc_put_total{cluster="large-requests",job="etcd",instance="a"}', values: '7+9x5'}
      - {series: 'etcd_server_has_leader{cluster="corrupt",job="etcd",instance="a"}', values: '1x5'}
      - {series: 'grpc_server_handled_total{cluster="corrupt",job="etcd",instance="a",grpc_type="unary",grpc_method="Txn",grpc_code="DataLoss"}', values: '0+5x5'}
    promql_expr_test:
      - expr: count by (alertname, cluster) (count_over_time(ALERTS{alertname=~"EtcdAlarmNoSpace|EtcdDataInconsistent",alertstate="firing"}[1d]))
        eval_time: 5m
        exp_samples:
          - {labels: '{cluster="over",alertname="EtcdAlarmNoSpace"}', value: 1}
          - {labels: '{cluster="rejecting",alertname="EtcdAlarmNoSpace"}', value: 1}
          - {labels: '{cluster="not-disarmed",alertname="EtcdAlarmNoSpace"}', value: 1}
          - {labels: '{cluster="corrupt",alertname="EtcdDataInconsistent"}', value: 1}

  - name: revisions, learners and elections
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{cluster="restored",job="etcd",instance="a"}', values: '1x122'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="restored",job="etcd",instance="a"}', values: '9000x19 5000x122'}
      - {series: 'etcd_server_has_leader{cluster="stalled",job="etcd",instance="a"}', values: '1x122'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="stalled",job="etcd",instance="a"}', values: '1+100x122'}
      - {series: 'etcd_debugging_mvcc_compact_revision{cluster="stalled",job="etcd",instance="a"}', values: '-1x122'}
      - {series: 'etcd_server_has_leader{cluster="learner",job="etcd",instance="a"}', values: '1x122'}
      - {series: 'etcd_server_is_learner{cluster="learner",job="etcd",instance="a"}', values: '1x122'}
      - {series: 'etcd_server_has_leader{cluster="elections",job="etcd",instance="a"}', values: '1x122'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="elections",job="etcd",instance="a"}', values: '1x19 2 3 4x122'}
      - {series: 'etcd_server_has_leader{cluster="restarts",job="etcd",instance="a"}', values: '1x122'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="restarts",job="etcd",instance="a"}', values: '7x19 1 2 3x122'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="restarts",job="etcd",instance="a"}', values: '9000x19 0x3 9000x122'}
      - {series: 'process_start_time_seconds{cluster="restarts",job="etcd",instance="a"}', values: '0x19 1200x122'}
    promql_expr_test:
      - expr: count by (alertname, cluster) (count_over_time(ALERTS{alertname=~".+",alertstate="firing"}[1d]))
        eval_time: 122m
        exp_samples:
          - {labels: '{cluster="restored",alertname="EtcdRevisionRegressed"}', value: 1}
          - {labels: '{cluster="stalled",alertname="EtcdCompactionStalled"}', value: 1}
          - {labels: '{cluster="learner",alertname="EtcdMemberNotJoined"}', value: 1}
          - {labels: '{cluster="elections",alertname="EtcdLeaderChanges"}', value: 1}
