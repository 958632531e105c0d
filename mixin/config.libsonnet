// Every knob of the bundle. Set them in a file of your own:
//   (import 'mixin/mixin.libsonnet') { _config+:: { diskFactor: 2 } }
{
  _config+:: {
    // ---- Labels and selectors ---------------------------------------------------

    // The label that names the cluster. Every alert has it.
    clusterLabel: 'cluster',
    // The label that names the member in etcd's own metrics.
    instanceLabel: 'instance',
    // Matchers for the series of the exporter (etcdops_*), of the remediator
    // (etcdops_remediation_*) and of etcd itself.
    exporterSelector: '',
    remediatorSelector: '',
    etcdSelector: 'job="etcd"',

    // Adds the label `namespace` to every alert: an AlertmanagerConfig object receives only
    // alerts of its own namespace. deploy/prometheus-operator has operator.namespace.
    namespace: '',
    // More labels for every alert.
    alertLabels: {},
    // The URL of a runbook; %s is the name of the alert.
    runbookURLPattern: 'https://github.com/etcdops/etcdops/blob/main/docs/runbooks/%s.md',

    // ---- Groups -----------------------------------------------------------------

    // Set a group to false to leave it out. `cluster` and `exporter` also have recording rules
    // that other groups use.
    groups: {
      cluster: true,
      membership: true,
      space: true,
      backups: true,
      exporter: true,
      performance: true,  // needs etcd's own metrics
      remediation: true,  // needs etcd_remediator
      apiserver: true,  // for clusters without an exporter; needs the API server's metrics
    },

    // ---- Members ----------------------------------------------------------------

    // EtcdMemberDown: outages within an hour that count as flapping.
    memberOutages: 3,
    // EtcdLeaderChanges: elections within 15 minutes.
    leaderChanges: 4,
    // EtcdClockSkew: seconds.
    clockSkew: 1,
    // EtcdCertificateExpiring: days. CA certificates take longer to replace.
    certificateCriticalDays: 7,
    certificateWarningDays: 30,
    caWarningDays: 180,

    // ---- Space ------------------------------------------------------------------

    // EtcdQuotaLow: the used share of the quota; and the time until the quota is reached, if
    // the data grows as it did within `range`.
    quotaCritical: { used: 0.9, horizon: '4h', range: '1h' },
    quotaWarning: { used: 0.75, horizon: '1d', range: '6h' },
    // No prediction below this share: a new cluster grows fast at first.
    quotaPredictFrom: 0.3,
    // Also critical: the file grows so fast that it reaches the quota within `horizon`. The alert
    // fires ten minutes later, which leaves the policy `prevent` time to act. No prediction
    // while the data in use is below the share `from`.
    quotaSurge: { from: 0.35, horizon: '50m', range: '10m' },
    // EtcdCompactionStalled: no compaction within this time, and at least this number of new
    // revisions. Automatic compaction with a retention of one hour or more runs every hour.
    compactionWithin: '90m',
    compactionRevisions: 1000,
    // EtcdKeysFlood: keys of one group that are always too many; and keys that are too many
    // if they are also floodFactor times the average of the last day.
    floodKeys: 100000,
    floodKeysLeast: 20000,
    floodFactor: 3,
    // EtcdDiskLow: free bytes, as a multiple of the data in use plus a constant.
    diskFactor: 1.2,
    diskBytes: 1e9,

    // ---- Backups ----------------------------------------------------------------

    // EtcdBackupStale: age of the newest sound backup, in intervals of its store.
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
    // EtcdDiskSlow: 99th percentiles in seconds.
    fsyncSlow: 0.5,
    commitSlow: 0.25,
    // EtcdMemoryHigh: resident memory as a share of the limit. The limit is a number of bytes
    // or an expression with the labels of etcd's own metrics. GOMEMLIMIT is known since etcd
    // 3.6; a member without it never fires.
    memoryShare: 0.8,
    memoryLimit: 'last_over_time(go_gc_gomemlimit_bytes{job="etcd"}[5m])',

    // ---- Monitoring -------------------------------------------------------------

    // EtcdExporterDown: how long a cluster without metrics is remembered.
    forgetAfter: '3d',
    // EtcdMonitoringDegraded: age of the last complete count of keys.
    scanAge: '30m',

    // ---- Remediation ------------------------------------------------------------

    // EtcdFragmented: what a defragmentation would free, as a share of the quota and of the
    // database file.
    fragmentedQuota: 0.2,
    fragmentedFile: 0.5,
    // EtcdRemediationBlocked: for how long a refusal is tolerated, except under NOSPACE. After a
    // restart or an election, the guard `stable` refuses for ten minutes.
    blockedFor: '15m',
    // EtcdRemediationFailed: recoveries from NOSPACE within an hour that are too many.
    repeatedRecoveries: 3,
    // repeat_interval of Alertmanager's route to the remediator.
    triggerRepeat: '10m',

    // ---- API server -------------------------------------------------------------

    // The quota of a managed cluster's etcd, which no metric has: 8 GiB on EKS and AKS, 6 GiB
    // on GKE.
    apiserverQuotaBytes: 8 * 1024 * 1024 * 1024,

    // ---- Rendering --------------------------------------------------------------

    operator: {
      // Namespace of the PrometheusRule objects and dashboards, and the label `namespace` of
      // their alerts.
      namespace: 'etcdops',
      ruleLabels: { prometheus: 'k8s', role: 'alert-rules' },
      // Label by which Grafana's sidecar finds dashboards, and annotations for it.
      dashboardLabels: { grafana_dashboard: '1' },
      dashboardAnnotations: {},
    },
    dashboards: {
      tags: ['etcd', 'etcdops'],
      refresh: '30s',
      from: 'now-3h',
      timezone: 'browser',
      // Color mode of graphs. 'palette-colorblind' needs Grafana 13: older versions draw no
      // graph with it, or all series in one color.
      palette: 'palette-classic',
      documentsURL: 'https://github.com/etcdops/etcdops/blob/main/docs/',
    },

    // For tests: divides every duration.
    timeScale: 1,
  },
}
