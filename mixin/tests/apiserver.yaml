# Clusters without access to etcd.
rule_files:
  - ../../alerts/etcdops-sources.yaml
  - ../../alerts/etcdops-history.yaml
  - ../../alerts/etcdops-space.yaml
evaluation_interval: 1m
group_eval_order: [etcdops-sources, etcdops-history, etcdops-space]

tests:
  - name: quota and floods, from the API server
    interval: 5m
    input_series:
      - {series: 'apiserver_storage_size_bytes{job="apiserver",cluster="prod",instance="a",storage_cluster_id="etcd-0"}', values: '8053063680x400'}
      - {series: 'apiserver_storage_objects{job="apiserver",cluster="prod",instance="a",resource="policyreports.wgpolicyk8s.io"}', values: '2000x60 2000+4000x30'}
      - {series: 'apiserver_resource_objects{job="apiserver",cluster="prod",instance="a",group="wgpolicyk8s.io",resource="policyreports"}', values: '2000x60 2000+4000x30'}
      - {series: 'apiserver_storage_objects{job="apiserver",cluster="prod",instance="a",resource="pods"}', values: '5000x400'}
      - {series: 'apiserver_resource_objects{job="apiserver",cluster="new",instance="a",group="",resource="events"}', values: '120000x400'}
      - {series: 'apiserver_storage_size_bytes{job="apiserver",cluster="new",instance="a",storage_cluster_id="etcd-0"}', values: '1073741824x400'}
    alert_rule_test:
      - eval_time: 370m
        alertname: EtcdQuotaLow
        exp_alerts:
          - exp_labels: {severity: 'critical', cluster: 'prod', source: 'apiserver'}
            exp_annotations:
              summary: The etcd database is close to its quota.
              description: 'The database of cluster prod uses 93.75% of its assumed quota: more than 90%, or full within 4 hours at this rate.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md
          - exp_labels: {severity: 'warning', cluster: 'prod', source: 'apiserver'}
            exp_annotations:
              summary: The etcd database is close to its quota.
              description: 'The database of cluster prod uses 93.75% of its assumed quota: more than 75%, or full within 24 hours at this rate.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md
      - eval_time: 300m
        alertname: EtcdKeysFlood
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'new', group: 'events', source: 'apiserver'}
            exp_annotations:
              summary: A group of keys floods etcd.
              description: 'Cluster new holds 120k keys of the group events: far more than expected.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md
      - eval_time: 370m
        alertname: EtcdKeysFlood
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', group: 'policyreports.wgpolicyk8s.io', source: 'apiserver'}
            exp_annotations:
              summary: A group of keys floods etcd.
              description: 'Cluster prod holds 54k keys of the group policyreports.wgpolicyk8s.io: far more than expected.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md
          - exp_labels: {severity: 'warning', cluster: 'new', group: 'events', source: 'apiserver'}
            exp_annotations:
              summary: A group of keys floods etcd.
              description: 'Cluster new holds 120k keys of the group events: far more than expected.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md
