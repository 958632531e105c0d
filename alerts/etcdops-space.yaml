# Generated from mixin/ by make generate: do not edit.
groups:
  - name: "etcdops-space"
    rules:
      - alert: "EtcdAlarmNoSpace"
        annotations:
          description: "Member {{ $labels.member }} of cluster {{ $labels.cluster }} has reached its quota. Delete or compact, defragment, then disarm the alarm."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdAlarmNoSpace.md"
          summary: "The etcd database is full: all writes fail."
        expr: "max by (cluster, member) (last_over_time(etcdops_alarm_active{alarm=\"NOSPACE\"}[5m])) == 1"
        labels:
          severity: "critical"
      - expr: "max by (cluster, url) (last_over_time(etcdops_endpoint_db_size_bytes[5m])) / max by (cluster, url) (last_over_time(etcdops_endpoint_db_quota_bytes[5m]))"
        record: "cluster_url:etcdops_quota:used"
      - expr: "max by (cluster, url) ((last_over_time(etcdops_endpoint_db_size_bytes[5m]) - last_over_time(etcdops_endpoint_db_in_use_bytes[5m]))\n/ last_over_time(etcdops_endpoint_db_quota_bytes[5m]))"
        record: "cluster_url:etcdops_quota:reclaimable"
      - expr: "max by (cluster, url) (max_over_time(etcdops_endpoint_db_in_use_bytes[1h])) / max by (cluster, url) (last_over_time(etcdops_endpoint_db_quota_bytes[5m]))\nand cluster_url:etcdops_quota:used offset 1h"
        record: "cluster_url:etcdops_quota:in_use_peak"
      - expr: "predict_linear(cluster_url:etcdops_quota:in_use_peak[1h], 14400)\nand cluster_url:etcdops_quota:used - cluster_url:etcdops_quota:reclaimable > 0.3"
        record: "cluster_url:etcdops_quota:predicted_4h"
      - expr: "predict_linear(cluster_url:etcdops_quota:in_use_peak[6h], 86400)\nand cluster_url:etcdops_quota:used - cluster_url:etcdops_quota:reclaimable > 0.3"
        record: "cluster_url:etcdops_quota:predicted_1d"
      - expr: "predict_linear(cluster_url:etcdops_quota:used[10m], 3000)\nand cluster_url:etcdops_quota:used - cluster_url:etcdops_quota:reclaimable > 0.35"
        record: "cluster_url:etcdops_quota:predicted_surge"
      - expr: "cluster_url:etcdops_quota:predicted_4h > 1\nor cluster_url:etcdops_quota:predicted_surge > 1 and delta(cluster_url:etcdops_quota:used[6m]) > 0"
        record: "cluster_url:etcdops_quota:full_soon"
      - alert: "EtcdQuotaLow"
        annotations:
          description: "The database at {{ $labels.url }} of cluster {{ $labels.cluster }} uses {{ $value | humanizePercentage }} of its quota: more than 90%, or full within 4h at this rate."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
          summary: "The etcd database is close to its quota."
        expr: "(cluster_url:etcdops_quota:used > 0.9 or cluster_url:etcdops_quota:used and cluster_url:etcdops_quota:full_soon)\nunless on (cluster) ALERTS{alertname=\"EtcdAlarmNoSpace\"}"
        for: "10m"
        keep_firing_for: "5m"
        labels:
          severity: "critical"
      - alert: "EtcdQuotaLow"
        annotations:
          description: "The database at {{ $labels.url }} of cluster {{ $labels.cluster }} uses {{ $value | humanizePercentage }} of its quota: more than 75%, or full within 1d at this rate."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdQuotaLow.md"
          summary: "The etcd database is close to its quota."
        expr: "cluster_url:etcdops_quota:used > 0.75 or cluster_url:etcdops_quota:used and cluster_url:etcdops_quota:predicted_1d > 1"
        for: "30m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - alert: "EtcdCompactionStalled"
        annotations:
          description: "Cluster {{ $labels.cluster }} added {{ $value | humanize }} revisions within 90m without a compaction. The database grows until it is full."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdCompactionStalled.md"
          summary: "The etcd history is not compacted."
        expr: "cluster:etcdops_revision:max - cluster:etcdops_revision:max offset 90m > 1000\nand cluster:etcdops_compact_revision:max == cluster:etcdops_compact_revision:max offset 90m"
        for: "30m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - expr: "max by (cluster, group) (last_over_time(etcdops_keyspace_group_keys{prefix!~\".+/events/\"}[5m]))"
        record: "cluster_group:etcdops_keys:max"
      - alert: "EtcdKeysFlood"
        annotations:
          description: "Cluster {{ $labels.cluster }} holds {{ $value | humanize }} keys of the group {{ $labels.group }}{{ with printf `topk(1, etcdops_keyspace_writes_per_second{cluster=\"%s\", resource=~\"%s(/.+)?\"})` $labels.cluster $labels.group | query }}, mostly written by {{ . | first | label \"writer\" }}{{ end }}: far more than usual."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdKeysFlood.md"
          summary: "A group of keys floods etcd."
        expr: "cluster_group:etcdops_keys:max > 100000\nor cluster_group:etcdops_keys:max > 20000 and cluster_group:etcdops_keys:max > 3 * avg_over_time(cluster_group:etcdops_keys:max[1d] offset 1h)"
        for: "15m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"
      - alert: "EtcdDiskLow"
        annotations:
          description: "Only {{ $value | humanize1024 }}B are free on the data disk of {{ $labels.url }} in cluster {{ $labels.cluster }}."
          runbook_url: "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/EtcdDiskLow.md"
          summary: "The disk of an etcd member is nearly full."
        expr: "min by (cluster, url) (last_over_time(etcdops_endpoint_disk_free_bytes[5m])\n< 1.2 * last_over_time(etcdops_endpoint_db_in_use_bytes[5m]) + 1000000000)"
        for: "10m"
        keep_firing_for: "5m"
        labels:
          severity: "warning"

