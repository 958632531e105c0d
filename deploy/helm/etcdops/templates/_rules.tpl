{{/*
The rule groups as a YAML list, with the `alerts` values applied. The argument is the root context.
`make generate` renders files/rules.yaml and files/thresholds.yaml from mixin/.
*/}}
{{- define "etcdops.ruleGroups" -}}
{{- $alerts := .Values.alerts }}
{{- range $name := list "sources" "clusterLabels" "disabled" }}
  {{- $value := get $alerts $name | default list }}
  {{- if not (kindIs "slice" $value) }}
    {{- fail (printf "alerts.%s must be a list: use --set 'alerts.%s={%v}'" $name $name $value) }}
  {{- end }}
{{- end }}
{{- /* --set 'alerts.disabled={}' produces a list with one empty string. */}}
{{- $disabled := $alerts.disabled | default list | compact }}

{{- $labels := dict }}
{{- range $name, $value := $alerts.labels }}
  {{- include "etcdops.checkLabelName" (list "alerts.labels" $name) }}
  {{- if has $name (list "alertname" "namespace" "reason" "severity" "source") }}
    {{- fail (printf "alerts.labels: the %s label is set by the rules and used for routing; choose another name" $name) }}
  {{- end }}
  {{- if not (kindIs "invalid" $value) }}
    {{- $_ := set $labels $name (kindIs "string" $value | ternary $value (toJson $value)) }}
  {{- end }}
{{- end }}

{{- $text := .Files.Get "files/rules.yaml" | replace "${clusterLabels}" (include "etcdops.clusterLabels" .) }}
{{- range $name, $value := include "etcdops.thresholds" . | fromYaml }}
  {{- $text = replace (printf "${%s}" $name) $value $text }}
{{- end }}
{{- $file := fromYaml $text }}
{{- $selectors := include "etcdops.alertSelectors" . | fromYaml }}
{{- $quota := int64 $alerts.etcdQuotaBytes }}

{{- $names := list }}
{{- range $groups := $file.sources }}
  {{- range $groups }}{{ range .rules }}{{ $names = append $names .alert }}{{ end }}{{ end }}
{{- end }}
{{- range $disabled }}
  {{- if not (has . $names) }}
    {{- fail (printf "alerts.disabled: there is no alert %v; the alerts are %s" . ($names | uniq | sortAlpha | join ", ")) }}
  {{- end }}
{{- end }}

{{- $groups := list }}
{{- range $source := include "etcdops.sources" . | fromYamlArray }}
  {{- if not (hasKey $file.sources $source) }}
    {{- fail (printf "alerts.sources: there is no source %s; choose from exporter, etcd and apiserver" $source) }}
  {{- end }}

  {{- range $group := get $file.sources $source }}
    {{- $rules := list }}
    {{- range $rule := $group.rules }}
      {{- $expr := $rule.expr }}
      {{- if $quota }}
        {{- $metric := `etcd_server_quota_backend_bytes\{\$\{etcdSelector\}[^}]*\}` }}
        {{- $expr = regexReplaceAll (printf `last_over_time\(%s\[2m\]\)|%s` $metric $metric) $expr (toString $quota) }}
      {{- end }}
      {{- range $name, $selector := $selectors }}
        {{- $expr = replace (printf "${%sSelector}" $name) $selector $expr }}
      {{- end }}
      {{- $_ := set $rule "expr" ($expr | replace ", }" "}" | replace "{}" "") }}

      {{- /* In alerts from etcd's own metrics, the target's namespace identifies the cluster. */}}
      {{- if ne $source "etcd" }}
        {{- $_ := set $rule.labels "namespace" $.Release.Namespace }}
      {{- end }}
      {{- $_ := set $rule "labels" (merge (dict) $labels $rule.labels) }}

      {{- $asksForQuota := eq (get $rule.labels "reason") "series" }}
      {{- if not (or (has $rule.alert $disabled) (and $quota $asksForQuota)) }}
        {{- $rules = append $rules $rule }}
      {{- end }}
    {{- end }}

    {{- if $rules }}
      {{- $groups = append $groups (set $group "rules" $rules) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- toYaml $groups }}
{{- end }}

{{/* The sources of alerts as a YAML list. By default, they are the ones that the chart installs. */}}
{{- define "etcdops.sources" -}}
{{- $sources := .Values.alerts.sources | default list | compact }}
{{- if not $sources }}
  {{- if or .Values.fleet.enabled (and .Values.exporter.enabled (not .Values.exporter.metricsOnly)) }}
    {{- $sources = list "exporter" "etcd" }}
  {{- else if .Values.exporter.enabled }}
    {{- $sources = list "etcd" }}
  {{- else }}
    {{- fail "no exporter is enabled, so choose the metrics to alert on: --set 'alerts.sources={etcd}' if Prometheus scrapes etcd, or --set 'alerts.sources={apiserver}'" }}
  {{- end }}
{{- end }}

