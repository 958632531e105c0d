{{/*
The rule groups as a YAML list, with the `alerts` values applied. The argument is the root context.
`make generate` renders files/rules.yaml and files/thresholds.yaml from mixin/.
*/}}
{{- define "etcdops.ruleGroups" -}}
{{- $alerts := .Values.alerts | default dict }}
{{- $disabled := $alerts.disabled | default list }}
{{- $routingLabels := $alerts.routingLabels | default list }}
{{- range $name, $value := dict "disabled" $disabled "routingLabels" $routingLabels }}
  {{- if not (kindIs "slice" $value) }}
    {{- fail (printf "alerts.%s must be a list: use --set 'alerts.%s={%v}'" $name $name $value) }}
  {{- end }}
{{- end }}
{{- /* --set 'alerts.disabled={}' produces a list with one empty string. */}}
{{- $disabled = compact $disabled }}
{{- $routingLabels = compact $routingLabels }}

{{- $labels := dict "namespace" .Release.Namespace }}
{{- range $name, $value := $alerts.labels }}
  {{- include "etcdops.checkAlertLabel" (list "alerts.labels" $name) }}
  {{- if not (kindIs "invalid" $value) }}
    {{- $_ := set $labels $name (kindIs "string" $value | ternary $value (toJson $value)) }}
  {{- end }}
{{- end }}
{{- range $routingLabels }}
  {{- include "etcdops.checkAlertLabel" (list "alerts.routingLabels" (toString .)) }}
{{- end }}

{{- $text := .Files.Get "files/rules.yaml" }}
{{- range $name, $value := include "etcdops.thresholds" . | fromYaml }}
  {{- $text = replace (printf "${%s}" $name) $value $text }}
{{- end }}
{{- if $routingLabels }}
  {{- $text = replace "${routingLabels}" (join ", " $routingLabels) $text }}
{{- end }}
{{- $file := fromYaml $text }}

{{- $names := list }}
{{- $groups := list }}
{{- range $group := $file.groups }}
  {{- $rules := list }}
  {{- range $rule := $group.rules }}
    {{- if $rule.alert }}
      {{- $names = append $names $rule.alert }}
      {{- range $name, $value := $labels }}
        {{- $_ := set $rule.labels $name $value }}
      {{- end }}
      {{- if $routingLabels }}
        {{- $_ := set $rule "expr" (replace "${expr}" (trimSuffix "\n" $rule.expr) $file.routedExpr) }}
      {{- end }}
    {{- end }}
    {{- $unused := contains "${routingLabels}" $rule.expr }}
    {{- if not (or $unused (has $rule.alert $disabled)) }}
      {{- $rules = append $rules $rule }}
    {{- end }}
  {{- end }}
  {{- /* Without a remediator, the remediation alerts would fire forever. */}}
  {{- if and $rules (or $.Values.remediator.enabled (ne $group.name "etcdops-remediation")) }}
    {{- $groups = append $groups (set $group "rules" $rules) }}
  {{- end }}
{{- end }}

{{- range $disabled }}
  {{- if not (has . $names) }}
    {{- fail (printf "alerts.disabled: there is no alert %v; the alerts are %s" . ($names | uniq | sortAlpha | join ", ")) }}
  {{- end }}
{{- end }}

{{- toYaml $groups }}
{{- end }}

{{/* All thresholds as a YAML map of strings. Numbers are written without an exponent. */}}
{{- define "etcdops.thresholds" -}}
{{- $defaults := .Files.Get "files/thresholds.yaml" | fromYaml }}
{{- $given := dict }}
{{- range $name, $value := (.Values.alerts | default dict).thresholds }}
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

{{- /* floodKeysSteady defaults to five times floodKeys, as in mixin/config.libsonnet. */}}
{{- if not (hasKey $given "floodKeysSteady") }}
  {{- $_ := set $all "floodKeysSteady" (mulf 5 $all.floodKeys | toJson) }}
{{- end }}

{{- toYaml $all }}
{{- end }}

{{/* Fails if a label cannot be added to alerts. The arguments are the value's path and the label name. */}}
{{- define "etcdops.checkAlertLabel" -}}
{{- if not (regexMatch "^[a-zA-Z][a-zA-Z0-9_]*$" (last .)) }}
  {{- fail (printf "%s: %q is not a valid label name; use letters, digits and underscores, and begin with a letter" (first .) (last .)) }}
{{- end }}
{{- if has (last .) (list "alertname" "namespace" "reason" "severity") }}
  {{- fail (printf "%s: the %s label is set by the rules and used for routing; choose another name" (first .) (last .)) }}
{{- end }}
{{- end }}
