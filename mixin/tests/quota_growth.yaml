# If a database fills within an hour, EtcdQuotaLow is critical at least 25 minutes before it is full.
# Compaction and defragmentation need about half of that time. Compaction cycles never fire the alert.
rule_files:
  - ../../alerts/etcdops-sources.yaml
  - ../../alerts/etcdops-history.yaml
  - ../../alerts/etcdops-space.yaml
evaluation_interval: 1m
group_eval_order: [etcdops-sources, etcdops-history, etcdops-space]

tests:
  - name: from empty to full in an hour, with a new Prometheus
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="prod",url="a"}', values: '0+1.67x60'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="prod",url="a"}', values: '0+1.67x60'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="prod",url="a"}', values: '100x35'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="EtcdQuotaLow",severity="critical",alertstate="firing"})
        eval_time: 35m
        exp_samples: [{labels: '{}', value: 1}]

  - name: from half full to full in an hour, with a new Prometheus
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="prod",url="a"}', values: '50+0.84x60'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="prod",url="a"}', values: '50+0.84x60'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="prod",url="a"}', values: '100x35'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="EtcdQuotaLow",severity="critical",alertstate="firing"})
        eval_time: 35m
        exp_samples: [{labels: '{}', value: 1}]

  - name: full in an hour, after three quiet hours
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="prod",url="a"}', values: '10x179 10+1.5x60'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="prod",url="a"}', values: '10x179 10+1.5x60'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="prod",url="a"}', values: '100x215'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="EtcdQuotaLow",severity="critical",alertstate="firing"})
        eval_time: 215m
        exp_samples: [{labels: '{}', value: 1}]

  - name: full in an hour, in a file with many free pages
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="prod",url="a"}', values: '70x219 70+1.5x20'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="prod",url="a"}', values: '10x179 10+1.5x60'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="prod",url="a"}', values: '100x215'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="EtcdQuotaLow",severity="critical",alertstate="firing"})
        eval_time: 215m
        exp_samples: [{labels: '{}', value: 1}]

  - name: a compaction every five minutes
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="prod",url="a"}', values: '65x150'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="prod",url="a"}', values: '40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="prod",url="a"}', values: '100x149'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="EtcdQuotaLow",alertstate="firing"}[1d])
        eval_time: 149m
        exp_samples: []

  - name: a compaction every five minutes, after a defragmentation
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="prod",url="a"}', values: '40+6x4 64x145'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="prod",url="a"}', values: '40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="prod",url="a"}', values: '100x149'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="EtcdQuotaLow",alertstate="firing"}[1d])
        eval_time: 149m
        exp_samples: []

  - name: an hourly compaction that frees most of the data
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="prod",url="a"}', values: '70x240'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="prod",url="a"}', values: '10+1x59 10+1x59 10+1x59 10+1x59'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="prod",url="a"}', values: '100x239'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="EtcdQuotaLow",alertstate="firing"}[1d])
        eval_time: 239m
        exp_samples: []

  - name: an hourly compaction, after a defragmentation
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="prod",url="a"}', values: '35+0.5x59 64.5x180'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="prod",url="a"}', values: '35+0.5x59 35+0.5x59 35+0.5x59 35+0.5x59'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="prod",url="a"}', values: '100x239'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="EtcdQuotaLow",alertstate="firing"}[1d])
        eval_time: 239m
        exp_samples: []

  - name: one large import, with a new Prometheus
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="prod",url="a"}', values: '30x20 60x35'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="prod",url="a"}', values: '30x20 60x35'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="prod",url="a"}', values: '100x55'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="EtcdQuotaLow",alertstate="firing"}[1d])
        eval_time: 55m
        exp_samples: []

  - name: one import, after two quiet hours
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="prod",url="a"}', values: '30x129 33+3x4 45x60'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="prod",url="a"}', values: '30x129 33+3x4 45x60'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="prod",url="a"}', values: '100x195'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="EtcdQuotaLow",severity="critical",alertstate="firing"}[1d])
        eval_time: 195m
        exp_samples: []

  - name: a defragmentation between compactions every five minutes
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="prod",url="a"}', values: '70x29 40+6x4 64x115'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="prod",url="a"}', values: '40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4 40+6x4'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="prod",url="a"}', values: '100x149'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="EtcdQuotaLow",alertstate="firing"}[1d])
        eval_time: 149m
        exp_samples: []

  - name: full in 55 minutes, in steps of five minutes
    interval: 1m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="prod",url="a"}', values: '12x4 20x4 28x4 36x4 44x4 52x4 60x4 68x4 76x4 84x4 92x4 100x4'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="prod",url="a"}', values: '12x4 20x4 28x4 36x4 44x4 52x4 60x4 68x4 76x4 84x4 92x4 100x4'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="prod",url="a"}', values: '100x30'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="EtcdQuotaLow",severity="critical",alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{}', value: 1}]
