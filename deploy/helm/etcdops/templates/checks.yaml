{{- /* Rejects invalid combinations of values. values.schema.json validates individual values. */}}
{{- if .Values.enabled }}
{{- $hasCertificate := and .Values.exporter.enabled (not .Values.exporter.metricsOnly) }}

{{- range .Values.exporter.args }}
  {{- if regexMatch "^--(config[.]file|shard|web[.](config[.]file|listen-address)|etcd[.]|backup[.])" . }}
    {{- fail (printf "exporter.args: %s is managed by the chart; set cluster, backups, fleet.shards or exporter.port instead" .) }}
  {{- end }}
{{- end }}

{{- $backups := .Values.backups }}
{{- $hasStore := or $backups.directory $backups.objstoreSecret }}
{{- if and (or $hasStore .Values.cluster.backups) (not $hasCertificate) }}
  {{- fail "backups need the exporter with a certificate: set exporter.enabled=true and exporter.metricsOnly=false" }}
{{- end }}
{{- if and $backups.directory $backups.objstoreSecret }}
  {{- fail "backups.directory and backups.objstoreSecret are both set: clear one of them, as in --set backups.directory=" }}
{{- end }}
{{- if and (or $backups.create $backups.ageIdentitySecret) (not $hasStore) }}
  {{- fail "backups has no store: set backups.directory or backups.objstoreSecret" }}
{{- end }}
{{- if and $backups.ageRecipients (not $backups.create) }}
  {{- fail "backups.ageRecipients only encrypts the backups that the chart takes: set backups.create=true, or backups.ageRecipients=null" }}
{{- end }}
{{- if and $backups.create (or $backups.time_from_name (ne ($backups.pattern | default "*.db") "*.db")) }}
  {{- fail "backups.create chooses the file names: set backups.pattern=null and backups.time_from_name=null" }}
{{- end }}
{{- if and $backups.create .Values.fleet.remediate }}
  {{- fail "backups.create would also apply to the fleet's clusters, which do not have this store: set fleet.remediate=false, or remediate the fleet from a second release with exporter.enabled=false" }}
{{- end }}

{{- if and (or .Values.fleet.clusters .Values.fleet.configMaps .Values.fleet.remediate) (not .Values.fleet.enabled) }}
  {{- fail "fleet is configured but not enabled: set fleet.enabled=true" }}
{{- end }}
{{- if and .Values.exporter.enabled (get .Values.fleet.clusters .Values.cluster.name) }}
  {{- fail (printf "fleet.clusters.%s has the same name as this cluster: rename it or change cluster.name" .Values.cluster.name) }}
{{- end }}

{{- if include "etcdops.hasRemediator" . }}
  {{- $onlyFleet := and .Values.fleet.remediate (not .Values.exporter.enabled) }}
  {{- if not (or $hasCertificate $onlyFleet) }}
    {{- fail "the remediator needs the exporter with a certificate: set exporter.enabled=true and exporter.metricsOnly=false" }}
  {{- end }}
  {{- if eq (int .Values.remediator.port) (int .Values.exporter.port) }}
    {{- fail "remediator.port is the same as exporter.port: both pods use the host network, so the ports must differ" }}
  {{- end }}
  {{- if and .Values.remediator.enabled (not (include "etcdops.nodeAddresses" .)) }}
    {{- fail "nodeAddresses is empty and Helm found no node that matches nodeSelector (helm template and Argo CD cannot query the cluster): list the InternalIP of each control plane node, as in --set 'nodeAddresses={10.0.0.1,10.0.0.2,10.0.0.3}'" }}
  {{- end }}
{{- end }}

{{- if .Values.drill.enabled }}
  {{- $names := list }}
  {{- range include "etcdops.stores" . | fromYamlArray }}{{ $names = append $names .name }}{{ end }}
  {{- $store := include "etcdops.drillStore" . }}
  {{- if not (has $store $names) }}
    {{- fail (printf "drill.store: there is no backup store %q; set backups.directory or backups.objstoreSecret, or set drill.store to a name in cluster.backups" $store) }}
  {{- end }}

  {{- $usesBackups := eq $store (include "etcdops.storeName" .) }}
  {{- if and $usesBackups $backups.ageRecipients (not $backups.ageIdentitySecret) }}
    {{- fail "the drill cannot decrypt the backups: set backups.ageIdentitySecret to a Secret with the key age.key" }}
  {{- end }}
  {{- if and $usesBackups $backups.directory (not $backups.create) (not .Values.drill.node) }}
    {{- fail "drill.node is empty: set it to the name of the node that holds the backups" }}
  {{- end }}
  {{- with .Values.drill.node }}
    {{- if and (lookup "v1" "Namespace" "" "kube-system") (not (lookup "v1" "Node" "" .)) }}
      {{- fail (printf "drill.node: there is no node %q; run kubectl get nodes to list them" .) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
