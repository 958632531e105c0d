# Members, clocks, certificates.
rule_files:
  - ../../alerts/etcdops-sources.yaml
  - ../../alerts/etcdops-membership.yaml
  - ../../alerts/etcdops-exporter.yaml
evaluation_interval: 1m
group_eval_order: [etcdops-sources, etcdops-membership, etcdops-exporter]

tests:
  - name: a member is down
    interval: 1m
    input_series:
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="a",member="a"}', values: '1x29 0x60'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="b",member="b"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 33m, alertname: EtcdMemberDown}
      - eval_time: 42m
        alertname: EtcdMemberDown
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', member: 'a'}
            exp_annotations:
              summary: An etcd member is down, unhealthy, or restarting repeatedly.
              description: Member a of cluster prod is down, has no leader, or is failing repeatedly.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberDown.md

  - name: a rolling restart
    interval: 1m
    input_series:
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="a",member="a"}', values: '1x29 0x2 1x60'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="b",member="b"}', values: '1x32 0x2 1x60'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="c",member="c"}', values: '1x35 0x2 1x60'}
    alert_rule_test:
      - {eval_time: 33m, alertname: EtcdMemberDown}
      - {eval_time: 38m, alertname: EtcdMemberDown}
      - {eval_time: 45m, alertname: EtcdMemberDown}
      - {eval_time: 90m, alertname: EtcdMemberDown}

  - name: 'a crash loop: up for one minute, down for five'
    interval: 1m
    input_series:
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="a",member="a"}', values: '1x29 1 0x4 1 0x4 1 0x4 1 0x4 1 0x4 1 0x4 1 0x4 1 0x4 1 0x4 1 0x4'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="b",member="b"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 59m
        alertname: EtcdMemberDown
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', member: 'a'}
            exp_annotations:
              summary: An etcd member is down, unhealthy, or restarting repeatedly.
              description: Member a of cluster prod is down, has no leader, or is failing repeatedly.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberDown.md
      - eval_time: 60m
        alertname: EtcdMemberDown
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', member: 'a'}
            exp_annotations:
              summary: An etcd member is down, unhealthy, or restarting repeatedly.
              description: Member a of cluster prod is down, has no leader, or is failing repeatedly.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberDown.md

  - name: 'a crash loop: up for seven minutes, down for three'
    interval: 1m
    input_series:
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="a",member="a"}', values: '1x29 1x6 0x2 1x6 0x2 1x6 0x2 1x6 0x2 1x6 0x2 1x6 0x2 1x6 0x2 1x6 0x2'}
      - {series: 'etcdops_member_healthy{job="etcd_cluster",cluster="prod",instance="x",member_id="b",member="b"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 85m
        alertname: EtcdMemberDown
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', member: 'a'}
            exp_annotations:
              summary: An etcd member is down, unhealthy, or restarting repeatedly.
              description: Member a of cluster prod is down, has no leader, or is failing repeatedly.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberDown.md

  - name: a member that never started, and a learner
    interval: 1m
    input_series:
      - {series: 'etcdops_member_started{job="etcd_cluster",cluster="prod",instance="x",member_id="8e9e05c52164694d",member=""}', values: '0x60'}
      - {series: 'etcdops_member_started{job="etcd_cluster",cluster="prod",instance="x",member_id="1",member="a"}', values: '1x60'}
      - {series: 'etcdops_member_info{job="etcd_cluster",cluster="prod",instance="x",member_id="91bc3c398fb3c146",member="b",learner="true"}', values: '1x60'}
      - {series: 'etcdops_member_info{job="etcd_cluster",cluster="prod",instance="x",member_id="1",member="a",learner="false"}', values: '1x60'}
    alert_rule_test:
      - {eval_time: 20m, alertname: EtcdMemberNotJoined}
      - eval_time: 40m
        alertname: EtcdMemberNotJoined
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', member_id: '8e9e05c52164694d'}
            exp_annotations:
              summary: A new etcd member has not joined the cluster.
              description: Member 8e9e05c52164694d of cluster prod was added but has never started.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberNotJoined.md
          - exp_labels: {severity: 'warning', cluster: 'prod', member_id: '91bc3c398fb3c146'}
            exp_annotations:
              summary: A new etcd member has not joined the cluster.
              description: Member 91bc3c398fb3c146 of cluster prod is still a learner.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberNotJoined.md

  - name: elections
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_raft_term{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '5x29 6x2 7x2 8x2 9x2 10x60'}
      - {series: 'etcdops_endpoint_raft_term{job="etcd_cluster",cluster="dev",instance="x",url="https://10.0.0.1:2379"}', values: '5x29 6x80'}
    alert_rule_test:
      - {eval_time: 29m, alertname: EtcdLeaderChanges}
      - eval_time: 45m
        alertname: EtcdLeaderChanges
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod'}
            exp_annotations:
              summary: etcd leader elections are too frequent.
              description: Cluster prod had 4 elections in the last 15 minutes. Writes stall during each election.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdLeaderChanges.md

  - name: 'clocks: one member is off in prod, the exporter in dev'
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_clock_skew_seconds{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.1:2379"}', values: '0.1x60'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.2:2379"}', values: '0.2x60'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{job="etcd_cluster",cluster="prod",instance="x",url="https://10.0.0.3:2379"}', values: '30x60'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{job="etcd_cluster",cluster="dev",instance="x",url="https://10.0.0.1:2379"}', values: '-5x60'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{job="etcd_cluster",cluster="dev",instance="x",url="https://10.0.0.2:2379"}', values: '-5x60'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{job="etcd_cluster",cluster="dev",instance="x",url="https://10.0.0.3:2379"}', values: '-5x60'}
    alert_rule_test:
      - eval_time: 30m
        alertname: EtcdClockSkew
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', member: 'https://10.0.0.3:2379'}
            exp_annotations:
              summary: An etcd member's clock is out of sync.
              description: The clock on member https://10.0.0.3:2379 of cluster prod differs from the median of all members by at least 29.8s.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdClockSkew.md
      - eval_time: 30m
        alertname: EtcdMonitoringDegraded
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'dev', reason: 'clock'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: The exporter clock differs from the clocks of all members of cluster dev by at least 5s. The backup ages that the exporter reports may be wrong.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md

  - name: certificates
    interval: 1m
    input_series:
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{job="etcd_cluster",cluster="prod",instance="x",role="server",url="https://10.0.0.1:2379",subject="CN=a"}', values: '432000x200'}
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{job="etcd_cluster",cluster="prod",instance="x",role="client",url="",subject="CN=exporter"}', values: '1728000x200'}
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{job="etcd_cluster",cluster="prod",instance="x",role="issuer",url="",subject="CN=ca"}', values: '8640000x200'}
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{job="etcd_cluster",cluster="prod",instance="x",role="peer",url="https://10.0.0.1:2379",subject="CN=a"}', values: '3456000x200'}
    alert_rule_test:
      - eval_time: 90m
        alertname: EtcdCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: 'critical', cluster: 'prod', role: 'server', url: 'https://10.0.0.1:2379', subject: 'CN=a'}
            exp_annotations:
              summary: An etcd certificate is expiring or has expired.
              description: The server certificate CN=a at https://10.0.0.1:2379 of cluster prod expires in 4d 22h 30m 0s.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCertificateExpiring.md
          - exp_labels: {severity: 'warning', cluster: 'prod', role: 'server', url: 'https://10.0.0.1:2379', subject: 'CN=a'}
            exp_annotations:
              summary: An etcd certificate is expiring or has expired.
              description: The server certificate CN=a at https://10.0.0.1:2379 of cluster prod expires in 4d 22h 30m 0s.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCertificateExpiring.md
          - exp_labels: {severity: 'warning', cluster: 'prod', role: 'client', subject: 'CN=exporter'}
            exp_annotations:
              summary: An etcd certificate is expiring or has expired.
              description: The client certificate CN=exporter of cluster prod expires in 19d 22h 30m 0s.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCertificateExpiring.md
          - exp_labels: {severity: 'warning', cluster: 'prod', role: 'issuer', subject: 'CN=ca'}
            exp_annotations:
              summary: An etcd certificate is expiring or has expired.
              description: The issuer certificate CN=ca of cluster prod expires in 99d 22h 30m 0s.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCertificateExpiring.md
