# Example Alertmanager configuration that routes alerts to etcd_remediator and to operators.
# Replace 127.0.0.1 with your addresses, and point the `critical` and `warning` receivers at your
# pager and chat.
#
# If you do not run the remediator, remove the lines between the `begin` and `end` markers.
# See docs/alerting.md for a command that does this.
route:
  receiver: warning
  group_by: [cluster, alertname]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 4h
  routes:
    # remediator: begin
    # These alerts trigger maintenance. Once an alert matches a route, it no longer goes to the root
    # receiver, so operators get it through the severity routes below.
    - matchers:
        - alertname=~"EtcdCompactionStalled|EtcdFragmented|EtcdKeysFlood"
        - group=~"events|" # of all floods, only those of events
        - source="exporter"
      receiver: etcd_remediator
      group_by: [cluster]
      group_wait: 10s
      group_interval: 1m
      repeat_interval: 10m # the remediator forgets an alert after 30 minutes without a notification
      continue: true
    - matchers: [alertname="EtcdQuotaLow", severity="critical", source="exporter"]
      receiver: etcd_remediator
      group_by: [cluster]
      group_wait: 10s
      group_interval: 1m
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
      - url: http://127.0.0.1:10380/api/v1/alerts # one replica is enough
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

# Inhibited alerts do not reach the remediator either, so never inhibit an alert that triggers an action.
inhibit_rules:
  # A critical alert mutes the warning with the same name about the same object.
  - source_matchers: [severity="critical"]
    target_matchers: [severity="warning", alertname=~"EtcdCertificateExpiring|EtcdQuotaLow|EtcdRequestsFailing"]
    equal: [alertname, cluster, namespace, job, source, member, instance, url, role, subject]
  # If several sources report the same fault, the exporter's alert mutes the others.
  - source_matchers: [source="exporter"]
    target_matchers: [source=~"etcd|apiserver", reason=""]
    equal: [alertname, cluster, severity]
