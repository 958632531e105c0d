# Every rule fires here, so that its annotations are rendered. The other files check when it fires.
rule_files: [../../alerts/etcdops-exporter.yaml, ../../alerts/etcdops-etcd.yaml, ../../alerts/etcdops-apiserver.yaml, ../../alerts/etcdops-remediation.yaml]
evaluation_interval: 5m

tests:
  - name: the exporter's alerts
    interval: 1m
    input_series:
      - {series: 'etcdops_cluster_has_quorum{cluster="lost"}', values: '0x130'}
      - {series: 'etcdops_member_healthy{cluster="prod",member="a"}', values: '0x130'}
      - {series: 'etcdops_member_info{cluster="prod",member_id="8e9e05c52164694d"}', values: '1x130'}
      - {series: 'etcdops_endpoint_view{cluster="prod",member="a",of="cluster_id"}', values: '1x130'}
      - {series: 'etcdops_endpoint_view{cluster="prod",member="b",of="cluster_id"}', values: '2x130'}
      - {series: 'etcdops_alarm_active{cluster="prod",member="a",alarm="CORRUPT"}', values: '1x130'}
      - {series: 'etcdops_cluster_has_quorum{cluster="prod"}', values: '1x130'}
      - {series: 'etcdops_cluster_revision{cluster="prod"}', values: '9000x99 4000x30'}
      - {series: 'etcdops_endpoint_raft_term{cluster="prod",member="a"}', values: '0+1x130'}
      - {series: 'etcdops_endpoint_check_duration_seconds{cluster="prod",member="a",check="linearizable_read"}', values: '0.8x130'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="prod",member="a"}', values: '30x130'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="prod",member="b"}', values: '0x130'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="prod",member="c"}', values: '0x130'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="prod",member="a"}', values: '0x130'}
      - {series: 'etcdops_certificate_not_before_timestamp_seconds{cluster="prod",role="server",url="https://a",subject="a"}', values: '-3e7x130'}
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{cluster="prod",role="server",url="https://a",subject="a"}', values: '180600x130'}
      - {series: 'etcdops_alarm_active{cluster="full",member="a",alarm="NOSPACE"}', values: '1x130'}
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="prod",member="a"}', values: '95x130'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="prod",member="a"}', values: '19x130'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="prod",member="a"}', values: '100x130'}
      - {series: 'etcdops_cluster_revision{cluster="busy"}', values: '0+100x130'}
      - {series: 'etcdops_cluster_compact_revision{cluster="busy"}', values: '0x130'}
      - {series: 'etcdops_keyspace_group_keys{cluster="prod",group="events"}', values: '150000x130'}
      - {series: 'etcdops_endpoint_disk_free_bytes{cluster="prod",member="a",disk="data"}', values: '3e7x130'}
      - {series: 'etcdops_endpoint_disk_size_bytes{cluster="prod",member="a",disk="data"}', values: '1e9x130'}
      - {series: 'etcdops_endpoint_disk_free_inodes{cluster="prod",member="a",disk="wal"}', values: '20x130'}
      - {series: 'etcdops_backup_interval_seconds{cluster="prod",store="local"}', values: '3600x130'}
      - {series: 'etcdops_backup_store_up{cluster="prod",store="remote"}', values: '0x130'}
      - {series: 'etcdops_backup_restore_drill_interval_seconds{cluster="prod",store="local"}', values: '3600x130'}
      - {series: 'etcdops_backup_timestamp_seconds{cluster="prod",store="local"}', values: '1x130'}
      - {series: 'etcdops_backup_verified{cluster="prod",store="local"}', values: '0x130'}
      - {series: 'up{cluster="unseen",job="etcd_cluster",instance="x"}', values: '0x130'}
      - {series: 'up{cluster="nodes",job="etcd_exporter",instance="y"}', values: '0x130'}
      - {series: 'up{cluster="nodes",job="etcd_exporter",instance="z"}', values: '1x130'}
      - {series: 'etcdops_exporter_problem{cluster="prod",reason="tls",url="https://a"}', values: '1x130'}
      - {series: 'etcdops_exporter_config_last_reload_successful{cluster="prod"}', values: '0x130'}
    alert_rule_test:
      - alertname: EtcdQuorumLost
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: lost, severity: critical, source: exporter}
            exp_annotations:
              summary: etcd has lost quorum and all writes are failing.
              description: No member of cluster lost can serve a linearizable read. Do not restart a running member before you have saved a snapshot from it.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuorumLost.md
      - alertname: EtcdMemberDown
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, member: a, severity: warning, source: exporter}
            exp_annotations:
              summary: An etcd member is down, unhealthy, or restarting repeatedly.
              description: Member a of cluster prod is down, has no leader, or is failing repeatedly.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberDown.md
      - alertname: EtcdMemberNotJoined
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, member_id: '8e9e05c52164694d', severity: warning, source: exporter}
            exp_annotations:
              summary: A new etcd member has not joined the cluster.
              description: Member 8e9e05c52164694d of cluster prod has never started or is still a learner.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberNotJoined.md
      - alertname: EtcdMembersDisagree
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, of: cluster_id, severity: critical, source: exporter}
            exp_annotations:
              summary: etcd members disagree about the state of the cluster.
              description: Members of cluster prod disagree about the cluster ID.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMembersDisagree.md
      - alertname: EtcdDataInconsistent
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, member: a, severity: critical, source: exporter}
            exp_annotations:
              summary: etcd members have inconsistent data.
              description: Members of cluster prod have inconsistent data (CORRUPT alarm or diverged revision on a).
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDataInconsistent.md
      - alertname: EtcdRevisionRegressed
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: critical, source: exporter}
            exp_annotations:
              summary: The etcd revision has decreased, and clients are missing changes.
              description: The revision of cluster prod decreased by at least 5k, probably in a restore without a revision bump. Clients with open watches, such as Kubernetes components, will miss changes until they are restarted.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRevisionRegressed.md
      - alertname: EtcdLeaderChanges
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: warning, source: exporter}
            exp_annotations:
              summary: etcd leader elections are too frequent.
              description: Cluster prod had 15 elections in the last 15 minutes. Writes stall during each election.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdLeaderChanges.md
      - alertname: EtcdRequestsSlow
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, member: a, severity: warning, source: exporter}
            exp_annotations:
              summary: etcd requests are slow.
              description: A read from member a of cluster prod typically takes 800ms.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsSlow.md
      - alertname: EtcdClockSkew
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, member: a, severity: warning, source: exporter}
            exp_annotations:
              summary: An etcd member's clock is out of sync.
              description: The clock on member a of cluster prod differs from the members' median by 30s.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdClockSkew.md
      - alertname: EtcdCertificateExpiring
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, role: server, severity: critical, source: exporter, subject: a, url: 'https://a'}
            exp_annotations:
              summary: An etcd certificate is expiring or has expired.
              description: The server certificate a at https://a of cluster prod expires in 2d 0h 0m 0s.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCertificateExpiring.md
          - exp_labels: {cluster: prod, role: server, severity: warning, source: exporter, subject: a, url: 'https://a'}
            exp_annotations:
              summary: An etcd certificate is expiring or has expired.
              description: The server certificate a at https://a of cluster prod expires in 2d 0h 0m 0s.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCertificateExpiring.md
      - alertname: EtcdAlarmNoSpace
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: full, severity: critical, source: exporter}
            exp_annotations:
              summary: The etcd database is full and writes are being rejected.
              description: Cluster full has reached its quota. Compact the history, delete keys if necessary, defragment the members, and then disarm the NOSPACE alarm.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdAlarmNoSpace.md
      - alertname: EtcdQuotaLow
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, member: a, severity: critical, source: exporter}
            exp_annotations:
              summary: The etcd database is filling up.
              description: The database of member a of cluster prod is using 95% of its quota. That is above 90%, or it is expected to be full within 4 hours.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md
          - exp_labels: {cluster: prod, member: a, severity: warning, source: exporter}
            exp_annotations:
              summary: The etcd database is filling up.
              description: The database of member a of cluster prod is using 95% of its quota. That is above 75%, or it is expected to be full within 24 hours.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md
      - alertname: EtcdFragmented
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, member: a, severity: warning, source: exporter}
            exp_annotations:
              summary: The etcd database is fragmented.
              description: Defragmenting member a of cluster prod would free 80% of its database file.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdFragmented.md
      - alertname: EtcdCompactionStalled
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: busy, severity: warning, source: exporter}
            exp_annotations:
              summary: The etcd history is not being compacted.
              description: Cluster busy added 9k revisions in the last 90m without a compaction.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCompactionStalled.md
      - alertname: EtcdKeysFlood
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, group: events, severity: warning, source: exporter}
            exp_annotations:
              summary: The etcd key count is unusually high.
              description: Cluster prod has 150k keys in the events group, far more than expected.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md
      - alertname: EtcdDiskLow
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, disk: data, member: a, reason: bytes, severity: warning, source: exporter}
            exp_annotations:
              summary: An etcd member is running out of disk space.
              description: The data disk of member a of cluster prod has only 28.61MiB free.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDiskLow.md
          - exp_labels: {cluster: prod, disk: wal, member: a, reason: inodes, severity: warning, source: exporter}
            exp_annotations:
              summary: An etcd member is running out of disk space.
              description: The wal disk of member a of cluster prod has only 20 inodes free.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDiskLow.md
      - alertname: EtcdBackupStale
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, reason: restore_drill, severity: warning, source: exporter, store: local}
            exp_annotations:
              summary: There is no recent etcd backup or restore drill.
              description: No restore drill has run for backup store local of cluster prod in the last 2 drill intervals.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md
          - exp_labels: {cluster: prod, severity: warning, source: exporter, store: local}
            exp_annotations:
              summary: There is no recent etcd backup or restore drill.
              description: Backup store local of cluster prod has no valid backup from the last 2 backup intervals.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md
          - exp_labels: {cluster: prod, severity: warning, source: exporter, store: remote}
            exp_annotations:
              summary: There is no recent etcd backup or restore drill.
              description: Backup store remote of cluster prod cannot be read, or its newest backup has outdated data.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md
      - alertname: EtcdBackupInvalid
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: warning, source: exporter, store: local}
            exp_annotations:
              summary: An etcd backup is invalid or failed a restore drill.
              description: The newest backup of cluster prod in store local is damaged or belongs to another cluster, or the last restore drill failed.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupInvalid.md
      - alertname: EtcdExporterDown
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: unseen, severity: warning, source: exporter}
            exp_annotations:
              summary: The etcd exporter cannot be scraped.
              description: Prometheus has no metrics from etcd_exporter for cluster unseen. Alerts that depend on the exporter cannot fire.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdExporterDown.md
      - alertname: EtcdMonitoringDegraded
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: nodes, instance: y, reason: exporter, severity: warning, source: exporter}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: Prometheus cannot scrape exporter y of cluster nodes, so the disk and the backups on its node are not monitored.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {cluster: prod, reason: configuration, severity: warning, source: exporter}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: An exporter of cluster prod rejected a new configuration and kept the previous one.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {cluster: prod, reason: no_data, severity: warning, source: etcd}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: Prometheus is not scraping etcd's own metrics with the label cluster=prod in a job that the rules select, so the alerts that need them cannot fire.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {cluster: prod, reason: tls, severity: warning, source: exporter, url: 'https://a'}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: 'The exporter cannot fully check cluster prod (reason: tls, https://a).'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md

  - name: the alerts from etcd's own metrics
    interval: 1m
    input_series:
      - {series: 'apiserver_storage_size_bytes{cluster="prod",job="apiserver"}', values: '1x130'}
      - {series: 'etcd_server_has_leader{cluster="prod",job="etcd",instance="a"}', values: '1x130'}
      - {series: 'etcd_server_is_leader{cluster="prod",job="etcd",instance="a"}', values: '1x130'}
      - {series: 'grpc_server_started_total{cluster="prod",job="etcd",instance="a",grpc_method="Range"}', values: '0+1000x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",job="etcd",instance="a",grpc_method="Range",grpc_code="Unavailable"}', values: '0+100x130'}
      - {series: 'grpc_server_handled_total{cluster="prod",job="etcd",instance="a",grpc_method="Txn",grpc_code="DataLoss"}', values: '0+5x130'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="prod",job="etcd",instance="a",grpc_method="Range",le="1"}', values: '0+10x130'}
      - {series: 'grpc_server_handling_seconds_bucket{cluster="prod",job="etcd",instance="a",grpc_method="Range",le="+Inf"}', values: '0+10x130'}
      - {series: 'etcd_network_peer_sent_failures_total{cluster="prod",job="etcd",instance="a",To="b2"}', values: '0+100x130'}
      - {series: 'etcd_network_peer_sent_failures_total{cluster="prod",job="etcd",instance="a",To="c3"}', values: '0+100x130'}
      - {series: 'etcd_server_has_leader{cluster="prod",job="etcd",instance="b"}', values: '1x130'}
      - {series: 'etcd_server_id{cluster="prod",job="etcd",instance="b",server_id="b2"}', values: '1x130'}
      - {series: 'etcd_server_is_learner{cluster="prod",job="etcd",instance="b"}', values: '1x130'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_count{cluster="prod",job="etcd",instance="a"}', values: '0+601x130'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{cluster="prod",job="etcd",instance="a",le="1.024"}', values: '0+600x130'}
      - {series: 'process_resident_memory_bytes{cluster="prod",job="etcd",instance="a"}', values: '9e9x130'}
      - {series: 'go_gc_gomemlimit_bytes{cluster="prod",job="etcd",instance="a"}', values: '905e7x130'}
      - {series: 'process_open_fds{cluster="prod",job="etcd",instance="a"}', values: '900x130'}
      - {series: 'process_max_fds{cluster="prod",job="etcd",instance="a"}', values: '1150x130'}
      - {series: 'etcd_debugging_mvcc_watcher_total{cluster="prod",job="etcd",instance="a"}', values: '2e6x130'}
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{cluster="prod",job="etcd",instance="a"}', values: '400x130'}
      - {series: 'etcd_server_leader_changes_seen_total{cluster="prod",job="etcd",instance="a"}', values: '0+1x130'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="prod",job="etcd",instance="a"}', values: '95e7x130'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="prod",job="etcd",instance="a"}', values: '19e7x130'}
      - {series: 'etcd_server_quota_backend_bytes{cluster="prod",job="etcd",instance="a"}', values: '1e9x130'}
      - {series: 'etcd_debugging_mvcc_current_revision{cluster="prod",job="etcd",instance="a"}', values: '9000x99 4000x30'}
      - {series: 'etcd_debugging_mvcc_current_revision{job="etcd",instance="a",cluster="busy"}', values: '0+100x130'}
      - {series: 'etcd_debugging_mvcc_compact_revision{job="etcd",instance="a",cluster="busy"}', values: '0x130'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd",instance="a",cluster="full"}', values: '101x130'}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd",instance="a",cluster="full"}', values: '100x130'}
      - {series: 'etcd_server_has_leader{job="etcd",instance="a",cluster="filtered"}', values: '1x130'}
      - {series: 'up{job="etcd",instance="a",cluster="lost"}', values: '1 0x129'}
      - {series: 'etcdops_cluster_has_quorum{cluster="unscraped"}', values: '1x130'}
    alert_rule_test:
      - alertname: EtcdRequestsFailing
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, job: etcd, severity: critical, source: etcd}
            exp_annotations:
              summary: Too many etcd requests are failing.
              description: 10% of recent requests to cluster prod have failed.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsFailing.md
          - exp_labels: {cluster: prod, job: etcd, severity: warning, source: etcd}
            exp_annotations:
              summary: Too many etcd requests are failing.
              description: On a member of cluster prod, 10% of the requests for one method are failing.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsFailing.md
      - alertname: EtcdRequestsSlow
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, instance: a, job: etcd, severity: warning, source: etcd}
            exp_annotations:
              summary: etcd requests are slow.
              description: Some requests to member a of cluster prod are taking 990ms or longer.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsSlow.md
      - alertname: EtcdMemberDown
        eval_time: 130m
        exp_alerts:
          - exp_labels: {To: c3, cluster: prod, job: etcd, reason: no_target, severity: warning, source: etcd}
            exp_annotations:
              summary: An etcd member is down, unhealthy, or restarting repeatedly.
              description: The members of cluster prod cannot reach member c3, and Prometheus has no metrics from it.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberDown.md
          - exp_labels: {cluster: lost, instance: a, job: etcd, severity: warning, source: etcd}
            exp_annotations:
              summary: An etcd member is down, unhealthy, or restarting repeatedly.
              description: Member a of cluster lost is down, has no leader, or is restarting repeatedly.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberDown.md
      - alertname: EtcdPeerUnreachable
        eval_time: 130m
        exp_alerts:
          - exp_labels: {To: b2, cluster: prod, instance: a, job: etcd, severity: warning, source: etcd}
            exp_annotations:
              summary: The connection between two etcd members is down or slow.
              description: Member a of cluster prod cannot reach member b2, although both are running.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdPeerUnreachable.md
      - alertname: EtcdDiskSlow
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, instance: a, job: etcd, severity: warning, source: etcd}
            exp_annotations:
              summary: An etcd member's disk is slow or stalls.
              description: The disk of member a of cluster prod stalled for over a second at least 3 times in 45 minutes. Each stall on the leader can cause an election.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDiskSlow.md
      - alertname: EtcdMemoryHigh
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, instance: a, job: etcd, severity: warning, source: etcd}
            exp_annotations:
              summary: An etcd member is close to its memory limit.
              description: Member a of cluster prod is using 90% of its memory limit.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemoryHigh.md
      - alertname: EtcdFileDescriptorsLow
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, instance: a, job: etcd, severity: warning, source: etcd}
            exp_annotations:
              summary: An etcd member is running out of file descriptors.
              description: Member a of cluster prod is using 90% of the file descriptors available to clients. At the limit, etcd stops accepting connections.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdFileDescriptorsLow.md
      - alertname: EtcdWatchersHigh
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, instance: a, job: etcd, reason: slow, severity: warning, source: etcd}
            exp_annotations:
              summary: etcd has too many watchers, or too many slow ones.
              description: Member a of cluster prod has 400 watchers that are not keeping up with changes.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdWatchersHigh.md
          - exp_labels: {cluster: prod, job: etcd, reason: growing, severity: warning, source: etcd}
            exp_annotations:
              summary: etcd has too many watchers, or too many slow ones.
              description: Cluster prod has 2M watchers, far more than expected.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdWatchersHigh.md
      - alertname: EtcdMonitoringDegraded
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: filtered, job: etcd, reason: series, severity: warning, source: etcd}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: The metrics of cluster filtered lack the quota or the gRPC counters, so a full database may go unnoticed. Stop dropping them, or set etcdQuotaBytes.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {cluster: unscraped, reason: no_data, severity: warning, source: etcd}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: Prometheus is not scraping etcd's own metrics with the label cluster=unscraped in a job that the rules select, so the alerts that need them cannot fire.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {reason: exporter, severity: warning, source: exporter}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: Prometheus has the exporter's alerts, but no exporter to scrape.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
      - alertname: EtcdQuorumLost
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: lost, job: etcd, severity: critical, source: etcd}
            exp_annotations:
              summary: etcd has lost quorum and all writes are failing.
              description: At least half of the members of cluster lost have no leader or cannot be scraped. Do not restart a running member before you have saved a snapshot from it.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuorumLost.md
      - alertname: EtcdMemberNotJoined
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, instance: b, job: etcd, severity: warning, source: etcd}
            exp_annotations:
              summary: A new etcd member has not joined the cluster.
              description: Member b of cluster prod is still a learner.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberNotJoined.md
      - alertname: EtcdLeaderChanges
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, job: etcd, severity: warning, source: etcd}
            exp_annotations:
              summary: etcd leader elections are too frequent.
              description: The leader of cluster prod changed 15 times in the last 15 minutes. Writes stall during each election.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdLeaderChanges.md
      - alertname: EtcdAlarmNoSpace
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: full, job: etcd, severity: critical, source: etcd}
            exp_annotations:
              summary: The etcd database is full and writes are being rejected.
              description: Cluster full has reached its quota. Compact the history, delete keys if necessary, defragment the members, and then disarm the NOSPACE alarm.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdAlarmNoSpace.md
      - alertname: EtcdQuotaLow
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, instance: a, job: etcd, severity: critical, source: etcd}
            exp_annotations:
              summary: The etcd database is filling up.
              description: The database of member a of cluster prod is using 95% of its quota. That is above 90%, or it is expected to be full within 4 hours.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md
          - exp_labels: {cluster: prod, instance: a, job: etcd, severity: warning, source: etcd}
            exp_annotations:
              summary: The etcd database is filling up.
              description: The database of member a of cluster prod is using 95% of its quota. That is above 75%, or it is expected to be full within 24 hours.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md
      - alertname: EtcdFragmented
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, instance: a, job: etcd, severity: warning, source: etcd}
            exp_annotations:
              summary: The etcd database is fragmented.
              description: Defragmenting member a of cluster prod would free 80% of its database file.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdFragmented.md
      - alertname: EtcdCompactionStalled
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: busy, job: etcd, severity: warning, source: etcd}
            exp_annotations:
              summary: The etcd history is not being compacted.
              description: Cluster busy added 9k revisions in the last 90m without a compaction.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCompactionStalled.md
      - alertname: EtcdDataInconsistent
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, job: etcd, severity: critical, source: etcd}
            exp_annotations:
              summary: etcd members have inconsistent data.
              description: Cluster prod is rejecting writes because of the CORRUPT alarm.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDataInconsistent.md
      - alertname: EtcdRevisionRegressed
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, job: etcd, severity: critical, source: etcd}
            exp_annotations:
              summary: The etcd revision has decreased, and clients are missing changes.
              description: The revision of cluster prod decreased by at least 5k, probably in a restore without a revision bump. Clients with open watches, such as Kubernetes components, will miss changes until they are restarted.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRevisionRegressed.md

  - name: the alerts from the API server's metrics
    interval: 1m
    input_series:
      - {series: 'apiserver_storage_size_bytes{cluster="prod",job="apiserver"}', values: '8e9x130'}
      - {series: 'apiserver_resource_objects{cluster="prod",job="apiserver",resource="events"}', values: '150000x130'}
      - {series: 'etcd_request_errors_total{cluster="prod",job="apiserver"}', values: '0+500x130'}
      - {series: 'etcd_requests_total{cluster="prod",job="apiserver"}', values: '0+1000x130'}
      - {series: 'etcd_request_duration_seconds_sum{cluster="prod",job="apiserver"}', values: '0+80x130'}
      - {series: 'etcd_request_duration_seconds_count{cluster="prod",job="apiserver"}', values: '0+100x130'}
    alert_rule_test:
      - alertname: EtcdQuotaLow
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: critical, source: apiserver}
            exp_annotations:
              summary: The etcd database is filling up.
              description: With the configured apiserverQuotaBytes, the database of cluster prod is using 93.13% of its quota. That is above 90%, or it is expected to be full within 4 hours.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md
          - exp_labels: {cluster: prod, severity: warning, source: apiserver}
            exp_annotations:
              summary: The etcd database is filling up.
              description: With the configured apiserverQuotaBytes, the database of cluster prod is using 93.13% of its quota. That is above 75%, or it is expected to be full within 24 hours.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md
      - alertname: EtcdKeysFlood
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, resource: events, severity: warning, source: apiserver}
            exp_annotations:
              summary: The etcd key count is unusually high.
              description: Cluster prod has 150k events, far more than expected.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md
      - alertname: EtcdRequestsFailing
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: critical, source: apiserver}
            exp_annotations:
              summary: Too many etcd requests are failing.
              description: 50% of the API server's requests to etcd in cluster prod are failing.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsFailing.md
          - exp_labels: {cluster: prod, severity: warning, source: apiserver}
            exp_annotations:
              summary: Too many etcd requests are failing.
              description: 50% of the API server's requests to etcd in cluster prod are failing.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsFailing.md
      - alertname: EtcdRequestsSlow
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: warning, source: apiserver}
            exp_annotations:
              summary: etcd requests are slow.
              description: The API server's requests to etcd in cluster prod take 800ms on average.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsSlow.md
      - alertname: EtcdMonitoringDegraded
        eval_time: 130m
        exp_alerts:
          - exp_labels: {reason: no_data, severity: warning, source: etcd}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: Prometheus is not scraping etcd's own metrics in a job that the rules select, so the alerts that need them cannot fire.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md

  - name: no API server
    interval: 1m
    input_series:
      - {series: 'up{job="apiserver"}', values: '0x130'}
    alert_rule_test:
      - alertname: EtcdMonitoringDegraded
        eval_time: 130m
        exp_alerts:
          - exp_labels: {reason: no_data, severity: warning, source: apiserver}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: Prometheus has no apiserver_storage_size_bytes in a job that the rules select, so a full database would go unnoticed.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md
          - exp_labels: {reason: no_data, severity: warning, source: etcd}
            exp_annotations:
              summary: etcd monitoring is degraded.
              description: Prometheus is not scraping etcd's own metrics in a job that the rules select, so the alerts that need them cannot fire.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md

  - name: the remediator's alerts
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_up{cluster="prod"}', values: '1x130'}
      - {series: 'etcdops_remediation_last_success_timestamp_seconds{cluster="prod",action="recover_space"}', values: '7500x130'}
      - {series: 'etcdops_remediation_runs_total{cluster="prod",action="defrag",outcome="failed"}', values: '0x99 1x30'}
      - {series: 'etcdops_remediation_runs_total{cluster="prod",action="recover_space",outcome="succeeded"}', values: '0x99 3x30'}
      - {series: 'etcdops_remediation_in_progress{cluster="prod",action="compact"}', values: '1x130'}
      - {series: 'etcdops_remediation_blocked{cluster="prod",action="recover_space",check="version"}', values: '1x130'}
      - {series: 'etcdops_remediation_blocked{cluster="prod",action="defrag",check="disk"}', values: '1x130'}
      - {series: 'etcdops_remediation_blocked{cluster="prod",action="rescue",check="unreachable"}', values: '1x130'}
    alert_rule_test:
      - alertname: EtcdRecoveredFromNoSpace
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: warning, source: remediator}
            exp_annotations:
              summary: The etcd database was full, and the remediator ended the outage.
              description: Cluster prod rejected writes until 5m 0s ago. Find out what filled the database.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRecoveredFromNoSpace.md
      - alertname: EtcdRemediatorUnreachable
        eval_time: 130m
        exp_alerts:
          - exp_labels: {cluster: prod, severity: warning, source: remediator}
            exp_annotations:
              summary: The remediator is down or is rejecting notifications.
              description: Cluster prod may not be remediated. Prometheus has no metrics from any remediator, or a remediator is rejecting notifications.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediatorUnreachable.md
      - alertname: EtcdRemediationFailed
        eval_time: 130m
        exp_alerts:
          - exp_labels: {action: compact, cluster: prod, reason: stuck, severity: warning, source: remediator}
            exp_annotations:
              summary: An automated etcd remediation has failed, is stuck, or does not last.
              description: The compact action on cluster prod has been running for more than 45 minutes.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md
          - exp_labels: {action: defrag, cluster: prod, reason: failed, severity: warning, source: remediator}
            exp_annotations:
              summary: An automated etcd remediation has failed, is stuck, or does not last.
              description: The defrag action on cluster prod failed in the last hour.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md
          - exp_labels: {cluster: prod, reason: repeated, severity: warning, source: remediator}
            exp_annotations:
              summary: An automated etcd remediation has failed, is stuck, or does not last.
              description: Cluster prod was recovered from NOSPACE 3 times in the last hour. The remediator will keep recovering it, but the cause of the growth needs to be fixed.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md
      - alertname: EtcdRemediationBlocked
        eval_time: 130m
        exp_alerts:
          - exp_labels: {action: defrag, cluster: prod, reason: maintenance, severity: warning, source: remediator}
            exp_annotations:
              summary: An automated etcd remediation is blocked.
              description: 'The defrag action is due on cluster prod, but is blocked (check: disk).'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md
          - exp_labels: {action: recover_space, cluster: prod, reason: outage, severity: warning, source: remediator}
            exp_annotations:
              summary: An automated etcd remediation is blocked.
              description: 'The recover_space action is due on cluster prod, but is blocked (check: version).'
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md
          - exp_labels: {check: unreachable, cluster: prod, reason: cluster, severity: warning, source: remediator}
            exp_annotations:
              summary: An automated etcd remediation is blocked.
              description: The remediator cannot reach any endpoint of cluster prod.
              runbook_url: https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md
