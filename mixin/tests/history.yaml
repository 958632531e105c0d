# Rules on the exporter's metrics that take hours or a day.
# Each cluster is one case, and each test lists every alert that fires at any time.
rule_files: [../../alerts/etcdops-exporter.yaml]
evaluation_interval: 15m

tests:
  - name: fragmentation
    interval: 15m
    input_series:
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="large",member="a"}', values: '2.6e8x10'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="large",member="a"}', values: '1.1e8x10'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="large",member="a"}', values: '2e9x10'}
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="much-of-the-quota",member="a"}', values: '6e7x10'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="much-of-the-quota",member="a"}', values: '2e7x10'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="much-of-the-quota",member="a"}', values: '1e8x10'}
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="tiny",member="a"}', values: '2e7x10'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="tiny",member="a"}', values: '5e6x10'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="tiny",member="a"}', values: '1e8x10'}
      - {series: 'etcdops_endpoint_db_size_bytes{cluster="mostly-in-use",member="a"}', values: '6e8x10'}
      - {series: 'etcdops_endpoint_db_in_use_bytes{cluster="mostly-in-use",member="a"}', values: '5e8x10'}
      - {series: 'etcdops_endpoint_db_quota_bytes{cluster="mostly-in-use",member="a"}', values: '2e9x10'}
    promql_expr_test:
      - expr: count by (cluster) (last_over_time(ALERTS{alertname=~"EtcdFragmented",alertstate="firing"}[2d]))
        eval_time: 150m
        exp_samples:
          - {labels: '{cluster="large"}', value: 1}
          - {labels: '{cluster="much-of-the-quota"}', value: 1}

  - name: compaction
    interval: 15m
    input_series:
      - {series: 'etcdops_cluster_revision{cluster="never"}', values: '1000+300x16'}
      - {series: 'etcdops_cluster_compact_revision{cluster="never"}', values: '0x16'}
      - {series: 'etcdops_cluster_revision{cluster="idle"}', values: '1000+15x16'}
      - {series: 'etcdops_cluster_compact_revision{cluster="idle"}', values: '0x16'}
      - {series: 'etcdops_cluster_revision{cluster="hourly"}', values: '1000+1500x16'}
      - {series: 'etcdops_cluster_compact_revision{cluster="hourly"}', values: '0x3 1000x3 7000x3 13000x4'}
    promql_expr_test:
      - expr: count by (cluster) (last_over_time(ALERTS{alertname=~"EtcdCompactionStalled",alertstate="firing"}[2d]))
        eval_time: 4h
        exp_samples:
          - {labels: '{cluster="never"}', value: 1}

  - name: floods of keys, some of which begin on the second day
    interval: 15m
    input_series:
      - {series: 'etcdops_keyspace_group_keys{cluster="multiplied",prefix="/registry/",group="reports"}', values: '2000x96 54000x3'}
      - {series: 'etcdops_keyspace_group_keys{cluster="new-group",prefix="/registry/",group="pods"}', values: '100x100'}
      - {series: 'etcdops_keyspace_group_keys{cluster="new-group",prefix="/registry/",group="reports"}', values: '_x97 54000x3'}
      - {series: 'etcdops_keyspace_group_keys{cluster="small",prefix="/registry/",group="events"}', values: '300x96 8000x3'}
      - {series: 'etcdops_keyspace_group_keys{cluster="steady",prefix="/registry/",group="events"}', values: '30000x100'}
      - {series: 'etcdops_keyspace_group_keys{cluster="steady",prefix="/registry/events/",group="default"}', values: '150000x100'}
      - {series: 'etcdops_keyspace_group_keys{cluster="huge",prefix="/registry/",group="events"}', values: '150000x100'}
      - {series: 'etcdops_keyspace_group_keys{cluster="huge",prefix="/registry/",group="pods"}', values: '100x100'}
      - {series: 'etcdops_keyspace_group_keys{cluster="many-pods",prefix="/registry/",group="events"}', values: '400000x100'}
      - {series: 'etcdops_keyspace_group_keys{cluster="many-pods",prefix="/registry/",group="pods"}', values: '150000x100'}
    promql_expr_test:
      - expr: count by (cluster, group) (last_over_time(ALERTS{alertname=~"EtcdKeysFlood",alertstate="firing"}[2d]))
        eval_time: 25h
        exp_samples:
          - {labels: '{cluster="multiplied",group="reports"}', value: 1}
          - {labels: '{cluster="new-group",group="reports"}', value: 1}
          - {labels: '{cluster="huge",group="events"}', value: 1}

  - name: hourly backups and restore drills
    interval: 15m
    input_series:
      - {series: 'etcdops_backup_interval_seconds{cluster="stopped"}', values: '3600x12'}
      - {series: 'etcdops_backup_accepted_timestamp_seconds{cluster="stopped"}', values: '1x12'}
      - {series: 'etcdops_backup_interval_seconds{cluster="never"}', values: '3600x12'}
      - {series: 'etcdops_backup_store_up{cluster="unreadable"}', values: '1x3 0x8'}
      - {series: 'etcdops_backup_matches_cluster{cluster="old-data",check="age"}', values: '0x12'}
      # Node x has the backups and is off for half an hour. Node y cannot read its directory.
      - {series: 'etcdops_backup_interval_seconds{cluster="regular",instance="x"}', values: '3600x8 _x2 3600x1'}
      - {series: 'etcdops_backup_accepted_timestamp_seconds{cluster="regular",instance="x"}', values: '0+900x8 _x2 9900x1'}
      - {series: 'etcdops_backup_matches_cluster{cluster="regular",instance="x",check="age"}', values: '1x8 _x2 1x1'}
      - {series: 'etcdops_backup_interval_seconds{cluster="regular",instance="y"}', values: '3600x12'}
      - {series: 'etcdops_backup_store_up{cluster="regular",instance="y"}', values: '0x12'}
      - {series: 'etcdops_backup_store_up{cluster="regular",instance="z"}', values: '1x12'}
      - {series: 'etcdops_backup_restore_drill_interval_seconds{cluster="regular"}', values: '3600x12'}
      - {series: 'etcdops_backup_restore_drill_timestamp_seconds{cluster="regular"}', values: '1x5 5400x6'}
      - {series: 'etcdops_backup_restore_drill_interval_seconds{cluster="drills-stopped"}', values: '3600x12'}
      - {series: 'etcdops_backup_restore_drill_timestamp_seconds{cluster="drills-stopped"}', values: '1x12'}
      - {series: 'etcdops_backup_restore_drill_interval_seconds{cluster="no-drill"}', values: '3600x12'}
    promql_expr_test:
      - expr: count by (cluster, reason) (last_over_time(ALERTS{alertname=~"EtcdBackupStale",alertstate="firing"}[2d]))
        eval_time: 3h
        exp_samples:
          - {labels: '{cluster="stopped"}', value: 1}
          - {labels: '{cluster="never"}', value: 1}
          - {labels: '{cluster="unreadable"}', value: 1}
          - {labels: '{cluster="old-data"}', value: 1}
          - {labels: '{cluster="drills-stopped",reason="restore_drill"}', value: 1}
          - {labels: '{cluster="no-drill",reason="restore_drill"}', value: 1}
