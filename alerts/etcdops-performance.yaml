# Generated from mixin/ by make generate: do not edit.
groups:
  - name: "etcdops-performance"
    rules:
      - expr: "group by (cluster, etcd_job) (last_over_time(ALERTS{alertname=~\"EtcdQuorumLost|EtcdAlarmNoSpace\"}[10m]))"
        record: "cluster:etcdops_outage:info"
      - expr: |
          cluster:etcd_errors:ratio_1h > 14.4 * (1 - 0.999)
          and cluster:etcd_errors:ratio_5m > 14.4 * (1 - 0.999)
        record: "cluster:etcd_errors:burning_fast"
      - alert: "EtcdErrorBudgetBurn"
        annotations:
          description: "{{ $value | humanizePercentage }} of recent requests to cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} have failed. The availability objective is {{ 0.999 | humanizePercentage }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdErrorBudgetBurn.md"
          summary: "Too many etcd requests are failing."
        expr: |
          cluster:etcd_errors:burning_fast unless cluster:etcdops_outage:info
          or on (cluster)
          cluster:apiserver_etcd_errors:ratio_5m > 0.25
          unless on (cluster) cluster:etcdops_outage:info
          unless on () (etcdops:single_cluster:info and on () (cluster:etcd_errors:burning_fast or cluster:etcdops_outage:info))
        for: "2m"
        labels:
          severity: "critical"
      - expr: |
          cluster:etcd_errors:ratio_6h > 6 * (1 - 0.999) and cluster:etcd_errors:ratio_30m > 6 * (1 - 0.999)
          or
          cluster:etcd_errors:ratio_3d > 1 - 0.999 and cluster:etcd_errors:ratio_6h > 1 - 0.999
          or
          cluster:etcd_method_errors:ratio_5m > 0.01
          or
          0 * max by (cluster, etcd_job) (cluster_member:etcd_proposals_failed:rate5m > 5)
        record: "cluster:etcd_errors:burning"
      - alert: "EtcdErrorBudgetBurn"
        annotations:
          description: "{{ if $value }}{{ $value | humanizePercentage }} of recent requests to cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} have failed, either across the cluster or for a single gRPC method on one member. The availability objective is {{ 0.999 | humanizePercentage }}{{ else }}More than 5 raft proposals per second are failing on a member of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }}{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdErrorBudgetBurn.md"
          summary: "Too many etcd requests are failing."
        expr: |
          cluster:etcd_errors:burning unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
          or on (cluster)
          cluster:apiserver_etcd_errors:ratio_5m > 0.01
          unless on (cluster) cluster:etcdops_outage:info
          unless on () (etcdops:single_cluster:info and on () (cluster:etcd_errors:burning or cluster:etcdops_outage:info))
        for: "15m"
        labels:
          severity: "warning"
      - expr: |
          (
            cluster_member:etcdops_read_seconds:median > 0.25
            or on (cluster, etcd_job)
            (
              cluster_member:etcd_request_seconds:p99 > 0.15
              or
              0 * (cluster_member:etcd_slow_requests:increase5m > 20)
              unless
              cluster_member:etcd_slow_requests:increase5m <= 0.05 * cluster_member:etcd_operations:increase5m
            )
          )
          unless avg_over_time(cluster_member:etcdops_healthy:max[3m]) < 0.5
        record: "cluster_member:etcdops_request_seconds:slow"
      - alert: "EtcdRequestsSlow"
        annotations:
          description: "Some requests to {{ with $labels.member }}member {{ . }} of {{ end }}cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} {{ if $value }}are taking {{ $value | humanizeDuration }} or longer{{ else }}are slow. etcd is reporting many slow applies or slow read indexes{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsSlow.md"
          summary: "etcd requests are slow."
        expr: |
          cluster_member:etcdops_request_seconds:slow
          or on (cluster)
          (cluster:apiserver_etcd_request_seconds:mean > 0.25 or cluster:apiserver_etcd_list_seconds:mean > 5)
          unless on (cluster) cluster:etcdops_outage:info
          unless on () (etcdops:single_cluster:info and on () (cluster_member:etcdops_request_seconds:slow or cluster:etcdops_outage:info))
        for: "10m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - alert: "EtcdDiskSlow"
        annotations:
          description: "The 99th percentile disk write latency on member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} is {{ $value | humanizeDuration }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDiskSlow.md"
          summary: "An etcd member has a slow disk."
        expr: |
          cluster_member:etcd_wal_fsync_seconds:p99 > 0.5
          or
          cluster_member:etcd_backend_commit_seconds:p99 > 0.25
          or
          cluster_member:etcd_wal_fsync_seconds:p99 and cluster_member:etcd_wal_fsync_seconds:median > 0.13
        for: "10m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - alert: "EtcdMemoryHigh"
        annotations:
          description: "Member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} is using {{ $value | humanizePercentage }} of its memory limit."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemoryHigh.md"
          summary: "An etcd member is close to its memory limit."
        expr: |
          cluster_member:etcd_memory_bytes:max / cluster_member:etcd_memory_limit_bytes:min > 0.8
        for: "15m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - alert: "EtcdFileDescriptorsLow"
        annotations:
          description: "Member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} is using {{ $value | humanizePercentage }} of the file descriptors available to clients. At the limit, etcd stops accepting connections."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdFileDescriptorsLow.md"
          summary: "An etcd member is running out of file descriptors."
        expr: |
          cluster_member:etcd_file_descriptors:used > 0.8
        for: "5m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - alert: "EtcdWatchersHigh"
        annotations:
          description: "Member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} has {{ $value | humanize }} watchers{{ if le $value 1000000e0 }}, and the number is still growing{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdWatchersHigh.md"
          summary: "An etcd member has too many watchers."
        expr: |
          cluster_member:etcd_watchers:max > 10000
          and cluster_member:etcd_watchers:max > 1.5 * cluster_member:etcd_watchers:min1d
          and
          (cluster_member:etcd_watchers:max - cluster_member:etcd_watchers:min1d) / 2 < on (cluster, etcd_job) group_left
          sum by (cluster, etcd_job) (cluster_member:etcd_watchers:max) - cluster:etcd_watchers:min1d
          and avg_over_time(cluster_member:etcd_watchers:max[5m]) > 1.002 * avg_over_time(cluster_member:etcd_watchers:max[5m] offset 10m)
          or
          cluster_member:etcd_watchers:max > 1000000
        for: "20m"
        keep_firing_for: "10m"
        labels:
          reason: "growing"
          severity: "warning"
      - alert: "EtcdWatchersHigh"
        annotations:
          description: "Member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} has {{ $value | humanize }} watchers that are not keeping up with changes."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdWatchersHigh.md"
          summary: "An etcd member has too many slow watchers."
        expr: |
          quantile_over_time(0.5, cluster_member:etcd_slow_watchers:max[5m]) > 100
          or
          quantile_over_time(0.5, cluster_member:etcd_slow_watchers:max[5m]) > 10 > 0.1 * cluster_member:etcd_watchers:max
        for: "15m"
        keep_firing_for: "5m"
        labels:
          reason: "slow"
          severity: "warning"

