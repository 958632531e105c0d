# Generated from deploy/helm/etcdops by make generate. Do not edit it in this repository.
# Requires prometheus-operator, the etcdops-remediator Secret, and the rules in deploy/prometheus-operator.
# See docs/install-kubernetes.md.
---
apiVersion: v1
kind: Service
metadata:
  name: etcdops-remediator
  namespace: etcdops
  labels:
    app.kubernetes.io/name: etcd-remediator
    app.kubernetes.io/instance: etcdops
    app.kubernetes.io/part-of: etcdops
    app.kubernetes.io/version: "0.1.0"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: etcd-remediator
    app.kubernetes.io/instance: etcdops
  ports:
    - {name: https, port: 10380, targetPort: https}
---
# The pods elect a leader for recoveries and scheduled maintenance. Each pod keeps its state on its node.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: etcdops-remediator
  namespace: etcdops
  labels:
    app.kubernetes.io/name: etcd-remediator
    app.kubernetes.io/instance: etcdops
    app.kubernetes.io/part-of: etcdops
    app.kubernetes.io/version: "0.1.0"
spec:
  updateStrategy:
    rollingUpdate: {maxUnavailable: 2} # with 1, a single node that is down would block upgrades
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-remediator
      app.kubernetes.io/instance: etcdops
  template:
    metadata:
      labels:
        app.kubernetes.io/name: etcd-remediator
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
          remediation:
            actions:
              compact: {}
              defrag:
                every: 24h
              prune_events: {}
              recover_space:
                prune_events: true
              rescue: {}
            bearer_token_file: /etc/etcdops/web/bearer
            state_dir: /var/lib/etcd_remediator
        etcdops/web.yml: |
          tls_server_config: {cert_file: /etc/etcdops/web/tls.crt, key_file: /etc/etcdops/web/tls.key}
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
      terminationGracePeriodSeconds: 300 # allows the current step, such as a defragmentation, to finish
      # Only root can read kubeadm's files and private backups. All capabilities are dropped, so the
      # container cannot read private files that belong to other users.
      securityContext:
        runAsUser: 0
        runAsGroup: 0
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: etcd-remediator
          image: ghcr.io/etcdops/etcd_remediator:0.1.0
          imagePullPolicy: IfNotPresent
          args:
            - serve
            - --config.file=/etc/etcdops/config/etcdops.yml
            - --mode=plan
            - --web.config.file=/etc/etcdops/config/web.yml
            - --web.listen-address=:10380
          ports:
            - {name: https, containerPort: 10380}
          # These paths need no token, and the kubelet does not verify the certificate.
          livenessProbe:
            httpGet: {path: /-/healthy, port: https, scheme: HTTPS}
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /-/ready, port: https, scheme: HTTPS}
            timeoutSeconds: 5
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
            - {name: config, mountPath: /etc/etcdops/config, readOnly: true}
            - {name: web, mountPath: /etc/etcdops/web, readOnly: true}
            - {name: state, mountPath: /var/lib/etcd_remediator, readOnly: false}
            - {name: scratch, mountPath: /var/tmp, readOnly: false}
            - {name: apiserver-cert, mountPath: /etc/kubernetes/pki/apiserver-etcd-client.crt, readOnly: true}
            - {name: etcd-ca, mountPath: /etc/kubernetes/pki/etcd/ca.crt, readOnly: true}
            - {name: etcd-cert, mountPath: /etc/kubernetes/pki/etcd/healthcheck-client.crt, readOnly: true}
            - {name: etcd-key, mountPath: /etc/kubernetes/pki/etcd/healthcheck-client.key, readOnly: true}
            - {name: manifest, mountPath: /etc/kubernetes/manifests/etcd.yaml, readOnly: true}
            - {name: etcd-data, mountPath: /var/lib/etcd, readOnly: true}
      volumes:
        - downwardAPI:
            items:
            - fieldRef:
                fieldPath: metadata.annotations['etcdops/etcdops.yml']
              path: etcdops.yml
            - fieldRef:
                fieldPath: metadata.annotations['etcdops/web.yml']
              path: web.yml
          name: config
        - name: web
          secret:
            defaultMode: 288
            secretName: etcdops-remediator
        - hostPath:
            path: /var/lib/etcd_remediator
            type: DirectoryOrCreate
          name: state
        - emptyDir: {}
          name: scratch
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
---
# The operator puts this route first, sets `continue: true`, and restricts it to alerts whose
# `namespace` label matches this namespace. The webhooks use node addresses, because DNS records and
# Service endpoints cannot be updated while etcd is down.
apiVersion: monitoring.coreos.com/v1alpha1
kind: AlertmanagerConfig
metadata:
  name: etcdops-remediator
  namespace: etcdops
  labels:
    app.kubernetes.io/name: etcd-remediator
    app.kubernetes.io/instance: etcdops
    app.kubernetes.io/part-of: etcdops
    app.kubernetes.io/version: "0.1.0"
    release: kube-prometheus-stack
spec:
  route:
    receiver: discard
    matchers:
      - {name: alertname, matchType: "=~", value: "EtcdCompactionStalled|EtcdFragmented|EtcdKeysFlood|EtcdQuotaLow"}
      - {name: source, matchType: "=", value: exporter}
    routes:
      - receiver: remediator
        matchers:
          - {name: cluster, matchType: "=~", value: "prod"}
        groupBy: [cluster]
        groupWait: 10s
        groupInterval: 1m
        repeatInterval: 10m
  receivers:
    - name: discard
    - name: remediator
      webhookConfigs:
        - url: https://10.0.0.1:10380/api/v1/alerts
          sendResolved: true
          maxAlerts: 100
          httpConfig:
            authorization:
              credentials: {name: etcdops-remediator, key: bearer}
            tlsConfig:
              ca:
                secret: {name: etcdops-remediator, key: ca.crt}
              serverName: etcdops-remediator.etcdops.svc
        - url: https://10.0.0.2:10380/api/v1/alerts
          sendResolved: true
          maxAlerts: 100
          httpConfig:
            authorization:
              credentials: {name: etcdops-remediator, key: bearer}
            tlsConfig:
              ca:
                secret: {name: etcdops-remediator, key: ca.crt}
              serverName: etcdops-remediator.etcdops.svc
        - url: https://10.0.0.3:10380/api/v1/alerts
          sendResolved: true
          maxAlerts: 100
          httpConfig:
            authorization:
              credentials: {name: etcdops-remediator, key: bearer}
            tlsConfig:
              ca:
                secret: {name: etcdops-remediator, key: ca.crt}
              serverName: etcdops-remediator.etcdops.svc
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: etcdops-remediator
  namespace: etcdops
  labels:
    app.kubernetes.io/name: etcd-remediator
    app.kubernetes.io/instance: etcdops
    app.kubernetes.io/part-of: etcdops
    app.kubernetes.io/version: "0.1.0"
    release: kube-prometheus-stack
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-remediator
      app.kubernetes.io/instance: etcdops
  podMetricsEndpoints:
    - port: https
      interval: 30s
      scheme: https
      path: /metrics
      tlsConfig:
        ca:
          secret: {name: etcdops-remediator, key: ca.crt}
        serverName: etcdops-remediator.etcdops.svc
      relabelings:
        - {action: labeldrop, regex: namespace|pod|container|endpoint}
        - {targetLabel: job, replacement: "etcd_remediator"}
