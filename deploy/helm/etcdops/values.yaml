# make generate copies the comments to README.md.

# For umbrella charts: use `condition: etcdops.enabled` for the dependency.
enabled: true
# For umbrella charts: `imageRegistry` replaces the registry of our images, and
# `imagePullSecrets` are added to those below.
global: {}

# The etcd of this Kubernetes cluster. Each pod reads its address from kubeadm's manifest on its
# node. You can add the fields of `clusters[]` in docs/configuration.md, such as `labels`,
# `keyspaces`, or `backups` in an object store.
cluster:
  # The label `cluster` of its metrics and alerts.
  name: prod

# Directories on the nodes, as in kubeadm's ClusterConfiguration.
kubeadm:
  # `certificatesDir`. The pods mount only the certificates that they need, and one key.
  certificatesDir: /etc/kubernetes/pki
  # `etcd.local.dataDir`. The pods mount it read-only, to measure the free disk space.
  dataDir: /var/lib/etcd

# The backup store `local`. You can add the fields of `clusters[].backups[]` in
# docs/configuration.md, such as `time_from_name`.
backups:
  # Directory with snapshots on any of the nodes. It may be readable only for root. If empty, no
  # directory is watched.
  directory: ""
  # Pattern of the file names.
  pattern: "*.db"
  # Expected time between two snapshots.
  interval: 24h

# Nodes of the exporter, the remediator and the drill. Default: kubeadm's control plane nodes.
nodeSelector:
  kubernetes.io/os: linux
  node-role.kubernetes.io/control-plane: ""
# Their tolerations.
tolerations:
  - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
# The InternalIP of each of these nodes, at which Alertmanager notifies the remediators. If empty,
# Helm reads them from the cluster, which `helm template` and Argo CD cannot do.
nodeAddresses: []
# PriorityClass of the exporter and the remediator, so that they are not evicted from a full node.
priorityClassName: system-cluster-critical
# Secrets to pull the images, such as `{name: registry}`.
imagePullSecrets: []
# Annotations of the workloads and their pods.
annotations: {}
# Existing Secrets that the configuration refers to, such as the settings of an object store. All
# programs mount them at `/etc/etcdops/secrets/NAME`.
secrets: []
# More volumes of all programs.
volumes: []
# Where to mount `volumes`.
volumeMounts: []

# A DaemonSet that monitors `cluster`.
exporter:
  # Install it. Without it, the alerts use the metrics that Prometheus already has.
  enabled: true
  # Use no certificate, and only forward etcd's own metrics from http://127.0.0.1:2381.
  metricsOnly: false
  # Image. Default of `tag`: the chart's appVersion. With `digest`, such as `sha256:...`, the tag
  # is not used.
  image: {registry: ghcr.io, repository: etcdops/etcd_exporter, tag: "", digest: "", pullPolicy: IfNotPresent}
  # Port on the node.
  port: 10379
  # A Secret with web.yml, tls.crt, tls.key, ca.crt, username and password, for TLS and basic
  # authentication. If empty, the chart creates one and keeps it across upgrades.
  existingSecret: ""
  # A Secret with tls.crt and tls.key: a separate client certificate for etcd. Default: kubeadm's
  # healthcheck-client certificate. See docs/security.md.
  certificateSecret: ""
  # Additional flags, also for the fleet.
  args: []
  # The exporter uses 50 to 110 MB, and more while it verifies backups.
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 512Mi}

