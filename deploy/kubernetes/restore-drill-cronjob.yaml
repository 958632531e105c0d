# Restores the newest valid snapshot of a store every Sunday, and starts the cluster's own
# kube-apiserver on it. See docs/restore-drill.md.
# Change the images (kube-apiserver has the version of the cluster), the two claims (snapshots,
# and results, which etcd_exporter must mount as well) and the size of the work volume: three
# times the snapshot and 256 MiB.
apiVersion: v1
kind: ConfigMap
metadata:
  name: etcd-restore-drill
  namespace: etcdops
data:
  drill.yml: |
    clusters:
      - name: prod
        endpoints: [https://127.0.0.1:2379]   # required, but not used by the drill
        backups:
          - name: local
            path: /backups
            drill_result_file: /results/local.json
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: etcd-restore-drill
  namespace: etcdops
spec:
  schedule: "0 4 * * 0"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  jobTemplate:
    spec:
      backoffLimit: 0   # a failed drill is a result, which etcd_exporter reports
      activeDeadlineSeconds: 2400
      ttlSecondsAfterFinished: 604800
      template:
        metadata:
          labels: {app.kubernetes.io/name: etcd-restore-drill}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          terminationGracePeriodSeconds: 60
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          initContainers:
            - name: copy   # the drill into a volume, because the image of kube-apiserver does not have it
              image: ghcr.io/etcdops/etcd_restore_drill:0.1.0
              args: [copy, /program/etcd_restore_drill]
              securityContext: &restricted
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              resources:
                requests: {cpu: 100m, memory: 256Mi}
                limits: {memory: 256Mi}
              volumeMounts:
                - {name: program, mountPath: /program}
          containers:
            - name: drill
              image: registry.k8s.io/kube-apiserver:v1.36.3
              command: [/program/etcd_restore_drill]
              args:
                - --config.file=/config/drill.yml
                - --cluster=prod
                - --store=local
                - --directory=/work
                - --timeout=30m
                - --kube-apiserver=/usr/local/bin/kube-apiserver
                # With encryption at rest:
                # - --encryption-provider-config=/encryption/config.yaml
              securityContext: *restricted
              resources:
                requests: {cpu: 100m, memory: 1Gi, ephemeral-storage: 8Gi}
                limits: {memory: 4Gi}
              volumeMounts:
                - {name: config, mountPath: /config, readOnly: true}
                - {name: backups, mountPath: /backups, readOnly: true}
                - {name: results, mountPath: /results}
                - {name: work, mountPath: /work}
                - {name: program, mountPath: /program, readOnly: true}
                - {name: encryption, mountPath: /encryption, readOnly: true}
          volumes:
            - name: program
              emptyDir: {sizeLimit: 200Mi}
            - name: encryption   # config.yaml: the file that kube-apiserver gets as --encryption-provider-config
              secret: {secretName: etcd-restore-drill-encryption, optional: true}
            - name: config
              configMap: {name: etcd-restore-drill}
            - name: backups
              persistentVolumeClaim: {claimName: etcd-backups, readOnly: true}
            - name: results
              persistentVolumeClaim: {claimName: etcd-restore-drill-results}
            - name: work
              emptyDir: {sizeLimit: 8Gi}   # removed with the pod
---
# The drill only uses the loopback interface. If the snapshots are in an object store, allow
# egress to it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: etcd-restore-drill
  namespace: etcdops
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: etcd-restore-drill}
  policyTypes: [Ingress, Egress]
