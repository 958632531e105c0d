# Generated from mixin/ by make generate: do not edit.
groups:
  - name: "etcdops-backups"
    rules:
      - expr: |
          max by (cluster, store) (last_over_time(etcdops_backup_interval_seconds[5m]))
        record: "cluster_store:etcdops_backup_interval_seconds:max"
      - expr: |
          max by (cluster, job, namespace, instance, store) (
            (
              last_over_time(etcdops_backup_unverified_timestamp_seconds[5m])
              >
              last_over_time(etcdops_backup_valid_timestamp_seconds[5m])
            )
            or
            last_over_time(etcdops_backup_valid_timestamp_seconds[5m])
            or
            last_over_time(etcdops_backup_unverified_timestamp_seconds[5m])
          )
          or
          last_over_time(instance_store:etcdops_backup_timestamp_seconds:max[1h]) and on (cluster, job, namespace, instance) up == 0
        record: "instance_store:etcdops_backup_timestamp_seconds:max"
      - expr: |
          max by (cluster, store) (instance_store:etcdops_backup_timestamp_seconds:max)
          and cluster_store:etcdops_backup_interval_seconds:max
        record: "cluster_store:etcdops_backup_timestamp_seconds:max"
      - expr: |
          instance_store:etcdops_backup_timestamp_seconds:max
          == on (cluster, store) group_left cluster_store:etcdops_backup_timestamp_seconds:max
        record: "instance_store:etcdops_backup:newest"
      - expr: |
          max by (cluster, job, namespace, instance, store) (last_over_time(etcdops_backup_timestamp_seconds[5m]))
          < on (cluster, store) group_left cluster_store:etcdops_backup_timestamp_seconds:max
          unless instance_store:etcdops_backup:newest
        record: "instance_store:etcdops_backup:superseded"
      - expr: |
          max by (cluster, job, namespace, instance, store) (last_over_time(etcdops_backup_restore_drill_timestamp_seconds[5m]))
          or
          last_over_time(instance_store:etcdops_drill_timestamp_seconds:max[1h]) and on (cluster, job, namespace, instance) up == 0
        record: "instance_store:etcdops_drill_timestamp_seconds:max"
      - expr: |
          instance_store:etcdops_drill_timestamp_seconds:max
          < on (cluster, store) group_left max by (cluster, store) (instance_store:etcdops_drill_timestamp_seconds:max)
        record: "instance_store:etcdops_drill:superseded"
      - expr: |
          (time() - (cluster_store:etcdops_backup_timestamp_seconds:max or 0 * cluster_store:etcdops_backup_interval_seconds:max))
          / cluster_store:etcdops_backup_interval_seconds:max
        record: "cluster_store:etcdops_backup_age:intervals"
      - expr: |
          min by (cluster, store) (
            last_over_time(etcdops_backup_store_up[5m]) == 1
            and on (cluster, job, namespace, instance, store) instance_store:etcdops_backup:newest
            and on (cluster, store) cluster_store:etcdops_backup_age:intervals <= 2
          )
          or
          min by (cluster, store) (last_over_time(etcdops_backup_store_up[5m]))
        record: "cluster_store:etcdops_backup_store_up:min"
      - alert: "EtcdBackupStale"
        annotations:
          description: "Backup store {{ $labels.store }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} {{ if gt $value 0.0 }}has no valid backup from the last 2 backup intervals{{ else if lt $value 0.0 }}has a recent backup file, but the data in it is outdated{{ else }}cannot be read{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md"
          summary: "There is no recent etcd backup."
        expr: |
          cluster_store:etcdops_backup_store_up:min == 0
          or
          (
            0 * max by (cluster, store) (last_over_time(etcdops_backup_problem{reason=~"unreadable|link_outside"}[5m]))
            and
            cluster_store:etcdops_backup_age:intervals > 2
          )
          or
          -1 + (max by (cluster, store) (
            last_over_time(etcdops_backup_matches_cluster{check="age"}[5m])
            unless on (cluster, job, namespace, instance, store) (instance_store:etcdops_backup_timestamp_seconds:max unless instance_store:etcdops_backup:newest)
          ) == 0)
          or
          cluster_store:etcdops_backup_age:intervals > 2
        for: "15m"
        labels:
          severity: "warning"
      - alert: "EtcdBackupStale"
        annotations:
          description: "No restore drill has run for backup store {{ $labels.store }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} {{ if $value }}since {{ $value | humanizeTimestamp }}{{ else }}yet, or the result cannot be read{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md"
          summary: "No etcd restore drill has run recently."
        expr: |
          (
            max by (cluster, store) (instance_store:etcdops_drill_timestamp_seconds:max)
            or
            0 * max by (cluster, store) (last_over_time(etcdops_backup_restore_drill_interval_seconds[5m]))
          )
          <
          time() - 2 * max by (cluster, store) (last_over_time(etcdops_backup_restore_drill_interval_seconds[5m]))
        for: "30m"
        labels:
          reason: "restore_drill"
          severity: "warning"
      - alert: "EtcdBackupInvalid"
        annotations:
          description: "The newest backup of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} in store {{ $labels.store }} is damaged or belongs to another cluster, or the last restore drill failed{{ with printf `sum(max by (reason) (etcdops_backup_restore_drill_failures{cluster=%q, store=%q, } unless on (cluster, job, namespace, instance, store) instance_store:etcdops_drill:superseded)) > 0` $labels.cluster $labels.store | query }}. In that drill, kube-apiserver could not read {{ . | first | value }} of the restored objects{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupInvalid.md"
          summary: "An etcd backup is invalid or failed a restore drill."
        expr: |
          min by (cluster, store) (
            last_over_time(etcdops_backup_verified[5m])
            unless on (cluster, job, namespace, instance, store) instance_store:etcdops_backup:superseded
          ) == 0
          or
          min by (cluster, store) (
            last_over_time(etcdops_backup_restore_drill_success[5m])
            unless on (cluster, job, namespace, instance, store) instance_store:etcdops_drill:superseded
          ) == 0
        for: "5m"
        labels:
          severity: "warning"

