# The remediator.
rule_files:
  - ../../alerts/etcdops-sources.yaml
  - ../../alerts/etcdops-space.yaml
  - ../../alerts/etcdops-remediation.yaml
evaluation_interval: 1m
group_eval_order: [etcdops-sources, etcdops-space, etcdops-remediation]

tests:
  - name: one replica stops, and later the other
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_up{cluster="prod",url="https://10.0.0.1:2379"}', values: '1x100'}
      - {series: 'etcdops_remediation_paused{cluster="prod",instance="a"}', values: '0x10 stale'}
      - {series: 'etcdops_remediation_paused{cluster="prod",instance="b"}', values: '0x40 stale'}
    alert_rule_test:
      - {eval_time: 50m, alertname: EtcdRemediatorUnreachable}
      - eval_time: 57m
        alertname: EtcdRemediatorUnreachable
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod}
            exp_annotations:
              summary: The remediator is down or is rejecting notifications.
              description: Cluster prod may not be remediated. Prometheus has no metrics from any remediator, or a remediator is rejecting notifications.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediatorUnreachable.md

  - name: the remediator rejects a notification
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_up{cluster="prod",url="https://10.0.0.1:2379"}', values: '1x100'}
      - {series: 'etcdops_remediation_paused{cluster="prod",instance="a"}', values: '0x100'}
      - {series: 'etcdops_remediation_webhook_requests_total{code="200"}', values: '0+1x100'}
      - {series: 'etcdops_remediation_webhook_requests_total{code="413"}', values: '0x30 1x70'}
    alert_rule_test:
      - {eval_time: 30m, alertname: EtcdRemediatorUnreachable}
      - eval_time: 50m
        alertname: EtcdRemediatorUnreachable
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod}
            exp_annotations:
              summary: The remediator is down or is rejecting notifications.
              description: Cluster prod may not be remediated. Prometheus has no metrics from any remediator, or a remediator is rejecting notifications.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediatorUnreachable.md
      - {eval_time: 70m, alertname: EtcdRemediatorUnreachable}

  - name: there is no remediator
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_up{cluster="prod",url="https://10.0.0.1:2379"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 16m
        alertname: EtcdRemediatorUnreachable
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod}
            exp_annotations:
              summary: The remediator is down or is rejecting notifications.
              description: Cluster prod may not be remediated. Prometheus has no metrics from any remediator, or a remediator is rejecting notifications.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediatorUnreachable.md

  - name: a fragmented database; one with little to free; one with little quota in use
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '60x200'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '20x200'}
      - {series: 'etcdops_endpoint_db_quota_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '100x2000'}
      - {series: 'etcdops_endpoint_db_size_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.2:2379"}', values: '60x200'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.2:2379"}', values: '50x200'}
      - {series: 'etcdops_endpoint_db_quota_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.2:2379"}', values: '100x2000'}
      - {series: 'etcdops_endpoint_db_size_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.3:2379"}', values: '20x200'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.3:2379"}', values: '5x200'}
      - {series: 'etcdops_endpoint_db_quota_bytes{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.3:2379"}', values: '100x2000'}
    alert_rule_test:
      - {eval_time: 100m, alertname: EtcdFragmented}
      - eval_time: 130m
        alertname: EtcdFragmented
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', member: 'https://10.0.0.1:2379'}
            exp_annotations:
              summary: The etcd database is fragmented.
              description: Defragmenting member https://10.0.0.1:2379 of cluster prod would free 66.67% of its database file.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdFragmented.md

  - name: the first scrape already shows a recovery; dev was only defragmented
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_last_success_timestamp_seconds{cluster="prod",instance="a",action="recover_space"}', values: '_x10 590x60'}
      - {series: 'etcdops_remediation_last_success_timestamp_seconds{cluster="prod",instance="b",action="recover_space"}', values: '0x70'}
      - {series: 'etcdops_remediation_last_success_timestamp_seconds{cluster="prod",instance="c",action="recover_space"}', values: '0x19 1190x50'}
      - {series: 'etcdops_remediation_last_success_timestamp_seconds{cluster="dev",instance="a",action="recover_space"}', values: '0x70'}
      - {series: 'etcdops_remediation_last_success_timestamp_seconds{cluster="dev",instance="a",action="defrag"}', values: '0x9 590x60'}
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdRecoveredFromNoSpace}
      - eval_time: 10m
        alertname: EtcdRecoveredFromNoSpace
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod}
            exp_annotations:
              summary: The etcd database was full, and the remediator ended the outage.
              description: Cluster prod rejected writes until 10s ago. Find out what filled the database.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRecoveredFromNoSpace.md
      - eval_time: 25m
        alertname: EtcdRecoveredFromNoSpace
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod}
            exp_annotations:
              summary: The etcd database was full, and the remediator ended the outage.
              description: Cluster prod rejected writes until 5m 10s ago. Find out what filled the database.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRecoveredFromNoSpace.md
      - {eval_time: 50m, alertname: EtcdRecoveredFromNoSpace}

  - name: runs fail, one of them before the first scrape
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_runs_total{cluster="prod",instance="a",action="defrag",outcome="failed"}', values: '0x20 1x100'}
      - {series: 'etcdops_remediation_runs_total{cluster="prod",instance="a",action="recover_space",outcome="failed"}', values: '_x20 1x100'}
      - {series: 'etcdops_remediation_runs_total{cluster="prod",instance="a",action="compact",outcome="failed"}', values: '0x120'}
      - {series: 'etcdops_remediation_runs_total{cluster="prod",instance="a",action="compact",outcome="succeeded"}', values: '0x20 1x100'}
      - {series: 'etcdops_remediation_runs_total{cluster="prod",instance="a",action="compact",outcome="refused"}', values: '0+1x120'}
    alert_rule_test:
      - {eval_time: 19m, alertname: EtcdRemediationFailed}
      - eval_time: 21m
        alertname: EtcdRemediationFailed
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod, action: defrag, reason: failed}
            exp_annotations:
              summary: An automated etcd remediation has failed.
              description: The defrag action on cluster prod failed in the last hour.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md
          - exp_labels: {severity: warning, cluster: prod, action: recover_space, reason: failed}
            exp_annotations:
              summary: An automated etcd remediation has failed.
              description: The recover_space action on cluster prod failed in the last hour.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md
      - {eval_time: 82m, alertname: EtcdRemediationFailed}

  - name: a missed scrape does not bring back an old failure
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_runs_total{cluster="prod",instance="a",action="defrag",outcome="failed"}', values: '1x69 stale stale 1x70'}
    alert_rule_test:
      - {eval_time: 130m, alertname: EtcdRemediationFailed}
      - {eval_time: 131m, alertname: EtcdRemediationFailed}

  - name: one run is stuck, and one takes 20 minutes
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_in_progress{cluster="prod",action="compact"}', values: '0x10 1x60'}
      - {series: 'etcdops_remediation_in_progress{cluster="prod",action="defrag"}', values: '0x10 1x20 0x40'}
    alert_rule_test:
      - {eval_time: 50m, alertname: EtcdRemediationFailed}
      - eval_time: 60m
        alertname: EtcdRemediationFailed
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod, action: compact, reason: stuck}
            exp_annotations:
              summary: An automated etcd remediation is stuck.
              description: The compact action on cluster prod has been running for more than 45 minutes.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md

  - name: two replicas recover prod three times; the pod of dev is replaced after two recoveries
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_runs_total{cluster="prod",instance="a",action="recover_space",outcome="succeeded"}', values: '1x9 2x90'}
      - {series: 'etcdops_remediation_runs_total{cluster="prod",instance="b",action="recover_space",outcome="succeeded"}', values: '0x19 1x80'}
      - {series: 'etcdops_remediation_runs_total{cluster="dev",instance="old",action="recover_space",outcome="succeeded"}', values: '0 1 2x16 stale'}
      - {series: 'etcdops_remediation_runs_total{cluster="dev",instance="new",action="recover_space",outcome="succeeded"}', values: '_x19 0x80'}
    alert_rule_test:
      - {eval_time: 19m, alertname: EtcdRemediationFailed}
      - eval_time: 20m
        alertname: EtcdRemediationFailed
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod, reason: repeated}
            exp_annotations:
              summary: The etcd database keeps filling up after automated recoveries.
              description: Cluster prod was recovered from NOSPACE 3 times in the last hour. The remediator will keep recovering it, but the cause of the growth needs to be fixed.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md
      - {eval_time: 70m, alertname: EtcdRemediationFailed}

  - name: one check after another blocks maintenance; the other waits are normal
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_blocked{cluster="prod",action="defrag",check="health"}', values: '1x8 stale'}
      - {series: 'etcdops_remediation_blocked{cluster="prod",action="defrag",check="disk"}', values: '_x9 1x10 stale'}
      - {series: 'etcdops_remediation_blocked{cluster="prod",action="defrag",check="paused"}', values: '_x20 1x10 stale'}
      - {series: 'etcdops_remediation_blocked{cluster="prod",action="compact",check="stable"}', values: '1x10 stale'}
      - {series: 'etcdops_remediation_blocked{cluster="prod",action="prune_events",check="cooldown"}', values: '1x40'}
      - {series: 'etcdops_remediation_blocked{cluster="dev",action="defrag",check="window"}', values: '1x40'}
      - {series: 'etcdops_remediation_blocked{cluster="dev",action="compact",check="nospace"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 14m, alertname: EtcdRemediationBlocked}
      - eval_time: 15m
        alertname: EtcdRemediationBlocked
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod, action: defrag, reason: maintenance}
            exp_annotations:
              summary: An automated etcd remediation is blocked.
              description: 'The defrag action is due on cluster prod, but is blocked (check: disk).'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md
      - eval_time: 21m
        alertname: EtcdRemediationBlocked
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod, action: defrag, reason: maintenance}
            exp_annotations:
              summary: An automated etcd remediation is blocked.
              description: 'The defrag action is due on cluster prod, but is blocked (check: paused).'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md
      - {eval_time: 35m, alertname: EtcdRemediationBlocked}

  - name: a refused recovery shows after a minute, unless it is refused only once
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_blocked{cluster="prod",action="recover_space",check="version"}', values: '_x10 1x10'}
      - {series: 'etcdops_remediation_blocked{cluster="dev",action="recover_space",check="quorum"}', values: '_x10 1 stale'}
    alert_rule_test:
      - {eval_time: 10m, alertname: EtcdRemediationBlocked}
      - eval_time: 11m
        alertname: EtcdRemediationBlocked
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod, action: recover_space, reason: outage}
            exp_annotations:
              summary: An automated etcd remediation is blocked.
              description: 'The recover_space action is due on cluster prod, but is blocked (check: version).'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md

  - name: a cluster that cannot be reached or configured fires one alert
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_blocked{cluster="prod",action="defrag",check="unreachable"}', values: '1x20'}
      - {series: 'etcdops_remediation_blocked{cluster="prod",action="recover_space",check="unreachable"}', values: '1x20'}
      - {series: 'etcdops_remediation_blocked{cluster="dev",action="defrag",check="config"}', values: '1x20'}
      - {series: 'etcdops_remediation_blocked{cluster="dev",action="rescue",check="config"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 4m, alertname: EtcdRemediationBlocked}
      - eval_time: 20m
        alertname: EtcdRemediationBlocked
        exp_alerts:
          - exp_labels: {severity: warning, cluster: prod, check: unreachable, reason: cluster}
            exp_annotations:
              summary: An automated etcd remediation is blocked.
              description: The remediator cannot reach any endpoint of cluster prod.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md
          - exp_labels: {severity: warning, cluster: dev, check: config, reason: cluster}
            exp_annotations:
              summary: An automated etcd remediation is blocked.
              description: The remediator cannot use the configuration of cluster dev.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md
