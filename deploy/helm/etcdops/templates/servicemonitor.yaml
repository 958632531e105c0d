{{- if and .Values.enabled .Values.operator.enabled (eq .Values.operator.scrape "ServiceMonitor") }}
{{- $service := printf "%s.%s.svc" (include "etcdops.exporter" .) .Release.Namespace }}
{{- $instance := printf "%s:%v" $service .Values.exporter.port }}
{{- $targets := list (dict "job" "etcd_exporter" "instance" $instance "path" "/metrics") }}
{{- range $cluster := .Values.clusters }}
{{- $targets = append $targets (dict "job" "etcd_cluster" "instance" $instance "path" "/probe" "cluster" .name) }}
{{- range required "operator.scrape: a ServiceMonitor needs clusters[].endpoints" .endpoints }}
{{- $targets = append $targets (dict "job" "etcd" "instance" (urlParse .).host "path" "/native" "cluster" $cluster.name "url" (trimSuffix "/" .)) }}
{{- end }}
{{- end }}
# A ServiceMonitor cannot use /sd, so this one lists the clusters and members. The labels are
# those of the ScrapeConfigs.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "etcdops.metadata" (list . (include "etcdops.exporter" .) "etcd-exporter") | nindent 2 }}
    {{- with .Values.operator.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "etcdops.selector" (list . "etcd-exporter") | nindent 6 }}
  endpoints:
    {{- range $targets }}
    - port: metrics
      path: {{ .path }}
      {{- if .cluster }}
      params: {cluster: [{{ quote .cluster }}]{{ with .url }}, url: [{{ quote . }}]{{ end }}}
      {{- end }}
      interval: {{ $.Values.operator.scrapeInterval }}
      scrapeTimeout: 10s
      scheme: {{ empty $.Values.exporter.web.secret | ternary "http" "https" }}
      {{- with include "etcdops.exporterAccess" $ }}
      {{- . | nindent 6 }}
        serverName: {{ $service }}
      {{- end }}
      relabelings:
        - {action: labeldrop, regex: namespace|service|pod|container|endpoint|node}
        - {targetLabel: job, replacement: {{ .job }}}
        - {targetLabel: instance, replacement: {{ quote .instance }}}
        {{- with .cluster }}
        - {targetLabel: cluster, replacement: {{ quote . }}}
        {{- end }}
      {{- if eq .job "etcd" }}
        - {targetLabel: via, replacement: etcd_exporter}
      metricRelabelings:
        {{- include "etcdops.etcdMetrics" $ | nindent 8 }}
      {{- else if eq .job "etcd_exporter" }}
      metricRelabelings:
        {{- include "etcdops.exporterMetrics" $ | nindent 8 }}
      {{- end }}
    {{- end }}
{{- if .Values.remediator.enabled }}
---
# Its /metrics needs no token.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "etcdops.metadata" (list . (include "etcdops.remediator" .) "etcd-remediator") | nindent 2 }}
    {{- with .Values.operator.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "etcdops.selector" (list . "etcd-remediator") | nindent 6 }}
  endpoints:
    - port: https
      interval: {{ .Values.operator.scrapeInterval }}
      scrapeTimeout: 10s
      scheme: https
      tlsConfig:
        ca:
          secret: {name: {{ .Values.remediator.scrapeSecret }}, key: ca.crt}
        serverName: {{ include "etcdops.remediator" . }}.{{ .Release.Namespace }}.svc
      relabelings:
        - {action: labeldrop, regex: namespace|service|pod|container|endpoint|node}
        - {targetLabel: job, replacement: etcd_remediator}
{{- end }}
{{- end }}
