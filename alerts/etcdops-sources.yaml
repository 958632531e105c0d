# Generated from mixin/ by make generate: do not edit.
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

