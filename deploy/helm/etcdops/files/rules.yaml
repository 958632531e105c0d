# Generated from mixin/ by make generate: do not edit.
selectors:
  apiserver: "job=~\".*apiservers?\""
  etcd: "job=~\".*etcd\""
  exporter: ""
sources:
  apiserver:
    - name: "etcdops-apiserver"
      rules:
        - alert: "EtcdQuotaLow"
          annotations:
            description: "With the configured apiserverQuotaBytes, the database of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is using {{ $value | humanizePercentage }} of its quota. That is above {{ ${quotaCriticalUsed} | humanizePercentage }}, or it is expected to be full within ${quotaCriticalHours} hours."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
            summary: "The etcd database is filling up."
          expr: |
            max by (${clusterLabels}) (
              last_over_time(apiserver_storage_size_bytes{${apiserverSelector}}[2m]) / ${apiserverQuotaBytes} > ${quotaCriticalUsed}
              or apiserver_storage_size_bytes{${apiserverSelector}} / ${apiserverQuotaBytes} and (
                predict_linear(apiserver_storage_size_bytes{${apiserverSelector}}[10m], ${quotaSurgeMinutes} * 60) > ${apiserverQuotaBytes}  # a surge
                  and delta(apiserver_storage_size_bytes{${apiserverSelector}}[6m]) > 0
                or (1 + ${quotaCriticalHours}) * max_over_time(apiserver_storage_size_bytes{${apiserverSelector}}[1h])  # the trend of hourly peaks
                  - ${quotaCriticalHours} * max_over_time(apiserver_storage_size_bytes{${apiserverSelector}}[1h] offset 1h) > ${apiserverQuotaBytes}
                  and max_over_time(apiserver_storage_size_bytes{${apiserverSelector}}[6m]) > max_over_time(apiserver_storage_size_bytes{${apiserverSelector}}[1h] offset 6m)
              ) unless apiserver_storage_size_bytes{${apiserverSelector}} / ${apiserverQuotaBytes} < ${quotaPredictFrom}
            )
          for: "11m"
          keep_firing_for: "3m"
          labels:
            severity: "critical"
            source: "apiserver"
        - alert: "EtcdQuotaLow"
          annotations:
            description: "With the configured apiserverQuotaBytes, the database of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is using {{ $value | humanizePercentage }} of its quota. That is above {{ ${quotaWarningUsed} | humanizePercentage }}, or it is expected to be full within ${quotaWarningHours} hours."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
            summary: "The etcd database is filling up."
          expr: |
            max by (${clusterLabels}) (
              last_over_time(apiserver_storage_size_bytes{${apiserverSelector}}[2m]) / ${apiserverQuotaBytes} > ${quotaWarningUsed}
              or apiserver_storage_size_bytes{${apiserverSelector}} / ${apiserverQuotaBytes}
                and predict_linear(apiserver_storage_size_bytes{${apiserverSelector}}[6h], ${quotaWarningHours} * 3600) > ${apiserverQuotaBytes}
                and delta(apiserver_storage_size_bytes{${apiserverSelector}}[20m]) > 0
                and apiserver_storage_size_bytes{${apiserverSelector}} offset 1h
                unless apiserver_storage_size_bytes{${apiserverSelector}} / ${apiserverQuotaBytes} < ${quotaPredictFrom}
            )
          for: "31m"
          keep_firing_for: "3m"
          labels:
            severity: "warning"
            source: "apiserver"
        - alert: "EtcdKeysFlood"
          annotations:
            description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} has {{ $value | humanize }} {{ $labels.resource }}, far more than expected."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md"
            summary: "The etcd key count is unusually high."
          expr: |
            max by (${clusterLabels}, resource) (apiserver_resource_objects{${apiserverSelector}} or on (${clusterLabels}) apiserver_storage_objects{${apiserverSelector}}) > ${floodKeys}
            unless max by (${clusterLabels}, resource) (apiserver_resource_objects{${apiserverSelector}} or on (${clusterLabels}) apiserver_storage_objects{${apiserverSelector}})
              <= ignoring (resource) group_left ${floodKeysPerPod} * max by (${clusterLabels}) (
                apiserver_resource_objects{resource="pods", ${apiserverSelector}} or on (${clusterLabels}) apiserver_storage_objects{resource="pods", ${apiserverSelector}})
          for: "16m"
          keep_firing_for: "3m"
          labels:
            severity: "warning"
            source: "apiserver"
        - alert: "EtcdRequestsFailing"
          annotations:
            description: "{{ $value | humanizePercentage }} of the API server's requests to etcd in cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} are failing."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsFailing.md"
            summary: "Too many etcd requests are failing."
          expr: |
            (sum by (${clusterLabels}) (increase(etcd_request_errors_total{${apiserverSelector}}[5m])) > ${failuresLeast})
            / sum by (${clusterLabels}) (increase(etcd_requests_total{${apiserverSelector}}[5m])) > ${apiserverFailuresCritical}
          for: "2m"
          keep_firing_for: "5m"
          labels:
            severity: "critical"
            source: "apiserver"
        - alert: "EtcdRequestsFailing"
          annotations:
            description: "{{ $value | humanizePercentage }} of the API server's requests to etcd in cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} are failing."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsFailing.md"
            summary: "Too many etcd requests are failing."
          expr: |
            (sum by (${clusterLabels}) (increase(etcd_request_errors_total{${apiserverSelector}}[5m])) > ${failuresLeast})
            / sum by (${clusterLabels}) (increase(etcd_requests_total{${apiserverSelector}}[5m])) > ${failuresWarning}
          for: "15m"
          keep_firing_for: "5m"
          labels:
            severity: "warning"
            source: "apiserver"
        - alert: "EtcdRequestsSlow"
          annotations:
            description: "The API server's requests to etcd in cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} take {{ $value | humanizeDuration }} on average."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsSlow.md"
            summary: "etcd requests are slow."
          expr: |
            sum by (${clusterLabels}) (rate(etcd_request_duration_seconds_sum{operation!~"list.*", ${apiserverSelector}}[5m]))
            / sum by (${clusterLabels}) (rate(etcd_request_duration_seconds_count{operation!~"list.*", ${apiserverSelector}}[5m])) > ${typicalRequestSlow}
          for: "12m"
          keep_firing_for: "3m"
          labels:
            severity: "warning"
            source: "apiserver"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "Prometheus has no apiserver_storage_size_bytes in a job that the rules select, so a full database would go unnoticed."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: "absent(apiserver_storage_size_bytes{${apiserverSelector}} or etcdops_endpoint_up{${exporterSelector}} or up{job=~\"etcd_cluster|.*etcd[-_]exporter\", ${exporterSelector}})"
          for: "15m"
          labels:
            reason: "no_data"
            severity: "warning"
            source: "apiserver"
  etcd:
    - interval: "${outageInterval}"
      name: "etcdops-etcd-outages"
      rules:
        - alert: "EtcdQuorumLost"
          annotations:
            description: "At least half of the members of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} have no leader or cannot be scraped. Do not restart a running member before you have saved a snapshot from it."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuorumLost.md"
            summary: "etcd has lost quorum and all writes are failing."
          expr: |
            avg by (${clusterLabels}, namespace, job) (etcd_server_has_leader{${etcdSelector}, via=""} or up{${etcdSelector}, via=""}) <= 0.5
            and on (${clusterLabels}, namespace, job) max_over_time(up{${etcdSelector}, via=""}[6h]) == 1
            unless on (${clusterLabels}, namespace, job) (etcd_server_has_leader{${etcdSelector}, via=""} == 1
              and on (${clusterLabels}, namespace, job, instance, member) etcd_network_active_peers{${etcdSelector}, via=""} == 1)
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
            max by (${clusterLabels}, namespace, job) (etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""} / etcd_server_quota_backend_bytes{${etcdSelector}, via=""}) >= 1
            or max by (${clusterLabels}, namespace, job) (etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""} / etcd_server_quota_backend_bytes{${etcdSelector}, via=""}) > 0.95
              and on (${clusterLabels}, namespace, job) increase(grpc_server_handled_total{grpc_method=~"Put|Txn|LeaseGrant", grpc_code="ResourceExhausted", ${etcdSelector}, via=""}[2m]) > 0
            or max by (${clusterLabels}, namespace, job) (increase(etcd_mvcc_put_total{${etcdSelector}, via=""}[2m])) == 0
              and on (${clusterLabels}, namespace, job) increase(grpc_server_handled_total{grpc_method=~"Put|Txn|LeaseGrant", grpc_code="ResourceExhausted", ${etcdSelector}, via=""}[2m]) > 10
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
            group by (${clusterLabels}, namespace, job, instance, member) (
              avg_over_time(up{${etcdSelector}, via=""}[2m]) <= 0.5
              or avg_over_time(etcd_server_has_leader{${etcdSelector}, via=""}[2m]) <= 0.5
              or changes(process_start_time_seconds{${etcdSelector}, via=""}[1h]) >= ${memberOutages} and up{${etcdSelector}, via=""}
            ) and on (${clusterLabels}, namespace, job) max_over_time(up{${etcdSelector}, via=""}[6h]) == 1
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
          expr: "max by (${clusterLabels}, namespace, job, instance, member) (last_over_time(etcd_server_is_learner{${etcdSelector}, via=\"\"}[2m])) == 1"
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
            max by (${clusterLabels}, namespace, job) (round(increase(etcd_server_leader_changes_seen_total{${etcdSelector}, via=""}[15m]))) >= ${leaderChangesSeen}
            unless max by (${clusterLabels}, namespace, job) (round(increase(etcd_server_leader_changes_seen_total{${etcdSelector}, via=""}[15m])))
              < ${leaderChangesSeen} + sum by (${clusterLabels}, namespace, job) (changes(process_start_time_seconds{${etcdSelector}, via=""}[15m]))
            unless on (${clusterLabels}) changes(etcdops_endpoint_raft_term{${exporterSelector}}[15m]) > 0
          for: "5m"
          keep_firing_for: "1m"
          labels:
            severity: "warning"
            source: "etcd"
        - alert: "EtcdQuotaLow"
          annotations:
            description: "The database of member {{ or $labels.member $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is using {{ $value | humanizePercentage }} of its quota. That is above {{ ${quotaCriticalUsed} | humanizePercentage }}, or it is expected to be full within ${quotaCriticalHours} hours."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
            summary: "The etcd database is filling up."
          expr: |
            max by (${clusterLabels}, namespace, job, instance, member) (
              last_over_time(etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""}[2m]) / last_over_time(etcd_server_quota_backend_bytes{${etcdSelector}, via=""}[2m]) > ${quotaCriticalUsed}
              or etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""} / etcd_server_quota_backend_bytes{${etcdSelector}, via=""} and (
                predict_linear(etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""}[10m], ${quotaSurgeMinutes} * 60) > etcd_server_quota_backend_bytes{${etcdSelector}, via=""}  # a surge
                  and delta(etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""}[6m]) > 0
                or (1 + ${quotaCriticalHours}) * max_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{${etcdSelector}, via=""}[1h])  # the trend of hourly peaks
                  - ${quotaCriticalHours} * max_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{${etcdSelector}, via=""}[1h] offset 1h) > etcd_server_quota_backend_bytes{${etcdSelector}, via=""}
                  and max_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{${etcdSelector}, via=""}[6m]) > max_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{${etcdSelector}, via=""}[1h] offset 6m)
              ) unless etcd_mvcc_db_total_size_in_use_in_bytes{${etcdSelector}, via=""} / etcd_server_quota_backend_bytes{${etcdSelector}, via=""} < ${quotaPredictFrom}
            )
            unless on (${clusterLabels}, namespace, job) (etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""} / etcd_server_quota_backend_bytes{${etcdSelector}, via=""} >= 1
              or etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""} / etcd_server_quota_backend_bytes{${etcdSelector}, via=""} > 0.95
                and on (${clusterLabels}, namespace, job) increase(grpc_server_handled_total{grpc_method=~"Put|Txn|LeaseGrant", grpc_code="ResourceExhausted", ${etcdSelector}, via=""}[2m]) > 0)
            unless on (${clusterLabels}) etcdops_alarm_active{alarm="NOSPACE", ${exporterSelector}} == 1
          for: "11m"
          keep_firing_for: "3m"
          labels:
            severity: "critical"
            source: "etcd"
        - alert: "EtcdQuotaLow"
          annotations:
            description: "The database of member {{ or $labels.member $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is using {{ $value | humanizePercentage }} of its quota. That is above {{ ${quotaWarningUsed} | humanizePercentage }}, or it is expected to be full within ${quotaWarningHours} hours."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
            summary: "The etcd database is filling up."
          expr: |
            max by (${clusterLabels}, namespace, job, instance, member) (
              last_over_time(etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""}[2m]) / last_over_time(etcd_server_quota_backend_bytes{${etcdSelector}, via=""}[2m]) > ${quotaWarningUsed}
              or etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""} / etcd_server_quota_backend_bytes{${etcdSelector}, via=""}
                and predict_linear(etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""}[6h], ${quotaWarningHours} * 3600) > etcd_server_quota_backend_bytes{${etcdSelector}, via=""}
                and delta(etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""}[20m]) > 0
                and etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""} offset 1h
                unless etcd_mvcc_db_total_size_in_use_in_bytes{${etcdSelector}, via=""} / etcd_server_quota_backend_bytes{${etcdSelector}, via=""} < ${quotaPredictFrom}
            )
            unless on (${clusterLabels}, namespace, job) (etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""} / etcd_server_quota_backend_bytes{${etcdSelector}, via=""} >= 1
              or etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""} / etcd_server_quota_backend_bytes{${etcdSelector}, via=""} > 0.95
                and on (${clusterLabels}, namespace, job) increase(grpc_server_handled_total{grpc_method=~"Put|Txn|LeaseGrant", grpc_code="ResourceExhausted", ${etcdSelector}, via=""}[2m]) > 0)
            unless on (${clusterLabels}) etcdops_alarm_active{alarm="NOSPACE", ${exporterSelector}} == 1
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
            max by (${clusterLabels}, namespace, job, instance, member) (
              1 - last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{${etcdSelector}, via=""}[5m]) / last_over_time(etcd_mvcc_db_total_size_in_bytes{${etcdSelector}, via=""}[5m]) > ${fragmentedFile}
              and last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{${etcdSelector}, via=""}[5m]) > ${fragmentedInUseBytes}
            )
          for: "2h1m"
          labels:
            severity: "warning"
            source: "etcd"
        - alert: "EtcdCompactionStalled"
          annotations:
            description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} added {{ $value | humanize }} revisions in the last ${compactionWithin} without a compaction."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCompactionStalled.md"
            summary: "The etcd history is not being compacted."
          expr: |
            max by (${clusterLabels}, namespace, job) (
              etcd_debugging_mvcc_current_revision{${etcdSelector}, via=""} - etcd_debugging_mvcc_current_revision{${etcdSelector}, via=""} offset ${compactionWithin} > ${compactionRevisions}
              and etcd_debugging_mvcc_compact_revision{${etcdSelector}, via=""} == etcd_debugging_mvcc_compact_revision{${etcdSelector}, via=""} offset ${compactionWithin}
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
            sum by (${clusterLabels}, namespace, job) (
              increase(grpc_server_handled_total{grpc_method=~"Put|Txn|LeaseGrant", grpc_code="DataLoss", ${etcdSelector}, via=""}[2m])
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
            max by (${clusterLabels}, namespace, job) (max_over_time(etcd_debugging_mvcc_current_revision{${etcdSelector}, via=""}[1h]))
            - max by (${clusterLabels}, namespace, job) (etcd_debugging_mvcc_current_revision{${etcdSelector}, via=""}) > 0
            and on (${clusterLabels}, namespace, job) etcd_server_is_leader{${etcdSelector}, via=""} == 1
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
            (sum by (${clusterLabels}, namespace, job) (
              increase(grpc_server_handled_total{grpc_method=~"Range|Put|DeleteRange|Txn|LeaseGrant", grpc_code=~"Unknown|Unavailable|Internal|DeadlineExceeded", ${etcdSelector}}[5m])
              unless on (${clusterLabels}, namespace, job, instance, member) min_over_time(etcd_server_has_leader{${etcdSelector}}[5m]) == 0
            ) > ${failuresLeast})
            / sum by (${clusterLabels}, namespace, job) (increase(grpc_server_started_total{grpc_method=~"Range|Put|DeleteRange|Txn|LeaseGrant", ${etcdSelector}}[5m])) > ${failuresCritical}
          for: "5m"
          keep_firing_for: "5m"
          labels:
            severity: "critical"
            source: "etcd"
        - alert: "EtcdRequestsFailing"
          annotations:
            description: "On a member of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }}, {{ if $value }}{{ $value | humanizePercentage }} of the requests for one method are failing{{ else }}more than ${proposalsFailed} raft proposals per second are failing{{ end }}."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsFailing.md"
            summary: "Too many etcd requests are failing."
          expr: |
            max by (${clusterLabels}, namespace, job) ((
              (sum without (grpc_code) (
                increase(grpc_server_handled_total{grpc_method=~"Range|Put|DeleteRange|Txn|LeaseGrant", grpc_code=~"Unknown|Unavailable|Internal|DeadlineExceeded|ResourceExhausted", ${etcdSelector}}[5m])
              ) > ${failuresLeast})
              / increase(grpc_server_started_total{grpc_method=~"Range|Put|DeleteRange|Txn|LeaseGrant", ${etcdSelector}}[5m]) > ${failuresWarning}
              or 0 * (rate(etcd_server_proposals_failed_total{${etcdSelector}}[5m]) > ${proposalsFailed})
            ) unless on (${clusterLabels}, namespace, job, instance, member) min_over_time(etcd_server_has_leader{${etcdSelector}}[5m]) == 0)
            unless on (${clusterLabels}, namespace, job) max_over_time(etcd_mvcc_db_total_size_in_bytes{${etcdSelector}}[5m]) / etcd_server_quota_backend_bytes{${etcdSelector}} > 0.95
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
            max by (${clusterLabels}, namespace, job, instance, member) (
              histogram_quantile(0.99, rate(grpc_server_handling_seconds_bucket{grpc_method=~"Range|Put|DeleteRange|Txn|LeaseGrant", ${etcdSelector}}[5m])) > ${requestSlow}
              or 0 * (increase(etcd_server_slow_apply_total{${etcdSelector}}[5m])  # many, and a large share, with the value 0
                + increase(etcd_server_slow_read_indexes_total{${etcdSelector}}[5m]) > ${slowRequestsLeast}
                > ${slowRequestsShare} * (increase(etcd_mvcc_range_total{${etcdSelector}}[5m])
                  + increase(etcd_server_proposals_applied_total{${etcdSelector}}[5m])))
            ) unless on (${clusterLabels}, namespace, job, instance, member) min_over_time(etcd_server_has_leader{${etcdSelector}}[5m]) == 0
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
            group by (${clusterLabels}, namespace, job, To) (increase(etcd_network_peer_sent_failures_total{${etcdSelector}}[2m]) > 1.5)
            unless on (${clusterLabels}, namespace, job, To) label_replace(etcd_server_id{${etcdSelector}}, "To", "$1", "server_id", "(.*)")
            unless on (${clusterLabels}, namespace, job) up{${etcdSelector}, via=""} == 0
            unless on (${clusterLabels}) etcdops_member_healthy{${exporterSelector}} == 0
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
            max by (${clusterLabels}, namespace, job, instance, member, To) (
              label_replace(etcd_network_active_peers{${etcdSelector}} == 0, "To", "$1", "Remote", "(.*)")
              or 0 * (increase(etcd_network_peer_sent_failures_total{${etcdSelector}}[2m]) > 1.5)
              or histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{${etcdSelector}}[5m])) > ${roundTripSlow}
            )
            and on (${clusterLabels}, namespace, job, instance, member) etcd_server_has_leader{${etcdSelector}} == 1
            and on (${clusterLabels}, namespace, job, To) label_replace(
              etcd_server_id{${etcdSelector}} and ignoring (server_id) etcd_server_has_leader{${etcdSelector}} == 1, "To", "$1", "server_id", "(.*)")
          for: "10m"
          keep_firing_for: "5m"
          labels:
            severity: "warning"
            source: "etcd"
        - alert: "EtcdDiskSlow"
          annotations:
            description: "The disk of member {{ or $labels.member $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} {{ if $value }}takes {{ $value | humanizeDuration }} for many writes{{ else }}stalled for over a second at least ${fsyncStalls} times in 45 minutes. Each stall on the leader can cause an election{{ end }}."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDiskSlow.md"
            summary: "An etcd member's disk is slow or stalls."
          expr: |
            max by (${clusterLabels}, namespace, job, instance, member) (
              histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{${etcdSelector}}[5m])) > ${fsyncSlow}
              or histogram_quantile(0.5, rate(etcd_disk_wal_fsync_duration_seconds_bucket{${etcdSelector}}[5m])) > ${typicalFsyncSlow}
              or histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{${etcdSelector}}[5m])) > ${commitSlow}
              or 0 * (round(increase(etcd_disk_wal_fsync_duration_seconds_count{${etcdSelector}}[45m])  # rare stalls, with the value 0
                - ignoring (le) increase(etcd_disk_wal_fsync_duration_seconds_bucket{le="1.024", ${etcdSelector}}[45m])) >= ${fsyncStalls})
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
            max by (${clusterLabels}, namespace, job, instance, member) (
              process_resident_memory_bytes{${etcdSelector}} / (go_gc_gomemlimit_bytes{${etcdSelector}} + etcd_mvcc_db_total_size_in_bytes{${etcdSelector}}) > ${memoryShare}
              or process_resident_memory_bytes{${etcdSelector}} / on (cluster, namespace, pod) group_left min by (cluster, namespace, pod) (
                kube_pod_container_resource_limits{container=~"etcd|etcd-container", resource="memory", job=~".*kube-state-metrics"}) > ${memoryShare}
              or label_replace(process_resident_memory_bytes{${etcdSelector}}, "host", "$1", "instance", "(.*):.*") / on (host) group_left max by (host) (
                label_replace(node_memory_MemTotal_bytes{instance=~".+:.+", job=~".*node.*"}, "host", "$1", "instance", "(.*):.*")) > ${memoryShare}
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
            max by (${clusterLabels}, namespace, job, instance, member) (
              last_over_time(process_open_fds{${etcdSelector}}[5m]) / (last_over_time(process_max_fds{${etcdSelector}}[5m]) - 150)
            ) > ${fileDescriptorShare}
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
            sum by (${clusterLabels}, namespace, job) (etcd_debugging_mvcc_watcher_total{${etcdSelector}}) > ${watchersLeast}
              > 1.002 * sum by (${clusterLabels}, namespace, job) (etcd_debugging_mvcc_watcher_total{${etcdSelector}} offset 10m)  # and still growing
              > ${watchersFactor} * (sum by (${clusterLabels}, namespace, job) (etcd_debugging_mvcc_watcher_total{${etcdSelector}} offset 1d)  # and far more than yesterday
                or sum by (${clusterLabels}, namespace, job) (min_over_time(etcd_debugging_mvcc_watcher_total{${etcdSelector}}[1h])))
            or max by (${clusterLabels}, namespace, job) (etcd_debugging_mvcc_watcher_total{${etcdSelector}}) > ${watchersMost}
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
          expr: "max by (${clusterLabels}, namespace, job, instance, member) (quantile_over_time(0.5, etcd_debugging_mvcc_slow_watcher_total{${etcdSelector}}[5m])) > ${slowWatchers}"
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
            group by (${clusterLabels}) (etcdops_cluster_has_quorum{${exporterSelector}} == 1 unless on (${clusterLabels}) etcd_server_has_leader{${etcdSelector}})
            or absent(etcd_server_has_leader{${etcdSelector}} or up{job=~"etcd_cluster|.*etcd[-_]exporter", ${exporterSelector}}
              or last_over_time(etcdops_endpoint_up{${exporterSelector}}[1h]))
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
            group by (${clusterLabels}, namespace, job) (etcd_server_has_leader{${etcdSelector}, via=""})
            unless on (${clusterLabels}, namespace, job) (
              etcd_server_quota_backend_bytes{${etcdSelector}, via=""}
              and on (${clusterLabels}, namespace, job) grpc_server_started_total{grpc_method="Range", ${etcdSelector}, via=""}
            )
          for: "15m"
          labels:
            reason: "series"
            severity: "warning"
            source: "etcd"
  exporter:
    - interval: "${outageInterval}"
      name: "etcdops-exporter-outages"
      rules:
        - alert: "EtcdQuorumLost"
          annotations:
            description: "No member of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} can serve a linearizable read. Do not restart a running member before you have saved a snapshot from it."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuorumLost.md"
            summary: "etcd has lost quorum and all writes are failing."
          expr: |
            (
              max by (${clusterLabels}) (etcdops_cluster_has_quorum{${exporterSelector}}) == 0
              or count by (${clusterLabels}) (  # no exporter sees the whole outage
                max by (${clusterLabels}, member) (etcdops_member_healthy{${exporterSelector}} or 0 * etcdops_endpoint_failure{reason="dns", ${exporterSelector}}) == 0
              ) >= max by (${clusterLabels}) (etcdops_cluster_members{role="voter", ${exporterSelector}}) / 2
                and on (${clusterLabels}) etcdops_member_healthy{${exporterSelector}} == 0
              or max by (${clusterLabels}) (etcdops_endpoint_up{${exporterSelector}}) == 0  # no member has ever responded
                unless on (${clusterLabels}) (etcdops_cluster_members{${exporterSelector}} or etcdops_exporter_problem{url!="", ${exporterSelector}})
            ) unless on (${clusterLabels}) etcdops_cluster_has_quorum{${exporterSelector}} == 1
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
          expr: "max by (${clusterLabels}) (etcdops_alarm_active{alarm=\"NOSPACE\", ${exporterSelector}}) == 1"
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
            max by (${clusterLabels}, member) (avg_over_time(etcdops_member_healthy{member!="", ${exporterSelector}}[2m])) <= 0.5
            or quantile by (${clusterLabels}, member) (0.5,
              changes(etcdops_member_healthy{${exporterSelector}}[1h]) and etcdops_member_healthy{${exporterSelector}}) >= 2 * ${memberOutages}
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
            group by (${clusterLabels}, member_id) (
              last_over_time(etcdops_member_info{member="", ${exporterSelector}}[3m]) or last_over_time(etcdops_member_info{learner="true", ${exporterSelector}}[3m])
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
            max by (${clusterLabels}, of) (last_over_time(etcdops_endpoint_view{${exporterSelector}}[2m]))
            != min by (${clusterLabels}, of) (last_over_time(etcdops_endpoint_view{${exporterSelector}}[2m]))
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
            group by (${clusterLabels}, member) (etcdops_alarm_active{alarm="CORRUPT", ${exporterSelector}} == 1 or etcdops_member_diverged_revisions{${exporterSelector}} > 0)
            or on (${clusterLabels}) min by (${clusterLabels}) (
              etcdops_cluster_hash_consistent{${exporterSelector}} or on (${clusterLabels}) last_over_time(etcdops_cluster_hash_consistent{${exporterSelector}}[1h])) == 0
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
            max by (${clusterLabels}) (max_over_time(etcdops_cluster_revision{${exporterSelector}}[1h]))
            - max by (${clusterLabels}) (etcdops_cluster_revision{${exporterSelector}} and etcdops_cluster_has_quorum{${exporterSelector}} == 1) > 0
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
          expr: "max by (${clusterLabels}) (round(increase(etcdops_endpoint_raft_term{${exporterSelector}}[15m]))) >= ${leaderChanges}"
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
            min by (${clusterLabels}, member) (
              quantile_over_time(0.5, etcdops_endpoint_check_duration_seconds{check="linearizable_read", ${exporterSelector}}[3m])
              unless avg_over_time(etcdops_endpoint_healthy{check="linearizable_read", ${exporterSelector}}[3m]) <= 0.5
            ) > ${typicalRequestSlow}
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
            min by (${clusterLabels}, member) (
              abs(etcdops_endpoint_clock_skew_seconds{${exporterSelector}}
                - ignoring (url, member) group_left quantile without (url, member) (0.5, etcdops_endpoint_clock_skew_seconds{${exporterSelector}}))
              - etcdops_endpoint_clock_skew_error_seconds{${exporterSelector}}
            ) > ${clockSkew}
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
            min by (${clusterLabels}, role, url, subject) (
              etcdops_certificate_not_after_timestamp_seconds{${exporterSelector}} - time() < ${certificateCriticalDays} * 86400
              and etcdops_certificate_not_after_timestamp_seconds{${exporterSelector}} - time()
                < ${certificateCriticalShare} * (etcdops_certificate_not_after_timestamp_seconds{${exporterSelector}} - etcdops_certificate_not_before_timestamp_seconds{${exporterSelector}})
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
            min by (${clusterLabels}, role, url, subject) (
              (
                etcdops_certificate_not_after_timestamp_seconds{${exporterSelector}} - time() < ${certificateWarningDays} * 86400
                or etcdops_certificate_not_after_timestamp_seconds{role="issuer", ${exporterSelector}} - time() < ${caWarningDays} * 86400
              ) and etcdops_certificate_not_after_timestamp_seconds{${exporterSelector}} - time()
                < ${certificateWarningShare} * (etcdops_certificate_not_after_timestamp_seconds{${exporterSelector}} - etcdops_certificate_not_before_timestamp_seconds{${exporterSelector}})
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
            description: "The database of member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is using {{ $value | humanizePercentage }} of its quota. That is above {{ ${quotaCriticalUsed} | humanizePercentage }}, or it is expected to be full within ${quotaCriticalHours} hours."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
            summary: "The etcd database is filling up."
          expr: |
            max by (${clusterLabels}, member) (
              last_over_time(etcdops_endpoint_db_size_bytes{${exporterSelector}}[2m]) / last_over_time(etcdops_endpoint_db_quota_bytes{${exporterSelector}}[2m]) > ${quotaCriticalUsed}
              or etcdops_endpoint_db_size_bytes{${exporterSelector}} / etcdops_endpoint_db_quota_bytes{${exporterSelector}} and (
                predict_linear(etcdops_endpoint_db_size_bytes{${exporterSelector}}[10m], ${quotaSurgeMinutes} * 60) > etcdops_endpoint_db_quota_bytes{${exporterSelector}}  # a surge
                  and delta(etcdops_endpoint_db_size_bytes{${exporterSelector}}[6m]) > 0
                or (1 + ${quotaCriticalHours}) * max_over_time(etcdops_endpoint_db_in_use_bytes{${exporterSelector}}[1h])  # the trend of hourly peaks
                  - ${quotaCriticalHours} * max_over_time(etcdops_endpoint_db_in_use_bytes{${exporterSelector}}[1h] offset 1h) > etcdops_endpoint_db_quota_bytes{${exporterSelector}}
                  and max_over_time(etcdops_endpoint_db_in_use_bytes{${exporterSelector}}[6m]) > max_over_time(etcdops_endpoint_db_in_use_bytes{${exporterSelector}}[1h] offset 6m)
              ) unless etcdops_endpoint_db_in_use_bytes{${exporterSelector}} / etcdops_endpoint_db_quota_bytes{${exporterSelector}} < ${quotaPredictFrom}
            )
            unless on (${clusterLabels}) etcdops_alarm_active{alarm="NOSPACE", ${exporterSelector}} == 1
          for: "10m"
          keep_firing_for: "5m"
          labels:
            severity: "critical"
            source: "exporter"
        - alert: "EtcdQuotaLow"
          annotations:
            description: "The database of member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is using {{ $value | humanizePercentage }} of its quota. That is above {{ ${quotaWarningUsed} | humanizePercentage }}, or it is expected to be full within ${quotaWarningHours} hours."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
            summary: "The etcd database is filling up."
          expr: |
            max by (${clusterLabels}, member) (
              last_over_time(etcdops_endpoint_db_size_bytes{${exporterSelector}}[2m]) / last_over_time(etcdops_endpoint_db_quota_bytes{${exporterSelector}}[2m]) > ${quotaWarningUsed}
              or etcdops_endpoint_db_size_bytes{${exporterSelector}} / etcdops_endpoint_db_quota_bytes{${exporterSelector}}
                and predict_linear(etcdops_endpoint_db_size_bytes{${exporterSelector}}[6h], ${quotaWarningHours} * 3600) > etcdops_endpoint_db_quota_bytes{${exporterSelector}}
                and delta(etcdops_endpoint_db_size_bytes{${exporterSelector}}[20m]) > 0
                and etcdops_endpoint_db_size_bytes{${exporterSelector}} offset 1h
                unless etcdops_endpoint_db_in_use_bytes{${exporterSelector}} / etcdops_endpoint_db_quota_bytes{${exporterSelector}} < ${quotaPredictFrom}
            )
            unless on (${clusterLabels}) etcdops_alarm_active{alarm="NOSPACE", ${exporterSelector}} == 1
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
            max by (${clusterLabels}, member) (
              1 - last_over_time(etcdops_endpoint_db_in_use_bytes{${exporterSelector}}[5m]) / last_over_time(etcdops_endpoint_db_size_bytes{${exporterSelector}}[5m]) > ${fragmentedFile}
              and (last_over_time(etcdops_endpoint_db_in_use_bytes{${exporterSelector}}[5m]) > ${fragmentedInUseBytes}
                or last_over_time(etcdops_endpoint_db_size_bytes{${exporterSelector}}[5m]) > ${fragmentedQuota} * last_over_time(etcdops_endpoint_db_quota_bytes{${exporterSelector}}[5m]))
            )
          for: "2h"
          keep_firing_for: "2m"
          labels:
            severity: "warning"
            source: "exporter"
        - alert: "EtcdCompactionStalled"
          annotations:
            description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} added {{ $value | humanize }} revisions in the last ${compactionWithin} without a compaction."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCompactionStalled.md"
            summary: "The etcd history is not being compacted."
          expr: |
            max by (${clusterLabels}) (last_over_time(etcdops_cluster_revision{${exporterSelector}}[5m]))
              - max by (${clusterLabels}) (last_over_time(etcdops_cluster_revision{${exporterSelector}}[5m] offset ${compactionWithin})) > ${compactionRevisions}
            and max by (${clusterLabels}) (last_over_time(etcdops_cluster_compact_revision{${exporterSelector}}[5m]))
              == max by (${clusterLabels}) (last_over_time(etcdops_cluster_compact_revision{${exporterSelector}}[5m] offset ${compactionWithin}))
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
            max by (${clusterLabels}, group) (etcdops_keyspace_group_keys{prefix!~".+/events/", ${exporterSelector}}) > ${floodKeysLeast}  # and far more than yesterday
              unless max by (${clusterLabels}, group) (etcdops_keyspace_group_keys{prefix!~".+/events/", ${exporterSelector}})
                <= ${floodFactor} * max by (${clusterLabels}, group) (etcdops_keyspace_group_keys{prefix!~".+/events/", ${exporterSelector}} offset 1d)
              and on (${clusterLabels}) etcdops_keyspace_group_keys{prefix!~".+/events/", ${exporterSelector}} offset 1d
            or max by (${clusterLabels}, group) (etcdops_keyspace_group_keys{prefix!~".+/events/", ${exporterSelector}}) > ${floodKeys}  # and too many for the pods
              unless max by (${clusterLabels}, group) (etcdops_keyspace_group_keys{prefix!~".+/events/", ${exporterSelector}})
                <= ignoring (group) group_left ${floodKeysPerPod} * max by (${clusterLabels}) (etcdops_keyspace_group_keys{group="pods", ${exporterSelector}})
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
            min by (${clusterLabels}, member, disk) (
              etcdops_endpoint_disk_free_bytes{${exporterSelector}} < clamp(${diskReserveShare} * etcdops_endpoint_disk_size_bytes{${exporterSelector}}, ${diskReserveMinBytes}, ${diskReserveMaxBytes})
              or etcdops_endpoint_disk_free_bytes{disk="data", ${exporterSelector}} < clamp(${diskReserveShare} * etcdops_endpoint_disk_size_bytes{${exporterSelector}}, ${diskReserveMinBytes}, ${diskReserveMaxBytes})
                + ignoring (disk) group_left ${diskFactor} * etcdops_endpoint_db_in_use_bytes{${exporterSelector}}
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
          expr: "min by (${clusterLabels}, member, disk) (etcdops_endpoint_disk_free_inodes{${exporterSelector}}) < ${diskInodesLeast}"
          for: "10m"
          keep_firing_for: "5m"
          labels:
            reason: "inodes"
            severity: "warning"
            source: "exporter"
        - alert: "EtcdBackupStale"
          annotations:
            description: "Backup store {{ $labels.store }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} {{ if $value }}has no valid backup from the last ${backupIntervals} backup intervals{{ else }}cannot be read, or its newest backup has outdated data{{ end }}."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md"
            summary: "There is no recent etcd backup or restore drill."
          expr: |
            group by (${clusterLabels}, store) (last_over_time(etcdops_backup_interval_seconds{${exporterSelector}}[5m]))
              unless on (${clusterLabels}, store) time() - last_over_time(etcdops_backup_accepted_timestamp_seconds{${exporterSelector}}[1h])
                < ${backupIntervals} * last_over_time(etcdops_backup_interval_seconds{${exporterSelector}}[1h])
            or max by (${clusterLabels}, store) (etcdops_backup_store_up{${exporterSelector}}) == 0
            or max by (${clusterLabels}, store) (etcdops_backup_matches_cluster{check="age", ${exporterSelector}}) == 0
          for: "15m"
          keep_firing_for: "2m"
          labels:
            severity: "warning"
            source: "exporter"
        - alert: "EtcdBackupStale"
          annotations:
            description: "No restore drill has run for backup store {{ $labels.store }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} in the last ${backupIntervals} drill intervals."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdBackupStale.md"
            summary: "There is no recent etcd backup or restore drill."
          expr: |
            group by (${clusterLabels}, store) (last_over_time(etcdops_backup_restore_drill_interval_seconds{${exporterSelector}}[5m]))
            unless on (${clusterLabels}, store) time() - last_over_time(etcdops_backup_restore_drill_timestamp_seconds{${exporterSelector}}[1h])
              < ${backupIntervals} * last_over_time(etcdops_backup_restore_drill_interval_seconds{${exporterSelector}}[1h])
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
            min by (${clusterLabels}, store) (
              etcdops_backup_verified{${exporterSelector}} and topk by (${clusterLabels}, store) (1, etcdops_backup_timestamp_seconds{${exporterSelector}})
            ) == 0
            or min by (${clusterLabels}, store) (
              etcdops_backup_restore_drill_success{${exporterSelector}} and topk by (${clusterLabels}, store) (1, etcdops_backup_restore_drill_timestamp_seconds{${exporterSelector}})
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
            max by (${clusterLabels}) (up{job=~"etcd_cluster|.*etcd[-_]exporter", cluster!="", ${exporterSelector}}) == 0
            or group by (${clusterLabels}, instance) (up{job=~"etcd_cluster|.*etcd[-_]exporter", ${exporterSelector}} == 0 unless on (instance) up{job=~"etcd_cluster|.*etcd[-_]exporter", cluster!="", ${exporterSelector}})
            or group by (${clusterLabels}) (  # the targets have disappeared
              last_over_time(etcdops_endpoint_up{${exporterSelector}}[1h])
              unless on (${clusterLabels}) (etcdops_endpoint_up{${exporterSelector}} or up{job=~"etcd_cluster|.*etcd[-_]exporter", ${exporterSelector}})
              unless on (instance) up{job=~"etcd_cluster|.*etcd[-_]exporter", ${exporterSelector}}
            )
            or on () absent(up{job=~"etcd_cluster|.*etcd[-_]exporter", ${exporterSelector}} or etcdops_endpoint_up{${exporterSelector}} or etcd_server_has_leader{${etcdSelector}})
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
            group by (${clusterLabels}, instance) (
              up{job=~"etcd_cluster|.*etcd[-_]exporter", cluster!="", ${exporterSelector}} == 0 and on (${clusterLabels}) up{job=~"etcd_cluster|.*etcd[-_]exporter", cluster!="", ${exporterSelector}} == 1
              unless on (${clusterLabels}) etcdops_member_healthy{${exporterSelector}} == 0
            )
            or absent_over_time(etcdops_endpoint_up{${exporterSelector}}[45m]) and on () etcd_server_has_leader{${etcdSelector}}
              unless on () up{job=~"etcd_cluster|.*etcd[-_]exporter", ${exporterSelector}}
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
            group by (${clusterLabels}, reason, url, member, collector) (last_over_time(etcdops_exporter_problem{${exporterSelector}}[2m]))
            unless on (${clusterLabels}, member) etcdops_member_healthy{member!="", ${exporterSelector}}
          for: "15m"
          labels:
            severity: "warning"
            source: "exporter"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "An exporter{{ with $labels.cluster }} of cluster {{ . }}{{ end }} rejected a new configuration and kept the previous one."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: "min by (${clusterLabels}) (last_over_time(etcdops_exporter_config_last_reload_successful{${exporterSelector}}[2m])) == 0"
          for: "15m"
          labels:
            reason: "configuration"
            severity: "warning"
            source: "exporter"
  remediation:
    - name: "etcdops-remediation"
      rules:
        - alert: "EtcdRecoveredFromNoSpace"
          annotations:
            description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} rejected writes until {{ $value | humanizeDuration }} ago. Find out what filled the database."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRecoveredFromNoSpace.md"
            summary: "The etcd database was full, and the remediator ended the outage."
          expr: |
            time() - max by (${clusterLabels}) (last_over_time(etcdops_remediation_last_success_timestamp_seconds{action="recover_space"}[5m]) > 0) < 60 * ${recoveredMinutes}
          labels:
            severity: "warning"
            source: "remediator"
        - alert: "EtcdRemediatorUnreachable"
          annotations:
            description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} may not be remediated. Prometheus has no metrics from any remediator, or a remediator is rejecting notifications."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediatorUnreachable.md"
            summary: "The remediator is down or is rejecting notifications."
          expr: |
            (group by (${clusterLabels}) (last_over_time(etcdops_endpoint_up{${exporterSelector}}[5m])) or on () vector(1))
            unless on () (etcdops_remediation_paused unless on () increase(etcdops_remediation_webhook_requests_total{code!="200"}[30m]) > 0)
          for: "15m"
          labels:
            severity: "warning"
            source: "remediator"
        - alert: "EtcdRemediationFailed"
          annotations:
            description: "The {{ $labels.action }} action on cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} failed in the last hour."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md"
            summary: "An automated etcd remediation has failed, is stuck, or does not last."
          expr: |
            group by (${clusterLabels}, action) (
              increase(etcdops_remediation_runs_total{outcome="failed"}[1h]) > 0
              or last_over_time(etcdops_remediation_runs_total{outcome="failed"}[1h]) > 0 unless last_over_time(etcdops_remediation_runs_total{outcome="failed"}[1h] offset 1h)
            )
          labels:
            reason: "failed"
            severity: "warning"
            source: "remediator"
        - alert: "EtcdRemediationFailed"
          annotations:
            description: "The {{ $labels.action }} action on cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} has been running for more than 45 minutes."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md"
            summary: "An automated etcd remediation has failed, is stuck, or does not last."
          expr: |
            max by (${clusterLabels}, action) (last_over_time(etcdops_remediation_in_progress[5m])) > 0
          for: "45m"
          labels:
            reason: "stuck"
            severity: "warning"
            source: "remediator"
        - alert: "EtcdRemediationFailed"
          annotations:
            description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} was recovered from NOSPACE {{ $value }} times in the last hour. The remediator will keep recovering it, but the cause of the growth needs to be fixed."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md"
            summary: "An automated etcd remediation has failed, is stuck, or does not last."
          expr: |
            sum by (${clusterLabels}) (
              last_over_time(etcdops_remediation_runs_total{action="recover_space", outcome="succeeded"}[1h])
                - last_over_time(etcdops_remediation_runs_total{action="recover_space", outcome="succeeded"}[1h] offset 1h) >= 0
              or last_over_time(etcdops_remediation_runs_total{action="recover_space", outcome="succeeded"}[1h])
            ) >= ${repeatedRecoveries}
          keep_firing_for: "5m"
          labels:
            reason: "repeated"
            severity: "warning"
            source: "remediator"
        - alert: "EtcdRemediationBlocked"
          annotations:
            description: "The {{ $labels.action }} action is due on cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }}, but is blocked{{ range printf \"group by (check) (etcdops_remediation_blocked{cluster=%q, action=%q})\" $labels.cluster $labels.action | query | sortByLabel \"check\" }} (check: {{ .Labels.check }}){{ end }}."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md"
            summary: "An automated etcd remediation is blocked."
          expr: |
            group by (${clusterLabels}, action) (etcdops_remediation_blocked{action=~"rescue|recover_space", check!~"window|cooldown|nospace|unreachable|config"})
          for: "1m"
          keep_firing_for: "1m"
          labels:
            reason: "outage"
            severity: "warning"
            source: "remediator"
        - alert: "EtcdRemediationBlocked"
          annotations:
            description: "The {{ $labels.action }} action is due on cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }}, but is blocked{{ range printf \"group by (check) (etcdops_remediation_blocked{cluster=%q, action=%q})\" $labels.cluster $labels.action | query | sortByLabel \"check\" }} (check: {{ .Labels.check }}){{ end }}."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md"
            summary: "An automated etcd remediation is blocked."
          expr: |
            group by (${clusterLabels}, action) (last_over_time(etcdops_remediation_blocked{action!~"rescue|recover_space", check!~"window|cooldown|nospace|unreachable|config"}[2m]))
          for: "${blockedFor}"
          keep_firing_for: "1m"
          labels:
            reason: "maintenance"
            severity: "warning"
            source: "remediator"
        - alert: "EtcdRemediationBlocked"
          annotations:
            description: "The remediator cannot {{ if eq $labels.check \"config\" }}use the configuration{{ else }}reach any endpoint{{ end }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }}."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md"
            summary: "An automated etcd remediation is blocked."
          expr: |
            group by (${clusterLabels}, check) (etcdops_remediation_blocked{check=~"unreachable|config"})
          for: "5m"
          keep_firing_for: "1m"
          labels:
            reason: "cluster"
            severity: "warning"
            source: "remediator"

