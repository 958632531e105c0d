# The backups that etcd_restore_drill.service restores every week. The etcd-backup group must be
# able to read them. See docs/install-hosts.md.
clusters:
  - name: default
    endpoints: [http://127.0.0.1:2379]     # required, but not used by the drill
    backups:
      - name: local
        path: /var/backups/etcd
        # Set the same file in etcd_exporter.yml to export the result.
        drill_result_file: /var/lib/etcd_restore_drill/local.json
