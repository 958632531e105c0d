# Configuration of both programs. Edit `name` and `endpoints`. To find the URLs:
#   kubectl -n kube-system get pods -l component=etcd -o yaml | grep etcd.advertise-client-urls
clusters:
  - name: prod # label `cluster` of all metrics and alerts
    endpoints: [https://10.0.0.1:2379] # list all members: one may be down when the exporter starts
    discover: true # also use the client URLs in the member list
    tls:
      ca_file: /etc/etcdops/tls/ca.crt
      cert_file: /etc/etcdops/tls/tls.crt
      key_file: /etc/etcdops/tls/tls.key

# Only used by components/remediator, which runs in dry-run mode until you change its --mode.
remediation:
  state_dir: /var/lib/etcd_remediator/state
  bearer_token_file: /etc/etcdops/tokens/bearer
  admin_token_file: /etc/etcdops/tokens/admin
  policies:
    - name: reclaim
      matchers: ['alertname="EtcdFragmented"']
      clusters: [prod]
      action: defrag
      accept_unknown_disk: true # to check the free disk space instead, see require_queries in docs/remediator.md
    - name: full
      matchers: ['alertname="EtcdAlarmNoSpace"']
      clusters: [prod]
      action: recover_space
      require_snapshot: "off"
      accept_unknown_disk: true
      prune_events: {} # events of any age, but only if nothing else helps
    # Frees space before the database is full. Deletes old events only if nothing else helps.
    - name: prevent
      matchers: ['alertname="EtcdQuotaLow"', 'severity="critical"']
      clusters: [prod]
      action: recover_space
      min_quota_used: 0.5
      cooldown: 10m
      max_runs_per_day: 48
      require_snapshot: "off"
      accept_unknown_disk: true
      prune_events: {older_than: 30m}
    - name: flood
      matchers: ['alertname="EtcdKeysFlood"', 'group="events"']
      clusters: [prod]
      action: prune_events
      require_snapshot: "off"
      prune_events: {older_than: 30m}
    # Saves the data of a surviving member in rescue/ below state_dir. It only reads from etcd.
    - name: rescue
      matchers: ['alertname="EtcdQuorumLost"']
      clusters: [prod]
      action: snapshot
