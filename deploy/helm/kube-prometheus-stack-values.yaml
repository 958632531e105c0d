# For kube-prometheus-stack together with etcdops.
#   helm upgrade kube-prometheus-stack ... -f deploy/helm/kube-prometheus-stack-values.yaml

# Its own etcd rules are off, so that nobody is paged twice.
defaultRules:
  rules:
    etcd: false

# Its scrape job for etcd can stay: our alerts and dashboards use it. If its targets are down, as
# with kubeadm's defaults, turn it off. That also removes its etcd dashboard.
# kubeEtcd:
#   enabled: false

# Its default inhibition rules with `cluster`, `etcd_job` and `member` added. Without them, a
# critical alert mutes the warning of the same name of every other cluster and member.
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
