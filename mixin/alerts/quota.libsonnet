// EtcdQuotaLow, which is the same for every source. The value is the used fraction of the quota.
// `source` has these fields:
//   size, inUse, quota  expressions in bytes
//   lastQuota           the quota even if the last scrape failed, which must not restart the timer
//   labels              the labels to aggregate by
//   database            what to call the database in the description
//   unlessFull          a clause that ends the alert when EtcdAlarmNoSpace takes over
function(config, source) {
  local fields = config + source,
  local description(used, hours) = (
    '%s is using {{ $value | humanizePercentage }} of its quota. '
    + 'That is above {{ %s | humanizePercentage }}, or it is expected to be full within %s hours.'
  ) % [source.database, used, hours],

  // There are two forecasts. The first catches a surge, and ends when the file has not grown for a whole
  // Kubernetes compaction cycle. The second compares hourly peaks, so that history that an hourly
  // compaction will remove does not count as growth, and requires that the latest peak is a new one.
  critical: {
    alert: 'EtcdQuotaLow',
    expr: |||
      max by (%(labels)s) (
        last_over_time(%(size)s[2m]) / %(lastQuota)s > %(quotaCriticalUsed)s
        or %(size)s / %(quota)s and (
          predict_linear(%(size)s[10m], %(quotaSurgeMinutes)s * 60) > %(quota)s  # a surge
            and delta(%(size)s[6m]) > 0
          or (1 + %(quotaCriticalHours)s) * max_over_time(%(inUse)s[1h])  # the trend of hourly peaks
            - %(quotaCriticalHours)s * max_over_time(%(inUse)s[1h] offset 1h) > %(quota)s
            and max_over_time(%(inUse)s[6m]) > max_over_time(%(inUse)s[1h] offset 6m)
        ) unless %(inUse)s / %(quota)s < %(quotaPredictFrom)s
      )
    ||| % fields + source.unlessFull,
    'for': '10m',
    keep_firing_for: '5m',
    labels: { severity: 'critical' },
    annotations: { description: description(config.quotaCriticalUsed, config.quotaCriticalHours) },
  },

  // The forecast needs an hour of samples, and a file that is still growing.
  warning: {
    alert: 'EtcdQuotaLow',
    expr: |||
      max by (%(labels)s) (
        last_over_time(%(size)s[2m]) / %(lastQuota)s > %(quotaWarningUsed)s
        or %(size)s / %(quota)s
          and predict_linear(%(size)s[6h], %(quotaWarningHours)s * 3600) > %(quota)s
          and delta(%(size)s[20m]) > 0
          and %(size)s offset 1h
          unless %(inUse)s / %(quota)s < %(quotaPredictFrom)s
      )
    ||| % fields + source.unlessFull,
    'for': '30m',
    keep_firing_for: '5m',
    labels: { severity: 'warning' },
    annotations: { description: description(config.quotaWarningUsed, config.quotaWarningHours) },
  },
}
