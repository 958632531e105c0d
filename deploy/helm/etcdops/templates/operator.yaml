{{/* TLS and authentication settings in the operator's format. The arguments are the root context and the component. */}}
{{- define "etcdops.operatorClient" -}}
{{- $program := eq (index . 1) "remediator" | ternary "remediator" "exporter" -}}
{{- $secret := include "etcdops.secret" (list (index . 0) $program) -}}
tlsConfig:
  ca:
    secret: {name: {{ $secret }}, key: ca.crt}
  serverName: {{ include "etcdops.host" (list (index . 0) $program) }}
{{- if eq $program "exporter" }}
basicAuth:
  username: {name: {{ $secret }}, key: username}
  password: {name: {{ $secret }}, key: password}
{{- end }}
{{- end }}

{{/* The target and metric relabeling rules for a job. */}}
{{- define "etcdops.relabelings" -}}
relabelings:
  - {action: labeldrop, regex: namespace|pod|container|endpoint}
  {{- range $label, $value := .labels }}
  - {targetLabel: {{ $label }}, replacement: {{ quote $value }}}
  {{- end }}
  {{- if .memberIsNode }}
  - {targetLabel: member, sourceLabels: [__meta_kubernetes_pod_node_name]}
  {{- end }}
{{- if .keepsEtcdSeries }}
metricRelabelings:
  {{- include "etcdops.etcdSeries" . | replace "source_labels" "sourceLabels" | nindent 2 }}
{{- end }}
{{- end }}

{{- if and .Values.enabled (include "etcdops.operator" .) }}
{{- $selected := include "etcdops.operatorLabels" . }}

{{- range $job := include "etcdops.jobs" . | fromYamlArray }}
{{- $client := include "etcdops.operatorClient" (list $ .component) }}
---
{{- if eq .component "fleet" }}
apiVersion: monitoring.coreos.com/v1alpha1
kind: ScrapeConfig
metadata:
  {{- include "etcdops.metadata" (list $ .component .name) | nindent 2 }}
    {{- $selected | nindent 4 }}
spec:
  scrapeInterval: {{ $.Values.prometheus.scrapeInterval }}
  scheme: HTTPS
  {{- $client | nindent 2 }}
  {{- if .discovery }}
  httpSDConfigs:
    {{- range include "etcdops.shardTargets" $ | fromYamlArray }}
    - url: https://{{ . }}{{ $job.discovery }}
      {{- $client | nindent 6 }}
    {{- end }}
  {{- else }}
  staticConfigs:
    - targets: {{ include "etcdops.shardTargets" $ | fromYamlArray | toJson }}
  {{- end }}
  {{- include "etcdops.relabelings" . | nindent 2 }}
{{- else }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "etcdops.metadata" (list $ .component .name) | nindent 2 }}
    {{- $selected | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "etcdops.selector" (list $ .component) | nindent 6 }}
  podMetricsEndpoints:
    - port: https
      interval: {{ $.Values.prometheus.scrapeInterval }}
      scheme: https
      path: {{ .path }}
      {{- with .params }}
      params: {{ toJson . }}
      {{- end }}
      {{- $client | nindent 6 }}
      {{- include "etcdops.relabelings" . | nindent 6 }}
{{- end }}
{{- end }}

{{- if .Values.alerts.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "etcdops.metadata" (list . "rules") | nindent 2 }}
    {{- $selected | nindent 4 }}
spec:
  groups:
    {{- include "etcdops.ruleGroups" . | nindent 4 }}
{{- end }}

{{- if .Values.remediator.enabled }}
---
# The operator puts this route first, sets `continue: true`, and restricts it to alerts whose
# `namespace` label matches this namespace. The webhooks use node addresses, because DNS records and
# Service endpoints cannot be updated while etcd is down.
apiVersion: monitoring.coreos.com/v1alpha1
kind: AlertmanagerConfig
metadata:
  {{- include "etcdops.metadata" (list . "remediator") | nindent 2 }}
    {{- $selected | nindent 4 }}
spec:
  route:
    receiver: discard
    matchers:
      - {name: alertname, matchType: "=~", value: {{ include "etcdops.triggers" . | quote }}}
      - {name: source, matchType: "=", value: exporter}
    routes:
      - receiver: remediator
        matchers:
          - {name: cluster, matchType: "=~", value: {{ include "etcdops.remediatedClusters" . | quote }}}
        groupBy: [cluster]
        groupWait: 10s
        groupInterval: 1m
        repeatInterval: 10m
  receivers:
    - name: discard
    - name: remediator
      webhookConfigs:
        {{- range include "etcdops.nodeTargets" (list . .Values.remediator.port) | fromYamlArray }}
        - url: https://{{ . }}/api/v1/alerts
          sendResolved: true
          maxAlerts: 100
          httpConfig:
            authorization:
              credentials: {name: {{ include "etcdops.secret" (list $ "remediator") }}, key: bearer}
            {{- include "etcdops.operatorClient" (list $ "remediator") | nindent 12 }}
        {{- end }}
{{- end }}
{{- end }}
