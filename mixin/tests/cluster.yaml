# Quorum, agreement, consistency.
rule_files:
  - ../../alerts/etcdops-sources.yaml
  - ../../alerts/etcdops-history.yaml
  - ../../alerts/etcdops-cluster.yaml
  - ../../alerts/etcdops-membership.yaml
  - ../../alerts/etcdops-exporter.yaml
evaluation_interval: 1m
group_eval_order: [etcdops-sources, etcdops-history, etcdops-cluster, etcdops-membership, etcdops-exporter]

tests:
  - name: two of three members are down
    interval: 1m
    input_series:
      - {series: 'etcdops_cluster_members{job="etcd_cluster",cluster="prod",instance="x",role="voter"}', values: '3x200'}
      - {series: 'etcdops_cluster_quorum_size{job="etcd_cluster",cluster="prod",instance="x"}', values: '2x200'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="a",member="a"}', values: '1x9 0x60'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="b",member="b"}', values: '1x9 0x60'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="c",member="c"}', values: '1x9 0x60'}
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdQuorumLost}
      - eval_time: 13m
        alertname: EtcdQuorumLost
        exp_alerts:
          - exp_labels: {severity: 'critical', cluster: 'prod'}
            exp_annotations:
              summary: 'etcd has lost quorum and all writes are failing.'
              description: 'No member of cluster prod can serve a linearizable read. Do not restart a running member before you have saved a snapshot from it.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuorumLost.md

  - name: one of three members is down
    interval: 1m
    input_series:
      - {series: 'etcdops_cluster_members{job="etcd_cluster",cluster="prod",instance="x",role="voter"}', values: '3x200'}
      - {series: 'etcdops_cluster_quorum_size{job="etcd_cluster",cluster="prod",instance="x"}', values: '2x200'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="a",member="a"}', values: '1x60'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="b",member="b"}', values: '0x60'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="c",member="c"}', values: '1x60'}
    alert_rule_test:
      - {eval_time: 30m, alertname: EtcdQuorumLost}

  - name: 'one exporter per member: only its own member is unhealthy'
    interval: 1m
    input_series:
      - {series: 'etcdops_cluster_members{job="etcd_cluster",cluster="prod",instance="x",role="voter"}', values: '3x60'}
      - {series: 'etcdops_cluster_quorum_size{job="etcd_cluster",cluster="prod",instance="x"}', values: '2x60'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="a",member="a"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 30m, alertname: EtcdQuorumLost}

  - name: 'one exporter per member: together they see that all are unhealthy'
    interval: 1m
    input_series:
      - {series: 'etcdops_cluster_members{job="etcd_cluster",cluster="prod",instance="x",role="voter"}', values: '3x60'}
      - {series: 'etcdops_cluster_quorum_size{job="etcd_cluster",cluster="prod",instance="x"}', values: '2x60'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="a",member="a"}', values: '0x60'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="y",member_id="b",member="b"}', values: '0x60'}
    alert_rule_test:
      - eval_time: 30m
        alertname: EtcdQuorumLost
        exp_alerts:
          - exp_labels: {severity: 'critical', cluster: 'prod'}
            exp_annotations:
              summary: 'etcd has lost quorum and all writes are failing.'
              description: 'No member of cluster prod can serve a linearizable read. Do not restart a running member before you have saved a snapshot from it.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuorumLost.md

  - name: the exporter restarts during an outage and cannot read the member list
    interval: 1m
    input_series:
      - {series: 'etcdops_cluster_members{job="etcd_cluster",cluster="prod",instance="x",role="voter"}', values: '3x20 stale'}
      - {series: 'etcdops_cluster_quorum_size{job="etcd_cluster",cluster="prod",instance="x"}', values: '2x20 stale'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="a",member="a"}', values: '0x20 stale'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="b",member="b"}', values: '0x20 stale'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="c",member="c"}', values: '0x20 stale'}
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="prod",instance="y",url="https://10.0.0.1:2379"}', values: '_x20 0x100'}
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="prod",instance="y",url="https://10.0.0.2:2379"}', values: '_x20 0x100'}
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="prod",instance="y",url="https://10.0.0.3:2379"}', values: '_x20 0x100'}
    alert_rule_test:
      - eval_time: 90m
        alertname: EtcdQuorumLost
        exp_alerts:
          - exp_labels: {severity: 'critical', cluster: 'prod'}
            exp_annotations:
              summary: 'etcd has lost quorum and all writes are failing.'
              description: 'No member of cluster prod can serve a linearizable read. Do not restart a running member before you have saved a snapshot from it.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuorumLost.md

  - name: the exporter's certificate has expired
    interval: 1m
    input_series:
      - {series: 'etcdops_cluster_members{job="etcd_cluster",cluster="prod",instance="x",role="voter"}', values: '3x20 stale'}
      - {series: 'etcdops_cluster_quorum_size{job="etcd_cluster",cluster="prod",instance="x"}', values: '2x20 stale'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="a",member="a"}', values: '1x20 stale'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="b",member="b"}', values: '1x20 stale'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="c",member="c"}', values: '1x20 stale'}
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '1x20 0x100'}
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.2:2379"}', values: '1x20 0x100'}
      - {series: 'etcdops_endpoint_up{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.3:2379"}', values: '1x20 0x100'}
      - {series: 'etcdops_endpoint_failure{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379",reason="tls"}', values: '_x21 1x99'}
      - {series: 'etcdops_endpoint_failure{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.2:2379",reason="tls"}', values: '_x21 1x99'}
      - {series: 'etcdops_endpoint_failure{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.3:2379",reason="tls"}', values: '_x21 1x99'}
      - {series: 'etcd_server_has_leader{job="etcd",cluster="prod",instance="10.0.0.1:2379"}', values: '1x200'}
    alert_rule_test:
      - {eval_time: 60m, alertname: EtcdQuorumLost}
      - {eval_time: 60m, alertname: EtcdMemberDown}
      - eval_time: 60m
        alertname: EtcdMonitoringDegraded
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', url: 'https://10.0.0.1:2379', reason: 'tls'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: 'The exporter cannot check endpoint https://10.0.0.1:2379 of cluster prod (reason: tls).'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'prod', url: 'https://10.0.0.2:2379', reason: 'tls'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: 'The exporter cannot check endpoint https://10.0.0.2:2379 of cluster prod (reason: tls).'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {severity: 'warning', cluster: 'prod', url: 'https://10.0.0.3:2379', reason: 'tls'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: 'The exporter cannot check endpoint https://10.0.0.3:2379 of cluster prod (reason: tls).'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md

  - name: two exporters see different leaders, briefly and permanently
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_view{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379",of="leader"}', values: '7x4 8x60'}
      - {series: 'etcdops_endpoint_view{job="etcd_cluster",cluster="prod",instance="y",url="https://10.0.0.2:2379",of="leader"}', values: '7x6 8x13 9x60'}
      - {series: 'etcdops_endpoint_view{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379",of="membership"}', values: '5x60'}
      - {series: 'etcdops_endpoint_view{job="etcd_cluster",cluster="prod",instance="y",url="https://10.0.0.2:2379",of="membership"}', values: '5x60'}
    alert_rule_test:
      - {eval_time: 10m, alertname: EtcdMembersDisagree}
      - eval_time: 30m
        alertname: EtcdMembersDisagree
        exp_alerts:
          - exp_labels: {severity: 'critical', cluster: 'prod', of: 'leader'}
            exp_annotations:
              summary: etcd members disagree about the state of the cluster.
              description: 'Members of cluster prod disagree about the leader.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMembersDisagree.md

  - name: the CORRUPT alarm, and different hashes
    interval: 1m
    input_series:
      - {series: 'etcdops_alarm_active{job="etcd_cluster",cluster="prod",instance="x",member="a",member_id="1",alarm="CORRUPT"}', values: '0x9 1x60'}
      - {series: 'etcdops_cluster_hash_consistent{job="etcd_cluster",cluster="dev",instance="x"}', values: '1x9 0x2 _x40'}
      - {series: 'etcdops_cluster_hash_consistent{job="etcd_cluster",cluster="prod",instance="x"}', values: '1x60'}
    alert_rule_test:
      - {eval_time: 9m, alertname: EtcdDataInconsistent}
      - eval_time: 40m
        alertname: EtcdDataInconsistent
        exp_alerts:
          - exp_labels: {severity: 'critical', cluster: 'prod', member: 'a'}
            exp_annotations:
              summary: etcd members have inconsistent data.
              description: Members of cluster prod have inconsistent data (CORRUPT alarm or diverged revision on a).
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDataInconsistent.md
          - exp_labels: {severity: 'critical', cluster: 'dev'}
            exp_annotations:
              summary: etcd members have inconsistent data.
              description: Members of cluster dev have inconsistent data.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDataInconsistent.md

  - name: a restore without a revision bump, and a follower that lags behind
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_revision{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '100000+100x60 _x60 100000+10x300'}
      - {series: 'etcdops_endpoint_revision{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.2:2379"}', values: '100000+100x60 _x60 100000+10x300'}
      - {series: 'etcdops_endpoint_revision{job="etcd_cluster",cluster="dev",instance="x",url="https://10.0.0.1:2379"}', values: '100000+100x60 _x300'}
      - {series: 'etcdops_endpoint_revision{job="etcd_cluster",cluster="dev",instance="x",url="https://10.0.0.2:2379"}', values: '99000+100x300'}
    alert_rule_test:
      - {eval_time: 119m, alertname: EtcdRevisionRegressed}
      - eval_time: 126m
        alertname: EtcdRevisionRegressed
        exp_alerts:
          - exp_labels: {severity: 'critical', cluster: 'prod'}
            exp_annotations:
              summary: 'The etcd revision has decreased, and clients are missing changes.'
              description: The revision of cluster prod decreased by at least 5.95k, probably because the cluster was restored without a revision bump. Clients with open watches, such as Kubernetes components, will miss changes until they are restarted.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRevisionRegressed.md
      - {eval_time: 320m, alertname: EtcdRevisionRegressed}
