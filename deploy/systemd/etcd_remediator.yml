# Configuration of etcd_remediator: see docs/configuration.md. After a change, run
#   etcd_remediator check-config --config.file=/etc/etcdops/etcd_remediator.yml
#   systemctl reload etcd_remediator
clusters:
  - name: default                          # label `cluster` of the alerts
    endpoints: [http://127.0.0.1:2379]
    discover: true
    # With TLS: change the endpoint to https, and copy these files (owner root, mode 0600):
    # tls: {ca_file: etcd_remediator/ca.crt, cert_file: etcd_remediator/client.crt, key_file: etcd_remediator/client.key}
    # If etcd's authentication is enabled:
    # auth: {username: etcdops, password_file: etcd_remediator/password}
remediation:
  state_dir: /var/lib/etcd_remediator
  # Tokens of Alertmanager and of administrators (head -c 24 /dev/urandom | base64). Required for
  # --mode=enforce, and to listen on other addresses than loopback.
  # bearer_token_file: etcd_remediator/bearer.token
  # admin_token_file: etcd_remediator/admin.token
  policies:
    - name: reclaim
      mode: plan                           # dry run; also limited by the flag --mode
      matchers: ['alertname="EtcdFragmented"']
      clusters: [default]
      action: defrag
      accept_unknown_disk: true            # or set data_dirs or require_queries: see docs/remediator.md
    - name: full
      mode: plan
      matchers: ['alertname="EtcdAlarmNoSpace"']
      clusters: [default]
      action: recover_space
      require_snapshot: "off"
      accept_unknown_disk: true
      # Events of any age are deleted, but only if nothing else helps. Remove this line to keep them.
      prune_events: {}
    # Frees space before the database is full. Deletes old events only if nothing else helps.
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
    # Saves the data of a surviving member in rescue/ below state_dir. It only reads from etcd.
    - name: rescue
      mode: enforce                        # a dry run until the flag --mode is enforce, too
      matchers: ['alertname="EtcdQuorumLost"']
      clusters: [default]
      action: snapshot
