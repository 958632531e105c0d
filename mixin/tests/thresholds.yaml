# Thresholds that scale with cluster size, certificate lifetime or measurement error.
# Each cluster is one case, and each test lists every alert that fires at any time.
rule_files:
  - ../../alerts/etcdops-sources.yaml
  - ../../alerts/etcdops-history.yaml
  - ../../alerts/etcdops-membership.yaml
  - ../../alerts/etcdops-space.yaml
  - ../../alerts/etcdops-exporter.yaml
evaluation_interval: 1m
group_eval_order: [etcdops-sources, etcdops-history, etcdops-membership, etcdops-space, etcdops-exporter]

tests:
  - name: floods
    interval: 1m
    input_series:
      - {series: 'etcdops_keyspace_group_keys{cluster="large",prefix="/registry/",group="pods"}', values: '150000x40'}
      - {series: 'etcdops_keyspace_group_keys{cluster="large",prefix="/registry/",group="events"}', values: '400000x40'}
      - {series: 'etcdops_keyspace_group_keys{cluster="large",prefix="/registry/",group="secrets"}', values: '200000x40'}
      - {series: 'etcdops_keyspace_group_keys{cluster="application",prefix="/registry/",group="routes"}', values: '600000x40'}
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="application",url="a"}', values: '1e8x40'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="application",url="a"}', values: '2e9x40'}
      - {series: 'etcdops_keyspace_group_keys{cluster="leak",prefix="/registry/",group="secrets"}', values: '200000+3000x40'}
      - {series: 'etcdops_keyspace_group_keys{cluster="pods",prefix="/registry/",group="pods"}', values: '9000x9 150000x40'}
      - {series: 'etcdops_keyspace_group_keys{cluster="small",prefix="/registry/",group="events"}', values: '300x9 8000x40'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="small",url="a"}', values: '67108864x40'}
      - {series: 'etcdops_keyspace_group_keys{cluster="default",prefix="/registry/",group="events"}', values: '300x9 8000x40'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="default",url="a"}', values: '2147483648x40'}
      - {series: 'apiserver_resource_objects{cluster="same-name",group="a.io",resource="reports"}', values: '1600000x40'}
      - {series: 'apiserver_resource_objects{cluster="same-name",group="b.io",resource="reports"}', values: '3x40'}
      - {series: 'apiserver_storage_objects{cluster="same-name",resource="reports.a.io"}', values: '1600000x40'}
      - {series: 'apiserver_storage_objects{cluster="same-name",resource="reports.b.io"}', values: '3x40'}
      - {series: 'apiserver_resource_objects{cluster="two-apis",resource="events"}', values: '200000x40'}
      - {series: 'apiserver_resource_objects{cluster="two-apis",group="events.k8s.io",resource="events"}', values: '200000x40'}
    promql_expr_test:
      - expr: count by (cluster, group) (count_over_time(ALERTS{alertname=~"EtcdKeysFlood",alertstate="firing"}[1d]))
        eval_time: 40m
        exp_samples:
          - {labels: '{cluster="leak",group="secrets"}', value: 1}
          - {labels: '{cluster="pods",group="pods"}', value: 1}
          - {labels: '{cluster="small",group="events"}', value: 1}
          - {labels: '{cluster="same-name",group="reports.a.io"}', value: 1}
          - {labels: '{cluster="two-apis",group="events"}', value: 1}

  - name: clocks
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="uncertain",url="a"}', values: '0x17'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="uncertain",url="a"}', values: '0x17'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="uncertain",url="b"}', values: '0x17'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="uncertain",url="b"}', values: '0x17'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="uncertain",url="c"}', values: '1.3x17'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="uncertain",url="c"}', values: '0.5x17'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="ahead",url="a"}', values: '0x17'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="ahead",url="a"}', values: '0.01x17'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="ahead",url="b"}', values: '0x17'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="ahead",url="b"}', values: '0.01x17'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="ahead",url="c"}', values: '1.3x17'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="ahead",url="c"}', values: '0.01x17'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="behind",url="a"}', values: '0x17'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="behind",url="a"}', values: '0.5x17'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="behind",url="b"}', values: '0x17'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="behind",url="b"}', values: '0.5x17'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="behind",url="c"}', values: '-2.2x17'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="behind",url="c"}', values: '0.5x17'}
      - {series: 'etcdops_endpoint_clock_skew_seconds{cluster="exporter",url="a"}', values: '1.3x17'}
      - {series: 'etcdops_endpoint_clock_skew_error_seconds{cluster="exporter",url="a"}', values: '0.5x17'}
    promql_expr_test:
      - expr: count by (cluster, member) (count_over_time(ALERTS{alertname=~"EtcdClockSkew|EtcdMonitoringDegraded",alertstate="firing"}[1d]))
        eval_time: 17m
        exp_samples:
          - {labels: '{cluster="ahead",member="c"}', value: 1}
          - {labels: '{cluster="behind",member="c"}', value: 1}

  - name: certificates that are valid for a day, and for a year
    interval: 1m
    input_series:
      - {series: 'etcdops_certificate_not_before_timestamp_seconds{cluster="renewed",role="server"}', values: '-57600x7'}
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{cluster="renewed",role="server"}', values: '28800x7'}
      - {series: 'etcdops_certificate_not_before_timestamp_seconds{cluster="late",role="server"}', values: '-72000x7'}
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{cluster="late",role="server"}', values: '14400x7'}
      - {series: 'etcdops_certificate_not_before_timestamp_seconds{cluster="last-hour",role="server"}', values: '-82800x7'}
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{cluster="last-hour",role="server"}', values: '3600x7'}
      - {series: 'etcdops_certificate_not_before_timestamp_seconds{cluster="year",role="server"}', values: '-29808000x7'}
      - {series: 'etcdops_certificate_not_after_timestamp_seconds{cluster="year",role="server"}', values: '1728000x7'}
    promql_expr_test:
      - expr: count by (cluster, severity) (count_over_time(ALERTS{alertname=~"EtcdCertificateExpiring",alertstate="firing"}[1d]))
        eval_time: 7m
        exp_samples:
          - {labels: '{cluster="late",severity="warning"}', value: 1}
          - {labels: '{cluster="last-hour",severity="warning"}', value: 1}
          - {labels: '{cluster="last-hour",severity="critical"}', value: 1}
          - {labels: '{cluster="year",severity="warning"}', value: 1}
