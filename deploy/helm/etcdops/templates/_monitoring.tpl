{{/*
The scrape jobs, as a YAML list. operator.yaml converts them to operator resources, and
"etcdops.prometheusConfig" converts them to plain Prometheus configuration. A job scrapes the pods of
its `component`. If `discovery` is set, it scrapes the targets that the shards list at that path.
Alerts from etcd's own metrics take `namespace` and `member` from the target. kubeadm names each member
after its node.
*/}}
{{- define "etcdops.jobs" -}}
{{- $name := .Values.cluster.name -}}
{{- $labels := merge (dict "cluster" $name) (.Values.cluster.labels | default dict) -}}

{{- if and .Values.exporter.enabled .Values.exporter.metricsOnly }}
- name: etcd
  component: exporter
  path: /native
  params: {cluster: [default]}
  labels: {{ merge (dict "job" "etcd" "namespace" .Release.Namespace) $labels | toJson }}
  memberIsNode: true
  keepsEtcdSeries: true
{{- else if .Values.exporter.enabled }}
- name: exporter
  component: exporter
  path: /metrics
  labels: {{ merge (dict "job" "etcd_exporter") $labels | toJson }}
# `via` indicates to the rules that a failed scrape may be caused by the exporter, not the member.
- name: etcd
  component: exporter
  path: /native
  params: {cluster: [{{ quote $name }}]}
  labels: {{ merge (dict "job" "etcd" "namespace" .Release.Namespace "via" "etcd_exporter") $labels | toJson }}
  memberIsNode: true
  keepsEtcdSeries: true
{{- end }}

{{- if include "etcdops.hasRemediator" . }}
- {name: remediator, component: remediator, path: /metrics, labels: {job: etcd_remediator}}
{{- end }}

{{- if .Values.fleet.enabled }}
- {name: fleet, component: fleet, path: /metrics, labels: {job: fleet/etcd_exporter}}
- {name: fleet-clusters, component: fleet, discovery: /sd, labels: {job: etcd_cluster}}
- name: fleet-etcd
  component: fleet
  discovery: /sd/native
  labels: {job: etcd, namespace: {{ quote .Release.Namespace }}}
  keepsEtcdSeries: true
{{- end }}
{{- end }}

{{/* HOST:PORT of each shard, as a YAML list. */}}
{{- define "etcdops.shardTargets" -}}
{{- range until (int .Values.fleet.shards) }}
- {{ include "etcdops.host" (list $ (printf "fleet-%d" .)) }}:{{ $.Values.exporter.port }}
{{- end }}
{{- end }}

{{/* Keeps only the etcd series that the alerts and dashboards use. This must match deploy/prometheus.yml. */}}
{{- define "etcdops.etcdSeries" -}}
- source_labels: [__name__]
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
- source_labels: [grpc_method]
  action: drop
  regex: Auth[A-Z].*|User.*|Role.*|Member.*|Hash.*|Alarm|Defragment|Downgrade|MoveLeader|Snapshot
- source_labels: [grpc_type, grpc_code]
  action: drop
  regex: "unary;(Aborted|AlreadyExists|Canceled|FailedPrecondition|InvalidArgument\
    |NotFound|OutOfRange|PermissionDenied|Unauthenticated|Unimplemented)"
- source_labels: [grpc_method, le]
  action: keep
  regex: ;.*|.*;|(Range|Put|DeleteRange|Txn|Lease(Grant|Revoke|TimeToLive)|Authenticate);.+
{{- end }}

{{/* A regular expression that matches the default triggers and the names in each action's `alerts`. */}}
{{- define "etcdops.triggers" -}}
{{- $names := list "EtcdCompactionStalled" "EtcdFragmented" "EtcdKeysFlood" "EtcdQuotaLow" -}}
{{- $matcher := `^(?:.*[{,])?\s*alertname\s*=~?\s*"?([^",}]+).*$` -}}
{{- range include "etcdops.actions" . | fromYaml -}}
  {{- range .alerts -}}
    {{- $names = append $names (regexMatch $matcher . | ternary (regexReplaceAll $matcher . "${1}") "Etcd.+") -}}
  {{- end -}}
{{- end -}}
{{ $names | uniq | sortAlpha | join "|" }}
{{- end }}

{{/* A regular expression that matches the clusters that the remediator manages. */}}
{{- define "etcdops.remediatedClusters" -}}
{{ .Values.fleet.remediate | ternary ".+" (regexQuoteMeta .Values.cluster.name) }}
{{- end }}

