# `make generate` copies these comments to README.md.

# For umbrella charts: set `condition: etcdops.enabled` on the dependency.
enabled: true
# For umbrella charts: `imageRegistry` overrides the registry of the etcdops images, and
# `imagePullSecrets` are added to the chart's own `imagePullSecrets`.
global: {}

# The etcd cluster behind this Kubernetes cluster. Each pod reads the etcd address from the kubeadm
# manifest on its node. Accepts the fields of `clusters[]` in docs/configuration.md, such as
# `labels`, `keyspaces`, or `backups` for an object store.
cluster:
  # Value of the `cluster` label on metrics and alerts.
  name: prod

# Directories on the nodes, as in kubeadm's ClusterConfiguration.
kubeadm:
  # kubeadm's `certificatesDir`. The pods mount only the certificates they need and one client key.
  certificatesDir: /etc/kubernetes/pki
  # kubeadm's `etcd.local.dataDir`. The pods mount it read-only to measure free disk space.
  dataDir: /var/lib/etcd

# One backup store: a directory (named `local`) or a bucket (named `bucket`). Also accepts the fields of
# `clusters[].backups[]` in docs/configuration.md, except for `name`, `path`, `objstore`,
# `age_identity_file`, and `drill_result_file`.
backups:
  # Take the backups. This runs the remediator's pods, but turns on none of their other actions. If
  # false, the store is only monitored.
  create: false
  # Directory on the nodes that holds the backups. Only root needs access to it.
  directory: ""
  # Existing Secret whose key objstore.yml describes a bucket in the format of Thanos. Use it instead
  # of `directory`.
  objstoreSecret: ""
  # Public age keys (`age1...`) to encrypt new backups for.
  ageRecipients: []
  # Existing Secret whose key age.key decrypts the backups. Only the exporter and the drill mount it.
  ageIdentitySecret: ""
  # Number of backups that `create` keeps.
  retain: 14
  # Glob pattern that matches the snapshot file names.
  pattern: "*.db"
  # Interval between backups.
  interval: 24h

# Node selector for the exporter, the remediator, and the drill. Defaults to the control plane nodes.
nodeSelector:
  kubernetes.io/os: linux
  node-role.kubernetes.io/control-plane: ""
# Tolerations for the exporter, the remediator, and the drill.
tolerations:
  - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
# InternalIP of each selected node. Alertmanager sends alerts to the remediators at these addresses.
# Without prometheus-operator, Prometheus also uses them as scrape targets. If empty, Helm looks them
# up in the cluster, which does not work with `helm template` or Argo CD.
nodeAddresses: []
# PriorityClass that protects the exporter and the remediator from node-pressure eviction.
priorityClassName: system-cluster-critical
# Image pull secrets, such as `{name: registry}`.
imagePullSecrets: []
# Annotations to add to the DaemonSets, the Deployments, their pods, and the drill pods.
annotations: {}
# Names of existing Secrets that the configuration refers to, such as object store settings. Each
# Secret is mounted at `/etc/etcdops/secrets/NAME`.
secrets: []
# Additional volumes for the exporter, remediator, drill, and fleet pods.
volumes: []
# Additional volume mounts for the same pods.
volumeMounts: []

# A DaemonSet that monitors `cluster`.
exporter:
  # Install the exporter. If you disable it and have no fleet, set `alerts.sources`.
  enabled: true
  # Run without a client certificate and only forward etcd's own metrics from http://127.0.0.1:2381.
  metricsOnly: false
  # Container image. `tag` defaults to the chart's appVersion. A `digest`, such as `sha256:...`,
  # takes precedence over the tag.
  image: {registry: ghcr.io, repository: etcdops/etcd_exporter, tag: "", digest: "", pullPolicy: IfNotPresent}
  # Port to listen on, in the host network. The fleet exporters use the same port in the pod network.
  port: 10379
  # Existing Secret for TLS and basic authentication, with the keys web.yml, tls.crt, tls.key,
  # ca.crt, username, and password. If empty, the chart creates a Secret and keeps it across upgrades.
  existingSecret: ""
  # Existing Secret with a dedicated etcd client certificate (tls.crt and tls.key). If empty,
  # kubeadm's healthcheck-client certificate is used. See docs/security.md.
  certificateSecret: ""
  # Additional command-line flags. They also apply to the fleet exporters.
  args: []
  # Resource requests and limits. Scraping needs about 45 MB of memory. Verifying backups needs more.
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 512Mi}

# A DaemonSet that ends etcd outages and runs maintenance, on alerts or on a schedule.
remediator:
  # Install the remediator with `actions`. `backups.create` does not need this.
  enabled: false
  # `plan` to make all `actions` dry runs, or `enforce`.
  mode: plan
  # Container image. See `exporter.image`.
  image: {registry: ghcr.io, repository: etcdops/etcd_remediator, tag: "", digest: "", pullPolicy: IfNotPresent}
  # Port to listen on, in the host network.
  port: 10380
  # Existing Secret for TLS and the webhook's token, with the keys tls.crt, tls.key, ca.crt, and
  # bearer. If empty, the chart creates a Secret and keeps it across upgrades.
  existingSecret: ""
  # Existing Secret with a dedicated etcd client certificate. See `exporter.certificateSecret`.
  certificateSecret: ""
  # Directory on each node for state and rescue snapshots. Uninstalling the chart does not delete it.
  stateDirectory: /var/lib/etcd_remediator
  # The actions that are on, with the fields of `remediation.actions` in docs/configuration.md. Set
  # an action to `null` to turn it off.
  actions:
    rescue: {}
    recover_space: {prune_events: true} # deletes events of any age, but only as a last resort
    prune_events: {}
    compact: {}
    defrag: {every: 24h}
  # Additional `remediation` fields, such as `windows` and `allow_small_cluster`.
  extra: {}
  # Resource requests and limits. The remediator uses up to about 90 MB of memory for one cluster
  # and about 140 MB for 100 clusters.
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 512Mi}

