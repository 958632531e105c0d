# Configuration for etcd_exporter. See docs/configuration.md. After a change, run
#   etcd_exporter --config.file=/etc/etcdops/etcd_exporter.yml --config.check
#   systemctl reload etcd_exporter
clusters:
  - name: default                          # value of the `cluster` label
    endpoints: [http://127.0.0.1:2379]
    discover: true                         # also use the client URLs in the member list
    # To use TLS, change the endpoint to https and install these files (owner root, mode 0600):
    # tls: {ca_file: etcd_exporter/ca.crt, cert_file: etcd_exporter/client.crt, key_file: etcd_exporter/client.key}
    # If etcd authentication is enabled:
    # auth: {username: etcdops, password_file: etcd_exporter/password}
    # To monitor backups, give the service access to the directory. See docs/install-hosts.md.
    # backups:
    #   - {name: local, path: /var/backups/etcd, interval: 24h}
