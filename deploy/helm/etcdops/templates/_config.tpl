{{/* Renders a configuration file. `--set` turns 0.5 into a string, so this unquotes fractional settings. */}}
{{- define "etcdops.yaml" -}}
{{ regexReplaceAll `(?m)(min_fragmentation): "([0-9.]+)"$` (toYaml .) "${1}: ${2}" }}
{{- end }}

{{/* The cluster's backup stores, as a YAML list. */}}
{{- define "etcdops.stores" -}}
{{- $stores := deepCopy (.Values.cluster.backups | default list) -}}
{{- with .Values.backups.directory -}}
  {{- $local := merge (dict "name" "local" "path" .) (omit $.Values.backups "directory") -}}
  {{- $stores = prepend $stores $local -}}
{{- end -}}

{{- range $stores -}}
  {{- if and $.Values.drill.enabled (eq .name $.Values.drill.store) -}}
    {{- $_ := set . "drill_result_file" (printf "/var/lib/etcd_restore_drill/%s.json" .name) -}}
  {{- end -}}
{{- end -}}
{{ toYaml $stores }}
{{- end }}

{{/* The `clusters` entry for the etcd on the nodes. The arguments are the root context and the component's values. */}}
{{- define "etcdops.cluster" -}}
{{- $ := index . 0 -}}
{{- $cluster := dict "kubeadm_manifest" "/etc/kubernetes/manifests/etcd.yaml" "discover" true "exporter_per_member" true -}}
{{- if (index . 1).certificateSecret -}}
  {{- $_ := set $cluster "tls" (dict "cert_file" "/etc/etcdops/etcd-client/tls.crt" "key_file" "/etc/etcdops/etcd-client/tls.key") -}}
{{- end -}}

{{- $cluster = mergeOverwrite $cluster $.Values.cluster -}}
{{- with include "etcdops.stores" $ | fromYamlArray -}}
  {{- $_ := set $cluster "backups" . -}}
{{- end -}}
{{ toYaml $cluster }}
{{- end }}

{{/* `remediation.actions`, without the actions that are set to null. */}}
{{- define "etcdops.actions" -}}
{{- $actions := dict -}}
{{- range $name, $fields := .Values.remediator.actions -}}
  {{- if kindIs "map" $fields }}{{ $_ := set $actions $name $fields }}{{ end -}}
{{- end -}}
{{- if not $actions -}}
  {{- fail "remediator.actions is empty: keep at least one action or set remediator.enabled=false" -}}
{{- end -}}
{{ toYaml $actions }}
{{- end }}

{{/* The configuration file for the exporter DaemonSet. */}}
{{- define "etcdops.exporterConfig" -}}
{{- $cluster := include "etcdops.cluster" (list . .Values.exporter) | fromYaml -}}
{{ include "etcdops.yaml" (dict "clusters" (list $cluster)) }}
{{- end }}

{{/* The configuration file for the remediator. */}}
{{- define "etcdops.remediatorConfig" -}}
{{- $remediation := deepCopy .Values.remediator.extra -}}
{{- $_ := set $remediation "state_dir" .Values.remediator.stateDirectory -}}
{{- $_ := set $remediation "bearer_token_file" "/etc/etcdops/web/bearer" -}}
{{- $_ := set $remediation "actions" (include "etcdops.actions" . | fromYaml) -}}

{{- $config := dict "remediation" $remediation -}}
{{- if .Values.exporter.enabled -}}
  {{- $_ := set $config "clusters" (list (include "etcdops.cluster" (list . .Values.remediator) | fromYaml)) -}}
{{- end -}}
{{- if .Values.fleet.remediate -}}
  {{- $_ := set $config "cluster_files" (list "/etc/etcdops/clusters/*.yml") -}}
{{- end -}}
{{ include "etcdops.yaml" $config }}
{{- end }}