# A CronJob that restores the newest backup and reads every object. See docs/restore-drill.md.
drill:
  # Install the restore drill.
  enabled: false
  # Name of the node that holds the backups. Required if another tool writes them to `backups.directory`.
  node: ""
  # Path on the node of kube-apiserver's `--encryption-provider-config` file, if it uses one.
  encryptionConfig: ""
  # Name of a store in `cluster.backups` to restore from. Defaults to the store that `backups` describes.
  store: ""
  # Cron schedule. If the drill does not run weekly, also set the store's `drill_interval`.
  schedule: "0 4 * * 0"
  # Container image. See `exporter.image`.
  image: {registry: ghcr.io, repository: etcdops/etcd_restore_drill, tag: "", digest: "", pullPolicy: IfNotPresent}
  # kube-apiserver image. Defaults to the image that the cluster is running when Helm renders the chart.
  # If Helm cannot look it up, the chart uses the registry.k8s.io image for the Kubernetes version.
  apiServerImage: ""
  # Additional command-line flags.
  args: []
  # Size limit for temporary data. Allow three times the snapshot size plus 256 MiB.
  workSize: 8Gi
  # Resource requests and limits. Restoring a 1 GB snapshot takes about 1 GB of memory.
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 4Gi}

# Deployments that monitor other etcd clusters over the network. They can run on any node.
fleet:
  # Install the fleet exporters.
  enabled: false
  # Number of exporters to distribute the clusters across.
  shards: 1
  # Clusters by name, with the fields of `clusters[]` in docs/configuration.md. Each cluster gets
  # its own cluster file, so changes take effect without restarting any pods.
  clusters: {}
  # Existing ConfigMaps with additional cluster files, one cluster per key. The keys must end in
  # `.yml`. A cluster file is as trusted as the main configuration: whoever can edit these ConfigMaps
  # can obtain every credential in the pods.
  configMaps: []
  # Secret with the certificates and passwords for all clusters, mounted at
  # `/etc/etcdops/credentials`. You can create or change it after installing the chart.
  credentialsSecret: etcdops-fleet-credentials
  # Let the remediator act on these clusters too.
  remediate: false
  # Node selector for the fleet exporters. The exporter image must be available on these nodes.
  nodeSelector: {}
  # Tolerations for the fleet exporters.
  tolerations: []
  # Resource requests and limits per shard. Allow about 1 MB of memory per cluster.
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}

# Alerting rules. See docs/alerting.md.
alerts:
  # Install the rules.
  enabled: true
  # The metrics to alert on: any of `exporter`, `etcd`, and `apiserver`. Defaults to the metrics that
  # the chart's pods provide. The remediator's alerts are installed with the remediator.
  sources: []
  # Label matchers that select each source's series. The dashboards also use `etcd` and `apiserver`.
  selectors:
    # Optional, because no other program has the exporter's metric names.
    exporter: ""
    # Defaults to the chart's own `job="etcd"`, or to `job=~".*etcd"` if the chart has no pods.
    etcd: ""
    # Defaults to `job=~".*apiservers?"`.
    apiserver: ""
  # The labels that identify a cluster. Alerts keep them, so add those that you route by, such as `team`.
  clusterLabels: [cluster]
  # etcd's quota, if its own metrics lack it, as they do on AKS.
  etcdQuotaBytes: 0
  # Overrides for the thresholds in files/thresholds.yaml, such as `{quotaWarningUsed: 0.6}`.
  # The thresholds are documented in mixin/config.libsonnet.
  thresholds: {}
  # Names of alerts to disable.
  disabled: []
  # Additional labels to add to every alert.
  labels: {}

# Dashboard ConfigMaps for the Grafana sidecar.
dashboards:
  # Create the ConfigMaps.
  enabled: true
  # Labels that the sidecar uses to find dashboards.
  labels: {grafana_dashboard: "1"}

# Settings for your Prometheus server.
prometheus:
  # Scrape interval for the chart's scrape jobs.
  scrapeInterval: 30s
  # In-cluster URL of Prometheus. If set, `helm test` also checks the scrapes and the rules.
  url: ""

# Resources for prometheus-operator. If disabled, the chart prints the configuration to add manually.
operator:
  # `true`, `false`, or `auto` to create the resources if the operator's CRDs are installed.
  enabled: auto
  # Labels that your Prometheus and Alertmanager use to select the chart's resources. If empty, the
  # chart uses `release: kube-prometheus-stack` and, if Helm finds exactly one Prometheus or
  # Alertmanager, the labels in its selectors, which take precedence.
  labels: {}
