apiVersion: apps/v1
kind: Deployment
metadata:
  name: etcd-remediator
  namespace: etcdops
  labels:
    app.kubernetes.io/name: etcd-remediator
    app.kubernetes.io/part-of: etcdops
spec:
  replicas: 1
  strategy: {type: Recreate} # two pods cannot use the same state
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-remediator
  template:
    metadata:
      labels:
        app.kubernetes.io/name: etcd-remediator
        app.kubernetes.io/part-of: etcdops
    spec:
      nodeSelector:
        kubernetes.io/os: linux
        node-role.kubernetes.io/control-plane: ""
      tolerations:
        - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
      hostNetwork: true # as for the exporter; callers authenticate with a token
      dnsPolicy: ClusterFirstWithHostNet
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 300 # the current step, such as a defragmentation, is finished first
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532 # to read the Secrets and write to the volume
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: etcd-remediator
          image: ghcr.io/etcdops/etcd_remediator:0.1.0
          imagePullPolicy: IfNotPresent
          args:
            - serve
            - --config.file=/etc/etcdops/config/etcdops.yml
            - --mode=plan
            - --web.config.file=/etc/etcdops/web/web.yml
            - --web.listen-address=:10380
          ports:
            - {name: https, containerPort: 10380}
          # These paths need no token, and the kubelet does not verify the certificate. If
          # web.yml requires client certificates, use tcpSocket instead.
          livenessProbe:
            httpGet: {path: /-/healthy, port: https, scheme: HTTPS}
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /-/ready, port: https, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 512Mi} # uses 60 to 90 MB
          volumeMounts:
            - {name: config, mountPath: /etc/etcdops/config, readOnly: true}
            - {name: web, mountPath: /etc/etcdops/web, readOnly: true}
            - {name: etcd, mountPath: /etc/etcdops/tls, readOnly: true}
            - {name: tokens, mountPath: /etc/etcdops/tokens, readOnly: true}
            # The group can write to the volume, so the state is in a subdirectory with mode 0700.
            - {name: state, mountPath: /var/lib/etcd_remediator}
      volumes:
        - name: config
          configMap: {name: etcdops}
        # web.yml, tls.crt, tls.key
        - name: web
          secret: {secretName: etcd-remediator-web, defaultMode: 0440}
        # ca.crt, tls.crt, tls.key: a separate client certificate for etcd. If etcd's
        # authentication is enabled, give it a separate role. Otherwise it gives full access.
        - name: etcd
          secret: {secretName: etcd-remediator-etcd, defaultMode: 0440}
        # bearer (also used by Alertmanager), admin
        - name: tokens
          secret: {secretName: etcd-remediator-tokens, defaultMode: 0440}
        - name: state
          persistentVolumeClaim: {claimName: etcd-remediator}
---
# State: runs, cooldowns and pending alerts. A rescue snapshot needs twice the size of the database.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: etcd-remediator
  namespace: etcdops
  labels:
    app.kubernetes.io/name: etcd-remediator
    app.kubernetes.io/part-of: etcdops
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 5Gi}
---
apiVersion: v1
kind: Service
metadata:
  name: etcd-remediator
  namespace: etcdops
  labels:
    app.kubernetes.io/name: etcd-remediator
    app.kubernetes.io/part-of: etcdops
spec:
  selector:
    app.kubernetes.io/name: etcd-remediator
  ports:
    - {name: https, port: 10380, targetPort: https}
