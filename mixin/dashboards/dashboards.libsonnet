{
  local config = $._config,
  local d = (import '../lib/dashboard.libsonnet')(config),

  grafanaDashboards+:: {
    'etcdops-overview.json': (import 'overview.libsonnet')(config, d),
    'etcdops-details.json': (import 'details.libsonnet')(config, d),
    'etcdops-remediation.json': (import 'remediation.libsonnet')(config, d),
  },
}
