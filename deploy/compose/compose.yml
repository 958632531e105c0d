# Runs the exporter, the remediator, Prometheus and Alertmanager on one host. All of them use the
# host network and listen only on 127.0.0.1, so deploy/prometheus.yml and deploy/alertmanager.yml
# work unchanged. See docs/install-hosts.md.
name: etcdops

x-service: &service
  network_mode: host
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

services:
  etcd_exporter:
    <<: *service
    image: ghcr.io/etcdops/etcd_exporter:0.1.0
    build: {context: ../.., target: etcd_exporter}
    command: [--config.file=/etc/etcdops/etcdops.yml, '--web.listen-address=127.0.0.1:10379']
    volumes:
      - ./etcdops:/etc/etcdops:ro
      - /var/tmp # for unpacking snapshots
      # To monitor backups, uncomment this line and set group_add to the etcd-backup group's ID.
      # - /var/backups/etcd:/var/backups/etcd:ro

  # Runs in dry-run mode. Read docs/security.md before you add --mode=enforce.
  etcd_remediator:
    <<: *service
    image: ghcr.io/etcdops/etcd_remediator:0.1.0
    build: {context: ../.., target: etcd_remediator}
    command: [serve, --config.file=/etc/etcdops/etcdops.yml, '--web.listen-address=127.0.0.1:10380']
    stop_grace_period: 5m # allows the current step, such as a defragmentation, to finish
    volumes:
      - ./etcdops:/etc/etcdops:ro
      - /var/tmp # for packing snapshots
      # Without create_host_path: false, Docker would create a missing directory as root.
      - {type: bind, source: ./state, target: /var/lib/etcd_remediator, bind: {create_host_path: false}}

  prometheus:
    <<: *service
    image: prom/prometheus:v3.16.0
    command: [--config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.path=/prometheus, '--web.listen-address=127.0.0.1:9090']
    volumes:
      - ../prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../../alerts:/etc/prometheus/alerts:ro
      - prometheus:/prometheus

  alertmanager:
    <<: *service
    image: prom/alertmanager:v0.31.1
    command: [--config.file=/etc/alertmanager/alertmanager.yml, --storage.path=/alertmanager, '--web.listen-address=127.0.0.1:9093', --cluster.listen-address=]
    group_add: ['65532'] # to read bearer.token
    volumes:
      - ../alertmanager.yml:/etc/alertmanager/alertmanager.yml:ro
      - {type: bind, source: ./etcdops/bearer.token, target: /etc/alertmanager/etcd_remediator.token, read_only: true, bind: {create_host_path: false}}
      - alertmanager:/alertmanager

  # To try this on a host without etcd, run: docker compose --profile etcd up
  etcd:
    <<: *service
    profiles: [etcd]
    image: gcr.io/etcd-development/etcd:v3.6.16
    command: [/usr/local/bin/etcd, --data-dir=/data, --quota-backend-bytes=2147483648]
    tmpfs: [/data]

volumes:
  prometheus:
  alertmanager:
