// Recording rules for database sizes, alarms, revisions and key counts.
function(config)
  local sources = (import '../lib/sources.libsonnet')(config);

  // Prefer the current value because a dead exporter's last sample may still show a full database.
  local size(metric, filter='') = [
    '%s{%s}%s' % [metric, config.exporterSelector, filter],
    'last_over_time(%s{%s}[5m])%s' % [metric, config.exporterSelector, filter],
  ];

  [
    {
      record: 'cluster_member:etcdops_db_size_bytes:max',
      expr: sources.best(
        exporter=size('etcdops_endpoint_db_size_bytes'),
        etcd='last_over_time(etcd_mvcc_db_total_size_in_bytes{%(etcdSelector)s}[5m])' % config,
      ),
    },
    {
      record: 'cluster_member:etcdops_db_in_use_bytes:max',
      expr: sources.best(
        exporter=size('etcdops_endpoint_db_in_use_bytes'),
        etcd='last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{%(etcdSelector)s}[5m])' % config,
      ),
    },
    {
      // A negative value disables the quota.
      record: 'cluster_member:etcdops_db_quota_bytes:max',
      expr: sources.best(
        exporter=size('etcdops_endpoint_db_quota_bytes', ' > 0'),
        etcd='last_over_time(etcd_server_quota_backend_bytes{%(etcdSelector)s}[5m]) > 0' % config,
      ),
    },
    {
      record: 'cluster_member:etcd_quota:disabled',
      expr: sources.etcd('last_over_time(etcd_server_quota_backend_bytes{%(etcdSelector)s}[5m]) < 0' % config),
    },

    // An API server reports the size of a single member, and samples it at a different time than
    // the other sources. These bounds allow for the difference.
    {
      record: 'cluster_member:etcdops_db_size_bytes:lower',
      expr: '0.9 * min_over_time(cluster_member:etcdops_db_size_bytes:max[15m])',
    },
    {
      record: 'cluster_member:etcdops_db_size_bytes:upper',
      expr: '1.1 * max_over_time(cluster_member:etcdops_db_size_bytes:max[15m])',
    },
    {
      // Databases that only an API server reports, such as a managed etcd next to an application's
      // own etcd. Their size is outside the bounds of every known member.
      record: 'cluster:apiserver_storage_size_bytes:unmonitored',
      labels: { source: 'apiserver' },
      expr: |||
        cluster:apiserver_storage_size_bytes:max
        unless on (%(clusterLabel)s) (
          cluster_member:etcdops_db_size_bytes:lower
          <= on (%(clusterLabel)s) group_left max_over_time(cluster:apiserver_storage_size_bytes:max[5m])
          and
          cluster_member:etcdops_db_size_bytes:upper
          >= on (%(clusterLabel)s) group_left min_over_time(cluster:apiserver_storage_size_bytes:max[5m])
        )
        unless on () (
          cluster_member:etcdops_db_size_bytes:lower <= scalar(max(max_over_time(cluster:apiserver_storage_size_bytes:max[5m])))
          and
          cluster_member:etcdops_db_size_bytes:upper >= scalar(min(min_over_time(cluster:apiserver_storage_size_bytes:max[5m])))
          and on () etcdops:single_cluster:info
        )
      ||| % config,
    },
    {
      record: 'cluster_member:etcdops_quota:used',
      expr: |||
        cluster_member:etcdops_db_size_bytes:max / cluster_member:etcdops_db_quota_bytes:max
        or
        cluster:apiserver_storage_size_bytes:unmonitored / %(selfManagedQuotaBytes)s < 1.1 and on (%(clusterLabel)s) up{job="kube-etcd"}
        or
        cluster:apiserver_storage_size_bytes:unmonitored / %(apiserverQuotaBytes)s
      ||| % config,
    },
    {
      record: 'cluster_member:etcdops_quota:reclaimable',
      expr: |||
        (cluster_member:etcdops_db_size_bytes:max - cluster_member:etcdops_db_in_use_bytes:max)
        / cluster_member:etcdops_db_quota_bytes:max
      |||,
    },
    {
      // The API server reports only the file size, so it is used in place of the size in use.
      record: 'cluster_member:etcdops_quota:in_use',
      expr: |||
        cluster_member:etcdops_db_in_use_bytes:max / cluster_member:etcdops_db_quota_bytes:max
        or cluster_member:etcdops_quota:used
      |||,
    },
    {
      // The peak size over the last hour. Using the peak keeps history that the next hourly
      // compaction will remove from counting as growth.
      record: 'cluster_member:etcdops_quota:in_use_peak',
      expr: 'max_over_time(cluster_member:etcdops_quota:in_use[1h]) and cluster_member:etcdops_quota:used offset 1h',
    },

    // Without the exporter, alarms are inferred from the requests that etcd rejects.
    // etcd_debugging_server_alarms is unreliable: it increases with every activation, decreases
    // only once, and is reset by a restart.
    {
      record: 'cluster_member_code:etcd_rejected:increase2m',
      expr: sources.etcd(|||
        increase(grpc_server_handled_total{grpc_code=~"ResourceExhausted|DataLoss", grpc_method=~"Put|Txn|LeaseGrant", %(etcdSelector)s}[2m]) > 0
      ||| % config, ['grpc_code']),
    },
    {
      record: 'cluster_member:etcd_puts:increase2m',
      expr: sources.etcd('increase(etcd_mvcc_put_total{%(etcdSelector)s}[2m])' % config),
    },
    {
      // etcd also returns ResourceExhausted for oversized requests, so a second signal is required:
      // either the database is nearly full, or writes fail repeatedly and none succeed.
      record: 'cluster_alarm:etcd_alarm_active:max',
      labels: { alarm: 'NOSPACE' },
      expr: |||
        group by (%(clusterLabels)s) (
          cluster_member:etcdops_quota:used{member!=""} >= 1
          or
          cluster_member_code:etcd_rejected:increase2m{grpc_code="ResourceExhausted"}
          and on (%(clusterLabels)s) cluster_member:etcdops_quota:used{member!=""} > 0.95
          or
          cluster_member_code:etcd_rejected:increase2m{grpc_code="ResourceExhausted"} > 10
          and on (%(clusterLabels)s) max by (%(clusterLabels)s) (cluster_member:etcd_puts:increase2m) == 0
        )
        unless on (%(clusterLabels)s) last_over_time(etcdops_endpoint_db_size_bytes{%(exporterSelector)s}[5m])
      ||| % config,
    },
    {
      record: 'cluster_alarm:etcd_alarm_active:max',
      labels: { alarm: 'CORRUPT' },
      expr: 'group by (%(clusterLabels)s) (cluster_member_code:etcd_rejected:increase2m{grpc_code="DataLoss"})' % config,
    },
    {
      // Only the exporter reports which member raised an alarm.
      record: 'cluster_member_alarm:etcdops_alarm_active:max',
      expr: |||
        max by (%(clusterLabel)s, member, alarm) (
          %(alarms)s
        )
        or on (%(clusterLabels)s)
        cluster_alarm:etcd_alarm_active:max
      ||| % config { alarms: sources.current('etcdops_alarm_active', labels=['alarm']) },
    },
    {
      // A member reports 0 while it is starting.
      record: 'cluster_member:etcdops_revision:max',
      expr: sources.best(
        exporter=['max_over_time(etcdops_endpoint_revision{%(exporterSelector)s}[2m])' % config],
        etcd='max_over_time(etcd_debugging_mvcc_current_revision{%(etcdSelector)s}[2m]) > 0' % config,
      ),
    },
    {
      record: 'cluster:etcdops_revision:max',
      expr: 'max by (%(clusterLabels)s) (cluster_member:etcdops_revision:max)' % config,
    },
    {
      // Before the first compaction, etcd reports -1 and the exporter reports 0.
      record: 'cluster_member:etcd_compact_revision:max',
      expr: sources.etcd('clamp_min(last_over_time(etcd_debugging_mvcc_compact_revision{%(etcdSelector)s}[5m]), 0)' % config),
    },
    {
      record: 'cluster:etcdops_compact_revision:max',
      expr: |||
        max by (%(clusterLabel)s) (last_over_time(etcdops_cluster_compact_revision{%(exporterSelector)s}[5m]))
        or
        max by (%(clusterLabels)s) (cluster_member:etcd_compact_revision:max)
      ||| % config,
    },
    {
      // Groups under .../events/ are namespaces, and are already included in the `events` group.
      record: 'cluster_group:etcdops_keys:max',
      expr: |||
        max by (%(clusterLabel)s, group) (
          %(keys)s
        )
      ||| % config { keys: sources.current('etcdops_keyspace_group_keys', ['prefix!~".+/events/"'], ['prefix']) },
    },
    {
      // The group is RESOURCE.APIGROUP, as in kubectl. Kubernetes 1.34 added apiserver_resource_objects,
      // and 1.37 hides apiserver_storage_objects. Events are served in two API groups.
      record: 'cluster_group:apiserver_keys:max',
      expr: |||
        max by (%(clusterLabel)s, group) (label_replace(
          label_join(last_over_time(apiserver_resource_objects{%(apiserverSelector)s}[5m]), "name", ".", "resource", "group")
          or
          label_join(last_over_time(apiserver_storage_objects{%(apiserverSelector)s}[5m]), "name", ".", "resource"),
          "group", "$1", "name", "(.+?)([.]|[.]events[.]k8s[.]io)?"
        )) > 0
      ||| % config,
    },
    {
      // Combines both sources, so that one rule can detect floods.
      record: 'cluster_source_group:etcdops_keys:max',
      expr: |||
        label_replace(cluster_group:etcdops_keys:max, "source", "exporter", "", "")
        or
        label_replace(cluster_group:apiserver_keys:max, "source", "apiserver", "", "")
      |||,
    },

    // ---- Clusters with and without data ----
    {
      record: 'cluster:etcdops_monitored:info',
      expr: 'group by (%(clusterLabels)s) (cluster:etcdops_etcd:info or cluster:apiserver_storage_size_bytes:unmonitored)' % config,
    },
    {
      // Clusters without an exporter whose targets have disappeared, unless their members are now
      // scraped under another name.
      record: 'cluster:etcdops_lost:info',
      expr: |||
        group by (%(clusterLabels)s) (cluster_member:etcd_server_id:remembered)
        unless cluster:etcdops_etcd:info
        unless on (%(clusterLabels)s) (
          cluster_member:etcd_server_id:remembered
          and on (server_id) (instance:etcdops_server_id:timestamp or cluster_member:etcdops_member_id:info)
        )
        or
        cluster:apiserver:remembered
        unless on (%(clusterLabel)s) (cluster:apiserver_storage_size_bytes:max or cluster:etcdops_etcd:info)
        unless on (%(clusterLabel)s) etcdops:single_cluster:info
      ||| % config,
    },
    {
      record: 'cluster:etcdops_known:info',
      expr: |||
        group by (%(clusterLabels)s) (
          cluster:etcdops_monitored:info or cluster:etcdops_lost:info or cluster:etcdops_exporter:expected
        )
      ||| % config,
    },
  ]
