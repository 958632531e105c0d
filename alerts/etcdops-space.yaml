# Generated from mixin/ by make generate: do not edit.
groups:
  - name: "etcdops-space"
    rules:
      - alert: "EtcdAlarmNoSpace"
        annotations:
          description: "{{ with $labels.member }}Member {{ . }}{{ else }}A member{{ end }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} has reached its quota. Compact the history, delete keys if necessary, defragment the members, and then disarm the NOSPACE alarm."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdAlarmNoSpace.md"
          summary: "The etcd database is full and writes are being rejected."
        expr: |
          max by (cluster, member) (
            etcdops_alarm_active{alarm="NOSPACE"} unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off
            or on (cluster)
            last_over_time(etcdops_alarm_active{alarm="NOSPACE"}[5m])
          ) == 1
          or on (cluster, etcd_job)
          max by (cluster, etcd_job) (cluster_alarm:etcd_alarm_active:max{alarm="NOSPACE"})
        keep_firing_for: "1m"
        labels:
          severity: "critical"
      - expr: |
          predict_linear(cluster_member:etcdops_quota:in_use_peak[1h], 4 * 3600) > 1
          and cluster_member:etcdops_quota:in_use > 0.3
          and
          max_over_time(cluster_member:etcdops_quota:in_use[15m]) - min_over_time(cluster_member:etcdops_quota:in_use[15m])
          > (1 - cluster_member:etcdops_quota:in_use) / (4 * 4) / 2
          or
          predict_linear(cluster_member:etcdops_quota:used[10m], 50 * 60) > 1
          and cluster_member:etcdops_quota:in_use > 0.35
          and delta(cluster_member:etcdops_quota:used[6m]) > 0
        record: "cluster_member:etcdops_quota:full_soon"
      - alert: "EtcdQuotaLow"
        annotations:
          description: "The database of {{ with $labels.member }}member {{ . }} of {{ end }}cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} is using {{ $value | humanizePercentage }} of its {{ if not $labels.member }}assumed {{ end }}quota. Usage is above {{ 0.9 | humanizePercentage }} or is expected to reach the quota within 4 hours."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
          summary: "The etcd database is filling up."
        expr: |
          (
            cluster_member:etcdops_quota:used > 0.9
            or
            cluster_member:etcdops_quota:used and cluster_member:etcdops_quota:full_soon
          )
          unless on (cluster, etcd_job) ALERTS{alertname="EtcdAlarmNoSpace"}
        for: "10m"
        keep_firing_for: "5m"
        labels:
          severity: "critical"
      - alert: "EtcdQuotaLow"
        annotations:
          description: "The database of {{ with $labels.member }}member {{ . }} of {{ end }}cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} is using {{ $value | humanizePercentage }} of its {{ if not $labels.member }}assumed {{ end }}quota. Usage is above {{ 0.75 | humanizePercentage }} or is expected to reach the quota within 24 hours."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
          summary: "The etcd database is filling up."
        expr: |
          cluster_member:etcdops_quota:used > 0.75
          or
          cluster_member:etcdops_quota:used
          and cluster_member:etcdops_quota:predicted > 1
          and cluster_member:etcdops_quota:in_use > 0.3
        for: "30m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - alert: "EtcdFragmented"
        annotations:
          description: "Defragmenting member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} would free {{ $value | humanizePercentage }} of its database file."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdFragmented.md"
          summary: "The etcd database is fragmented."
        expr: |
          1 - cluster_member:etcdops_db_in_use_bytes:max / cluster_member:etcdops_db_size_bytes:max > 0.5
          and
          (
            cluster_member:etcdops_quota:reclaimable > 0.2
            or
            cluster_member:etcdops_db_in_use_bytes:max > 104857600
          )
        for: "2h"
        labels:
          severity: "warning"
      - alert: "EtcdCompactionStalled"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} added {{ $value | humanize }} revisions in the last 90m without a compaction. The database will keep growing until it is full."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCompactionStalled.md"
          summary: "The etcd history is not being compacted."
        expr: |
          cluster:etcdops_revision:max - cluster:etcdops_revision:max offset 90m > 1000
          and
          cluster:etcdops_compact_revision:max == cluster:etcdops_compact_revision:max offset 90m
        for: "30m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - expr: |
          (
            cluster_source_group:etcdops_keys:max > 20000
            or
            cluster_source_group:etcdops_keys:max > on (cluster) group_left
            20000 * clamp_min(max by (cluster) (cluster_member:etcdops_db_quota_bytes:max) / 2 ^ 31, 0.1)
          )
          > 3 * cluster_source_group:etcdops_keys:usual
        record: "cluster_source_group:etcdops_keys:multiplied"
      - expr: |
          (
            cluster_source_group:etcdops_keys:max > 500000
            unless on (cluster, etcd_job) (
              cluster_member:etcdops_quota:in_use{member!=""} < 0.2
              unless on (cluster) cluster_source_group:etcdops_keys:max{group="pods"}
            )
            or
            cluster_source_group:etcdops_keys:max{group="events"} > 100000
            or
            cluster_source_group:etcdops_keys:max > 100000 > 1.2 * cluster_source_group:etcdops_keys:usual
          )
          unless
          cluster_source_group:etcdops_keys:max <= ignoring (group) group_left 5 * cluster_source_group:etcdops_keys:max{group="pods"}
        record: "cluster_source_group:etcdops_keys:excessive"
      - expr: |
          cluster_source_group:etcdops_keys:multiplied or cluster_source_group:etcdops_keys:excessive
        record: "cluster_source_group:etcdops_keys:flood"
      - alert: "EtcdKeysFlood"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} has {{ $value | humanize }} keys in the {{ $labels.group }} group, far more than expected."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md"
          summary: "The etcd key count is unusually high."
        expr: |
          max by (cluster, group, source) (
            cluster_source_group:etcdops_keys:flood{source="exporter"}
            or on (cluster)
            cluster_source_group:etcdops_keys:flood{source="apiserver"}
            unless on () (etcdops:single_cluster:info and on () cluster_source_group:etcdops_keys:flood{source="exporter"})
          )
        for: "15m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - expr: |
          cluster_member_disk:etcdops_disk_free_bytes:min
          - clamp(0.1 * cluster_member_disk:etcdops_disk_size_bytes:min, 64000000, 1000000000)
          or
          cluster_member_disk:etcdops_disk_free_bytes:min - 1000000000
        record: "cluster_member_disk:etcdops_disk_spare_bytes:min"
      - alert: "EtcdDiskLow"
        annotations:
          description: "Disk \"{{ $labels.disk }}\" on member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} has only {{ $value | humanize1024 }}B free."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDiskLow.md"
          summary: "An etcd member is running out of disk space."
        expr: |
          cluster_member_disk:etcdops_disk_free_bytes:min
          and
          (
            cluster_member_disk:etcdops_disk_spare_bytes:min < 0
            or
            cluster_member_disk:etcdops_disk_spare_bytes:min{disk!="wal"}
            < ignoring (disk) group_left 1.2 * cluster_member:etcdops_db_in_use_bytes:max
          )
        for: "10m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - alert: "EtcdDiskLow"
        annotations:
          description: "Disk \"{{ $labels.disk }}\" on member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} has only {{ $value }} inodes free."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDiskLow.md"
          summary: "An etcd member is running out of inodes."
        expr: |
          cluster_member_disk:etcdops_disk_free_inodes:min < 1000
        for: "10m"
        keep_firing_for: "5m"
        labels:
          reason: "inodes"
          severity: "warning"

