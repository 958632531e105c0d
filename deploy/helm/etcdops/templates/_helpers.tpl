{{/* The prefix for all resource names: the release name, plus "-etcdops" unless it already contains "etcdops". */}}
{{- define "etcdops.name" -}}
{{ contains "etcdops" .Release.Name | ternary .Release.Name (printf "%s-etcdops" .Release.Name) | trunc 40 | trimSuffix "-" }}
{{- end }}

{{/* The following templates take a list: the root context, and a component such as "exporter". */}}

{{/* The DNS name of the component's Service, for which its certificate is valid. */}}
{{- define "etcdops.host" -}}
{{- $ := index . 0 -}}
{{ include "etcdops.name" $ }}-{{ index . 1 }}.{{ $.Release.Namespace }}.svc
{{- end }}

{{/* The name of the exporter's or the remediator's Secret. */}}
{{- define "etcdops.secret" -}}
{{- $ := index . 0 -}}
{{- $component := index . 1 -}}
{{ (get $.Values $component).existingSecret | default (printf "%s-%s" (include "etcdops.name" $) $component) }}
{{- end }}

{{- define "etcdops.selector" -}}
app.kubernetes.io/name: etcd-{{ index . 1 }}
app.kubernetes.io/instance: {{ (index . 0).Release.Name }}
{{- end }}

{{- define "etcdops.labels" -}}
{{- $ := index . 0 -}}
{{ include "etcdops.selector" . }}
app.kubernetes.io/part-of: etcdops
app.kubernetes.io/version: {{ $.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ $.Release.Service }}
helm.sh/chart: {{ $.Chart.Name }}-{{ $.Chart.Version | replace "+" "_" }}
{{- end }}

{{/* Resource metadata. An optional third argument replaces the component as the name suffix. Callers can append labels. */}}
{{- define "etcdops.metadata" -}}
{{- $ := index . 0 -}}
name: {{ include "etcdops.name" $ }}-{{ last . }}
namespace: {{ $.Release.Namespace }}
labels:
  {{- include "etcdops.labels" . | nindent 2 }}
{{- end }}

{{/* The container image fields for the exporter, the remediator or the drill. */}}
{{- define "etcdops.image" -}}
{{- $ := index . 0 -}}
{{- $image := (get $.Values (index . 1)).image -}}
{{- $version := $image.digest | empty | ternary (printf ":%s" ($image.tag | default $.Chart.AppVersion)) (printf "@%s" $image.digest) -}}
image: {{ $.Values.global.imageRegistry | default $image.registry }}/{{ $image.repository }}{{ $version }}
imagePullPolicy: {{ $image.pullPolicy }}
{{- end }}

{{/* The following templates take the root context. */}}

{{/* Returns "true" if the remediator's pods run, for its actions or only to take backups, and nothing otherwise. */}}
{{- define "etcdops.hasRemediator" -}}
{{- if or .Values.remediator.enabled .Values.backups.create }}true{{ end -}}
{{- end }}

{{/* The node addresses, separated by spaces. Empty if they are unknown. */}}
{{- define "etcdops.nodeAddresses" -}}
{{- $addresses := .Values.nodeAddresses -}}
{{- if not $addresses -}}
  {{- range $node := (lookup "v1" "Node" "" "").items -}}
    {{- $selected := true -}}
    {{- range $label, $value := $.Values.nodeSelector -}}
      {{- $selected = and $selected (hasKey $node.metadata.labels $label) (eq (get $node.metadata.labels $label) $value) -}}
    {{- end -}}

    {{- /* Pods on the host network use the node's first InternalIP. */ -}}
    {{- $internal := list -}}
    {{- range $node.status.addresses -}}
      {{- if eq .type "InternalIP" }}{{ $internal = append $internal .address }}{{ end -}}
    {{- end -}}

    {{- if and $selected $internal }}{{ $addresses = append $addresses (first $internal) }}{{ end -}}
  {{- end -}}
{{- end -}}
{{ join " " $addresses }}
{{- end }}

{{/* HOST:PORT on each node, as a YAML list. The arguments are the root context and the port. */}}
{{- define "etcdops.nodeTargets" -}}
{{- $port := index . 1 -}}
{{- range include "etcdops.nodeAddresses" (index . 0) | splitList " " | compact }}
- {{ printf (contains ":" . | ternary "[%s]:%v" "%s:%v") . $port | quote }}
{{- end }}
{{- end }}

{{/* Returns "true" if the chart creates prometheus-operator resources, and nothing otherwise. */}}
{{- define "etcdops.operator" -}}
{{- $setting := toString .Values.operator.enabled -}}
{{- $detected := .Capabilities.APIVersions.Has "monitoring.coreos.com/v1" -}}
{{- if or (eq $setting "true") (and (eq $setting "auto") $detected) }}true{{ end -}}
{{- end }}

{{/* The labels that the operator's Prometheus and Alertmanager use to select the chart's resources. */}}
{{- define "etcdops.operatorLabels" -}}
{{- $labels := deepCopy .Values.operator.labels -}}
{{- if not $labels -}}
  {{- range $kind := list "Prometheus" "Alertmanager" -}}
    {{- $found := list -}}
    {{- if $.Capabilities.APIVersions.Has (printf "monitoring.coreos.com/v1/%s" $kind) -}}
      {{- $found = (lookup "monitoring.coreos.com/v1" $kind "" "").items | default list -}}
    {{- end -}}

    {{- if eq (len $found) 1 -}}
      {{- range list "ruleSelector" "podMonitorSelector" "scrapeConfigSelector" "alertmanagerConfigSelector" -}}
        {{- $selector := get (first $found).spec . | default dict -}}
        {{- $labels = merge $labels ($selector.matchLabels | default dict) -}}
        {{- range $selector.matchExpressions -}}
          {{- if has .operator (list "In" "Exists") -}}
            {{- $labels = merge $labels (dict .key (.values | default (list "etcdops") | first)) -}}
          {{- end -}}
        {{- end -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- $labels = merge $labels (dict "release" "kube-prometheus-stack") -}}
{{- end -}}
{{ toYaml $labels }}
{{- end }}
