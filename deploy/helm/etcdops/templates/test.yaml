{{- $hasExporters := or .Values.exporter.enabled .Values.fleet.enabled }}
{{- if and .Values.enabled (or $hasExporters .Values.prometheus.url) }}
apiVersion: v1
kind: Pod
metadata:
  {{- include "etcdops.metadata" (list . "test") | nindent 2 }}
  annotations:
    helm.sh/hook: test
    {{- /* helm uninstall does not remove this pod. Before 4.2, Helm would delete it before `--logs` could read it. */}}
    {{- if semverCompare ">=4.2.0-0" .Capabilities.HelmVersion.Version }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- end }}
spec:
  {{- include "etcdops.pod" . | nindent 2 }}
  {{- if .Values.exporter.enabled }}
  {{- include "etcdops.controlPlane" . | nindent 2 }}
  {{- else }}
  nodeSelector:
    {{- toYaml .Values.fleet.nodeSelector | nindent 4 }}
  tolerations:
    {{- toYaml .Values.fleet.tolerations | nindent 4 }}
  {{- end }}
  restartPolicy: Never
  {{- include "etcdops.asUser" . | nindent 2 }}
  containers:
    - name: check-installation
      {{- include "etcdops.image" (list . "exporter") | nindent 6 }}
      args:
        - check-installation
        {{- if $hasExporters }}
        - --exporter.credentials=/etc/etcdops/exporter
        {{- end }}
        {{- if .Values.exporter.enabled }}
        - --exporter=https://{{ include "etcdops.host" (list . "exporter") }}:{{ .Values.exporter.port }}
        {{- if .Values.exporter.metricsOnly }}
        - --metrics-only
        {{- end }}
        {{- end }}
        {{- if .Values.fleet.enabled }}
        {{- range include "etcdops.shardTargets" . | fromYamlArray }}
        - --exporter=https://{{ . }}
        {{- end }}
        {{- end }}
        {{- if include "etcdops.hasRemediator" . }}
        - --remediator=https://{{ include "etcdops.host" (list . "remediator") }}:{{ .Values.remediator.port }}
        - --remediator.ca-file=/etc/etcdops/remediator/ca.crt
        {{- end }}
        {{- with .Values.prometheus.url }}
        - --prometheus.url={{ . }}
        {{- end }}
      {{- include "etcdops.restricted" . | nindent 6 }}
      resources:
        requests: {cpu: 10m, memory: 32Mi}
        limits: {memory: 256Mi}
      {{- if $hasExporters }}
      volumeMounts:
        - {name: credentials, mountPath: /etc/etcdops, readOnly: true}
  volumes:
    - name: credentials
      projected:
        defaultMode: 0440
        sources:
          - secret:
              name: {{ include "etcdops.secret" (list . "exporter") }}
              items:
                - {key: ca.crt, path: exporter/ca.crt}
                - {key: username, path: exporter/username}
                - {key: password, path: exporter/password}
          {{- if include "etcdops.hasRemediator" . }}
          - secret:
              name: {{ include "etcdops.secret" (list . "remediator") }}
              items: [{key: ca.crt, path: remediator/ca.crt}]
          {{- end }}
      {{- end }}
{{- end }}
