{{/* Pod spec fields that all pods share. */}}
{{- define "etcdops.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with concat .Values.imagePullSecrets (.Values.global.imagePullSecrets | default list) }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* Scheduling fields for pods that run on the control plane nodes. */}}
{{- define "etcdops.controlPlane" -}}
nodeSelector:
  {{- toYaml .Values.nodeSelector | nindent 2 }}
tolerations:
  {{- toYaml .Values.tolerations | nindent 2 }}
{{- end }}

{{/* The security context for pods that read files on the node. */}}
{{- define "etcdops.asRoot" -}}
# Only root can read kubeadm's files and private backups. All capabilities are dropped, so the
# container cannot read private files that belong to other users.
securityContext:
  runAsUser: 0
  runAsGroup: 0
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* The security context for all other pods. */}}
{{- define "etcdops.asUser" -}}
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532 # to read the Secrets
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* The security context for all containers. */}}
{{- define "etcdops.restricted" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/*
Each pod describes its files in a single YAML list. An entry consists of the volume fields,
`mountPath`, and optionally `writable: true`. The next two templates take that list.
*/}}
{{- define "etcdops.volumes" -}}
{{- range fromYamlArray . }}
- {{ omit . "mountPath" "writable" | toYaml | indent 2 | trim }}
{{- end }}
{{- end }}

{{- define "etcdops.volumeMounts" -}}
{{- range fromYamlArray . }}
- {name: {{ .name }}, mountPath: {{ .mountPath }}, readOnly: {{ not .writable }}}
{{- end }}
{{- end }}

{{/*
A DaemonSet's configuration is stored in pod annotations. A ConfigMap would also be updated in the
running pods, so a mistake would break all of them instead of only the first ones to be replaced.
The argument is a list of file names.
*/}}
{{- define "etcdops.configFiles" }}
- name: config
  mountPath: /etc/etcdops/config
  downwardAPI:
    items:
      {{- range . }}
      - {path: {{ . }}, fieldRef: {fieldPath: "metadata.annotations['etcdops/{{ . }}']"}}
      {{- end }}
{{- end }}

{{/* The files that `kubeadm_manifest` needs. The arguments are the root context and the component's values. */}}
{{- define "etcdops.kubeadmFiles" -}}
{{- $kubeadm := (index . 0).Values.kubeadm -}}
{{- $program := index . 1 -}}
{{- $pki := $kubeadm.certificatesDir -}}
{{- $files := dict "manifest" "/etc/kubernetes/manifests/etcd.yaml" "etcd-ca" (print $pki "/etcd/ca.crt") "apiserver-cert" (print $pki "/apiserver-etcd-client.crt") -}}
{{- if $program.certificateSecret }}
- {name: etcd-client, mountPath: /etc/etcdops/etcd-client, secret: {secretName: {{ $program.certificateSecret }}, defaultMode: 0440}}
{{- else }}
  {{- $_ := set $files "etcd-cert" (print $pki "/etcd/healthcheck-client.crt") }}
  {{- $_ := set $files "etcd-key" (print $pki "/etcd/healthcheck-client.key") }}
{{- end }}
{{- range $name, $path := $files }}
- {name: {{ $name }}, mountPath: {{ $path }}, hostPath: {path: {{ $path }}, type: File}}
{{- end }}
- {name: etcd-data, mountPath: {{ $kubeadm.dataDir }}, hostPath: {path: {{ $kubeadm.dataDir }}, type: Directory}}
{{- end }}

{{/* The store that `backups` describes. The arguments are the root context and the component. */}}
{{- define "etcdops.backupFiles" -}}
{{- $backups := (index . 0).Values.backups -}}
{{- $isWriter := eq (index . 1) "remediator" -}}
{{- with $backups.directory }}
- {name: backups, mountPath: {{ . }}, writable: {{ $isWriter }}, hostPath: {path: {{ . }}, type: DirectoryOrCreate}}
{{- end }}
{{- /* Both keys may be in one Secret, so each volume selects its own. */}}
{{- with $backups.objstoreSecret }}
- name: objstore
  mountPath: /etc/etcdops/objstore
  secret: {secretName: {{ quote . }}, defaultMode: 0440, items: [{key: objstore.yml, path: objstore.yml}]}
{{- end }}
{{- if and $backups.ageIdentitySecret (not $isWriter) }}
- name: age
  mountPath: /etc/etcdops/age
  secret: {secretName: {{ quote $backups.ageIdentitySecret }}, defaultMode: 0440, items: [{key: age.key, path: age.key}]}
{{- end }}
{{- end }}

{{/* The Secrets that are listed in the `secrets` value. */}}
{{- define "etcdops.secretFiles" -}}
{{- range $i, $name := .Values.secrets }}
- {name: secret-{{ $i }}, mountPath: /etc/etcdops/secrets/{{ $name }}, secret: {secretName: {{ $name }}, defaultMode: 0440}}
{{- end }}
{{- end }}

{{/* The fleet's cluster files and credentials. The kubelet updates both in running pods. */}}
{{- define "etcdops.fleetFiles" }}
- name: clusters
  mountPath: /etc/etcdops/clusters
  projected:
    sources:
      - configMap: {name: {{ include "etcdops.name" . }}-clusters}
      {{- range .Values.fleet.configMaps }}
      - configMap: {name: {{ . }}}
      {{- end }}
- {name: credentials, mountPath: /etc/etcdops/credentials, secret: {secretName: {{ .Values.fleet.credentialsSecret }}, optional: true, defaultMode: 0440}}
{{- end }}

{{/* The exporter's server certificate and password hash. */}}
{{- define "etcdops.exporterWebFiles" }}
- name: web
  mountPath: /etc/etcdops/web
  secret:
    secretName: {{ include "etcdops.secret" (list . "exporter") }}
    defaultMode: 0440
    items: [{key: web.yml, path: web.yml}, {key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]
{{- end }}

{{/* The part of the exporter container that the DaemonSet and the fleet share. It continues the args list. */}}
{{- define "etcdops.exporterContainer" }}
  - --web.config.file=/etc/etcdops/web/web.yml
  - --web.listen-address=:{{ .Values.exporter.port }}
  {{- range .Values.exporter.args }}
  - {{ . | quote }}
  {{- end }}
ports:
  - {name: https, containerPort: {{ .Values.exporter.port }}}
# HTTP probes would get a 401 because the kubelet has no password. The alerts detect other failures.
livenessProbe:
  tcpSocket: {port: https}
  periodSeconds: 20
readinessProbe:
  tcpSocket: {port: https}
{{ include "etcdops.restricted" . }}
{{- end }}

{{/* A headless Service for a DaemonSet's pods. The arguments are the root context and the component. */}}
{{- define "etcdops.service" -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "etcdops.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "etcdops.selector" . | nindent 4 }}
  ports:
    - {name: https, port: {{ (get (index . 0).Values (index . 1)).port }}, targetPort: https}
{{- end }}
