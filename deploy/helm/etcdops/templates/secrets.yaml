{{/*
Generates ca.crt, tls.crt and tls.key for a Service. The certificate is also valid for the other
Services in the namespace, because each fleet shard has its own Service. The CA key is discarded.
The arguments are the root context and the component.
*/}}
{{- define "etcdops.newCertificate" -}}
{{- $host := include "etcdops.host" . -}}
{{- $names := list $host (printf "*.%s.svc" (index . 0).Release.Namespace) "localhost" -}}
{{- $ca := genCA (printf "etcdops %s CA" (index . 1)) 3650 -}}
{{- $certificate := genSignedCert (printf "etcdops %s" (index . 1)) nil $names 3650 $ca -}}
ca.crt: {{ b64enc $ca.Cert }}
tls.crt: {{ b64enc $certificate.Cert }}
tls.key: {{ b64enc $certificate.Key }}
{{- end }}

{{- $needed := dict "exporter" (or .Values.exporter.enabled .Values.fleet.enabled) "remediator" (include "etcdops.hasRemediator" .) }}
{{- range $component, $isNeeded := $needed }}
{{- if and $.Values.enabled $isNeeded (not (get $.Values $component).existingSecret) }}
{{- $current := lookup "v1" "Secret" $.Release.Namespace (include "etcdops.secret" (list $ $component)) }}
---
# Upgrades preserve this Secret. To rotate the credentials, delete the Secret and upgrade the release.
apiVersion: v1
kind: Secret
metadata:
  {{- include "etcdops.metadata" (list $ $component) | nindent 2 }}
data:
  {{- if $current.data }}
  {{- toYaml $current.data | nindent 2 }}
  {{- else if eq $component "exporter" }}
  {{- $password := randAlphaNum 40 }}
  {{- $web := dict "tls_server_config" (dict "cert_file" "tls.crt" "key_file" "tls.key") "basic_auth_users" (dict "prometheus" (bcrypt $password)) }}
  {{- include "etcdops.newCertificate" (list $ $component) | nindent 2 }}
  username: {{ b64enc "prometheus" }}
  password: {{ b64enc $password }}
  web.yml: {{ toYaml $web | b64enc }}
  {{- else }}
  {{- include "etcdops.newCertificate" (list $ $component) | nindent 2 }}
  bearer: {{ randAlphaNum 40 | b64enc }}
  {{- end }}
{{- end }}
{{- end }}
