# Backups that another tool writes to an object store, and a dedicated client certificate
cluster:
  backups:
    - name: offsite
      objstore: {config_file: /etc/etcdops/secrets/etcd-backups/objstore.yml}
secrets: [etcd-backups]
drill:
  enabled: true
  store: offsite
exporter:
  certificateSecret: etcdops-client
