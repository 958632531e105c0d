# Prometheus and Alertmanager without the operator. They read their files from /etc/monitoring on cp1.
apiVersion: v1
kind: Pod
metadata: {name: prometheus, namespace: monitoring, labels: {app.kubernetes.io/name: prometheus}}
spec:
  nodeName: cp1
  serviceAccountName: prometheus
  containers:
    - name: prometheus
      image: node.invalid/prometheus:1
      args: [--config.file=/etc/monitoring/prometheus.yml]
      volumeMounts: [{name: config, mountPath: /etc/monitoring}]
  volumes: [{name: config, hostPath: {path: /etc/monitoring}}]
---
apiVersion: v1
kind: Pod
metadata: {name: alertmanager, namespace: monitoring, labels: {app.kubernetes.io/name: alertmanager}}
spec:
  nodeName: cp1
  containers:
    - name: alertmanager
      image: node.invalid/alertmanager:1
      args: [--config.file=/etc/monitoring/alertmanager.yml, --cluster.listen-address=]
      volumeMounts: [{name: config, mountPath: /etc/monitoring}]
  volumes: [{name: config, hostPath: {path: /etc/monitoring}}]
