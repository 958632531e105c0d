# Clusters that are visible only through the API server.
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
              summary: The etcd database is filling up.
              description: 'The database of cluster prod is using 93.75% of its assumed quota. Usage is above 90% or is expected to reach the quota within 4 hours.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md
          - exp_labels: {severity: 'warning', cluster: 'prod', source: 'apiserver'}
            exp_annotations:
              summary: The etcd database is filling up.
              description: 'The database of cluster prod is using 93.75% of its assumed quota. Usage is above 75% or is expected to reach the quota within 24 hours.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md
      - eval_time: 300m
        alertname: EtcdKeysFlood
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'new', group: 'events', source: 'apiserver'}
            exp_annotations:
              summary: The etcd key count is unusually high.
              description: 'Cluster new has 120k keys in the events group, far more than expected.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md
      - eval_time: 370m
        alertname: EtcdKeysFlood
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', group: 'policyreports.wgpolicyk8s.io', source: 'apiserver'}
            exp_annotations:
              summary: The etcd key count is unusually high.
              description: 'Cluster prod has 54k keys in the policyreports.wgpolicyk8s.io group, far more than expected.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md
          - exp_labels: {severity: 'warning', cluster: 'new', group: 'events', source: 'apiserver'}
            exp_annotations:
              summary: The etcd key count is unusually high.
              description: 'Cluster new has 120k keys in the events group, far more than expected.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md
