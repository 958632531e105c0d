# These are ScrapeConfigs because a ServiceMonitor cannot use /sd. The Secret
# etcd-exporter-scrape has username, password and ca.crt for the exporter.
#
# All clusters of the exporter. New ones need no change here.
apiVersion: monitoring.coreos.com/v1alpha1
kind: ScrapeConfig
metadata:
  name: etcd-cluster
  namespace: etcdops
  labels: {app.kubernetes.io/part-of: etcdops, release: kube-prometheus-stack}
spec:
  jobName: etcd_cluster
  scrapeInterval: 30s
  scrapeTimeout: 10s
  scheme: HTTPS
  basicAuth: {username: {name: etcd-exporter-scrape, key: username}, password: {name: etcd-exporter-scrape, key: password}}
  tlsConfig: {ca: {secret: {name: etcd-exporter-scrape, key: ca.crt}}}
  httpSDConfigs:
    - url: https://etcd-exporter.etcdops.svc:10379/sd
      refreshInterval: 1m
      basicAuth: {username: {name: etcd-exporter-scrape, key: username}, password: {name: etcd-exporter-scrape, key: password}}
      tlsConfig: {ca: {secret: {name: etcd-exporter-scrape, key: ca.crt}}}
---
# etcd's own metrics of every member, through the exporter: Prometheus needs no client
# certificate for etcd.
apiVersion: monitoring.coreos.com/v1alpha1
kind: ScrapeConfig
metadata:
  name: etcd
  namespace: etcdops
  labels: {app.kubernetes.io/part-of: etcdops, release: kube-prometheus-stack}
spec:
  jobName: etcd
  scrapeInterval: 30s
  scrapeTimeout: 10s
  scheme: HTTPS
  basicAuth: {username: {name: etcd-exporter-scrape, key: username}, password: {name: etcd-exporter-scrape, key: password}}
  tlsConfig: {ca: {secret: {name: etcd-exporter-scrape, key: ca.crt}}}
  httpSDConfigs:
    - url: https://etcd-exporter.etcdops.svc:10379/sd/native
      refreshInterval: 1m
      basicAuth: {username: {name: etcd-exporter-scrape, key: username}, password: {name: etcd-exporter-scrape, key: password}}
      tlsConfig: {ca: {secret: {name: etcd-exporter-scrape, key: ca.crt}}}
  # The series that alerts and dashboards need: a copy of the list in deploy/prometheus.yml.
  metricRelabelings:
    - sourceLabels: [__name__]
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
    - sourceLabels: [grpc_method]
      action: drop
      regex: Auth[A-Z].*|User.*|Role.*|Member.*|Hash.*|Alarm|Defragment|Downgrade|MoveLeader|Snapshot
    - sourceLabels: [grpc_type, grpc_code]
      action: drop
      regex: "unary;(Aborted|AlreadyExists|Canceled|FailedPrecondition|InvalidArgument\
        |NotFound|OutOfRange|PermissionDenied|Unauthenticated|Unimplemented)"
    - sourceLabels: [grpc_method, le]
      action: keep
      regex: ;.*|.*;|(Range|Put|DeleteRange|Txn|Lease(Grant|Revoke|TimeToLive)|Authenticate);.+
---
# The exporter itself. Its /metrics also has the metrics of a single cluster; the job
# etcd_cluster adds the label `cluster` to them.
apiVersion: monitoring.coreos.com/v1alpha1
kind: ScrapeConfig
metadata:
  name: etcd-exporter
  namespace: etcdops
  labels: {app.kubernetes.io/part-of: etcdops, release: kube-prometheus-stack}
spec:
  jobName: etcd_exporter
  scrapeInterval: 30s
  scrapeTimeout: 10s
  scheme: HTTPS
  basicAuth: {username: {name: etcd-exporter-scrape, key: username}, password: {name: etcd-exporter-scrape, key: password}}
  tlsConfig: {ca: {secret: {name: etcd-exporter-scrape, key: ca.crt}}}
  staticConfigs:
    - targets: ['etcd-exporter.etcdops.svc:10379']
  metricRelabelings:
    - sourceLabels: [__name__]
      regex: etcdops_exporter_(config|cluster_config|shard)_.+|etcd_exporter_.+|(go|process|promhttp)_.+
      action: keep
