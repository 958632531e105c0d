// Recording rules for memory limits and disks. Values that neither the exporter nor etcd reports
// come from node_exporter, the kubelet or kube-state-metrics. The `host` label is a node name, a
// node address, or NAMESPACE/POD.
function(config)
  local sources = (import '../lib/sources.libsonnet')(config);

  // The rules for free bytes and for total size differ only in their metric names.
  local diskRules(metrics) =
    local fields = config + metrics;
    [
      {
        record: 'host:etcdops_disk_%(name)s_bytes:min' % fields,
        expr: |||
          bottomk by (%(clusterLabel)s, host) (1, min by (%(clusterLabel)s, host, disk) (
            label_replace(
              label_replace(%(node)s{mountpoint=~"%(etcdMountpoints)s|/var/lib|/var|/"}, "disk", "$1", "mountpoint", "(.*)"),
              "host", "$1", "instance", "%(hostPattern)s"
            )
            and on (%(clusterLabel)s, host, mountpoint) host:etcdops_mountpoint:fullest
            or
            label_replace(
              (0 * host:etcdops_volume:fullest)
              + on (%(clusterLabel)s, namespace, persistentvolumeclaim) group_left
              min by (%(clusterLabel)s, namespace, persistentvolumeclaim) (%(volume)s),
              "disk", "$1", "persistentvolumeclaim", "(.*)"
            )
          ))
        ||| % fields,
      },
      {
        record: 'cluster_member_disk:etcdops_disk_%(name)s_bytes:min' % fields,
        expr: sources.exporter(|||
          label_replace(last_over_time(%(data)s{%(exporterSelector)s}[5m]), "disk", "data", "", "")
          or
          label_replace(last_over_time(%(wal)s{%(exporterSelector)s}[5m]), "disk", "wal", "", "")
        ||| % fields, ['disk']) + 'or ignoring (disk)\n' + sources.host('host:etcdops_disk_%(name)s_bytes:min' % fields, ['disk']),
      },
    ];

  [
    {
      // kubeadm names each member after its node.
      record: 'cluster_member_host:etcdops_address:info',
      expr: sources.etcd(|||
        group by (%(targetLabels)s, host) (
          label_replace(instance:etcdops_target:info, "host", "$1", "%(instanceLabel)s", "%(hostPattern)s")
          or label_join(instance:etcdops_target:identified, "host", "", "member")
          or label_join(etcd_server_has_leader{node!="", via="", %(etcdSelector)s}, "host", "", "node")
          or label_join(etcd_server_has_leader{pod!="", via="", %(etcdSelector)s}, "host", "/", "namespace", "pod")
        )
      ||| % config, ['host']),
    },
    {
      // Maps an address to the name of its node or pod.
      record: 'host:etcdops_alias:info',
      expr: |||
        topk by (%(clusterLabel)s, host) (1, group by (%(clusterLabel)s, host, alias) (
          label_join(label_join(kube_node_info, "host", "", "internal_ip"), "alias", "", "node")
          or on (%(clusterLabel)s, host)
          label_join(label_join(kube_pod_info{pod=~".*etcd.*"}, "host", "", "pod_ip"), "alias", "/", "namespace", "pod")
        ))
        and on (host) cluster_member_host:etcdops_address:info
      ||| % config,
    },
    {
      record: 'cluster_member_host:etcdops_host:info',
      expr: |||
        cluster_member_host:etcdops_address:info
        or
        group by (%(memberLabels)s, host) (label_join(
          group by (%(memberLabels)s, alias) (
            cluster_member_host:etcdops_address:info * on (%(clusterLabel)s, host) group_left (alias) host:etcdops_alias:info
            or
            cluster_member_host:etcdops_address:info * on (host) group_left (alias) host:etcdops_alias:info{%(clusterLabel)s=""}
          ),
          "host", "", "alias"
        ))
      ||| % config,
    },
    {
      // The etcd container's memory limit, or the node's total memory if there is no limit.
      record: 'pod:etcdops_memory_limit_bytes:min',
      expr: |||
        min by (%(clusterLabel)s, namespace, pod) (
          kube_pod_container_resource_limits{container=~"%(etcdContainers)s", resource="memory"}
          or container_spec_memory_limit_bytes{container=~"%(etcdContainers)s"} > 0
          or kube_pod_info{pod=~".*etcd.*"} * on (%(clusterLabel)s, node) group_left
          min by (%(clusterLabel)s, node) (kube_node_status_capacity{resource="memory"})
        )
      ||| % config,
    },
    {
      // A node's static pod is named kube-system/etcd-NODE. Outside Kubernetes, cAdvisor reports
      // the limits of systemd units and containers.
      record: 'host:etcdops_memory_limit_bytes:min',
      expr: |||
        min by (%(clusterLabel)s, host) (
          label_join(pod:etcdops_memory_limit_bytes:min, "host", "/", "namespace", "pod")
          or label_replace(pod:etcdops_memory_limit_bytes:min{namespace="kube-system"}, "host", "$1", "pod", "etcd-(.+)")
          or label_join(kube_node_status_capacity{resource="memory"}, "host", "", "node")
          or label_replace(
            node_memory_MemTotal_bytes
            or machine_memory_bytes
            or container_spec_memory_limit_bytes{id=~".*/etcd[.]service"} > 0
            or container_spec_memory_limit_bytes{name=~"%(etcdContainers)s"} > 0,
            "host", "$1", "instance", "%(hostPattern)s"
          )
        )
        and on (host) cluster_member_host:etcdops_host:info
      ||| % config,
    },
    {
      record: 'cluster_member:etcd_memory_bytes:max',
      expr: sources.etcd('last_over_time(process_resident_memory_bytes{%(etcdSelector)s}[5m])' % config),
    },
    {
      // etcd exports this metric as of 3.6. If GOMEMLIMIT is not set, its value is the largest
      // int64.
      record: 'cluster_member:etcd_gomemlimit_bytes:max',
      expr: sources.etcd('last_over_time(go_gc_gomemlimit_bytes{%(etcdSelector)s}[5m]) < 1e18' % config),
    },
    {
      // Resident memory includes the mapped database file, which GOMEMLIMIT does not limit.
      record: 'cluster_member_limit:etcd_memory_limit_bytes:min',
      labels: { limit: 'GOMEMLIMIT' },
      expr: |||
        cluster_member:etcd_gomemlimit_bytes:max + cluster_member:etcdops_db_size_bytes:max
        or cluster_member:etcd_gomemlimit_bytes:max
      |||,
    },
    {
      record: 'cluster_member_limit:etcd_memory_limit_bytes:min',
      labels: { limit: 'host' },
      expr: sources.host('host:etcdops_memory_limit_bytes:min'),
    },
    {
      record: 'cluster_member:etcd_memory_limit_bytes:min',
      expr: |||
        min by (%(memberLabels)s) (cluster_member_limit:etcd_memory_limit_bytes:min)
        or 0 * cluster_member:etcd_memory_bytes:max + %(memoryLimitBytes)s > 0
      ||| % config,
    },
    {
      // The fullest of etcd's dedicated file systems. If none of them can be the data directory,
      // the file system that contains /var/lib/etcd is also considered.
      record: 'host:etcdops_mountpoint:fullest',
      expr: |||
        bottomk by (%(clusterLabel)s, host) (1, min by (%(clusterLabel)s, host, mountpoint) (label_replace(
          node_filesystem_avail_bytes{mountpoint=~"%(etcdMountpoints)s", mountpoint!~".*/pods/.*|.*(wal|backup|snapshot).*"}
          or on (%(clusterLabel)s, instance) node_filesystem_avail_bytes{mountpoint="/var/lib"}
          or on (%(clusterLabel)s, instance) node_filesystem_avail_bytes{mountpoint="/var"}
          or on (%(clusterLabel)s, instance) (node_filesystem_avail_bytes{mountpoint="/"} unless node_filesystem_readonly{mountpoint="/"} == 1)
          or node_filesystem_avail_bytes{mountpoint=~"%(etcdMountpoints)s", mountpoint!~".*/pods/.*"},
          "host", "$1", "instance", "%(hostPattern)s"
        )))
        and on (host) cluster_member_host:etcdops_host:info
      ||| % config,
    },
    {
      // The fullest volume of a member's pod.
      record: 'host:etcdops_volume:fullest',
      expr: |||
        bottomk by (%(clusterLabel)s, host) (1,
          group by (%(clusterLabel)s, host, namespace, persistentvolumeclaim) (
            label_join(kube_pod_spec_volumes_persistentvolumeclaims_info, "host", "/", "namespace", "pod")
            and on (host) cluster_member_host:etcdops_host:info
          )
          * on (%(clusterLabel)s, namespace, persistentvolumeclaim) group_left
          min by (%(clusterLabel)s, namespace, persistentvolumeclaim) (kubelet_volume_stats_available_bytes)
        )
      ||| % config,
    },
    {
      record: 'cluster_member_disk:etcdops_disk_free_inodes:min',
      expr: sources.exporter('last_over_time(etcdops_endpoint_disk_free_inodes{%(exporterSelector)s}[5m])' % config, ['disk']),
    },
  ] + diskRules({
    name: 'free',
    data: 'etcdops_endpoint_disk_free_bytes',
    wal: 'etcdops_endpoint_wal_disk_free_bytes',
    node: 'node_filesystem_avail_bytes',
    volume: 'kubelet_volume_stats_available_bytes',
  }) + diskRules({
    name: 'size',
    data: 'etcdops_endpoint_disk_size_bytes',
    wal: 'etcdops_endpoint_wal_disk_size_bytes',
    node: 'node_filesystem_size_bytes',
    volume: 'kubelet_volume_stats_capacity_bytes',
  })
