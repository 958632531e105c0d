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
        age_identity_file: /etc/etcdops/age.key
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
  bearer_token_file: bearer.token
  clusters: [prod, tenant-*]
  windows:
    - times: [{start_time: "22:00", end_time: "24:00"}]
      weekdays: ["monday:friday"]
      location: Europe/Berlin
      days_of_month: ["1:31"]
      months: ["january:december"]
      years: ["2020:2100"]
    - weekdays: [saturday, sunday]
  stable_for: 20m
  allow_small_cluster: false
  accept_known_issues: ["14685"]
  events: {prefix: /registry/events/, accept_opaque_values: false}
  actions:
    rescue: {dry_run: false}
    recover_space: {dry_run: false, prune_events: true, max_keys: 1000000}
    snapshot: {dry_run: false, store: local, every: 1h, retain: 7, age_recipients_file: recipients.txt}
    prune_events:
      dry_run: true
      alerts: ['{alertname="EtcdKeysFlood",group="events"}']
      every: 6h
      cooldown: 30m
      older_than: 1h
    compact:
      dry_run: false
      alerts: ['{alertname="EtcdCompactionStalled"}']
      every: 1h
      cooldown: 30m
      keep: 30m
    defrag:
      dry_run: false
      alerts: ['{alertname="EtcdFragmented"}']
      every: 24h
      cooldown: 12h
      min_reclaimable: 1GiB
      min_fragmentation: 0.5
      max_pause: 20s
      settle: 1m
