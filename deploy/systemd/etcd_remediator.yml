# Configuration for etcd_remediator. See docs/configuration.md. After a change, run
#   etcd_remediator check-config --config.file=/etc/etcdops/etcd_remediator.yml
#   systemctl reload etcd_remediator
clusters:
  - name: default                          # must match the `cluster` label of the alerts
    endpoints: [http://127.0.0.1:2379]
    discover: true
    # To use TLS, change the endpoint to https and install these files (owner root, mode 0600):
    # tls: {ca_file: etcd_remediator/ca.crt, cert_file: etcd_remediator/client.crt, key_file: etcd_remediator/client.key}
    # If etcd authentication is enabled:
    # auth: {username: etcdops, password_file: etcd_remediator/password}
remediation:
  state_dir: /var/lib/etcd_remediator
  # API tokens for Alertmanager and for administrators. With --mode=enforce or a non-loopback listen
  # address, you need the bearer token or authentication in --web.config.file.
  # To generate a token, run head -c 24 /dev/urandom | base64.
  # bearer_token_file: etcd_remediator/bearer.token
  # admin_token_file: etcd_remediator/admin.token
  policies:
    - name: reclaim
      mode: plan                           # dry run; the --mode flag also limits this setting
      matchers: ['alertname="EtcdFragmented"']
      clusters: [default]
      action: defrag
      accept_unknown_disk: true            # or set data_dirs or require_queries (see docs/remediator.md)
    - name: full
      mode: plan
      matchers: ['alertname="EtcdAlarmNoSpace"']
      clusters: [default]
      action: recover_space
      require_snapshot: "off"
      accept_unknown_disk: true
      # Deletes events of any age, but only as a last resort. Remove this line to keep all events.
      prune_events: {}
    # Frees space before the database is full. Deletes old events only as a last resort.
    - name: prevent
      mode: plan
      matchers: ['alertname="EtcdQuotaLow"', 'severity="critical"']
      clusters: [default]
      action: recover_space
      min_quota_used: 0.5
      cooldown: 10m
      max_runs_per_day: 48
      require_snapshot: "off"
      accept_unknown_disk: true
      prune_events: {older_than: 30m}
    # Saves a surviving member's data to rescue/ in state_dir. This only reads from etcd.
    - name: rescue
      mode: enforce                        # still a dry run unless you also pass --mode=enforce
      matchers: ['alertname="EtcdQuorumLost"']
      clusters: [default]
      action: snapshot
