clusters:
  - name: prod
    labels: {team: payments}
    endpoints: [https://10.0.0.1:2379, https://10.0.0.2:2379]
    discover: true
    allow_cidrs: [10.0.0.0/8]
    tls: {ca_file: ca.crt, cert_file: client.crt, key_file: client.key, server_name: etcd.example.org, insecure_skip_verify: false}
    auth: {username: etcdops, password_file: password}
    probe_key: health
    metrics_urls: {"https://10.0.0.1:2379": "http://10.0.0.1:2381"}
    wal_dirs: {"https://10.0.0.1:2379": /var/lib/etcd-wal}
    certificate_files: [/etc/app/etcd-client.crt]
    data_dirs: {"https://10.0.0.1:2379": /var/lib/etcd}
    keyspaces:
      - {prefix: /registry/, interval: 2m, max_groups: 100}
      - {prefix: /registry/events/, interval: 30s, max_groups: 500}
    backups:
      - name: local
        path: /var/backups/etcd
        pattern: "*.db.gz"
        interval: 6h
        check_interval: 1m
        verify: true
        time_from_name: etcd-20060102-150405.db.gz
        time_zone: Europe/Berlin
        max_bytes_per_second: 50MiB
        scratch_directory: /var/tmp
        drill_result_file: /var/lib/etcd_restore_drill/local.json
        drill_interval: 7d
      - name: offsite
        objstore: {type: S3, config: {bucket: etcd, endpoint: s3.example.org, access_key: "", secret_key: ""}, prefix: prod/}
        interval: 1d
      - name: archive
        objstore: {config_file: archive.yml}
        interval: 7d
  - name: this-host # a control plane node set up by kubeadm
    kubeadm_manifest: /etc/kubernetes/manifests/etcd.yaml
    exporter_per_member: true
cluster_files: [clusters/*.yml]
remediation:
  state_dir: /var/lib/etcd_remediator
  alert_cluster_label: cluster
  bearer_token_file: bearer.token
  admin_token_file: admin.token
  election: {enabled: true, prefix: /etcdops/remediator/}
  max_concurrent_clusters: 1
  windows:
    - times: [{start_time: "22:00", end_time: "24:00"}]
      weekdays: ["monday:friday"]
      location: Europe/Berlin
      days_of_month: ["1:31"]
      months: ["january:december"]
      years: ["2020:2100"]
    - weekdays: [saturday, sunday]
  prometheus: {url: "http://prometheus:9090"}
  policies:
    - name: reclaim
      mode: enforce
      matchers: ['alertname="EtcdFragmented"']
      clusters: [prod]
      action: defrag
      cooldown: 12h
      max_runs_per_day: 2
      max_duration: 2h
      stable_for: 20m
      allow_small_cluster: false
      accept_known_issues: ["14685"]
      accept_unknown_disk: false
      require_queries: ['node_filesystem_avail_bytes{mountpoint="/var/lib/etcd"} > 5e9']
      defrag: {min_reclaimable: 1GiB, min_fragmentation: 0.5, settle: 1m, move_leader: true, max_pause: 20s}
    - name: flood
      mode: approve
      matchers: ['alertname="EtcdKeysFlood"', 'group="events"']
      clusters: [prod]
      action: prune_events
      require_snapshot: 24h
      prune_events: {prefix: /registry/events/, older_than: 1h, max_keys: 100000, min_keys: 20000, min_quota_share: 0.2, keys_per_second: 500, accept_opaque_values: false}
    - name: full
      matchers: ['alertname="EtcdAlarmNoSpace"']
      clusters: [prod]
      action: recover_space
    - name: prevent
      matchers: ['alertname="EtcdQuotaLow"', 'severity="critical"']
      clusters: [prod]
      action: recover_space
      min_quota_used: 0.5
      compact: {keep: 10m}
    - name: backup
      matchers: ['alertname="EtcdBackupStale"', 'store="local"', 'reason!="restore_drill"']
      clusters: [prod]
      action: snapshot
      snapshot: {store: local, keep: 7}
