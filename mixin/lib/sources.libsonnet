// Joins that give the series of different sources the same labels. See README.md.
function(config) {
  local fields(expr, labels, indent='  ') = config {
    expr: std.strReplace(std.rstripChars(expr, '\n'), '\n', '\n' + indent),
    labels: std.join('', [', ' + label for label in labels]),
  },

  // Aggregates an expression over etcd's own metrics by cluster, member and the given labels. The
  // expression must keep config.targetLabels. The inner `max` merges targets that differ only in
  // their cluster label, which would make label_replace fail.
  etcd(expr, labels=[]):: |||
    max without (resolved_cluster) (label_replace(
      max by (resolved_cluster, etcd_job, member%(labels)s) (
        (%(expr)s)
        * on (%(targetLabels)s) group_left (resolved_cluster, etcd_job, member) instance:etcdops_target:info
      ),
      "%(clusterLabel)s", "$1", "resolved_cluster", "(.*)"
    ))
  ||| % fields(expr, labels, indent='    '),

  // Like the etcd function above, but for exporter metrics that have a `url` label.
  exporter(expr, labels=[]):: |||
    max by (%(memberLabels)s%(labels)s) (
      (%(expr)s)
      * on (%(targetLabels)s, url) group_left (member) instance_url:etcdops_endpoint:info
    )
  ||| % fields(expr, labels),

  // Returns each member's value from the first exporter expression that has one, and falls back to
  // etcd's own metrics.
  best(exporter, etcd)::
    std.join('or\n', std.map(self.exporter, exporter) + [self.etcd(etcd)]) + 'unless cluster_member:etcdops_unidentified:info\n',

  // Selects a cluster-wide metric that several exporters report. Values from a dead or partitioned
  // exporter are used only if no other exporter has a series for that cluster and the given labels.
  current(metric, matchers=[], labels=[], range='5m'):: std.strReplace(std.rstripChars(|||
    %(series)s unless on (%(targetLabels)s) instance:etcdops_exporter:cut_off
    or on (%(clusterLabel)s%(labels)s)
    last_over_time(%(series)s[%(range)s])
  ||| % fields('', labels) {
    series: '%s{%s}' % [metric, std.join(', ', matchers + [config.exporterSelector])],
    range: range,
  }, '\n'), '\n', '\n  '),

  // Aggregates a recorded series with a `host` label by cluster, member and the given labels. A
  // host without a cluster label may belong to any cluster.
  host(series, labels=[]):: |||
    min by (%(memberLabels)s%(labels)s) (
      cluster_member_host:etcdops_host:info * on (%(clusterLabel)s, host) group_left (%(kept)s) %(expr)s
      or
      cluster_member_host:etcdops_host:info * on (host) group_left (%(kept)s) %(expr)s{%(clusterLabel)s=""}
    )
  ||| % (fields(series, labels) { kept: std.join(', ', labels) }),
}
