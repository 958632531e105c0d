// The rule groups. prometheusAlerts includes the recording rules, because the alerts depend on
// them.
{
  // Numbers are inserted into the rules as text, so that the Helm chart can substitute
  // placeholders.
  local text(number) = (if number == std.floor(number) then '%d' else '%.12g') % number,
  local config = $._config + { [name]: text($._config[name]) for name in std.objectFields($._config) if std.isNumber($._config[name]) },

  local alerts = {
    backups: import 'backups.libsonnet',
    cluster: import 'cluster.libsonnet',
    exporter: import 'exporter.libsonnet',
    membership: import 'membership.libsonnet',
    performance: import 'performance.libsonnet',
    remediation: import 'remediation.libsonnet',
    space: import 'space.libsonnet',
  },

  // Prometheus evaluates the rules of a group in order. Each file uses the series recorded by the
  // files before it.
  local sources =
    (import '../rules/fleet.libsonnet')(config) +
    (import '../rules/identity.libsonnet')(config) +
    (import '../rules/members.libsonnet')(config) +
    (import '../rules/database.libsonnet')(config),

  local withoutEmptySelectors(expr) = std.strReplace(std.strReplace(expr, ', }', '}'), '{}', ''),

  local complete(rule) = rule {
    local routed = 'alert' in rule && config.routingLabels != [],

    expr: withoutEmptySelectors(if routed then (import '../lib/routing.libsonnet')(config, rule.expr) else rule.expr),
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
