{{/* The start of all names. In a release of an umbrella chart it contains the name of this chart too. */}}
{{- define "etcdops.name" -}}
{{ contains "etcdops" .Release.Name | ternary .Release.Name (printf "%s-etcdops" .Release.Name) | trunc 40 | trimSuffix "-" }}
{{- end }}

{{/* The following templates take a list: the root context, and a component such as "exporter". */}}

{{/* The DNS name of the component's Service, for which its certificate is valid. */}}
{{- define "etcdops.host" -}}
{{- $ := index . 0 -}}
{{ include "etcdops.name" $ }}-{{ index . 1 }}.{{ $.Release.Namespace }}.svc
{{- end }}

{{/* The name of the Secret of the exporter or the remediator. */}}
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

{{/* Metadata of an object. A third argument ends its name instead of the component. More labels may follow. */}}
{{- define "etcdops.metadata" -}}
{{- $ := index . 0 -}}
name: {{ include "etcdops.name" $ }}-{{ last . }}
namespace: {{ $.Release.Namespace }}
labels:
  {{- include "etcdops.labels" . | nindent 2 }}
{{- end }}

{{/* The image of the exporter, the remediator or the drill, as fields of a container. */}}
{{- define "etcdops.image" -}}
{{- $ := index . 0 -}}
{{- $image := (get $.Values (index . 1)).image -}}
{{- $version := $image.digest | empty | ternary (printf ":%s" ($image.tag | default $.Chart.AppVersion)) (printf "@%s" $image.digest) -}}
image: {{ $.Values.global.imageRegistry | default $image.registry }}/{{ $image.repository }}{{ $version }}
imagePullPolicy: {{ $image.pullPolicy }}
{{- end }}

{{/* The following templates take the root context. */}}

{{/* The addresses of the nodes, separated by spaces. Empty if they are unknown. */}}
{{- define "etcdops.nodeAddresses" -}}
{{- $addresses := .Values.nodeAddresses -}}
{{- if not $addresses -}}
  {{- range $node := (lookup "v1" "Node" "" "").items -}}
    {{- $selected := true -}}
    {{- range $label, $value := $.Values.nodeSelector -}}
      {{- $selected = and $selected (hasKey $node.metadata.labels $label) (eq (get $node.metadata.labels $label) $value) -}}
    {{- end -}}

    {{- /* Pods on the host network get the first one. */ -}}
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

{{/* Not empty if the objects of prometheus-operator are created. */}}
{{- define "etcdops.operator" -}}
{{- $setting := toString .Values.operator.enabled -}}
{{- $detected := .Capabilities.APIVersions.Has "monitoring.coreos.com/v1" -}}
{{- if or (eq $setting "true") (and (eq $setting "auto") $detected) }}true{{ end -}}
{{- end }}

{{/* The labels by which the operator's Prometheus and Alertmanager select our objects. */}}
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
