# Example Prometheus configuration for three exporter shards that use the same configuration files:
#
#   etcd_exporter --config.file=etcdops.yml --shard=0/3    # on exporter-0; 1/3 and 2/3 on the others
#
# Copy `alerting` and the other jobs from prometheus.yml. See docs/exporter.md for details on sharding.
global:
  scrape_interval: 30s
  scrape_timeout: 10s
  evaluation_interval: 30s

rule_files:
  - alerts/etcdops-exporter.yaml
  - alerts/etcdops-etcd.yaml

scrape_configs:
  # The exporters' own metrics.
  - job_name: etcd_exporter
    static_configs:
      - targets: ['exporter-0:10379', 'exporter-1:10379', 'exporter-2:10379']

  # Each shard lists only its own clusters, so query each one directly, not through a load balancer.
  - job_name: etcd_cluster
    http_sd_configs:
      - url: http://exporter-0:10379/sd
      - url: http://exporter-1:10379/sd
      - url: http://exporter-2:10379/sd

  - job_name: etcd
    http_sd_configs:
      - url: http://exporter-0:10379/sd/native
      - url: http://exporter-1:10379/sd/native
      - url: http://exporter-2:10379/sd/native
    # Keep only the series that the alerts and dashboards use. This must match deploy/prometheus.yml.
    metric_relabel_configs:
      - source_labels: [__name__]
        action: keep
        regex: "etcd_server_(id|has_leader|is_leader|is_learner|quota_backend_bytes)\
          |etcd_server_(leader_changes_seen_total|heartbeat_send_failures_total|proposals_.+|slow_.+)\
          |etcd_mvcc_(db_total_size_.+|put_total|range_total)\
          |etcd_debugging_mvcc_(current_revision|compact_revision|watcher_total|slow_watcher_total)\
          |etcd_disk_(wal_fsync|backend_commit)_duration_seconds_(bucket|count)\
          |etcd_network_(active_peers|client_grpc_.+|peer_.+)\
          |grpc_server_(started_total|handled_total|handling_seconds_bucket)\
          |process_(cpu_seconds_total|resident_memory_bytes|open_fds|max_fds|start_time_seconds)\
          |go_gc_gomemlimit_bytes"
      # Drop administrative requests.
      - source_labels: [grpc_method]
        action: drop
        regex: Auth[A-Z].*|User.*|Role.*|Member.*|Hash.*|Alarm|Defragment|Downgrade|MoveLeader|Snapshot
      # Drop client errors. Streams keep all codes, because open streams are started minus handled.
      - source_labels: [grpc_type, grpc_code]
        action: drop
        regex: "unary;(Aborted|AlreadyExists|Canceled|FailedPrecondition|InvalidArgument\
          |NotFound|OutOfRange|PermissionDenied|Unauthenticated|Unimplemented)"
      # Keep the per-method histograms (--metrics=extensive) only for reads, writes and logins.
      - source_labels: [grpc_method, le]
        action: keep
        regex: ;.*|.*;|(Range|Put|DeleteRange|Txn|Lease(Grant|Revoke|TimeToLive)|Authenticate);.+
