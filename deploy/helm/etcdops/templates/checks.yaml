{{- /* Rejects invalid combinations of values. values.schema.json validates individual values. */}}
{{- if .Values.enabled }}
{{- $hasCertificate := and .Values.exporter.enabled (not .Values.exporter.metricsOnly) }}

{{- range .Values.exporter.args }}
  {{- if regexMatch "^--(config[.]file|shard|web[.](config[.]file|listen-address)|etcd[.]|backup[.])" . }}
    {{- fail (printf "exporter.args: %s is managed by the chart; set cluster, backups, fleet.shards or exporter.port instead" .) }}
  {{- end }}
{{- end }}

{{- if and (or .Values.backups.directory .Values.cluster.backups) (not $hasCertificate) }}
  {{- fail "backups need the exporter with a certificate: set exporter.enabled=true and exporter.metricsOnly=false" }}
{{- end }}

{{- if and (or .Values.fleet.clusters .Values.fleet.configMaps .Values.fleet.remediate) (not .Values.fleet.enabled) }}
  {{- fail "fleet is configured but not enabled: set fleet.enabled=true" }}
{{- end }}
{{- if and .Values.exporter.enabled (get .Values.fleet.clusters .Values.cluster.name) }}
  {{- fail (printf "fleet.clusters.%s has the same name as this cluster: rename it or change cluster.name" .Values.cluster.name) }}
{{- end }}

{{- if .Values.remediator.enabled }}
  {{- $onlyFleet := and .Values.fleet.remediate (not .Values.exporter.enabled) }}
  {{- if not (or $hasCertificate $onlyFleet) }}
    {{- fail "the remediator needs the exporter with a certificate: set exporter.enabled=true and exporter.metricsOnly=false" }}
  {{- end }}
  {{- if eq (int .Values.remediator.port) (int .Values.exporter.port) }}
    {{- fail "remediator.port is the same as exporter.port: both pods use the host network, so the ports must differ" }}
  {{- end }}
  {{- if not (include "etcdops.nodeAddresses" .) }}
    {{- fail "nodeAddresses is empty and Helm found no node that matches nodeSelector (helm template and Argo CD cannot query the cluster): list the InternalIP of each control plane node, as in --set 'nodeAddresses={10.0.0.1,10.0.0.2,10.0.0.3}'" }}
  {{- end }}
{{- end }}

{{- if .Values.drill.enabled }}
  {{- $names := list }}
  {{- range include "etcdops.stores" . | fromYamlArray }}{{ $names = append $names .name }}{{ end }}
  {{- if not (has .Values.drill.store $names) }}
    {{- fail (printf "drill.store: there is no backup store %q; set backups.directory, or set drill.store to a name in cluster.backups" .Values.drill.store) }}
  {{- end }}
  {{- if and .Values.backups.directory (eq .Values.drill.store "local") (not .Values.drill.node) }}
    {{- fail "drill.node is empty: set it to the name of the node that holds the backups" }}
  {{- end }}
  {{- with .Values.drill.node }}
    {{- if and (lookup "v1" "Namespace" "" "kube-system") (not (lookup "v1" "Node" "" .)) }}
      {{- fail (printf "drill.node: there is no node %q; run kubectl get nodes to list them" .) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
