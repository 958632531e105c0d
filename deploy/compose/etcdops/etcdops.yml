# Configuration for the exporter and the remediator. Keys and tokens in this directory must be
# readable by group 65532, which the containers run as.
clusters:
  - name: default
    endpoints: [http://127.0.0.1:2379]
    discover: true
    # tls: {ca_file: ca.crt, cert_file: client.crt, key_file: client.key}
    # backups:
    #   - {name: local, path: /var/backups/etcd, interval: 24h}
remediation:
  state_dir: /var/lib/etcd_remediator
  bearer_token_file: bearer.token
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
