// The rules for the Helm chart. Helm cannot run jsonnet, so each setting becomes a ${NAME}
// placeholder that templates/_rules.tpl replaces.
function(mixin)
  local config = mixin._config;
  local placeholder(name) = '${%s}' % name;
  local isDuration(value) = std.isString(value) && std.member(['s', 'm', 'h', 'd', 'w'], std.lstripChars(value, '0123456789'));

  // historyInterval is not a threshold, and mirrorDifference needs `mirrors`.
  local settings = [
    name
    for name in std.objectFields(config)
    if std.isNumber(config[name]) || isDuration(config[name])
    if !std.member(['historyInterval', 'mirrorDifference'], name)
  ];

  local plain = mixin { _config+:: { [name]: placeholder(name) for name in settings } };
  local routed = plain { _config+:: { routingLabels: [placeholder('routingLabels')] } };

  {
    thresholds: { [name]: (if std.isNumber(config[name]) then '%.12g' else '%s') % config[name] for name in settings },
    rules: {
      // The first group has no alerts, but contains the recording rule for the routing labels.
      groups: routed.prometheusAlerts.groups[:1] + plain.prometheusAlerts.groups[1:],
      routedExpr: (import 'routing.libsonnet')(routed._config, placeholder('expr')),
    },
  }
