// The quota, and what fills it.
function(config, lib)
  local last(name, matchers=[]) = lib.last(lib.exporter(name, matchers));
  local quota = lib.max(last('endpoint_db_quota_bytes'), ['url']);
  local used = 'cluster_url:etcdops_quota:used';
  local predicted(knob) = 'cluster_url:etcdops_quota:predicted_' + knob.horizon;
  // The highest value of each hour: keys that come and go with an hourly compaction are no
  // growth. Keys that were deleted since are no reason for an alert.
  local peak = 'cluster_url:etcdops_quota:in_use_peak';
  local free = 'cluster_url:etcdops_quota:reclaimable';
  local forecast(series, knob, from) = 'predict_linear(%s[%s], %.12g)\nand %s - %s > %.12g' % [
    series,
    lib.scaled(knob.range),
    lib.seconds(knob.horizon),
    used,
    free,
    from,
  ];
  local predict(knob) = lib.record(predicted(knob), forecast(peak, knob, config.quotaPredictFrom));
  local surge = 'cluster_url:etcdops_quota:predicted_surge';
  local fullSoon = 'cluster_url:etcdops_quota:full_soon';
  local quotaLow(severity, knob, full, hold, expr) = lib.alert(
    'EtcdQuotaLow',
    severity,
    expr % ('%s > %.12g or %s and %s' % [used, knob.used, used, full]),
    'The etcd database is close to its quota.',
    'The database at {{ $labels.url }} of cluster {{ $labels.cluster }} uses {{ $value | humanizePercentage }} of its quota: more than %g%%, or full within %s at this rate.' % [100 * knob.used, knob.horizon],
    hold=hold,
    keep='5m',
  );
  local keys = 'cluster_group:etcdops_keys:max';

  [
    lib.alert(
      'EtcdAlarmNoSpace',
      'critical',
      lib.max(last('alarm_active', ['alarm="NOSPACE"']), ['member']) + ' == 1',
      'The etcd database is full: all writes fail.',
      'Member {{ $labels.member }} of cluster {{ $labels.cluster }} has reached its quota. Delete or compact, defragment, then disarm the alarm.',
    ),
    lib.record(used, '%s / %s' % [lib.max(last('endpoint_db_size_bytes'), ['url']), quota]),
    lib.record(free, lib.max('(%s - %s)\n/ %s' % [last(name) for name in ['endpoint_db_size_bytes', 'endpoint_db_in_use_bytes', 'endpoint_db_quota_bytes']], ['url'])),
    lib.record(peak, '%s / %s\nand %s offset %s' % [
      lib.max('max_over_time(%s[%s])' % [lib.exporter('endpoint_db_in_use_bytes'), lib.scaled('1h')], ['url']),
      quota,
      used,
      lib.scaled('1h'),
    ]),
    predict(config.quotaCritical),
    predict(config.quotaWarning),
    // The peaks need an hour of samples and follow a change slowly. The size of the file needs no
    // smoothing: it stays the same while compactions free enough pages for new writes.
    lib.record(surge, forecast(used, config.quotaSurge, config.quotaSurge.from)),
    // A file that has not grown during a whole compaction cycle of Kubernetes has leveled off.
    lib.record(fullSoon, '%s > 1\nor %s > 1 and delta(%s[%s]) > 0' % [predicted(config.quotaCritical), surge, used, lib.scaled('6m')]),
    // Once the quota is reached, EtcdAlarmNoSpace is the only page.
    quotaLow('critical', config.quotaCritical, fullSoon, '10m', '(%%s)\nunless %s ALERTS{alertname="EtcdAlarmNoSpace"}' % lib.on()),
    quotaLow('warning', config.quotaWarning, predicted(config.quotaWarning) + ' > 1', '30m', '%s'),
    // The compacted revision is what it was, and many revisions were added.
    lib.alert(
      'EtcdCompactionStalled',
      'warning',
      'cluster:etcdops_revision:max - cluster:etcdops_revision:max offset %(within)s > %(revisions)d\nand cluster:etcdops_compact_revision:max == cluster:etcdops_compact_revision:max offset %(within)s' % {
        within: lib.scaled(config.compactionWithin),
        revisions: config.compactionRevisions,
      },
      'The etcd history is not compacted.',
      'Cluster {{ $labels.cluster }} added {{ $value | humanize }} revisions within %s without a compaction. The database grows until it is full.' % config.compactionWithin,
      hold='30m',
      keep='5m',
    ),
    // Below .../events/ the groups are namespaces, which the group events contains.
    lib.record(keys, lib.max(last('keyspace_group_keys', ['prefix!~".+/events/"']), ['group'])),
    lib.alert(
      'EtcdKeysFlood',
      'warning',
      lib.flood(keys),
      'A group of keys floods etcd.',
      'Cluster {{ $labels.cluster }} holds {{ $value | humanize }} keys of the group {{ $labels.group }}{{ with printf `topk(1, ' +
      lib.exporter('keyspace_writes_per_second', [config.clusterLabel + '="%s"', 'resource=~"%s(/.+)?"']) +
      ')` $labels.cluster $labels.group | query }}, mostly written by {{ . | first | label "writer" }}{{ end }}: far more than usual.',
      hold='15m',
      keep='5m',
    ),
    // Room for a defragmentation, which writes a copy of what is in use.
    lib.alert(
      'EtcdDiskLow',
      'warning',
      lib.min('%s\n< %.12g * %s + %.12g' % [last('endpoint_disk_free_bytes'), config.diskFactor, last('endpoint_db_in_use_bytes'), config.diskBytes], ['url']),
      'The disk of an etcd member is nearly full.',
      'Only {{ $value | humanize1024 }}B are free on the data disk of {{ $labels.url }} in cluster {{ $labels.cluster }}.',
      hold='10m',
      keep='5m',
    ),
  ]
