# Generated from mixin/ by make generate: do not edit.
apiVersion: "monitoring.coreos.com/v1"
kind: "PrometheusRule"
metadata:
  labels:
    prometheus: "k8s"
    release: "kube-prometheus-stack"
    role: "alert-rules"
  name: "etcdops"
  namespace: "etcdops"
spec:
  groups:
    - name: "etcdops-sources"
      rules:
        - expr: |
            min by (cluster, instance, name) (
              etcdops_exporter_cluster_config_valid
              unless on (cluster, job, namespace, instance) (
                etcdops_exporter_shard_info
                unless on (cluster, job, namespace, instance) etcdops_exporter_collector_success{collector="etcd"}
              )
              or
              etcdops_exporter_cluster_config_valid{name="default", cluster!=""} == 0
            )
          record: "cluster_instance:etcdops_config_valid:probed"
        - expr: |
            label_replace(
              min without (cluster) (min by (cluster, instance, name, exporter_job, shards) (label_join(
                etcdops_exporter_cluster_config_valid
                * on (cluster, job, namespace, instance) group_left (shards) topk by (cluster, job, namespace, instance) (1, etcdops_exporter_shard_info),
                "exporter_job", "/", "namespace", "job"
              ))),
              "cluster", "$1", "name", "(.*)"
            )
          record: "cluster_instance:etcdops_config_valid:listed"
        - expr: |
            group by (cluster, instance, exporter_job, shards) (
              last_over_time(cluster_instance:etcdops_config_valid:probed[2m])
              * on (instance, name) group_left (exporter_job, shards)
              topk without (exporter_job, shards) (1, cluster_instance:etcdops_config_valid:listed)
              or
              cluster_instance:etcdops_config_valid:listed
              unless on (name) (
                last_over_time(cluster_instance:etcdops_config_valid:probed[2m])
                unless on (cluster, name) cluster_instance:etcdops_config_valid:listed
              )
            )
          record: "cluster_instance:etcdops_owner:info"
        - expr: |
            group by (cluster, instance, exporter_job, shard, shards) (
              label_join(etcdops_exporter_shard_info, "exporter_job", "/", "namespace", "job")
            )
          record: "instance:etcdops_shard:info"
        - expr: "count by (cluster, shards) (group by (cluster, shards, shard) (instance:etcdops_shard:info))"
          record: "shards:etcdops_running:count"
        - expr: |
            max without (running) (
              label_replace(shards:etcdops_running:count, "running", "$1", "shards", "(.*)")
              unless count_values by (cluster, shards) ("running", shards:etcdops_running:count)
            )
          record: "shards:etcdops_running:incomplete"
        - expr: |
            sum without (shards) (
              min without (shard) (count without (cluster, instance) (instance:etcdops_shard:info))
              unless on (shards) shards:etcdops_running:incomplete
            )
          record: "job:etcdops_exporters:count"
        - expr: |
            (
              cluster_instance:etcdops_owner:last and on (cluster) cluster_instance:etcdops_owner:info
              or
              cluster_instance:etcdops_owner:last and on (instance, exporter_job, shards) instance:etcdops_shard:info
              or
              cluster_instance:etcdops_owner:last
              <= on (exporter_job) group_left () (min_over_time(job:etcdops_exporters:count[5m]) and job:etcdops_exporters:count)
              unless on (instance) up == 0
            ) > 0
            unless last_over_time(cluster_instance:etcdops_owner:info[2m])
          record: "cluster_instance:etcdops_owner:released"
        - expr: |
            cluster_instance:etcdops_owner:info * on (exporter_job) group_left ceil(quantile_over_time(0.5, job:etcdops_exporters:count[15m]))
            or
            cluster_instance:etcdops_owner:info
            or
            group by (cluster) (etcdops_endpoint_up or cluster_instance:etcdops_config_valid:probed)
            unless on (cluster) last_over_time(cluster_instance:etcdops_owner:info[15m])
            or
            0 * cluster_instance:etcdops_owner:released
          record: "cluster_instance:etcdops_owner:state"
        - expr: |
            last_over_time(cluster_instance:etcdops_owner:state[15m]) or last_over_time(cluster_instance:etcdops_owner:remembered[1h])
          record: "cluster_instance:etcdops_owner:last"
        - expr: "group by (cluster) (cluster_instance:etcdops_owner:last > 0)"
          record: "cluster:etcdops_exporter:expected"
        - expr: |
            group by (cluster) (cluster_instance:etcdops_owner:last)
            unless on (cluster) (cluster:etcdops_exporter:expected or etcdops_endpoint_up)
          record: "cluster:etcdops_exporter:removed"
        - expr: |
            count by (cluster) (
              group by (cluster, url) (last_over_time(etcdops_endpoint_up[5m]))
            )
            unless cluster:etcdops_exporter:removed
          record: "cluster:etcdops_endpoints:count"
        - expr: |
            group by (cluster, job, namespace, instance) (
              etcdops_cluster_has_quorum == 0 and on (cluster) etcdops_cluster_has_quorum == 1
            )
          record: "instance:etcdops_exporter:cut_off"
        - expr: |
            topk by (cluster, job, namespace, instance, url) (1,
              group by (cluster, job, namespace, instance, url, member) (last_over_time(etcdops_endpoint_info{member!=""}[15m]))
              or on (cluster, job, namespace, instance, url)
              group by (cluster, job, namespace, instance, url, member) (
                label_replace(etcdops_member_info{member!=""}, "url", "$1", "client_urls", "(.*)")
                or on (cluster, job, namespace, instance, url)
                last_over_time(instance_url:etcdops_endpoint:info[5m])
              )
              and on (cluster, job, namespace, instance, url) etcdops_endpoint_up
            )
            or on (cluster, job, namespace, instance, url)
            label_replace(
              group by (cluster, job, namespace, instance, url) ({__name__=~"etcdops_endpoint_.+"})
              or
              group by (cluster, job, namespace, instance, url) (last_over_time(etcdops_endpoint_up[5m])),
              "member", "$1", "url", "(.*)"
            )
          record: "instance_url:etcdops_endpoint:info"
        - expr: |
            max by (cluster, etcd_job, member) (
              (etcdops_endpoint_up
              unless on (cluster, job, namespace, instance, url)
              last_over_time(etcdops_endpoint_failure{reason=~"tls|auth|dns|not_etcd"}[2m]))
              * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info
            )
            or
            max by (cluster, etcd_job, member) (
              (last_over_time(etcdops_endpoint_up[2m])
              unless on (cluster, job, namespace, instance, url)
              last_over_time(etcdops_endpoint_failure{reason=~"tls|auth|dns|not_etcd"}[2m]))
              * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info
            )
          record: "cluster_member:etcdops_endpoint_up:max"
        - expr: |
            label_replace(
              group by (cluster) (last_over_time(cluster:etcdops_endpoints:count[1h])) unless cluster:etcdops_exporter:removed,
              "resolved_cluster", "$1", "cluster", "(.*)"
            )
          record: "cluster:etcdops_exporter:info"
        - expr: |
            topk by (cluster, server_id) (1,
              group by (cluster, server_id, member) (label_replace(
                last_over_time(etcdops_member_info{member!=""}[1h])
                or etcdops_endpoint_info{member!=""},
                "server_id", "$1", "member_id", "(.*)"
              ))
            )
            * on (cluster) group_left (resolved_cluster) cluster:etcdops_exporter:info
          record: "cluster_member:etcdops_member_id:info"
        - expr: |
            max by (cluster) (last_over_time(apiserver_storage_size_bytes[5m]))
            or
            max by (cluster) (last_over_time(apiserver_storage_db_total_size_in_bytes[5m]))
          record: "cluster:apiserver_storage_size_bytes:max"
        - expr: |
            group by (cluster) (last_over_time(cluster:apiserver_storage_size_bytes:max[1h]) or instance:etcdops_target:seen == 1)
          record: "cluster:etcdops_working_source:info"
        - expr: |
            group by (cluster, job, namespace, instance) (
              {__name__=~"etcd_server_(id|has_leader|leader_changes_seen_total)|etcd_mvcc_db_total_size_in_bytes|etcd_network_peer_sent_failures_total", job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}
            )
            unless on (cluster, job, namespace, instance) etcd_server_quota_backend_bytes{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"} == 0
            or
            last_over_time(instance:etcdops_target:seen[1h]) == 1 and on (cluster, job, namespace, instance) up{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}
            or
            max by (cluster, job, namespace, instance) (
              up{job=~"(.*[^a-z])?etcd([^a-z].*)?", job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"} == 0
              unless up{job=~"etcd_cluster|.*blackbox.*|.*etcd.*(backup|defrag|drill|druid|exporter|gateway|health|operator|proxy|remediator|snapshot).*"}
              unless (
                up{job="kube-etcd"} and on (cluster) cluster:etcdops_working_source:info
                or up{job="kube-etcd", cluster=""} and on () cluster:etcdops_working_source:info
                or up{job="kube-etcd"} and on () cluster:etcdops_working_source:info{cluster=""}
              )
              or
              up{job=~".*etcd.*", job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"} == 0
              and on (cluster, job, namespace) etcd_server_has_leader{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}
            )
          record: "instance:etcdops_target:seen"
        - expr: |
            topk by (cluster, job, namespace, instance) (1,
              max by (cluster, job, namespace, instance, server_id) (timestamp(etcd_server_id{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}))
              or
              last_over_time(instance:etcdops_server_id:timestamp[1h])
            )
            and on (cluster, job, namespace, instance) instance:etcdops_target:seen
          record: "instance:etcdops_server_id:timestamp"
        - expr: "count by (cluster, job, namespace) (instance:etcdops_target:seen)"
          record: "job:etcdops_targets:count"
        - expr: |
            group by (cluster, job, namespace, instance, resolved_cluster) (
              instance:etcdops_target:seen
              * on (cluster) group_left (resolved_cluster) cluster:etcdops_exporter:info
              or
              instance:etcdops_target:seen{cluster=""}
              * on () group_left (resolved_cluster) (cluster:etcdops_exporter:info and on () count(cluster:etcdops_exporter:info) == 1)
              or on (cluster, job, namespace, instance)
              (instance:etcdops_target:seen and on () count(job:etcdops_targets:count) == 1)
              * on () group_left (resolved_cluster) cluster:etcdops_exporter:info{cluster=""}
            )
          record: "instance:etcdops_target:candidate"
        - expr: |
            group by (cluster, job, namespace, instance, resolved_cluster, member) (
              instance:etcdops_target:candidate
              * on (cluster, job, namespace, instance) group_left (server_id) instance:etcdops_server_id:timestamp
              * on (resolved_cluster, server_id) group_left (member) cluster_member:etcdops_member_id:info
            )
          record: "instance:etcdops_target:identified"
        - expr: |
            instance:etcdops_target:candidate
            unless on (cluster, job, namespace, instance) instance:etcdops_target:identified
            unless on (cluster, job, namespace) (
              instance:etcdops_target:candidate
              and on (cluster, job, namespace, instance) instance:etcdops_server_id:timestamp
              unless on (cluster, job, namespace, instance) instance:etcdops_target:identified
              unless on (cluster) (cluster:etcdops_exporter:info unless on (cluster) cluster_member:etcdops_member_id:info)
            )
            unless on (cluster, job, namespace) (
              job:etcdops_targets:count{cluster=""} and on () count(job:etcdops_targets:count{cluster=""}) > 1
              unless on (cluster, job, namespace) instance:etcdops_target:identified
            )
            or on (cluster, job, namespace, instance)
            label_replace(
              group by (cluster, job, namespace, instance) (up{via="etcd_exporter", job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}),
              "resolved_cluster", "$1", "cluster", "(.*)"
            )
            unless on (cluster, job, namespace, instance) instance:etcdops_target:identified
          record: "instance:etcdops_target:assumed"
        - expr: |
            group by (cluster, job, namespace, resolved_cluster, etcd_job) (label_replace(
              label_join(job:etcdops_targets:count{namespace!=""}, "etcd_job", "/", "namespace", "job")
              or
              label_join(job:etcdops_targets:count{namespace=""}, "etcd_job", "/", "job"),
              "resolved_cluster", "$1", "cluster", "(.*)"
            ))
          record: "job:etcdops_targets:info"
        - expr: |
            instance:etcdops_server_id:timestamp{job=~".*apiservers?"}
            and on (cluster, server_id) instance:etcdops_server_id:timestamp{job!~".*apiservers?"}
            or
            instance:etcdops_server_id:timestamp{job="kube-etcd"}
            and on (cluster, server_id) instance:etcdops_server_id:timestamp{job!~".*apiservers?|kube-etcd"}
          record: "instance:etcdops_target:duplicate"
        - expr: |
            instance:etcdops_target:identified
            or on (cluster, job, namespace, instance)
            group by (cluster, job, namespace, instance, resolved_cluster, etcd_job, member) (label_replace(
              instance:etcdops_target:assumed
              or on (cluster, job, namespace, instance)
              instance:etcdops_target:seen * on (cluster, job, namespace) group_left (resolved_cluster, etcd_job) job:etcdops_targets:info
              unless on (cluster, job, namespace, instance) instance:etcdops_target:duplicate,
              "member", "$1", "instance", "(.*)"
            ))
            unless on (cluster, job, namespace, instance) (up{via="etcd_exporter"} unless last_over_time(up{via="etcd_exporter"}[5m] offset 1m))
          record: "instance:etcdops_target:info"
        - expr: |
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member) (
                (instance:etcdops_target:assumed
                and on (resolved_cluster) (cluster:etcdops_exporter:info and on (cluster) cluster_member:etcdops_endpoint_up:max)
                or
                instance:etcdops_target:assumed and on (cluster, job, namespace, instance) instance:etcdops_target:seen == 0)
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
          record: "cluster_member:etcdops_unidentified:info"
        - expr: |
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member, server_id) (
                (group by (cluster, job, namespace, instance, server_id) (
                  etcd_server_id{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}
                  or
                  label_replace(etcd_network_active_peers{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}, "server_id", "$1", "Local", "(.*)")
                ))
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
          record: "cluster_member:etcd_server_id:info"
        - expr: |
            group by (cluster, etcd_job) (
              cluster:etcdops_endpoints:count
              or
              max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member) (
                (instance:etcdops_target:seen unless on (cluster, job, namespace, instance) up{via="etcd_exporter"} == 0)
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
            
            )
          record: "cluster:etcdops_etcd:info"
        - expr: |
            count(group by (cluster) (cluster:etcdops_etcd:info)) == 1
            unless count(cluster:apiserver_storage_size_bytes:max) > 1
            unless count(group by (cluster) (
              cluster:etcdops_etcd:info{cluster!=""} or cluster:apiserver_storage_size_bytes:max{cluster!=""}
            )) > 1
          record: "etcdops:single_cluster:info"
        - expr: "max without (resolved_cluster) (label_replace(\n  max by (resolved_cluster, etcd_job, member) (\n    (etcd_server_has_leader{job!~\"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))\"} unless etcd_server_is_learner{job!~\"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))\"} == 1\n    or\n    up{via=\"\", job!~\"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))\"} == 0)\n    * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info\n  ),\n  \"cluster\", \"$1\", \"resolved_cluster\", \"(.*)\"\n))\nunless cluster_member:etcdops_unidentified:info"
          record: "cluster_member:etcd_healthy:max"
        - expr: |
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member, server_id) (
                (0 * max by (cluster, job, namespace, instance, server_id) (label_replace(
                  increase(etcd_network_peer_sent_failures_total{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[2m]) > 1.5, "server_id", "$1", "To", "(.*)"
                ))
                or
                max by (cluster, job, namespace, instance, server_id) (label_replace(
                  etcd_network_active_peers{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}, "server_id", "$1", "Remote", "(.*)"
                )))
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
          record: "cluster_member_id:etcd_peer_connected:max"
        - expr: |
            group by (cluster, etcd_job, member) (label_replace(
              group by (cluster, etcd_job, server_id) (label_replace(
                max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member, To) (
                (increase(etcd_network_peer_sent_failures_total{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[2m]) > 1.5)
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
            , "server_id", "$1", "To", "(.*)"
              ))
              unless on (cluster, etcd_job, server_id) (cluster_member:etcd_server_id:info or cluster_member_id:etcd_peer_connected:max == 1),
              "member", "$1", "server_id", "(.*)"
            ))
            unless on (cluster, etcd_job) (cluster_member:etcd_healthy:max == 0 or cluster_member:etcdops_endpoint_up:max)
          record: "cluster_member:etcd_missing:info"
        - expr: |
            group by (cluster, member) (
              label_replace(etcdops_member_info{member!="", learner="false"}, "server_id", "$1", "member_id", "(.*)")
              and on (cluster, server_id)
              max by (cluster, server_id) (cluster_member_id:etcd_peer_connected:max{etcd_job=""}) == 0
            )
          record: "cluster_member:etcdops_disconnected:info"
        - expr: |
            max by (cluster, member) (etcdops_member_healthy)
            or
            max by (cluster, member) (last_over_time(etcdops_member_healthy[2m]))
            unless cluster_member:etcd_healthy:max == 0
            or
            cluster_member:etcd_healthy:max
            or
            0 * (cluster_member:etcd_missing:info or cluster_member:etcdops_disconnected:info)
            or on (cluster, etcd_job)
            cluster_member:etcdops_endpoint_up:max
          record: "cluster_member:etcdops_healthy:max"
        - expr: "sum by (cluster, etcd_job) (cluster_member:etcdops_healthy:max)"
          record: "cluster:etcdops_healthy:sum"
        - expr: "sum by (cluster, etcd_job) (1 - cluster_member:etcdops_healthy:max)"
          record: "cluster:etcdops_unhealthy:sum"
        - expr: |
            max by (cluster) (
              etcdops_cluster_members{role="voter"} unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off
              or on (cluster)
              last_over_time(etcdops_cluster_members{role="voter"}[15m])
            )
            -
            max by (cluster) (
              etcdops_cluster_quorum_size unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off
              or on (cluster)
              last_over_time(etcdops_cluster_quorum_size[15m])
            )
          record: "cluster:etcdops_tolerated:max"
        - expr: |
            topk by (cluster, etcd_job, server_id) (1,
              group by (cluster, etcd_job, server_id, peer) (label_replace(
                cluster_member:etcd_server_id:info unless on (cluster, etcd_job, member) cluster_member:etcdops_healthy:max == 0
                or on (cluster, etcd_job, server_id)
                label_replace(etcdops_member_healthy == 1, "server_id", "$1", "member_id", "(.*)"),
                "peer", "$1", "member", "(.*)"
              ))
            )
          record: "cluster_peer:etcdops_running:info"
        - expr: |
            min by (cluster, etcd_job, member, peer) (
              cluster_member_id:etcd_peer_connected:max
              * on (cluster, etcd_job, server_id) group_left (peer) cluster_peer:etcdops_running:info
            )
          record: "cluster_member_peer:etcd_peer_connected:min"
        - expr: |
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member, server_id) (
                (label_replace(
                  histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m])) >= 0,
                  "server_id", "$1", "To", "(.*)"
                ))
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
          record: "cluster_member_id:etcd_round_trip_seconds:p99"
        - expr: |
            max by (cluster, etcd_job, member, peer) (
              cluster_member_id:etcd_round_trip_seconds:p99
              * on (cluster, etcd_job, server_id) group_left (peer) cluster_peer:etcdops_running:info
              or ignoring (peer)
              label_replace(
                cluster_member_id:etcd_round_trip_seconds:p99
                unless cluster_member_id:etcd_peer_connected:max == 0
                unless on (cluster, etcd_job, server_id) (
                  last_over_time(cluster_member:etcd_server_id:info[10m])
                  or
                  label_replace(etcdops_member_healthy, "server_id", "$1", "member_id", "(.*)")
                ),
                "peer", "$1", "server_id", "(.*)"
              )
            )
          record: "cluster_member_peer:etcd_round_trip_seconds:p99"
        - expr: |
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member) (
                (last_over_time(etcd_server_is_learner{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]))
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
          record: "cluster_member:etcd_is_learner:max"
        - expr: "max by (cluster) (round(increase(etcdops_endpoint_raft_term[15m])))"
          record: "cluster:etcdops_elections:increase15m"
        - expr: |
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member) (
                (round(increase(etcd_server_leader_changes_seen_total{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[15m])))
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
          record: "cluster_member:etcd_leader_changes:increase15m"
        - expr: |
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member) (
                (changes(process_start_time_seconds{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[15m]) or on (cluster, job, namespace, instance) 0 * instance:etcdops_target:seen)
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
          record: "cluster_member:etcd_restarts:increase15m"
        - expr: |
            last_over_time(etcdops_endpoint_clock_skew_seconds[5m])
            - last_over_time(etcdops_endpoint_clock_skew_error_seconds[5m])
            or etcdops_endpoint_clock_skew_seconds
          record: "instance_url:etcdops_clock_skew_seconds:min"
        - expr: |
            last_over_time(etcdops_endpoint_clock_skew_seconds[5m])
            + last_over_time(etcdops_endpoint_clock_skew_error_seconds[5m])
            or etcdops_endpoint_clock_skew_seconds
          record: "instance_url:etcdops_clock_skew_seconds:max"
        - expr: |
            max by (cluster, etcd_job, member) (
              (instance_url:etcdops_clock_skew_seconds:min
              - ignoring (url) group_left quantile without (url) (0.5, instance_url:etcdops_clock_skew_seconds:max) > 0
              or
              quantile without (url) (0.5, instance_url:etcdops_clock_skew_seconds:min)
              - ignoring (url) group_right instance_url:etcdops_clock_skew_seconds:max > 0
              or
              0 * abs(instance_url:etcdops_clock_skew_seconds:min))
              * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info
            )
          record: "cluster_member:etcdops_clock_difference:seconds"
        - expr: |
            min by (cluster, role, url, subject) (
              last_over_time(etcdops_certificate_not_after_timestamp_seconds[5m]) - time()
            )
          record: "cluster_certificate:etcdops_seconds_left:min"
        - expr: |
            min by (cluster, role, url, subject) (
              (last_over_time(etcdops_certificate_not_after_timestamp_seconds[5m]) - time())
              /
              (
                last_over_time(etcdops_certificate_not_after_timestamp_seconds[5m])
                - last_over_time(etcdops_certificate_not_before_timestamp_seconds[5m])
              )
            )
          record: "cluster_certificate:etcdops_lifetime_left:ratio"
        - expr: |
            max by (cluster, etcd_job, member) (
              (etcdops_endpoint_db_size_bytes)
              * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info
            )
            or
            max by (cluster, etcd_job, member) (
              (last_over_time(etcdops_endpoint_db_size_bytes[5m]))
              * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info
            )
            or
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member) (
                (last_over_time(etcd_mvcc_db_total_size_in_bytes{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]))
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
            unless cluster_member:etcdops_unidentified:info
          record: "cluster_member:etcdops_db_size_bytes:max"
        - expr: |
            max by (cluster, etcd_job, member) (
              (etcdops_endpoint_db_in_use_bytes)
              * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info
            )
            or
            max by (cluster, etcd_job, member) (
              (last_over_time(etcdops_endpoint_db_in_use_bytes[5m]))
              * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info
            )
            or
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member) (
                (last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]))
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
            unless cluster_member:etcdops_unidentified:info
          record: "cluster_member:etcdops_db_in_use_bytes:max"
        - expr: |
            max by (cluster, etcd_job, member) (
              (etcdops_endpoint_db_quota_bytes > 0)
              * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info
            )
            or
            max by (cluster, etcd_job, member) (
              (last_over_time(etcdops_endpoint_db_quota_bytes[5m]) > 0)
              * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info
            )
            or
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member) (
                (last_over_time(etcd_server_quota_backend_bytes{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]) > 0)
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
            unless cluster_member:etcdops_unidentified:info
          record: "cluster_member:etcdops_db_quota_bytes:max"
        - expr: |
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member) (
                (last_over_time(etcd_server_quota_backend_bytes{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]) < 0)
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
          record: "cluster_member:etcd_quota:disabled"
        - expr: "0.9 * min_over_time(cluster_member:etcdops_db_size_bytes:max[15m])"
          record: "cluster_member:etcdops_db_size_bytes:lower"
        - expr: "1.1 * max_over_time(cluster_member:etcdops_db_size_bytes:max[15m])"
          record: "cluster_member:etcdops_db_size_bytes:upper"
        - expr: |
            cluster:apiserver_storage_size_bytes:max
            unless on (cluster) (
              cluster_member:etcdops_db_size_bytes:lower
              <= on (cluster) group_left max_over_time(cluster:apiserver_storage_size_bytes:max[5m])
              and
              cluster_member:etcdops_db_size_bytes:upper
              >= on (cluster) group_left min_over_time(cluster:apiserver_storage_size_bytes:max[5m])
            )
            unless on () (
              cluster_member:etcdops_db_size_bytes:lower <= scalar(max(max_over_time(cluster:apiserver_storage_size_bytes:max[5m])))
              and
              cluster_member:etcdops_db_size_bytes:upper >= scalar(min(min_over_time(cluster:apiserver_storage_size_bytes:max[5m])))
              and on () etcdops:single_cluster:info
            )
          labels:
            source: "apiserver"
          record: "cluster:apiserver_storage_size_bytes:unmonitored"
        - expr: |
            cluster_member:etcdops_db_size_bytes:max / cluster_member:etcdops_db_quota_bytes:max
            or
            cluster:apiserver_storage_size_bytes:unmonitored / 2147483648 < 1.1 and on (cluster) up{job="kube-etcd"}
            or
            cluster:apiserver_storage_size_bytes:unmonitored / 8589934592
          record: "cluster_member:etcdops_quota:used"
        - expr: |
            (cluster_member:etcdops_db_size_bytes:max - cluster_member:etcdops_db_in_use_bytes:max)
            / cluster_member:etcdops_db_quota_bytes:max
          record: "cluster_member:etcdops_quota:reclaimable"
        - expr: |
            cluster_member:etcdops_db_in_use_bytes:max / cluster_member:etcdops_db_quota_bytes:max
            or cluster_member:etcdops_quota:used
          record: "cluster_member:etcdops_quota:in_use"
        - expr: "max_over_time(cluster_member:etcdops_quota:in_use[1h]) and cluster_member:etcdops_quota:used offset 1h"
          record: "cluster_member:etcdops_quota:in_use_peak"
        - expr: |
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member, grpc_code) (
                (increase(grpc_server_handled_total{grpc_code=~"ResourceExhausted|DataLoss", grpc_method=~"Put|Txn|LeaseGrant", job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[2m]) > 0)
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
          record: "cluster_member_code:etcd_rejected:increase2m"
        - expr: |
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member) (
                (increase(etcd_mvcc_put_total{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[2m]))
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
          record: "cluster_member:etcd_puts:increase2m"
        - expr: |
            group by (cluster, etcd_job) (
              cluster_member:etcdops_quota:used{member!=""} >= 1
              or
              cluster_member_code:etcd_rejected:increase2m{grpc_code="ResourceExhausted"}
              and on (cluster, etcd_job) cluster_member:etcdops_quota:used{member!=""} > 0.95
              or
              cluster_member_code:etcd_rejected:increase2m{grpc_code="ResourceExhausted"} > 10
              and on (cluster, etcd_job) max by (cluster, etcd_job) (cluster_member:etcd_puts:increase2m) == 0
            )
            unless on (cluster, etcd_job) last_over_time(etcdops_endpoint_db_size_bytes[5m])
          labels:
            alarm: "NOSPACE"
          record: "cluster_alarm:etcd_alarm_active:max"
        - expr: "group by (cluster, etcd_job) (cluster_member_code:etcd_rejected:increase2m{grpc_code=\"DataLoss\"})"
          labels:
            alarm: "CORRUPT"
          record: "cluster_alarm:etcd_alarm_active:max"
        - expr: |
            max by (cluster, member, alarm) (
              etcdops_alarm_active unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off
              or on (cluster, alarm)
              last_over_time(etcdops_alarm_active[5m])
            )
            or on (cluster, etcd_job)
            cluster_alarm:etcd_alarm_active:max
          record: "cluster_member_alarm:etcdops_alarm_active:max"
        - expr: |
            max by (cluster, etcd_job, member) (
              (max_over_time(etcdops_endpoint_revision[2m]))
              * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info
            )
            or
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member) (
                (max_over_time(etcd_debugging_mvcc_current_revision{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[2m]) > 0)
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
            unless cluster_member:etcdops_unidentified:info
          record: "cluster_member:etcdops_revision:max"
        - expr: "max by (cluster, etcd_job) (cluster_member:etcdops_revision:max)"
          record: "cluster:etcdops_revision:max"
        - expr: |
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member) (
                (clamp_min(last_over_time(etcd_debugging_mvcc_compact_revision{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]), 0))
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
          record: "cluster_member:etcd_compact_revision:max"
        - expr: |
            max by (cluster) (last_over_time(etcdops_cluster_compact_revision[5m]))
            or
            max by (cluster, etcd_job) (cluster_member:etcd_compact_revision:max)
          record: "cluster:etcdops_compact_revision:max"
        - expr: |
            max by (cluster, group) (
              etcdops_keyspace_group_keys{prefix!~".+/events/"} unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off
              or on (cluster, prefix)
              last_over_time(etcdops_keyspace_group_keys{prefix!~".+/events/"}[5m])
            )
          record: "cluster_group:etcdops_keys:max"
        - expr: |
            max by (cluster, group) (label_replace(
              label_join(last_over_time(apiserver_resource_objects[5m]), "name", ".", "resource", "group")
              or
              label_join(last_over_time(apiserver_storage_objects[5m]), "name", ".", "resource"),
              "group", "$1", "name", "(.+?)([.]|[.]events[.]k8s[.]io)?"
            )) > 0
          record: "cluster_group:apiserver_keys:max"
        - expr: |
            label_replace(cluster_group:etcdops_keys:max, "source", "exporter", "", "")
            or
            label_replace(cluster_group:apiserver_keys:max, "source", "apiserver", "", "")
          record: "cluster_source_group:etcdops_keys:max"
        - expr: "group by (cluster, etcd_job) (cluster:etcdops_etcd:info or cluster:apiserver_storage_size_bytes:unmonitored)"
          record: "cluster:etcdops_monitored:info"
        - expr: |
            group by (cluster, etcd_job) (cluster_member:etcd_server_id:remembered)
            unless cluster:etcdops_etcd:info
            unless on (cluster, etcd_job) (
              cluster_member:etcd_server_id:remembered
              and on (server_id) (instance:etcdops_server_id:timestamp or cluster_member:etcdops_member_id:info)
            )
            or
            cluster:apiserver:remembered
            unless on (cluster) (cluster:apiserver_storage_size_bytes:max or cluster:etcdops_etcd:info)
            unless on (cluster) etcdops:single_cluster:info
          record: "cluster:etcdops_lost:info"
        - expr: |
            group by (cluster, etcd_job) (
              cluster:etcdops_monitored:info or cluster:etcdops_lost:info or cluster:etcdops_exporter:expected
            )
          record: "cluster:etcdops_known:info"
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
    - name: "etcdops-hosts"
      rules:
        - expr: |
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member, host) (
                (group by (cluster, job, namespace, instance, host) (
                  label_replace(instance:etcdops_target:info, "host", "$1", "instance", "[[]?(.+?)[]]?(:[0-9]+)?")
                  or label_join(instance:etcdops_target:identified, "host", "", "member")
                  or label_join(etcd_server_has_leader{node!="", via="", job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}, "host", "", "node")
                  or label_join(etcd_server_has_leader{pod!="", via="", job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}, "host", "/", "namespace", "pod")
                ))
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
          record: "cluster_member_host:etcdops_address:info"
        - expr: |
            topk by (cluster, host) (1, group by (cluster, host, alias) (
              label_join(label_join(kube_node_info, "host", "", "internal_ip"), "alias", "", "node")
              or on (cluster, host)
              label_join(label_join(kube_pod_info{pod=~".*etcd.*"}, "host", "", "pod_ip"), "alias", "/", "namespace", "pod")
            ))
            and on (host) cluster_member_host:etcdops_address:info
          record: "host:etcdops_alias:info"
        - expr: |
            cluster_member_host:etcdops_address:info
            or
            group by (cluster, etcd_job, member, host) (label_join(
              group by (cluster, etcd_job, member, alias) (
                cluster_member_host:etcdops_address:info * on (cluster, host) group_left (alias) host:etcdops_alias:info
                or
                cluster_member_host:etcdops_address:info * on (host) group_left (alias) host:etcdops_alias:info{cluster=""}
              ),
              "host", "", "alias"
            ))
          record: "cluster_member_host:etcdops_host:info"
        - expr: |
            min by (cluster, namespace, pod) (
              kube_pod_container_resource_limits{container=~"etcd|etcd-container", resource="memory"}
              or container_spec_memory_limit_bytes{container=~"etcd|etcd-container"} > 0
              or kube_pod_info{pod=~".*etcd.*"} * on (cluster, node) group_left
              min by (cluster, node) (kube_node_status_capacity{resource="memory"})
            )
          record: "pod:etcdops_memory_limit_bytes:min"
        - expr: |
            min by (cluster, host) (
              label_join(pod:etcdops_memory_limit_bytes:min, "host", "/", "namespace", "pod")
              or label_replace(pod:etcdops_memory_limit_bytes:min{namespace="kube-system"}, "host", "$1", "pod", "etcd-(.+)")
              or label_join(kube_node_status_capacity{resource="memory"}, "host", "", "node")
              or label_replace(
                node_memory_MemTotal_bytes
                or machine_memory_bytes
                or container_spec_memory_limit_bytes{id=~".*/etcd[.]service"} > 0
                or container_spec_memory_limit_bytes{name=~"etcd|etcd-container"} > 0,
                "host", "$1", "instance", "[[]?(.+?)[]]?(:[0-9]+)?"
              )
            )
            and on (host) cluster_member_host:etcdops_host:info
          record: "host:etcdops_memory_limit_bytes:min"
        - expr: |
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member) (
                (last_over_time(process_resident_memory_bytes{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]))
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
          record: "cluster_member:etcd_memory_bytes:max"
        - expr: |
            max without (resolved_cluster) (label_replace(
              max by (resolved_cluster, etcd_job, member) (
                (last_over_time(go_gc_gomemlimit_bytes{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m]) < 1e18)
                * on (cluster, job, namespace, instance) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
              ),
              "cluster", "$1", "resolved_cluster", "(.*)"
            ))
          record: "cluster_member:etcd_gomemlimit_bytes:max"
        - expr: |
            cluster_member:etcd_gomemlimit_bytes:max + cluster_member:etcdops_db_size_bytes:max
            or cluster_member:etcd_gomemlimit_bytes:max
          labels:
            limit: "GOMEMLIMIT"
          record: "cluster_member_limit:etcd_memory_limit_bytes:min"
        - expr: |
            min by (cluster, etcd_job, member) (
              cluster_member_host:etcdops_host:info * on (cluster, host) group_left () host:etcdops_memory_limit_bytes:min
              or
              cluster_member_host:etcdops_host:info * on (host) group_left () host:etcdops_memory_limit_bytes:min{cluster=""}
            )
          labels:
            limit: "host"
          record: "cluster_member_limit:etcd_memory_limit_bytes:min"
        - expr: |
            min by (cluster, etcd_job, member) (cluster_member_limit:etcd_memory_limit_bytes:min)
            or 0 * cluster_member:etcd_memory_bytes:max + 0 > 0
          record: "cluster_member:etcd_memory_limit_bytes:min"
        - expr: |
            bottomk by (cluster, host) (1, min by (cluster, host, mountpoint) (label_replace(
              node_filesystem_avail_bytes{mountpoint=~".*etcd.*|/var/lib/rancher(/(k3s|rke2)(/server(/db)?)?)?", mountpoint!~".*/pods/.*|.*(wal|backup|snapshot).*"}
              or on (cluster, instance) node_filesystem_avail_bytes{mountpoint="/var/lib"}
              or on (cluster, instance) node_filesystem_avail_bytes{mountpoint="/var"}
              or on (cluster, instance) (node_filesystem_avail_bytes{mountpoint="/"} unless node_filesystem_readonly{mountpoint="/"} == 1)
              or node_filesystem_avail_bytes{mountpoint=~".*etcd.*|/var/lib/rancher(/(k3s|rke2)(/server(/db)?)?)?", mountpoint!~".*/pods/.*"},
              "host", "$1", "instance", "[[]?(.+?)[]]?(:[0-9]+)?"
            )))
            and on (host) cluster_member_host:etcdops_host:info
          record: "host:etcdops_mountpoint:fullest"
        - expr: |
            bottomk by (cluster, host) (1,
              group by (cluster, host, namespace, persistentvolumeclaim) (
                label_join(kube_pod_spec_volumes_persistentvolumeclaims_info, "host", "/", "namespace", "pod")
                and on (host) cluster_member_host:etcdops_host:info
              )
              * on (cluster, namespace, persistentvolumeclaim) group_left
              min by (cluster, namespace, persistentvolumeclaim) (kubelet_volume_stats_available_bytes)
            )
          record: "host:etcdops_volume:fullest"
        - expr: |
            max by (cluster, etcd_job, member, disk) (
              (last_over_time(etcdops_endpoint_disk_free_inodes[5m]))
              * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info
            )
          record: "cluster_member_disk:etcdops_disk_free_inodes:min"
        - expr: |
            bottomk by (cluster, host) (1, min by (cluster, host, disk) (
              label_replace(
                label_replace(node_filesystem_avail_bytes{mountpoint=~".*etcd.*|/var/lib/rancher(/(k3s|rke2)(/server(/db)?)?)?|/var/lib|/var|/"}, "disk", "$1", "mountpoint", "(.*)"),
                "host", "$1", "instance", "[[]?(.+?)[]]?(:[0-9]+)?"
              )
              and on (cluster, host, mountpoint) host:etcdops_mountpoint:fullest
              or
              label_replace(
                (0 * host:etcdops_volume:fullest)
                + on (cluster, namespace, persistentvolumeclaim) group_left
                min by (cluster, namespace, persistentvolumeclaim) (kubelet_volume_stats_available_bytes),
                "disk", "$1", "persistentvolumeclaim", "(.*)"
              )
            ))
          record: "host:etcdops_disk_free_bytes:min"
        - expr: |
            max by (cluster, etcd_job, member, disk) (
              (label_replace(last_over_time(etcdops_endpoint_disk_free_bytes[5m]), "disk", "data", "", "")
              or
              label_replace(last_over_time(etcdops_endpoint_wal_disk_free_bytes[5m]), "disk", "wal", "", ""))
              * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info
            )
            or ignoring (disk)
            min by (cluster, etcd_job, member, disk) (
              cluster_member_host:etcdops_host:info * on (cluster, host) group_left (disk) host:etcdops_disk_free_bytes:min
              or
              cluster_member_host:etcdops_host:info * on (host) group_left (disk) host:etcdops_disk_free_bytes:min{cluster=""}
            )
          record: "cluster_member_disk:etcdops_disk_free_bytes:min"
        - expr: |
            bottomk by (cluster, host) (1, min by (cluster, host, disk) (
              label_replace(
                label_replace(node_filesystem_size_bytes{mountpoint=~".*etcd.*|/var/lib/rancher(/(k3s|rke2)(/server(/db)?)?)?|/var/lib|/var|/"}, "disk", "$1", "mountpoint", "(.*)"),
                "host", "$1", "instance", "[[]?(.+?)[]]?(:[0-9]+)?"
              )
              and on (cluster, host, mountpoint) host:etcdops_mountpoint:fullest
              or
              label_replace(
                (0 * host:etcdops_volume:fullest)
                + on (cluster, namespace, persistentvolumeclaim) group_left
                min by (cluster, namespace, persistentvolumeclaim) (kubelet_volume_stats_capacity_bytes),
                "disk", "$1", "persistentvolumeclaim", "(.*)"
              )
            ))
          record: "host:etcdops_disk_size_bytes:min"
        - expr: |
            max by (cluster, etcd_job, member, disk) (
              (label_replace(last_over_time(etcdops_endpoint_disk_size_bytes[5m]), "disk", "data", "", "")
              or
              label_replace(last_over_time(etcdops_endpoint_wal_disk_size_bytes[5m]), "disk", "wal", "", ""))
              * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info
            )
            or ignoring (disk)
            min by (cluster, etcd_job, member, disk) (
              cluster_member_host:etcdops_host:info * on (cluster, host) group_left (disk) host:etcdops_disk_size_bytes:min
              or
              cluster_member_host:etcdops_host:info * on (host) group_left (disk) host:etcdops_disk_size_bytes:min{cluster=""}
            )
          record: "cluster_member_disk:etcdops_disk_size_bytes:min"
    - interval: "4m"
      name: "etcdops-history"
      rules:
        - expr: "last_over_time(cluster_instance:etcdops_owner:state[3d])"
          record: "cluster_instance:etcdops_owner:remembered"
        - expr: "last_over_time(cluster_member:etcd_server_id:info{etcd_job!=\"\"}[3d])"
          record: "cluster_member:etcd_server_id:remembered"
        - expr: "group by (cluster) (last_over_time(cluster:apiserver_storage_size_bytes:unmonitored[3d]))"
          record: "cluster:apiserver:remembered"
        - expr: "max_over_time(cluster_member:etcdops_revision:max[1d] offset 5m)"
          record: "cluster_member:etcdops_revision:max1d"
        - expr: "min_over_time(cluster_member:etcd_watchers:max[1d])"
          record: "cluster_member:etcd_watchers:min1d"
        - expr: "sum by (cluster, etcd_job) (max_over_time(cluster_member:etcd_watchers:max[30m]))"
          record: "cluster:etcd_watchers:peak"
        - expr: "min_over_time(cluster:etcd_watchers:peak[1d])"
          record: "cluster:etcd_watchers:min1d"
        - expr: "predict_linear(cluster_member:etcdops_quota:in_use_peak[6h], 24 * 3600)"
          record: "cluster_member:etcdops_quota:predicted"
        - expr: "cluster_source_group:etcdops_keys:max"
          record: "cluster_source_group:etcdops_keys:sampled"
        - expr: |
            avg_over_time(cluster_source_group:etcdops_keys:sampled[1d] offset 1h)
            or
            0 * cluster_source_group:etcdops_keys:sampled and ignoring (group) cluster_source_group:etcdops_keys:sampled offset 1h
            or
            min_over_time(cluster_source_group:etcdops_keys:sampled[1h])
          record: "cluster_source_group:etcdops_keys:usual"
        - expr: |
            (avg_over_time(cluster:etcd_failures:increase5m[6h]) > 20 / 72)
            / avg_over_time(cluster:etcd_requests:increase5m[6h])
          record: "cluster:etcd_errors:ratio_6h"
        - expr: |
            (avg_over_time(cluster:etcd_failures:increase5m[3d]) > 20 / 864)
            / avg_over_time(cluster:etcd_requests:increase5m[3d])
          record: "cluster:etcd_errors:ratio_3d"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
            severity: "warning"
    - name: "etcdops-cluster"
      rules:
        - alert: "EtcdQuorumLost"
          annotations:
            description: "{{ if $labels.etcd_job }}At least half of the members of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} have no leader or cannot be scraped{{ else }}No member of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} can serve a linearizable read{{ end }}. Do not restart a running member before you have saved a snapshot from it."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuorumLost.md"
            summary: "etcd has lost quorum and all writes are failing."
          expr: |
            cluster:etcdops_healthy:sum == 0
            unless cluster:etcdops_unhealthy:sum <= cluster:etcdops_tolerated:max
            unless on (cluster, etcd_job) max by (cluster) (etcdops_cluster_has_quorum) == 1
            or
            cluster:etcdops_healthy:sum{etcd_job!=""} <= cluster:etcdops_unhealthy:sum
            unless on (cluster, etcd_job) cluster_member:etcd_missing:info
            unless
            1 + max by (cluster, etcd_job) (sum by (cluster, etcd_job, member) (cluster_member_id:etcd_peer_connected:max))
            > (cluster:etcdops_healthy:sum + cluster:etcdops_unhealthy:sum) / 2
          for: "2m"
          keep_firing_for: "5m"
          labels:
            namespace: "etcdops"
            severity: "critical"
        - alert: "EtcdMembersDisagree"
          annotations:
            description: "Members of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} disagree about the {{ if eq $labels.of \"cluster_id\" }}cluster ID{{ else }}{{ $labels.of }}{{ end }}."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMembersDisagree.md"
            summary: "etcd members disagree about the state of the cluster."
          expr: |
            max by (cluster, of) (last_over_time(etcdops_endpoint_view[2m]) unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off)
            !=
            min by (cluster, of) (last_over_time(etcdops_endpoint_view[2m]) unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off)
          for: "5m"
          keep_firing_for: "5m"
          labels:
            namespace: "etcdops"
            severity: "critical"
        - alert: "EtcdDataInconsistent"
          annotations:
            description: "Members of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} have inconsistent data{{ with $labels.member }} (CORRUPT alarm or diverged revision on {{ . }}){{ end }}."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDataInconsistent.md"
            summary: "etcd members have inconsistent data."
          expr: |
            max by (cluster, etcd_job, member) (cluster_member_alarm:etcdops_alarm_active:max{alarm="CORRUPT"}) == 1
            or
            group by (cluster, member) (last_over_time(etcdops_member_diverged_revisions[5m]) > 0)
            or
            min by (cluster) (
              last_over_time(etcdops_cluster_hash_consistent[1h])
              unless
              last_over_time(etcdops_cluster_hash_timestamp_seconds[1h]) < on (cluster) group_left
              max by (cluster) (last_over_time(etcdops_cluster_hash_timestamp_seconds[1h]))
            ) == 0
            unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
          labels:
            namespace: "etcdops"
            severity: "critical"
        - expr: |
            max by (cluster, etcd_job) (last_over_time(cluster_member:etcdops_revision:max1d[10m])) - cluster:etcdops_revision:max > 0
            unless on (cluster, etcd_job)
            cluster_member:etcdops_revision:max >= last_over_time(cluster_member:etcdops_revision:max1d[10m])
          record: "cluster:etcdops_revision:lost"
        - expr: "cluster:etcdops_revision:lost unless cluster:etcdops_revision:lost offset 1h"
          record: "cluster:etcdops_revision:newly_lost"
        - alert: "EtcdRevisionRegressed"
          annotations:
            description: "The revision of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} decreased by at least {{ $value | humanize }}, probably because the cluster was restored without a revision bump. Clients with open watches, such as Kubernetes components, will miss changes until they are restarted."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRevisionRegressed.md"
            summary: "The etcd revision has decreased, and clients are missing changes."
          expr: |
            last_over_time(cluster:etcdops_revision:newly_lost[1h])
            unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
          labels:
            namespace: "etcdops"
            severity: "critical"
    - name: "etcdops-exporter"
      rules:
        - expr: "group by (cluster) (cluster:etcdops_endpoints:count or cluster_instance:etcdops_config_valid:probed)"
          record: "cluster:etcdops_exporter:answering"
        - alert: "EtcdExporterDown"
          annotations:
            description: "Prometheus has no metrics from etcd_exporter{{ with $labels.cluster }} for cluster {{ . }}{{ end }}. Alerts that depend on the exporter cannot fire."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdExporterDown.md"
            summary: "The etcd exporter cannot be scraped."
          expr: |
            group by (cluster) (cluster:etcdops_exporter:expected or up{job=~"etcd_cluster|(.*[-/])?etcd[-_]exporter", cluster!=""} == 0)
            unless (cluster:etcdops_exporter:answering or cluster:etcdops_exporter:removed)
            unless on (cluster) cluster_instance:etcdops_config_valid:listed == 0
            or on ()
            group(up{job=~"etcd_cluster|(.*[-/])?etcd[-_]exporter"} == 0) unless on () cluster:etcdops_exporter:answering
            or on ()
            absent(cluster:etcdops_known:info or cluster_group:apiserver_keys:max or instance:etcdops_shard:info)
          for: "5m"
          labels:
            namespace: "etcdops"
            severity: "warning"
        - expr: |
            group by (cluster, job, namespace, instance) (
              up{job=~"etcd_cluster|(.*[-/])?etcd[-_]exporter"} == 0
              and on (cluster, job, namespace) etcdops_exporter_shard_info
              and on (cluster, job, namespace) etcdops_endpoint_up
            )
          record: "instance:etcdops_exporter:down"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "Prometheus cannot scrape exporter {{ $labels.instance }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }}. The disk and backups on its node are not being monitored, and key counts may be missing."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: |
            group by (cluster, instance) (
              instance:etcdops_exporter:down unless on (cluster, etcd_job) cluster:etcdops_unhealthy:sum > 0
              or
              instance:etcdops_exporter:down
              and on (cluster, instance) (instance:etcdops_target:identified and on (cluster, etcd_job, member) cluster_member:etcdops_healthy:max == 1)
            )
          for: "15m"
          labels:
            namespace: "etcdops"
            reason: "exporter"
            severity: "warning"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "The exporter cannot check endpoint {{ $labels.url }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} (reason: {{ $labels.reason }})."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: |
            max by (cluster, url, reason) (
              max_over_time(etcdops_endpoint_failure{reason=~"tls|auth|dns|not_etcd"}[5m])
            ) == 1
          for: "15m"
          labels:
            namespace: "etcdops"
            severity: "warning"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "The {{ $labels.collector }} collector is failing for cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} (success rate: {{ $value | humanizePercentage }})."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: |
            min by (cluster, collector) (
              avg_over_time(etcdops_exporter_collector_success{collector!="etcd"}[15m])
              and last_over_time(etcdops_exporter_collector_success[5m])
              unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off
            ) < 0.5
            unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
          for: "15m"
          labels:
            namespace: "etcdops"
            reason: "collector"
            severity: "warning"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "The keys under {{ $labels.prefix }} in cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} were last counted {{ $value | humanizeDuration }} ago."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: |
            time() - max by (cluster, prefix) (last_over_time(etcdops_keyspace_scan_timestamp_seconds[5m]))
            > 1800
          for: "15m"
          labels:
            namespace: "etcdops"
            reason: "keys"
            severity: "warning"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "No exporter can check member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }}. Its endpoint is either not configured or failing."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: |
            max by (cluster, member) (
              etcdops_member_info{learner="false"} unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off
              or on (cluster)
              last_over_time(etcdops_member_info{learner="false"}[5m])
            )
            unless cluster_member:etcdops_healthy:max
          for: "15m"
          labels:
            namespace: "etcdops"
            reason: "member"
            severity: "warning"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "The quota of member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} is unknown, so EtcdQuotaLow cannot fire. Configure metrics_urls, or make sure that the etcd_server_quota_backend_bytes metric is not dropped."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: |
            cluster_member:etcdops_db_size_bytes:max unless cluster_member:etcdops_quota:used unless cluster_member:etcd_quota:disabled
          for: "15m"
          labels:
            namespace: "etcdops"
            reason: "quota"
            severity: "warning"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "The exporter clock differs from the clocks of all members of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} by at least {{ $value | humanizeDuration }}. The backup ages that the exporter reports may be wrong."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: |
            min by (cluster) (
              instance_url:etcdops_clock_skew_seconds:min > 0 or -instance_url:etcdops_clock_skew_seconds:max
            ) > 1
          for: "15m"
          labels:
            namespace: "etcdops"
            reason: "clock"
            severity: "warning"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "{{ if gt $value 1.0 }}{{ $value }} exporters{{ else }}An exporter{{ end }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} rejected a new configuration and kept the previous one."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: |
            count by (cluster) (last_over_time(etcdops_exporter_config_last_reload_successful[5m]) == 0)
          for: "15m"
          labels:
            namespace: "etcdops"
            reason: "configuration"
            severity: "warning"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "The configuration of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} is invalid, or its credentials are missing. Check the exporter logs."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: |
            group by (cluster) (
              (last_over_time(cluster_instance:etcdops_config_valid:probed[2m]) or on (name) cluster_instance:etcdops_config_valid:listed) == 0
            )
          for: "5m"
          labels:
            namespace: "etcdops"
            reason: "cluster_configuration"
            severity: "warning"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "The exporter is too busy to check cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} in most scrapes. Give the exporter more CPU, or add shards."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: |
            max by (cluster) (avg_over_time(etcdops_exporter_collector_success{collector="etcd"}[10m])) < 0.5
            unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
          for: "15m"
          labels:
            namespace: "etcdops"
            reason: "busy"
            severity: "warning"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "Prometheus is scraping only {{ $value }} of {{ $labels.shards }} exporter shards{{ with $labels.cluster }} in cluster {{ . }}{{ end }}. Clusters on the missing shards are not being monitored."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: |
            shards:etcdops_running:incomplete
          for: "15m"
          labels:
            namespace: "etcdops"
            reason: "shards"
            severity: "warning"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "Prometheus is no longer receiving metrics for cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }}."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: |
            cluster:etcdops_lost:info
          for: "15m"
          labels:
            namespace: "etcdops"
            reason: "targets"
            severity: "warning"
        - alert: "EtcdMonitoringDegraded"
          annotations:
            description: "Prometheus is not scraping etcd's own metrics for cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }}, so the alerts on failed requests, peers, slow disks, memory, file descriptors, and watchers cannot fire."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
            summary: "etcd monitoring is degraded."
          expr: |
            cluster:etcdops_endpoints:count
            unless on (cluster) (
              cluster:etcdops_exporter:info
              and on (resolved_cluster) (
                instance:etcdops_target:info{etcd_job=""}
                and on (cluster, job, namespace, instance) last_over_time(etcd_server_has_leader{job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"}[5m])
              )
              or
              cluster_member:etcdops_member_id:info and on (server_id) cluster_member:etcd_server_id:info{etcd_job!=""}
            )
          for: "15m"
          labels:
            namespace: "etcdops"
            reason: "etcd_metrics"
            severity: "warning"
    - name: "etcdops-membership"
      rules:
        - alert: "EtcdMemberDown"
          annotations:
            description: "Member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} is down, has no leader, or is failing repeatedly."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberDown.md"
            summary: "An etcd member is down, unhealthy, or restarting repeatedly."
          expr: |
            avg_over_time(cluster_member:etcdops_healthy:max{member!=""}[2m]) <= 0.5 and cluster_member:etcdops_healthy:max
            or
            avg_over_time(cluster_member:etcdops_healthy:max{member!=""}[10m]) < 0.5 and cluster_member:etcdops_healthy:max offset 10m
            unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
            or
            changes(cluster_member:etcdops_healthy:max{member!=""}[1h]) >= 2 * 3
            and last_over_time(cluster_member:etcdops_healthy:max[5m])
            unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
          for: "3m30s"
          keep_firing_for: "5m"
          labels:
            namespace: "etcdops"
            severity: "warning"
        - alert: "EtcdMemberNotJoined"
          annotations:
            description: "Member {{ or $labels.member_id $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} {{ if $value }}is still a learner{{ else }}was added but has never started{{ end }}."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberNotJoined.md"
            summary: "A new etcd member has not joined the cluster."
          expr: |
            max by (cluster, member_id) (
              etcdops_member_started unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off
              or on (cluster)
              last_over_time(etcdops_member_started[5m])
            ) == 0
            or
            max by (cluster, member_id) ((
              etcdops_member_info unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off
              or on (cluster)
              last_over_time(etcdops_member_info[5m])
            ) and last_over_time(etcdops_member_info{learner="true"}[5m]))
            or on (cluster, etcd_job)
            cluster_member:etcd_is_learner:max == 1
          for: "30m"
          labels:
            namespace: "etcdops"
            severity: "warning"
        - alert: "EtcdPeerUnreachable"
          annotations:
            description: "Member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} {{ if $value }}has a 99th percentile round-trip time of {{ $value | humanizeDuration }} to member {{ $labels.peer }}{{ else }}cannot reach member {{ $labels.peer }}, although both are running{{ end }}."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdPeerUnreachable.md"
            summary: "The connection between two etcd members is down or slow."
          expr: |
            (
              0 * (avg_over_time(cluster_member_peer:etcd_peer_connected:min[3m]) <= 0.5)
              or
              cluster_member_peer:etcd_round_trip_seconds:p99 > 0.15
            )
            unless on (cluster, etcd_job, member) avg_over_time(cluster_member:etcdops_healthy:max[3m]) < 0.5
          for: "10m"
          keep_firing_for: "5m"
          labels:
            namespace: "etcdops"
            severity: "warning"
        - alert: "EtcdLeaderChanges"
          annotations:
            description: "Cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} had {{ $value }} elections in the last 15 minutes. Writes stall during each election."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdLeaderChanges.md"
            summary: "etcd leader elections are too frequent."
          expr: |
            cluster:etcdops_elections:increase15m >= 4
            unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
            or
            max by (cluster, etcd_job) (cluster_member:etcd_leader_changes:increase15m)
            >= 3 + sum by (cluster, etcd_job) (cluster_member:etcd_restarts:increase15m)
            unless cluster:etcdops_elections:increase15m
          for: "5m"
          keep_firing_for: "5m"
          labels:
            namespace: "etcdops"
            severity: "warning"
        - alert: "EtcdClockSkew"
          annotations:
            description: "The clock on member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} differs from the median of all members by at least {{ $value | humanizeDuration }}."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdClockSkew.md"
            summary: "An etcd member's clock is out of sync."
          expr: |
            cluster_member:etcdops_clock_difference:seconds > 1
          for: "10m"
          keep_firing_for: "5m"
          labels:
            namespace: "etcdops"
            severity: "warning"
        - alert: "EtcdCertificateExpiring"
          annotations:
            description: "The {{ $labels.role }} certificate {{ $labels.subject }} {{ with $labels.url }}at {{ . }} {{ end }}of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCertificateExpiring.md"
            summary: "An etcd certificate is expiring or has expired."
          expr: |
            cluster_certificate:etcdops_seconds_left:min < 7 * 86400
            unless cluster_certificate:etcdops_lifetime_left:ratio > 0.1
          for: "5m"
          labels:
            namespace: "etcdops"
            severity: "critical"
        - alert: "EtcdCertificateExpiring"
          annotations:
            description: "The {{ $labels.role }} certificate {{ $labels.subject }} {{ with $labels.url }}at {{ . }} {{ end }}of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}."
            runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCertificateExpiring.md"
            summary: "An etcd certificate is expiring or has expired."
          expr: |
            (
              cluster_certificate:etcdops_seconds_left:min < 30 * 86400
              or
              cluster_certificate:etcdops_seconds_left:min{role="issuer"} < 180 * 86400
            )
            unless cluster_certificate:etcdops_lifetime_left:ratio > 0.2
          for: "5m"
          labels:
            namespace: "etcdops"
            severity: "warning"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
            reason: "slow"
            severity: "warning"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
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
            namespace: "etcdops"
            reason: "inodes"
            severity: "warning"

