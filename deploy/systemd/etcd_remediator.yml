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
    # To take backups, give the service access to the directory. See docs/install-hosts.md.
    # backups: [{name: local, path: /var/backups/etcd, interval: 24h}]
remediation:
  state_dir: /var/lib/etcd_remediator
  # The token that Alertmanager sends. With --mode=enforce, the webhook needs this token or
  # authentication in --web.config.file. So does a listen address other than loopback.
  # To generate a token, run head -c 24 /dev/urandom | base64.
  # bearer_token_file: etcd_remediator/bearer.token
  # An action is on if it is listed. All of them are dry runs unless you pass --mode=enforce.
  actions:
    # Saves a surviving member's data to rescue/ in state_dir when the quorum is lost.
    rescue: {}
    # Ends NOSPACE. With prune_events, it deletes events of any age, but only as a last resort.
    recover_space: {prune_events: true}
    # Takes a backup once per interval of the store.
    # snapshot: {retain: 14}
    # Maintenance starts on an alert, or on the schedule that `every` sets.
    prune_events: {}
    compact: {}
    defrag: {every: 24h}
