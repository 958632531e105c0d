{{/* The image of the cluster's own API server, which the control plane nodes already have. */}}
{{- define "etcdops.apiServerImage" -}}
{{- $image := printf "registry.k8s.io/kube-apiserver:%s" (regexFind `^v[0-9.]+` .Capabilities.KubeVersion.Version) -}}
{{- range (lookup "v1" "Pod" "kube-system" "").items -}}
  {{- $isAPIServer := eq (dig "metadata" "labels" "component" "" .) "kube-apiserver" -}}
  {{- $isOnNode := has $.Values.drill.node (list "" .spec.nodeName) -}}
  {{- if and $isAPIServer $isOnNode }}{{ $image = (first .spec.containers).image }}{{ end -}}
{{- end -}}
{{ $image }}
{{- end }}

{{- define "etcdops.drillFiles" }}
- {name: config, mountPath: /etc/etcdops/config, configMap: {name: {{ include "etcdops.name" . }}-drill}}
- {name: program, mountPath: /program, emptyDir: {}}
- {name: work, mountPath: /var/tmp, writable: true, emptyDir: {sizeLimit: {{ .Values.drill.workSize }}}}
- {name: drill-results, mountPath: /var/lib/etcd_restore_drill, writable: true, hostPath: {path: /var/lib/etcd_restore_drill, type: DirectoryOrCreate}}
{{- include "etcdops.backupFiles" (list . "drill") }}
{{- with .Values.drill.encryptionConfig }}
- {name: encryption, mountPath: {{ . }}, hostPath: {path: {{ . }}, type: File}}
{{- end }}
{{- include "etcdops.secretFiles" . }}
{{- end }}

{{- if and .Values.enabled .Values.drill.enabled }}
{{- $component := list . "drill" }}
{{- $files := include "etcdops.drillFiles" . }}
{{- $store := dict }}
{{- range include "etcdops.stores" . | fromYamlArray }}
  {{- if eq .name (include "etcdops.drillStore" $) }}{{ $store = . }}{{ end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etcdops.metadata" $component | nindent 2 }}
data:
  etcdops.yml: |
    clusters:
      - name: {{ .Values.cluster.name | quote }}
        endpoints: [https://127.0.0.1:2379] # required, although the drill never connects to the cluster
        backups:
          {{- toYaml (list $store) | nindent 10 }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "etcdops.metadata" $component | nindent 2 }}
spec:
  schedule: {{ .Values.drill.schedule | quote }}
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  jobTemplate:
    spec:
      backoffLimit: 0 # do not retry: the exporter reports a failed drill
      activeDeadlineSeconds: 2400
      ttlSecondsAfterFinished: 604800
      template:
        metadata:
          labels:
            {{- include "etcdops.labels" $component | nindent 12 }}
          {{- with .Values.annotations }}
          annotations:
            {{- toYaml . | nindent 12 }}
          {{- end }}
        spec:
          {{- include "etcdops.pod" . | nindent 10 }}
          {{- include "etcdops.controlPlane" . | nindent 10 }}
          {{- with .Values.drill.node }}
          affinity:
            nodeAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                nodeSelectorTerms:
                  - matchFields: [{key: metadata.name, operator: In, values: [{{ quote . }}]}]
          {{- end }}
          restartPolicy: Never
          terminationGracePeriodSeconds: 60
          {{- include "etcdops.asRoot" . | nindent 10 }}
          initContainers:
            - name: copy # copies the drill binary to a volume for the kube-apiserver container
              {{- include "etcdops.image" $component | nindent 14 }}
              args: [copy, /program/etcd_restore_drill]
              {{- include "etcdops.restricted" . | nindent 14 }}
              resources:
                requests: {cpu: 100m, memory: 256Mi}
                limits: {memory: 256Mi}
              volumeMounts:
                - {name: program, mountPath: /program}
          containers:
            - name: etcd-restore-drill
              image: {{ .Values.drill.apiServerImage | default (include "etcdops.apiServerImage" .) }}
              command: [/program/etcd_restore_drill]
              args:
                - --config.file=/etc/etcdops/config/etcdops.yml
                - --directory=/var/tmp
                - --kube-apiserver=/usr/local/bin/kube-apiserver
                {{- with .Values.drill.encryptionConfig }}
                - --encryption-provider-config={{ . }}
                {{- end }}
                {{- range .Values.drill.args }}
                - {{ . | quote }}
                {{- end }}
              {{- include "etcdops.restricted" . | nindent 14 }}
              resources:
                {{- toYaml .Values.drill.resources | nindent 16 }}
              volumeMounts:
                {{- include "etcdops.volumeMounts" $files | trim | nindent 16 }}
                {{- with .Values.volumeMounts }}
                {{- toYaml . | nindent 16 }}
                {{- end }}
          volumes:
            {{- include "etcdops.volumes" $files | trim | nindent 12 }}
            {{- with .Values.volumes }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
---
# The drill only uses the loopback interface, unless it reads from an object store.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "etcdops.metadata" $component | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "etcdops.selector" $component | nindent 6 }}
  policyTypes: [Ingress{{ if not $store.objstore }}, Egress{{ end }}]
{{- end }}
