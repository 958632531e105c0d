# Generated from mixin/ by make generate: do not edit.
groups:
  - name: "etcdops-membership"
    rules:
      - alert: "EtcdMemberDown"
        annotations:
          description: "Member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} is down, has no leader, or is failing repeatedly."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberDown.md"
          summary: "An etcd member is down, unhealthy, or restarting repeatedly."
        expr: |
          avg_over_time(cluster_member:etcdops_healthy:max{member!=""}[2m]) <= 0.5 and cluster_member:etcdops_healthy:max
          or
          avg_over_time(cluster_member:etcdops_healthy:max{member!=""}[10m]) < 0.5 and cluster_member:etcdops_healthy:max offset 10m
          unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
          or
          changes(cluster_member:etcdops_healthy:max{member!=""}[1h]) >= 2 * 3
          and last_over_time(cluster_member:etcdops_healthy:max[5m])
          unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
        for: "3m30s"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - alert: "EtcdMemberNotJoined"
        annotations:
          description: "Member {{ or $labels.member_id $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} {{ if $value }}is still a learner{{ else }}was added but has never started{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMemberNotJoined.md"
          summary: "A new etcd member has not joined the cluster."
        expr: |
          max by (cluster, member_id) (
            etcdops_member_started unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off
            or on (cluster)
            last_over_time(etcdops_member_started[5m])
          ) == 0
          or
          max by (cluster, member_id) ((
            etcdops_member_info unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off
            or on (cluster)
            last_over_time(etcdops_member_info[5m])
          ) and last_over_time(etcdops_member_info{learner="true"}[5m]))
          or on (cluster, etcd_job)
          cluster_member:etcd_is_learner:max == 1
        for: "30m"
        labels:
          severity: "warning"
      - alert: "EtcdPeerUnreachable"
        annotations:
          description: "Member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} {{ if $value }}has a 99th percentile round-trip time of {{ $value | humanizeDuration }} to member {{ $labels.peer }}{{ else }}cannot reach member {{ $labels.peer }}, although both are running{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdPeerUnreachable.md"
          summary: "The connection between two etcd members is down or slow."
        expr: |
          (
            0 * (avg_over_time(cluster_member_peer:etcd_peer_connected:min[3m]) <= 0.5)
            or
            cluster_member_peer:etcd_round_trip_seconds:p99 > 0.15
          )
          unless on (cluster, etcd_job, member) avg_over_time(cluster_member:etcdops_healthy:max[3m]) < 0.5
        for: "10m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - alert: "EtcdLeaderChanges"
        annotations:
          description: "Cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} had {{ $value }} elections in the last 15 minutes. Writes stall during each election."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdLeaderChanges.md"
          summary: "etcd leader elections are too frequent."
        expr: |
          cluster:etcdops_elections:increase15m >= 4
          unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
          or
          max by (cluster, etcd_job) (cluster_member:etcd_leader_changes:increase15m)
          >= 3 + sum by (cluster, etcd_job) (cluster_member:etcd_restarts:increase15m)
          unless cluster:etcdops_elections:increase15m
        for: "5m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - alert: "EtcdClockSkew"
        annotations:
          description: "The clock on member {{ $labels.member }} of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} differs from the median of all members by at least {{ $value | humanizeDuration }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdClockSkew.md"
          summary: "An etcd member's clock is out of sync."
        expr: |
          cluster_member:etcdops_clock_difference:seconds > 1
        for: "10m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - alert: "EtcdCertificateExpiring"
        annotations:
          description: "The {{ $labels.role }} certificate {{ $labels.subject }} {{ with $labels.url }}at {{ . }} {{ end }}of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCertificateExpiring.md"
          summary: "An etcd certificate is expiring or has expired."
        expr: |
          cluster_certificate:etcdops_seconds_left:min < 7 * 86400
          unless cluster_certificate:etcdops_lifetime_left:ratio > 0.1
        for: "5m"
        labels:
          severity: "critical"
      - alert: "EtcdCertificateExpiring"
        annotations:
          description: "The {{ $labels.role }} certificate {{ $labels.subject }} {{ with $labels.url }}at {{ . }} {{ end }}of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCertificateExpiring.md"
          summary: "An etcd certificate is expiring or has expired."
        expr: |
          (
            cluster_certificate:etcdops_seconds_left:min < 30 * 86400
            or
            cluster_certificate:etcdops_seconds_left:min{role="issuer"} < 180 * 86400
          )
          unless cluster_certificate:etcdops_lifetime_left:ratio > 0.2
        for: "5m"
        labels:
          severity: "warning"

