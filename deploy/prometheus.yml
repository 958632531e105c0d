# Example Prometheus configuration for etcd_exporter, etcd_remediator and Alertmanager on one host.
# Replace 127.0.0.1 with your addresses, and copy alerts/ next to this file. See docs/alerting.md
# for setups without the remediator or the exporter.
global:
  scrape_interval: 30s
  scrape_timeout: 10s
  evaluation_interval: 30s

rule_files:
  - alerts/etcdops-exporter.yaml
  - alerts/etcdops-etcd.yaml
  # remediator: begin
  - alerts/etcdops-remediation.yaml
  # remediator: end
  # For a Kubernetes control plane that gives no access to etcd:
  # - alerts/etcdops-apiserver.yaml

alerting:
  alertmanagers:
    - static_configs:
        - targets: ['127.0.0.1:9093']

scrape_configs:
  # The exporter's own metrics. With a single cluster, /metrics also contains that cluster's metrics.
  # They are dropped here, because the etcd_cluster job scrapes them with a `cluster` label.
  - job_name: etcd_exporter
    static_configs:
      - targets: ['127.0.0.1:10379']
    metric_relabel_configs:
      - source_labels: [__name__]
        regex: etcdops_exporter_(config|cluster_config|shard)_.+|etcd_exporter_.+|(go|process|promhttp)_.+
        action: keep

  # All clusters that the exporter monitors. New clusters are discovered automatically.
  - job_name: etcd_cluster
    http_sd_configs:
      - url: http://127.0.0.1:10379/sd

  # etcd's own metrics for every endpoint. The exporter proxies them, so Prometheus does not need
  # an etcd client certificate.
  - job_name: etcd
    http_sd_configs:
      - url: http://127.0.0.1:10379/sd/native
    # Keep only the series that alerts, dashboards and runbooks use. See docs/benchmarks.md for counts.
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

  # remediator: begin
  - job_name: etcd_remediator
    static_configs:
      - targets: ['127.0.0.1:10380']
  # remediator: end

  - job_name: alertmanager
    static_configs:
      - targets: ['127.0.0.1:9093']

  - job_name: prometheus
    static_configs:
      - targets: ['127.0.0.1:9090']
