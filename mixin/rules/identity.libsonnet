// Recording rules that determine which targets are etcd members, and their clusters and names.
//
// `topk(1, ...)` keeps the right-hand side of later joins unique. A duplicate series there would
// make the rule fail.
function(config)
  local sources = (import '../lib/sources.libsonnet')(config);

  [
    // ---- Exporter metrics ----
    {
      record: 'cluster:etcdops_endpoints:count',
      expr: |||
        count by (%(clusterLabel)s) (
          group by (%(clusterLabel)s, url) (last_over_time(etcdops_endpoint_up{%(exporterSelector)s}[5m]))
        )
        unless cluster:etcdops_exporter:removed
      ||| % config,
    },
    {
      // Exporters on the minority side of a partition. Their view of the cluster is out of date.
      record: 'instance:etcdops_exporter:cut_off',
      expr: |||
        group by (%(targetLabels)s) (
          etcdops_cluster_has_quorum{%(exporterSelector)s} == 0 and on (%(clusterLabel)s) etcdops_cluster_has_quorum{%(exporterSelector)s} == 1
        )
      ||| % config,
    },
    {
      // An endpoint that is not responding gets its name from the member list, or keeps its last
      // known name. If neither is available, its URL is used.
      record: 'instance_url:etcdops_endpoint:info',
      expr: |||
        topk by (%(targetLabels)s, url) (1,
          group by (%(targetLabels)s, url, member) (last_over_time(etcdops_endpoint_info{member!="", %(exporterSelector)s}[15m]))
          or on (%(targetLabels)s, url)
          group by (%(targetLabels)s, url, member) (
            label_replace(etcdops_member_info{member!="", %(exporterSelector)s}, "url", "$1", "client_urls", "(.*)")
            or on (%(targetLabels)s, url)
            last_over_time(instance_url:etcdops_endpoint:info[5m])
          )
          and on (%(targetLabels)s, url) etcdops_endpoint_up{%(exporterSelector)s}
        )
        or on (%(targetLabels)s, url)
        label_replace(
          group by (%(targetLabels)s, url) ({__name__=~"etcdops_endpoint_.+", %(exporterSelector)s})
          or
          group by (%(targetLabels)s, url) (last_over_time(etcdops_endpoint_up{%(exporterSelector)s}[5m])),
          "member", "$1", "url", "(.*)"
        )
      ||| % config,
    },
    {
      // TLS, authentication and DNS errors are attributed to the exporter, not to the member.
      record: 'cluster_member:etcdops_endpoint_up:max',
      expr: sources.exporter(|||
        etcdops_endpoint_up{%(exporterSelector)s}
        unless on (%(targetLabels)s, url)
        last_over_time(etcdops_endpoint_failure{reason=~"tls|auth|dns|not_etcd", %(exporterSelector)s}[2m])
      ||| % config) + 'or\n' + sources.exporter(|||
        last_over_time(etcdops_endpoint_up{%(exporterSelector)s}[2m])
        unless on (%(targetLabels)s, url)
        last_over_time(etcdops_endpoint_failure{reason=~"tls|auth|dns|not_etcd", %(exporterSelector)s}[2m])
      ||| % config),
    },
    {
      // Clusters and members keep their names for an hour after the exporter has stopped.
      record: 'cluster:etcdops_exporter:info',
      expr: |||
        label_replace(
          group by (%(clusterLabel)s) (last_over_time(cluster:etcdops_endpoints:count[1h])) unless cluster:etcdops_exporter:removed,
          "resolved_cluster", "$1", "%(clusterLabel)s", "(.*)"
        )
      ||| % config,
    },
    {
      record: 'cluster_member:etcdops_member_id:info',
      expr: |||
        topk by (%(clusterLabel)s, server_id) (1,
          group by (%(clusterLabel)s, server_id, member) (label_replace(
            last_over_time(etcdops_member_info{member!="", %(exporterSelector)s}[1h])
            or etcdops_endpoint_info{member!="", %(exporterSelector)s},
            "server_id", "$1", "member_id", "(.*)"
          ))
        )
        * on (%(clusterLabel)s) group_left (resolved_cluster) cluster:etcdops_exporter:info
      ||| % config,
    },

    // ---- API servers ----
    {
      record: 'cluster:apiserver_storage_size_bytes:max',
      expr: |||
        max by (%(clusterLabel)s) (last_over_time(apiserver_storage_size_bytes{%(apiserverSelector)s}[5m]))
        or
        max by (%(clusterLabel)s) (last_over_time(apiserver_storage_db_total_size_in_bytes{%(apiserverSelector)s}[5m]))
      ||| % config,
    },

    // ---- Targets with etcd's own metrics ----
    {
      record: 'cluster:etcdops_working_source:info',
      expr: |||
        group by (%(clusterLabel)s) (last_over_time(cluster:apiserver_storage_size_bytes:max[1h]) or instance:etcdops_target:seen == 1)
      ||| % config,
    },
    {
      // 1 for a target that has exposed etcd's metrics, for as long as Prometheus scrapes it. 0 for
      // a target that has never responded, if its job name suggests etcd.
      //
      // Programs that only link etcd's packages, such as its gRPC proxy, expose the same metrics
      // with a quota of 0. The kube-etcd job of kube-prometheus-stack never works with kubeadm's
      // defaults, so its targets count only if there is no other source.
      record: 'instance:etcdops_target:seen',
      expr: |||
        group by (%(targetLabels)s) (
          {__name__=~"etcd_server_(id|has_leader|leader_changes_seen_total)|etcd_mvcc_db_total_size_in_bytes|etcd_network_peer_sent_failures_total", %(etcdSelector)s}
        )
        unless on (%(targetLabels)s) etcd_server_quota_backend_bytes{%(etcdSelector)s} == 0
        or
        last_over_time(instance:etcdops_target:seen[1h]) == 1 and on (%(targetLabels)s) up{%(etcdSelector)s}
        or
        max by (%(targetLabels)s) (
          up{job=~"%(etcdJobs)s", %(etcdSelector)s} == 0
          unless up{job=~"%(toolJobs)s"}
          unless (
            up{job="kube-etcd"} and on (%(clusterLabel)s) cluster:etcdops_working_source:info
            or up{job="kube-etcd", %(clusterLabel)s=""} and on () cluster:etcdops_working_source:info
            or up{job="kube-etcd"} and on () cluster:etcdops_working_source:info{%(clusterLabel)s=""}
          )
          or
          up{job=~".*etcd.*", %(etcdSelector)s} == 0
          and on (%(jobLabels)s) etcd_server_has_leader{%(etcdSelector)s}
        )
      ||| % config,
    },
    {
      // The member ID that each target last reported.
      record: 'instance:etcdops_server_id:timestamp',
      expr: |||
        topk by (%(targetLabels)s) (1,
          max by (%(targetLabels)s, server_id) (timestamp(etcd_server_id{%(etcdSelector)s}))
          or
          last_over_time(instance:etcdops_server_id:timestamp[1h])
        )
        and on (%(targetLabels)s) instance:etcdops_target:seen
      ||| % config,
    },
    {
      record: 'job:etcdops_targets:count',
      expr: 'count by (%(jobLabels)s) (instance:etcdops_target:seen)' % config,
    },
    {
      // The exporter cluster that a target may belong to. This is the cluster with the same cluster
      // label or, if either side lacks the label, the only cluster.
      record: 'instance:etcdops_target:candidate',
      expr: |||
        group by (%(targetLabels)s, resolved_cluster) (
          instance:etcdops_target:seen
          * on (%(clusterLabel)s) group_left (resolved_cluster) cluster:etcdops_exporter:info
          or
          instance:etcdops_target:seen{%(clusterLabel)s=""}
          * on () group_left (resolved_cluster) (cluster:etcdops_exporter:info and on () count(cluster:etcdops_exporter:info) == 1)
          or on (%(targetLabels)s)
          (instance:etcdops_target:seen and on () count(job:etcdops_targets:count) == 1)
          * on () group_left (resolved_cluster) cluster:etcdops_exporter:info{%(clusterLabel)s=""}
        )
      ||| % config,
    },
    {
      // Candidates whose ID is in the member list of that cluster.
      record: 'instance:etcdops_target:identified',
      expr: |||
        group by (%(targetLabels)s, resolved_cluster, member) (
          instance:etcdops_target:candidate
          * on (%(targetLabels)s) group_left (server_id) instance:etcdops_server_id:timestamp
          * on (resolved_cluster, server_id) group_left (member) cluster_member:etcdops_member_id:info
        )
      ||| % config,
    },
    {
      // The remaining candidates are assumed to belong to that cluster, unless their job has an
      // unknown member ID or is one of several indistinguishable jobs. A matching cluster label is
      // sufficient while the exporter has no member list. Targets that are scraped through the
      // exporter always belong to its cluster.
      record: 'instance:etcdops_target:assumed',
      expr: |||
        instance:etcdops_target:candidate
        unless on (%(targetLabels)s) instance:etcdops_target:identified
        unless on (%(jobLabels)s) (
          instance:etcdops_target:candidate
          and on (%(targetLabels)s) instance:etcdops_server_id:timestamp
          unless on (%(targetLabels)s) instance:etcdops_target:identified
          unless on (%(clusterLabel)s) (cluster:etcdops_exporter:info unless on (%(clusterLabel)s) cluster_member:etcdops_member_id:info)
        )
        unless on (%(jobLabels)s) (
          job:etcdops_targets:count{%(clusterLabel)s=""} and on () count(job:etcdops_targets:count{%(clusterLabel)s=""}) > 1
          unless on (%(jobLabels)s) instance:etcdops_target:identified
        )
        or on (%(targetLabels)s)
        label_replace(
          group by (%(targetLabels)s) (up{via="etcd_exporter", %(etcdSelector)s}),
          "resolved_cluster", "$1", "%(clusterLabel)s", "(.*)"
        )
        unless on (%(targetLabels)s) instance:etcdops_target:identified
      ||| % config,
    },
    {
      // An etcd cluster that no exporter monitors is named after its job.
      record: 'job:etcdops_targets:info',
      expr: |||
        group by (%(jobLabels)s, resolved_cluster, etcd_job) (label_replace(
          label_join(job:etcdops_targets:count{namespace!=""}, "etcd_job", "/", "namespace", "job")
          or
          label_join(job:etcdops_targets:count{namespace=""}, "etcd_job", "/", "job"),
          "resolved_cluster", "$1", "%(clusterLabel)s", "(.*)"
        ))
      ||| % config,
    },
    {
      // API server targets (k3s) and kube-prometheus-stack targets whose member is also scraped by
      // another job.
      record: 'instance:etcdops_target:duplicate',
      expr: |||
        instance:etcdops_server_id:timestamp{job=~".*apiservers?"}
        and on (%(clusterLabel)s, server_id) instance:etcdops_server_id:timestamp{job!~".*apiservers?"}
        or
        instance:etcdops_server_id:timestamp{job="kube-etcd"}
        and on (%(clusterLabel)s, server_id) instance:etcdops_server_id:timestamp{job!~".*apiservers?|kube-etcd"}
      ||| % config,
    },
    {
      // The result is one series per target, with resolved_cluster, etcd_job and member labels. A
      // new target that is scraped through the exporter is held back for up to a minute until its
      // name is known, so that graphs do not show it twice.
      record: 'instance:etcdops_target:info',
      expr: |||
        instance:etcdops_target:identified
        or on (%(targetLabels)s)
        group by (%(targetLabels)s, resolved_cluster, etcd_job, member) (label_replace(
          instance:etcdops_target:assumed
          or on (%(targetLabels)s)
          instance:etcdops_target:seen * on (%(jobLabels)s) group_left (resolved_cluster, etcd_job) job:etcdops_targets:info
          unless on (%(targetLabels)s) instance:etcdops_target:duplicate,
          "member", "$1", "%(instanceLabel)s", "(.*)"
        ))
        unless on (%(targetLabels)s) (up{via="etcd_exporter"} unless last_over_time(up{via="etcd_exporter"}[5m] offset 1m))
      ||| % config,
    },
    {
      // Targets that must not substitute for the exporter's data, either because the exporter
      // probably reports the same member under another name, or because they have never responded.
      record: 'cluster_member:etcdops_unidentified:info',
      expr: sources.etcd(|||
        instance:etcdops_target:assumed
        and on (resolved_cluster) (cluster:etcdops_exporter:info and on (%(clusterLabel)s) cluster_member:etcdops_endpoint_up:max)
        or
        instance:etcdops_target:assumed and on (%(targetLabels)s) instance:etcdops_target:seen == 0
      ||| % config),
    },
    {
      // The IDs of the members that Prometheus currently has metrics for.
      record: 'cluster_member:etcd_server_id:info',
      expr: sources.etcd(|||
        group by (%(targetLabels)s, server_id) (
          etcd_server_id{%(etcdSelector)s}
          or
          label_replace(etcd_network_active_peers{%(etcdSelector)s}, "server_id", "$1", "Local", "(.*)")
        )
      ||| % config, ['server_id']),
    },
    {
      record: 'cluster:etcdops_etcd:info',
      expr: |||
        group by (%(clusterLabels)s) (
          cluster:etcdops_endpoints:count
          or
          %(targets)s
        )
      ||| % config { targets: sources.etcd('instance:etcdops_target:seen unless on (%(targetLabels)s) up{via="etcd_exporter"} == 0' % config) },
    },

    // ---- All sources ----
    {
      // This series exists if all sources could belong to the same Kubernetes cluster, which
      // requires at most one API server and at most one value of the cluster label.
      record: 'etcdops:single_cluster:info',
      expr: |||
        count(group by (%(clusterLabel)s) (cluster:etcdops_etcd:info)) == 1
        unless count(cluster:apiserver_storage_size_bytes:max) > 1
        unless count(group by (%(clusterLabel)s) (
          cluster:etcdops_etcd:info{%(clusterLabel)s!=""} or cluster:apiserver_storage_size_bytes:max{%(clusterLabel)s!=""}
        )) > 1
      ||| % config,
    },
  ]