{{- if include "etcdops.hasRemediator" . }}
  {{- $sources = append $sources "remediation" }}
{{- end }}
{{- $sources | uniq | toYaml }}
{{- end }}

{{/*
The selector of each source as a YAML map. If the chart scrapes etcd, only its own job counts. Another job
for the same members, such as kube-prometheus-stack's kube-etcd, would report every fault a second time.
*/}}
{{- define "etcdops.alertSelectors" -}}
{{- $selectors := (.Files.Get "files/rules.yaml" | fromYaml).selectors }}
{{- if or .Values.exporter.enabled .Values.fleet.enabled }}
  {{- $_ := set $selectors "etcd" `job="etcd"` }}
{{- end }}

{{- range $name, $selector := .Values.alerts.selectors }}
  {{- if $selector }}
    {{- if not (regexMatch `^ *\w+ *(=|!=|=~|!~) *".*" *$` $selector) }}
      {{- fail (printf `alerts.selectors.%s is %s: expected label matchers without braces, such as job="etcd"` $name $selector) }}
    {{- end }}
    {{- $_ := set $selectors $name $selector }}
  {{- end }}
{{- end }}
{{- toYaml $selectors }}
{{- end }}

{{/* The labels that identify a cluster, separated by commas. */}}
{{- define "etcdops.clusterLabels" -}}
{{- $names := .Values.alerts.clusterLabels | default list }}
{{- range $names }}
  {{- include "etcdops.checkLabelName" (list "alerts.clusterLabels" (toString .)) }}
{{- end }}
{{- if not (has "cluster" $names) }}
  {{- fail "alerts.clusterLabels must include cluster, which the routes and the descriptions use" }}
{{- end }}
{{- join ", " $names }}
{{- end }}

{{/* All thresholds as a YAML map of strings. Numbers are written without an exponent. */}}
{{- define "etcdops.thresholds" -}}
{{- $defaults := .Files.Get "files/thresholds.yaml" | fromYaml }}
{{- $given := dict }}
{{- range $name, $value := .Values.alerts.thresholds }}
  {{- if not (hasKey $defaults $name) }}
    {{- fail (printf "alerts.thresholds: there is no threshold %s; the thresholds are %s" $name (keys $defaults | sortAlpha | join ", ")) }}
  {{- end }}
  {{- if not (kindIs "invalid" $value) }}
    {{- $_ := set $given $name $value }}
  {{- end }}
{{- end }}

{{- $all := dict }}
{{- range $name, $default := $defaults }}
  {{- $value := hasKey $given $name | ternary (get $given $name) $default | toString }}
  {{- if kindIs "string" $default }}
    {{- $isDuration := regexMatch "^([0-9]+w)?([0-9]+d)?([0-9]+h)?([0-9]+m)?([0-9]+s)?$" $value }}
    {{- if not (and $isDuration (regexMatch "[1-9]" $value)) }}
      {{- fail (printf "alerts.thresholds.%s is %q: expected a positive duration such as %s" $name $value $default) }}
    {{- end }}
    {{- $_ := set $all $name $value }}
  {{- else }}
    {{- if not (regexMatch "^[0-9]*[.]?[0-9]+([eE][-+]?[0-9]{1,2})?$" $value) }}
      {{- fail (printf "alerts.thresholds.%s is %q: expected a number without a sign or unit, such as %s" $name $value (toJson $default)) }}
    {{- end }}
    {{- /* A default below 1 is a ratio, except for the latency thresholds (*Slow), which are in seconds. */}}
    {{- $isShare := and (gt $default 0.0) (lt $default 1.0) (not (hasSuffix "Slow" $name)) }}
    {{- if and $isShare (gt (float64 $value) 1.0) }}
      {{- fail (printf "alerts.thresholds.%s is %q: expected a ratio between 0 and 1, such as %s" $name $value (toJson $default)) }}
    {{- end }}
    {{- $_ := set $all $name (float64 $value | toJson) }}
  {{- end }}
{{- end }}

{{- toYaml $all }}
{{- end }}

{{/* Fails if a label name is invalid. The arguments are the value's path and the name. */}}
{{- define "etcdops.checkLabelName" -}}
{{- if not (regexMatch "^[a-zA-Z][a-zA-Z0-9_]*$" (last .)) }}
  {{- fail (printf "%s: %q is not a valid label name; use letters, digits and underscores, and begin with a letter" (first .) (last .)) }}
{{- end }}
{{- end }}
