# Rules on the remediator's metrics. Each cluster is one case.
rule_files: [../../alerts/etcdops-remediation.yaml]
evaluation_interval: 1m

tests:
  - name: one replica stops, and later the other
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_up{cluster="prod"}', values: '1x40'}
      - {series: 'etcdops_remediation_paused{cluster="prod",instance="a"}', values: '0x2 stale'}
      - {series: 'etcdops_remediation_paused{cluster="prod",instance="b"}', values: '0x20 stale'}
    promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertname="EtcdRemediatorUnreachable",alertstate="firing"})
        eval_time: 35m
        exp_samples: []
      - expr: count by (cluster) (ALERTS{alertname="EtcdRemediatorUnreachable",alertstate="firing"})
        eval_time: 36m
        exp_samples: [{labels: '{cluster="prod"}', value: 1}]

  - name: the remediator rejects a notification
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_up{cluster="prod"}', values: '1x60'}
      - {series: 'etcdops_remediation_paused{cluster="prod"}', values: '0x60'}
      - {series: 'etcdops_remediation_webhook_requests_total{code="200"}', values: '0+1x60'}
      - {series: 'etcdops_remediation_webhook_requests_total{code="413"}', values: '0x20 1x39'}
    promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertname="EtcdRemediatorUnreachable",alertstate="firing"})
        eval_time: 20m
        exp_samples: []
      - expr: count by (cluster) (ALERTS{alertname="EtcdRemediatorUnreachable",alertstate="firing"})
        eval_time: 40m
        exp_samples: [{labels: '{cluster="prod"}', value: 1}]
      - expr: count by (cluster) (ALERTS{alertname="EtcdRemediatorUnreachable",alertstate="firing"})
        eval_time: 60m
        exp_samples: []

  - name: recoveries
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_last_success_timestamp_seconds{cluster="before-the-first-scrape",instance="a",action="recover_space"}', values: '_x10 590x50'}
      - {series: 'etcdops_remediation_last_success_timestamp_seconds{cluster="twice",instance="a",action="recover_space"}', values: '0x9 590x50'}
      - {series: 'etcdops_remediation_last_success_timestamp_seconds{cluster="twice",instance="b",action="recover_space"}', values: '0x19 1190x40'}
      - {series: 'etcdops_remediation_last_success_timestamp_seconds{cluster="defragmented",instance="a",action="recover_space"}', values: '0x60'}
      - {series: 'etcdops_remediation_last_success_timestamp_seconds{cluster="defragmented",instance="a",action="defrag"}', values: '0x9 590x50'}
    promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertname="EtcdRecoveredFromNoSpace",alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (cluster) (ALERTS{alertname="EtcdRecoveredFromNoSpace",alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{cluster="before-the-first-scrape"}', value: 1}, {labels: '{cluster="twice"}', value: 1}]
      - expr: count by (cluster) (ALERTS{alertname="EtcdRecoveredFromNoSpace",alertstate="firing"})
        eval_time: 49m
        exp_samples: [{labels: '{cluster="twice"}', value: 1}]
      - expr: count by (cluster) (ALERTS{alertname="EtcdRecoveredFromNoSpace",alertstate="firing"})
        eval_time: 50m
        exp_samples: []

  - name: failed, stuck, and repeated runs
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_runs_total{cluster="failed",action="defrag",outcome="failed"}', values: '0x9 1x130'}
      - {series: 'etcdops_remediation_runs_total{cluster="failed",action="compact",outcome="failed"}', values: '0x140'}
      - {series: 'etcdops_remediation_runs_total{cluster="before-the-first-scrape",action="defrag",outcome="failed"}', values: '1x69 stale stale 1x70'}
      - {series: 'etcdops_remediation_in_progress{cluster="stuck",action="compact"}', values: '1x60 0'}
      - {series: 'etcdops_remediation_in_progress{cluster="twenty-minutes",action="defrag"}', values: '0x30 1x20 0'}
      - {series: 'etcdops_remediation_runs_total{cluster="two-replicas",instance="a",action="recover_space",outcome="succeeded"}', values: '1x9 2x130'}
      - {series: 'etcdops_remediation_runs_total{cluster="two-replicas",instance="b",action="recover_space",outcome="succeeded"}', values: '0x19 1x120'}
      - {series: 'etcdops_remediation_runs_total{cluster="pod-replaced",instance="old",action="recover_space",outcome="succeeded"}', values: '0 1 2x16 stale'}
      - {series: 'etcdops_remediation_runs_total{cluster="pod-replaced",instance="new",action="recover_space",outcome="succeeded"}', values: '_x19 0x120'}
    promql_expr_test:
      - expr: count by (cluster, reason) (ALERTS{alertname="EtcdRemediationFailed",alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {labels: '{cluster="failed",reason="failed"}', value: 1}
          - {labels: '{cluster="before-the-first-scrape",reason="failed"}', value: 1}
          - {labels: '{cluster="stuck",reason="stuck"}', value: 1}
          - {labels: '{cluster="two-replicas",reason="repeated"}', value: 1}
      # All alerts end, and the missed scrapes do not bring one back an hour later.
      - expr: last_over_time(ALERTS{alertname="EtcdRemediationFailed"}[1h])
        eval_time: 135m
        exp_samples: []

  - name: blocked actions
    interval: 1m
    input_series:
      - {series: 'etcdops_remediation_blocked{cluster="changing-checks",action="defrag",check="health"}', values: '1x8 stale'}
      - {series: 'etcdops_remediation_blocked{cluster="changing-checks",action="defrag",check="disk"}', values: '_x9 1x11'}
      - {series: 'etcdops_remediation_blocked{cluster="no-replica-elected",action="defrag",check="election"}', values: '1x20'}
      - {series: 'etcdops_remediation_blocked{cluster="normal-waits",action="compact",check="stable"}', values: '1x10 stale'}
      - {series: 'etcdops_remediation_blocked{cluster="normal-waits",action="prune_events",check="cooldown"}', values: '1x20'}
      - {series: 'etcdops_remediation_blocked{cluster="normal-waits",action="defrag",check="window"}', values: '1x20'}
      - {series: 'etcdops_remediation_blocked{cluster="normal-waits",action="defrag",check="nospace"}', values: '1x20'}
      - {series: 'etcdops_remediation_blocked{cluster="refused",action="recover_space",check="version"}', values: '_x19 1x1'}
      - {series: 'etcdops_remediation_blocked{cluster="refused-once",action="recover_space",check="quorum"}', values: '1 stale'}
      - {series: 'etcdops_remediation_blocked{cluster="unreachable",action="defrag",check="unreachable"}', values: '1x20'}
      - {series: 'etcdops_remediation_blocked{cluster="unreachable",action="recover_space",check="unreachable"}', values: '1x20'}
      - {series: 'etcdops_remediation_blocked{cluster="briefly-misconfigured",action="rescue",check="config"}', values: '1x3 stale'}
    promql_expr_test:
      - expr: count by (cluster, reason) (last_over_time(ALERTS{alertname=~"EtcdRemediationBlocked",alertstate="firing"}[2d]))
        eval_time: 20m
        exp_samples:
          - {labels: '{cluster="changing-checks",reason="maintenance"}', value: 1}
          - {labels: '{cluster="no-replica-elected",reason="maintenance"}', value: 1}
          - {labels: '{cluster="refused",reason="outage"}', value: 1}
          - {labels: '{cluster="unreachable",reason="cluster"}', value: 1}