{{/* The route that still delivers etcd alerts to the root receiver. It must be the last route. */}}
{{- define "etcdops.lastRoute" -}}
- matchers: [alertname=~"Etcd.+"]
{{- end }}

{{/* TLS and authentication settings for connecting to a component. The arguments are the root context and the component. */}}
{{- define "etcdops.clientConfig" -}}
{{- if eq (index . 1) "remediator" -}}
tls_config: {ca_file: etcdops/remediator-ca.crt, server_name: {{ include "etcdops.host" . }}}
{{- else -}}
tls_config: {ca_file: etcdops/exporter-ca.crt, server_name: {{ include "etcdops.host" (list (index . 0) "exporter") }}}
basic_auth: {username: prometheus, password_file: etcdops/exporter-password}
{{- end -}}
{{- end }}

{{/* The configuration to add to prometheus.yml when the operator is not used. */}}
{{- define "etcdops.prometheusConfig" -}}
{{- if .Values.alerts.enabled -}}
rule_files:
  - etcdops/rules.yml
{{- end }}
{{- $jobs := include "etcdops.jobs" . | fromYamlArray }}
{{- if $jobs }}
scrape_configs:
{{- end }}
{{- range $job := $jobs }}
  {{- $client := include "etcdops.clientConfig" (list $ .component) }}
  {{- $onNodes := ne .component "fleet" }}
  {{- $needsPods := and $onNodes (not (include "etcdops.nodeAddresses" $)) }}
  - job_name: {{ include "etcdops.name" $ }}-{{ .name }}
    scrape_interval: {{ $.Values.prometheus.scrapeInterval }}
    scheme: https
    {{- with .path }}
    metrics_path: {{ . }}
    {{- end }}
    {{- with .params }}
    params: {{ toJson . }}
    {{- end }}
    {{- $client | nindent 4 }}
    {{- if $needsPods }}
    kubernetes_sd_configs:
      - role: pod
        namespaces: {names: [{{ $.Release.Namespace }}]}
        selectors: [{role: pod, label: "app.kubernetes.io/name=etcd-{{ .component }},app.kubernetes.io/instance={{ $.Release.Name }}"}]
    {{- else if $onNodes }}
    static_configs:
      - targets: {{ include "etcdops.nodeTargets" (list $ (get $.Values .component).port) | fromYamlArray | toJson }}
    {{- else if .discovery }}
    http_sd_configs:
      {{- range include "etcdops.shardTargets" $ | fromYamlArray }}
      - url: https://{{ . }}{{ $job.discovery }}
        {{- $client | nindent 8 }}
      {{- end }}
    {{- else }}
    static_configs:
      - targets: {{ include "etcdops.shardTargets" $ | fromYamlArray | toJson }}
    {{- end }}
    relabel_configs:
      {{- range $label, $value := .labels }}
      - {target_label: {{ $label }}, replacement: {{ quote $value }}}
      {{- end }}
      {{- if and .memberIsNode $needsPods }}
      - {target_label: member, source_labels: [__meta_kubernetes_pod_node_name]}
      {{- end }}
    {{- if .keepsEtcdSeries }}
    metric_relabel_configs:
      {{- include "etcdops.etcdSeries" $ | nindent 6 }}
    {{- end }}
{{- end }}
{{- end }}

{{/* The configuration to add to alertmanager.yml when the operator is not used. */}}
{{- define "etcdops.alertmanagerConfig" -}}
route:
  routes:
    - matchers: [{{ printf "alertname=~%q" (include "etcdops.triggers" .) | squote }}, source="exporter"]
      receiver: etcdops_discard
      continue: true
      routes:
        - matchers: [{{ printf "cluster=~%q" (include "etcdops.remediatedClusters" .) | squote }}]
          receiver: etcdops_remediator
          group_by: [cluster]
          group_wait: 10s
          group_interval: 1m
          repeat_interval: 10m
    # Your own routes go here. Keep the following route last. Without it, alerts that matched the
    # first route would not reach the root receiver.
    {{- include "etcdops.lastRoute" . | nindent 4 }}
receivers:
  - name: etcdops_discard
  - name: etcdops_remediator
    webhook_configs:
      {{- range include "etcdops.nodeTargets" (list . .Values.remediator.port) | fromYamlArray }}
      - url: https://{{ . }}/api/v1/alerts
        max_alerts: 100
        http_config:
          authorization: {credentials_file: etcdops/remediator-bearer}
          {{- include "etcdops.clientConfig" (list $ "remediator") | nindent 10 }}
      {{- end }}
{{- end }}
