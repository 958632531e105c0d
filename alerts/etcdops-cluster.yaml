# Generated from mixin/ by make generate: do not edit.
groups:
  - name: "etcdops-cluster"
    rules:
      - alert: "EtcdQuorumLost"
        annotations:
          description: "{{ if $labels.etcd_job }}At least half of the members of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} have no leader or cannot be scraped{{ else }}No member of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} can serve a linearizable read{{ end }}. Do not restart a running member before you have saved a snapshot from it."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuorumLost.md"
          summary: "etcd has lost quorum and all writes are failing."
        expr: |
          cluster:etcdops_healthy:sum == 0
          unless cluster:etcdops_unhealthy:sum <= cluster:etcdops_tolerated:max
          unless on (cluster, etcd_job) max by (cluster) (etcdops_cluster_has_quorum) == 1
          or
          cluster:etcdops_healthy:sum{etcd_job!=""} <= cluster:etcdops_unhealthy:sum
          unless on (cluster, etcd_job) cluster_member:etcd_missing:info
          unless
          1 + max by (cluster, etcd_job) (sum by (cluster, etcd_job, member) (cluster_member_id:etcd_peer_connected:max))
          > (cluster:etcdops_healthy:sum + cluster:etcdops_unhealthy:sum) / 2
        for: "2m"
        keep_firing_for: "5m"
        labels:
          severity: "critical"
      - alert: "EtcdMembersDisagree"
        annotations:
          description: "Members of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} disagree about the {{ if eq $labels.of \"cluster_id\" }}cluster ID{{ else }}{{ $labels.of }}{{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdMembersDisagree.md"
          summary: "etcd members disagree about the state of the cluster."
        expr: |
          max by (cluster, of) (last_over_time(etcdops_endpoint_view[2m]) unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off)
          !=
          min by (cluster, of) (last_over_time(etcdops_endpoint_view[2m]) unless on (cluster, job, namespace, instance) instance:etcdops_exporter:cut_off)
        for: "5m"
        keep_firing_for: "5m"
        labels:
          severity: "critical"
      - alert: "EtcdDataInconsistent"
        annotations:
          description: "Members of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} have inconsistent data{{ with $labels.member }} (CORRUPT alarm or diverged revision on {{ . }}){{ end }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDataInconsistent.md"
          summary: "etcd members have inconsistent data."
        expr: |
          max by (cluster, etcd_job, member) (cluster_member_alarm:etcdops_alarm_active:max{alarm="CORRUPT"}) == 1
          or
          group by (cluster, member) (last_over_time(etcdops_member_diverged_revisions[5m]) > 0)
          or
          min by (cluster) (
            last_over_time(etcdops_cluster_hash_consistent[1h])
            unless
            last_over_time(etcdops_cluster_hash_timestamp_seconds[1h]) < on (cluster) group_left
            max by (cluster) (last_over_time(etcdops_cluster_hash_timestamp_seconds[1h]))
          ) == 0
          unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
        labels:
          severity: "critical"
      - expr: |
          max by (cluster, etcd_job) (last_over_time(cluster_member:etcdops_revision:max1d[10m])) - cluster:etcdops_revision:max > 0
          unless on (cluster, etcd_job)
          cluster_member:etcdops_revision:max >= last_over_time(cluster_member:etcdops_revision:max1d[10m])
        record: "cluster:etcdops_revision:lost"
      - expr: "cluster:etcdops_revision:lost unless cluster:etcdops_revision:lost offset 1h"
        record: "cluster:etcdops_revision:newly_lost"
      - alert: "EtcdRevisionRegressed"
        annotations:
          description: "The revision of cluster {{ or $labels.cluster $externalLabels.cluster \"(unnamed)\" }}{{ with $labels.etcd_job }} in job {{ . }}{{ end }} decreased by at least {{ $value | humanize }}, probably because the cluster was restored without a revision bump. Clients with open watches, such as Kubernetes components, will miss changes until they are restarted."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdRevisionRegressed.md"
          summary: "The etcd revision has decreased, and clients are missing changes."
        expr: |
          last_over_time(cluster:etcdops_revision:newly_lost[1h])
          unless on (cluster, etcd_job) cluster:etcdops_exporter:removed
        labels:
          severity: "critical"

