// Builds the rule groups of the chosen sources, and adds the labels and annotations that all alerts have.
local sources = {
  exporter: { label: 'exporter', groups: import 'exporter.libsonnet' },
  etcd: { label: 'etcd', groups: import 'etcd.libsonnet' },
  apiserver: { label: 'apiserver', groups: import 'apiserver.libsonnet' },
  remediation: { label: 'remediator', groups: import 'remediation.libsonnet' },
};

local summaries = {
  EtcdAlarmNoSpace: 'The etcd database is full and writes are being rejected.',
  EtcdBackupInvalid: 'An etcd backup is invalid or failed a restore drill.',
  EtcdBackupStale: 'There is no recent etcd backup or restore drill.',
  EtcdCertificateExpiring: 'An etcd certificate is expiring or has expired.',
  EtcdClockSkew: "An etcd member's clock is out of sync.",
  EtcdCompactionStalled: 'The etcd history is not being compacted.',
  EtcdDataInconsistent: 'etcd members have inconsistent data.',
  EtcdDiskLow: 'An etcd member is running out of disk space.',
  EtcdDiskSlow: "An etcd member's disk is slow or stalls.",
  EtcdExporterDown: 'The etcd exporter cannot be scraped.',
  EtcdFileDescriptorsLow: 'An etcd member is running out of file descriptors.',
  EtcdFragmented: 'The etcd database is fragmented.',
  EtcdKeysFlood: 'The etcd key count is unusually high.',
  EtcdLeaderChanges: 'etcd leader elections are too frequent.',
  EtcdMemberDown: 'An etcd member is down, unhealthy, or restarting repeatedly.',
  EtcdMemberNotJoined: 'A new etcd member has not joined the cluster.',
  EtcdMembersDisagree: 'etcd members disagree about the state of the cluster.',
  EtcdMemoryHigh: 'An etcd member is close to its memory limit.',
  EtcdMonitoringDegraded: 'etcd monitoring is degraded.',
  EtcdPeerUnreachable: 'The connection between two etcd members is down or slow.',
  EtcdQuorumLost: 'etcd has lost quorum and all writes are failing.',
  EtcdQuotaLow: 'The etcd database is filling up.',
  EtcdRecoveredFromNoSpace: 'The etcd database was full, and the remediator ended the outage.',
  EtcdRemediationBlocked: 'An automated etcd remediation is blocked.',
  EtcdRemediationFailed: 'An automated etcd remediation has failed, is stuck, or does not last.',
  EtcdRemediatorUnreachable: 'The remediator is down or is rejecting notifications.',
  EtcdRequestsFailing: 'Too many etcd requests are failing.',
  EtcdRequestsSlow: 'etcd requests are slow.',
  EtcdRevisionRegressed: 'The etcd revision has decreased, and clients are missing changes.',
  EtcdWatchersHigh: 'etcd has too many watchers, or too many slow ones.',
};

{
  // Numbers are inserted into the rules as text, so that the Helm chart can substitute placeholders.
  local text(number) = (if number == std.floor(number) then '%d' else '%.12g') % number,
  local numbers = { [name]: text($._config[name]) for name in std.objectFields($._config) if std.isNumber($._config[name]) },

  local config = $._config + numbers + {
    // The labels that identify a cluster, and a cluster and a member in etcd's own metrics.
    cluster: std.join(', ', self.clusterLabels),
    etcdCluster: std.join(', ', self.etcdClusterLabels),
    etcdMember: self.etcdCluster + ', instance, member',

    // A scrape that the exporter forwards has a `via` label. It fails when the exporter does.
    directSelector: self.etcdSelector + ', via=""',

    // Templates for descriptions.
    clusterName: '{{ or $labels.%(clusterLabel)s $externalLabels.%(clusterLabel)s $labels.job "(unnamed)" }}' % self,
    memberName: '{{ or $labels.member $labels.instance }}',
  },

  local complete(source, rule) = rule {
    local needsNamespace = config.namespace != '' && source != 'etcd',

    expr: std.strReplace(std.strReplace(rule.expr, ', }', '}'), '{}', ''),  // Selectors may be empty.
    labels+: { source: sources[source].label, [if needsNamespace then 'namespace']: config.namespace } + config.alertLabels,
    annotations+: { summary: summaries[rule.alert], runbook_url: config.runbookURLPattern % rule.alert },
  },

  local groups(source) =
    assert source in sources : 'sources: there is no source "%s"; choose from %s' % [source, std.join(', ', std.objectFields(sources))];
    [group { rules: [complete(source, rule) for rule in group.rules] } for group in sources[source].groups(config)],

  prometheusAlerts+:: { groups+: std.flatMap(groups, config.sources) },
}
