# prometheus-operator, Prometheus and Alertmanager with the selectors and intervals of
# kube-prometheus-stack. All run on cp1, which no scenario powers off.
apiVersion: v1
kind: ServiceAccount
metadata: {name: prometheus-operator, namespace: monitoring}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: prometheus-operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: prometheus-operator}
subjects: [{kind: ServiceAccount, name: prometheus-operator, namespace: monitoring}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: prometheus-operator, namespace: monitoring}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: prometheus-operator}}
  template:
    metadata: {labels: {app.kubernetes.io/name: prometheus-operator}}
    spec:
      serviceAccountName: prometheus-operator
      nodeSelector: {kubernetes.io/hostname: cp1}
      tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
      containers:
        - name: operator
          image: node.invalid/operator:1
          args:
            - --prometheus-config-reloader=node.invalid/prometheus-config-reloader:1
            - --config-reloader-cpu-request=0
            - --config-reloader-cpu-limit=0
            - --config-reloader-memory-request=0
            - --config-reloader-memory-limit=0
---
apiVersion: monitoring.coreos.com/v1
kind: Prometheus
metadata: {name: main, namespace: monitoring}
spec:
  image: node.invalid/prometheus:1
  serviceAccountName: prometheus
  nodeSelector: {kubernetes.io/hostname: cp1}
  tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
  securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 2000, fsGroup: 2000}
  scrapeInterval: 30s
  evaluationInterval: 30s
  alerting: {alertmanagers: [{namespace: monitoring, name: alertmanager, port: web}]}
  ruleSelector: {matchLabels: {release: kube-prometheus-stack}}
  ruleNamespaceSelector: {}
  podMonitorSelector: {matchLabels: {release: kube-prometheus-stack}}
  podMonitorNamespaceSelector: {}
  serviceMonitorSelector: {matchLabels: {release: kube-prometheus-stack}}
  serviceMonitorNamespaceSelector: {}
  scrapeConfigSelector: {matchLabels: {release: kube-prometheus-stack}}
  scrapeConfigNamespaceSelector: {}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: apiserver, namespace: monitoring, labels: {release: kube-prometheus-stack}}
spec:
  jobLabel: component
  namespaceSelector: {matchNames: [default]}
  selector: {matchLabels: {component: apiserver, provider: kubernetes}}
  endpoints:
    - port: https
      scheme: https
      bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
      tlsConfig: {caFile: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt, serverName: kubernetes}
---
apiVersion: monitoring.coreos.com/v1
kind: Alertmanager
metadata: {name: main, namespace: monitoring}
spec:
  image: node.invalid/alertmanager:1
  version: v0.31.1 # tools/programs.txt pins this version or a later one
  nodeSelector: {kubernetes.io/hostname: cp1}
  tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
  securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 2000, fsGroup: 2000}
  alertmanagerConfigSelector: {}
  alertmanagerConfigNamespaceSelector: {}
