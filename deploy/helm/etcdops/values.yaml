# make generate copies the comments to README.md.

# For umbrella charts: use `condition: etcdops.enabled` for the dependency.
enabled: true
# For umbrella charts: `imageRegistry` replaces the registry of both images, and
# `imagePullSecrets` are added to those below.
global: {}

# Clusters to monitor, with the fields of `clusters` in docs/configuration.md. By default,
# `discover` is true, `tls` uses the certificate below, and `endpoints` is the client URL in
# kubeadm's manifest on the exporter's node. The chart mounts the directories of `backups` from
# that node, and an empty volume at `scratch_directory`.
clusters:
  - name: prod

# Existing Secrets that `clusters` refers to, such as client certificates and credentials of
# object stores. Both programs mount them at `/etc/etcdops/secrets/NAME`.
secrets: []
# More volumes of both programs, such as a PersistentVolumeClaim with backups.
volumes: []
# Where to mount `volumes`.
volumeMounts: []

# Nodes for both programs. Default: kubeadm's control plane nodes.
nodeSelector:
  kubernetes.io/os: linux
  node-role.kubernetes.io/control-plane: ""
# Tolerations of both programs.
tolerations:
  - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
# PriorityClass of both programs, such as `system-cluster-critical`.
priorityClassName: ""
# Secrets to pull the images, such as `{name: registry}`.
imagePullSecrets: []
# Annotations of the Deployments and their pods.
annotations: {}

exporter:
  # Image. Default of `tag`: the chart's appVersion. With `digest`, such as `sha256:...`, the tag
  # is not used.
  image: {registry: ghcr.io, repository: etcdops/etcd_exporter, tag: "", digest: "", pullPolicy: IfNotPresent}
  # Port on the node.
  port: 10379
  # The client certificate for etcd. If etcd's authentication is disabled, every certificate
  # signed by etcd's CA allows reading every Secret and deleting every key. See docs/security.md.
  certificate:
    # A Secret with ca.crt, tls.crt and tls.key, for a separate certificate. If empty, the
    # exporter uses kubeadm's healthcheck-client certificate and runs as root without
    # capabilities, because only root can read the key.
    secret: ""
    # Directory of the CA and of kubeadm's certificate.
    directory: /etc/kubernetes/pki/etcd
  web:
    # A Secret with web.yml, tls.crt and tls.key, for TLS and basic authentication. A
    # NetworkPolicy has no effect on the host network.
    secret: etcd-exporter-web
    # Allow an empty `secret`: everybody who can reach the node can read the metrics.
    allowUnauthenticated: false
  # Additional flags.
  args: []
  # The exporter uses 50 to 110 MB, and more while it verifies backups.
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 512Mi}

# Objects for prometheus-operator and Grafana's sidecar.
operator:
  # Create them.
  enabled: true
  # Labels that the selectors of your Prometheus object match. For kube-prometheus-stack, its
  # release name.
  labels: {release: kube-prometheus-stack}
  # `ScrapeConfig` or `ServiceMonitor`. A ServiceMonitor does not discover members: it scrapes
  # their own metrics only for the client URLs in `endpoints`.
  scrape: ScrapeConfig
  # Time between two scrapes.
  scrapeInterval: 30s
  # A Secret with username, password and ca.crt, with which Prometheus scrapes the exporter.
  scrapeSecret: etcd-exporter-scrape
  # Create a PrometheusRule with the alerts.
  rules: true
  # Create ConfigMaps with the dashboards.
  dashboards: true
  # Labels that Grafana's sidecar looks for.
  dashboardLabels: {grafana_dashboard: "1"}

# Runs maintenance on etcd when an alert fires.
remediator:
  # Install it. It needs `endpoints` in `clusters`.
  enabled: false
  # Image, as for the exporter.
  image: {registry: ghcr.io, repository: etcdops/etcd_remediator, tag: "", digest: "", pullPolicy: IfNotPresent}
  # Port on the node.
  port: 10380
  # Limit of every policy's mode: `plan` (dry run), `approve` or `enforce`.
  mode: plan
  # A Secret with ca.crt, tls.crt and tls.key: the client certificate for etcd.
  certificateSecret: etcd-remediator-etcd
  # A Secret with the tokens bearer and admin.
  tokensSecret: etcd-remediator-tokens
  # A Secret with web.yml, tls.crt and tls.key. No basic authentication.
  webSecret: etcd-remediator-web
  # A Secret with ca.crt, for Prometheus.
  scrapeSecret: etcd-remediator-scrape
  # Volume for the state and for rescue snapshots.
  persistence:
    # Use this PersistentVolumeClaim instead of creating one.
    existingClaim: ""
    # Default: the default class.
    storageClassName: ""
    # Size of the volume. A rescue snapshot needs twice the size of the database.
    size: 5Gi
  # `remediation.policies` of etcdops.yml. See docs/remediator.md. Default of `clusters`: all.
  # The free disk space of the nodes is unknown; to check it, use `require_queries` instead of
  # `accept_unknown_disk`.
  policies:
    - name: reclaim
      matchers: ['alertname="EtcdFragmented"']
      action: defrag
      accept_unknown_disk: true
    - name: full
      matchers: ['alertname="EtcdAlarmNoSpace"']
      action: recover_space
      require_snapshot: "off"
      accept_unknown_disk: true
      prune_events: {} # events of any age, but only if nothing else helps
    # Frees space before the database is full. Deletes old events only if nothing else helps.
    - name: prevent
      matchers: ['alertname="EtcdQuotaLow"', 'severity="critical"']
      action: recover_space
      min_quota_used: 0.5
      cooldown: 10m
      max_runs_per_day: 48
      require_snapshot: "off"
      accept_unknown_disk: true
      prune_events: {older_than: 30m}
    - name: flood
      matchers: ['alertname="EtcdKeysFlood"', 'group="events"']
      action: prune_events
      require_snapshot: "off"
      prune_events: {older_than: 30m}
    # Saves the data of a surviving member on the volume for the state. It only reads from etcd.
    - name: rescue
      matchers: ['alertname="EtcdQuorumLost"']
      action: snapshot
  # More fields of `remediation`, such as windows, prometheus and election.
  extra: {}
  # The remediator uses 60 to 90 MB.
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 512Mi}
