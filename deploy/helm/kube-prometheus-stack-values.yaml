# Values for kube-prometheus-stack when it is used with etcdops:
#   helm upgrade kube-prometheus-stack ... -f deploy/helm/kube-prometheus-stack-values.yaml

# Disable the built-in etcd rules to avoid duplicate alerts.
defaultRules:
  rules:
    etcd: false

# You can keep the built-in etcd scrape job, because the etcdops alerts and dashboards use it. If its
# targets are down, as they are with kubeadm's defaults, disable it. Doing so also removes the
# built-in etcd dashboard.
# kubeEtcd:
#   enabled: false

# These are the default inhibition rules, with `cluster`, `etcd_job` and `member` added. Without
# these labels, a critical alert would mute the matching warning for all other clusters and members.
alertmanager:
  config:
    inhibit_rules:
      - source_matchers: ['severity = critical']
        target_matchers: ['severity =~ warning|info']
        equal: [namespace, alertname, cluster, etcd_job, member]
      - source_matchers: ['severity = warning']
        target_matchers: ['severity = info']
        equal: [namespace, alertname, cluster, etcd_job, member]
      - source_matchers: ['alertname = InfoInhibitor']
        target_matchers: ['severity = info']
        equal: [namespace]
      - target_matchers: ['alertname = InfoInhibitor']
