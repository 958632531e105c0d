{{- if and .Values.enabled .Values.remediator.enabled }}
{{- /* A policy with require_snapshot writes one if there is none. YAML reads an unquoted off as false. */}}
{{- $writesSnapshots := false }}
{{- range .Values.remediator.policies }}
{{- if or .snapshot (ne (.require_snapshot | default "off" | toString) "off") }}
{{- $writesSnapshots = true }}
{{- end }}
{{- end }}
{{- $extra := include "etcdops.volumes" (list . $writesSnapshots) | fromYaml }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "etcdops.metadata" (list . (include "etcdops.remediator" .) "etcd-remediator") | nindent 2 }}
  {{- with .Values.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: 1
  strategy: {type: Recreate} # two pods cannot use the same state
  selector:
    matchLabels:
      {{- include "etcdops.selector" (list . "etcd-remediator") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "etcdops.labels" (list . "etcd-remediator") | nindent 8 }}
      annotations:
        checksum/config: {{ include "etcdops.config" . | sha256sum }}
        {{- with .Values.annotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "etcdops.pod" . | nindent 6 }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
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
          image: {{ include "etcdops.image" (list . .Values.remediator.image) }}
          imagePullPolicy: {{ .Values.remediator.image.pullPolicy }}
          args:
            - serve
            - --config.file=/etc/etcdops/config/etcdops.yml
            - --mode={{ .Values.remediator.mode }}
            - --web.config.file=/etc/etcdops/web/web.yml
            - --web.listen-address=:{{ .Values.remediator.port }}
          ports:
            - {name: https, containerPort: {{ .Values.remediator.port }}}
          # These paths need no token, and the kubelet does not verify the certificate.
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
            {{- toYaml .Values.remediator.resources | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/etcdops/config, readOnly: true}
            - {name: web, mountPath: /etc/etcdops/web, readOnly: true}
            - {name: etcd, mountPath: /etc/etcdops/tls, readOnly: true}
            - {name: tokens, mountPath: /etc/etcdops/tokens, readOnly: true}
            # The group can write to the volume, so the state is in a subdirectory with mode 0700.
            - {name: state, mountPath: /var/lib/etcd_remediator}
            {{- with $extra.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ include "etcdops.prefix" . }}-config}
        - name: web
          secret: {secretName: {{ .Values.remediator.webSecret }}, defaultMode: 0440}
        - name: etcd
          secret: {secretName: {{ .Values.remediator.certificateSecret }}, defaultMode: 0440}
        - name: tokens
          secret: {secretName: {{ .Values.remediator.tokensSecret }}, defaultMode: 0440}
        - name: state
          persistentVolumeClaim: {claimName: {{ .Values.remediator.persistence.existingClaim | default (include "etcdops.remediator" .) }}}
        {{- with $extra.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "etcdops.metadata" (list . (include "etcdops.remediator" .) "etcd-remediator") | nindent 2 }}
spec:
  selector:
    {{- include "etcdops.selector" (list . "etcd-remediator") | nindent 4 }}
  ports:
    - {name: https, port: {{ .Values.remediator.port }}, targetPort: https}
{{- if not .Values.remediator.persistence.existingClaim }}
---
# State: runs, cooldowns, pending alerts and rescue snapshots. Helm keeps it when the release is uninstalled.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "etcdops.metadata" (list . (include "etcdops.remediator" .) "etcd-remediator") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.remediator.persistence.storageClassName }}
  storageClassName: {{ . }}
  {{- end }}
  resources:
    requests: {storage: {{ .Values.remediator.persistence.size }}}
{{- end }}
{{- end }}
