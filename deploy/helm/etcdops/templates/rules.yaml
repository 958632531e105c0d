{{- if and .Values.enabled .Values.operator.enabled .Values.operator.rules }}
# The files of alerts/. Without a remediator its alerts would fire forever. An
# AlertmanagerConfig object receives only alerts with its namespace as label.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "etcdops.metadata" (list . (include "etcdops.prefix" .) "etcdops") | nindent 2 }}
    {{- with .Values.operator.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    {{- include "etcdops.ruleGroups" . | nindent 4 }}
{{- end }}
