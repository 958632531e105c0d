{{- define "etcdops.remediatorFiles" }}
{{- $state := .Values.remediator.stateDirectory }}
{{- $names := list "etcdops.yml" "web.yml" }}
{{- if .Values.backups.ageRecipients }}{{ $names = append $names "age-recipients.txt" }}{{ end }}
{{- include "etcdops.configFiles" $names }}
- {name: web, mountPath: /etc/etcdops/web, secret: {secretName: {{ include "etcdops.secret" (list . "remediator") }}, defaultMode: 0440}}
- {name: state, mountPath: {{ $state }}, writable: true, hostPath: {path: {{ $state }}, type: DirectoryOrCreate}}
- {name: scratch, mountPath: /var/tmp, writable: true, emptyDir: {}}
{{- if .Values.exporter.enabled }}
{{- include "etcdops.kubeadmFiles" (list . .Values.remediator) }}
{{- end }}
{{- include "etcdops.backupFiles" (list . "remediator") }}
{{- if .Values.fleet.remediate }}
{{- include "etcdops.fleetFiles" . }}
{{- end }}
{{- include "etcdops.secretFiles" . }}
{{- end }}

{{- if and .Values.enabled (include "etcdops.hasRemediator" .) }}
{{- $component := list . "remediator" }}
{{- $files := include "etcdops.remediatorFiles" . }}
# The pods elect a leader for recoveries and scheduled maintenance. Each pod keeps its state on its node.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  {{- include "etcdops.metadata" $component | nindent 2 }}
  {{- with .Values.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  updateStrategy:
    rollingUpdate: {maxUnavailable: 2} # with 1, a single node that is down would block upgrades
  selector:
    matchLabels:
      {{- include "etcdops.selector" $component | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "etcdops.labels" $component | nindent 8 }}
      annotations:
        etcdops/etcdops.yml: |
          {{- include "etcdops.remediatorConfig" . | nindent 10 }}
        etcdops/web.yml: |
          tls_server_config: {cert_file: /etc/etcdops/web/tls.crt, key_file: /etc/etcdops/web/tls.key}
        {{- with .Values.backups.ageRecipients }}
        etcdops/age-recipients.txt: |
          {{- join "\n" . | nindent 10 }}
        {{- end }}
        {{- with .Values.annotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "etcdops.pod" . | nindent 6 }}
      {{- include "etcdops.controlPlane" . | nindent 6 }}
      priorityClassName: {{ .Values.priorityClassName | quote }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      terminationGracePeriodSeconds: 300 # allows the current step, such as a defragmentation, to finish
      {{- include "etcdops.asRoot" . | nindent 6 }}
      containers:
        - name: etcd-remediator
          {{- include "etcdops.image" $component | nindent 10 }}
          args:
            - serve
            - --config.file=/etc/etcdops/config/etcdops.yml
            {{- if .Values.backups.create }}
            - --mode=enforce # for backups; any other action has dry_run unless remediator.mode is enforce
            {{- else }}
            - --mode={{ .Values.remediator.mode }}
            {{- end }}
            - --web.config.file=/etc/etcdops/config/web.yml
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
            timeoutSeconds: 5
          {{- include "etcdops.restricted" . | nindent 10 }}
          resources:
            {{- toYaml .Values.remediator.resources | nindent 12 }}
          volumeMounts:
            {{- include "etcdops.volumeMounts" $files | trim | nindent 12 }}
            {{- with .Values.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- include "etcdops.volumes" $files | trim | nindent 8 }}
        {{- with .Values.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
---
{{ include "etcdops.service" $component }}
{{- end }}
