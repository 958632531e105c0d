# Generated from mixin/ by make generate: do not edit.
groups:
  - name: "etcdops-remediation"
    rules:
      - alert: "EtcdRemediationHeartbeat"
        annotations:
          description: "Heartbeat for cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} ({{ $value }} endpoints). Route this alert only to the remediator."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationHeartbeat.md"
          summary: "This alert always fires to verify that alerts reach the remediator."
        expr: |
          cluster:etcdops_endpoints:count
        labels:
          severity: "none"
      - expr: |
          increase(etcdops_remediation_webhook_alerts_total{matched="unknown_cluster"}[30m])
          unless (
            (increase(etcdops_remediation_webhook_alerts_total{matched="unknown_cluster"}[15m]) == 0
            or increase(etcdops_remediation_webhook_alerts_total{matched="unknown_cluster"}[15m] offset 15m) == 0)
            and on () (cluster:etcdops_exporter:removed unless cluster:etcdops_exporter:removed offset 1h)
          )
        record: "remediator:etcdops_webhook_unknown:increase"
      - expr: |
          sum(
            increase(etcdops_remediation_webhook_requests_total{code!="200"}[30m])
            or
            remediator:etcdops_webhook_unknown:increase
          )
        record: "remediator:etcdops_webhook_rejected:increase"
      - expr: |
          max by (cluster, job, namespace, instance) (etcdops_remediation_heartbeat_timestamp_seconds > 0)
          or
          last_over_time(instance:etcdops_heartbeat:timestamp[10m]) and on (cluster, job, namespace, instance) etcdops_remediation_heartbeat_timestamp_seconds
          or
          max by (cluster, job, namespace, instance) (timestamp(etcdops_remediation_heartbeat_timestamp_seconds))
        record: "instance:etcdops_heartbeat:timestamp"
      - alert: "EtcdRemediatorUnreachable"
        annotations:
          description: "Alerts for cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} may not trigger a remediation. The remediator is down, is unreachable from Alertmanager, or is rejecting notifications."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediatorUnreachable.md"
          summary: "Alerts are not reaching the remediator."
        expr: |
          cluster:etcdops_endpoints:count
          unless on () (
            time() - min(instance:etcdops_heartbeat:timestamp or on () last_over_time(instance:etcdops_heartbeat:timestamp[5m])) < 2 * 600
            and max(max_over_time(etcdops_remediation_heartbeat_timestamp_seconds[1h])) > 0
            unless remediator:etcdops_webhook_rejected:increase > 0
          )
        for: "15m"
        labels:
          severity: "warning"
      - alert: "EtcdRemediationFailed"
        annotations:
          description: "A run of policy {{ $labels.policy }} on cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} failed in the last hour."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md"
          summary: "An automated etcd remediation has failed."
        expr: |
          sum by (cluster, policy) (increase(etcdops_remediation_runs_total{outcome="failed"}[1h])) > 0
          unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
        labels:
          reason: "failed"
          severity: "warning"
      - alert: "EtcdRemediationFailed"
        annotations:
          description: "The last two runs of policy {{ $labels.policy }} on cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} freed less than a tenth of the expected space. The policy is suspended until an operator resumes it."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md"
          summary: "An automated etcd remediation is having no effect."
        expr: |
          max by (cluster, policy) (last_over_time(etcdops_remediation_breaker_open[5m])) == 1
        labels:
          reason: "no_effect"
          severity: "warning"
      - alert: "EtcdRemediationFailed"
        annotations:
          description: "The {{ $labels.action }} action on cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} has been running for more than an hour."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md"
          summary: "An automated etcd remediation is stuck."
        expr: |
          max by (cluster, action) (last_over_time(etcdops_remediation_in_progress[5m])) > 0
        for: "1h"
        labels:
          reason: "stuck"
          severity: "warning"
      - alert: "EtcdRemediationFailed"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} was recovered from NOSPACE {{ $value }} times in the last hour. The remediator will keep recovering it, but the cause of the growth needs to be fixed."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationFailed.md"
          summary: "The etcd database keeps filling up after automated recoveries."
        expr: |
          sum by (cluster) (etcdops_remediation_recent_recoveries) >= 3
        keep_firing_for: "5m"
        labels:
          reason: "repeated"
          severity: "warning"
      - expr: |
          max by (cluster, policy, guard) (
            (last_over_time(etcdops_remediation_blocked{guard!="cooldown"}[2m]) or on (cluster) last_over_time(etcdops_remediation_blocked{guard!="cooldown"}[5m]))
            unless (
              etcdops_remediation_blocked{guard="election"} and on (job, namespace, instance) etcdops_remediation_leader == 0
              and on (cluster) (etcdops_remediation_blocked{guard="election"} and on (job, namespace, instance) etcdops_remediation_leader == 1)
            )
          )
        record: "cluster_policy_guard:etcdops_remediation_blocked:max"
      - expr: |
          max by (cluster, policy) (cluster_policy_guard:etcdops_remediation_blocked:max)
        record: "cluster_policy:etcdops_remediation_blocked:max"
      - alert: "EtcdRemediationBlocked"
        annotations:
          description: "The {{ $labels.guard }} guard is blocking policy {{ $labels.policy }} on cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRemediationBlocked.md"
          summary: "An automated etcd remediation is blocked."
        expr: |
          cluster_policy_guard:etcdops_remediation_blocked:max == 1
          and on (cluster, policy)
          (
            min_over_time(cluster_policy:etcdops_remediation_blocked:max[15m]) == 1
            and cluster_policy:etcdops_remediation_blocked:max offset 15m
            or
            cluster_policy:etcdops_remediation_blocked:max and on (cluster, etcd_job) ALERTS{alertname="EtcdAlarmNoSpace"}
          )
        for: "1m"
        keep_firing_for: "1m"
        labels:
          severity: "warning"

