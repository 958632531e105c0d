{{- define "etcdops.shardFiles" }}
- {name: config, mountPath: /etc/etcdops/config, configMap: {name: {{ include "etcdops.name" . }}-fleet}}
- {name: scratch, mountPath: /var/tmp, writable: true, emptyDir: {}}
{{- include "etcdops.exporterWebFiles" . }}
{{- include "etcdops.fleetFiles" . }}
{{- include "etcdops.secretFiles" . }}
{{- end }}

{{- if and .Values.enabled .Values.fleet.enabled }}
{{- $component := list . "fleet" }}
{{- $files := include "etcdops.shardFiles" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etcdops.metadata" $component | nindent 2 }}
data:
  etcdops.yml: |
    cluster_files: [/etc/etcdops/clusters/*.yml]
---
# Changes to these files take effect without a restart.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etcdops.metadata" (list . "fleet" "clusters") | nindent 2 }}
data:
  {{- range $name, $fields := .Values.fleet.clusters }}
  {{- if $fields }}
  {{ $name }}.yml: |
    {{- merge (dict "name" $name) $fields | toYaml | nindent 4 }}
  {{- end }}
  {{- end }}
{{- range $shard := until (int .Values.fleet.shards) }}
{{- $named := list $ "fleet" (printf "fleet-%d" $shard) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "etcdops.metadata" $named | nindent 2 }}
  {{- with $.Values.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: 1
  selector:
    matchLabels:
      {{- include "etcdops.selector" $component | nindent 6 }}
      shard: {{ quote $shard }}
  template:
    metadata:
      labels:
        {{- include "etcdops.labels" $component | nindent 8 }}
        shard: {{ quote $shard }}
      {{- with $.Values.annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "etcdops.pod" $ | nindent 6 }}
      nodeSelector:
        {{- toYaml $.Values.fleet.nodeSelector | nindent 8 }}
      tolerations:
        {{- toYaml $.Values.fleet.tolerations | nindent 8 }}
      {{- include "etcdops.asUser" $ | nindent 6 }}
      containers:
        - name: etcd-exporter
          {{- include "etcdops.image" (list $ "exporter") | nindent 10 }}
          args:
            - --config.file=/etc/etcdops/config/etcdops.yml
            - --shard={{ $shard }}/{{ $.Values.fleet.shards }}
          {{- include "etcdops.exporterContainer" $ | trimPrefix "\n" | nindent 10 }}
          resources:
            {{- toYaml $.Values.fleet.resources | nindent 12 }}
          volumeMounts:
            {{- include "etcdops.volumeMounts" $files | trim | nindent 12 }}
            {{- with $.Values.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- include "etcdops.volumes" $files | trim | nindent 8 }}
        {{- with $.Values.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
---
# Each shard lists only its own clusters, so each needs its own address.
apiVersion: v1
kind: Service
metadata:
  {{- include "etcdops.metadata" $named | nindent 2 }}
spec:
  selector:
    {{- include "etcdops.selector" $component | nindent 4 }}
    shard: {{ quote $shard }}
  ports:
    - {name: https, port: {{ $.Values.exporter.port }}, targetPort: https}
{{- end }}
{{- end }}
