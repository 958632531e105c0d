{{/* Names. In a release of an umbrella chart they contain the name of this chart too. */}}
{{- define "etcdops.prefix" -}}
{{ contains "etcdops" .Release.Name | ternary .Release.Name (printf "%s-etcdops" .Release.Name) | trunc 40 | trimSuffix "-" }}
{{- end }}
{{- define "etcdops.exporter" -}}{{ include "etcdops.prefix" . }}-exporter{{- end }}
{{- define "etcdops.remediator" -}}{{ include "etcdops.prefix" . }}-remediator{{- end }}

{{/* Metadata of an object: the arguments are the context, its name and the program. More labels may follow. */}}
{{- define "etcdops.metadata" -}}
name: {{ index . 1 }}
namespace: {{ (index . 0).Release.Namespace }}
labels:
  {{- include "etcdops.labels" (list (index . 0) (index . 2)) | nindent 2 }}
{{- end }}

{{- define "etcdops.labels" -}}
{{- $ := index . 0 -}}
{{ include "etcdops.selector" . }}
app.kubernetes.io/part-of: etcdops
app.kubernetes.io/version: {{ $.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ $.Release.Service }}
helm.sh/chart: {{ $.Chart.Name }}-{{ $.Chart.Version }}
{{- end }}

{{- define "etcdops.selector" -}}
{{- $ := index . 0 -}}
app.kubernetes.io/name: {{ index . 1 }}
app.kubernetes.io/instance: {{ $.Release.Name }}
{{- end }}

{{- define "etcdops.image" -}}
{{- $ := index . 0 -}}{{- $image := index . 1 -}}
{{ $.Values.global.imageRegistry | default $image.registry }}/{{ $image.repository }}
{{- if $image.digest }}@{{ $image.digest }}{{ else }}:{{ $image.tag | default $.Chart.AppVersion }}{{ end }}
{{- end }}

{{/* What the pods of both programs have in common. */}}
{{- define "etcdops.pod" -}}
{{- with concat .Values.imagePullSecrets (.Values.global.imagePullSecrets | default list) -}}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{ end -}}
{{- with .Values.priorityClassName -}}
priorityClassName: {{ . }}
{{ end -}}
nodeSelector:
  {{- toYaml .Values.nodeSelector | nindent 2 }}
hostNetwork: true
dnsPolicy: ClusterFirstWithHostNet
automountServiceAccountToken: false
enableServiceLinks: false
{{- end }}

{{/* The volumes that `secrets` and `clusters` need, as a list with the path of each. */}}
{{- define "etcdops.paths" -}}
{{- range .Values.secrets }}
- {path: /etc/etcdops/secrets/{{ . }}, volume: {secret: {secretName: {{ . }}, defaultMode: 0440}}}
{{- end }}
{{- range .Values.clusters }}
{{- if not .endpoints }}
- {path: /etc/etcdops/kubeadm/etcd.yaml, volume: {hostPath: {path: /etc/kubernetes/manifests/etcd.yaml, type: File}}}
# The manifest names this directory. The exporter reports its free space.
- {path: /var/lib/etcd, volume: {hostPath: {path: /var/lib/etcd, type: DirectoryOrCreate}}}
{{- end }}
{{- range .backups }}
{{- with .path }}
{{- /* It may be a glob, or a file, which has a dot in its name. */}}
{{- $directory := regexReplaceAll "/([^/]*[*?[].*|[^/]*[.][^/]*)$" . "" }}
- {path: {{ $directory }}, volume: {hostPath: {path: {{ $directory }}, type: DirectoryOrCreate}}}
{{- end }}
- {path: {{ .scratch_directory | default "/var/tmp" }}, volume: {emptyDir: {}}}
{{- end }}
{{- end }}
{{- end }}

{{/*
The volumes above, except below a path in `volumeMounts`, and those in the values. The arguments
are the context and whether the program writes snapshots.
*/}}
{{- define "etcdops.volumes" -}}
{{- $values := (index . 0).Values -}}
{{- $volumes := $values.volumes -}}
{{- $mounts := $values.volumeMounts -}}
{{- range $i, $needed := include "etcdops.paths" (index . 0) | fromYamlArray | uniq -}}
{{- $mounted := false -}}
{{- range $values.volumeMounts -}}
{{- $mounted = or $mounted (hasPrefix (printf "%s/" .mountPath) (printf "%s/" $needed.path)) -}}
{{- end -}}
{{- if not $mounted -}}
{{- $name := printf "extra-%d" $i -}}
{{- $readOnly := or (hasKey .volume "secret") (and (hasKey .volume "hostPath") (not (index $ 1))) -}}
{{- $volumes = append $volumes (set .volume "name" $name) -}}
{{- $mounts = append $mounts (dict "name" $name "mountPath" .path "readOnly" $readOnly) -}}
{{- end -}}
{{- end -}}
{{ toYaml (dict "volumes" $volumes "volumeMounts" $mounts) }}
{{- end }}
