# Backups.
rule_files:
  - ../../alerts/etcdops-backups.yaml
evaluation_interval: 1m
group_eval_order: [etcdops-backups]

tests:
  - name: regular, stopped, never valid, unreadable; two exporters
    interval: 1m
    input_series:
      - {series: 'etcdops_backup_interval_seconds{job="etcd_cluster",cluster="prod",instance="x",store="regular"}', values: '3600x600'}
      - {series: 'etcdops_backup_valid_timestamp_seconds{job="etcd_cluster",cluster="prod",instance="x",store="regular"}', values: '1x59 3600x59 7200x59 10800x59 14400x59 18000x59'}
      - {series: 'etcdops_backup_store_up{job="etcd_cluster",cluster="prod",instance="x",store="regular"}', values: '1x600'}
      - {series: 'etcdops_backup_interval_seconds{job="etcd_cluster",cluster="prod",instance="y",store="regular"}', values: '3600x600'}
      - {series: 'etcdops_backup_store_up{job="etcd_cluster",cluster="prod",instance="y",store="regular"}', values: '1x600'}
      - {series: 'etcdops_backup_interval_seconds{job="etcd_cluster",cluster="prod",instance="x",store="stopped"}', values: '3600x600'}
      - {series: 'etcdops_backup_valid_timestamp_seconds{job="etcd_cluster",cluster="prod",instance="x",store="stopped"}', values: '1x600'}
      - {series: 'etcdops_backup_store_up{job="etcd_cluster",cluster="prod",instance="x",store="stopped"}', values: '1x600'}
      - {series: 'etcdops_backup_interval_seconds{job="etcd_cluster",cluster="prod",instance="x",store="never"}', values: '3600x600'}
      - {series: 'etcdops_backup_store_up{job="etcd_cluster",cluster="prod",instance="x",store="never"}', values: '1x600'}
      - {series: 'etcdops_backup_interval_seconds{job="etcd_cluster",cluster="prod",instance="x",store="offsite"}', values: '3600x600'}
      - {series: 'etcdops_backup_valid_timestamp_seconds{job="etcd_cluster",cluster="prod",instance="x",store="offsite"}', values: '1x59 3600x59 7200x59 10800x59 14400x600'}
      - {series: 'etcdops_backup_store_up{job="etcd_cluster",cluster="prod",instance="x",store="offsite"}', values: '1x99 0x500'}
    alert_rule_test:
      - {eval_time: 60m, alertname: EtcdBackupStale}
      - eval_time: 240m
        alertname: EtcdBackupStale
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', store: 'stopped'}
            exp_annotations:
              summary: There is no recent etcd backup.
              description: Backup store stopped of cluster prod has no valid backup from the last 2 backup intervals.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md
          - exp_labels: {severity: 'warning', cluster: 'prod', store: 'never'}
            exp_annotations:
              summary: There is no recent etcd backup.
              description: Backup store never of cluster prod has no valid backup from the last 2 backup intervals.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md
          - exp_labels: {severity: 'warning', cluster: 'prod', store: 'offsite'}
            exp_annotations:
              summary: There is no recent etcd backup.
              description: Backup store offsite of cluster prod cannot be read.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md

  - name: a damaged backup, and a failed restore drill
    interval: 1m
    input_series:
      - {series: 'etcdops_backup_interval_seconds{job="etcd_cluster",cluster="prod",instance="x",store="local"}', values: '3600x600'}
      - {series: 'etcdops_backup_verified{job="etcd_cluster",cluster="prod",instance="x",store="local"}', values: '1x10 0x60'}
      - {series: 'etcdops_backup_interval_seconds{job="etcd_cluster",cluster="prod",instance="x",store="remote"}', values: '3600x600'}
      - {series: 'etcdops_backup_verified{job="etcd_cluster",cluster="prod",instance="x",store="remote"}', values: '1x70'}
      - {series: 'etcdops_backup_restore_drill_success{job="etcd_cluster",cluster="prod",instance="x",store="remote"}', values: '1x20 0x60'}
      - {series: 'etcdops_backup_restore_drill_success{job="etcd_cluster",cluster="prod",instance="x",store="keys"}', values: '1x20 0x60'}
      - {series: 'etcdops_backup_restore_drill_failures{job="etcd_cluster",cluster="prod",instance="x",store="keys",reason="encryption_key"}', values: '_x20 3x60'}
      - {series: 'etcdops_backup_restore_drill_failures{job="etcd_cluster",cluster="prod",instance="y",store="keys",reason="encryption_key"}', values: '_x20 3x60'}
      - {series: 'etcdops_backup_restore_drill_failures{job="etcd_cluster",cluster="prod",instance="x",store="keys",reason="unknown_api"}', values: '_x20 1x60'}
      - {series: 'etcdops_backup_interval_seconds{job="etcd_cluster",cluster="prod",instance="x",store="good"}', values: '3600x600'}
      - {series: 'etcdops_backup_verified{job="etcd_cluster",cluster="prod",instance="x",store="good"}', values: '1x70'}
      - {series: 'etcdops_backup_restore_drill_success{job="etcd_cluster",cluster="prod",instance="x",store="good"}', values: '1x70'}
    alert_rule_test:
      - {eval_time: 10m, alertname: EtcdBackupInvalid}
      - eval_time: 30m
        alertname: EtcdBackupInvalid
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', store: 'local'}
            exp_annotations:
              summary: An etcd backup is invalid or failed a restore drill.
              description: 'The newest backup of cluster prod in store local is damaged or belongs to another cluster, or the last restore drill failed.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupInvalid.md
          - exp_labels: {severity: 'warning', cluster: 'prod', store: 'keys'}
            exp_annotations:
              summary: An etcd backup is invalid or failed a restore drill.
              description: 'The newest backup of cluster prod in store keys is damaged or belongs to another cluster, or the last restore drill failed. In that drill, kube-apiserver could not read 4 of the restored objects.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupInvalid.md
          - exp_labels: {severity: 'warning', cluster: 'prod', store: 'remote'}
            exp_annotations:
              summary: An etcd backup is invalid or failed a restore drill.
              description: 'The newest backup of cluster prod in store remote is damaged or belongs to another cluster, or the last restore drill failed.'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupInvalid.md

  - name: without verification the newest file counts; with it, a damaged one does not
    interval: 1m
    input_series:
      - {series: 'etcdops_backup_interval_seconds{cluster="prod",store="fresh"}', values: '3600x240'}
      - {series: 'etcdops_backup_unverified_timestamp_seconds{cluster="prod",store="fresh"}', values: '0+60x240'}
      - {series: 'etcdops_backup_interval_seconds{cluster="prod",store="old"}', values: '3600x240'}
      - {series: 'etcdops_backup_unverified_timestamp_seconds{cluster="prod",store="old"}', values: '1x240'}
      - {series: 'etcdops_backup_interval_seconds{cluster="prod",store="damaged"}', values: '3600x240'}
      - {series: 'etcdops_backup_timestamp_seconds{cluster="prod",store="damaged"}', values: '0+60x240'}
    promql_expr_test:
      - expr: count by (store) (ALERTS{alertname="EtcdBackupStale",alertstate="firing"})
        eval_time: 240m
        exp_samples:
          - {labels: '{store="old"}', value: 1}
          - {labels: '{store="damaged"}', value: 1}

  - name: an unreadable backup is not reported as missing; old data; a file with only a known sha256
    interval: 1m
    input_series:
      - {series: 'etcdops_backup_interval_seconds{cluster="prod",store="down"}', values: '3600x240'}
      - {series: 'etcdops_backup_store_up{cluster="prod",store="down"}', values: '0x240'}
      - {series: 'etcdops_backup_interval_seconds{cluster="prod",store="denied"}', values: '3600x240'}
      - {series: 'etcdops_backup_problem{cluster="prod",store="denied",reason="unreadable"}', values: '1x240'}
      - {series: 'etcdops_backup_interval_seconds{cluster="prod",store="copied"}', values: '3600x240'}
      - {series: 'etcdops_backup_valid_timestamp_seconds{cluster="prod",store="copied"}', values: '0+60x240'}
      - {series: 'etcdops_backup_matches_cluster{cluster="prod",store="copied",check="age"}', values: '0x240'}
      - {series: 'etcdops_backup_interval_seconds{cluster="prod",store="fine"}', values: '3600x240'}
      - {series: 'etcdops_backup_problem{cluster="prod",store="fine",reason="unreadable"}', values: '1x240'}
      - {series: 'etcdops_backup_matches_cluster{cluster="prod",store="fine",check="age"}', values: '1x240'}
      - {series: 'etcdops_backup_valid_timestamp_seconds{cluster="prod",store="fine"}', values: '1x240'}
      - {series: 'etcdops_backup_unverified_timestamp_seconds{cluster="prod",store="fine"}', values: '0+60x240'}
    alert_rule_test:
      - eval_time: 240m
        alertname: EtcdBackupStale
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', store: 'down'}
            exp_annotations:
              summary: There is no recent etcd backup.
              description: Backup store down of cluster prod cannot be read.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md
          - exp_labels: {severity: 'warning', cluster: 'prod', store: 'denied'}
            exp_annotations:
              summary: There is no recent etcd backup.
              description: Backup store denied of cluster prod cannot be read.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md
          - exp_labels: {severity: 'warning', cluster: 'prod', store: 'copied'}
            exp_annotations:
              summary: There is no recent etcd backup.
              description: Backup store copied of cluster prod has a recent backup file, but the data in it is outdated.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md

  - name: restore drills that run, have stopped, and never ran
    interval: 1m
    input_series:
      - {series: 'etcdops_backup_restore_drill_interval_seconds{cluster="prod",store="regular"}', values: '3600x240'}
      - {series: 'etcdops_backup_restore_drill_timestamp_seconds{cluster="prod",store="regular"}', values: '1x99 6000x99 12000x40'}
      - {series: 'etcdops_backup_restore_drill_interval_seconds{cluster="prod",store="stopped"}', values: '3600x240'}
      - {series: 'etcdops_backup_restore_drill_timestamp_seconds{cluster="prod",store="stopped"}', values: '60x240'}
      - {series: 'etcdops_backup_restore_drill_interval_seconds{cluster="prod",store="never"}', values: '3600x240'}
    alert_rule_test:
      - eval_time: 240m
        alertname: EtcdBackupStale
        exp_alerts:
          - exp_labels: {severity: 'warning', cluster: 'prod', store: 'stopped', reason: 'restore_drill'}
            exp_annotations:
              summary: No etcd restore drill has run recently.
              description: No restore drill has run for backup store stopped of cluster prod since 1970-01-01 00:01:00 +0000 UTC.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md
          - exp_labels: {severity: 'warning', cluster: 'prod', store: 'never', reason: 'restore_drill'}
            exp_annotations:
              summary: No etcd restore drill has run recently.
              description: No restore drill has run for backup store never of cluster prod yet, or the result cannot be read.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md
