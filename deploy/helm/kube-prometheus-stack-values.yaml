# Values for kube-prometheus-stack when it is used with etcdops:
#   helm upgrade kube-prometheus-stack ... -f deploy/helm/kube-prometheus-stack-values.yaml

# Disable the built-in etcd rules to avoid duplicate alerts.
defaultRules:
  rules:
    etcd: false

alertmanager:
  config:
    inhibit_rules:
      # The stack's default rules. The first one leaves the etcdops alerts alone here, because a critical
      # alert would mute the warning with the same name for all other clusters and members.
      - source_matchers: ['severity = critical']
        target_matchers: ['severity =~ warning|info', 'alertname !~ Etcd.+']
        equal: [namespace, alertname]
      - source_matchers: ['severity = warning']
        target_matchers: ['severity = info']
        equal: [namespace, alertname]
      - source_matchers: ['alertname = InfoInhibitor']
        target_matchers: ['severity = info']
        equal: [namespace]
      - target_matchers: ['alertname = InfoInhibitor']
      # A critical alert mutes the warning with the same name about the same object.
      - source_matchers: [severity="critical"]
        target_matchers: [severity="warning", alertname=~"EtcdCertificateExpiring|EtcdQuotaLow|EtcdRequestsFailing"]
        equal: [alertname, cluster, namespace, job, source, member, instance, url, role, subject]
      # If several sources report the same fault, the exporter's alert mutes the others.
      - source_matchers: [source="exporter"]
        target_matchers: [source=~"etcd|apiserver", reason=""]
        equal: [alertname, cluster, severity]
