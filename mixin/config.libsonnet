// Every knob of the bundle. Set them in a file of your own:
//   (import 'mixin/mixin.libsonnet') { _config+:: { diskFactor: 2 } }
{
  _config+:: {
    // ---- Labels and selectors ---------------------------------------------------

    // The label that names the cluster. Alerts have it if their source has it.
    clusterLabel: 'cluster',
    // The label that tells the targets of a job apart.
    instanceLabel: 'instance',
    // A regular expression whose first group is the host in that label, without port and brackets.
    hostPattern: '[[]?(.+?)[]]?(:[0-9]+)?',
    // Matchers for the series of the exporter (etcdops_*), of the remediator
    // (etcdops_remediation_*) and of the API server.
    exporterSelector: '',
    remediatorSelector: '',
    apiserverSelector: '',
    // Matchers for etcd's own series. Members are recognized by their metrics, in any job; k3s
    // also serves them on the ports of all Kubernetes components. In a large Prometheus, naming
    // the jobs makes the rules cheaper.
    etcdSelector: 'job!~"(.*/)?(kubelet|kubernetes-nodes|kube-(controller-manager|proxy|scheduler))"',
    // Regular expressions for the jobs in which a target that has never answered counts as an etcd
    // member (except for toolJobs), or as an exporter.
    etcdJobs: '(.*[^a-z])?etcd([^a-z].*)?',
    toolJobs: 'etcd_cluster|.*blackbox.*|.*etcd.*(backup|defrag|drill|druid|exporter|gateway|health|operator|proxy|remediator|snapshot).*',
    exporterJobs: 'etcd_cluster|(.*[-/])?etcd[-_]exporter',

    // These follow from the labels above: what identifies a scrape job, a target, an etcd cluster
    // and a member, and how descriptions name the cluster.
    jobLabels: std.join(', ', std.set([self.clusterLabel, 'job', 'namespace'])),
    targetLabels: '%(jobLabels)s, %(instanceLabel)s' % self,
    clusterLabels: '%(clusterLabel)s, etcd_job' % self,
    memberLabels: '%(clusterLabels)s, member' % self,
    clusterName: '{{ or $labels.%(clusterLabel)s $externalLabels.%(clusterLabel)s "(unnamed)" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }}' % self,

    // Adds the label `namespace` to every alert: an AlertmanagerConfig object receives only
    // alerts of its own namespace. deploy/prometheus-operator has operator.namespace.
    namespace: '',
    // More labels for every alert.
    alertLabels: {},
    // Names of the exporter's `labels` of a cluster that its alerts get too, such as ['team'].
    routingLabels: [],
    // The URL of a runbook; %s is the name of the alert.
    runbookURLPattern: 'https://github.com/etcdops/etcdops/blob/main/docs/runbooks/%s.md',

    // ---- Groups -----------------------------------------------------------------

    // Set a group of alerts to false to leave it out.
    groups: {
      cluster: true,
      membership: true,
      space: true,
      backups: true,
      exporter: true,
      performance: true,
      remediation: true,  // needs etcd_remediator
    },
    // How often the rules run that read many hours or days. It must be less than Prometheus's
    // lookback of 5 minutes.
    historyInterval: '4m',

    // ---- Members ----------------------------------------------------------------

    // EtcdMemberDown: outages within an hour that count as flapping.
    memberOutages: 3,
    // EtcdPeerUnreachable: 99th percentile of the round trip time, in seconds.
    roundTripSlow: 0.15,
    // EtcdLeaderChanges: elections within 15 minutes, including failed ones. Without the exporter:
    // new leaders that one member has seen, beyond those that restarts explain.
    leaderChanges: 4,
    leaderChangesSeen: 3,
    // EtcdClockSkew: seconds, beyond the error of the measurement.
    clockSkew: 1,
    // EtcdCertificateExpiring: days. CA certificates take longer to replace.
    certificateCriticalDays: 7,
    certificateWarningDays: 30,
    caWarningDays: 180,
    // No alert while more than this share of the lifetime is left. cert-manager renews at a third.
    certificateCriticalShare: 0.1,
    certificateWarningShare: 0.2,

    // ---- Space ------------------------------------------------------------------

    // EtcdQuotaLow: the used share of the quota, and the time until it is reached if the data grows
    // as in the last hour (critical) or six hours (warning).
    quotaCriticalUsed: 0.9,
    quotaCriticalHours: 4,
    quotaWarningUsed: 0.75,
    quotaWarningHours: 24,
    // No prediction below this share: a new cluster grows fast at first.
    quotaPredictFrom: 0.3,
    // Also critical: the file reaches the quota within this time if it grows as in the last ten
    // minutes. The alert fires ten minutes later, which leaves the policy `prevent` time to act.
    // No prediction while the data in use is below the share quotaSurgeFrom.
    quotaSurgeMinutes: 50,
    quotaSurgeFrom: 0.35,
    // EtcdFragmented: a defragmentation would free this share of the database file, and either it
    // would free this share of the quota, or this much data is in use.
    fragmentedFile: 0.5,
    fragmentedQuota: 0.2,
    fragmentedInUseBytes: 100 * 1024 * 1024,
    // EtcdCompactionStalled: no compaction within this time, and at least this number of new
    // revisions. Automatic compaction with a retention of one hour or more runs every hour.
    compactionWithin: '90m',
    compactionRevisions: 1000,
    // EtcdKeysFlood: a group has floodFactor times its average of the last day, and at least
    // floodKeysLeast keys (down to a tenth of that with a quota below 2 GiB).
    floodFactor: 3,
    floodKeysLeast: 20000,
    // Or it has more than floodKeysPerPod keys for each pod, and more than floodKeys if it is the
    // events or has floodGrowth times its average, or else more than floodKeysSteady. The last
    // does not apply to an etcd without pods that uses less than floodQuotaShare of its quota.
    floodQuotaShare: 0.2,
    floodKeysPerPod: 5,
    floodKeys: 100000,
    floodGrowth: 1.2,
    floodKeysSteady: 5 * self.floodKeys,
    // EtcdDiskLow: less is free than diskFactor times the data in use plus a reserve, which is a
    // share of the volume within two bounds. The lower one is the size of a WAL file.
    diskFactor: 1.2,
    diskReserveShare: 0.1,
    diskReserveMinBytes: 64e6,
    diskReserveMaxBytes: 1e9,
    // Or fewer files than this can still be created.
    diskInodesLeast: 1000,
    // A regular expression for etcd's own file systems in node_exporter's metrics. Without one,
    // the file system of /var/lib counts.
    etcdMountpoints: '.*etcd.*|/var/lib/rancher(/(k3s|rke2)(/server(/db)?)?)?',

    // ---- Backups ----------------------------------------------------------------

    // EtcdBackupStale: age of the newest valid backup, and of the last restore drill, in their intervals.
    backupIntervals: 2,
    // Clusters that `etcdctl make-mirror` copies, such as
    //   { source: 'prod', mirror: 'standby', sourcePrefix: '/registry/' }
    // EtcdBackupStale fires if the numbers of keys differ by more than this share.
    mirrors: [],
    mirrorDifference: 0.01,

    // ---- etcd's own metrics -----------------------------------------------------

    // EtcdErrorBudgetBurn: share of unary requests that must succeed, and the number of
    // failed requests in each window below which nothing fires.
    errorBudgetTarget: 0.999,
    errorBudgetLeast: 20,
    // Also a warning: this share of one method fails on one member, and more than
    // methodFailuresLeast requests in five minutes; or this share of the API server's requests; or
    // this many raft proposals per second.
    methodFailures: 0.01,
    methodFailuresLeast: 2,
    proposalsFailed: 5,
    // Also critical: this share of the API server's requests fails.
    apiserverFailuresCritical: 0.25,
    // The requests that count. Streams end with a code whenever a client disconnects, and
    // administrators see their own errors. The shipped scrape configurations drop the others.
    requestSelector: 'grpc_type="unary", grpc_method!~"Auth[A-Z].*|User.*|Role.*|Member.*|Hash.*|Alarm|Defragment|Downgrade|MoveLeader"',
    // Errors of etcd, not of the client. Unknown covers errors without a code, ResourceExhausted a
    // full database and too many requests; FailedPrecondition, NotFound and others are answers.
    failureCodes: 'Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded',
    // EtcdRequestsSlow, in seconds: the 99th percentile as etcd measures it, and a typical request
    // of the exporter or the API server, which includes the network.
    requestSlow: 0.15,
    typicalRequestSlow: 0.25,
    // The 99th percentile of logins with a password.
    loginSlow: 0.5,
    // The mean time of the API server's lists.
    listSlow: 5,
    // Or etcd counts this share of a member's requests as slow, and at least this many in five minutes.
    slowRequestsShare: 0.05,
    slowRequestsLeast: 20,
    // EtcdDiskSlow: 99th percentiles in seconds.
    fsyncSlow: 0.5,
    commitSlow: 0.25,
    // Or the median. etcd's own metrics show no other sign of writes that are all somewhat slow.
    typicalFsyncSlow: 0.13,
    // EtcdMemoryHigh: resident memory as a share of the lowest known limit: GOMEMLIMIT, that of a
    // container whose name matches etcdContainers, or the node's memory. memoryLimitBytes applies
    // where none is known, unless it is 0.
    memoryShare: 0.8,
    etcdContainers: 'etcd|etcd-container',
    memoryLimitBytes: 0,
    // EtcdFileDescriptorsLow: used share of the descriptors that etcd allows for clients.
    fileDescriptorShare: 0.8,
    // EtcdWatchersHigh: a member has at least watchersLeast watchers, watchersFactor times as many
    // as at the lowest point of the last day, and the number is still growing.
    watchersLeast: 10000,
    watchersFactor: 1.5,
    // Or it has this many, growing or not.
    watchersMost: 1000000,
    // Or it has this many slow watchers; or this share is slow, and at least slowWatchersLeast.
    slowWatchers: 100,
    slowWatchersShare: 0.1,
    slowWatchersLeast: 10,

    // ---- Monitoring -------------------------------------------------------------

    // EtcdExporterDown, EtcdMonitoringDegraded: how long a cluster without metrics is remembered,
    // unless it was removed from a running exporter.
    forgetAfter: '3d',
    // EtcdMonitoringDegraded: age of the last complete count of keys.
    scanAgeSeconds: 1800,

    // ---- Remediation ------------------------------------------------------------

    // EtcdRemediationBlocked: for how long a refusal is tolerated, except under NOSPACE. After a
    // restart or an election, the guard `stable` refuses for ten minutes.
    blockedFor: '15m',
    // EtcdRemediationFailed: recoveries from NOSPACE within an hour that are too many.
    repeatedRecoveries: 3,
    // repeat_interval of Alertmanager's route to the remediator.
    triggerRepeatSeconds: 600,

    // ---- API server -------------------------------------------------------------

    // The quota of a managed cluster's etcd, which no metric has: 8 GiB on EKS and AKS, 6 GiB
    // on GKE.
    apiserverQuotaBytes: 8 * 1024 * 1024 * 1024,
    // A cluster with targets in the job kube-etcd is not managed. If they do not answer, etcd's
    // default quota is assumed, until the database has clearly outgrown it.
    selfManagedQuotaBytes: 2 * 1024 * 1024 * 1024,

    // ---- Rendering --------------------------------------------------------------

    operator: {
      // Namespace of the PrometheusRule objects and dashboards, and the label `namespace` of
      // their alerts.
      namespace: 'etcdops',
      // Labels by which kube-prometheus and kube-prometheus-stack select rules.
      ruleLabels: { release: 'kube-prometheus-stack', prometheus: 'k8s', role: 'alert-rules' },
      // Label by which Grafana's sidecar finds dashboards, and annotations for it.
      dashboardLabels: { grafana_dashboard: '1' },
      dashboardAnnotations: {},
    },
    dashboards: {
      tags: ['etcd', 'etcdops'],
      refresh: '30s',
      // The longest scrape interval of the sources: rates cover at least four of them.
      scrapeInterval: '30s',
      from: 'now-3h',
      timezone: 'browser',
      // Color mode of graphs. 'palette-colorblind' needs Grafana 13: older versions draw no
      // graph with it, or all series in one color.
      palette: 'palette-classic',
      documentsURL: 'https://github.com/etcdops/etcdops/blob/main/docs/',
    },
  },
}
