{{- if and .Values.enabled .Values.dashboards.enabled }}
{{- range $file, $_ := .Files.Glob "files/dashboards/*.json" }}
{{- $name := base $file | trimSuffix ".json" | trimPrefix "etcdops-" }}
{{- if or $.Values.remediator.enabled (ne $name "remediation") }}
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
    {{- $.Files.Get $file | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
