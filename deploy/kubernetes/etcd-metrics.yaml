# Monitors etcd without a certificate: one pod per control plane node forwards the metrics that
# etcd serves on the node's loopback address. It cannot read or change data in etcd. See
# docs/install-kubernetes.md.
#   kubectl apply -f deploy/kubernetes/base/namespace.yaml -f deploy/kubernetes/etcd-metrics.yaml
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: etcd-metrics
  namespace: etcdops
  labels: {app.kubernetes.io/name: etcd-metrics, app.kubernetes.io/part-of: etcdops}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: etcd-metrics}
  template:
    metadata:
      labels: {app.kubernetes.io/name: etcd-metrics, app.kubernetes.io/part-of: etcdops}
    spec:
      nodeSelector:
        kubernetes.io/os: linux
        node-role.kubernetes.io/control-plane: ""
      tolerations:
        - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
      hostNetwork: true
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: etcd-exporter
          image: ghcr.io/etcdops/etcd_exporter:0.1.0
          args:
            - --etcd.endpoints=http://127.0.0.1:2381 # --listen-metrics-urls in kubeadm's manifest
            - --collector.disable-defaults # this address serves only metrics
            - --web.listen-address=:10381
          ports:
            - {name: metrics, containerPort: 10381}
          readinessProbe:
            httpGet: {path: /-/ready, port: metrics}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 128Mi}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: etcd-metrics
  namespace: etcdops
  labels: {release: kube-prometheus-stack} # the podMonitorSelector of your Prometheus object
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: etcd-metrics}
  podMetricsEndpoints:
    - port: metrics
      path: /native
      params: {cluster: [default], url: ["http://127.0.0.1:2381"]}
      relabelings:
        - {action: labeldrop, regex: namespace|pod|container|endpoint}
        - {targetLabel: job, replacement: etcd}
        - {targetLabel: cluster, replacement: prod} # the name of your cluster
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
