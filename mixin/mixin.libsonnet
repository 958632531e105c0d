// The mixin's entry point. It provides prometheusAlerts and grafanaDashboards, both configured by _config.
(import 'config.libsonnet') +
(import 'alerts/alerts.libsonnet') +
(import 'dashboards/dashboards.libsonnet')
