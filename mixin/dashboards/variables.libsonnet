// The variables of the Details dashboard. Users select a cluster by its name on the overview. Hidden
// variables hold its labels, because Grafana cannot offer an empty label as a choice.
function(config, d)
  local q = (import 'queries.libsonnet')(config, d, { exporter: '', etcd: '', apiserver: '', ids: [config.clusterLabel, 'namespace', 'job'] });

  local variable(name, label, expr) = d.variable(
    name=name,
    label='Cluster',
    query='query_result(group by (%s) (%s))' % [label, std.strReplace(expr, '\n', ' ')],
    regex='/"(.+)"/',
  );
  local hidden(name, label, expr) = variable(name, label, expr) { label: name, hide: 2, skipUrlSync: true };
  local constant(value) = 'label_replace(vector(1), "name", "%s", "", "")' % value;

  local clusters = q.named('%(clusters)s or %(apiservers)s' % q, [q.ids]);
  local selected = '%s and on (name) %s' % [clusters, constant('$cluster')];

  // The etcd job of the selected cluster. For an exporter's cluster, this is the job that the
  // exporter proxies, or else a job with the same cluster label.
  local job(matchers) = |||
    (%(selected)s) and on (job) last_over_time(up{%(direct)s}[$__range])
    or on () last_over_time(up{%(matchers)s, via!=""}[$__range])
    or on () last_over_time(up{%(matchers)s}[$__range])
    and on (%(clusterLabel)s) last_over_time(etcdops_endpoint_up{%(exporter)s}[$__range])
  ||| % q { selected: selected, matchers: '%(clusterLabel)s="$exporter_cluster", %(etcd)s' % q + matchers };

  [
    variable('cluster', 'name', clusters),
    hidden('cluster_label', config.clusterLabel, selected),
    // The name of a direct scrape matches no exporter, which may be monitoring another etcd.
    hidden('exporter_cluster', 'name', '%s unless %s' % [constant('$cluster'), constant('unnamed')]),
    hidden('namespace', 'namespace', job('')),
    hidden('job', 'job', job(', namespace="$namespace"')),
    // The label for legends: `member` if all targets have it, and otherwise `instance`.
    hidden('member', 'name', '%s and on () last_over_time(up{%s="$cluster_label", namespace="$namespace", job="$job", member=""}[$__range]) or on () %s' % [
      constant('instance'),
      config.clusterLabel,
      constant('member'),
    ]),
  ]
