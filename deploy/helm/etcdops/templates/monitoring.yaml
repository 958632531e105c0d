{{- if and .Values.enabled (not (include "etcdops.operator" .)) }}
# What to add to a Prometheus and an Alertmanager that no operator configures.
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
