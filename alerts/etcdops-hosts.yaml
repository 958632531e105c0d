# Generated from mixin/ by make generate: do not edit.
groups:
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

