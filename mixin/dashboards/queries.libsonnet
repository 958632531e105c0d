// Queries that several dashboards share. `scope` describes the selected clusters:
//
//   exporter, etcd, apiserver  the label matchers for each source
//   ids                        the labels that tell the selected clusters apart
//   member                     the label that names a member in etcd's own metrics
//
// A cluster that an exporter or the API server reports has only the cluster label. An etcd that is
// scraped directly also has a namespace and a job. `or on (ids)` therefore lists both on the
// overview, and prefers the exporter on a dashboard for one cluster, where `ids` is empty.
function(config, d, scope) config {
  local q = self,
  local list(items) = std.join(', ', [item for item in items if item != '']),
  local indented(expr) = q { expr: std.strReplace(std.rstripChars(expr, '\n'), '\n', '\n  ') },

  exporter: list([scope.exporter, config.exporterSelector]),
  remediator: list([scope.exporter, config.remediatorSelector]),
  apiserver: list([scope.apiserver, config.apiserverSelector]),
  etcd: list([scope.etcd, config.etcdSelector]),
  // A scrape through the exporter can fail while the member is healthy.
  direct: list([q.etcd, 'via=""']),

  ids: list(scope.ids),
  cluster: if scope.ids == [] then '' else config.clusterLabel,
  exporterMember: list([q.cluster, 'member']),
  etcdMember: list(scope.ids + [scope.member]),

  // Returns the maximum by `name` and the given labels. A name is CLUSTER/NAMESPACE/JOB without the
  // missing parts.
  named(expr, labels=[], nameless='unnamed'):: |||
    max by (%(labels)s) (label_replace(label_replace(label_replace(label_join(
      %(expr)s,
      "name", "/", "%(clusterLabel)s", "namespace", "job"), "name", "$1/$2", "name", "(.*)//(.*)"),
      "name", "$1", "name", "/*(.*?)/*"), "name", "%(nameless)s", "name", ""
    ))
  ||| % indented(expr) { labels: list(['name'] + labels), nameless: nameless },

  // The eight series with the highest peaks. A plain topk would select different series at each
  // step.
  top(expr):: |||
    (%(expr)s)
    and topk(8, max_over_time((%(expr)s)[$__range:$__interval] @ end()))
  ||| % indented(expr),

  // The clusters that had an exporter or etcd targets during the time range.
  clusters: |||
    group by (%(cluster)s) (
      last_over_time(etcdops_exporter_collector_success{%(exporter)s}[$__range])
      or etcdops_exporter_problem{%(exporter)s}
      or up{job=~"%(exporterJobs)s", %(clusterLabel)s!="", %(exporter)s} == 0
    )
    or group by (%(ids)s) (last_over_time(up{%(direct)s}[$__range]))
  ||| % q,
  apiservers: 'group by (%(cluster)s) (apiserver_storage_size_bytes{%(apiserver)s})' % q,

  // By member: 1 if healthy, 0 if unhealthy and 0.5 if unknown. An exporter that starts while etcd
  // is down has no member list, so its endpoints are used instead. A job that has never worked, such
  // as kube-etcd with kubeadm's defaults, says nothing about the members.
  health: |||
    max by (%(exporterMember)s) (etcdops_member_healthy{%(exporter)s})
    or 0.5 * group by (%(exporterMember)s) (etcdops_member_info{learner="false", %(exporter)s})
    or on (%(ids)s) max by (%(exporterMember)s) (etcdops_endpoint_healthy{check="linearizable_read", %(exporter)s} or on (%(exporterMember)s) etcdops_endpoint_up{%(exporter)s} * 0 + 0.5)
    or on (%(ids)s) max by (%(etcdMember)s) (etcd_server_has_leader{%(direct)s} or 0.5 * up{%(direct)s})
      and on (%(ids)s) max_over_time(up{%(direct)s}[6h]) == 1
  ||| % q,
  healthy: 'sum by (%(ids)s) (floor((%(health)s) != 0.5))' % q,

  // 1 for NOSPACE and 2 for CORRUPT. Without the exporter, alarms are inferred from rejected writes,
  // because etcd_debugging_server_alarms increases with every activation, decreases only once, and
  // is reset by a restart. An oversized request also gets ResourceExhausted, but other puts succeed.
  alarm: |||
    max by (%(cluster)s) (%(reportedAlarms)s)
    or 2 * group by (%(ids)s) (%(corrupt)s > 0)
    or group by (%(ids)s) (%(etcdQuota)s >= 1)
    or group by (%(ids)s) (%(full)s > 2) unless sum by (%(ids)s) (rate(etcd_mvcc_put_total{%(direct)s}[$__rate_interval])) > 0
  ||| % q {
    local rejected(code) = 'increase(grpc_server_handled_total{grpc_code="%s", grpc_method=~"Put|Txn|LeaseGrant", %s}[$__rate_interval])' % [code, q.direct],
    corrupt: rejected('DataLoss'),
    full: rejected('ResourceExhausted'),
  },
  reportedAlarms: '2 * etcdops_alarm_active{alarm="CORRUPT", %(exporter)s} > 0 or etcdops_alarm_active{%(exporter)s}' % q,
  alarmWords(none=d.colors.none):: d.words([
    { value: -1, text: 'none seen', color: none },
    { value: 0, text: 'none', color: none },
    { value: 1, text: 'NOSPACE', color: d.colors.critical },
    { value: 2, text: 'CORRUPT', color: d.colors.critical },
  ]),

  // Members without a target are visible only as the peers of other members.
  unscraped: |||
    count by (%(ids)s) (up{%(direct)s})
    <= max by (%(ids)s) (max_over_time(sum without (Remote) (etcd_network_active_peers{%(direct)s})[$__range:5m]))
  ||| % q,

  // The first value of statusWords that applies. It does not depend on any rule.
  status: |||
    5 * group by (%(ids)s) (max by (%(ids)s) (%(health)s) == 0 or max by (%(cluster)s) (etcdops_cluster_has_quorum{%(exporter)s}) == 0)
    or 4 * group by (%(ids)s) ((%(alarm)s) > 0)
    or ceil(3 - 3 * min by (%(ids)s) (%(health)s or 0.5 * group by (%(ids)s) (%(unscraped)s)))
    or 2 * (%(clusters)s)
    or %(apiservers)s
  ||| % q,
  statusWords: d.words([
    { value: 5, text: 'down', color: d.colors.critical },
    { value: 4, text: 'no writes', color: d.colors.critical },
    { value: 3, text: 'degraded', color: d.colors.degraded },
    { value: 2, text: 'unknown', color: d.colors.unknown },
    { value: 1, text: 'API only', color: d.colors.unknown },
    { value: 0, text: 'healthy', color: d.colors.good },
  ]),
  statusHelp: |||
    The status describes the members and does not depend on alerts:

    - **down**: The cluster has no quorum, or all members are unhealthy.
    - **no writes**: An alarm is active, so etcd rejects writes.
    - **degraded**: A member is unhealthy.
    - **unknown**: The health of a member is not known.
    - **API only**: Only the API server's metrics are available.
    - **healthy**: All members are healthy.
  |||,

  // The used fraction of the quota, by member. A negative quota is disabled.
  etcdQuota: 'etcd_mvcc_db_total_size_in_bytes{%s} / %s' % [
    q.direct,
    if config.etcdQuotaBytes > 0 then '%d' % config.etcdQuotaBytes else '(etcd_server_quota_backend_bytes{%(direct)s} > 0)' % q,
  ],
  quota: |||
    max by (%(exporterMember)s) (etcdops_endpoint_db_size_bytes{%(exporter)s} / etcdops_endpoint_db_quota_bytes{%(exporter)s})
    or on (%(ids)s) max by (%(etcdMember)s) (%(etcdQuota)s)
    or on (%(ids)s) max by (%(cluster)s) (apiserver_storage_size_bytes{%(apiserver)s}) / %(apiserverQuotaBytes)d
  ||| % q,
  quotaThresholds: d.above(config.quotaWarningUsed, config.quotaCriticalUsed),

  // The rate of reads and writes that end with the given codes. Other codes are client errors.
  failureCodes: 'Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded',
  requests(codes, selector=q.etcd)::
    'rate(grpc_server_handled_total{grpc_method=~"Range|Put|DeleteRange|Txn|LeaseGrant", grpc_code=~"%s", %s}[$__rate_interval])' % [codes, selector],
  failedShare(labels, selector):: 'sum by (%(labels)s) (%(failed)s)\n/ (sum by (%(labels)s) (%(all)s) > 0)' % {
    labels: labels,
    failed: q.requests(q.failureCodes, selector),
    all: q.requests('OK|' + q.failureCodes, selector),
  },

  // The backup age in seconds, by store. A store without a backup gets the value `never`, which
  // sorts as the oldest.
  never: 1e10,
  neverWords: d.words([{ value: q.never, text: 'never', color: d.colors.warning }]),
  backupAge: |||
    time() - max by (%(store)s) (etcdops_backup_accepted_timestamp_seconds{%(exporter)s})
    or %(never)d * group by (%(store)s) (etcdops_backup_interval_seconds{%(exporter)s})
  ||| % q { store: list([q.cluster, 'store']) },

  // Pending and firing alerts, with the values of alertWords.
  alerts(matchers):: |||
    3 * ALERTS{alertname=~"Etcd.+", alertstate="firing", severity="critical", %(matchers)s}
    or 2 * ALERTS{alertname=~"Etcd.+", alertstate="firing", %(matchers)s}
    or ALERTS{alertname=~"Etcd.+", %(matchers)s}
  ||| % { matchers: matchers },
  local alertWords = d.words([
    { value: 3, text: 'critical', color: d.colors.critical },
    { value: 2, text: 'warning', color: d.colors.warning },
    { value: 1, text: 'pending', color: d.colors.notice },
  ]),
  alertTable(expr, height, columns=[]):: d.table(
    title='Alerts',
    description='Firing alerts, followed by pending alerts. Click an alert name to open its runbook.',
    columns=[{ title: 'State', expr: expr, mappings: alertWords, width: 80 }, { title: 'Alert', label: 'alertname', links: [d.toRunbook], width: 230 }]
            + columns + [{ title: 'Subject', label: 'subject' }],
    sort=[{ field: 'State', desc: true }, { field: 'Alert', desc: false }],
    empty='no alerts, or no rules are loaded',
    width=10,
    height=height,
  ),

  // Adds a `subject` label to alerts, which names the affected member, resource or other object.
  // The instance is used only if the alert has no member.
  withSubject(expr):: |||
    label_replace(label_join(label_replace(label_join(
      label_replace(%(expr)s, "To", "to $1", "To", "(.+)"),
      "member", ";", "member", "instance"), "member", "$1", "member", ";?([^;]*).*"),
      "subject", " ", "member", "member_id", "To", "disk", "resource", "group", "store", "role", "subject", "url", "of", "action", "check", "reason", "collector"
    ), "subject", "$1", "subject", " *(.*?) *")
  ||| % indented(expr),
}
