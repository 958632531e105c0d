# The remediator.
rule_files:
  - ../../alerts/etcdops-sources.yaml
  - ../../alerts/etcdops-space.yaml
  - ../../alerts/etcdops-remediation.yaml
evaluation_interval: 1m
group_eval_order: [etcdops-sources, etcdops-space, etcdops-remediation]

tests:
  - name: alerts arrive, until they do not
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '1x200'}
      - {series: 'etcdops_remediation_heartbeat_timestamp_seconds{job="etcd_remediator",instance="r"}', values: '0x5 600x9 1200x9 1800x9 2400x9 3000x9 3600x9 4200x9 4800x9 5400x9 5400x100'}
    alert_rule_test:
      - {eval_time: 90m, alertname: EtcdRemediatorUnreachable}
      - eval_time: 90m
        alertname: EtcdRemediationHeartbeat
        exp_alerts:
          - exp_labels: {severity: 'none', cluster: 'prod'}
            exp_annotations:
              summary: This alert always fires to verify that alerts reach the remediator.
              description: Heartbeat for cluster prod (1 endpoints). Route this alert only to the remediator.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationHeartbeat.md
      - eval_time: 140m
        alertname: EtcdRemediatorUnreachable
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod'}
            exp_annotations:
              summary: Alerts are not reaching the remediator.
              description: 'Alerts for cluster prod may not trigger a remediation. The remediator is down, is unreachable from Alertmanager, or is rejecting notifications.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediatorUnreachable.md

  - name: the remediator rejects some notifications
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '1x200'}
      - {series: 'etcdops_remediation_heartbeat_timestamp_seconds{job="etcd_remediator",instance="r"}', values: '0+60x200'}
      - {series: 'etcdops_remediation_webhook_requests_total{job="etcd_remediator",instance="r",code="200"}', values: '0+1x200'}
      - {series: 'etcdops_remediation_webhook_requests_total{job="etcd_remediator",instance="r",code="413"}', values: '0x60 1x140'}
      - {series: 'etcdops_remediation_webhook_alerts_total{job="etcd_remediator",instance="r",status="firing",matched="unknown_cluster"}', values: '0x120 1x80'}
    alert_rule_test:
      - {eval_time: 60m, alertname: EtcdRemediatorUnreachable}
      - eval_time: 80m
        alertname: EtcdRemediatorUnreachable
        exp_alerts: &rejected
          - exp_labels: {severity: 'warning', cluster: 'prod'}
            exp_annotations:
              summary: Alerts are not reaching the remediator.
              description: 'Alerts for cluster prod may not trigger a remediation. The remediator is down, is unreachable from Alertmanager, or is rejecting notifications.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediatorUnreachable.md
      - {eval_time: 115m, alertname: EtcdRemediatorUnreachable}
      - {eval_time: 140m, alertname: EtcdRemediatorUnreachable, exp_alerts: *rejected}

  - name: there is no remediator
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '1x200'}
    alert_rule_test:
      - eval_time: 30m
        alertname: EtcdRemediatorUnreachable
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod'}
            exp_annotations:
              summary: Alerts are not reaching the remediator.
              description: 'Alerts for cluster prod may not trigger a remediation. The remediator is down, is unreachable from Alertmanager, or is rejecting notifications.'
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

  - name: 'runs: one failed, one had no effect, one is stuck, one succeeded'
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_runs_total{job="etcd_remediator",instance="r",cluster="prod",policy="a",action="defrag",outcome="failed"}', values: '0x20 1x200'}
      - {series: 'etcdops_remediation_runs_total{job="etcd_remediator",instance="r",cluster="prod",policy="b",action="defrag",outcome="succeeded"}', values: '0x20 1x200'}
      - {series: 'etcdops_remediation_breaker_open{job="etcd_remediator",instance="r",cluster="prod",policy="c"}', values: '0x10 1x200'}
      - {series: 'etcdops_remediation_in_progress{job="etcd_remediator",instance="r",cluster="prod",action="compact"}', values: '0x10 1x200'}
      - {series: 'etcdops_remediation_in_progress{job="etcd_remediator",instance="r",cluster="prod",action="defrag"}', values: '0x10 1x20 0x200'}
    alert_rule_test:
      - eval_time: 30m
        alertname: EtcdRemediationFailed
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'failed', policy: 'a'}
            exp_annotations:
              summary: An automated etcd remediation has failed.
              description: A run of policy a on cluster prod failed in the last hour.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'no_effect', policy: 'c'}
            exp_annotations:
              summary: An automated etcd remediation is having no effect.
              description: The last two runs of policy c on cluster prod freed less than a tenth of the expected space. The policy is suspended until an operator resumes it.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md
      - eval_time: 100m
        alertname: EtcdRemediationFailed
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'no_effect', policy: 'c'}
            exp_annotations:
              summary: An automated etcd remediation is having no effect.
              description: The last two runs of policy c on cluster prod freed less than a tenth of the expected space. The policy is suspended until an operator resumes it.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'stuck', action: 'compact'}
            exp_annotations:
              summary: An automated etcd remediation is stuck.
              description: The compact action on cluster prod has been running for more than an hour.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md

  - name: refusals last for hours; a cooldown and a short refusal are normal
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_blocked{cluster="prod",policy="a",guard="budget"}', values: '1x179 0x60'}
      - {series: 'etcdops_remediation_blocked{cluster="prod",policy="a",guard="disk"}', values: '0x179 1x19 0x40'}
      - {series: 'etcdops_remediation_blocked{cluster="prod",policy="b",guard="cooldown"}', values: '1x240'}
      - {series: 'etcdops_remediation_blocked{cluster="prod",policy="c",guard="stable"}', values: '1x10 0x230'}
    alert_rule_test:
      - {eval_time: 10m, alertname: EtcdRemediationBlocked}
      - eval_time: 17m
        alertname: EtcdRemediationBlocked
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', policy: 'a', guard: 'budget'}
            exp_annotations:
              summary: An automated etcd remediation is blocked.
              description: The budget guard is blocking policy a on cluster prod.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md
      - eval_time: 179m
        alertname: EtcdRemediationBlocked
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', policy: 'a', guard: 'budget'}
            exp_annotations:
              summary: An automated etcd remediation is blocked.
              description: The budget guard is blocking policy a on cluster prod.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md
      - eval_time: 182m
        alertname: EtcdRemediationBlocked
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', policy: 'a', guard: 'disk'}
            exp_annotations:
              summary: An automated etcd remediation is blocked.
              description: The disk guard is blocking policy a on cluster prod.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md
      - {eval_time: 203m, alertname: EtcdRemediationBlocked}

  - name: a refusal under NOSPACE shows after a minute
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_blocked{cluster="prod",policy="full",guard="version"}', values: '0x9 1x10'}
      - {series: 'etcdops_remediation_blocked{cluster="dev",policy="full",guard="version"}', values: '0x9 1x10'}
      - {series: 'etcdops_alarm_active{cluster="prod",member="a",alarm="NOSPACE"}', values: '0x4 1x15'}
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdRemediationBlocked}
      - eval_time: 11m
        alertname: EtcdRemediationBlocked
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', policy: 'full', guard: 'version'}
            exp_annotations:
              summary: An automated etcd remediation is blocked.
              description: The version guard is blocking policy full on cluster prod.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md

  - name: two replicas recover prod three times; the pod of dev is replaced after two recoveries
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_recent_recoveries{cluster="prod",policy="full",instance="a"}', values: '1x9 2x49 1x9 0x20'}
      - {series: 'etcdops_remediation_recent_recoveries{cluster="prod",policy="full",instance="b"}', values: '0x19 1x59 0x10'}
      - {series: 'etcdops_remediation_recent_recoveries{cluster="dev",policy="full",instance="old"}', values: '2x18 stale'}
      - {series: 'etcdops_remediation_recent_recoveries{cluster="dev",policy="full",instance="new"}', values: '_x19 2x40'}
    alert_rule_test:
      - {eval_time: 19m, alertname: EtcdRemediationFailed}
      - eval_time: 20m
        alertname: EtcdRemediationFailed
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', reason: 'repeated'}
            exp_annotations:
              summary: The etcd database keeps filling up after automated recoveries.
              description: Cluster prod was recovered from NOSPACE 3 times in the last hour. The remediator will keep recovering it, but the cause of the growth needs to be fixed.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md
      - {eval_time: 70m, alertname: EtcdRemediationFailed}
