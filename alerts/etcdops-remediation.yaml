# Generated from mixin/ by make generate: do not edit.
groups:
  - name: "etcdops-remediation"
    rules:
      - alert: "EtcdRecoveredFromNoSpace"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} rejected writes until {{ $value | humanizeDuration }} ago. Find out what filled the database."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRecoveredFromNoSpace.md"
          summary: "The etcd database was full, and the remediator ended the outage."
        expr: |
          time() - max by (cluster) (last_over_time(etcdops_remediation_last_success_timestamp_seconds{action="recover_space"}[5m]) > 0) < 60 * 30
        labels:
          severity: "warning"
          source: "remediator"
      - alert: "EtcdRemediatorUnreachable"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} may not be remediated. Prometheus has no metrics from any remediator, or a remediator is rejecting notifications."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediatorUnreachable.md"
          summary: "The remediator is down or is rejecting notifications."
        expr: |
          (group by (cluster) (last_over_time(etcdops_endpoint_up[5m])) or on () vector(1))
          unless on () (etcdops_remediation_paused unless on () increase(etcdops_remediation_webhook_requests_total{code!="200"}[30m]) > 0)
        for: "15m"
        labels:
          severity: "warning"
          source: "remediator"
      - alert: "EtcdRemediationFailed"
        annotations:
          description: "The {{ $labels.action }} action on cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} failed in the last hour."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md"
          summary: "An automated etcd remediation has failed, is stuck, or does not last."
        expr: |
          group by (cluster, action) (
            increase(etcdops_remediation_runs_total{outcome="failed"}[1h]) > 0
            or last_over_time(etcdops_remediation_runs_total{outcome="failed"}[1h]) > 0 unless last_over_time(etcdops_remediation_runs_total{outcome="failed"}[1h] offset 1h)
          )
        labels:
          reason: "failed"
          severity: "warning"
          source: "remediator"
      - alert: "EtcdRemediationFailed"
        annotations:
          description: "The {{ $labels.action }} action on cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} has been running for more than 45 minutes."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md"
          summary: "An automated etcd remediation has failed, is stuck, or does not last."
        expr: |
          max by (cluster, action) (last_over_time(etcdops_remediation_in_progress[5m])) > 0
        for: "45m"
        labels:
          reason: "stuck"
          severity: "warning"
          source: "remediator"
      - alert: "EtcdRemediationFailed"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }} was recovered from NOSPACE {{ $value }} times in the last hour. The remediator will keep recovering it, but the cause of the growth needs to be fixed."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md"
          summary: "An automated etcd remediation has failed, is stuck, or does not last."
        expr: |
          sum by (cluster) (
            last_over_time(etcdops_remediation_runs_total{action="recover_space", outcome="succeeded"}[1h])
              - last_over_time(etcdops_remediation_runs_total{action="recover_space", outcome="succeeded"}[1h] offset 1h) >= 0
            or last_over_time(etcdops_remediation_runs_total{action="recover_space", outcome="succeeded"}[1h])
          ) >= 3
        keep_firing_for: "5m"
        labels:
          reason: "repeated"
          severity: "warning"
          source: "remediator"
      - alert: "EtcdRemediationBlocked"
        annotations:
          description: "The {{ $labels.action }} action is due on cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }}, but is blocked{{ range printf \"group by (check) (etcdops_remediation_blocked{cluster=%q, action=%q})\" $labels.cluster $labels.action | query | sortByLabel \"check\" }} (check: {{ .Labels.check }}){{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md"
          summary: "An automated etcd remediation is blocked."
        expr: |
          group by (cluster, action) (etcdops_remediation_blocked{action=~"rescue|recover_space", check!~"window|cooldown|nospace|unreachable|config"})
        for: "1m"
        keep_firing_for: "1m"
        labels:
          reason: "outage"
          severity: "warning"
          source: "remediator"
      - alert: "EtcdRemediationBlocked"
        annotations:
          description: "The {{ $labels.action }} action is due on cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }}, but is blocked{{ range printf \"group by (check) (etcdops_remediation_blocked{cluster=%q, action=%q})\" $labels.cluster $labels.action | query | sortByLabel \"check\" }} (check: {{ .Labels.check }}){{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md"
          summary: "An automated etcd remediation is blocked."
        expr: |
          group by (cluster, action) (last_over_time(etcdops_remediation_blocked{action!~"rescue|recover_space", check!~"window|cooldown|nospace|unreachable|config"}[2m]))
        for: "15m"
        keep_firing_for: "1m"
        labels:
          reason: "maintenance"
          severity: "warning"
          source: "remediator"
      - alert: "EtcdRemediationBlocked"
        annotations:
          description: "The remediator cannot {{ if eq $labels.check \"config\" }}use the configuration{{ else }}reach any endpoint{{ end }} of cluster {{ or $labels.cluster $externalLabels.cluster $labels.job \"(unnamed)\" }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md"
          summary: "An automated etcd remediation is blocked."
        expr: |
          group by (cluster, check) (etcdops_remediation_blocked{check=~"unreachable|config"})
        for: "5m"
        keep_firing_for: "1m"
        labels:
          reason: "cluster"
          severity: "warning"
          source: "remediator"

