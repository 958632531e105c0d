# Rules on the API server's metrics.
# Each cluster is one case, and each test lists every alert that fires at any time.
rule_files: [../../alerts/etcdops-apiserver.yaml]
evaluation_interval: 1m

tests:
  - name: quota and floods
    interval: 1m
    input_series:
      - {series: 'apiserver_storage_size_bytes{cluster="nearly-full",job="apiserver"}', values: '8e9x32'}
      - {series: 'apiserver_storage_size_bytes{cluster="filling",job="apiserver"}', values: '3e9+1e8x32'}
      - {series: 'apiserver_storage_size_bytes{cluster="half-full",job="apiserver"}', values: '4e9x32'}
      - {series: 'apiserver_storage_objects{cluster="old-and-new-metric",job="apiserver",resource="reports.a.io"}', values: '200000x32'}
      - {series: 'apiserver_resource_objects{cluster="old-and-new-metric",job="apiserver",group="a.io",resource="reports"}', values: '200000x32'}
      - {series: 'apiserver_resource_objects{cluster="old-and-new-metric",job="apiserver",group="b.io",resource="reports"}', values: '3x32'}
      - {series: 'apiserver_storage_objects{cluster="old-metric",job="apiserver",resource="events"}', values: '200000x32'}
      - {series: 'apiserver_storage_objects{cluster="old-metric",job="apiserver",resource="pods"}', values: '5000x32'}
      - {series: 'apiserver_resource_objects{cluster="many-pods",job="apiserver",resource="events"}', values: '400000x32'}
      - {series: 'apiserver_resource_objects{cluster="many-pods",job="apiserver",resource="pods"}', values: '150000x32'}
    promql_expr_test:
      - expr: count by (alertname, cluster, severity) (last_over_time(ALERTS{alertname=~"Etcd.*",alertstate="firing"}[2d]))
        eval_time: 32m
        exp_samples:
          - {labels: '{cluster="nearly-full",alertname="EtcdQuotaLow",severity="critical"}', value: 1}
          - {labels: '{cluster="nearly-full",alertname="EtcdQuotaLow",severity="warning"}', value: 1}
          - {labels: '{cluster="filling",alertname="EtcdQuotaLow",severity="critical"}', value: 1}
          - {labels: '{cluster="old-and-new-metric",alertname="EtcdKeysFlood",severity="warning"}', value: 1}
          - {labels: '{cluster="old-metric",alertname="EtcdKeysFlood",severity="warning"}', value: 1}

  - name: requests
    interval: 1m
    input_series:
      - {series: 'etcd_request_errors_total{cluster="outage",job="apiserver"}', values: '0+1000x17'}
      - {series: 'etcd_requests_total{cluster="outage",job="apiserver"}', values: '0+1000x17'}
      - {series: 'etcd_request_errors_total{cluster="many-errors",job="apiserver"}', values: '0+50x17'}
      - {series: 'etcd_requests_total{cluster="many-errors",job="apiserver"}', values: '0+1000x17'}
      - {series: 'etcd_request_errors_total{cluster="few-errors",job="apiserver"}', values: '0+1x17'}
      - {series: 'etcd_requests_total{cluster="few-errors",job="apiserver"}', values: '0+1000x17'}
      - {series: 'etcd_request_duration_seconds_sum{cluster="slow",job="apiserver",operation="get"}', values: '0+80x17'}
      - {series: 'etcd_request_duration_seconds_count{cluster="slow",job="apiserver",operation="get"}', values: '0+100x17'}
      - {series: 'etcd_request_duration_seconds_sum{cluster="fast",job="apiserver",operation="get"}', values: '0+1x17'}
      - {series: 'etcd_request_duration_seconds_count{cluster="fast",job="apiserver",operation="get"}', values: '0+100x17'}
      - {series: 'etcd_request_duration_seconds_sum{cluster="slow-lists",job="apiserver",operation="list"}', values: '0+80x17'}
      - {series: 'etcd_request_duration_seconds_count{cluster="slow-lists",job="apiserver",operation="list"}', values: '0+100x17'}
    promql_expr_test:
      - expr: count by (alertname, cluster, severity) (last_over_time(ALERTS{alertname=~"EtcdRequests.*",alertstate="firing"}[2d]))
        eval_time: 17m
        exp_samples:
          - {labels: '{cluster="outage",alertname="EtcdRequestsFailing",severity="critical"}', value: 1}
          - {labels: '{cluster="outage",alertname="EtcdRequestsFailing",severity="warning"}', value: 1}
          - {labels: '{cluster="many-errors",alertname="EtcdRequestsFailing",severity="warning"}', value: 1}
          - {labels: '{cluster="slow",alertname="EtcdRequestsSlow",severity="warning"}', value: 1}
