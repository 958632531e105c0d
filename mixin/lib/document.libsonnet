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

  local fired(list, link) =
    if list == [] then 'nothing'
    else std.join(', ', ['%s (%s, %d min)' % [if link then page(a.alert) else a.alert, a.severity, a.minutes] for a in list]);
  local fault(f) = '| %s | %s | %s |' % [f.fault, fired(f.alerts, true), fired(f.upstream, false)];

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
    "What fired in each fault of a real cluster with three members, and how long after its cause. The right column has the alerts of etcd's own mixin, which kube-prometheus-stack contains. `make gallery` measures both in the same Prometheus, with all times divided by 120. A fault continues for 30 minutes after our alert. Prometheus scrapes etcd's own metrics through the exporter here, so etcd's alerts also report problems of the exporter; with a direct scrape they would not.",
    '',
    "| fault | etcdops | etcd's mixin |",
    '|---|---|---|',
  ] + [fault(f) for f in gallery]) + '\n'
