// All settings of the mixin. Override them in your own file:
//   (import 'mixin/mixin.libsonnet') { _config+:: { diskFactor: 2 } }
{
  _config+:: {
    // ---- Labels and selectors ---------------------------------------------------

    // The label that identifies the cluster. An alert has this label if its source has it.
    clusterLabel: 'cluster',
    // The label that distinguishes the targets of a job.
    instanceLabel: 'instance',
    // A regular expression whose first group extracts the host from instanceLabel, without the port
    // or IPv6 brackets.
    hostPattern: '[[]?(.+?)[]]?(:[0-9]+)?',
    // Label matchers for the metrics of the exporter (etcdops_*), the remediator
    // (etcdops_remediation_*) and the Kubernetes API server.
    exporterSelector: '',
    remediatorSelector: '',
    apiserverSelector: '',
    // Label matchers for etcd's own metrics. Members are recognized by their metrics, in any job.
    // The default excludes Kubernetes components, because k3s also serves etcd's metrics on their
    // ports. In a large Prometheus, listing the etcd jobs makes the rules cheaper.
    etcdSelector: 'job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"',
    // Regular expressions for job names, used to classify targets that have never responded. Such a
    // target counts as an etcd member if its job matches etcdJobs but not toolJobs, and as an
    // exporter if its job matches exporterJobs.
    etcdJobs: '(.*[^a-z])?etcd([^a-z].*)?',
    toolJobs: 'etcd_cluster|.*blackbox.*|.*etcd.*(backup|defrag|drill|druid|exporter|gateway|health|operator|proxy|remediator|snapshot).*',
    exporterJobs: 'etcd_cluster|(.*[-/])?etcd[-_]exporter',

    // Derived from the labels above: the labels that identify a scrape job, a target, an etcd
    // cluster and a member, and the template for the cluster name in descriptions.
    jobLabels: std.join(', ', std.set([self.clusterLabel, 'job', 'namespace'])),
    targetLabels: '%(jobLabels)s, %(instanceLabel)s' % self,
    clusterLabels: '%(clusterLabel)s, etcd_job' % self,
    memberLabels: '%(clusterLabels)s, member' % self,
    clusterName: '{{ or $labels.%(clusterLabel)s $externalLabels.%(clusterLabel)s "(unnamed)" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }}' % self,

    // If set, every alert gets this value as its `namespace` label. An AlertmanagerConfig object
    // only receives alerts from its own namespace. The files in deploy/prometheus-operator use
    // operator.namespace instead.
    namespace: '',
    // Additional labels for every alert.
    alertLabels: {},
    // Cluster labels (`labels` in the exporter configuration) to copy to alerts, such as ['team'].
    routingLabels: [],
    // The runbook URL. %s is replaced with the alert name.
    runbookURLPattern: 'https://github.com/etcdops/etcdops/blob/main/docs/runbooks/%s.md',

    // ---- Groups -----------------------------------------------------------------

    // Set a group to false to disable its alerts.
    groups: {
      cluster: true,
      membership: true,
      space: true,
      backups: true,
      exporter: true,
      performance: true,
      remediation: true,  // requires etcd_remediator
    },
    // The evaluation interval of the rules that query hours or days of data. It must be shorter
    // than Prometheus's lookback delta of 5 minutes.
    historyInterval: '4m',

    // ---- Members ----------------------------------------------------------------

    // EtcdMemberDown: the number of outages per hour that counts as flapping.
    memberOutages: 3,
    // EtcdPeerUnreachable: the 99th percentile of the peer round-trip time, in seconds.
    roundTripSlow: 0.15,
    // EtcdLeaderChanges: the number of elections in 15 minutes, including failed ones. Without the
    // exporter, leaderChangesSeen applies to the leader changes that one member has seen, not
    // counting one for each member restart.
    leaderChanges: 4,
    leaderChangesSeen: 3,
    // EtcdClockSkew: the skew in seconds, after subtracting the measurement error.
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

    // EtcdQuotaLow: the fraction of the quota that is used, and the hours until the quota is
    // reached. The forecast is based on the last hour (critical) or the last six hours (warning).
    quotaCriticalUsed: 0.9,
    quotaCriticalHours: 4,
    quotaWarningUsed: 0.75,
    quotaWarningHours: 24,
    // Forecasts are ignored below this fraction of the quota, because a new cluster grows quickly.
    quotaPredictFrom: 0.3,
    // EtcdQuotaLow is also critical if the growth of the last ten minutes would fill the quota
    // within quotaSurgeMinutes. It fires ten minutes later, which leaves the remediator time to
    // act. This forecast is ignored while the data in use is below quotaSurgeFrom of the quota.
    quotaSurgeMinutes: 50,
    quotaSurgeFrom: 0.35,
    // EtcdFragmented: more than fragmentedFile of the database file is unused. In addition, either
    // the unused space exceeds fragmentedQuota of the quota, or more than fragmentedInUseBytes are
    // in use.
    fragmentedFile: 0.5,
    fragmentedQuota: 0.2,
    fragmentedInUseBytes: 100 * 1024 * 1024,
    // EtcdCompactionStalled: more than compactionRevisions were written within compactionWithin,
    // and nothing was compacted. With a retention of an hour or more, automatic compaction runs
    // hourly.
    compactionWithin: '90m',
    compactionRevisions: 1000,
    // EtcdKeysFlood: a group has more than floodFactor times its average key count of the last day,
    // and more than floodKeysLeast keys. That minimum scales down to a tenth for quotas below 2
    // GiB.
    floodFactor: 3,
    floodKeysLeast: 20000,
    // The alert also fires for a group that has more than floodKeysPerPod keys per pod and exceeds
    // a fixed limit. The limit is floodKeys for events and for groups above floodGrowth times their
    // average, and floodKeysSteady for all others. floodKeysSteady does not apply to an etcd that
    // has no pods and uses less than floodQuotaShare of its quota.
    floodQuotaShare: 0.2,
    floodKeysPerPod: 5,
    floodKeys: 100000,
    floodGrowth: 1.2,
    floodKeysSteady: 5 * self.floodKeys,
    // EtcdDiskLow: the free space is less than diskFactor times the data in use, plus a reserve.
    // The reserve is a fraction of the volume, within a minimum (the size of a WAL file) and a
    // maximum.
    diskFactor: 1.2,
    diskReserveShare: 0.1,
    diskReserveMinBytes: 64e6,
    diskReserveMaxBytes: 1e9,
    // The alert also fires if fewer inodes than this are free.
    diskInodesLeast: 1000,
    // A regular expression for the mount points of dedicated etcd file systems in node_exporter's
    // metrics. If none matches, the file system that contains /var/lib is used.
    etcdMountpoints: '.*etcd.*|/var/lib/rancher(/(k3s|rke2)(/server(/db)?)?)?',

    // ---- Backups ----------------------------------------------------------------

    // EtcdBackupStale: the maximum age of the newest valid backup and of the last restore drill, as
    // a multiple of their configured intervals.
    backupIntervals: 2,
    // Clusters that are copied with `etcdctl make-mirror`, for example:
    //   { source: 'prod', mirror: 'standby', sourcePrefix: '/registry/' }
    // EtcdBackupStale fires if their key counts differ by more than the fraction mirrorDifference.
    mirrors: [],
    mirrorDifference: 0.01,

    // ---- etcd's own metrics -----------------------------------------------------

    // EtcdErrorBudgetBurn: the fraction of unary requests that must succeed, and the minimum number
    // of failed requests in a window for the alert to fire.
    errorBudgetTarget: 0.999,
    errorBudgetLeast: 20,
    // The warning also fires in three other cases:
    //   - More than methodFailures of the requests for one method fail on one member, and more
    //     than methodFailuresLeast fail in five minutes.
    //   - More than methodFailures of the API server's requests fail.
    //   - More than proposalsFailed raft proposals fail per second.
    methodFailures: 0.01,
    methodFailuresLeast: 2,
    proposalsFailed: 5,
    // The alert is also critical if more than this fraction of the API server's requests fail.
    apiserverFailuresCritical: 0.25,
    // The requests that count toward the error budget. Streams are excluded because they end with
    // an error code whenever a client disconnects, and administrative requests because the caller
    // sees the error. The shipped scrape configurations drop the series that no rule or panel uses.
    requestSelector: 'grpc_type="unary", grpc_method!~"Auth[A-Z].*|User.*|Role.*|Member.*|Hash.*|Alarm|Defragment|Downgrade|MoveLeader"',
    // The gRPC codes that indicate a server error. Unknown covers errors without a code, and
    // ResourceExhausted covers a full database and too many requests. Codes such as
    // FailedPrecondition and NotFound are normal responses.
    failureCodes: 'Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded',
    // EtcdRequestsSlow, in seconds. requestSlow applies to the 99th percentile as measured by etcd.
    // typicalRequestSlow applies to the exporter's median and the API server's mean, which include
    // the network.
    requestSlow: 0.15,
    typicalRequestSlow: 0.25,
    // The 99th percentile of password authentication requests.
    loginSlow: 0.5,
    // The mean duration of the API server's list requests.
    listSlow: 5,
    // The alert also fires if etcd counts more than slowRequestsShare of a member's requests as
    // slow, and there are more than slowRequestsLeast of them in five minutes.
    slowRequestsShare: 0.05,
    slowRequestsLeast: 20,
    // EtcdDiskSlow: the 99th percentiles of WAL fsyncs and backend commits, in seconds.
    fsyncSlow: 0.5,
    commitSlow: 0.25,
    // The median WAL fsync. No other etcd metric reveals a disk on which all writes are moderately
    // slow.
    typicalFsyncSlow: 0.13,
    // EtcdMemoryHigh: resident memory as a fraction of the lowest known limit. The limits are
    // GOMEMLIMIT, the limit of a container whose name matches etcdContainers, and the node's
    // memory. If none is known, memoryLimitBytes is used, unless it is 0.
    memoryShare: 0.8,
    etcdContainers: 'etcd|etcd-container',
    memoryLimitBytes: 0,
    // EtcdFileDescriptorsLow: the used fraction of the file descriptors available to clients.
    fileDescriptorShare: 0.8,
    // EtcdWatchersHigh: a member has more than watchersLeast watchers and more than watchersFactor
    // times its minimum of the last day, and the number is still growing.
    watchersLeast: 10000,
    watchersFactor: 1.5,
    // Above this number of watchers, the alert fires even without growth.
    watchersMost: 1000000,
    // It also fires for more than slowWatchers slow watchers, or for more than slowWatchersLeast if
    // they exceed slowWatchersShare of all watchers.
    slowWatchers: 100,
    slowWatchersShare: 0.1,
    slowWatchersLeast: 10,

    // ---- Monitoring -------------------------------------------------------------

    // EtcdExporterDown and EtcdMonitoringDegraded: how long to remember a cluster whose metrics
    // have disappeared. A cluster that is removed from a running exporter is forgotten within
    // minutes.
    forgetAfter: '3d',
    // EtcdMonitoringDegraded: the maximum age of the last complete key count.
    scanAgeSeconds: 1800,

    // ---- Remediation ------------------------------------------------------------

    // EtcdRemediationBlocked: how long maintenance may be blocked. It must exceed the remediator's
    // stable_for, the ten minutes for which maintenance waits after a restart or an election.
    blockedFor: '15m',
    // EtcdRemediationFailed: the number of NOSPACE recoveries per hour at which the alert fires.
    repeatedRecoveries: 3,
    // EtcdRecoveredFromNoSpace: how long the alert fires after a recovery.
    recoveredMinutes: 30,

    // ---- API server -------------------------------------------------------------

    // The assumed etcd quota of a managed cluster, because no metric reports it. The limit is 8 GiB
    // on EKS and AKS, and 6 GiB on GKE.
    apiserverQuotaBytes: 8 * 1024 * 1024 * 1024,
    // A cluster with targets in the kube-etcd job is self-managed. If those targets are down,
    // etcd's default quota is assumed, unless the database already exceeds it by 10%.
    selfManagedQuotaBytes: 2 * 1024 * 1024 * 1024,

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
