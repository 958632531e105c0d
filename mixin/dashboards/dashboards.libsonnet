{
  // legacy: settings that only the old dashboards use.
  local config = $._config {
    clusterLabels: 'cluster, etcd_job',
    memberLabels: 'cluster, etcd_job, member',
    targetLabels: 'cluster, job, namespace, instance',
    instanceLabel: 'instance',
    errorBudgetTarget: 0.999,
  },
  local d = (import '../lib/dashboard.libsonnet')(config),

  grafanaDashboards+:: {
    'etcdops-overview.json': (import 'overview.libsonnet')(config, d),
    'etcdops-details.json': (import 'details.libsonnet')(config, d),
    'etcdops-remediation.json': (import 'remediation.libsonnet')(config, d),
  },
}
