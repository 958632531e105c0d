# Generated from mixin/ by make generate: do not edit.
groups:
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

