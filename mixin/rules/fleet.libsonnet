// Recording rules that track which clusters should have metrics. An exporter lists its clusters at
// /metrics. If a running exporter stops listing a cluster, the cluster was removed. If the exporter
// itself disappears, the cluster is missing.
function(config) [
  // ---- Current state of the exporters ----
  {
    // Targets that serve a cluster: /probe, or /metrics if the exporter has only one cluster. The
    // value is 0 if the cluster's configuration is invalid, in which case /metrics has no collector
    // series.
    record: 'cluster_instance:etcdops_config_valid:probed',
    expr: |||
      min by (%(clusterLabel)s, %(instanceLabel)s, name) (
        etcdops_exporter_cluster_config_valid{%(exporterSelector)s}
        unless on (%(targetLabels)s) (
          etcdops_exporter_shard_info{%(exporterSelector)s}
          unless on (%(targetLabels)s) etcdops_exporter_collector_success{collector="etcd", %(exporterSelector)s}
        )
        or
        etcdops_exporter_cluster_config_valid{name="default", %(clusterLabel)s!="", %(exporterSelector)s} == 0
      )
    ||| % config,
  },
  {
    // The clusters listed at /metrics, with the name copied to the cluster label. The inner `min`
    // merges targets that differ only in their cluster label, which would make label_replace fail.
    record: 'cluster_instance:etcdops_config_valid:listed',
    expr: |||
      label_replace(
        min without (%(clusterLabel)s) (min by (%(clusterLabel)s, %(instanceLabel)s, name, exporter_job, shards) (label_join(
          etcdops_exporter_cluster_config_valid{%(exporterSelector)s}
          * on (%(targetLabels)s) group_left (shards) topk by (%(targetLabels)s) (1, etcdops_exporter_shard_info{%(exporterSelector)s}),
          "exporter_job", "/", "namespace", "job"
        ))),
        "%(clusterLabel)s", "$1", "name", "(.*)"
      )
    ||| % config,
  },
  {
    // The exporters that own each cluster. If a probe's cluster label differs from the configured
    // name, the label takes precedence.
    record: 'cluster_instance:etcdops_owner:info',
    expr: |||
      group by (%(clusterLabel)s, %(instanceLabel)s, exporter_job, shards) (
        last_over_time(cluster_instance:etcdops_config_valid:probed[2m])
        * on (%(instanceLabel)s, name) group_left (exporter_job, shards)
        topk without (exporter_job, shards) (1, cluster_instance:etcdops_config_valid:listed)
        or
        cluster_instance:etcdops_config_valid:listed
        unless on (name) (
          last_over_time(cluster_instance:etcdops_config_valid:probed[2m])
          unless on (%(clusterLabel)s, name) cluster_instance:etcdops_config_valid:listed
        )
      )
    ||| % config,
  },
  {
    // The running exporters. This rule comes after the cluster lists, so that an exporter that dies
    // between two rules does not appear to be running without clusters.
    record: 'instance:etcdops_shard:info',
    expr: |||
      group by (%(clusterLabel)s, %(instanceLabel)s, exporter_job, shard, shards) (
        label_join(etcdops_exporter_shard_info{%(exporterSelector)s}, "exporter_job", "/", "namespace", "job")
      )
    ||| % config,
  },
  {
    record: 'shards:etcdops_running:count',
    expr: 'count by (%(clusterLabel)s, shards) (group by (%(clusterLabel)s, shards, shard) (instance:etcdops_shard:info))' % config,
  },
  {
    // PromQL cannot compare a value with a label, so both are copied to the `running` label.
    record: 'shards:etcdops_running:incomplete',
    expr: |||
      max without (running) (
        label_replace(shards:etcdops_running:count, "running", "$1", "shards", "(.*)")
        unless count_values by (%(clusterLabel)s, shards) ("running", shards:etcdops_running:count)
      )
    ||| % config,
  },
  {
    // The number of exporters in a job. A complete set of shards counts as one.
    record: 'job:etcdops_exporters:count',
    expr: |||
      sum without (shards) (
        min without (shard) (count without (%(clusterLabel)s, %(instanceLabel)s) (instance:etcdops_shard:info))
        unless on (shards) shards:etcdops_running:incomplete
      )
    ||| % config,
  },

  // ---- Last known state ----
  {
    // Owners that have released a cluster. Either the cluster has a new owner, or the owner is
    // running without it, or the owner's target is gone while the job has as many exporters as
    // before, as happens when a pod is replaced.
    record: 'cluster_instance:etcdops_owner:released',
    expr: |||
      (
        cluster_instance:etcdops_owner:last and on (%(clusterLabel)s) cluster_instance:etcdops_owner:info
        or
        cluster_instance:etcdops_owner:last and on (%(instanceLabel)s, exporter_job, shards) instance:etcdops_shard:info
        or
        cluster_instance:etcdops_owner:last
        <= on (exporter_job) group_left () (min_over_time(job:etcdops_exporters:count[5m]) and job:etcdops_exporters:count)
        unless on (%(instanceLabel)s) up{%(exporterSelector)s} == 0
      ) > 0
      unless last_over_time(cluster_instance:etcdops_owner:info[2m])
    ||| % config,
  },
  {
    // While an exporter owns a cluster, the value is the usual number of exporters in its job. When
    // it releases the cluster, a final sample of 0 is recorded. A cluster that no scraped /metrics
    // lists gets an owner without labels, which never counts as running.
    record: 'cluster_instance:etcdops_owner:state',
    expr: |||
      cluster_instance:etcdops_owner:info * on (exporter_job) group_left ceil(quantile_over_time(0.5, job:etcdops_exporters:count[15m]))
      or
      cluster_instance:etcdops_owner:info
      or
      group by (%(clusterLabel)s) (etcdops_endpoint_up{%(exporterSelector)s} or cluster_instance:etcdops_config_valid:probed)
      unless on (%(clusterLabel)s) last_over_time(cluster_instance:etcdops_owner:info[15m])
      or
      0 * cluster_instance:etcdops_owner:released
    ||| % config,
  },
  {
    record: 'cluster_instance:etcdops_owner:last',
    expr: |||
      last_over_time(cluster_instance:etcdops_owner:state[15m]) or last_over_time(cluster_instance:etcdops_owner:remembered[1h])
    |||,
  },

  // ---- Result ----
  {
    record: 'cluster:etcdops_exporter:expected',
    expr: 'group by (%(clusterLabel)s) (cluster_instance:etcdops_owner:last > 0)' % config,
  },
  {
    // Alerts that would keep firing for more than ten minutes after a removal exclude these
    // clusters.
    record: 'cluster:etcdops_exporter:removed',
    expr: |||
      group by (%(clusterLabel)s) (cluster_instance:etcdops_owner:last)
      unless on (%(clusterLabel)s) (cluster:etcdops_exporter:expected or etcdops_endpoint_up{%(exporterSelector)s})
    ||| % config,
  },
] + if config.routingLabels == [] then [] else [
  {
    // The last known labels are kept while the exporter is down.
    record: 'cluster:etcdops_routing_labels:timestamp',
    expr: |||
      topk by (%(clusterLabel)s) (1, max by (%(clusterLabel)s, %(labels)s) (
        timestamp(etcdops_exporter_cluster_config_valid{%(clusterLabel)s!="", %(exporterSelector)s})
        or
        last_over_time(cluster:etcdops_routing_labels:timestamp[1h])
      ))
      and on (%(clusterLabel)s) cluster_instance:etcdops_owner:last
    ||| % config { labels: std.join(', ', config.routingLabels) },
  },
]
