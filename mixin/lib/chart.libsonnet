// The rules for the Helm chart. Helm cannot run jsonnet, so each setting becomes a ${NAME}
// placeholder that templates/_rules.tpl replaces.
function(mixin)
  local config = mixin._config;
  local placeholder(name) = '${%s}' % name;
  local isDuration(value) = std.isString(value) && std.member(['s', 'm', 'h', 'd', 'w'], std.lstripChars(value, '0123456789'));

  local settings = [
    name
    for name in std.objectFields(config)
    if std.isNumber(config[name]) || isDuration(config[name])
    if name != 'etcdQuotaBytes'
  ];

  local plain = mixin { _config+:: { [name]: placeholder(name) for name in settings } };

  {
    thresholds: { [name]: (if std.isNumber(config[name]) then '%.12g' else '%s') % config[name] for name in settings },
    rules: plain.prometheusAlerts,
  }
