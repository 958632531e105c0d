# Rules on etcd's own metrics.
# Each cluster is one case, and each test lists every alert that fires at any time.
rule_files: [../../alerts/etcdops-etcd.yaml]
evaluation_interval: 1m

tests:
  - name: failing requests
    interval: 1m
    input_series:
      - {series: 'grpc_server_started_total{cluster="ten-percent",job="etcd",instance="a",grpc_method="Txn"}', values: '0+1000x17'}
      - {series: 'grpc_server_handled_total{cluster="ten-percent",job="etcd",instance="a",grpc_method="Txn",grpc_code="Unavailable"}', values: '0+100x17'}
      - {series: 'grpc_server_started_total{cluster="only-writes",job="etcd",instance="a",grpc_method="Txn"}', values: '0+1000x17'}
      - {series: 'grpc_server_handled_total{cluster="only-writes",job="etcd",instance="a",grpc_method="Txn",grpc_code="Unavailable"}', values: '0+100x17'}
      - {series: 'grpc_server_started_total{cluster="only-writes",job="etcd",instance="a",grpc_method="Range"}', values: '0+50000x17'}
      - {series: 'grpc_server_started_total{cluster="one-of-twenty",job="etcd",instance="a",grpc_method="Txn"}', values: '0+1x17'}
      - {series: 'grpc_server_handled_total{cluster="one-of-twenty",job="etcd",instance="a",grpc_method="Txn",grpc_code="Unavailable"}', values: '0x4 1x12'}
      - {series: 'grpc_server_started_total{cluster="client-errors",job="etcd",instance="a",grpc_method="Txn"}', values: '0+1000x17'}
      - {series: 'grpc_server_handled_total{cluster="client-errors",job="etcd",instance="a",grpc_method="Txn",grpc_code="FailedPrecondition"}', values: '0+900x17'}
      - {series: 'grpc_server_started_total{cluster="disconnects",job="etcd",instance="a",grpc_method="Watch"}', values: '0+50x17'}
      - {series: 'grpc_server_handled_total{cluster="disconnects",job="etcd",instance="a",grpc_method="Watch",grpc_code="Unavailable"}', values: '0+50x17'}
      - {series: 'grpc_server_started_total{cluster="no-leader",job="etcd",instance="a",grpc_method="Txn"}', values: '0+1000x17'}
      - {series: 'grpc_server_handled_total{cluster="no-leader",job="etcd",instance="a",grpc_method="Txn",grpc_code="Unavailable"}', values: '0+1000x17'}
      - {series: 'etcd_server_has_leader{cluster="no-leader",job="etcd",instance="a"}', values: '0x17'}
      - {series: 'grpc_server_started_total{cluster="overloaded",job="etcd",instance="a",grpc_method="Txn"}', values: '0+1000x17'}
      - {series: 'grpc_server_handled_total{cluster="overloaded",job="etcd",instance="a",grpc_method="Txn",grpc_code="ResourceExhausted"}', values: '0+100x17'}
      - {series: 'etcd_server_proposals_failed_total{cluster="proposals",job="etcd",instance="a"}', values: '0+6000x17'}
    promql_expr_test:
      - expr: count by (cluster, severity) (last_over_time(ALERTS{alertname=~"EtcdRequestsFailing",alertstate="firing"}[2d]))
        eval_time: 17m
        exp_samples:
          - {labels: '{cluster="ten-percent",severity="critical"}', value: 1}
          - {labels: '{cluster="ten-percent",severity="warning"}', value: 1}
          - {labels: '{cluster="only-writes",severity="warning"}', value: 1}
          - {labels: '{cluster="overloaded",severity="warning"}', value: 1}
          - {labels: '{cluster="proposals",severity="warning"}', value: 1}

  - name: slow requests and disks
    interval: 1m
    input_series:
      - {series: 'grpc_server_handling_seconds_bucket{cluster="slow-txn",job="etcd",instance="a",grpc_method="Txn",le="0.25"}', values: '0+10x14'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="slow-txn",job="etcd",instance="a",grpc_method="Txn",le="+Inf"}', values: '0+10x14'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="logins",job="etcd",instance="a",grpc_method="Authenticate",le="0.25"}', values: '0+10x14'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="logins",job="etcd",instance="a",grpc_method="Authenticate",le="+Inf"}', values: '0+10x14'}
      - {series: 'etcd_server_slow_apply_total{cluster="slow-applies",job="etcd",instance="a"}', values: '0+100x14'}
      - {series: 'etcd_server_slow_read_indexes_total{cluster="slow-applies",job="etcd",instance="a"}', values: '0x14'}
      - {series: 'etcd_server_proposals_applied_total{cluster="slow-applies",job="etcd",instance="a"}', values: '0+500x14'}
      - {series: 'etcd_mvcc_range_total{cluster="slow-applies",job="etcd",instance="a"}', values: '0x14'}
      - {series: 'etcd_server_slow_apply_total{cluster="busy",job="etcd",instance="a"}', values: '0+10x14'}
      - {series: 'etcd_server_slow_read_indexes_total{cluster="busy",job="etcd",instance="a"}', values: '0x14'}
      - {series: 'etcd_server_proposals_applied_total{cluster="busy",job="etcd",instance="a"}', values: '0+50000x14'}
      - {series: 'etcd_mvcc_range_total{cluster="busy",job="etcd",instance="a"}', values: '0x14'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="every-fsync",job="etcd",instance="a",le="0.128"}', values: '0x14'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="every-fsync",job="etcd",instance="a",le="0.256"}', values: '0+100x14'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="every-fsync",job="etcd",instance="a",le="+Inf"}', values: '0+100x14'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="some-fsyncs",job="etcd",instance="a",le="0.128"}', values: '0+90x14'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="some-fsyncs",job="etcd",instance="a",le="0.256"}', values: '0+100x14'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="some-fsyncs",job="etcd",instance="a",le="+Inf"}', values: '0+100x14'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="very-slow-fsyncs",job="etcd",instance="a",le="0.128"}', values: '0+90x14'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="very-slow-fsyncs",job="etcd",instance="a",le="1.024"}', values: '0+100x14'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="very-slow-fsyncs",job="etcd",instance="a",le="+Inf"}', values: '0+100x14'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="commits",job="etcd",instance="a",le="0.512"}', values: '0+100x14'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{cluster="commits",job="etcd",instance="a",le="+Inf"}', values: '0+100x14'}
    promql_expr_test:
      - expr: count by (alertname, cluster) (last_over_time(ALERTS{alertname=~"Etcd.*Slow",alertstate="firing"}[2d]))
        eval_time: 14m
        exp_samples:
          - {labels: '{cluster="slow-txn",alertname="EtcdRequestsSlow"}', value: 1}
          - {labels: '{cluster="slow-applies",alertname="EtcdRequestsSlow"}', value: 1}
          - {labels: '{cluster="every-fsync",alertname="EtcdDiskSlow"}', value: 1}
          - {labels: '{cluster="very-slow-fsyncs",alertname="EtcdDiskSlow"}', value: 1}
          - {labels: '{cluster="commits",alertname="EtcdDiskSlow"}', value: 1}

  - name: peers
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{cluster="cut",job="etcd",instance="a"}', values: '1x16'}
      - {series: 'etcd_server_has_leader{cluster="cut",job="etcd",instance="b"}', values: '1x16'}
      - {series: 'etcd_server_id{cluster="cut",job="etcd",instance="b",server_id="2"}', values: '1x16'}
      - {series: 'etcd_network_active_peers{cluster="cut",job="etcd",instance="a",Remote="2"}', values: '1 0x15'}
      - {series: 'etcd_server_has_leader{cluster="one-way",job="etcd",instance="a"}', values: '1x16'}
      - {series: 'etcd_server_has_leader{cluster="one-way",job="etcd",instance="b"}', values: '1x16'}
      - {series: 'etcd_server_id{cluster="one-way",job="etcd",instance="b",server_id="2"}', values: '1x16'}
      - {series: 'etcd_network_peer_sent_failures_total{cluster="one-way",job="etcd",instance="a",To="2"}', values: '0+100x16'}
      - {series: 'etcd_server_has_leader{cluster="far",job="etcd",instance="a"}', values: '1x16'}
      - {series: 'etcd_server_has_leader{cluster="far",job="etcd",instance="b"}', values: '1x16'}
      - {series: 'etcd_server_id{cluster="far",job="etcd",instance="b",server_id="2"}', values: '1x16'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="far",job="etcd",instance="a",To="2",le="0.4096"}', values: '0+2x16'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{cluster="far",job="etcd",instance="a",To="2",le="+Inf"}', values: '0+2x16'}
      - {series: 'etcd_server_has_leader{cluster="brief",job="etcd",instance="a"}', values: '1x16'}
      - {series: 'etcd_server_has_leader{cluster="brief",job="etcd",instance="b"}', values: '1x16'}
      - {series: 'etcd_server_id{cluster="brief",job="etcd",instance="b",server_id="2"}', values: '1x16'}
      - {series: 'etcd_network_active_peers{cluster="brief",job="etcd",instance="a",Remote="2"}', values: '1 0x3 1x11'}
      - {series: 'etcd_server_has_leader{cluster="removed",job="etcd",instance="a"}', values: '1x16'}
      - {series: 'etcd_network_active_peers{cluster="removed",job="etcd",instance="a",Remote="2"}', values: '1 0x15'}
    promql_expr_test:
      - expr: count by (alertname, cluster) (last_over_time(ALERTS{alertname=~"EtcdPeerUnreachable|EtcdMemberDown",alertstate="firing"}[2d]))
        eval_time: 16m
        exp_samples:
          - {labels: '{cluster="cut",alertname="EtcdPeerUnreachable"}', value: 1}
          - {labels: '{cluster="one-way",alertname="EtcdPeerUnreachable"}', value: 1}
          - {labels: '{cluster="far",alertname="EtcdPeerUnreachable"}', value: 1}

  - name: memory and file descriptors
    interval: 1m
    input_series:
      - {series: 'process_resident_memory_bytes{cluster="go-limit",job="etcd",instance="a"}', values: '90x16'}
      - {series: 'go_gc_gomemlimit_bytes{cluster="go-limit",job="etcd",instance="a"}', values: '100x16'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="go-limit",job="etcd",instance="a"}', values: '1x16'}
      - {series: 'process_resident_memory_bytes{cluster="mapped-file",job="etcd",instance="a"}', values: '50x16'}
      - {series: 'go_gc_gomemlimit_bytes{cluster="mapped-file",job="etcd",instance="a"}', values: '40x16'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="mapped-file",job="etcd",instance="a"}', values: '40x16'}
      - {series: 'process_resident_memory_bytes{cluster="pod",job="etcd",instance="a",pod="etcd-0"}', values: '90x16'}
      - {series: 'kube_pod_container_resource_limits{cluster="pod",job="kube-state-metrics",pod="etcd-0",container="etcd",resource="memory"}', values: '100x16'}
      - {series: 'process_resident_memory_bytes{cluster="sidecar",job="etcd",instance="a",pod="etcd-0"}', values: '90x16'}
      - {series: 'kube_pod_container_resource_limits{cluster="sidecar",job="kube-state-metrics",pod="etcd-0",container="backup",resource="memory"}', values: '10x16'}
      - {series: 'process_resident_memory_bytes{cluster="node",job="etcd",instance="[fd00::1]:2379"}', values: '90x16'}
      - {series: 'node_memory_MemTotal_bytes{job="node",instance="[fd00::1]:9100"}', values: '100x16'}
      - {series: 'process_resident_memory_bytes{cluster="large-node",job="etcd",instance="10.0.0.2:2379"}', values: '90x16'}
      - {series: 'node_memory_MemTotal_bytes{job="node",instance="10.0.0.2:9100"}', values: '1000x16'}
      - {series: 'process_open_fds{cluster="low-fd-limit",job="etcd",instance="a"}', values: '360x16'}
      - {series: 'process_max_fds{cluster="low-fd-limit",job="etcd",instance="a"}', values: '512x16'}
      - {series: 'process_open_fds{cluster="high-fd-limit",job="etcd",instance="a"}', values: '5000x16'}
      - {series: 'process_max_fds{cluster="high-fd-limit",job="etcd",instance="a"}', values: '65536x16'}
    promql_expr_test:
      - expr: count by (alertname, cluster) (last_over_time(ALERTS{alertname=~"EtcdMemoryHigh|EtcdFileDescriptorsLow",alertstate="firing"}[2d]))
        eval_time: 16m
        exp_samples:
          - {labels: '{cluster="go-limit",alertname="EtcdMemoryHigh"}', value: 1}
          - {labels: '{cluster="pod",alertname="EtcdMemoryHigh"}', value: 1}
          - {labels: '{cluster="node",alertname="EtcdMemoryHigh"}', value: 1}
          - {labels: '{cluster="low-fd-limit",alertname="EtcdFileDescriptorsLow"}', value: 1}

  - name: watchers
    interval: 1m
    input_series:
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="leak",job="etcd",instance="a"}', values: '20000+1000x35'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="plateau",job="etcd",instance="a"}', values: '2000000x35'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="steady",job="etcd",instance="a"}', values: '200000+10x35'}
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{cluster="steady",job="etcd",instance="a"}', values: '50x35'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="step",job="etcd",instance="a"}', values: '20000x10 60000x24'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="few",job="etcd",instance="a"}', values: '10+10x35'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="rebalanced",job="etcd",instance="a"}', values: '20000+1000x35'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="rebalanced",job="etcd",instance="b"}', values: '90000-1000x35'}
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{cluster="slow",job="etcd",instance="a"}', values: '400x35'}
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{cluster="burst",job="etcd",instance="a"}', values: '0x9 5000x3 0x21'}
    promql_expr_test:
      - expr: count by (cluster, reason) (last_over_time(ALERTS{alertname=~"EtcdWatchersHigh",alertstate="firing"}[2d]))
        eval_time: 35m
        exp_samples:
          - {labels: '{cluster="leak",reason="growing"}', value: 1}
          - {labels: '{cluster="plateau",reason="growing"}', value: 1}
          - {labels: '{cluster="slow",reason="slow"}', value: 1}

  - name: the NOSPACE alarm
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="over",job="etcd",instance="a"}', values: '101x4'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="over",job="etcd",instance="a"}', values: '100x4'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="nearly",job="etcd",instance="a"}', values: '98x4'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="nearly",job="etcd",instance="a"}', values: '100x4'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="rejecting",job="etcd",instance="a"}', values: '98x4'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="rejecting",job="etcd",instance="a"}', values: '100x4'}
      - {series: 'grpc_server_handled_total{cluster="rejecting",job="etcd",instance="a",grpc_method="Txn",grpc_code="ResourceExhausted"}', values: '0+2x4'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="not-disarmed",job="etcd",instance="a"}', values: '10x4'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="not-disarmed",job="etcd",instance="a"}', values: '100x4'}
      - {series: 'grpc_server_handled_total{cluster="not-disarmed",job="etcd",instance="a",grpc_method="Txn",grpc_code="ResourceExhausted"}', values: '0+50x4'}
      - {series: 'etcd_mvcc_put_total{cluster="not-disarmed",job="etcd",instance="a"}', values: '7x4'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="large-requests",job="etcd",instance="a"}', values: '10x4'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="large-requests",job="etcd",instance="a"}', values: '100x4'}
      - {series: 'grpc_server_handled_total{cluster="large-requests",job="etcd",instance="a",grpc_method="Txn",grpc_code="ResourceExhausted"}', values: '0+50x4'}
      - {series: 'etcd_mvcc_put_total{cluster="large-requests",job="etcd",instance="a"}', values: '7+9x4'}
    promql_expr_test:
      - expr: count by (cluster) (last_over_time(ALERTS{alertname=~"EtcdAlarmNoSpace",alertstate="firing"}[2d]))
        eval_time: 4m
        exp_samples:
          - {labels: '{cluster="over"}', value: 1}
          - {labels: '{cluster="rejecting"}', value: 1}
          - {labels: '{cluster="not-disarmed"}', value: 1}

  - name: elections, restarts, and the quota
    interval: 1m
    input_series:
      - {series: 'etcd_server_leader_changes_seen_total{cluster="elections",job="etcd",instance="a"}', values: '1x15 2 3 4x9'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="restart",job="etcd",instance="a"}', values: '7x15 1 2 3x9'}
      - {series: 'process_start_time_seconds{cluster="restart",job="etcd",instance="a"}', values: '0x15 960x11'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="no-quota",job="etcd",instance="a"}', values: '1e9+1e8x27'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="no-quota",job="etcd",instance="a"}', values: '1e9+1e8x27'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="no-quota",job="etcd",instance="a"}', values: '-1x27'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="follower-lags",job="etcd",instance="a"}', values: '8000x27'}
      - {series: 'etcd_server_is_leader{cluster="follower-lags",job="etcd",instance="a"}', values: '0x27'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="follower-lags",job="etcd",instance="b"}', values: '9000x4 stale'}
    promql_expr_test:
      - expr: count by (alertname, cluster) (last_over_time(ALERTS{alertname=~"EtcdLeaderChanges|EtcdQuotaLow|EtcdAlarmNoSpace|EtcdRevisionRegressed",alertstate="firing"}[2d]))
        eval_time: 27m
        exp_samples:
          - {labels: '{cluster="elections",alertname="EtcdLeaderChanges"}', value: 1}
