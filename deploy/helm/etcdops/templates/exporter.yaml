{{- define "etcdops.exporterFiles" }}
{{- include "etcdops.exporterWebFiles" . }}
{{- if not .Values.exporter.metricsOnly }}
{{- include "etcdops.configFiles" (list "etcdops.yml") }}
{{- include "etcdops.kubeadmFiles" (list . .Values.exporter) }}
{{- include "etcdops.secretFiles" . }}
- {name: scratch, mountPath: /var/tmp, writable: true, emptyDir: {}}
{{- include "etcdops.backupFiles" (list . "exporter") }}
{{- if .Values.drill.enabled }}
- {name: drill-results, mountPath: /var/lib/etcd_restore_drill, hostPath: {path: /var/lib/etcd_restore_drill, type: DirectoryOrCreate}}
{{- end }}
{{- end }}
{{- end }}

{{- if and .Values.enabled .Values.exporter.enabled }}
{{- $component := list . "exporter" }}
{{- $metricsOnly := .Values.exporter.metricsOnly }}
{{- $files := include "etcdops.exporterFiles" . }}
# Pods cannot be scheduled while etcd is down, so an exporter runs on every control plane node.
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
        {{- if not $metricsOnly }}
        etcdops/etcdops.yml: |
          {{- include "etcdops.exporterConfig" . | nindent 10 }}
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
      {{- include ($metricsOnly | ternary "etcdops.asUser" "etcdops.asRoot") . | nindent 6 }}
      containers:
        - name: etcd-exporter
          {{- include "etcdops.image" $component | nindent 10 }}
          args:
            {{- if $metricsOnly }}
            - --etcd.endpoints=http://127.0.0.1:2381 # --listen-metrics-urls in kubeadm's manifest
            - --collector.disable-defaults # this address serves only metrics
            {{- else }}
            - --config.file=/etc/etcdops/config/etcdops.yml
            {{- end }}
          {{- include "etcdops.exporterContainer" . | trimPrefix "\n" | nindent 10 }}
          resources:
            {{- toYaml .Values.exporter.resources | nindent 12 }}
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
