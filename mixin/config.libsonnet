// All settings of the mixin. Override them in your own file:
//   (import 'mixin/mixin.libsonnet') { _config+:: { floodKeys: 300000 } }
{
  _config+:: {
    // ---- Sources ----------------------------------------------------------------

    // The alerts to render:
    //   exporter     from etcd_exporter's metrics
    //   etcd         from etcd's own metrics, scraped directly or through the exporter
    //   apiserver    from the Kubernetes API server's metrics, if you have no access to etcd
    //   remediation  from etcd_remediator's metrics
    sources: ['exporter', 'etcd'],

    // The jobs that scrape the exporter's /metrics and /probe, as a regular expression.
    exporterJobs: 'etcd_cluster|.*etcd[-_]exporter',
    // The targets that serve etcd's own metrics. Select each member only once, and never the exporter's
    // or the remediator's own job. k3s serves etcd's metrics in the API server's job.
    etcdSelector: 'job=~".*etcd"',
    apiserverSelector: 'job=~".*apiservers?"',
    // Optional matchers for etcdops_* and etcdops_remediation_*, which no other program exports.
    exporterSelector: '',
    remediatorSelector: '',
    // EtcdMemoryHigh takes the limits of nodes and pods from these jobs, if they exist.
    nodeExporterSelector: 'job=~".*node.*"',
    kubeStateMetricsSelector: 'job=~".*kube-state-metrics"',

    // Set etcd's quota if its own metrics lack the quota and the gRPC counters, as they do on AKS.
    // 0 means that the quota is read from etcd_server_quota_backend_bytes.
    etcdQuotaBytes: 0,
    // The API server never reports the quota. It is 8 GiB on EKS and AKS, and 6 GiB on GKE.
    apiserverQuotaBytes: 8 * 1024 * 1024 * 1024,

    // ---- Labels -----------------------------------------------------------------

    // The label that holds the cluster's name. It must have the same value in all sources. If you change
    // it or clusterLabels, change `group_by` and the inhibition rules in Alertmanager too.
    clusterLabel: 'cluster',
    // The labels that identify a cluster. Alerts keep them, so add those that you route by, such as `team`.
    clusterLabels: [self.clusterLabel],
    // The same for etcd's own metrics, which often have no cluster label.
    etcdClusterLabels: self.clusterLabels + ['namespace', 'job'],
    // Additional labels for every alert.
    alertLabels: {},
    // The `namespace` label of all alerts except those from etcd's own metrics, which have their target's.
    // An AlertmanagerConfig object only receives alerts from its own namespace.
    namespace: '',
    // The runbook URL. %s is replaced with the alert name.
    runbookURLPattern: 'https://github.com/etcdops/etcdops/blob/main/docs/runbooks/%s.md',

    // How often EtcdQuorumLost and EtcdAlarmNoSpace are evaluated. At its default of one minute, vmalert
    // can be two and a half minutes behind.
    outageInterval: '30s',

    // ---- Members ----------------------------------------------------------------

    // EtcdMemberDown: the number of outages per hour that counts as flapping.
    memberOutages: 3,
    // EtcdPeerUnreachable: the 99th percentile of the peer round-trip time, in seconds.
    roundTripSlow: 0.15,
    // EtcdLeaderChanges: the number of elections in 15 minutes, including failed ones. etcd's own
    // metrics count only those that changed the leader, and leaderChangesSeen applies to them.
    leaderChanges: 4,
    leaderChangesSeen: 3,
    // EtcdClockSkew: the distance from the members' median in seconds, beyond the measurement error.
    clockSkew: 1,
    // EtcdCertificateExpiring: days until expiry. CA certificates take longer to replace.
    certificateCriticalDays: 7,
    certificateWarningDays: 30,
    caWarningDays: 180,
    // The alert does not fire while more than this fraction of the lifetime is left. By default,
    // cert-manager renews a certificate when a third is left.
    certificateCriticalShare: 0.1,
    certificateWarningShare: 0.2,

    // ---- Space ------------------------------------------------------------------

    // EtcdQuotaLow: the fraction of the quota that is used, and the hours until the quota is reached.
    quotaCriticalUsed: 0.9,
    quotaCriticalHours: 4,
    quotaWarningUsed: 0.75,
    quotaWarningHours: 24,
    // It is also critical if the growth of the last ten minutes would fill the quota within this time.
    quotaSurgeMinutes: 50,
    // Forecasts are ignored while the data in use is below this fraction of the quota, because a new
    // cluster grows quickly.
    quotaPredictFrom: 0.3,
    // EtcdFragmented: more than fragmentedFile of the database file is unused. In addition, more than
    // fragmentedInUseBytes are in use, or the file is larger than fragmentedQuota of the quota.
    fragmentedFile: 0.5,
    fragmentedInUseBytes: 100 * 1024 * 1024,
    fragmentedQuota: 0.3,
    // EtcdCompactionStalled: more than compactionRevisions were written within compactionWithin, and
    // nothing was compacted. With a retention of an hour or more, automatic compaction runs hourly.
    compactionWithin: '90m',
    compactionRevisions: 1000,
    // EtcdKeysFlood: a group has more than floodKeysLeast keys and floodFactor times as many as a day
    // ago, or more than floodKeys keys and floodKeysPerPod for each pod.
    floodKeysLeast: 20000,
    floodFactor: 3,
    floodKeys: 100000,
    floodKeysPerPod: 5,
    // EtcdDiskLow: the free space is less than a reserve plus diskFactor times the data in use, which a
    // defragmentation copies. The reserve is a fraction of the volume, between the size of a WAL file
    // and a maximum.
    diskFactor: 1.2,
    diskReserveShare: 0.1,
    diskReserveMinBytes: 64e6,
    diskReserveMaxBytes: 1e9,
    // The alert also fires if fewer inodes than this are free.
    diskInodesLeast: 1000,

    // ---- Backups ----------------------------------------------------------------

    // EtcdBackupStale: the maximum age of the newest valid backup and of the last restore drill, as a
    // multiple of their configured intervals.
    backupIntervals: 2,

    // ---- Requests and resources -------------------------------------------------

    // EtcdRequestsFailing: the fraction of all requests (critical), or of one method on one member
    // (warning), that fail. More than failuresLeast must fail in five minutes.
    failuresCritical: 0.05,
    failuresWarning: 0.01,
    failuresLeast: 20,
    // The warning also fires if more raft proposals than this fail per second.
    proposalsFailed: 5,
    // The API server also counts requests that their clients cancel, so its critical fraction is higher.
    apiserverFailuresCritical: 0.25,
    // EtcdRequestsSlow, in seconds. requestSlow applies to the 99th percentile as measured by etcd.
    // typicalRequestSlow applies to the exporter's median and the API server's mean.
    requestSlow: 0.15,
    typicalRequestSlow: 0.25,
    // The alert also fires if etcd counts more than slowRequestsShare of a member's requests as slow,
    // and more than slowRequestsLeast in five minutes.
    slowRequestsShare: 0.05,
    slowRequestsLeast: 20,
    // EtcdDiskSlow, in seconds: the 99th percentiles of WAL fsyncs and backend commits, and the median
    // WAL fsync, which reveals a disk on which all writes are moderately slow.
    fsyncSlow: 0.5,
    commitSlow: 0.25,
    typicalFsyncSlow: 0.13,
    // The alert also fires if this many WAL fsyncs in 45 minutes take longer than a second, which is
    // etcd's default election timeout.
    fsyncStalls: 3,
    // EtcdMemoryHigh: resident memory as a fraction of GOMEMLIMIT, the pod's limit, or the node's memory.
    memoryShare: 0.8,
    // EtcdFileDescriptorsLow: the used fraction of the file descriptors available to clients.
    fileDescriptorShare: 0.8,
    // EtcdWatchersHigh: a cluster has more than watchersLeast watchers and watchersFactor times as many
    // as a day ago, and the number is still growing. Or a member has more than watchersMost, or more
    // than slowWatchers that are falling behind.
    watchersLeast: 10000,
    watchersFactor: 1.5,
    watchersMost: 1000000,
    slowWatchers: 100,

    // ---- Remediation ------------------------------------------------------------

    // EtcdRemediationBlocked: how long maintenance may be blocked. It must exceed the remediator's
    // stable_for, the ten minutes for which maintenance waits after a restart or an election.
    blockedFor: '15m',
    // EtcdRemediationFailed: the number of NOSPACE recoveries per hour at which the alert fires.
    repeatedRecoveries: 3,
    // EtcdRecoveredFromNoSpace: how long the alert fires after a recovery.
    recoveredMinutes: 30,

    // ---- Rendering --------------------------------------------------------------

    operator: {
      // The namespace of the PrometheusRule objects and dashboard ConfigMaps, and the value of the
      // `namespace` label on their alerts.
      namespace: 'etcdops',
      // The labels that kube-prometheus and kube-prometheus-stack use to select rules.
      ruleLabels: { release: 'kube-prometheus-stack', prometheus: 'k8s', role: 'alert-rules' },
      // The labels and annotations that Grafana's sidecar uses to find dashboards.
      dashboardLabels: { grafana_dashboard: '1' },
      dashboardAnnotations: {},
    },
    dashboards: {
      tags: ['etcd', 'etcdops'],
      refresh: '30s',
      // The longest scrape interval of any source. Rate queries cover at least four intervals.
      scrapeInterval: '30s',
      from: 'now-3h',
      timezone: 'browser',
      // The color mode of graphs. 'palette-colorblind' requires Grafana 13. Older versions either
      // draw no graph with it or draw all series in one color.
      palette: 'palette-classic',
      documentsURL: 'https://github.com/etcdops/etcdops/blob/main/docs/',
    },
  },
}
