# Generated from mixin/ by make generate: do not edit.
groups:
  - name: "etcdops-apiserver"
    rules:
      - alert: "EtcdQuotaLow"
        annotations:
          description: "With the configured apiserverQuotaBytes, the database of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is using {{ $value | humanizePercentage }} of its quota. That is above {{ 0.9 | humanizePercentage }}, or it is expected to be full within 4 hours."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
          summary: "The etcd database is filling up."
        expr: |
          max by (cluster) (
            last_over_time(apiserver_storage_size_bytes{job=~".*apiservers?"}[2m]) / 8589934592 > 0.9
            or apiserver_storage_size_bytes{job=~".*apiservers?"} / 8589934592 and (
              predict_linear(apiserver_storage_size_bytes{job=~".*apiservers?"}[10m], 50 * 60) > 8589934592  # a surge
                and delta(apiserver_storage_size_bytes{job=~".*apiservers?"}[6m]) > 0
              or (1 + 4) * max_over_time(apiserver_storage_size_bytes{job=~".*apiservers?"}[1h])  # the trend of hourly peaks
                - 4 * max_over_time(apiserver_storage_size_bytes{job=~".*apiservers?"}[1h] offset 1h) > 8589934592
                and max_over_time(apiserver_storage_size_bytes{job=~".*apiservers?"}[6m]) > max_over_time(apiserver_storage_size_bytes{job=~".*apiservers?"}[1h] offset 6m)
            ) unless apiserver_storage_size_bytes{job=~".*apiservers?"} / 8589934592 < 0.3
          )
        for: "11m"
        keep_firing_for: "3m"
        labels:
          severity: "critical"
          source: "apiserver"
      - alert: "EtcdQuotaLow"
        annotations:
          description: "With the configured apiserverQuotaBytes, the database of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} is using {{ $value | humanizePercentage }} of its quota. That is above {{ 0.75 | humanizePercentage }}, or it is expected to be full within 24 hours."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
          summary: "The etcd database is filling up."
        expr: |
          max by (cluster) (
            last_over_time(apiserver_storage_size_bytes{job=~".*apiservers?"}[2m]) / 8589934592 > 0.75
            or apiserver_storage_size_bytes{job=~".*apiservers?"} / 8589934592
              and predict_linear(apiserver_storage_size_bytes{job=~".*apiservers?"}[6h], 24 * 3600) > 8589934592
              and delta(apiserver_storage_size_bytes{job=~".*apiservers?"}[20m]) > 0
              and apiserver_storage_size_bytes{job=~".*apiservers?"} offset 1h
              unless apiserver_storage_size_bytes{job=~".*apiservers?"} / 8589934592 < 0.3
          )
        for: "31m"
        keep_firing_for: "3m"
        labels:
          severity: "warning"
          source: "apiserver"
      - alert: "EtcdKeysFlood"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} has {{ $value | humanize }} {{ $labels.resource }}, far more than expected."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md"
          summary: "The etcd key count is unusually high."
        expr: |
          max by (cluster, resource) (apiserver_resource_objects{job=~".*apiservers?"} or on (cluster) apiserver_storage_objects{job=~".*apiservers?"}) > 100000
          unless max by (cluster, resource) (apiserver_resource_objects{job=~".*apiservers?"} or on (cluster) apiserver_storage_objects{job=~".*apiservers?"})
            <= ignoring (resource) group_left 5 * max by (cluster) (
              apiserver_resource_objects{resource="pods", job=~".*apiservers?"} or on (cluster) apiserver_storage_objects{resource="pods", job=~".*apiservers?"})
        for: "16m"
        keep_firing_for: "3m"
        labels:
          severity: "warning"
          source: "apiserver"
      - alert: "EtcdRequestsFailing"
        annotations:
          description: "{{ $value | humanizePercentage }} of the API server's requests to etcd in cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} are failing."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsFailing.md"
          summary: "Too many etcd requests are failing."
        expr: |
          (sum by (cluster) (increase(etcd_request_errors_total{job=~".*apiservers?"}[5m])) > 20)
          / sum by (cluster) (increase(etcd_requests_total{job=~".*apiservers?"}[5m])) > 0.25
        for: "2m"
        keep_firing_for: "5m"
        labels:
          severity: "critical"
          source: "apiserver"
      - alert: "EtcdRequestsFailing"
        annotations:
          description: "{{ $value | humanizePercentage }} of the API server's requests to etcd in cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} are failing."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsFailing.md"
          summary: "Too many etcd requests are failing."
        expr: |
          (sum by (cluster) (increase(etcd_request_errors_total{job=~".*apiservers?"}[5m])) > 20)
          / sum by (cluster) (increase(etcd_requests_total{job=~".*apiservers?"}[5m])) > 0.01
        for: "15m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
          source: "apiserver"
      - alert: "EtcdRequestsSlow"
        annotations:
          description: "The API server's requests to etcd in cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} take {{ $value | humanizeDuration }} on average."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRequestsSlow.md"
          summary: "etcd requests are slow."
        expr: |
          sum by (cluster) (rate(etcd_request_duration_seconds_sum{operation!~"list.*", job=~".*apiservers?"}[5m]))
          / sum by (cluster) (rate(etcd_request_duration_seconds_count{operation!~"list.*", job=~".*apiservers?"}[5m])) > 0.25
        for: "12m"
        keep_firing_for: "3m"
        labels:
          severity: "warning"
          source: "apiserver"
      - alert: "EtcdMonitoringDegraded"
        annotations:
          description: "Prometheus has no apiserver_storage_size_bytes in a job that the rules select, so a full database would go unnoticed."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMonitoringDegraded.md"
          summary: "etcd monitoring is degraded."
        expr: "absent(apiserver_storage_size_bytes{job=~\".*apiservers?\"} or etcdops_endpoint_up or up{job=~\"etcd_cluster|.*etcd[-_]exporter\"})"
        for: "15m"
        labels:
          reason: "no_data"
          severity: "warning"
          source: "apiserver"

