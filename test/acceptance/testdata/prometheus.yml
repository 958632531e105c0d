# The configuration of a Prometheus without the operator, before etcdops is installed.
global: {scrape_interval: 30s, evaluation_interval: 30s}
alerting:
  alertmanagers: [{static_configs: [{targets: ["alertmanager.monitoring.svc:9093"]}]}]
scrape_configs:
  - job_name: apiserver
    scheme: https
    authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
    tls_config: {ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt}
    static_configs: [{targets: ["10.0.0.1:6443", "10.0.0.2:6443", "10.0.0.3:6443"]}]
