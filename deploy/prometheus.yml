# Prometheus with etcd_exporter, etcd_remediator and Alertmanager on one host. Replace 127.0.0.1
# by your addresses, and copy alerts/ to the directory of this file. docs/alerting.md has the
# changes for setups without the remediator or the exporter.
global:
  scrape_interval: 30s
  scrape_timeout: 10s
  evaluation_interval: 30s

rule_files:
  - alerts/*.yaml

alerting:
  alertmanagers:
    - static_configs:
        - targets: ['127.0.0.1:9093']

scrape_configs:
  # The exporter itself, with its list of clusters: by it, the alerts tell a removed cluster from a
  # dead exporter. Its /metrics also has the metrics of a single cluster; the job etcd_cluster adds
  # the label `cluster` to them.
  - job_name: etcd_exporter
    static_configs:
      - targets: ['127.0.0.1:10379']
    metric_relabel_configs:
      - source_labels: [__name__]
        regex: etcdops_exporter_(config|cluster_config|shard)_.+|etcd_exporter_.+|(go|process|promhttp)_.+
        action: keep

  # Every cluster of the exporter. A new one needs no change here.
  - job_name: etcd_cluster
    http_sd_configs:
      - url: http://127.0.0.1:10379/sd
        refresh_interval: 1m

  # etcd's own metrics of every endpoint, through the exporter: Prometheus needs no client
  # certificate for etcd.
  - job_name: etcd
    http_sd_configs:
      - url: http://127.0.0.1:10379/sd/native
        refresh_interval: 1m
    # The series that alerts, dashboards and runbooks need. docs/benchmarks.md has their number.
    metric_relabel_configs:
      - source_labels: [__name__]
        action: keep
        regex: "etcd_server_(id|version|has_leader|is_leader|is_learner|quota_backend_bytes)\
          |etcd_server_(leader_changes_seen_total|heartbeat_send_failures_total|proposals_.+|slow_.+)\
          |etcd_mvcc_(db_total_size_.+|(put|delete|range|txn)_total)\
          |etcd_debugging_mvcc_((current|compact)_revision|(keys|watcher|slow_watcher)_total)\
          |etcd_disk_(defrag_inflight|(wal_fsync|backend_commit)_duration_seconds_.+)\
          |etcd_network_(active_peers|client_grpc_.+|peer_.+)\
          |grpc_server_(started_total|handled_total|handling_seconds_bucket)\
          |process_(cpu_seconds_total|resident_memory_bytes|open_fds|max_fds|start_time_seconds)\
          |go_gc_gomemlimit_bytes|go_memstats_heap_inuse_bytes"
      # Requests of administrators.
      - source_labels: [grpc_method]
        action: drop
        regex: Auth[A-Z].*|User.*|Role.*|Member.*|Hash.*|Alarm|Defragment|Downgrade|MoveLeader|Snapshot
      # Errors that the client caused. Streams keep all codes: open ones are started minus handled.
      - source_labels: [grpc_type, grpc_code]
        action: drop
        regex: "unary;(Aborted|AlreadyExists|Canceled|FailedPrecondition|InvalidArgument\
          |NotFound|OutOfRange|PermissionDenied|Unauthenticated|Unimplemented)"
      # Of the histograms by method (--metrics=extensive), only those of reads, writes and logins.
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
