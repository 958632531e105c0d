# Quota, history, keys, disk.
rule_files:
  - ../../alerts/etcdops-sources.yaml
  - ../../alerts/etcdops-hosts.yaml
  - ../../alerts/etcdops-history.yaml
  - ../../alerts/etcdops-space.yaml
evaluation_interval: 1m
group_eval_order: [etcdops-sources, etcdops-hosts, etcdops-history, etcdops-space]

tests:
  - name: a full database pages only once
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '91x59 100x60'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '85x59 100x60'}
      - {series: 'etcdops_endpoint_db_quota_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '100x2000'}
      - {series: 'etcdops_alarm_active{job="etcd_cluster",cluster="prod",instance="x",member="a",member_id="1",alarm="NOSPACE"}', values: '0x59 1x60'}
    alert_rule_test:
      - eval_time: 50m
        alertname: EtcdQuotaLow
        exp_alerts:
          - exp_labels: {severity: 'critical', cluster: 'prod', member: 'https://10.0.0.1:2379'}
            exp_annotations:
              summary: The etcd database is filling up.
              description: 'The database of member https://10.0.0.1:2379 of cluster prod is using 91% of its quota. Usage is above 90% or is expected to reach the quota within 4 hours.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md
          - exp_labels: {severity: 'warning', cluster: 'prod', member: 'https://10.0.0.1:2379'}
            exp_annotations:
              summary: The etcd database is filling up.
              description: 'The database of member https://10.0.0.1:2379 of cluster prod is using 91% of its quota. Usage is above 75% or is expected to reach the quota within 24 hours.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md
      - {eval_time: 59m, alertname: EtcdAlarmNoSpace}
      - eval_time: 70m
        alertname: EtcdAlarmNoSpace
        exp_alerts:
          - exp_labels: {severity: 'critical', cluster: 'prod', member: 'a'}
            exp_annotations:
              summary: 'The etcd database is full and writes are being rejected.'
              description: Member a of cluster prod has reached its quota. Compact the history, delete keys if necessary, defragment the members, and then disarm the NOSPACE alarm.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdAlarmNoSpace.md
      - eval_time: 70m
        alertname: EtcdQuotaLow
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', member: 'https://10.0.0.1:2379'}
            exp_annotations:
              summary: The etcd database is filling up.
              description: 'The database of member https://10.0.0.1:2379 of cluster prod is using 100% of its quota. Usage is above 75% or is expected to reach the quota within 24 hours.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md

  - name: 'half full and growing: full within a day in prod, within 4 hours in dev'
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '40+0.05x300'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '40+0.05x300'}
      - {series: 'etcdops_endpoint_db_quota_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '100x2000'}
      - {series: 'etcdops_endpoint_db_size_bytes{job="etcd_cluster",cluster="dev",instance="x",url="https://10.0.0.1:2379"}', values: '40+0.2x300'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{job="etcd_cluster",cluster="dev",instance="x",url="https://10.0.0.1:2379"}', values: '40+0.2x300'}
      - {series: 'etcdops_endpoint_db_quota_bytes{job="etcd_cluster",cluster="dev",instance="x",url="https://10.0.0.1:2379"}', values: '100x2000'}
    alert_rule_test:
      - eval_time: 150m
        alertname: EtcdQuotaLow
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', member: 'https://10.0.0.1:2379'}
            exp_annotations:
              summary: The etcd database is filling up.
              description: 'The database of member https://10.0.0.1:2379 of cluster prod is using 47.5% of its quota. Usage is above 75% or is expected to reach the quota within 24 hours.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md
          - exp_labels: {severity: 'critical', cluster: 'dev', member: 'https://10.0.0.1:2379'}
            exp_annotations:
              summary: The etcd database is filling up.
              description: 'The database of member https://10.0.0.1:2379 of cluster dev is using 70% of its quota. Usage is above 90% or is expected to reach the quota within 4 hours.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md
          - exp_labels: {severity: 'warning', cluster: 'dev', member: 'https://10.0.0.1:2379'}
            exp_annotations:
              summary: The etcd database is filling up.
              description: 'The database of member https://10.0.0.1:2379 of cluster dev is using 70% of its quota. Usage is above 75% or is expected to reach the quota within 24 hours.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md

  - name: keys were written and deleted again
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '10x99 10+0.8x49 50x200'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '10x99 10+0.8x49 10x200'}
      - {series: 'etcdops_endpoint_db_quota_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '100x2000'}
    alert_rule_test:
      - {eval_time: 170m, alertname: EtcdQuotaLow}
      - {eval_time: 200m, alertname: EtcdQuotaLow}

  - name: an hourly compaction cycle does not count as growth
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '60x600'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '40+0.25x59 40+0.25x59 40+0.25x59 40+0.25x59 40+0.25x59 40+0.25x59 40+0.25x59 40+0.25x59'}
      - {series: 'etcdops_endpoint_db_quota_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '100x2000'}
    alert_rule_test:
      - {eval_time: 150m, alertname: EtcdQuotaLow}
      - {eval_time: 175m, alertname: EtcdQuotaLow}
      - {eval_time: 239m, alertname: EtcdQuotaLow}
      - {eval_time: 300m, alertname: EtcdQuotaLow}

  - name: prod is never compacted; dev is idle; hourly compaction in test
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_revision{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '1000+20x300'}
      - {series: 'etcdops_cluster_compact_revision{job="etcd_cluster",cluster="prod",instance="x"}', values: '5x300'}
      - {series: 'etcdops_endpoint_revision{job="etcd_cluster",cluster="dev",instance="x",url="https://10.0.0.1:2379"}', values: '1000+1x300'}
      - {series: 'etcdops_cluster_compact_revision{job="etcd_cluster",cluster="dev",instance="x"}', values: '5x300'}
      - {series: 'etcdops_endpoint_revision{job="etcd_cluster",cluster="test",instance="x",url="https://10.0.0.1:2379"}', values: '1000+100x300'}
      - {series: 'etcdops_cluster_compact_revision{job="etcd_cluster",cluster="test",instance="x"}', values: '0x59 1000x59 7000x59 13000x59 19000x60'}
    alert_rule_test:
      - {eval_time: 80m, alertname: EtcdCompactionStalled}
      - eval_time: 130m
        alertname: EtcdCompactionStalled
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod'}
            exp_annotations:
              summary: The etcd history is not being compacted.
              description: Cluster prod added 1.8k revisions in the last 90m without a compaction. The database will keep growing until it is full.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCompactionStalled.md

  - name: a custom resource floods prod; dev always has many events; test is huge
    interval: 5m
    input_series:
      - {series: 'etcdops_keyspace_group_keys{job="etcd_cluster",cluster="prod",instance="x",prefix="/registry/",group="wgpolicyk8s.io"}', values: '2000x60 2000+4000x30'}
      - {series: 'etcdops_keyspace_group_keys{job="etcd_cluster",cluster="prod",instance="x",prefix="/registry/",group="pods"}', values: '9000x400'}
      - {series: 'etcdops_keyspace_group_keys{job="etcd_cluster",cluster="dev",instance="x",prefix="/registry/",group="events"}', values: '30000x400'}
      - {series: 'etcdops_keyspace_group_keys{job="etcd_cluster",cluster="dev",instance="x",prefix="/registry/events/",group="default"}', values: '150000x400'}
      - {series: 'etcdops_keyspace_group_keys{job="etcd_cluster",cluster="test",instance="x",prefix="/registry/",group="events"}', values: '150000x400'}
    alert_rule_test:
      - eval_time: 300m
        alertname: EtcdKeysFlood
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'test', group: 'events', source: 'exporter'}
            exp_annotations:
              summary: The etcd key count is unusually high.
              description: 'Cluster test has 150k keys in the events group, far more than expected.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md
      - eval_time: 370m
        alertname: EtcdKeysFlood
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', group: 'wgpolicyk8s.io', source: 'exporter'}
            exp_annotations:
              summary: The etcd key count is unusually high.
              description: 'Cluster prod has 54k keys in the wgpolicyk8s.io group, far more than expected.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md
          - exp_labels: {severity: 'warning', cluster: 'test', group: 'events', source: 'exporter'}
            exp_annotations:
              summary: The etcd key count is unusually high.
              description: 'Cluster test has 150k keys in the events group, far more than expected.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md

  - name: no room for a defragmentation
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_disk_free_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '2e9x60'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '1e9x60'}
      - {series: 'etcdops_endpoint_disk_free_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.2:2379"}', values: '3e9x60'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.2:2379"}', values: '1e9x60'}
    alert_rule_test:
      - eval_time: 20m
        alertname: EtcdDiskLow
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', member: 'https://10.0.0.1:2379', disk: 'data'}
            exp_annotations:
              summary: An etcd member is running out of disk space.
              description: Disk "data" on member https://10.0.0.1:2379 of cluster prod has only 1.863GiB free.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDiskLow.md
