{{/* Renders a configuration file. `--set` turns 0.5 into a string, so this unquotes fractional settings. */}}
{{- define "etcdops.yaml" -}}
{{ regexReplaceAll `(?m)(min_fragmentation): "([0-9.]+)"$` (toYaml .) "${1}: ${2}" }}
{{- end }}

{{/* The name of the store that `backups` describes. */}}
{{- define "etcdops.storeName" -}}
{{ .Values.backups.objstoreSecret | empty | ternary "local" "bucket" }}
{{- end }}

{{/* The name of the store that the drill restores from. */}}
{{- define "etcdops.drillStore" -}}
{{ .Values.drill.store | default (include "etcdops.storeName" .) }}
{{- end }}

{{/* The cluster's backup stores, as a YAML list. */}}
{{- define "etcdops.stores" -}}
{{- $stores := deepCopy (.Values.cluster.backups | default list) -}}
{{- $backups := .Values.backups -}}
{{- if or $backups.directory $backups.objstoreSecret -}}
  {{- $store := omit $backups "create" "directory" "objstoreSecret" "ageRecipients" "ageIdentitySecret" "retain" -}}
  {{- $_ := set $store "name" (include "etcdops.storeName" .) -}}
  {{- if $backups.directory -}}
    {{- $_ := set $store "path" $backups.directory -}}
  {{- else -}}
    {{- $_ := set $store "objstore" (dict "config_file" "/etc/etcdops/objstore/objstore.yml") -}}
  {{- end -}}
  {{- if $backups.ageIdentitySecret -}}
    {{- $_ := set $store "age_identity_file" "/etc/etcdops/age/age.key" -}}
  {{- end -}}
  {{- $stores = prepend $stores $store -}}
{{- end -}}

{{- range $stores -}}
  {{- if and $.Values.drill.enabled (eq .name (include "etcdops.drillStore" $)) -}}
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

{{/*
`remediation.actions`, without the actions that are set to null. Backups need --mode=enforce, so with
`backups.create`, mode `plan` becomes `dry_run` on every other action.
*/}}
{{- define "etcdops.actions" -}}
{{- $actions := dict -}}
{{- if .Values.remediator.enabled -}}
  {{- range $name, $fields := .Values.remediator.actions -}}
    {{- if kindIs "map" $fields }}{{ $_ := set $actions $name (deepCopy $fields) }}{{ end -}}
  {{- end -}}
  {{- if not $actions -}}
    {{- fail "remediator.actions is empty: keep at least one action or set remediator.enabled=false" -}}
  {{- end -}}
{{- end -}}

{{- if .Values.backups.create -}}
  {{- if ne .Values.remediator.mode "enforce" -}}
    {{- range $actions }}{{ $_ := set . "dry_run" true }}{{ end -}}
  {{- end -}}

  {{- $snapshot := dict "store" (include "etcdops.storeName" .) "retain" .Values.backups.retain -}}
  {{- if .Values.backups.ageRecipients -}}
    {{- $_ := set $snapshot "age_recipients_file" "/etc/etcdops/config/age-recipients.txt" -}}
  {{- end -}}
  {{- $_ := set $actions "snapshot" $snapshot -}}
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
