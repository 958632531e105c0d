// The bundle in the usual form of a mixin: prometheusAlerts (with their recording rules) and
// grafanaDashboards, from _config.
(import 'config.libsonnet') +
(import 'alerts/alerts.libsonnet') +
(import 'dashboards/dashboards.libsonnet')
