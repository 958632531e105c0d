# Rules on the exporter's metrics.
# Each cluster is one case, and each test lists every alert that fires at any time.
rule_files: [../../alerts/etcdops-exporter.yaml]
evaluation_interval: 1m

tests:
  - name: exporters that each check only their own member
    interval: 1m
    input_series:
      - {series: 'etcdops_cluster_members{cluster="one-down",instance="x",role="voter"}', values: '3x3'}
      - {series: 'etcdops_member_healthy{cluster="one-down",instance="x",member="a"}', values: '0x3'}
      - {series: 'etcdops_cluster_members{cluster="two-down",instance="x",role="voter"}', values: '3x3'}
      - {series: 'etcdops_member_healthy{cluster="two-down",instance="x",member="a"}', values: '0x3'}
      - {series: 'etcdops_member_healthy{cluster="two-down",instance="y",member="b"}', values: '0x3'}
      - {series: 'etcdops_cluster_members{cluster="no-dns",instance="x",role="voter"}', values: '1x3'}
      - {series: 'etcdops_endpoint_up{cluster="no-dns",instance="x",url="a",member="a"}', values: '0x3'}
      - {series: 'etcdops_endpoint_failure{cluster="no-dns",instance="x",url="a",member="a",reason="dns"}', values: '1x3'}
      - {series: 'etcdops_endpoint_up{cluster="never-trusted",instance="x",url="a",member="a"}', values: '0x3'}
      - {series: 'etcdops_exporter_problem{cluster="never-trusted",instance="x",url="a",reason="tls"}', values: '1x3'}
    promql_expr_test:
      - expr: count by (cluster) (last_over_time(ALERTS{alertname=~"EtcdQuorumLost",alertstate="firing"}[2d]))
        eval_time: 3m
        exp_samples:
          - {labels: '{cluster="two-down"}', value: 1}

  - name: membership and consistency
    interval: 1m
    input_series:
      - {series: 'etcdops_member_info{cluster="never-started",member_id="1",learner="false"}', values: '1x31'}
      - {series: 'etcdops_member_healthy{cluster="never-started",member_id="1"}', values: '0x31'}
      - {series: 'etcdops_member_info{cluster="promoted",member_id="1",member="a",learner="true"}', values: '1x20 stale'}
      - {series: 'etcdops_endpoint_view{cluster="split",instance="x",member="a",of="leader"}', values: '7x31'}
      - {series: 'etcdops_endpoint_view{cluster="split",instance="y",member="b",of="leader"}', values: '8x31'}
      - {series: 'etcdops_endpoint_view{cluster="new-leader",instance="x",member="a",of="leader"}', values: '7x4 8x26'}
      - {series: 'etcdops_endpoint_view{cluster="new-leader",instance="y",member="b",of="leader"}', values: '7x6 8x24'}
      - {series: 'etcdops_member_diverged_revisions{cluster="diverged",member="a"}', values: '0 3x30'}
      - {series: 'etcdops_cluster_hash_consistent{cluster="hashes-differ"}', values: '1 0 stale'}
      - {series: 'etcdops_member_diverged_revisions{cluster="consistent",member="a"}', values: '0x31'}
      - {series: 'etcdops_cluster_hash_consistent{cluster="consistent"}', values: '1x31'}
      - {series: 'etcdops_cluster_revision{cluster="survivor-lags"}', values: '9000x4 8000x26'}
      - {series: 'etcdops_cluster_has_quorum{cluster="survivor-lags"}', values: '1x4 0x26'}
    promql_expr_test:
      - expr: count by (alertname, cluster) (last_over_time(ALERTS{alertname=~"EtcdMember.*|EtcdDataInconsistent|EtcdRevisionRegressed",alertstate="firing"}[2d]))
        eval_time: 31m
        exp_samples:
          - {labels: '{cluster="never-started",alertname="EtcdMemberNotJoined"}', value: 1}
          - {labels: '{cluster="split",alertname="EtcdMembersDisagree"}', value: 1}
          - {labels: '{cluster="diverged",alertname="EtcdDataInconsistent"}', value: 1}
          - {labels: '{cluster="hashes-differ",alertname="EtcdDataInconsistent"}', value: 1}

  - name: slow reads
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_check_duration_seconds{cluster="slow",member="a",check="linearizable_read"}', values: '0.8x4 0.01 0.8x9'}
      - {series: 'etcdops_endpoint_check_duration_seconds{cluster="spikes",member="a",check="linearizable_read"}', values: '0.01x3 2 0.01x3 2 0.01x3 2'}
    promql_expr_test:
      - expr: count by (cluster) (last_over_time(ALERTS{alertname=~"EtcdRequestsSlow",alertstate="firing"}[2d]))
        eval_time: 14m
        exp_samples:
          - {labels: '{cluster="slow"}', value: 1}

  - name: clocks
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="ahead",url="a",member="a"}', values: '0x12'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="ahead",url="a",member="a"}', values: '0.01x12'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="ahead",url="b",member="b"}', values: '0x12'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="ahead",url="b",member="b"}', values: '0.01x12'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="ahead",url="c",member="c"}', values: '1.3x12'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="ahead",url="c",member="c"}', values: '0.01x12'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="behind",url="a",member="a"}', values: '0x12'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="behind",url="a",member="a"}', values: '0.5x12'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="behind",url="b",member="b"}', values: '0x12'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="behind",url="b",member="b"}', values: '0.5x12'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="behind",url="c",member="c"}', values: '-2.2x12'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="behind",url="c",member="c"}', values: '0.5x12'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="uncertain",url="a",member="a"}', values: '0x12'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="uncertain",url="a",member="a"}', values: '0.5x12'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="uncertain",url="b",member="b"}', values: '0x12'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="uncertain",url="b",member="b"}', values: '0.5x12'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="uncertain",url="c",member="c"}', values: '1.3x12'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="uncertain",url="c",member="c"}', values: '0.5x12'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="exporter-is-off",url="a",member="a"}', values: '-5x12'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="exporter-is-off",url="a",member="a"}', values: '0.01x12'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="exporter-is-off",url="b",member="b"}', values: '-5x12'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="exporter-is-off",url="b",member="b"}', values: '0.01x12'}
    promql_expr_test:
      - expr: count by (cluster, member) (last_over_time(ALERTS{alertname=~"EtcdClockSkew",alertstate="firing"}[2d]))
        eval_time: 12m
        exp_samples:
          - {labels: '{cluster="ahead",member="c"}', value: 1}
          - {labels: '{cluster="behind",member="c"}', value: 1}

  - name: certificates
    interval: 1m
    input_series:
      # These are valid for a day.
      - {series: 'etcdops_certificate_not_before_timestamp_seconds{cluster="renewed-in-time",role="server"}', values: '-57600x6'}
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{cluster="renewed-in-time",role="server"}', values: '28800x6'}
      - {series: 'etcdops_certificate_not_before_timestamp_seconds{cluster="four-hours-left",role="server"}', values: '-72000x6'}
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{cluster="four-hours-left",role="server"}', values: '14400x6'}
      - {series: 'etcdops_certificate_not_before_timestamp_seconds{cluster="one-hour-left",role="server"}', values: '-82800x6'}
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{cluster="one-hour-left",role="server"}', values: '3600x6'}
      # These are valid for a year, and the CA for ten.
      - {series: 'etcdops_certificate_not_before_timestamp_seconds{cluster="20-days-left",role="server"}', values: '-3e7x6'}
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{cluster="20-days-left",role="server"}', values: '1728000x6'}
      - {series: 'etcdops_certificate_not_before_timestamp_seconds{cluster="40-days-left",role="peer"}', values: '-3e7x6'}
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{cluster="40-days-left",role="peer"}', values: '3456000x6'}
      - {series: 'etcdops_certificate_not_before_timestamp_seconds{cluster="100-days-left",role="issuer"}', values: '-3e8x6'}
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{cluster="100-days-left",role="issuer"}', values: '8640000x6'}
    promql_expr_test:
      - expr: count by (cluster, severity) (last_over_time(ALERTS{alertname=~"EtcdCertificateExpiring",alertstate="firing"}[2d]))
        eval_time: 6m
        exp_samples:
          - {labels: '{cluster="four-hours-left",severity="warning"}', value: 1}
          - {labels: '{cluster="one-hour-left",severity="warning"}', value: 1}
          - {labels: '{cluster="one-hour-left",severity="critical"}', value: 1}
          - {labels: '{cluster="20-days-left",severity="warning"}', value: 1}
          - {labels: '{cluster="100-days-left",severity="warning"}', value: 1}

  - name: disks
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_disk_free_bytes{cluster="small",member="a",disk="data"}', values: '9e8x11'}
      - {series: 'etcdops_endpoint_disk_size_bytes{cluster="small",member="a",disk="data"}', values: '1e9x11'}
      - {series: 'etcdops_endpoint_disk_free_bytes{cluster="small-and-full",member="a",disk="data"}', values: '3e7x11'}
      - {series: 'etcdops_endpoint_disk_size_bytes{cluster="small-and-full",member="a",disk="data"}', values: '1e9x11'}
      - {series: 'etcdops_endpoint_disk_free_bytes{cluster="full-wal",member="a",disk="wal"}', values: '3e7x11'}
      - {series: 'etcdops_endpoint_disk_size_bytes{cluster="full-wal",member="a",disk="wal"}', values: '1e9x11'}
      - {series: 'etcdops_endpoint_disk_free_bytes{cluster="large",member="a",disk="data"}', values: '3e9x11'}
      - {series: 'etcdops_endpoint_disk_size_bytes{cluster="large",member="a",disk="data"}', values: '1e12x11'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="large",member="a"}', values: '1e9x11'}
      - {series: 'etcdops_endpoint_disk_free_inodes{cluster="large",member="a",disk="data"}', values: '50000x11'}
      - {series: 'etcdops_endpoint_disk_free_bytes{cluster="no-room-to-defragment",member="a",disk="data"}', values: '2e9x11'}
      - {series: 'etcdops_endpoint_disk_size_bytes{cluster="no-room-to-defragment",member="a",disk="data"}', values: '1e12x11'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="no-room-to-defragment",member="a"}', values: '1e9x11'}
      - {series: 'etcdops_endpoint_disk_free_inodes{cluster="no-inodes",member="a",disk="data"}', values: '20x11'}
    promql_expr_test:
      - expr: count by (cluster, reason) (last_over_time(ALERTS{alertname=~"EtcdDiskLow",alertstate="firing"}[2d]))
        eval_time: 11m
        exp_samples:
          - {labels: '{cluster="small-and-full",reason="bytes"}', value: 1}
          - {labels: '{cluster="full-wal",reason="bytes"}', value: 1}
          - {labels: '{cluster="no-room-to-defragment",reason="bytes"}', value: 1}
          - {labels: '{cluster="no-inodes",reason="inodes"}', value: 1}

  - name: invalid backups, of which only the newest on any node counts
    interval: 1m
    input_series:
      - {series: 'etcdops_backup_timestamp_seconds{cluster="newer-is-damaged",instance="x"}', values: '1x6'}
      - {series: 'etcdops_backup_verified{cluster="newer-is-damaged",instance="x"}', values: '1x6'}
      - {series: 'etcdops_backup_timestamp_seconds{cluster="newer-is-damaged",instance="y"}', values: '2x6'}
      - {series: 'etcdops_backup_verified{cluster="newer-is-damaged",instance="y"}', values: '0x6'}
      - {series: 'etcdops_backup_timestamp_seconds{cluster="older-is-damaged",instance="x"}', values: '1x6'}
      - {series: 'etcdops_backup_verified{cluster="older-is-damaged",instance="x"}', values: '0x6'}
      - {series: 'etcdops_backup_timestamp_seconds{cluster="older-is-damaged",instance="y"}', values: '2x6'}
      - {series: 'etcdops_backup_verified{cluster="older-is-damaged",instance="y"}', values: '1x6'}
      - {series: 'etcdops_backup_restore_drill_timestamp_seconds{cluster="drill-failed",instance="x"}', values: '1x6'}
      - {series: 'etcdops_backup_restore_drill_success{cluster="drill-failed",instance="x"}', values: '0x6'}
      - {series: 'etcdops_backup_restore_drill_timestamp_seconds{cluster="older-drill-failed",instance="x"}', values: '1x6'}
      - {series: 'etcdops_backup_restore_drill_success{cluster="older-drill-failed",instance="x"}', values: '0x6'}
      - {series: 'etcdops_backup_restore_drill_timestamp_seconds{cluster="older-drill-failed",instance="y"}', values: '2x6'}
      - {series: 'etcdops_backup_restore_drill_success{cluster="older-drill-failed",instance="y"}', values: '1x6'}
    promql_expr_test:
      - expr: count by (cluster) (last_over_time(ALERTS{alertname=~"EtcdBackupInvalid",alertstate="firing"}[2d]))
        eval_time: 6m
        exp_samples:
          - {labels: '{cluster="newer-is-damaged"}', value: 1}
          - {labels: '{cluster="drill-failed"}', value: 1}

  - name: the exporter's own problems
    interval: 1m
    input_series:
      - {series: 'etcdops_exporter_problem{cluster="mostly-failing",reason="collector",collector="keyspace"}', values: '1x3 stale 1x3 stale 1x3 stale 1x3'}
      - {series: 'etcdops_exporter_problem{cluster="briefly-busy",reason="busy"}', values: '1x7 stale'}
      - {series: 'etcdops_exporter_problem{cluster="two-exporters",instance="x",reason="cluster_configuration"}', values: '1x16'}
      - {series: 'etcdops_exporter_problem{cluster="two-exporters",instance="y",reason="cluster_configuration"}', values: '1x16'}
      - {series: 'etcdops_exporter_problem{cluster="unchecked-member",instance="x",reason="member",member="b"}', values: '1x16'}
      - {series: 'etcdops_exporter_problem{cluster="checked-elsewhere",instance="x",reason="member",member="b"}', values: '1x16'}
      - {series: 'etcdops_member_healthy{cluster="checked-elsewhere",instance="y",member="b"}', values: '1x16'}
      - {series: 'etcdops_exporter_config_last_reload_successful{cluster="reload-failed"}', values: '0x16'}
      - {series: 'etcdops_exporter_config_last_reload_successful{cluster="reload-repeated"}', values: '0x4 1x11'}
    promql_expr_test:
      - expr: count by (cluster, reason) (last_over_time(ALERTS{alertname=~"EtcdMonitoringDegraded",alertstate="firing"}[2d]))
        eval_time: 16m
        exp_samples:
          - {labels: '{cluster="mostly-failing",reason="collector"}', value: 1}
          - {labels: '{cluster="two-exporters",reason="cluster_configuration"}', value: 1}
          - {labels: '{cluster="unchecked-member",reason="member"}', value: 1}
          - {labels: '{cluster="reload-failed",reason="configuration"}', value: 1}

  - name: clusters and exporters come and go
    interval: 1m
    input_series:
      - {series: 'up{job="etcd_exporter",instance="x"}', values: '1x15'}
      - {series: 'etcdops_endpoint_up{cluster="removed",instance="x"}', values: '1x2 stale'}
      - {series: 'etcdops_endpoint_up{cluster="old-name",instance="x"}', values: '1x2 stale'}
      - {series: 'etcdops_endpoint_up{cluster="new-name",instance="x"}', values: '_x3 1x12'}
      - {series: 'etcdops_endpoint_up{cluster="pod-replaced",instance="old"}', values: '1x2 stale'}
      - {series: 'etcdops_endpoint_up{cluster="pod-replaced",instance="new"}', values: '_x5 1x10'}
      - {series: 'etcdops_endpoint_up{cluster="one-of-two-left",instance="x"}', values: '1x15'}
      - {series: 'etcdops_endpoint_up{cluster="one-of-two-left",instance="y"}', values: '1x2 stale'}
      - {series: 'etcdops_endpoint_up{cluster="shard-vanished",instance="y"}', values: '1x2 stale'}
      - {series: 'up{cluster="probe-fails",job="etcd_cluster",instance="x"}', values: '1x2 0x12'}
    promql_expr_test:
      - expr: count by (cluster) (last_over_time(ALERTS{alertname=~"EtcdExporterDown",alertstate="firing"}[2d]))
        eval_time: 15m
        exp_samples:
          - {labels: '{cluster="shard-vanished"}', value: 1}
          - {labels: '{cluster="probe-fails"}', value: 1}
