{{/* Authentication of Prometheus at the exporter. */}}
{{- define "etcdops.exporterAccess" -}}
{{- if .Values.exporter.web.secret -}}
basicAuth:
  username: {name: {{ .Values.operator.scrapeSecret }}, key: username}
  password: {name: {{ .Values.operator.scrapeSecret }}, key: password}
tlsConfig:
  ca:
    secret: {name: {{ .Values.operator.scrapeSecret }}, key: ca.crt}
{{- end -}}
{{- end }}

{{/* The exporter's /metrics also has the metrics of a single cluster; the job etcd_cluster adds the label `cluster` to them. */}}
{{- define "etcdops.exporterMetrics" -}}
- {sourceLabels: [__name__], regex: etcdops_exporter_(config|cluster_config|shard)_.+|etcd_exporter_.+|(go|process|promhttp)_.+, action: keep}
{{- end }}

{{/* etcd's own series that alerts and dashboards need: a copy of the list in deploy/prometheus.yml. */}}
{{- define "etcdops.etcdMetrics" -}}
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
{{- end }}

{{/* The start of a ScrapeConfig: the arguments are the context, the job and its program. */}}
{{- define "etcdops.scrapeConfig" -}}
{{- $ := index . 0 -}}{{- $job := index . 1 -}}
apiVersion: monitoring.coreos.com/v1alpha1
kind: ScrapeConfig
metadata:
  {{- include "etcdops.metadata" (list $ (printf "%s-%s" (include "etcdops.prefix" $) ($job | replace "_" "-")) (index . 2)) | nindent 2 }}
    {{- with $.Values.operator.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  jobName: {{ $job }}
  scrapeInterval: {{ $.Values.operator.scrapeInterval }}
  scrapeTimeout: 10s
{{- end }}

{{- if and .Values.enabled .Values.operator.enabled (eq .Values.operator.scrape "ScrapeConfig") }}
{{- $scheme := ternary "https" "http" (not (empty .Values.exporter.web.secret)) }}
{{- $address := printf "%s.%s.svc:%v" (include "etcdops.exporter" .) .Release.Namespace .Values.exporter.port }}
{{- $access := include "etcdops.exporterAccess" . }}
# The job etcd_cluster has all clusters of the exporter. The job etcd has the members' own
# metrics, through the exporter.
{{- range $job, $path := dict "etcd_cluster" "/sd" "etcd" "/sd/native" }}
---
{{ include "etcdops.scrapeConfig" (list $ $job "etcd-exporter") }}
  scheme: {{ upper $scheme }}
  {{- $access | nindent 2 }}
  httpSDConfigs:
    - url: {{ $scheme }}://{{ $address }}{{ $path }}
      refreshInterval: 1m
      {{- $access | nindent 6 }}
  {{- if eq $job "etcd" }}
  metricRelabelings:
    {{- include "etcdops.etcdMetrics" $ | nindent 4 }}
  {{- end }}
{{- end }}
---
# The exporter itself.
{{ include "etcdops.scrapeConfig" (list . "etcd_exporter" "etcd-exporter") }}
  scheme: {{ upper $scheme }}
  {{- $access | nindent 2 }}
  staticConfigs:
    - targets: [{{ $address | quote }}]
  metricRelabelings:
    {{- include "etcdops.exporterMetrics" . | nindent 4 }}
{{- if .Values.remediator.enabled }}
---
# Its /metrics needs no token.
{{ include "etcdops.scrapeConfig" (list . "etcd_remediator" "etcd-remediator") }}
  scheme: HTTPS
  tlsConfig:
    ca:
      secret: {name: {{ .Values.remediator.scrapeSecret }}, key: ca.crt}
  staticConfigs:
    - targets: [{{ printf "%s.%s.svc:%v" (include "etcdops.remediator" .) .Release.Namespace .Values.remediator.port | quote }}]
{{- end }}
{{- end }}
