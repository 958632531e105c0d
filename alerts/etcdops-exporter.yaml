# Generated from mixin/ by make generate: do not edit.
groups:
  - interval: "30s"
    name: "etcdops-exporter-outages"
    rules:
      - alert: "EtcdQuorumLost"
        annotations:
          description: "No member of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} can serve a linearizable read. Do not restart a running member before you have saved a snapshot from it."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuorumLost.md"
          summary: "etcd has lost quorum and all writes are failing."
        expr: |
          (
            max by (cluster) (etcdops_cluster_has_quorum) == 0
            or count by (cluster) (  # no exporter sees the whole outage
              max by (cluster, member) (etcdops_member_healthy or 0 * etcdops_endpoint_failure{reason="dns"}) == 0
            ) >= max by (cluster) (etcdops_cluster_members{role="voter"}) / 2
              and on (cluster) etcdops_member_healthy == 0
            or max by (cluster) (etcdops_endpoint_up) == 0  # no member has ever responded
              unless on (cluster) (etcdops_cluster_members or etcdops_exporter_problem{url!=""})
          ) unless on (cluster) etcdops_cluster_has_quorum == 1
        for: "90s"
        keep_firing_for: "5m"
        labels:
          severity: "critical"
          source: "exporter"
      - alert: "EtcdAlarmNoSpace"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} has reached its quota. Compact the history, delete keys if necessary, defragment the members, and then disarm the NOSPACE alarm."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdAlarmNoSpace.md"
          summary: "The etcd database is full and writes are being rejected."
        expr: "max by (cluster) (etcdops_alarm_active{alarm=\"NOSPACE\"}) == 1"
        keep_firing_for: "3m"
        labels:
          severity: "critical"
          source: "exporter"
  - name: "etcdops-exporter-members"
    rules:
      - alert: "EtcdMemberDown"
        annotations:
          description: "Member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is down, has no leader, or is failing repeatedly."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberDown.md"
          summary: "An etcd member is down, unhealthy, or restarting repeatedly."
        expr: |
          max by (cluster, member) (avg_over_time(etcdops_member_healthy{member!=""}[2m])) <= 0.5
          or quantile by (cluster, member) (0.5,
            changes(etcdops_member_healthy[1h]) and etcdops_member_healthy) >= 2 * 3
        for: "4m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
          source: "exporter"
      - alert: "EtcdMemberNotJoined"
        annotations:
          description: "Member {{ $labels.member_id }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} has never started or is still a learner."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberNotJoined.md"
          summary: "A new etcd member has not joined the cluster."
        expr: |
          group by (cluster, member_id) (
            last_over_time(etcdops_member_info{member=""}[3m]) or last_over_time(etcdops_member_info{learner="true"}[3m])
          )
        for: "30m"
        labels:
          severity: "warning"
          source: "exporter"
      - alert: "EtcdMembersDisagree"
        annotations:
          description: "Members of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} disagree about the {{ if eq $labels.of \"cluster_id\" }}cluster ID{{ else }}{{ $labels.of }}{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMembersDisagree.md"
          summary: "etcd members disagree about the state of the cluster."
        expr: |
          max by (cluster, of) (last_over_time(etcdops_endpoint_view[2m]))
          != min by (cluster, of) (last_over_time(etcdops_endpoint_view[2m]))
        for: "5m"
        keep_firing_for: "5m"
        labels:
          severity: "critical"
          source: "exporter"
      - alert: "EtcdDataInconsistent"
        annotations:
          description: "Members of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} have inconsistent data{{ with $labels.member }} (CORRUPT alarm or diverged revision on {{ . }}){{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDataInconsistent.md"
          summary: "etcd members have inconsistent data."
        expr: |
          group by (cluster, member) (etcdops_alarm_active{alarm="CORRUPT"} == 1 or etcdops_member_diverged_revisions > 0)
          or on (cluster) min by (cluster) (
            etcdops_cluster_hash_consistent or on (cluster) last_over_time(etcdops_cluster_hash_consistent[1h])) == 0
        keep_firing_for: "5m"
        labels:
          severity: "critical"
          source: "exporter"
      - alert: "EtcdRevisionRegressed"
        annotations:
          description: "The revision of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} decreased by at least {{ $value | humanize }}, probably in a restore without a revision bump. Clients with open watches, such as Kubernetes components, will miss changes until they are restarted."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRevisionRegressed.md"
          summary: "The etcd revision has decreased, and clients are missing changes."
        expr: |
          max by (cluster) (max_over_time(etcdops_cluster_revision[1h]))
          - max by (cluster) (etcdops_cluster_revision and etcdops_cluster_has_quorum == 1) > 0
        for: "1m"
        keep_firing_for: "1h"
        labels:
          severity: "critical"
          source: "exporter"
      - alert: "EtcdLeaderChanges"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} had {{ $value }} elections in the last 15 minutes. Writes stall during each election."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdLeaderChanges.md"
          summary: "etcd leader elections are too frequent."
        expr: "max by (cluster) (round(increase(etcdops_endpoint_raft_term[15m]))) >= 4"
        for: "2m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
          source: "exporter"
      - alert: "EtcdRequestsSlow"
        annotations:
          description: "A read from member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} typically takes {{ $value | humanizeDuration }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsSlow.md"
          summary: "etcd requests are slow."
        expr: |
          min by (cluster, member) (
            quantile_over_time(0.5, etcdops_endpoint_check_duration_seconds{check="linearizable_read"}[3m])
            unless avg_over_time(etcdops_endpoint_healthy{check="linearizable_read"}[3m]) <= 0.5
          ) > 0.25
        for: "9m"
        keep_firing_for: "10m"
        labels:
          severity: "warning"
          source: "exporter"
      - alert: "EtcdClockSkew"
        annotations:
          description: "The clock on member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} differs from the members' median by {{ $value | humanizeDuration }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdClockSkew.md"
          summary: "An etcd member's clock is out of sync."
        expr: |
          min by (cluster, member) (
            abs(etcdops_endpoint_clock_skew_seconds
              - ignoring (url, member) group_left quantile without (url, member) (0.5, etcdops_endpoint_clock_skew_seconds))
            - etcdops_endpoint_clock_skew_error_seconds
          ) > 1
        for: "10m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
          source: "exporter"
      - alert: "EtcdCertificateExpiring"
        annotations:
          description: "The {{ $labels.role }} certificate {{ $labels.subject }} {{ with $labels.url }}at {{ . }} {{ end }}of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCertificateExpiring.md"
          summary: "An etcd certificate is expiring or has expired."
        expr: |
          min by (cluster, role, url, subject) (
            etcdops_certificate_not_after_timestamp_seconds - time() < 7 * 86400
            and etcdops_certificate_not_after_timestamp_seconds - time()
              < 0.1 * (etcdops_certificate_not_after_timestamp_seconds - etcdops_certificate_not_before_timestamp_seconds)
          )
        for: "5m"
        keep_firing_for: "5m"
        labels:
          severity: "critical"
          source: "exporter"
      - alert: "EtcdCertificateExpiring"
        annotations:
          description: "The {{ $labels.role }} certificate {{ $labels.subject }} {{ with $labels.url }}at {{ . }} {{ end }}of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCertificateExpiring.md"
          summary: "An etcd certificate is expiring or has expired."
        expr: |
          min by (cluster, role, url, subject) (
            (
              etcdops_certificate_not_after_timestamp_seconds - time() < 30 * 86400
              or etcdops_certificate_not_after_timestamp_seconds{role="issuer"} - time() < 180 * 86400
            ) and etcdops_certificate_not_after_timestamp_seconds - time()
              < 0.2 * (etcdops_certificate_not_after_timestamp_seconds - etcdops_certificate_not_before_timestamp_seconds)
          )
        for: "5m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
          source: "exporter"
  - name: "etcdops-exporter-storage"
    rules:
      - alert: "EtcdQuotaLow"
        annotations:
          description: "The database of member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is using {{ $value | humanizePercentage }} of its quota. That is above {{ 0.9 | humanizePercentage }}, or it is expected to be full within 4 hours."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
          summary: "The etcd database is filling up."
        expr: |
          max by (cluster, member) (
            last_over_time(etcdops_endpoint_db_size_bytes[2m]) / last_over_time(etcdops_endpoint_db_quota_bytes[2m]) > 0.9
            or etcdops_endpoint_db_size_bytes / etcdops_endpoint_db_quota_bytes and (
              predict_linear(etcdops_endpoint_db_size_bytes[10m], 50 * 60) > etcdops_endpoint_db_quota_bytes  # a surge
                and delta(etcdops_endpoint_db_size_bytes[6m]) > 0
              or (1 + 4) * max_over_time(etcdops_endpoint_db_in_use_bytes[1h])  # the trend of hourly peaks
                - 4 * max_over_time(etcdops_endpoint_db_in_use_bytes[1h] offset 1h) > etcdops_endpoint_db_quota_bytes
                and max_over_time(etcdops_endpoint_db_in_use_bytes[6m]) > max_over_time(etcdops_endpoint_db_in_use_bytes[1h] offset 6m)
            ) unless etcdops_endpoint_db_in_use_bytes / etcdops_endpoint_db_quota_bytes < 0.3
          )
          unless on (cluster) etcdops_alarm_active{alarm="NOSPACE"} == 1
        for: "10m"
        keep_firing_for: "5m"
        labels:
          severity: "critical"
          source: "exporter"
      - alert: "EtcdQuotaLow"
        annotations:
          description: "The database of member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is using {{ $value | humanizePercentage }} of its quota. That is above {{ 0.75 | humanizePercentage }}, or it is expected to be full within 24 hours."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
          summary: "The etcd database is filling up."
        expr: |
          max by (cluster, member) (
            last_over_time(etcdops_endpoint_db_size_bytes[2m]) / last_over_time(etcdops_endpoint_db_quota_bytes[2m]) > 0.75
            or etcdops_endpoint_db_size_bytes / etcdops_endpoint_db_quota_bytes
              and predict_linear(etcdops_endpoint_db_size_bytes[6h], 24 * 3600) > etcdops_endpoint_db_quota_bytes
              and delta(etcdops_endpoint_db_size_bytes[20m]) > 0
              and etcdops_endpoint_db_size_bytes offset 1h
              unless etcdops_endpoint_db_in_use_bytes / etcdops_endpoint_db_quota_bytes < 0.3
          )
          unless on (cluster) etcdops_alarm_active{alarm="NOSPACE"} == 1
        for: "30m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
          source: "exporter"
      - alert: "EtcdFragmented"
        annotations:
          description: "Defragmenting member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} would free {{ $value | humanizePercentage }} of its database file."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdFragmented.md"
          summary: "The etcd database is fragmented."
        expr: |
          max by (cluster, member) (
            1 - last_over_time(etcdops_endpoint_db_in_use_bytes[5m]) / last_over_time(etcdops_endpoint_db_size_bytes[5m]) > 0.5
            and (last_over_time(etcdops_endpoint_db_in_use_bytes[5m]) > 104857600
              or last_over_time(etcdops_endpoint_db_size_bytes[5m]) > 0.3 * last_over_time(etcdops_endpoint_db_quota_bytes[5m]))
          )
        for: "2h"
        keep_firing_for: "2m"
        labels:
          severity: "warning"
          source: "exporter"
      - alert: "EtcdCompactionStalled"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} added {{ $value | humanize }} revisions in the last 90m without a compaction."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCompactionStalled.md"
          summary: "The etcd history is not being compacted."
        expr: |
          max by (cluster) (last_over_time(etcdops_cluster_revision[5m]))
            - max by (cluster) (last_over_time(etcdops_cluster_revision[5m] offset 90m)) > 1000
          and max by (cluster) (last_over_time(etcdops_cluster_compact_revision[5m]))
            == max by (cluster) (last_over_time(etcdops_cluster_compact_revision[5m] offset 90m))
        for: "30m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
          source: "exporter"
      - alert: "EtcdKeysFlood"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} has {{ $value | humanize }} keys in the {{ $labels.group }} group, far more than expected."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md"
          summary: "The etcd key count is unusually high."
        expr: |
          max by (cluster, group) (etcdops_keyspace_group_keys{prefix!~".+/events/"}) > 20000  # and far more than yesterday
            unless max by (cluster, group) (etcdops_keyspace_group_keys{prefix!~".+/events/"})
              <= 3 * max by (cluster, group) (etcdops_keyspace_group_keys{prefix!~".+/events/"} offset 1d)
            and on (cluster) etcdops_keyspace_group_keys{prefix!~".+/events/"} offset 1d
          or max by (cluster, group) (etcdops_keyspace_group_keys{prefix!~".+/events/"}) > 100000  # and too many for the pods
            unless max by (cluster, group) (etcdops_keyspace_group_keys{prefix!~".+/events/"})
              <= ignoring (group) group_left 5 * max by (cluster) (etcdops_keyspace_group_keys{group="pods"})
        for: "15m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
          source: "exporter"
      - alert: "EtcdDiskLow"
        annotations:
          description: "The {{ $labels.disk }} disk of member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} has only {{ $value | humanize1024 }}B free."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDiskLow.md"
          summary: "An etcd member is running out of disk space."
        expr: |
          min by (cluster, member, disk) (
            etcdops_endpoint_disk_free_bytes < clamp(0.1 * etcdops_endpoint_disk_size_bytes, 64000000, 1000000000)
            or etcdops_endpoint_disk_free_bytes{disk="data"} < clamp(0.1 * etcdops_endpoint_disk_size_bytes, 64000000, 1000000000)
              + ignoring (disk) group_left 1.2 * etcdops_endpoint_db_in_use_bytes
          )
        for: "10m"
        keep_firing_for: "5m"
        labels:
          reason: "bytes"
          severity: "warning"
          source: "exporter"
      - alert: "EtcdDiskLow"
        annotations:
          description: "The {{ $labels.disk }} disk of member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} has only {{ $value }} inodes free."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDiskLow.md"
          summary: "An etcd member is running out of disk space."
        expr: "min by (cluster, member, disk) (etcdops_endpoint_disk_free_inodes) < 1000"
        for: "10m"
        keep_firing_for: "5m"
        labels:
          reason: "inodes"
          severity: "warning"
          source: "exporter"
      - alert: "EtcdBackupStale"
        annotations:
          description: "Backup store {{ $labels.store }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} {{ if $value }}has no valid backup from the last 2 backup intervals{{ else }}cannot be read, or its newest backup has outdated data{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md"
          summary: "There is no recent etcd backup or restore drill."
        expr: |
          group by (cluster, store) (last_over_time(etcdops_backup_interval_seconds[5m]))
            unless on (cluster, store) time() - last_over_time(etcdops_backup_accepted_timestamp_seconds[1h])
              < 2 * last_over_time(etcdops_backup_interval_seconds[1h])
          or max by (cluster, store) (etcdops_backup_store_up) == 0
          or max by (cluster, store) (etcdops_backup_matches_cluster{check="age"}) == 0
        for: "15m"
        keep_firing_for: "2m"
        labels:
          severity: "warning"
          source: "exporter"
      - alert: "EtcdBackupStale"
        annotations:
          description: "No restore drill has run for backup store {{ $labels.store }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} in the last 2 drill intervals."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md"
          summary: "There is no recent etcd backup or restore drill."
        expr: |
          group by (cluster, store) (last_over_time(etcdops_backup_restore_drill_interval_seconds[5m]))
          unless on (cluster, store) time() - last_over_time(etcdops_backup_restore_drill_timestamp_seconds[1h])
            < 2 * last_over_time(etcdops_backup_restore_drill_interval_seconds[1h])
        for: "30m"
        labels:
          reason: "restore_drill"
          severity: "warning"
          source: "exporter"
      - alert: "EtcdBackupInvalid"
        annotations:
          description: "The newest backup of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} in store {{ $labels.store }} is damaged or belongs to another cluster, or the last restore drill failed."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupInvalid.md"
          summary: "An etcd backup is invalid or failed a restore drill."
        expr: |
          min by (cluster, store) (
            etcdops_backup_verified and topk by (cluster, store) (1, etcdops_backup_timestamp_seconds)
          ) == 0
          or min by (cluster, store) (
            etcdops_backup_restore_drill_success and topk by (cluster, store) (1, etcdops_backup_restore_drill_timestamp_seconds)
          ) == 0
        for: "5m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
          source: "exporter"
  - name: "etcdops-exporter-monitoring"
    rules:
      - alert: "EtcdExporterDown"
        annotations:
          description: "Prometheus has no metrics from etcd_exporter{{ with $labels.instance }} at {{ . }}{{ end }}{{ with $labels.cluster }} for cluster {{ . }}{{ end }}. Alerts that depend on the exporter cannot fire."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdExporterDown.md"
          summary: "The etcd exporter cannot be scraped."
        expr: |
          max by (cluster) (up{job=~"etcd_cluster|.*etcd[-_]exporter", cluster!=""}) == 0
          or group by (cluster, instance) (up{job=~"etcd_cluster|.*etcd[-_]exporter"} == 0 unless on (instance) up{job=~"etcd_cluster|.*etcd[-_]exporter", cluster!=""})
          or group by (cluster) (  # the targets have disappeared
            last_over_time(etcdops_endpoint_up[1h])
            unless on (cluster) (etcdops_endpoint_up or up{job=~"etcd_cluster|.*etcd[-_]exporter"})
            unless on (instance) up{job=~"etcd_cluster|.*etcd[-_]exporter"}
          )
          or on () absent(up{job=~"etcd_cluster|.*etcd[-_]exporter"} or etcdops_endpoint_up or etcd_server_has_leader{job=~".*etcd"})
        for: "5m"
        keep_firing_for: "7m"
        labels:
          severity: "warning"
          source: "exporter"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "{{ if $labels.instance }}Prometheus cannot scrape exporter {{ $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }}, so the disk and the backups on its node are not monitored{{ else }}Prometheus has the exporter's alerts, but no exporter to scrape{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          group by (cluster, instance) (
            up{job=~"etcd_cluster|.*etcd[-_]exporter", cluster!=""} == 0 and on (cluster) up{job=~"etcd_cluster|.*etcd[-_]exporter", cluster!=""} == 1
            unless on (cluster) etcdops_member_healthy == 0
          )
          or absent_over_time(etcdops_endpoint_up[45m]) and on () etcd_server_has_leader{job=~".*etcd"}
            unless on () up{job=~"etcd_cluster|.*etcd[-_]exporter"}
        for: "15m"
        labels:
          reason: "exporter"
          severity: "warning"
          source: "exporter"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "The exporter cannot fully check cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} (reason: {{ $labels.reason }}{{ with or $labels.url $labels.member $labels.collector }}, {{ . }}{{ end }})."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          group by (cluster, reason, url, member, collector) (last_over_time(etcdops_exporter_problem[2m]))
          unless on (cluster, member) etcdops_member_healthy{member!=""}
        for: "15m"
        labels:
          severity: "warning"
          source: "exporter"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "An exporter{{ with $labels.cluster }} of cluster {{ . }}{{ end }} rejected a new configuration and kept the previous one."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: "min by (cluster) (last_over_time(etcdops_exporter_config_last_reload_successful[2m])) == 0"
        for: "15m"
        labels:
          reason: "configuration"
          severity: "warning"
          source: "exporter"

