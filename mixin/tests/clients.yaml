# Clusters that respond to health checks but serve their clients badly.
# Each cluster is one case, and each test lists every alert that fires at any time.
rule_files:
  - ../../alerts/etcdops-sources.yaml
  - ../../alerts/etcdops-requests.yaml
  - ../../alerts/etcdops-history.yaml
  - ../../alerts/etcdops-membership.yaml
  - ../../alerts/etcdops-performance.yaml
evaluation_interval: 1m
group_eval_order: [etcdops-sources, etcdops-requests, etcdops-history, etcdops-membership, etcdops-performance]

tests:
  - name: slow requests
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_check_duration_seconds{cluster="slow",url="a",check="linearizable_read"}', values: '0.8x4 0.01 0.8x20'}
      - {series: 'etcd_request_duration_seconds_sum{cluster="slow",operation="get"}', values: '0+80x20'}
      - {series: 'etcd_request_duration_seconds_count{cluster="slow",operation="get"}', values: '0+100x20'}
      - {series: 'etcdops_endpoint_check_duration_seconds{cluster="spikes",url="a",check="linearizable_read"}', values: '0.01x3 2 0.01x3 2 0.01x3 2 0.01x20'}
      - {series: 'etcdops_endpoint_check_duration_seconds{cluster="failing",url="a",check="linearizable_read"}', values: '5x20'}
      - {series: 'etcdops_endpoint_healthy{cluster="failing",url="a",check="linearizable_read"}', values: '0x20'}
      - {series: 'etcd_server_has_leader{cluster="applies",job="etcd",instance="a"}', values: '1x20'}
      - {series: 'etcd_server_slow_apply_total{cluster="applies",job="etcd",instance="a"}', values: '0+100x20'}
      - {series: 'grpc_server_handled_total{cluster="applies",job="etcd",instance="a",grpc_type="unary",grpc_method="Txn",grpc_code="OK"}', values: '0+500x20'}
      - {series: 'etcd_server_has_leader{cluster="applies",job="etcd",instance="b"}', values: '1x20'}
      - {series: 'grpc_server_handled_total{cluster="applies",job="etcd",instance="b",grpc_type="unary",grpc_method="Range",grpc_code="OK"}', values: '0+50000x20'}
      - {series: 'etcd_server_has_leader{cluster="busy",job="etcd",instance="follower"}', values: '1x20'}
      - {series: 'etcd_server_slow_apply_total{cluster="busy",job="etcd",instance="follower"}', values: '0+10x20'}
      - {series: 'etcd_server_proposals_applied_total{cluster="busy",job="etcd",instance="follower"}', values: '0+50000x20'}
      - {series: 'etcd_server_has_leader{cluster="busy",job="etcd",instance="a"}', values: '1x20'}
      - {series: 'etcd_server_slow_apply_total{cluster="busy",job="etcd",instance="a"}', values: '0+10x20'}
      - {series: 'grpc_server_handled_total{cluster="busy",job="etcd",instance="a",grpc_type="unary",grpc_method="Txn",grpc_code="OK"}', values: '0+50000x20'}
      - {series: 'etcd_server_has_leader{cluster="logins",job="etcd",instance="a"}', values: '1x20'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="logins",job="etcd",instance="a",grpc_method="Authenticate",le="0.25"}', values: '0+10x20'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="logins",job="etcd",instance="a",grpc_method="Authenticate",le="+Inf"}', values: '0+10x20'}
      - {series: 'etcd_server_has_leader{cluster="slow-logins",job="etcd",instance="a"}', values: '1x20'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="slow-logins",job="etcd",instance="a",grpc_method="Authenticate",le="1"}', values: '0+10x20'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="slow-logins",job="etcd",instance="a",grpc_method="Authenticate",le="+Inf"}', values: '0+10x20'}
      - {series: 'etcd_server_has_leader{cluster="leases",job="etcd",instance="a"}', values: '1x20'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="leases",job="etcd",instance="a",grpc_method="LeaseTimeToLive",le="0.25"}', values: '0+10x20'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="leases",job="etcd",instance="a",grpc_method="LeaseTimeToLive",le="+Inf"}', values: '0+10x20'}
      - {series: 'etcd_request_duration_seconds_sum{cluster="managed",operation="get"}', values: '0+80x20'}
      - {series: 'etcd_request_duration_seconds_count{cluster="managed",operation="get"}', values: '0+100x20'}
      - {series: 'etcd_request_duration_seconds_sum{cluster="lists",operation="list"}', values: '0+80x20'}
      - {series: 'etcd_request_duration_seconds_count{cluster="lists",operation="list"}', values: '0+100x20'}
      - {series: 'etcd_request_duration_seconds_sum{cluster="slow-lists",operation="list"}', values: '0+200x20'}
      - {series: 'etcd_request_duration_seconds_count{cluster="slow-lists",operation="list"}', values: '0+10x20'}
    promql_expr_test:
      - expr: count by (cluster) (count_over_time(ALERTS{alertname=~"EtcdRequestsSlow",alertstate="firing"}[1d]))
        eval_time: 20m
        exp_samples:
          - {labels: '{cluster="slow"}', value: 1}
          - {labels: '{cluster="applies"}', value: 1}
          - {labels: '{cluster="slow-logins"}', value: 1}
          - {labels: '{cluster="leases"}', value: 1}
          - {labels: '{cluster="managed"}', value: 1}
          - {labels: '{cluster="slow-lists"}', value: 1}

  - name: API server requests or streams are failing
    interval: 1m
    input_series:
      - {series: 'etcd_request_errors_total{cluster="many"}', values: '0+50x20'}
      - {series: 'etcd_requests_total{cluster="many"}', values: '0+1000x20'}
      - {series: 'etcd_request_errors_total{cluster="few"}', values: '0+1x20'}
      - {series: 'etcd_requests_total{cluster="few"}', values: '0+1000x20'}
      - {series: 'etcd_server_has_leader{cluster="streams",job="etcd",instance="a"}', values: '1x20'}
      - {series: 'grpc_server_handled_total{cluster="streams",job="etcd",instance="a",grpc_type="bidi_stream",grpc_method="Watch",grpc_code="Internal"}', values: '0+50x20'}
      - {series: 'etcd_server_has_leader{cluster="disconnects",job="etcd",instance="a"}', values: '1x20'}
      - {series: 'grpc_server_handled_total{cluster="disconnects",job="etcd",instance="a",grpc_type="bidi_stream",grpc_method="Watch",grpc_code="Unavailable"}', values: '0+50x20'}
    promql_expr_test:
      - expr: count by (cluster) (count_over_time(ALERTS{alertname=~"EtcdErrorBudgetBurn",alertstate="firing"}[1d]))
        eval_time: 20m
        exp_samples:
          - {labels: '{cluster="many"}', value: 1}
          - {labels: '{cluster="streams"}', value: 1}

  - name: every write waits for the disk
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{cluster="always",job="etcd",instance="a"}', values: '1x15'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="always",job="etcd",instance="a",le="0.128"}', values: '0+0x15'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="always",job="etcd",instance="a",le="0.256"}', values: '0+100x15'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="always",job="etcd",instance="a",le="+Inf"}', values: '0+100x15'}
      - {series: 'etcd_server_has_leader{cluster="sometimes",job="etcd",instance="a"}', values: '1x15'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="sometimes",job="etcd",instance="a",le="0.128"}', values: '0+90x15'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="sometimes",job="etcd",instance="a",le="0.256"}', values: '0+100x15'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="sometimes",job="etcd",instance="a",le="+Inf"}', values: '0+100x15'}
    promql_expr_test:
      - expr: count by (cluster) (count_over_time(ALERTS{alertname="EtcdDiskSlow",alertstate="firing"}[1d]))
        eval_time: 15m
        exp_samples:
          - {labels: '{cluster="always"}', value: 1}

  - name: peers
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{cluster="cut",job="etcd",instance="a"}', values: '1x20'}
      - {series: 'etcd_network_active_peers{cluster="cut",job="etcd",instance="a",Local="1",Remote="2"}', values: '1 0x5 1 0x20'}
      - {series: 'etcd_server_has_leader{cluster="cut",job="etcd",instance="b"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="cut",job="etcd",instance="b",server_id="2"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="one-way",job="etcd",instance="a"}', values: '1x20'}
      - {series: 'etcd_network_peer_sent_failures_total{cluster="one-way",job="etcd",instance="a",To="2"}', values: '0+100x20'}
      - {series: 'etcd_server_has_leader{cluster="one-way",job="etcd",instance="b"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="one-way",job="etcd",instance="b",server_id="2"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="brief",job="etcd",instance="a"}', values: '1x20'}
      - {series: 'etcd_network_active_peers{cluster="brief",job="etcd",instance="a",Local="1",Remote="2"}', values: '1 0x3 1x20'}
      - {series: 'etcd_server_has_leader{cluster="brief",job="etcd",instance="b"}', values: '1x20'}
      - {series: 'etcd_server_id{cluster="brief",job="etcd",instance="b",server_id="2"}', values: '1x20'}
      - {series: 'etcd_server_has_leader{cluster="removed",job="etcd",instance="a"}', values: '1x20'}
      - {series: 'etcd_network_active_peers{cluster="removed",job="etcd",instance="a",Local="1",Remote="2"}', values: '1 0x20'}
      - {series: 'etcd_server_has_leader{cluster="deleted-pod",job="etcd",instance="a"}', values: '1x20'}
      - {series: 'etcd_network_active_peers{cluster="deleted-pod",job="etcd",instance="a",Local="1",Remote="2"}', values: '1 0x20'}
      - {series: 'etcd_network_peer_sent_failures_total{cluster="deleted-pod",job="etcd",instance="a",To="2"}', values: '0+600x20'}
    promql_expr_test:
      - expr: count by (alertname, cluster, member, peer) (count_over_time(ALERTS{alertname=~"EtcdPeerUnreachable|EtcdMemberDown",alertstate="firing"}[1d]))
        eval_time: 20m
        exp_samples:
          - {labels: '{cluster="cut",alertname="EtcdPeerUnreachable",member="a",peer="b"}', value: 1}
          - {labels: '{cluster="one-way",alertname="EtcdPeerUnreachable",member="a",peer="b"}', value: 1}
          - {labels: '{cluster="deleted-pod",alertname="EtcdMemberDown",member="2"}', value: 1}

  - name: a peer keeps its name while it dies
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{job="etcd",instance="a"}', values: '1x9'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd",instance="a",To="2",le="0.01"}', values: '0+2x9'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd",instance="a",To="2",le="+Inf"}', values: '0+2x9'}
      - {series: 'etcd_network_active_peers{job="etcd",instance="a",Local="1",Remote="2"}', values: '1x5 0x3'}
      - {series: 'etcd_server_id{job="etcd",instance="b",server_id="2"}', values: '1x3 stale'}
    promql_expr_test:
      - expr: count by (peer) (count_over_time(cluster_member_peer:etcd_round_trip_seconds:p99[1h]))
        eval_time: 9m
        exp_samples:
          - {labels: '{peer="b"}', value: 1}

  - name: file descriptors
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{cluster="small",job="etcd",instance="a"}', values: '1x8'}
      - {series: 'process_open_fds{cluster="small",job="etcd",instance="a"}', values: '360x8'}
      - {series: 'process_max_fds{cluster="small",job="etcd",instance="a"}', values: '512x8'}
      - {series: 'etcd_server_has_leader{cluster="large",job="etcd",instance="a"}', values: '1x8'}
      - {series: 'process_open_fds{cluster="large",job="etcd",instance="a"}', values: '5000x8'}
      - {series: 'process_max_fds{cluster="large",job="etcd",instance="a"}', values: '65536x8'}
    promql_expr_test:
      - expr: count by (cluster) (count_over_time(ALERTS{alertname=~"EtcdFileDescriptorsLow",alertstate="firing"}[1d]))
        eval_time: 8m
        exp_samples:
          - {labels: '{cluster="small"}', value: 1}

  - name: watchers
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{cluster="leak",job="etcd",instance="a"}', values: '1x50'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="leak",job="etcd",instance="a"}', values: '20000+1000x50'}
      - {series: 'etcd_server_has_leader{cluster="steady",job="etcd",instance="a"}', values: '1x50'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="steady",job="etcd",instance="a"}', values: '200000+10x50'}
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{cluster="steady",job="etcd",instance="a"}', values: '50x50'}
      - {series: 'etcd_server_has_leader{cluster="moved",job="etcd",instance="a"}', values: '1x50'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="moved",job="etcd",instance="a"}', values: '20000x14 60000x50'}
      - {series: 'etcd_server_has_leader{cluster="restarted",job="etcd",instance="a"}', values: '1x50'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="restarted",job="etcd",instance="a"}', values: '50000x3 0 50000+50x50'}
      - {series: 'etcd_server_has_leader{cluster="rebalanced",job="etcd",instance="a"}', values: '1x50'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="rebalanced",job="etcd",instance="a"}', values: '20000+1000x50'}
      - {series: 'etcd_server_has_leader{cluster="rebalanced",job="etcd",instance="b"}', values: '1x50'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="rebalanced",job="etcd",instance="b"}', values: '90000-1000x50'}
      - {series: 'etcd_server_has_leader{cluster="few",job="etcd",instance="a"}', values: '1x50'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="few",job="etcd",instance="a"}', values: '10+10x50'}
      - {series: 'etcd_server_has_leader{cluster="slow",job="etcd",instance="a"}', values: '1x50'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="slow",job="etcd",instance="a"}', values: '100x50'}
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{cluster="slow",job="etcd",instance="a"}', values: '40x50'}
      - {series: 'etcd_server_has_leader{cluster="burst",job="etcd",instance="a"}', values: '1x50'}
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{cluster="burst",job="etcd",instance="a"}', values: '0x9 5000x3 0x50'}
      - {series: 'etcd_server_has_leader{cluster="plateau",job="etcd",instance="a"}', values: '1x50'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="plateau",job="etcd",instance="a"}', values: '500x4 2000000x50'}
    promql_expr_test:
      - expr: count by (cluster, reason) (count_over_time(ALERTS{alertname=~"EtcdWatchersHigh",alertstate="firing"}[1d]))
        eval_time: 50m
        exp_samples:
          - {labels: '{cluster="plateau",reason="growing"}', value: 1}
          - {labels: '{cluster="leak",reason="growing"}', value: 1}
          - {labels: '{cluster="slow",reason="slow"}', value: 1}
