// Alerts from the Kubernetes API server's metrics, for control planes that give no access to etcd.
local quotaLow = import 'quota.libsonnet';

function(config)
  local fields = config {
    size: 'apiserver_storage_size_bytes{%(apiserverSelector)s}' % config,
    // Kubernetes 1.34 added apiserver_resource_objects, and 1.37 hides apiserver_storage_objects.
    objects(matchers):: 'apiserver_resource_objects{%s} or on (%s) apiserver_storage_objects{%s}' % [matchers, config.cluster, matchers],
    allObjects: self.objects(config.apiserverSelector),
    pods: self.objects('resource="pods", ' + config.apiserverSelector),
    failures: |||
      (sum by (%(cluster)s) (increase(etcd_request_errors_total{%(apiserverSelector)s}[5m])) > %(failuresLeast)s)
      / sum by (%(cluster)s) (increase(etcd_requests_total{%(apiserverSelector)s}[5m]))
    ||| % config,
  };

  // The API server reports only the size of the file.
  local quota = quotaLow(config, fields {
    inUse: self.size,
    quota: config.apiserverQuotaBytes,
    lastQuota: self.quota,
    labels: config.cluster,
    database: 'With the configured apiserverQuotaBytes, the database of cluster %(clusterName)s' % config,
    unlessFull: '',
  });

  local requestsFailing(severity, share, duration) = {
    alert: 'EtcdRequestsFailing',
    expr: '%s > %s\n' % [std.rstripChars(fields.failures, '\n'), share],
    'for': duration,
    keep_firing_for: '5m',
    labels: { severity: severity },
    annotations: { description: "{{ $value | humanizePercentage }} of the API server's requests to etcd in cluster %(clusterName)s are failing." % config },
  };

  local rules = [
    quota.critical { 'for': '11m', keep_firing_for: '3m' },
    quota.warning { 'for': '31m', keep_firing_for: '3m' },
    {
      alert: 'EtcdKeysFlood',
      expr: |||
        max by (%(cluster)s, resource) (%(allObjects)s) > %(floodKeys)s
        unless max by (%(cluster)s, resource) (%(allObjects)s)
          <= ignoring (resource) group_left %(floodKeysPerPod)s * max by (%(cluster)s) (
            %(pods)s)
      ||| % fields,
      'for': '16m',
      keep_firing_for: '3m',
      labels: { severity: 'warning' },
      annotations: { description: 'Cluster %(clusterName)s has {{ $value | humanize }} {{ $labels.resource }}, far more than expected.' % config },
    },
    requestsFailing('critical', config.apiserverFailuresCritical, '2m'),
    requestsFailing('warning', config.failuresWarning, '15m'),
    {
      // List requests are excluded, because their duration depends on their size.
      alert: 'EtcdRequestsSlow',
      expr: |||
        sum by (%(cluster)s) (rate(etcd_request_duration_seconds_sum{operation!~"list.*", %(apiserverSelector)s}[5m]))
        / sum by (%(cluster)s) (rate(etcd_request_duration_seconds_count{operation!~"list.*", %(apiserverSelector)s}[5m])) > %(typicalRequestSlow)s
      ||| % config,
      'for': '12m',
      keep_firing_for: '3m',
      labels: { severity: 'warning' },
      annotations: { description: "The API server's requests to etcd in cluster %(clusterName)s take {{ $value | humanizeDuration }} on average." % config },
    },
    {
      // An exporter makes up for this source, so that its users can load all files.
      alert: 'EtcdMonitoringDegraded',
      expr: 'absent(%(size)s or etcdops_endpoint_up{%(exporterSelector)s} or up{job=~"%(exporterJobs)s", %(exporterSelector)s})' % fields,
      'for': '15m',
      labels: { severity: 'warning', reason: 'no_data' },
      annotations: { description: 'Prometheus has no apiserver_storage_size_bytes in a job that the rules select, so a full database would go unnoticed.' },
    },
  ];

  [{ name: 'etcdops-apiserver', rules: rules }]
