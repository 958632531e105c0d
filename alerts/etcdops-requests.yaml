# Generated from mixin/ by make generate: do not edit.
groups:
  - name: "etcdops-requests"
    rules:
      - expr: |
          max without (resolved_cluster) (label_replace(
            max by (resolved_cluster, etcd_job, member, grpc_method) (
              (sum by (cluster, job, namespace, instance, grpc_method) (
                increase(grpc_server_handled_total{
                  grpc_type="unary", grpc_method!~"Auth[A-Z].*|User.*|Role.*|Member.*|Hash.*|Alarm|Defragment|Downgrade|MoveLeader",
                  grpc_code=~"OK|Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded", job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m])
              ) > 0)
              * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
            ),
            "cluster", "$1", "resolved_cluster", "(.*)"
          ))
        record: "cluster_member_method:etcd_requests:increase5m"
      - expr: |
          max without (resolved_cluster) (label_replace(
            max by (resolved_cluster, etcd_job, member, grpc_method) (
              (sum by (cluster, job, namespace, instance, grpc_method) (
                increase(grpc_server_handled_total{
                  grpc_type="unary", grpc_method!~"Auth[A-Z].*|User.*|Role.*|Member.*|Hash.*|Alarm|Defragment|Downgrade|MoveLeader",
                  grpc_code=~"Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded", job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m])
              ) > 0)
              * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
            ),
            "cluster", "$1", "resolved_cluster", "(.*)"
          ))
        record: "cluster_member_method:etcd_failures:increase5m"
      - expr: "sum by (cluster, etcd_job) (cluster_member_method:etcd_requests:increase5m)"
        record: "cluster:etcd_requests:increase5m"
      - expr: |
          sum by (cluster, etcd_job) (cluster_member_method:etcd_failures:increase5m)
          or 0 * cluster:etcd_requests:increase5m
        record: "cluster:etcd_failures:increase5m"
      - expr: "cluster:etcd_failures:increase5m / cluster:etcd_requests:increase5m"
        record: "cluster:etcd_errors:ratio_5m"
      - expr: |
          (avg_over_time(cluster:etcd_failures:increase5m[30m]) > 20 / 6)
          / avg_over_time(cluster:etcd_requests:increase5m[30m])
        record: "cluster:etcd_errors:ratio_30m"
      - expr: |
          (avg_over_time(cluster:etcd_failures:increase5m[1h]) > 20 / 12)
          / avg_over_time(cluster:etcd_requests:increase5m[1h])
        record: "cluster:etcd_errors:ratio_1h"
      - expr: |
          max without (resolved_cluster) (label_replace(
            max by (resolved_cluster, etcd_job, member) (
              ((increase(grpc_server_handled_total{grpc_method=~"Watch|LeaseKeepAlive", grpc_code=~"Internal|DataLoss|ResourceExhausted", job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]) > 20)
              / ignoring (grpc_code) group_left
              sum without (grpc_code) (increase(grpc_server_handled_total{grpc_method=~"Watch|LeaseKeepAlive", job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m])))
              * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
            ),
            "cluster", "$1", "resolved_cluster", "(.*)"
          ))
        record: "cluster_member:etcd_stream_errors:ratio_5m"
      - expr: |
          max by (cluster, etcd_job) (
            (cluster_member_method:etcd_failures:increase5m > 2) / cluster_member_method:etcd_requests:increase5m
            or cluster_member:etcd_stream_errors:ratio_5m
          )
        record: "cluster:etcd_method_errors:ratio_5m"
      - expr: |
          (sum by (cluster) (increase(etcd_request_errors_total[5m])) > 20)
          / sum by (cluster) (increase(etcd_requests_total[5m]))
        record: "cluster:apiserver_etcd_errors:ratio_5m"
      - expr: |
          max without (resolved_cluster) (label_replace(
            max by (resolved_cluster, etcd_job, member) (
              (rate(etcd_server_proposals_failed_total{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]))
              * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
            ),
            "cluster", "$1", "resolved_cluster", "(.*)"
          ))
        record: "cluster_member:etcd_proposals_failed:rate5m"
      - expr: |
          max by (cluster, etcd_job, member) (
            (quantile_over_time(0.5, etcdops_endpoint_check_duration_seconds{check="linearizable_read"}[5m])
            unless avg_over_time(etcdops_endpoint_healthy{check="linearizable_read"}[5m]) <= 0.5)
            * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info
          )
        record: "cluster_member:etcdops_read_seconds:median"
      - expr: |
          max without (resolved_cluster) (label_replace(
            max by (resolved_cluster, etcd_job, member) (
              (histogram_quantile(0.99, rate(
                grpc_server_handling_seconds_bucket{grpc_method=~"Range|Put|DeleteRange|Txn|Lease(Grant|Revoke|TimeToLive)", job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]
              )) >= 0
              or
              histogram_quantile(0.99, rate(
                grpc_server_handling_seconds_bucket{grpc_method="Authenticate", job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]
              )) > 0.5)
              * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
            ),
            "cluster", "$1", "resolved_cluster", "(.*)"
          ))
        record: "cluster_member:etcd_request_seconds:p99"
      - expr: |
          max without (resolved_cluster) (label_replace(
            max by (resolved_cluster, etcd_job, member) (
              (increase(etcd_server_slow_read_indexes_total{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m])
              > increase(etcd_server_slow_apply_total{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m])
              or
              increase(etcd_server_slow_apply_total{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]))
              * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
            ),
            "cluster", "$1", "resolved_cluster", "(.*)"
          ))
        record: "cluster_member:etcd_slow_requests:increase5m"
      - expr: |
          sum by (cluster, etcd_job, member) (
            cluster_member_method:etcd_requests:increase5m
            or
            max without (resolved_cluster) (label_replace(
            max by (resolved_cluster, etcd_job, member) (
              (increase(etcd_server_proposals_applied_total{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]))
              * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
            ),
            "cluster", "$1", "resolved_cluster", "(.*)"
          ))
          
          )
        record: "cluster_member:etcd_operations:increase5m"
      - expr: |
          sum by (cluster) (rate(etcd_request_duration_seconds_sum{operation!~"list.*"}[5m]))
          /
          sum by (cluster) (rate(etcd_request_duration_seconds_count{operation!~"list.*"}[5m]))
        record: "cluster:apiserver_etcd_request_seconds:mean"
      - expr: |
          sum by (cluster) (rate(etcd_request_duration_seconds_sum{operation=~"list.*"}[5m]))
          /
          sum by (cluster) (rate(etcd_request_duration_seconds_count{operation=~"list.*"}[5m]))
        record: "cluster:apiserver_etcd_list_seconds:mean"
      - expr: |
          max without (resolved_cluster) (label_replace(
            max by (resolved_cluster, etcd_job, member) (
              (histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m])))
              * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
            ),
            "cluster", "$1", "resolved_cluster", "(.*)"
          ))
        record: "cluster_member:etcd_wal_fsync_seconds:p99"
      - expr: |
          max without (resolved_cluster) (label_replace(
            max by (resolved_cluster, etcd_job, member) (
              (histogram_quantile(0.5, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m])))
              * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
            ),
            "cluster", "$1", "resolved_cluster", "(.*)"
          ))
        record: "cluster_member:etcd_wal_fsync_seconds:median"
      - expr: |
          max without (resolved_cluster) (label_replace(
            max by (resolved_cluster, etcd_job, member) (
              (histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m])))
              * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
            ),
            "cluster", "$1", "resolved_cluster", "(.*)"
          ))
        record: "cluster_member:etcd_backend_commit_seconds:p99"
      - expr: |
          max without (resolved_cluster) (label_replace(
            max by (resolved_cluster, etcd_job, member) (
              (last_over_time(process_open_fds{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m])
              / (last_over_time(process_max_fds{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]) - 150))
              * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
            ),
            "cluster", "$1", "resolved_cluster", "(.*)"
          ))
        record: "cluster_member:etcd_file_descriptors:used"
      - expr: |
          max without (resolved_cluster) (label_replace(
            max by (resolved_cluster, etcd_job, member) (
              (last_over_time(etcd_debugging_mvcc_watcher_total{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]))
              * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
            ),
            "cluster", "$1", "resolved_cluster", "(.*)"
          ))
        record: "cluster_member:etcd_watchers:max"
      - expr: |
          max without (resolved_cluster) (label_replace(
            max by (resolved_cluster, etcd_job, member) (
              (last_over_time(etcd_debugging_mvcc_slow_watcher_total{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]))
              * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
            ),
            "cluster", "$1", "resolved_cluster", "(.*)"
          ))
        record: "cluster_member:etcd_slow_watchers:max"

