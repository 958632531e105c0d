{{/* Fields of every pod. */}}
{{- define "etcdops.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with concat .Values.imagePullSecrets (.Values.global.imagePullSecrets | default list) }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* Fields of a pod on the control plane nodes. */}}
{{- define "etcdops.controlPlane" -}}
nodeSelector:
  {{- toYaml .Values.nodeSelector | nindent 2 }}
tolerations:
  {{- toYaml .Values.tolerations | nindent 2 }}
{{- end }}

{{/* For pods that read files of the node. */}}
{{- define "etcdops.asRoot" -}}
# Only root can read kubeadm's files and private backups. Without capabilities, it cannot read
# private files of other users.
securityContext:
  runAsUser: 0
  runAsGroup: 0
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "etcdops.asUser" -}}
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532 # to read the Secrets
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* A field of every container. */}}
{{- define "etcdops.restricted" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/*
Each pod has one list of its files, as YAML. An item has the fields of a volume, `mountPath`, and
`writable: true` unless it is read-only. These two templates take that list.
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
The configuration of a DaemonSet is an annotation of its pods. A ConfigMap would also change in the
pods that still run, so that a mistake would break all of them, not just the first new ones.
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

{{/* What `kubeadm_manifest` reads. The arguments are the root context and the program's values. */}}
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

{{/* The Secrets of the value `secrets`. */}}
{{- define "etcdops.secretFiles" -}}
{{- range $i, $name := .Values.secrets }}
- {name: secret-{{ $i }}, mountPath: /etc/etcdops/secrets/{{ $name }}, secret: {secretName: {{ $name }}, defaultMode: 0440}}
{{- end }}
{{- end }}

{{/* The cluster files of the fleet and their credentials. The kubelet updates both in running pods. */}}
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

{{/* The certificate and the password hash of the exporter. */}}
{{- define "etcdops.exporterWebFiles" }}
- name: web
  mountPath: /etc/etcdops/web
  secret:
    secretName: {{ include "etcdops.secret" (list . "exporter") }}
    defaultMode: 0440
    items: [{key: web.yml, path: web.yml}, {key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]
{{- end }}

{{/* The end of the exporter's container, from its last arguments on. */}}
{{- define "etcdops.exporterContainer" }}
  - --web.config.file=/etc/etcdops/web/web.yml
  - --web.listen-address=:{{ .Values.exporter.port }}
  {{- range .Values.exporter.args }}
  - {{ . | quote }}
  {{- end }}
ports:
  - {name: https, containerPort: {{ .Values.exporter.port }}}
# The kubelet has no password, and every path would answer 401. The alerts detect other failures.
livenessProbe:
  tcpSocket: {port: https}
  periodSeconds: 20
readinessProbe:
  tcpSocket: {port: https}
{{ include "etcdops.restricted" . }}
{{- end }}

{{/* A headless Service with the addresses of all pods of a DaemonSet. The arguments are the root context and the component. */}}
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
