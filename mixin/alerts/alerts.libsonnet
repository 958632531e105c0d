// The rule groups. Recording rules are part of prometheusAlerts, because no alert works without them.
{
  local config = $._config,

  local alerts = {
    backups: import 'backups.libsonnet',
    cluster: import 'cluster.libsonnet',
    exporter: import 'exporter.libsonnet',
    membership: import 'membership.libsonnet',
    performance: import 'performance.libsonnet',
    remediation: import 'remediation.libsonnet',
    space: import 'space.libsonnet',
  },

  // Prometheus evaluates the rules of a group in order, and each file reads those before it.
  local sources =
    (import '../rules/fleet.libsonnet')(config) +
    (import '../rules/identity.libsonnet')(config) +
    (import '../rules/members.libsonnet')(config) +
    (import '../rules/database.libsonnet')(config),

  local withoutEmptySelectors(expr) = std.strReplace(std.strReplace(expr, ', }', '}'), '{}', ''),

  local withRoutingLabels(expr) = |||
    (%(expr)s)
    * on (%(clusterLabel)s) group_left (%(labels)s) group by (%(clusterLabel)s, %(labels)s) (cluster:etcdops_routing_labels:timestamp)
    or ignoring (%(labels)s)
    (%(expr)s)
  ||| % config { expr: std.rstripChars(expr, '\n'), labels: std.join(', ', config.routingLabels) },

  local complete(rule) = rule {
    local routed = 'alert' in rule && config.routingLabels != [],

    expr: withoutEmptySelectors(if routed then withRoutingLabels(rule.expr) else rule.expr),
    [if 'alert' in rule then 'labels']+: { [if config.namespace != '' then 'namespace']: config.namespace } + config.alertLabels,
    [if 'alert' in rule then 'annotations']+: { runbook_url: config.runbookURLPattern % rule.alert },
  },

  local group(name, rules) = { name: 'etcdops-' + name, rules: std.map(complete, rules) },

  prometheusAlerts+:: {
    groups+: [
      group('sources', sources),
      group('requests', (import '../rules/requests.libsonnet')(config)),
      group('hosts', (import '../rules/hosts.libsonnet')(config)),
      group('history', (import '../rules/history.libsonnet')(config)) { interval: config.historyInterval },
    ] + [
      group(name, alerts[name](config))
      for name in std.objectFields(alerts)
      if config.groups[name]
    ],
  },
}
