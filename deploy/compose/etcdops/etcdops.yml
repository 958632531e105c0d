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
  # An action is on if it is listed. All of them are dry runs unless you pass --mode=enforce.
  actions:
    # Saves a surviving member's data to rescue/ in state_dir when the quorum is lost.
    rescue: {}
    # Ends NOSPACE. With prune_events, it deletes events of any age, but only as a last resort.
    recover_space: {prune_events: true}
    # Maintenance starts on an alert, or on the schedule that `every` sets.
    prune_events: {}
    compact: {}
    defrag: {every: 24h}
