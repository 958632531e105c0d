# Monitor only other clusters, with two shards
exporter:
  enabled: false
fleet:
  enabled: true
  shards: 2
  clusters:
    staging:
      endpoints: [https://10.0.0.1:2379]
      discover: true
      tls:
        ca_file: /etc/etcdops/credentials/staging-ca.crt
        cert_file: /etc/etcdops/credentials/staging.crt
        key_file: /etc/etcdops/credentials/staging.key
