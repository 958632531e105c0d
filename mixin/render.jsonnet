// All files that are rendered from the mixin, keyed by path. Write them with `jsonnet -S -m .`.
function(config={})
  local mixin = (import 'mixin.libsonnet') + { _config+:: config };
  local operator = mixin._config.operator;
  local note = '# Generated from mixin/ by make generate: do not edit.\n';
  local yaml(value) = std.manifestYamlDoc(value, indent_array_in_object=true, quote_keys=false) + '\n';
  local sources = ['exporter', 'etcd', 'apiserver', 'remediation'];
  local groups(sources, settings={}) = (mixin { _config+:: settings { sources: sources } }).prometheusAlerts.groups;
  local operatorGroups(sources) = groups(sources, { namespace: operator.namespace });
  local chart = (import 'lib/chart.libsonnet')(mixin { _config+:: { sources: sources } });
  local dashboards = std.objectFields(mixin.grafanaDashboards);
  local remediation = 'etcdops-remediation';
  local kustomization(resources) = note + yaml({
    apiVersion: 'kustomize.config.k8s.io/v1beta1',
    kind: 'Kustomization',
    resources: resources,
  });
  local prometheusRule(name, groups) = note + yaml({
    apiVersion: 'monitoring.coreos.com/v1',
    kind: 'PrometheusRule',
    metadata: { name: name, namespace: operator.namespace, labels: operator.ruleLabels },
    spec: { groups: groups },
  });
  local configMaps(names) = note + std.join('---\n', [
    yaml({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: {
        name: std.strReplace(name, '.json', ''),
        namespace: operator.namespace,
        labels: operator.dashboardLabels,
        [if operator.dashboardAnnotations != {} then 'annotations']: operator.dashboardAnnotations,
      },
      data: { [name]: std.manifestJsonEx(mixin.grafanaDashboards[name], '  ') + '\n' },
    })
    for name in names
  ]);

  { 'docs/alerts.md': (import 'lib/document.libsonnet')(groups(sources), import 'gallery.json') } +
  {
    // The remediator warns about alert selectors that match none of these alerts.
    'internal/config/alert_names.txt': std.join('\n', std.set([r.alert for g in groups(sources) for r in g.rules])),
  } +
  { ['alerts/etcdops-%s.yaml' % source]: note + yaml({ groups: groups([source]) }) for source in sources } +
  {
    ['dashboards/' + name]: std.manifestJsonEx(mixin.grafanaDashboards[name], '  ') + '\n'
    for name in dashboards
  } +
  {
    'deploy/helm/etcdops/files/rules.yaml': note + yaml(chart.rules),
    'deploy/helm/etcdops/files/thresholds.yaml':
      note + '# The names and defaults of alerts.thresholds. mixin/config.libsonnet explains them.\n' + std.join('', [
        '%s: %s\n' % [name, chart.thresholds[name]]
        for name in std.objectFields(chart.thresholds)
      ]),
  } +
  {
    'deploy/prometheus-operator/kustomization.yaml': kustomization(['rules.yaml', 'dashboards.yaml']),
    'deploy/prometheus-operator/rules.yaml': prometheusRule('etcdops', operatorGroups(mixin._config.sources)),
    'deploy/prometheus-operator/dashboards.yaml': configMaps([d for d in dashboards if d != remediation + '.json']),
    'deploy/prometheus-operator/remediation/kustomization.yaml': kustomization(['rules.yaml', 'dashboards.yaml']),
    'deploy/prometheus-operator/remediation/rules.yaml': prometheusRule(remediation, operatorGroups(['remediation'])),
    'deploy/prometheus-operator/remediation/dashboards.yaml': configMaps([d for d in dashboards if d == remediation + '.json']),
  }
