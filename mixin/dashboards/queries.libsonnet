// Queries that several dashboards share. `chosen` contains the matchers for the selected clusters.
function(config, d, chosen) config {
  local q = self,
  local with(expr) = q { expr: std.strReplace(std.rstripChars(expr, '\n'), '\n', '\n  ') },

  chosen: chosen,

  // Returns the maximum by `name` and the given labels. A cluster's name is "CLUSTER", "ETCD_JOB",
  // "CLUSTER/ETCD_JOB" or "unnamed".
  named(expr, labels=[], nameless='unnamed'):: |||
    max by (%(labels)s) (label_replace(label_replace(label_join(
      %(expr)s,
      "name", "/", "%(clusterLabel)s", "etcd_job"), "name", "$1", "name", "/?(.*?)/?"), "name", "%(nameless)s", "name", ""
    ))
  ||| % with(expr) { labels: std.join(', ', ['name'] + labels), nameless: nameless },

  // The eight series with the highest peaks. A plain topk would select different series at each
  // step.
  top(expr):: |||
    (%(expr)s)
    and topk(8, max_over_time((%(expr)s)[$__range:$__interval] @ end()))
  ||| % with(expr),

  // All known clusters. A cluster that has never been scraped is visible only through its alert.
  clusters: |||
    cluster:etcdops_known:info{%(chosen)s}
    or on (%(clusterLabel)s)
    group by (%(clusterLabel)s) (ALERTS{alertname="EtcdExporterDown", %(clusterLabel)s!="", %(chosen)s})
  ||| % q,

  // Health by member: 1 if healthy, 0 if unhealthy and 0.5 if unknown. The recording rules keep a
  // value for two minutes, but "healthy" requires a current sample.
  health: |||
    cluster_member:etcdops_healthy:max{%(chosen)s} == 0
    or
    cluster_member:etcdops_healthy:max{%(chosen)s}
    and on (%(memberLabels)s) (etcdops_member_healthy{%(chosen)s, %(exporterSelector)s} or cluster_member:etcd_healthy:max{%(chosen)s})
    or
    0.5 * group by (%(memberLabels)s) (
      cluster_member:etcdops_healthy:max{%(chosen)s}
      or etcdops_member_info{learner="false", %(chosen)s, %(exporterSelector)s}
      or on (%(clusterLabels)s) instance_url:etcdops_endpoint:info{%(chosen)s}
    )
  ||| % q,
  healthWords: d.words([
    { value: 0, text: 'unhealthy', color: d.colors.critical },
    { value: 0.5, text: 'unknown', color: d.colors.unknown },
    { value: 1, text: 'healthy', color: d.colors.good },
  ]),

  // Pending and firing alerts. statusWords maps the values to text.
  alerts: |||
    6 * ALERTS{alertname=~"Etcd.+", alertstate="firing", severity="critical"}
    or 3 * ALERTS{alertname=~"Etcd.+", alertstate="firing"}
    or 2 * ALERTS{alertname=~"Etcd.+", alertstate="pending"}
  |||,

  // Alerts whose labels match no known etcd cluster, such as alerts based on the API server. They
  // apply to every etcd cluster with the same cluster label, or to all of them if there is only one
  // Kubernetes cluster.
  otherAlerts: |||
    (%(alerts)s)
    unless on (%(clusterLabels)s) (cluster:etcdops_known:info or ALERTS{alertname="EtcdExporterDown", %(clusterLabel)s!=""})
  ||| % q,

  // Without the exporter, members that have no target are visible only as peers of other members.
  unscrapedPeers: |||
    cluster_member_id:etcd_peer_connected:max{etcd_job!="", %(chosen)s} == 1
    unless on (%(clusterLabels)s, server_id) cluster_member:etcd_server_id:info
  ||| % q,

  // The worst applicable value of statusWords, by cluster. The `from` label keeps `or` from
  // dropping the results that follow.
  status: |||
    7 * group by (%(clusterLabels)s) (max by (%(clusterLabels)s) (%(health)s) == 0)
    or
    max by (%(clusterLabels)s) (
      6 * (cluster_member_alarm:etcdops_alarm_active:max{%(chosen)s} == 1)
      or
      label_replace(
        5 * group by (%(clusterLabels)s) (cluster:etcdops_unhealthy:sum{%(chosen)s} > 0)
        or 4 * group by (%(clusterLabels)s) (%(unscrapedPeers)s)
        or 4 * (min by (%(clusterLabels)s) (%(health)s) < bool 1)
        or group by (%(clusterLabels)s) (cluster:apiserver_storage_size_bytes:unmonitored{%(chosen)s} unless cluster:etcdops_exporter:expected)
        or 4 * (%(clusters)s),
        "from", "members", "", ""
      )
      or
      (%(alerts)s) and on (%(clusterLabels)s) cluster:etcdops_known:info{%(chosen)s}
      or
      cluster:etcdops_known:info{%(chosen)s} * on () group_left max(%(otherAlerts)s and on () etcdops:single_cluster:info)
      or
      cluster:etcdops_known:info{%(chosen)s} * on (%(clusterLabel)s) group_left max by (%(clusterLabel)s) (%(otherAlerts)s)
    )
  ||| % q,
  statusWords: d.words([
    { value: 7, text: 'down', color: d.colors.critical },
    { value: 6, text: 'critical', color: d.colors.critical },
    { value: 5, text: 'degraded', color: d.colors.degraded },
    { value: 4, text: 'unknown', color: d.colors.unknown },
    { value: 3, text: 'warning', color: d.colors.warning },
    { value: 2, text: 'pending', color: d.colors.notice },
    { value: 1, text: 'no alerts', color: d.colors.unknown },
    { value: 0, text: 'healthy', color: d.colors.good },
  ]),
  statusHelp: |||
    The status is one of:

    - **down**: All members are unhealthy.
    - **critical**: An alarm is active or a critical alert is firing.
    - **degraded**: A member is unhealthy.
    - **unknown**: The health of a member is not known.
    - **warning**: A warning alert is firing.
    - **pending**: An alert is pending, but not yet firing.
    - **no alerts**: No alert is active, but member health is unknown because only API server metrics are available.
    - **healthy**: All members are healthy, and no alert is firing or pending.
  |||,

  // Adds a `subject` label to alerts, which names the affected member, resource or other object.
  withSubject(expr):: |||
    label_replace(label_join(
      label_replace(%(expr)s, "peer", "to $1", "peer", "(.+)"),
      "subject", " ", "member", "member_id", "peer", "disk", "group", "store", "role", "subject", "url", "of", "action", "check", "reason", "collector", "prefix"
    ), "subject", "$1", "subject", " *(.*?) *")
  ||| % with(expr),

  // The state of each alarm on each member. alarmWords maps the values to text.
  alarms: |||
    2 * cluster_member_alarm:etcdops_alarm_active:max{alarm="CORRUPT", %(chosen)s}
    or cluster_member_alarm:etcdops_alarm_active:max{alarm="NOSPACE", %(chosen)s}
  ||| % q,
  alarmWords(none=d.colors.none):: d.words([
    { value: -1, text: 'none seen', color: none },
    { value: 0, text: 'none', color: none },
    { value: 1, text: 'NOSPACE', color: d.colors.critical },
    { value: 2, text: 'CORRUPT', color: d.colors.critical },
  ]),

  // The backup age in seconds, by store. A store without a valid backup gets the value `never`,
  // which sorts as the oldest.
  never: 1e10,
  neverWords: d.words([{ value: q.never, text: 'never', color: d.colors.warning }]),
  backupAge: |||
    time() - cluster_store:etcdops_backup_timestamp_seconds:max{%(chosen)s}
    or %(never)d + 0 * cluster_store:etcdops_backup_interval_seconds:max{%(chosen)s}
  ||| % q,

  quotaThresholds: d.above(config.quotaWarningUsed, config.quotaCriticalUsed),
}
