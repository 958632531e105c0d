# Alertmanager between Prometheus, etcd_remediator and people. Replace 127.0.0.1 by your
# addresses, and the receivers `critical` and `warning` by your pager and chat.
#
# Without a remediator, remove the lines between `begin` and `end`. docs/alerting.md has the command.
route:
  receiver: warning
  group_by: [cluster, etcd_job, alertname]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 4h
  routes:
    # remediator: begin
    # Always fires, so that the remediator notices if alerts do not arrive.
    - matchers: [alertname="EtcdRemediationHeartbeat"]
      receiver: etcd_remediator
      group_by: [cluster]
      group_wait: 10s
      group_interval: 1m
      repeat_interval: 10m # triggerRepeatSeconds in mixin/config.libsonnet
    # The alerts that policies of the remediator match. People receive them through the routes
    # by severity below: after a match, the root receiver no longer applies. An alert from the API
    # server, or with `etcd_job`, is about an etcd that the remediator does not know.
    - matchers:
        - alertname=~"EtcdAlarmNoSpace|EtcdBackupStale|EtcdCompactionStalled|EtcdFragmented|EtcdKeysFlood"
        - source!="apiserver"
        - etcd_job=""
      receiver: etcd_remediator
      group_by: [cluster, alertname] # NOSPACE does not wait for the group_interval of another alert
      group_wait: 10s
      group_interval: 1m
      repeat_interval: 10m
      continue: true
    - matchers: [alertname="EtcdQuotaLow", severity="critical", source!="apiserver", etcd_job=""]
      receiver: etcd_remediator
      group_by: [cluster]
      group_wait: 10s
      group_interval: 1m
      repeat_interval: 10m
      continue: true
    # The rescue snapshot must be taken before somebody restarts the surviving member.
    - matchers: [alertname="EtcdQuorumLost", source!="apiserver", etcd_job=""]
      receiver: etcd_remediator
      group_by: [cluster]
      group_wait: 0s
      group_interval: 10s
      repeat_interval: 10m
      continue: true
    # remediator: end
    - matchers: [severity="critical"]
      receiver: critical
      group_wait: 10s
      group_interval: 1m
      repeat_interval: 1h
    - matchers: [severity="warning"]
      receiver: warning

receivers:
  # remediator: begin
  - name: etcd_remediator
    webhook_configs:
      - url: http://127.0.0.1:10380/api/v1/alerts # with several replicas: one entry for each
        send_resolved: true
        max_alerts: 100
        http_config:
          authorization:
            type: Bearer
            credentials_file: /etc/alertmanager/etcd_remediator.token
  # remediator: end
  - name: critical
    webhook_configs:
      - url: http://127.0.0.1:9099/critical
  - name: warning
    webhook_configs:
      - url: http://127.0.0.1:9099/warning

# An inhibited alert does not reach the remediator either, so no rule may match an alert that a
# policy needs.
inhibit_rules:
  # A critical alert replaces the warning of the same name.
  - source_matchers: [severity="critical"]
    target_matchers:
      - severity="warning"
      - alertname=~"EtcdCertificateExpiring|EtcdErrorBudgetBurn|EtcdQuotaLow"
    equal: [cluster, etcd_job, alertname, member, url, role, subject]
  # Consequences of a lost quorum.
  - source_matchers: [alertname="EtcdQuorumLost"]
    target_matchers:
      - severity="warning"
      - alertname=~"EtcdErrorBudgetBurn|EtcdLeaderChanges|EtcdMonitoringDegraded|EtcdRemediationBlocked|EtcdRequestsSlow"
    equal: [cluster, etcd_job]
