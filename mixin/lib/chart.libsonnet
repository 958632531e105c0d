// The rule groups of each source for the Helm chart. Helm cannot run jsonnet, so each setting becomes a
// ${NAME} placeholder that templates/_rules.tpl replaces.
function(mixin)
  local config = mixin._config;
  local placeholder(name) = '${%s}' % name;
  local isDuration(value) = std.isString(value) && std.member(['s', 'm', 'h', 'd', 'w'], std.lstripChars(value, '0123456789'));

  local thresholds = [
    name
    for name in std.objectFields(config)
    if std.isNumber(config[name]) || isDuration(config[name])
    if name != 'etcdQuotaBytes'
  ];
  local selectors = ['exporterSelector', 'etcdSelector', 'apiserverSelector'];
  local settings = { [name]: placeholder(name) for name in thresholds + selectors } + { clusterLabels: [placeholder('clusterLabels')] };

  {
    thresholds: { [name]: (if std.isNumber(config[name]) then '%.12g' else '%s') % config[name] for name in thresholds },
    rules: {
      selectors: { exporter: config.exporterSelector, etcd: config.etcdSelector, apiserver: config.apiserverSelector },
      sources: {
        [source]: (mixin { _config+:: settings { sources: [source] } }).prometheusAlerts.groups
        for source in config.sources
      },
    },
  }
