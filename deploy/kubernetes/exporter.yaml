# Generated from deploy/helm/etcdops by make generate. Do not edit it in this repository.
# Requires prometheus-operator, the etcdops-exporter Secret, and the rules in deploy/prometheus-operator.
# See docs/install-kubernetes.md.
---
apiVersion: v1
kind: Service
metadata:
  name: etcdops-exporter
  namespace: etcdops
  labels:
    app.kubernetes.io/name: etcd-exporter
    app.kubernetes.io/instance: etcdops
    app.kubernetes.io/part-of: etcdops
    app.kubernetes.io/version: "0.1.0"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: etcd-exporter
    app.kubernetes.io/instance: etcdops
  ports:
    - {name: https, port: 10379, targetPort: https}
---
# Pods cannot be scheduled while etcd is down, so an exporter runs on every control plane node.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: etcdops-exporter
  namespace: etcdops
  labels:
    app.kubernetes.io/name: etcd-exporter
    app.kubernetes.io/instance: etcdops
    app.kubernetes.io/part-of: etcdops
    app.kubernetes.io/version: "0.1.0"
spec:
  updateStrategy:
    rollingUpdate: {maxUnavailable: 2} # with 1, a single node that is down would block upgrades
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-exporter
      app.kubernetes.io/instance: etcdops
  template:
    metadata:
      labels:
        app.kubernetes.io/name: etcd-exporter
        app.kubernetes.io/instance: etcdops
        app.kubernetes.io/part-of: etcdops
        app.kubernetes.io/version: "0.1.0"
      annotations:
        etcdops/etcdops.yml: |
          clusters:
          - discover: true
            exporter_per_member: true
            kubeadm_manifest: /etc/kubernetes/manifests/etcd.yaml
            name: prod
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
        node-role.kubernetes.io/control-plane: ""
      tolerations:
        - effect: NoSchedule
          key: node-role.kubernetes.io/control-plane
          operator: Exists
      priorityClassName: "system-cluster-critical"
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      # Only root can read kubeadm's files and private backups. All capabilities are dropped, so the
      # container cannot read private files that belong to other users.
      securityContext:
        runAsUser: 0
        runAsGroup: 0
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: etcd-exporter
          image: ghcr.io/etcdops/etcd_exporter:0.1.0
          imagePullPolicy: IfNotPresent
          args:
            - --config.file=/etc/etcdops/config/etcdops.yml
            - --web.config.file=/etc/etcdops/web/web.yml
            - --web.listen-address=:10379
          ports:
            - {name: https, containerPort: 10379}
          # HTTP probes would get a 401 because the kubelet has no password. The alerts detect other failures.
          livenessProbe:
            tcpSocket: {port: https}
            periodSeconds: 20
          readinessProbe:
            tcpSocket: {port: https}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 64Mi
          volumeMounts:
            - {name: web, mountPath: /etc/etcdops/web, readOnly: true}
            - {name: config, mountPath: /etc/etcdops/config, readOnly: true}
            - {name: apiserver-cert, mountPath: /etc/kubernetes/pki/apiserver-etcd-client.crt, readOnly: true}
            - {name: etcd-ca, mountPath: /etc/kubernetes/pki/etcd/ca.crt, readOnly: true}
            - {name: etcd-cert, mountPath: /etc/kubernetes/pki/etcd/healthcheck-client.crt, readOnly: true}
            - {name: etcd-key, mountPath: /etc/kubernetes/pki/etcd/healthcheck-client.key, readOnly: true}
            - {name: manifest, mountPath: /etc/kubernetes/manifests/etcd.yaml, readOnly: true}
            - {name: etcd-data, mountPath: /var/lib/etcd, readOnly: true}
            - {name: scratch, mountPath: /var/tmp, readOnly: false}
      volumes:
        - name: web
          secret:
            defaultMode: 288
            items:
            - key: web.yml
              path: web.yml
            - key: tls.crt
              path: tls.crt
            - key: tls.key
              path: tls.key
            secretName: etcdops-exporter
        - downwardAPI:
            items:
            - fieldRef:
                fieldPath: metadata.annotations['etcdops/etcdops.yml']
              path: etcdops.yml
          name: config
        - hostPath:
            path: /etc/kubernetes/pki/apiserver-etcd-client.crt
            type: File
          name: apiserver-cert
        - hostPath:
            path: /etc/kubernetes/pki/etcd/ca.crt
            type: File
          name: etcd-ca
        - hostPath:
            path: /etc/kubernetes/pki/etcd/healthcheck-client.crt
            type: File
          name: etcd-cert
        - hostPath:
            path: /etc/kubernetes/pki/etcd/healthcheck-client.key
            type: File
          name: etcd-key
        - hostPath:
            path: /etc/kubernetes/manifests/etcd.yaml
            type: File
          name: manifest
        - hostPath:
            path: /var/lib/etcd
            type: Directory
          name: etcd-data
        - emptyDir: {}
          name: scratch
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: etcdops-exporter
  namespace: etcdops
  labels:
    app.kubernetes.io/name: etcd-exporter
    app.kubernetes.io/instance: etcdops
    app.kubernetes.io/part-of: etcdops
    app.kubernetes.io/version: "0.1.0"
    release: kube-prometheus-stack
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-exporter
      app.kubernetes.io/instance: etcdops
  podMetricsEndpoints:
    - port: https
      interval: 30s
      scheme: https
      path: /metrics
      tlsConfig:
        ca:
          secret: {name: etcdops-exporter, key: ca.crt}
        serverName: etcdops-exporter.etcdops.svc
      basicAuth:
        username: {name: etcdops-exporter, key: username}
        password: {name: etcdops-exporter, key: password}
      relabelings:
        - {action: labeldrop, regex: namespace|pod|container|endpoint}
        - {targetLabel: cluster, replacement: "prod"}
        - {targetLabel: job, replacement: "etcd_exporter"}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: etcdops-etcd
  namespace: etcdops
  labels:
    app.kubernetes.io/name: etcd-exporter
    app.kubernetes.io/instance: etcdops
    app.kubernetes.io/part-of: etcdops
    app.kubernetes.io/version: "0.1.0"
    release: kube-prometheus-stack
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-exporter
      app.kubernetes.io/instance: etcdops
  podMetricsEndpoints:
    - port: https
      interval: 30s
      scheme: https
      path: /native
      params: {"cluster":["prod"]}
      tlsConfig:
        ca:
          secret: {name: etcdops-exporter, key: ca.crt}
        serverName: etcdops-exporter.etcdops.svc
      basicAuth:
        username: {name: etcdops-exporter, key: username}
        password: {name: etcdops-exporter, key: password}
      relabelings:
        - {action: labeldrop, regex: namespace|pod|container|endpoint}
        - {targetLabel: cluster, replacement: "prod"}
        - {targetLabel: job, replacement: "etcd"}
        - {targetLabel: namespace, replacement: "etcdops"}
        - {targetLabel: via, replacement: "etcd_exporter"}
        - {targetLabel: member, sourceLabels: [__meta_kubernetes_pod_node_name]}
      metricRelabelings:
        - sourceLabels: [__name__]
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
