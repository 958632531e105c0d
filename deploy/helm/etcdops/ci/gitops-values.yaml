# Argo CD or `helm template`, which cannot query the cluster, with a private registry
global:
  imageRegistry: registry.example.org
  imagePullSecrets: [{name: registry}]
nodeAddresses: [10.0.0.1, 10.0.0.2, 10.0.0.3]
exporter:
  existingSecret: etcdops-exporter
remediator:
  enabled: true
  existingSecret: etcdops-remediator
operator:
  enabled: true
  labels: {release: kube-prometheus-stack}
