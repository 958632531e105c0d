// Recording rules for member health, peers, elections, clocks and certificates.
function(config)
  local sources = (import '../lib/sources.libsonnet')(config);

  [
    {
      // Failed scrapes through the exporter are ignored, because the exporter may be at fault.
      record: 'cluster_member:etcd_healthy:max',
      expr: sources.etcd(|||
        etcd_server_has_leader{%(etcdSelector)s} unless etcd_server_is_learner{%(etcdSelector)s} == 1
        or
        up{via="", %(etcdSelector)s} == 0
      ||| % config) + 'unless cluster_member:etcdops_unidentified:info',
    },
    {
      // 1 if the member is connected to the peer and can send messages to it.
      record: 'cluster_member_id:etcd_peer_connected:max',
      expr: sources.etcd(|||
        0 * max by (%(targetLabels)s, server_id) (label_replace(
          increase(etcd_network_peer_sent_failures_total{%(etcdSelector)s}[2m]) > 1.5, "server_id", "$1", "To", "(.*)"
        ))
        or
        max by (%(targetLabels)s, server_id) (label_replace(
          etcd_network_active_peers{%(etcdSelector)s}, "server_id", "$1", "Remote", "(.*)"
        ))
      ||| % config, ['server_id']),
    },
    {
      // A member without a target, such as a deleted pod, is visible only in the leader's failures
      // to reach it. etcd_network_active_peers cannot be used, because it stays at 0 for a removed
      // member.
      record: 'cluster_member:etcd_missing:info',
      expr: |||
        group by (%(memberLabels)s) (label_replace(
          group by (%(clusterLabels)s, server_id) (label_replace(
            %(failures)s, "server_id", "$1", "To", "(.*)"
          ))
          unless on (%(clusterLabels)s, server_id) (cluster_member:etcd_server_id:info or cluster_member_id:etcd_peer_connected:max == 1),
          "member", "$1", "server_id", "(.*)"
        ))
        unless on (%(clusterLabels)s) (cluster_member:etcd_healthy:max == 0 or cluster_member:etcdops_endpoint_up:max)
      ||| % config { failures: sources.etcd('increase(etcd_network_peer_sent_failures_total{%(etcdSelector)s}[2m]) > 1.5' % config, ['To']) },
    },
    {
      // Voters in the exporter's member list that no scraped member is connected to. This is used
      // when the exporter cannot check a voter itself, for example because its name does not
      // resolve.
      record: 'cluster_member:etcdops_disconnected:info',
      expr: |||
        group by (%(clusterLabel)s, member) (
          label_replace(etcdops_member_info{member!="", learner="false", %(exporterSelector)s}, "server_id", "$1", "member_id", "(.*)")
          and on (%(clusterLabel)s, server_id)
          max by (%(clusterLabel)s, server_id) (cluster_member_id:etcd_peer_connected:max{etcd_job=""}) == 0
        )
      ||| % config,
    },
    {
      // Current values take precedence, because an exporter may have died with its member. An
      // exporter that starts while etcd is down has no member list, so its endpoints are used
      // instead.
      record: 'cluster_member:etcdops_healthy:max',
      expr: |||
        max by (%(clusterLabel)s, member) (etcdops_member_healthy{%(exporterSelector)s})
        or
        max by (%(clusterLabel)s, member) (last_over_time(etcdops_member_healthy{%(exporterSelector)s}[2m]))
        unless cluster_member:etcd_healthy:max == 0
        or
        cluster_member:etcd_healthy:max
        or
        0 * (cluster_member:etcd_missing:info or cluster_member:etcdops_disconnected:info)
        or on (%(clusterLabels)s)
        cluster_member:etcdops_endpoint_up:max
      ||| % config,
    },
    {
      record: 'cluster:etcdops_healthy:sum',
      expr: 'sum by (%(clusterLabels)s) (cluster_member:etcdops_healthy:max)' % config,
    },
    {
      record: 'cluster:etcdops_unhealthy:sum',
      expr: 'sum by (%(clusterLabels)s) (1 - cluster_member:etcdops_healthy:max)' % config,
    },
    {
      // The number of members that can fail without losing quorum.
      record: 'cluster:etcdops_tolerated:max',
      expr: |||
        max by (%(clusterLabel)s) (
          %(voters)s
        )
        -
        max by (%(clusterLabel)s) (
          %(quorum)s
        )
      ||| % config {
        voters: sources.current('etcdops_cluster_members', ['role="voter"'], range='15m'),
        quorum: sources.current('etcdops_cluster_quorum_size', range='15m'),
      },
    },
    {
      // The names of the members that are running and not unhealthy, by ID.
      record: 'cluster_peer:etcdops_running:info',
      expr: |||
        topk by (%(clusterLabels)s, server_id) (1,
          group by (%(clusterLabels)s, server_id, peer) (label_replace(
            cluster_member:etcd_server_id:info unless on (%(memberLabels)s) cluster_member:etcdops_healthy:max == 0
            or on (%(clusterLabels)s, server_id)
            label_replace(etcdops_member_healthy{%(exporterSelector)s} == 1, "server_id", "$1", "member_id", "(.*)"),
            "peer", "$1", "member", "(.*)"
          ))
        )
      ||| % config,
    },
    {
      record: 'cluster_member_peer:etcd_peer_connected:min',
      expr: |||
        min by (%(memberLabels)s, peer) (
          cluster_member_id:etcd_peer_connected:max
          * on (%(clusterLabels)s, server_id) group_left (peer) cluster_peer:etcdops_running:info
        )
      ||| % config,
    },
    {
      record: 'cluster_member_id:etcd_round_trip_seconds:p99',
      expr: sources.etcd(|||
        label_replace(
          histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{%(etcdSelector)s}[5m])) >= 0,
          "server_id", "$1", "To", "(.*)"
        )
      ||| % config, ['server_id']),
    },
    {
      // A peer with no known name is identified by its ID. Lost peers are excluded, because etcd
      // keeps reporting their last round-trip time.
      record: 'cluster_member_peer:etcd_round_trip_seconds:p99',
      expr: |||
        max by (%(memberLabels)s, peer) (
          cluster_member_id:etcd_round_trip_seconds:p99
          * on (%(clusterLabels)s, server_id) group_left (peer) cluster_peer:etcdops_running:info
          or ignoring (peer)
          label_replace(
            cluster_member_id:etcd_round_trip_seconds:p99
            unless cluster_member_id:etcd_peer_connected:max == 0
            unless on (%(clusterLabels)s, server_id) (
              last_over_time(cluster_member:etcd_server_id:info[10m])
              or
              label_replace(etcdops_member_healthy{%(exporterSelector)s}, "server_id", "$1", "member_id", "(.*)")
            ),
            "peer", "$1", "server_id", "(.*)"
          )
        )
      ||| % config,
    },
    {
      record: 'cluster_member:etcd_is_learner:max',
      expr: sources.etcd('last_over_time(etcd_server_is_learner{%(etcdSelector)s}[5m])' % config),
    },
    {
      // Each election starts a new raft term.
      record: 'cluster:etcdops_elections:increase15m',
      expr: 'max by (%(clusterLabel)s) (round(increase(etcdops_endpoint_raft_term{%(exporterSelector)s}[15m])))' % config,
    },
    {
      record: 'cluster_member:etcd_leader_changes:increase15m',
      expr: sources.etcd('round(increase(etcd_server_leader_changes_seen_total{%(etcdSelector)s}[15m]))' % config),
    },
    {
      record: 'cluster_member:etcd_restarts:increase15m',
      expr: sources.etcd(|||
        changes(process_start_time_seconds{%(etcdSelector)s}[15m]) or on (%(targetLabels)s) 0 * instance:etcdops_target:seen
      ||| % config),
    },

    // The lower and upper bounds of each clock's true skew.
    {
      record: 'instance_url:etcdops_clock_skew_seconds:min',
      expr: |||
        last_over_time(etcdops_endpoint_clock_skew_seconds{%(exporterSelector)s}[5m])
        - last_over_time(etcdops_endpoint_clock_skew_error_seconds{%(exporterSelector)s}[5m])
        or etcdops_endpoint_clock_skew_seconds{%(exporterSelector)s}
      ||| % config,
    },
    {
      record: 'instance_url:etcdops_clock_skew_seconds:max',
      expr: |||
        last_over_time(etcdops_endpoint_clock_skew_seconds{%(exporterSelector)s}[5m])
        + last_over_time(etcdops_endpoint_clock_skew_error_seconds{%(exporterSelector)s}[5m])
        or etcdops_endpoint_clock_skew_seconds{%(exporterSelector)s}
      ||| % config,
    },
    {
      // A lower bound for the distance between a member's clock and the median of all members, as
      // measured by one exporter.
      record: 'cluster_member:etcdops_clock_difference:seconds',
      expr: sources.exporter(|||
        instance_url:etcdops_clock_skew_seconds:min
        - ignoring (url) group_left quantile without (url) (0.5, instance_url:etcdops_clock_skew_seconds:max) > 0
        or
        quantile without (url) (0.5, instance_url:etcdops_clock_skew_seconds:min)
        - ignoring (url) group_right instance_url:etcdops_clock_skew_seconds:max > 0
        or
        0 * abs(instance_url:etcdops_clock_skew_seconds:min)
      |||),
    },

    // Each exporter may see a different certificate for the same subject. Use the one that expires
    // first.
    {
      record: 'cluster_certificate:etcdops_seconds_left:min',
      expr: |||
        min by (%(clusterLabel)s, role, url, subject) (
          last_over_time(etcdops_certificate_not_after_timestamp_seconds{%(exporterSelector)s}[5m]) - time()
        )
      ||| % config,
    },
    {
      record: 'cluster_certificate:etcdops_lifetime_left:ratio',
      expr: |||
        min by (%(clusterLabel)s, role, url, subject) (
          (last_over_time(etcdops_certificate_not_after_timestamp_seconds{%(exporterSelector)s}[5m]) - time())
          /
          (
            last_over_time(etcdops_certificate_not_after_timestamp_seconds{%(exporterSelector)s}[5m])
            - last_over_time(etcdops_certificate_not_before_timestamp_seconds{%(exporterSelector)s}[5m])
          )
        )
      ||| % config,
    },
  ]
