// docs/alerts.md: all alerts, and what fired in each fault of `make gallery` (gallery.json).
function(groups, gallery)
  local page(name) = '[%s](runbooks/%s.md)' % [name, name];
  local alerts = [r for g in groups for r in g.rules if std.objectHas(r, 'alert')];
  local join(rules, field) = std.join('/', std.uniq([field(r) for r in rules]));
  local works(rules, source) =
    local matching = [r for r in rules if std.member(r.sources, source)];
    local needsRemediator = source == 'exporter' && rules[0].sources == ['remediator'];
    if needsRemediator then 'with a remediator'
    else if matching == [] then ''
    else std.get(std.get(matching[0], 'limits', {}), source, 'yes');
  local row(rules) = '| %s | %s | %s | %s | %s | %s | %s |' % [
    page(rules[0].alert),
    join(rules, function(r) r.labels.severity),
    join(rules, function(r) if std.objectHas(r, 'for') then r['for'] else '0m'),
    works(rules, 'exporter'),
    works(rules, 'etcd'),
    works(rules, 'apiserver'),
    rules[0].annotations.summary,
  ];
  local byName = [[r for r in alerts if r.alert == name] for name in std.set([r.alert for r in alerts])];
  local rows = [
    row(rules)
    for severity in ['critical', 'warning', 'none']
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
    'Generated from mixin/ by `make generate`. Every threshold is a knob in [config.libsonnet](../mixin/config.libsonnet). See [how to install them](alerting.md).',
    '',
    "Three columns show with which source an alert works. It uses the first one that has the data; [the mixin's README](../mixin/README.md#how-the-sources-are-combined) has the details. `for` is only a part of the delay, which the comparison below measures.",
    '',
    "| alert | severity | for | exporter | etcd's own metrics | API server | summary |",
    '|---|---|---|---|---|---|---|',
  ] + rows + [
    '',
    "## Compared with etcd's own alerts",
    '',
    "What fired in each fault, and how long after its cause. `make gallery` gives each fault a new cluster of real etcd 3.6, with three members or, where peers do not matter, one. The rules are the shipped ones, and Prometheus scrapes and evaluates every 30 s. A second Prometheus scrapes all of etcd's own metrics directly, and knows no exporter. It evaluates our rules and those of etcd's own mixin (3.7.3), which kube-prometheus-stack contains.",
    '',
    "- Each delay is one measurement, without Alertmanager's `group_wait`. It can vary by about a minute with the timing of scrapes and evaluations. Alerts are warnings unless marked as critical.",
    '- Faults are watched for 23 minutes of real time. The election timeout is 5 s.',
    "- † marks those that need 45 to 140 minutes. There, scrapes and all durations in the rules are ten times as fast, and the delay is multiplied by ten. etcd's own timers are not scaled.",
    '- ‡ marks faults in which a stand-in serves the series of the API server or of node_exporter to both Prometheus servers.',
    "- The clusters are only minutes old, so etcdExcessiveDatabaseGrowth takes any large write for a trend. etcd's metrics also count the requests of the exporter, whose reads a learner rejects.",
    "- strace makes the disk slow. On a busy host it also slows that member's answers to its peers.",
    '',
    "etcd's mixin is much earlier for fragmentation and for the growth of a nearly empty database, and somewhat earlier for a lost quorum. It treats slow requests as critical, and pages for a lost quorum even if the exporter is lost with it, which our rules do only with [a second source](alerting.md#three-sources). Only it reports requests that fail with FailedPrecondition, failed administrative requests, and streams that end with Unavailable, Unknown or DeadlineExceeded: our rules leave these to the client. They also ignore slow compactions and slow administrative requests.",
    '',
    "| fault | etcdops | etcdops without the exporter | etcd's mixin |",
    '|---|---|---|---|',
  ] + [fault(f) for f in gallery]) + '\n'
