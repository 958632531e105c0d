{{- if and .Values.enabled .Values.dashboards.enabled }}
{{- $defaults := (.Files.Get "files/rules.yaml" | fromYaml).selectors }}
{{- $selectors := include "etcdops.alertSelectors" . | fromYaml }}
{{- range $file, $_ := .Files.Glob "files/dashboards/*.json" }}
{{- $name := base $file | trimSuffix ".json" | trimPrefix "etcdops-" }}
{{- if or (include "etcdops.hasRemediator" $) (ne $name "remediation") }}

{{- /* The dashboards select the same jobs as the alerts. Their queries are JSON strings. */}}
{{- $text := $.Files.Get $file }}
{{- range $source := list "etcd" "apiserver" }}
  {{- $from := get $defaults $source | toRawJson | trimPrefix `"` | trimSuffix `"` }}
  {{- $to := get $selectors $source | toRawJson | trimPrefix `"` | trimSuffix `"` }}
  {{- $text = replace $from $to $text }}
{{- end }}

{{- /* They also assume the same quotas. */}}
{{- $defaultQuota := ($.Files.Get "files/thresholds.yaml" | fromYaml).apiserverQuotaBytes | int64 | toString }}
{{- $text = replace $defaultQuota (include "etcdops.thresholds" $ | fromYaml).apiserverQuotaBytes $text }}
{{- with int64 $.Values.alerts.etcdQuotaBytes }}
  {{- $text = regexReplaceAll `\(etcd_server_quota_backend_bytes\{.*?\} > 0\)` $text (toString .) }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etcdops.metadata" (list $ "dashboards" (printf "%s-dashboard" $name)) | nindent 2 }}
    {{- with $.Values.dashboards.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
data:
  {{ base $file }}: |
    {{- $text | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
