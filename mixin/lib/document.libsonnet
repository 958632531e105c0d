// Renders docs/alerts.md, which lists all alerts and the results of `make gallery` (gallery.json).
function(groups, gallery)
  local page(name) = '[%s](runbooks/%s.md)' % [name, name];
  local alerts = [r for g in groups for r in g.rules];
  local join(rules, label, separator) = std.join(separator, std.set([r.labels[label] for r in rules]));
  local row(rules) = '| %s | %s | %s | %s |' % [
    page(rules[0].alert),
    join(rules, 'severity', ' or '),
    join(rules, 'source', ', '),
    rules[0].annotations.summary,
  ];
  local byName = [[r for r in alerts if r.alert == name] for name in std.set([r.alert for r in alerts])];
  local rows = [
    row(rules)
    for severity in ['critical', 'warning']
    for rules in byName
    if rules[0].labels.severity == severity
  ];

  local fired(alerts, name=function(text) text) =
    local cell(a) = '%s (%s%.1f min)' % [name(a.alert), if a.severity == 'critical' then 'critical, ' else '', a.seconds / 60];
    if alerts == [] then 'nothing' else std.join(', ', std.map(cell, alerts));
  local marks(f) = (if f.scale > 1 then ' †' else '') + (if f.standIn then ' ‡' else '');
  local fault(f) = '| %s%s | %s | %s | %s |' % [f.fault, marks(f), fired(f.alerts, page), fired(f.direct), fired(f.upstream)];

  std.join('\n', [
    '# Alerts',
    '',
    'This page is generated from mixin/ by `make generate`. The thresholds are set in [config.libsonnet](../mixin/config.libsonnet). See [how to install the alerts](alerting.md).',
    '',
    '| alert | severity | sources | summary |',
    '|---|---|---|---|',
  ] + rows + [
    '',
    "## Compared with etcd's own alerts",
    '',
    "The table shows which alerts fired for each fault, and how long after the fault began. For each fault, `make gallery` starts a new etcd 3.6 cluster with three members, or a single member if peers do not matter. Prometheus uses the shipped rules, and scrapes and evaluates every 30 seconds. A second Prometheus scrapes all of etcd's own metrics directly, without the exporter. It evaluates both the etcdops rules and etcd's own mixin (3.7.3), which kube-prometheus-stack includes.",
    '',
    "- Each delay is a single measurement and excludes Alertmanager's `group_wait`. It can vary by about a minute, depending on the timing of scrapes and evaluations. Alerts are warnings unless marked as critical.",
    '- Each fault is observed for 23 minutes of real time. The election timeout is 5 seconds.',
    "- † marks faults that take 45 to 140 minutes. For these, the scrape interval and all durations in the rules are divided by ten, and the measured delay is multiplied by ten. etcd's own timers are not scaled.",
    '- ‡ marks faults in which a stub serves the API server or node_exporter metrics to both Prometheus servers.',
    "- The clusters are only minutes old, so etcdExcessiveDatabaseGrowth mistakes any large write for a trend. etcd's metrics also count the exporter's requests, including the reads that a learner rejects.",
    "- The slow disk is simulated with strace. On a busy host, this also delays the member's responses to its peers.",
    '',
    "etcd's mixin fires much earlier for fragmentation and for the growth of a nearly empty database, and somewhat earlier for a lost quorum. It treats slow requests and very slow fsyncs as critical. It also pages for a lost quorum if the exporter fails at the same time, which the etcdops rules do only with [a direct scrape](alerting.md#scrape-etcd-directly).",
    '',
    "Only etcd's mixin reports requests that fail with FailedPrecondition, and failed streams, logins, and administrative requests. The etcdops rules count only reads, writes, and lease grants.",
    '',
    "| fault | etcdops | etcdops without the exporter | etcd's mixin |",
    '|---|---|---|---|',
  ] + [fault(f) for f in gallery]) + '\n'
