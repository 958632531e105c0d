{{- if and .Values.enabled (not (include "etcdops.operator" .)) }}
# The configuration to add to Prometheus and Alertmanager when prometheus-operator is not used.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etcdops.metadata" (list . "monitoring") | nindent 2 }}
data:
  prometheus.yml: |
    {{- include "etcdops.prometheusConfig" . | trim | nindent 4 }}
  {{- if .Values.remediator.enabled }}
  alertmanager.yml: |
    {{- include "etcdops.alertmanagerConfig" . | nindent 4 }}
  {{- end }}
  {{- if .Values.alerts.enabled }}
  rules.yml: |
    groups:
      {{- include "etcdops.ruleGroups" . | nindent 6 }}
  {{- end }}
{{- end }}