# A DaemonSet that runs maintenance on etcd when an alert fires.
remediator:
  # Install it.
  enabled: false
  # Limit of every policy's mode: `plan` (dry run), `approve` or `enforce`.
  mode: plan
  # Image, as for the exporter.
  image: {registry: ghcr.io, repository: etcdops/etcd_remediator, tag: "", digest: "", pullPolicy: IfNotPresent}
  # Port on the node.
  port: 10380
  # A Secret with tls.crt, tls.key, ca.crt, and the tokens bearer and admin. If empty, the chart
  # creates one and keeps it across upgrades.
  existingSecret: ""
  # A separate client certificate for etcd, as for the exporter.
  certificateSecret: ""
  # Directory on each node for the state and for rescue snapshots. It stays after an uninstallation.
  stateDirectory: /var/lib/etcd_remediator
  # Policies by name, with the fields of `remediation.policies[]` in docs/configuration.md. `null`
  # removes one. With `backups.directory` there is also the policy `backup`, for manual snapshots.
  # A remediator knows the free disk space only of its own node; to check that of the others, use
  # `require_queries` instead of `accept_unknown_disk`.
  policies:
    reclaim:
      matchers: ['alertname="EtcdFragmented"']
      action: defrag
      accept_unknown_disk: true
    full:
      matchers: ['alertname="EtcdAlarmNoSpace"']
      action: recover_space
      require_snapshot: "off"
      accept_unknown_disk: true
      prune_events: {} # events of any age, but only if nothing else helps
    # Frees space before the database is full. Deletes old events only if nothing else helps.
    prevent:
      matchers: ['alertname="EtcdQuotaLow"', 'severity="critical"']
      action: recover_space
      min_quota_used: 0.5
      cooldown: 10m
      max_runs_per_day: 48
      require_snapshot: "off"
      accept_unknown_disk: true
      prune_events: {older_than: 30m}
    flood:
      matchers: ['alertname="EtcdKeysFlood"', 'group="events"']
      action: prune_events
      require_snapshot: "off"
      prune_events: {older_than: 30m}
    # Saves the data of a surviving member in rescue/ below stateDirectory. It only reads from etcd.
    rescue:
      matchers: ['alertname="EtcdQuorumLost"']
      action: snapshot
  # More fields of `remediation`, such as windows, prometheus and election.
  extra: {}
  # The remediator uses 60 to 90 MB.
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 512Mi}

# A CronJob that restores the newest backup and reads every object. See docs/restore-drill.md.
drill:
  # Install it.
  enabled: false
  # The node that has the backups. Required for the store `local`.
  node: ""
  # The file on the node that kube-apiserver gets as `--encryption-provider-config`, if any.
  encryptionConfig: ""
  # The backup store: `local`, or one of `cluster.backups`.
  store: local
  # When it runs. If that is not weekly, also set the store's `drill_interval`.
  schedule: "0 4 * * 0"
  # Image, as for the exporter.
  image: {registry: ghcr.io, repository: etcdops/etcd_restore_drill, tag: "", digest: "", pullPolicy: IfNotPresent}
  # Image of kube-apiserver. Default: the one that the cluster runs at the time of `helm upgrade`.
  apiServerImage: ""
  # Additional flags.
  args: []
  # Limit of the temporary data: three times the snapshot and 256 MiB.
  workSize: 8Gi
  # A snapshot of 1 GB needs about 1 GB of memory.
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 4Gi}

# Deployments that monitor other etcd clusters over the network, on any node.
fleet:
  # Install them.
  enabled: false
  # Number of exporters that share the clusters.
  shards: 1
  # Clusters by name, with the fields of `clusters[]` in docs/configuration.md. Each becomes a
  # cluster file, so that a change restarts nothing.
  clusters: {}
  # Existing ConfigMaps with more cluster files, whose keys end with `.yml`.
  configMaps: []
  # A Secret with the certificates and passwords of all clusters, mounted at
  # `/etc/etcdops/credentials`. It may be created or changed later.
  credentialsSecret: etcdops-fleet-credentials
  # Let the remediator act on these clusters too.
  remediate: false
  # Nodes. They need the exporter's image.
  nodeSelector: {}
  # Tolerations.
  tolerations: []
  # For each shard. A cluster needs about 1 MB.
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}

# Alerts and their recording rules.
alerts:
  # Install them.
  enabled: true
  # Thresholds that differ from those in files/thresholds.yaml, such as `{quotaWarningUsed: 0.6}`.
  # mixin/config.libsonnet explains them.
  thresholds: {}
  # Names of alerts to leave out.
  disabled: []
  # More labels for every alert.
  labels: {}
  # Names of a cluster's `labels` that its alerts get too, such as `[team]`.
  routingLabels: []

# ConfigMaps for Grafana's sidecar.
dashboards:
  # Create them.
  enabled: true
  # Labels that the sidecar looks for.
  labels: {grafana_dashboard: "1"}

# Your Prometheus.
prometheus:
  # Time between two scrapes.
  scrapeInterval: 30s
  # Its URL in the cluster. With it, `helm test` also checks that the rules are loaded.
  url: ""

# Objects for prometheus-operator. Without them, the chart prints the configuration to add.
operator:
  # `true`, `false`, or `auto`: if the cluster has the operator's resource definitions.
  enabled: auto
  # Labels by which your Prometheus and Alertmanager objects select ours. Default: those that they
  # ask for, or `release: kube-prometheus-stack` unless Helm finds exactly one Prometheus.
  labels: {}
