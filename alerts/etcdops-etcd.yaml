# Generated from mixin/ by make generate: do not edit.
groups:
  - interval: "30s"
    name: "etcdops-etcd-outages"
    rules:
      - alert: "EtcdQuorumLost"
        annotations:
          description: "At least half of the members of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} have no leader or cannot be scraped. Do not restart a running member before you have saved a snapshot from it."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuorumLost.md"
          summary: "etcd has lost quorum and all writes are failing."
        expr: |
          avg by (cluster, namespace, job) (etcd_server_has_leader{job=~".*etcd", via=""} or up{job=~".*etcd", via=""}) <= 0.5
          and on (cluster, namespace, job) max_over_time(up{job=~".*etcd", via=""}[6h]) == 1
          unless on (cluster, namespace, job) (etcd_server_has_leader{job=~".*etcd", via=""} == 1
            and on (cluster, namespace, job, instance, member) etcd_network_active_peers{job=~".*etcd", via=""} == 1)
        for: "2m30s"
        keep_firing_for: "3m"
        labels:
          severity: "critical"
          source: "etcd"
      - alert: "EtcdAlarmNoSpace"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} has reached its quota. Compact the history, delete keys if necessary, defragment the members, and then disarm the NOSPACE alarm."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdAlarmNoSpace.md"
          summary: "The etcd database is full and writes are being rejected."
        expr: |
          max by (cluster, namespace, job) (etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""} / etcd_server_quota_backend_bytes{job=~".*etcd", via=""}) >= 1
          or max by (cluster, namespace, job) (etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""} / etcd_server_quota_backend_bytes{job=~".*etcd", via=""}) > 0.95
            and on (cluster, namespace, job) increase(grpc_server_handled_total{grpc_method=~"Put|Txn|LeaseGrant", grpc_code="ResourceExhausted", job=~".*etcd", via=""}[2m]) > 0
          or max by (cluster, namespace, job) (increase(etcd_mvcc_put_total{job=~".*etcd", via=""}[2m])) == 0
            and on (cluster, namespace, job) increase(grpc_server_handled_total{grpc_method=~"Put|Txn|LeaseGrant", grpc_code="ResourceExhausted", job=~".*etcd", via=""}[2m]) > 10
        for: "1m"
        keep_firing_for: "30s"
        labels:
          severity: "critical"
          source: "etcd"
  - name: "etcdops-etcd-direct"
    rules:
      - alert: "EtcdMemberDown"
        annotations:
          description: "Member {{ or $labels.member $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is down, has no leader, or is restarting repeatedly."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberDown.md"
          summary: "An etcd member is down, unhealthy, or restarting repeatedly."
        expr: |
          group by (cluster, namespace, job, instance, member) (
            avg_over_time(up{job=~".*etcd", via=""}[2m]) <= 0.5
            or avg_over_time(etcd_server_has_leader{job=~".*etcd", via=""}[2m]) <= 0.5
            or changes(process_start_time_seconds{job=~".*etcd", via=""}[1h]) >= 3 and up{job=~".*etcd", via=""}
          ) and on (cluster, namespace, job) max_over_time(up{job=~".*etcd", via=""}[6h]) == 1
        for: "5m"
        keep_firing_for: "4m"
        labels:
          severity: "warning"
          source: "etcd"
      - alert: "EtcdMemberNotJoined"
        annotations:
          description: "Member {{ or $labels.member $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is still a learner."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberNotJoined.md"
          summary: "A new etcd member has not joined the cluster."
        expr: "max by (cluster, namespace, job, instance, member) (last_over_time(etcd_server_is_learner{job=~\".*etcd\", via=\"\"}[2m])) == 1"
        for: "32m"
        labels:
          severity: "warning"
          source: "etcd"
      - alert: "EtcdLeaderChanges"
        annotations:
          description: "The leader of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} changed {{ $value }} times in the last 15 minutes. Writes stall during each election."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdLeaderChanges.md"
          summary: "etcd leader elections are too frequent."
        expr: |
          max by (cluster, namespace, job) (round(increase(etcd_server_leader_changes_seen_total{job=~".*etcd", via=""}[15m]))) >= 3
          unless max by (cluster, namespace, job) (round(increase(etcd_server_leader_changes_seen_total{job=~".*etcd", via=""}[15m])))
            < 3 + sum by (cluster, namespace, job) (changes(process_start_time_seconds{job=~".*etcd", via=""}[15m]))
          unless on (cluster) changes(etcdops_endpoint_raft_term[15m]) > 0
        for: "5m"
        keep_firing_for: "1m"
        labels:
          severity: "warning"
          source: "etcd"
      - alert: "EtcdQuotaLow"
        annotations:
          description: "The database of member {{ or $labels.member $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is using {{ $value | humanizePercentage }} of its quota. That is above {{ 0.9 | humanizePercentage }}, or it is expected to be full within 4 hours."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
          summary: "The etcd database is filling up."
        expr: |
          max by (cluster, namespace, job, instance, member) (
            last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""}[2m]) / last_over_time(etcd_server_quota_backend_bytes{job=~".*etcd", via=""}[2m]) > 0.9
            or etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""} / etcd_server_quota_backend_bytes{job=~".*etcd", via=""} and (
              predict_linear(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""}[10m], 50 * 60) > etcd_server_quota_backend_bytes{job=~".*etcd", via=""}  # a surge
                and delta(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""}[6m]) > 0
              or (1 + 4) * max_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd", via=""}[1h])  # the trend of hourly peaks
                - 4 * max_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd", via=""}[1h] offset 1h) > etcd_server_quota_backend_bytes{job=~".*etcd", via=""}
                and max_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd", via=""}[6m]) > max_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd", via=""}[1h] offset 6m)
            ) unless etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd", via=""} / etcd_server_quota_backend_bytes{job=~".*etcd", via=""} < 0.3
          )
          unless on (cluster, namespace, job) (etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""} / etcd_server_quota_backend_bytes{job=~".*etcd", via=""} >= 1
            or etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""} / etcd_server_quota_backend_bytes{job=~".*etcd", via=""} > 0.95
              and on (cluster, namespace, job) increase(grpc_server_handled_total{grpc_method=~"Put|Txn|LeaseGrant", grpc_code="ResourceExhausted", job=~".*etcd", via=""}[2m]) > 0)
          unless on (cluster) etcdops_alarm_active{alarm="NOSPACE"} == 1
        for: "11m"
        keep_firing_for: "3m"
        labels:
          severity: "critical"
          source: "etcd"
      - alert: "EtcdQuotaLow"
        annotations:
          description: "The database of member {{ or $labels.member $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is using {{ $value | humanizePercentage }} of its quota. That is above {{ 0.75 | humanizePercentage }}, or it is expected to be full within 24 hours."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
          summary: "The etcd database is filling up."
        expr: |
          max by (cluster, namespace, job, instance, member) (
            last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""}[2m]) / last_over_time(etcd_server_quota_backend_bytes{job=~".*etcd", via=""}[2m]) > 0.75
            or etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""} / etcd_server_quota_backend_bytes{job=~".*etcd", via=""}
              and predict_linear(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""}[6h], 24 * 3600) > etcd_server_quota_backend_bytes{job=~".*etcd", via=""}
              and delta(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""}[20m]) > 0
              and etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""} offset 1h
              unless etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd", via=""} / etcd_server_quota_backend_bytes{job=~".*etcd", via=""} < 0.3
          )
          unless on (cluster, namespace, job) (etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""} / etcd_server_quota_backend_bytes{job=~".*etcd", via=""} >= 1
            or etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""} / etcd_server_quota_backend_bytes{job=~".*etcd", via=""} > 0.95
              and on (cluster, namespace, job) increase(grpc_server_handled_total{grpc_method=~"Put|Txn|LeaseGrant", grpc_code="ResourceExhausted", job=~".*etcd", via=""}[2m]) > 0)
          unless on (cluster) etcdops_alarm_active{alarm="NOSPACE"} == 1
        for: "31m"
        keep_firing_for: "3m"
        labels:
          severity: "warning"
          source: "etcd"
      - alert: "EtcdFragmented"
        annotations:
          description: "Defragmenting member {{ or $labels.member $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} would free {{ $value | humanizePercentage }} of its database file."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdFragmented.md"
          summary: "The etcd database is fragmented."
        expr: |
          max by (cluster, namespace, job, instance, member) (
            1 - last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd", via=""}[5m]) / last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd", via=""}[5m]) > 0.5
            and last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd", via=""}[5m]) > 104857600
          )
        for: "2h1m"
        labels:
          severity: "warning"
          source: "etcd"
      - alert: "EtcdCompactionStalled"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} added {{ $value | humanize }} revisions in the last 90m without a compaction."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCompactionStalled.md"
          summary: "The etcd history is not being compacted."
        expr: |
          max by (cluster, namespace, job) (
            etcd_debugging_mvcc_current_revision{job=~".*etcd", via=""} - etcd_debugging_mvcc_current_revision{job=~".*etcd", via=""} offset 90m > 1000
            and etcd_debugging_mvcc_compact_revision{job=~".*etcd", via=""} == etcd_debugging_mvcc_compact_revision{job=~".*etcd", via=""} offset 90m
          )
        for: "31m"
        keep_firing_for: "3m"
        labels:
          severity: "warning"
          source: "etcd"
      - alert: "EtcdDataInconsistent"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is rejecting writes because of the CORRUPT alarm."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDataInconsistent.md"
          summary: "etcd members have inconsistent data."
        expr: |
          sum by (cluster, namespace, job) (
            increase(grpc_server_handled_total{grpc_method=~"Put|Txn|LeaseGrant", grpc_code="DataLoss", job=~".*etcd", via=""}[2m])
          ) > 0
        for: "1m"
        keep_firing_for: "2m"
        labels:
          severity: "critical"
          source: "etcd"
      - alert: "EtcdRevisionRegressed"
        annotations:
          description: "The revision of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} decreased by at least {{ $value | humanize }}, probably in a restore without a revision bump. Clients with open watches, such as Kubernetes components, will miss changes until they are restarted."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRevisionRegressed.md"
          summary: "The etcd revision has decreased, and clients are missing changes."
        expr: |
          max by (cluster, namespace, job) (max_over_time(etcd_debugging_mvcc_current_revision{job=~".*etcd", via=""}[1h]))
          - max by (cluster, namespace, job) (etcd_debugging_mvcc_current_revision{job=~".*etcd", via=""}) > 0
          and on (cluster, namespace, job) etcd_server_is_leader{job=~".*etcd", via=""} == 1
        for: "2m"
        keep_firing_for: "55m"
        labels:
          severity: "critical"
          source: "etcd"
  - name: "etcdops-etcd"
    rules:
      - alert: "EtcdRequestsFailing"
        annotations:
          description: "{{ $value | humanizePercentage }} of recent requests to cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} have failed."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsFailing.md"
          summary: "Too many etcd requests are failing."
        expr: |
          (sum by (cluster, namespace, job) (
            increase(grpc_server_handled_total{grpc_method=~"Range|Put|DeleteRange|Txn|LeaseGrant", grpc_code=~"Unknown|Unavailable|Internal|DeadlineExceeded", job=~".*etcd"}[5m])
            unless on (cluster, namespace, job, instance, member) min_over_time(etcd_server_has_leader{job=~".*etcd"}[5m]) == 0
          ) > 20)
          / sum by (cluster, namespace, job) (increase(grpc_server_started_total{grpc_method=~"Range|Put|DeleteRange|Txn|LeaseGrant", job=~".*etcd"}[5m])) > 0.05
        for: "5m"
        keep_firing_for: "5m"
        labels:
          severity: "critical"
          source: "etcd"
      - alert: "EtcdRequestsFailing"
        annotations:
          description: "On a member of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }}, {{ if $value }}{{ $value | humanizePercentage }} of the requests for one method are failing{{ else }}more than 5 raft proposals per second are failing{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsFailing.md"
          summary: "Too many etcd requests are failing."
        expr: |
          max by (cluster, namespace, job) ((
            (sum without (grpc_code) (
              increase(grpc_server_handled_total{grpc_method=~"Range|Put|DeleteRange|Txn|LeaseGrant", grpc_code=~"Unknown|Unavailable|Internal|DeadlineExceeded|ResourceExhausted", job=~".*etcd"}[5m])
            ) > 20)
            / increase(grpc_server_started_total{grpc_method=~"Range|Put|DeleteRange|Txn|LeaseGrant", job=~".*etcd"}[5m]) > 0.01
            or 0 * (rate(etcd_server_proposals_failed_total{job=~".*etcd"}[5m]) > 5)
          ) unless on (cluster, namespace, job, instance, member) min_over_time(etcd_server_has_leader{job=~".*etcd"}[5m]) == 0)
          unless on (cluster, namespace, job) max_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd"}[5m]) / etcd_server_quota_backend_bytes{job=~".*etcd"} > 0.95
        for: "15m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
          source: "etcd"
      - alert: "EtcdRequestsSlow"
        annotations:
          description: "Some requests to member {{ or $labels.member $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} {{ if $value }}are taking {{ $value | humanizeDuration }} or longer{{ else }}are slow. etcd is reporting many slow applies or slow read indexes{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsSlow.md"
          summary: "etcd requests are slow."
        expr: |
          max by (cluster, namespace, job, instance, member) (
            histogram_quantile(0.99, rate(grpc_server_handling_seconds_bucket{grpc_method=~"Range|Put|DeleteRange|Txn|LeaseGrant", job=~".*etcd"}[5m])) > 0.15
            or 0 * (increase(etcd_server_slow_apply_total{job=~".*etcd"}[5m])  # many, and a large share, with the value 0
              + increase(etcd_server_slow_read_indexes_total{job=~".*etcd"}[5m]) > 20
              > 0.05 * (increase(etcd_mvcc_range_total{job=~".*etcd"}[5m])
                + increase(etcd_server_proposals_applied_total{job=~".*etcd"}[5m])))
          ) unless on (cluster, namespace, job, instance, member) min_over_time(etcd_server_has_leader{job=~".*etcd"}[5m]) == 0
        for: "12m"
        keep_firing_for: "3m"
        labels:
          severity: "warning"
          source: "etcd"
      - alert: "EtcdMemberDown"
        annotations:
          description: "The members of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} cannot reach member {{ $labels.To }}, and Prometheus has no metrics from it."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberDown.md"
          summary: "An etcd member is down, unhealthy, or restarting repeatedly."
        expr: |
          group by (cluster, namespace, job, To) (increase(etcd_network_peer_sent_failures_total{job=~".*etcd"}[2m]) > 1.5)
          unless on (cluster, namespace, job, To) label_replace(etcd_server_id{job=~".*etcd"}, "To", "$1", "server_id", "(.*)")
          unless on (cluster, namespace, job) up{job=~".*etcd", via=""} == 0
          unless on (cluster) etcdops_member_healthy == 0
        for: "5m"
        keep_firing_for: "2m"
        labels:
          reason: "no_target"
          severity: "warning"
          source: "etcd"
      - alert: "EtcdPeerUnreachable"
        annotations:
          description: "Member {{ or $labels.member $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} {{ if $value }}has a 99th percentile round-trip time of {{ $value | humanizeDuration }} to member {{ $labels.To }}{{ else }}cannot reach member {{ $labels.To }}, although both are running{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdPeerUnreachable.md"
          summary: "The connection between two etcd members is down or slow."
        expr: |
          max by (cluster, namespace, job, instance, member, To) (
            label_replace(etcd_network_active_peers{job=~".*etcd"} == 0, "To", "$1", "Remote", "(.*)")
            or 0 * (increase(etcd_network_peer_sent_failures_total{job=~".*etcd"}[2m]) > 1.5)
            or histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*etcd"}[5m])) > 0.15
          )
          and on (cluster, namespace, job, instance, member) etcd_server_has_leader{job=~".*etcd"} == 1
          and on (cluster, namespace, job, To) label_replace(
            etcd_server_id{job=~".*etcd"} and ignoring (server_id) etcd_server_has_leader{job=~".*etcd"} == 1, "To", "$1", "server_id", "(.*)")
        for: "10m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
          source: "etcd"
      - alert: "EtcdDiskSlow"
        annotations:
          description: "The disk of member {{ or $labels.member $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} {{ if $value }}takes {{ $value | humanizeDuration }} for many writes{{ else }}stalled for over a second at least 3 times in 45 minutes. Each stall on the leader can cause an election{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDiskSlow.md"
          summary: "An etcd member's disk is slow or stalls."
        expr: |
          max by (cluster, namespace, job, instance, member) (
            histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd"}[5m])) > 0.5
            or histogram_quantile(0.5, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd"}[5m])) > 0.13
            or histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{job=~".*etcd"}[5m])) > 0.25
            or 0 * (round(increase(etcd_disk_wal_fsync_duration_seconds_count{job=~".*etcd"}[45m])  # rare stalls, with the value 0
              - ignoring (le) increase(etcd_disk_wal_fsync_duration_seconds_bucket{le="1.024", job=~".*etcd"}[45m])) >= 3)
          )
        for: "10m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
          source: "etcd"
      - alert: "EtcdMemoryHigh"
        annotations:
          description: "Member {{ or $labels.member $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is using {{ $value | humanizePercentage }} of its memory limit."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemoryHigh.md"
          summary: "An etcd member is close to its memory limit."
        expr: |
          max by (cluster, namespace, job, instance, member) (
            process_resident_memory_bytes{job=~".*etcd"} / (go_gc_gomemlimit_bytes{job=~".*etcd"} + etcd_mvcc_db_total_size_in_bytes{job=~".*etcd"}) > 0.8
            or process_resident_memory_bytes{job=~".*etcd"} / on (cluster, namespace, pod) group_left min by (cluster, namespace, pod) (
              kube_pod_container_resource_limits{container=~"etcd|etcd-container", resource="memory", job=~".*kube-state-metrics"}) > 0.8
            or label_replace(process_resident_memory_bytes{job=~".*etcd"}, "host", "$1", "instance", "(.*):.*") / on (host) group_left max by (host) (
              label_replace(node_memory_MemTotal_bytes{instance=~".+:.+", job=~".*node.*"}, "host", "$1", "instance", "(.*):.*")) > 0.8
          )
        for: "15m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
          source: "etcd"
      - alert: "EtcdFileDescriptorsLow"
        annotations:
          description: "Member {{ or $labels.member $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is using {{ $value | humanizePercentage }} of the file descriptors available to clients. At the limit, etcd stops accepting connections."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdFileDescriptorsLow.md"
          summary: "An etcd member is running out of file descriptors."
        expr: |
          max by (cluster, namespace, job, instance, member) (
            last_over_time(process_open_fds{job=~".*etcd"}[5m]) / (last_over_time(process_max_fds{job=~".*etcd"}[5m]) - 150)
          ) > 0.8
        for: "5m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
          source: "etcd"
      - alert: "EtcdWatchersHigh"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} has {{ $value | humanize }} watchers, far more than expected."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdWatchersHigh.md"
          summary: "etcd has too many watchers, or too many slow ones."
        expr: |
          sum by (cluster, namespace, job) (etcd_debugging_mvcc_watcher_total{job=~".*etcd"}) > 10000
            > 1.002 * sum by (cluster, namespace, job) (etcd_debugging_mvcc_watcher_total{job=~".*etcd"} offset 10m)  # and still growing
            > 1.5 * (sum by (cluster, namespace, job) (etcd_debugging_mvcc_watcher_total{job=~".*etcd"} offset 1d)  # and far more than yesterday
              or sum by (cluster, namespace, job) (min_over_time(etcd_debugging_mvcc_watcher_total{job=~".*etcd"}[1h])))
          or max by (cluster, namespace, job) (etcd_debugging_mvcc_watcher_total{job=~".*etcd"}) > 1000000
        for: "20m"
        keep_firing_for: "10m"
        labels:
          reason: "growing"
          severity: "warning"
          source: "etcd"
      - alert: "EtcdWatchersHigh"
        annotations:
          description: "Member {{ or $labels.member $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} has {{ $value | humanize }} watchers that are not keeping up with changes."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdWatchersHigh.md"
          summary: "etcd has too many watchers, or too many slow ones."
        expr: "max by (cluster, namespace, job, instance, member) (quantile_over_time(0.5, etcd_debugging_mvcc_slow_watcher_total{job=~\".*etcd\"}[5m])) > 100"
        for: "15m"
        keep_firing_for: "5m"
        labels:
          reason: "slow"
          severity: "warning"
          source: "etcd"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "Prometheus is not scraping etcd's own metrics{{ with $labels.cluster }} with the label cluster={{ . }}{{ end }} in a job that the rules select, so the alerts that need them cannot fire."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          group by (cluster) (etcdops_cluster_has_quorum == 1 unless on (cluster) etcd_server_has_leader{job=~".*etcd"})
          or absent(etcd_server_has_leader{job=~".*etcd"} or up{job=~"etcd_cluster|.*etcd[-_]exporter"}
            or last_over_time(etcdops_endpoint_up[1h]))
        for: "15m"
        labels:
          reason: "no_data"
          severity: "warning"
          source: "etcd"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "The metrics of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} lack the quota or the gRPC counters, so a full database may go unnoticed. Stop dropping them, or set etcdQuotaBytes."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: |
          group by (cluster, namespace, job) (etcd_server_has_leader{job=~".*etcd", via=""})
          unless on (cluster, namespace, job) (
            etcd_server_quota_backend_bytes{job=~".*etcd", via=""}
            and on (cluster, namespace, job) grpc_server_started_total{grpc_method="Range", job=~".*etcd", via=""}
          )
        for: "15m"
        labels:
          reason: "series"
          severity: "warning"
          source: "etcd"

