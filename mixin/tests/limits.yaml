# Memory and disks, small and large.
# Each cluster is one case, and each test lists every alert that fires at any time.
rule_files:
  - ../../alerts/etcdops-sources.yaml
  - ../../alerts/etcdops-hosts.yaml
  - ../../alerts/etcdops-space.yaml
  - ../../alerts/etcdops-performance.yaml
evaluation_interval: 1m
group_eval_order: [etcdops-sources, etcdops-hosts, etcdops-space, etcdops-performance]

tests:
  - name: memory
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{cluster="pod",job="etcd",instance="a",namespace="n",pod="etcd-0"}', values: '1x18'}
      - {series: 'process_resident_memory_bytes{cluster="pod",job="etcd",instance="a",namespace="n",pod="etcd-0"}', values: '90x18'}
      - {series: 'go_gc_gomemlimit_bytes{cluster="pod",job="etcd",instance="a",namespace="n",pod="etcd-0"}', values: '9.2e18x18'}
      - {series: 'kube_pod_container_resource_limits{cluster="pod",namespace="n",pod="etcd-0",container="etcd",resource="memory"}', values: '100x18'}
      - {series: 'etcd_server_has_leader{cluster="sidecar",job="etcd",instance="a",namespace="n",pod="etcd-0"}', values: '1x18'}
      - {series: 'process_resident_memory_bytes{cluster="sidecar",job="etcd",instance="a",namespace="n",pod="etcd-0"}', values: '90x18'}
      - {series: 'container_spec_memory_limit_bytes{cluster="sidecar",namespace="n",pod="etcd-0",container="etcd"}', values: '0x18'}
      - {series: 'container_spec_memory_limit_bytes{cluster="sidecar",namespace="n",pod="etcd-0",container="backup"}', values: '10x18'}
      - {series: 'etcd_server_has_leader{cluster="host",job="etcd",instance="10.0.0.1:2379"}', values: '1x18'}
      - {series: 'process_resident_memory_bytes{cluster="host",job="etcd",instance="10.0.0.1:2379"}', values: '90x18'}
      - {series: 'node_memory_MemTotal_bytes{instance="10.0.0.1:9100"}', values: '100x18'}
      - {series: 'etcd_server_has_leader{cluster="large-host",job="etcd",instance="10.0.0.2:2379"}', values: '1x18'}
      - {series: 'process_resident_memory_bytes{cluster="large-host",job="etcd",instance="10.0.0.2:2379"}', values: '90x18'}
      - {series: 'node_memory_MemTotal_bytes{instance="10.0.0.2:9100"}', values: '1000x18'}
      - {series: 'etcd_server_has_leader{cluster="static-pod",job="etcd",instance="10.0.0.3:2379"}', values: '1x18'}
      - {series: 'process_resident_memory_bytes{cluster="static-pod",job="etcd",instance="10.0.0.3:2379"}', values: '90x18'}
      - {series: 'kube_node_info{node="cp3",internal_ip="10.0.0.3"}', values: '1x18'}
      - {series: 'kube_node_status_capacity{node="cp3",resource="memory"}', values: '1000x18'}
      - {series: 'container_spec_memory_limit_bytes{namespace="kube-system",pod="etcd-cp3",container="etcd"}', values: '100x18'}
      - {series: 'etcd_server_has_leader{cluster="systemd",job="etcd",instance="10.0.0.4:2379"}', values: '1x18'}
      - {series: 'process_resident_memory_bytes{cluster="systemd",job="etcd",instance="10.0.0.4:2379"}', values: '90x18'}
      - {series: 'machine_memory_bytes{instance="10.0.0.4:8080"}', values: '1000x18'}
      - {series: 'container_spec_memory_limit_bytes{instance="10.0.0.4:8080",id="/system.slice/etcd.service"}', values: '100x18'}
      - {series: 'etcd_server_has_leader{cluster="docker",job="etcd",instance="10.0.0.5:2379"}', values: '1x18'}
      - {series: 'process_resident_memory_bytes{cluster="docker",job="etcd",instance="10.0.0.5:2379"}', values: '90x18'}
      - {series: 'container_spec_memory_limit_bytes{instance="10.0.0.5:8080",name="etcd"}', values: '100x18'}
      - {series: 'etcd_server_has_leader{cluster="ipv6",job="etcd",instance="[fd00::6]:2379"}', values: '1x18'}
      - {series: 'process_resident_memory_bytes{cluster="ipv6",job="etcd",instance="[fd00::6]:2379"}', values: '90x18'}
      - {series: 'kube_node_info{node="cp6",internal_ip="fd00::6"}', values: '1x18'}
      - {series: 'node_memory_MemTotal_bytes{instance="cp6"}', values: '100x18'}
      - {series: 'etcd_server_has_leader{cluster="mapped",job="etcd",instance="a"}', values: '1x18'}
      - {series: 'process_resident_memory_bytes{cluster="mapped",job="etcd",instance="a"}', values: '50x18'}
      - {series: 'go_gc_gomemlimit_bytes{cluster="mapped",job="etcd",instance="a"}', values: '40x18'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{cluster="mapped",job="etcd",instance="a"}', values: '40x18'}
    promql_expr_test:
      - expr: count by (cluster) (count_over_time(ALERTS{alertname=~"EtcdMemoryHigh",alertstate="firing"}[1d]))
        eval_time: 18m
        exp_samples:
          - {labels: '{cluster="pod"}', value: 1}
          - {labels: '{cluster="host"}', value: 1}
          - {labels: '{cluster="static-pod"}', value: 1}
          - {labels: '{cluster="systemd"}', value: 1}
          - {labels: '{cluster="docker"}', value: 1}
          - {labels: '{cluster="ipv6"}', value: 1}

  - name: disks
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_disk_free_bytes{cluster="small",url="a"}', values: '9e8x12'}
      - {series: 'etcdops_endpoint_disk_size_bytes{cluster="small",url="a"}', values: '1e9x12'}
      - {series: 'etcdops_endpoint_disk_free_bytes{cluster="small-full",url="a"}', values: '3e7x12'}
      - {series: 'etcdops_endpoint_disk_size_bytes{cluster="small-full",url="a"}', values: '1e9x12'}
      - {series: 'etcdops_endpoint_disk_free_bytes{cluster="large",url="a"}', values: '5e10x12'}
      - {series: 'etcdops_endpoint_disk_size_bytes{cluster="large",url="a"}', values: '1e12x12'}
      - {series: 'etcdops_endpoint_disk_free_inodes{cluster="large",url="a",disk="data"}', values: '50000x12'}
      - {series: 'etcdops_endpoint_disk_free_inodes{cluster="inodes",url="a",disk="data"}', values: '20x12'}
      - {series: 'etcdops_endpoint_wal_disk_free_bytes{cluster="wal",url="a"}', values: '3e7x12'}
      - {series: 'etcdops_endpoint_wal_disk_size_bytes{cluster="wal",url="a"}', values: '1e9x12'}
      - {series: 'etcd_server_has_leader{cluster="root",job="etcd",instance="a"}', values: '1x12'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="root",job="etcd",instance="a"}', values: '1e9x12'}
      - {series: 'node_filesystem_avail_bytes{cluster="root",instance="a:9100",mountpoint="/"}', values: '2e9x12'}
      - {series: 'node_filesystem_size_bytes{cluster="root",instance="a:9100",mountpoint="/"}', values: '1e11x12'}
      - {series: 'node_filesystem_avail_bytes{cluster="root",instance="a:9100",mountpoint="/var/lib/etcd-wal"}', values: '9e9x12'}
      - {series: 'node_filesystem_avail_bytes{cluster="root",instance="a:9100",mountpoint="/mnt/etcd-backup"}', values: '9e9x12'}
      - {series: 'etcd_server_has_leader{cluster="rke2",job="etcd",instance="a"}', values: '1x12'}
      - {series: 'node_filesystem_avail_bytes{cluster="rke2",instance="a:9100",mountpoint="/"}', values: '9e9x12'}
      - {series: 'node_filesystem_avail_bytes{cluster="rke2",instance="a:9100",mountpoint="/var/lib/rancher/rke2"}', values: '1e6x12'}
      - {series: 'etcd_server_has_leader{cluster="own-disk",job="etcd",instance="a"}', values: '1x12'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="own-disk",job="etcd",instance="a"}', values: '1e6x12'}
      - {series: 'node_filesystem_avail_bytes{cluster="own-disk",instance="a:9100",mountpoint="/"}', values: '1e6x12'}
      - {series: 'node_filesystem_avail_bytes{cluster="own-disk",instance="a:9100",mountpoint="/var/lib/etcd"}', values: '8e8x12'}
      - {series: 'node_filesystem_size_bytes{cluster="own-disk",instance="a:9100",mountpoint="/var/lib/etcd"}', values: '1e9x12'}
      - {series: 'etcd_server_has_leader{cluster="volume",job="etcd",instance="a",namespace="n",pod="etcd-0"}', values: '1x12'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{cluster="volume",job="etcd",instance="a",namespace="n",pod="etcd-0"}', values: '1e6x12'}
      - {series: 'kube_pod_spec_volumes_persistentvolumeclaims_info{cluster="volume",namespace="n",pod="etcd-0",persistentvolumeclaim="data-0"}', values: '1x12'}
      - {series: 'kubelet_volume_stats_available_bytes{cluster="volume",namespace="n",persistentvolumeclaim="data-0"}', values: '3e7x12'}
      - {series: 'kubelet_volume_stats_capacity_bytes{cluster="volume",namespace="n",persistentvolumeclaim="data-0"}', values: '1e9x12'}
    promql_expr_test:
      - expr: count by (cluster, disk) (count_over_time(ALERTS{alertname=~"EtcdDiskLow",alertstate="firing"}[1d]))
        eval_time: 12m
        exp_samples:
          - {labels: '{cluster="small-full",disk="data"}', value: 1}
          - {labels: '{cluster="inodes",disk="data"}', value: 1}
          - {labels: '{cluster="wal",disk="wal"}', value: 1}
          - {labels: '{cluster="root",disk="/"}', value: 1}
          - {labels: '{cluster="rke2",disk="/var/lib/rancher/rke2"}', value: 1}
          - {labels: '{cluster="volume",disk="data-0"}', value: 1}
