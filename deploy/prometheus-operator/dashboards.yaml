# Generated from mixin/ by make generate: do not edit.
apiVersion: "v1"
data:
  etcdops-details.json: |
    {
      "annotations": {
        "list": [
          {
            "datasource": {
              "type": "prometheus",
              "uid": "${datasource}"
            },
            "enable": true,
            "expr": "1000 * max by (cluster, action) (\n  etcdops_remediation_last_success_timestamp_seconds{cluster=\"$cluster_label\", etcd_job=\"$job_label\", }\n) > 0\n",
            "iconColor": "purple",
            "name": "Remediation runs",
            "step": "1m",
            "textFormat": "{{cluster}} {{action}}",
            "titleFormat": "Remediation runs",
            "useValueForTime": true
          },
          {
            "datasource": {
              "type": "prometheus",
              "uid": "${datasource}"
            },
            "enable": true,
            "expr": "max(max by (member) (\n  (increase(etcd_server_leader_changes_seen_total{job=~\".*etcd\"}[2m]))\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)\n or max by (member) (\n  (changes(etcdops_endpoint_is_leader{cluster=\"$cluster_label\", etcd_job=\"$job_label\", }[2m]))\n  * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n)\n) > 0",
            "iconColor": "orange",
            "name": "Leader changes",
            "step": "1m",
            "textFormat": "A member has seen a new leader.",
            "titleFormat": "Leader changes"
          }
        ]
      },
      "description": "Health of one etcd cluster, and the metrics behind its alerts.",
      "editable": true,
      "graphTooltip": 1,
      "links": [
        {
          "asDropdown": true,
          "icon": "doc",
          "includeVars": true,
          "keepTime": true,
          "tags": [
            "etcd",
            "etcdops"
          ],
          "targetBlank": false,
          "title": "etcd dashboards",
          "tooltip": "",
          "type": "dashboards"
        },
        {
          "asDropdown": false,
          "icon": "doc",
          "includeVars": false,
          "keepTime": false,
          "tags": [
    
          ],
          "targetBlank": true,
          "title": "Runbooks",
          "tooltip": "",
          "type": "link",
          "url": "https://github.com/etcdops/etcdops/blob/main/docs/runbooks"
        },
        {
          "asDropdown": false,
          "icon": "doc",
          "includeVars": false,
          "keepTime": false,
          "tags": [
    
          ],
          "targetBlank": true,
          "title": "Help",
          "tooltip": "",
          "type": "link",
          "url": "https://github.com/etcdops/etcdops/blob/main/docs/dashboards.md"
        }
      ],
      "panels": [
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "The status is one of:\n\n- **down**: All members are unhealthy.\n- **critical**: An alarm is active or a critical alert is firing.\n- **degraded**: A member is unhealthy.\n- **unknown**: The health of a member is not known.\n- **warning**: A warning alert is firing.\n- **pending**: An alert is pending, but not yet firing.\n- **no alerts**: No alert is active, but member health is unknown because only API server metrics are available.\n- **healthy**: All members are healthy, and no alert is firing or pending.\n",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "decimals": 0,
              "mappings": [
                {
                  "options": {
                    "0": {
                      "color": "#009E73",
                      "text": "healthy"
                    },
                    "1": {
                      "color": "#8E8E8E",
                      "text": "no alerts"
                    },
                    "2": {
                      "color": "#3274D9",
                      "text": "pending"
                    },
                    "3": {
                      "color": "#F2CC0C",
                      "text": "warning"
                    },
                    "4": {
                      "color": "#8E8E8E",
                      "text": "unknown"
                    },
                    "5": {
                      "color": "#FF780A",
                      "text": "degraded"
                    },
                    "6": {
                      "color": "#E02F44",
                      "text": "critical"
                    },
                    "7": {
                      "color": "#E02F44",
                      "text": "down"
                    }
                  },
                  "type": "value"
                }
              ],
              "noValue": "unknown",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "text",
                    "value": null
                  }
                ]
              },
              "unit": "none"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 3,
            "w": 4,
            "x": 0,
            "y": 0
          },
          "id": 1,
          "interval": "30s",
          "options": {
            "colorMode": "value",
            "graphMode": "none",
            "justifyMode": "center",
            "orientation": "auto",
            "percentChangeColorMode": "standard",
            "reduceOptions": {
              "calcs": [
                "lastNotNull"
              ],
              "fields": "",
              "values": false
            },
            "showPercentChange": false,
            "textMode": "value",
            "wideLayout": true
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "7 * group by (cluster, etcd_job) (max by (cluster, etcd_job) (cluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} == 0\nor\ncluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\nand on (cluster, etcd_job, member) (etcdops_member_healthy{cluster=\"$cluster_label\", etcd_job=\"$job_label\", } or cluster_member:etcd_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"})\nor\n0.5 * group by (cluster, etcd_job, member) (\n  cluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  or etcdops_member_info{learner=\"false\", cluster=\"$cluster_label\", etcd_job=\"$job_label\", }\n  or on (cluster, etcd_job) instance_url:etcdops_endpoint:info{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n)\n) == 0)\nor\nmax by (cluster, etcd_job) (\n  6 * (cluster_member_alarm:etcdops_alarm_active:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} == 1)\n  or\n  label_replace(\n    5 * group by (cluster, etcd_job) (cluster:etcdops_unhealthy:sum{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} > 0)\n    or 4 * group by (cluster, etcd_job) (cluster_member_id:etcd_peer_connected:max{etcd_job!=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"} == 1\nunless on (cluster, etcd_job, server_id) cluster_member:etcd_server_id:info\n)\n    or 4 * (min by (cluster, etcd_job) (cluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} == 0\nor\ncluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\nand on (cluster, etcd_job, member) (etcdops_member_healthy{cluster=\"$cluster_label\", etcd_job=\"$job_label\", } or cluster_member:etcd_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"})\nor\n0.5 * group by (cluster, etcd_job, member) (\n  cluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  or etcdops_member_info{learner=\"false\", cluster=\"$cluster_label\", etcd_job=\"$job_label\", }\n  or on (cluster, etcd_job) instance_url:etcdops_endpoint:info{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n)\n) < bool 1)\n    or group by (cluster, etcd_job) (cluster:apiserver_storage_size_bytes:unmonitored{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} unless cluster:etcdops_exporter:expected)\n    or 4 * (cluster:etcdops_known:info{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\nor on (cluster)\ngroup by (cluster) (ALERTS{alertname=\"EtcdExporterDown\", cluster!=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"})\n),\n    \"from\", \"members\", \"\", \"\"\n  )\n  or\n  (6 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", severity=\"critical\"}\nor 3 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\"}\nor 2 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"pending\"}\n) and on (cluster, etcd_job) cluster:etcdops_known:info{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  or\n  cluster:etcdops_known:info{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} * on () group_left max((6 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", severity=\"critical\"}\nor 3 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\"}\nor 2 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"pending\"}\n)\nunless on (cluster, etcd_job) (cluster:etcdops_known:info or ALERTS{alertname=\"EtcdExporterDown\", cluster!=\"\"})\n and on () etcdops:single_cluster:info)\n  or\n  cluster:etcdops_known:info{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} * on (cluster) group_left max by (cluster) ((6 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", severity=\"critical\"}\nor 3 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\"}\nor 2 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"pending\"}\n)\nunless on (cluster, etcd_job) (cluster:etcdops_known:info or ALERTS{alertname=\"EtcdExporterDown\", cluster!=\"\"})\n)\n)",
              "format": "time_series",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Status",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Status",
          "transparent": false,
          "type": "stat"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "Number of voting members that are known to be healthy. Alert: EtcdQuorumLost.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "decimals": 0,
              "mappings": [
    
              ],
              "noValue": "unknown",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "text",
                    "value": null
                  }
                ]
              },
              "unit": "none"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 3,
            "w": 4,
            "x": 4,
            "y": 0
          },
          "id": 2,
          "interval": "30s",
          "options": {
            "colorMode": "value",
            "graphMode": "none",
            "justifyMode": "center",
            "orientation": "auto",
            "percentChangeColorMode": "standard",
            "reduceOptions": {
              "calcs": [
                "lastNotNull"
              ],
              "fields": "",
              "values": false
            },
            "showPercentChange": false,
            "textMode": "value",
            "wideLayout": true
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "sum(floor((cluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} == 0\nor\ncluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\nand on (cluster, etcd_job, member) (etcdops_member_healthy{cluster=\"$cluster_label\", etcd_job=\"$job_label\", } or cluster_member:etcd_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"})\nor\n0.5 * group by (cluster, etcd_job, member) (\n  cluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  or etcdops_member_info{learner=\"false\", cluster=\"$cluster_label\", etcd_job=\"$job_label\", }\n  or on (cluster, etcd_job) instance_url:etcdops_endpoint:info{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n)\n) != 0.5))",
              "format": "time_series",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Healthy members",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Healthy members",
          "transparent": false,
          "type": "stat"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "Active etcd alarm. Without the exporter, alarms are inferred from a full database or rejected requests. Alerts: EtcdAlarmNoSpace, EtcdDataInconsistent.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "decimals": 0,
              "mappings": [
                {
                  "options": {
                    "-1": {
                      "color": "text",
                      "text": "none seen"
                    },
                    "0": {
                      "color": "text",
                      "text": "none"
                    },
                    "1": {
                      "color": "#E02F44",
                      "text": "NOSPACE"
                    },
                    "2": {
                      "color": "#E02F44",
                      "text": "CORRUPT"
                    }
                  },
                  "type": "value"
                }
              ],
              "noValue": "unknown",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "text",
                    "value": null
                  }
                ]
              },
              "unit": "none"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 3,
            "w": 4,
            "x": 8,
            "y": 0
          },
          "id": 3,
          "interval": "30s",
          "options": {
            "colorMode": "value",
            "graphMode": "none",
            "justifyMode": "center",
            "orientation": "auto",
            "percentChangeColorMode": "standard",
            "reduceOptions": {
              "calcs": [
                "lastNotNull"
              ],
              "fields": "",
              "values": false
            },
            "showPercentChange": false,
            "textMode": "value",
            "wideLayout": true
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max(2 * cluster_member_alarm:etcdops_alarm_active:max{alarm=\"CORRUPT\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\nor cluster_member_alarm:etcdops_alarm_active:max{alarm=\"NOSPACE\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n) or -group(cluster_member:etcd_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} == 1)",
              "format": "time_series",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Alarm",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Alarm",
          "transparent": false,
          "type": "stat"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "Database size as a percentage of the quota, for the member with the highest usage.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "decimals": 0,
              "mappings": [
    
              ],
              "noValue": "unknown",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "text",
                    "value": null
                  },
                  {
                    "color": "#F2CC0C",
                    "value": 0.75
                  },
                  {
                    "color": "#E02F44",
                    "value": 0.9
                  }
                ]
              },
              "unit": "percentunit"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 3,
            "w": 4,
            "x": 12,
            "y": 0
          },
          "id": 4,
          "interval": "30s",
          "options": {
            "colorMode": "value",
            "graphMode": "none",
            "justifyMode": "center",
            "orientation": "auto",
            "percentChangeColorMode": "standard",
            "reduceOptions": {
              "calcs": [
                "lastNotNull"
              ],
              "fields": "",
              "values": false
            },
            "showPercentChange": false,
            "textMode": "value",
            "wideLayout": true
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max(cluster_member:etcdops_quota:used{cluster=\"$cluster_label\", etcd_job=\"$job_label\"})",
              "format": "time_series",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Quota used",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Quota used",
          "transparent": false,
          "type": "stat"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "Percentage of requests that failed with a server error in the last five minutes. Streams, administrative requests, and client errors are excluded.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "decimals": 1,
              "mappings": [
    
              ],
              "noValue": "unknown",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "text",
                    "value": null
                  },
                  {
                    "color": "#F2CC0C",
                    "value": 0.0010000000000000009
                  }
                ]
              },
              "unit": "percentunit"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 3,
            "w": 4,
            "x": 16,
            "y": 0
          },
          "id": 5,
          "interval": "30s",
          "options": {
            "colorMode": "value",
            "graphMode": "none",
            "justifyMode": "center",
            "orientation": "auto",
            "percentChangeColorMode": "standard",
            "reduceOptions": {
              "calcs": [
                "lastNotNull"
              ],
              "fields": "",
              "values": false
            },
            "showPercentChange": false,
            "textMode": "value",
            "wideLayout": true
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "cluster:etcd_errors:ratio_5m{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
              "format": "time_series",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Failed requests",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Failed requests",
          "transparent": false,
          "type": "stat"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "Age of the newest backup that is valid or accepted without full verification. With several backup stores, the one that is furthest behind is shown.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "decimals": 0,
              "mappings": [
                {
                  "options": {
                    "10000000000": {
                      "color": "#F2CC0C",
                      "text": "never"
                    }
                  },
                  "type": "value"
                }
              ],
              "noValue": "not monitored",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "text",
                    "value": null
                  }
                ]
              },
              "unit": "s"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 3,
            "w": 4,
            "x": 20,
            "y": 0
          },
          "id": 6,
          "interval": "30s",
          "options": {
            "colorMode": "value",
            "graphMode": "none",
            "justifyMode": "center",
            "orientation": "auto",
            "percentChangeColorMode": "standard",
            "reduceOptions": {
              "calcs": [
                "lastNotNull"
              ],
              "fields": "",
              "values": false
            },
            "showPercentChange": false,
            "textMode": "value",
            "wideLayout": true
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max(time() - cluster_store:etcdops_backup_timestamp_seconds:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\nor 10000000000 + 0 * cluster_store:etcdops_backup_interval_seconds:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n)",
              "format": "time_series",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Backup age",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Backup age",
          "transparent": false,
          "type": "stat"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "Firing alerts, followed by pending alerts. Click an alert name to open its runbook.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "custom": {
                "align": "left",
                "cellOptions": {
                  "type": "auto"
                },
                "inspect": false,
                "minWidth": 70
              },
              "noValue": "no alert is firing or pending",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "transparent",
                    "value": null
                  }
                ]
              }
            },
            "overrides": [
              {
                "matcher": {
                  "id": "byName",
                  "options": "State"
                },
                "properties": [
                  {
                    "id": "custom.cellOptions",
                    "value": {
                      "mode": "basic",
                      "type": "color-background"
                    }
                  },
                  {
                    "id": "custom.width",
                    "value": 85
                  },
                  {
                    "id": "mappings",
                    "value": [
                      {
                        "options": {
                          "0": {
                            "color": "#009E73",
                            "text": "healthy"
                          },
                          "1": {
                            "color": "#8E8E8E",
                            "text": "no alerts"
                          },
                          "2": {
                            "color": "#3274D9",
                            "text": "pending"
                          },
                          "3": {
                            "color": "#F2CC0C",
                            "text": "warning"
                          },
                          "4": {
                            "color": "#8E8E8E",
                            "text": "unknown"
                          },
                          "5": {
                            "color": "#FF780A",
                            "text": "degraded"
                          },
                          "6": {
                            "color": "#E02F44",
                            "text": "critical"
                          },
                          "7": {
                            "color": "#E02F44",
                            "text": "down"
                          }
                        },
                        "type": "value"
                      }
                    ]
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Alert"
                },
                "properties": [
                  {
                    "id": "custom.width",
                    "value": 215
                  },
                  {
                    "id": "links",
                    "value": [
                      {
                        "targetBlank": true,
                        "title": "Runbook",
                        "url": "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/${__value.raw}.md"
                      }
                    ]
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Subject"
                },
                "properties": [
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              }
            ]
          },
          "gridPos": {
            "h": 7,
            "w": 10,
            "x": 0,
            "y": 3
          },
          "id": 7,
          "interval": "30s",
          "options": {
            "cellHeight": "sm",
            "frameIndex": 0,
            "showHeader": true
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (alertname, subject) (label_replace(label_join(\n  label_replace((6 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", severity=\"critical\"}\n  or 3 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\"}\n  or 2 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"pending\"}\n  ) and ALERTS{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  or (6 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", severity=\"critical\"}\n  or 3 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\"}\n  or 2 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"pending\"}\n  )\n  unless on (cluster, etcd_job) (cluster:etcdops_known:info or ALERTS{alertname=\"EtcdExporterDown\", cluster!=\"\"})\n   and ALERTS{cluster=\"$cluster_label\"}\n  or (6 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", severity=\"critical\"}\n  or 3 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\"}\n  or 2 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"pending\"}\n  )\n  unless on (cluster, etcd_job) (cluster:etcdops_known:info or ALERTS{alertname=\"EtcdExporterDown\", cluster!=\"\"})\n   and on () etcdops:single_cluster:info, \"peer\", \"to $1\", \"peer\", \"(.+)\"),\n  \"subject\", \" \", \"member\", \"member_id\", \"peer\", \"disk\", \"group\", \"store\", \"role\", \"subject\", \"url\", \"of\", \"action\", \"check\", \"reason\", \"collector\", \"prefix\"\n), \"subject\", \"$1\", \"subject\", \" *(.*?) *\")\n)",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Alerts",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Alerts",
          "transformations": [
            {
              "id": "merge",
              "options": {
    
              }
            },
            {
              "id": "organize",
              "options": {
                "excludeByName": {
                  "Time": true
                },
                "indexByName": {
                  "Value": 0,
                  "Value #A": 0,
                  "alertname": 1,
                  "subject": 2
                },
                "renameByName": {
                  "Value": "State",
                  "Value #A": "State",
                  "alertname": "Alert",
                  "subject": "Subject"
                }
              }
            },
            {
              "id": "sortBy",
              "options": {
                "sort": [
                  {
                    "desc": false,
                    "field": "Alert"
                  }
                ]
              }
            },
            {
              "id": "sortBy",
              "options": {
                "sort": [
                  {
                    "desc": true,
                    "field": "State"
                  }
                ]
              }
            }
          ],
          "transparent": false,
          "type": "table"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "Cluster members, least healthy first. The \"Lost peers\" column shows the number of running members that the member cannot reach. Alerts: EtcdMemberDown, EtcdMemberNotJoined.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "custom": {
                "align": "left",
                "cellOptions": {
                  "type": "auto"
                },
                "inspect": false,
                "minWidth": 70
              },
              "noValue": "needs the exporter or etcd's own metrics",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "transparent",
                    "value": null
                  }
                ]
              }
            },
            "overrides": [
              {
                "matcher": {
                  "id": "byName",
                  "options": "Member"
                },
                "properties": [
                  {
                    "id": "custom.width",
                    "value": 190
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Health"
                },
                "properties": [
                  {
                    "id": "custom.cellOptions",
                    "value": {
                      "mode": "basic",
                      "type": "color-background"
                    }
                  },
                  {
                    "id": "mappings",
                    "value": [
                      {
                        "options": {
                          "0": {
                            "color": "#E02F44",
                            "text": "unhealthy"
                          },
                          "0.5": {
                            "color": "#8E8E8E",
                            "text": "unknown"
                          },
                          "1": {
                            "color": "#009E73",
                            "text": "healthy"
                          }
                        },
                        "type": "value"
                      }
                    ]
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Role"
                },
                "properties": [
                  {
                    "id": "custom.cellOptions",
                    "value": {
                      "mode": "basic",
                      "type": "color-background"
                    }
                  },
                  {
                    "id": "mappings",
                    "value": [
                      {
                        "options": {
                          "-1": {
                            "color": "#3274D9",
                            "text": "learner"
                          },
                          "0": {
                            "color": "transparent",
                            "text": "follower"
                          },
                          "1": {
                            "color": "transparent",
                            "text": "leader"
                          }
                        },
                        "type": "value"
                      }
                    ]
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Lost peers"
                },
                "properties": [
                  {
                    "id": "custom.cellOptions",
                    "value": {
                      "mode": "basic",
                      "type": "color-background"
                    }
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  },
                  {
                    "id": "thresholds",
                    "value": {
                      "mode": "absolute",
                      "steps": [
                        {
                          "color": "transparent",
                          "value": null
                        },
                        {
                          "color": "#F2CC0C",
                          "value": 1
                        }
                      ]
                    }
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Alarm"
                },
                "properties": [
                  {
                    "id": "custom.cellOptions",
                    "value": {
                      "mode": "basic",
                      "type": "color-background"
                    }
                  },
                  {
                    "id": "mappings",
                    "value": [
                      {
                        "options": {
                          "-1": {
                            "color": "transparent",
                            "text": "none seen"
                          },
                          "0": {
                            "color": "transparent",
                            "text": "none"
                          },
                          "1": {
                            "color": "#E02F44",
                            "text": "NOSPACE"
                          },
                          "2": {
                            "color": "#E02F44",
                            "text": "CORRUPT"
                          }
                        },
                        "type": "value"
                      }
                    ]
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Database"
                },
                "properties": [
                  {
                    "id": "noValue",
                    "value": "-"
                  },
                  {
                    "id": "unit",
                    "value": "bytes"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "WAL fsync"
                },
                "properties": [
                  {
                    "id": "custom.cellOptions",
                    "value": {
                      "mode": "basic",
                      "type": "color-background"
                    }
                  },
                  {
                    "id": "decimals",
                    "value": 0
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  },
                  {
                    "id": "thresholds",
                    "value": {
                      "mode": "absolute",
                      "steps": [
                        {
                          "color": "transparent",
                          "value": null
                        },
                        {
                          "color": "#F2CC0C",
                          "value": 0.5
                        }
                      ]
                    }
                  },
                  {
                    "id": "unit",
                    "value": "s"
                  }
                ]
              }
            ]
          },
          "gridPos": {
            "h": 7,
            "w": 14,
            "x": 10,
            "y": 3
          },
          "id": 8,
          "interval": "30s",
          "options": {
            "cellHeight": "sm",
            "frameIndex": 0,
            "showHeader": true
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (member) (cluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} == 0\nor\ncluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\nand on (cluster, etcd_job, member) (etcdops_member_healthy{cluster=\"$cluster_label\", etcd_job=\"$job_label\", } or cluster_member:etcd_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"})\nor\n0.5 * group by (cluster, etcd_job, member) (\n  cluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  or etcdops_member_info{learner=\"false\", cluster=\"$cluster_label\", etcd_job=\"$job_label\", }\n  or on (cluster, etcd_job) instance_url:etcdops_endpoint:info{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n)\n)",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Members",
              "range": false,
              "refId": "A"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (member) (\n  (etcdops_endpoint_is_leader{cluster=\"$cluster_label\", etcd_job=\"$job_label\", } - etcdops_endpoint_is_learner)\n  * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n)\n or max by (member) (\n  (etcd_server_is_leader{job=~\".*etcd\"} - etcd_server_is_learner)\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Members",
              "range": false,
              "refId": "B"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "sum by (member) (1 - cluster_member_peer:etcd_peer_connected:min{cluster=\"$cluster_label\", etcd_job=\"$job_label\"})",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Members",
              "range": false,
              "refId": "C"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (member) ((2 * cluster_member_alarm:etcdops_alarm_active:max{alarm=\"CORRUPT\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\nor cluster_member_alarm:etcdops_alarm_active:max{alarm=\"NOSPACE\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n) and on (member) cluster_member_alarm:etcdops_alarm_active:max{member!=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"})",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Members",
              "range": false,
              "refId": "D"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (member) (cluster_member:etcdops_db_size_bytes:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"})",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Members",
              "range": false,
              "refId": "E"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (member) (cluster_member:etcd_wal_fsync_seconds:p99{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}) >= 0",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Members",
              "range": false,
              "refId": "F"
            }
          ],
          "title": "Members",
          "transformations": [
            {
              "id": "merge",
              "options": {
    
              }
            },
            {
              "id": "organize",
              "options": {
                "excludeByName": {
                  "Time": true
                },
                "indexByName": {
                  "Value": 1,
                  "Value #A": 1,
                  "Value #B": 2,
                  "Value #C": 3,
                  "Value #D": 4,
                  "Value #E": 5,
                  "Value #F": 6,
                  "member": 0
                },
                "renameByName": {
                  "Value": "Health",
                  "Value #A": "Health",
                  "Value #B": "Role",
                  "Value #C": "Lost peers",
                  "Value #D": "Alarm",
                  "Value #E": "Database",
                  "Value #F": "WAL fsync",
                  "member": "Member"
                }
              }
            },
            {
              "id": "sortBy",
              "options": {
                "sort": [
                  {
                    "desc": false,
                    "field": "Member"
                  }
                ]
              }
            },
            {
              "id": "sortBy",
              "options": {
                "sort": [
                  {
                    "desc": false,
                    "field": "Health"
                  }
                ]
              }
            }
          ],
          "transparent": false,
          "type": "table"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "A member is healthy if it serves a linearizable read. Without the exporter, it is healthy if it can be scraped and has a leader.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "fixedColor": "#8E8E8E",
                "mode": "fixed"
              },
              "custom": {
                "fillOpacity": 100,
                "lineWidth": 0
              },
              "mappings": [
                {
                  "options": {
                    "0": {
                      "color": "#E02F44",
                      "text": "unhealthy"
                    },
                    "0.5": {
                      "color": "#8E8E8E",
                      "text": "unknown"
                    },
                    "1": {
                      "color": "#009E73",
                      "text": "healthy"
                    }
                  },
                  "type": "value"
                }
              ],
              "noValue": "unknown",
              "unit": "none"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 5,
            "w": 8,
            "x": 0,
            "y": 10
          },
          "id": 9,
          "interval": "30s",
          "options": {
            "alignValue": "left",
            "legend": {
              "calcs": [
    
              ],
              "displayMode": "list",
              "placement": "bottom",
              "showLegend": false
            },
            "mergeValues": true,
            "rowHeight": 0.8,
            "showValue": "auto",
            "tooltip": {
              "mode": "single",
              "sort": "none"
            }
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (member) (cluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} == 0\nor\ncluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\nand on (cluster, etcd_job, member) (etcdops_member_healthy{cluster=\"$cluster_label\", etcd_job=\"$job_label\", } or cluster_member:etcd_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"})\nor\n0.5 * group by (cluster, etcd_job, member) (\n  cluster_member:etcdops_healthy:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  or etcdops_member_info{learner=\"false\", cluster=\"$cluster_label\", etcd_job=\"$job_label\", }\n  or on (cluster, etcd_job) instance_url:etcdops_endpoint:info{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n)\n)",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{member}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Health",
          "transparent": false,
          "type": "state-timeline"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "99th percentile of WAL fsync latency. The dashed line is the EtcdDiskSlow threshold.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "palette-classic"
              },
              "custom": {
                "drawStyle": "line",
                "lineWidth": 2,
                "showPoints": "never",
                "thresholdsStyle": {
                  "mode": "dashed"
                }
              },
              "min": 0,
              "noValue": "needs etcd's own metrics",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "transparent",
                    "value": null
                  },
                  {
                    "color": "#F2CC0C",
                    "value": 0.5
                  }
                ]
              },
              "unit": "s"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 5,
            "w": 8,
            "x": 8,
            "y": 10
          },
          "id": 10,
          "interval": "30s",
          "options": {
            "legend": {
              "calcs": [
                "lastNotNull"
              ],
              "displayMode": "table",
              "placement": "right",
              "showLegend": true,
              "sortBy": "Last *",
              "sortDesc": true
            },
            "tooltip": {
              "mode": "multi",
              "sort": "desc"
            }
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "cluster_member:etcd_wal_fsync_seconds:p99{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} >= 0",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{member}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Disk: WAL fsync",
          "transparent": false,
          "type": "timeseries"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "99th percentile of the round-trip time between members. The dashed line is the EtcdPeerUnreachable threshold.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "palette-classic"
              },
              "custom": {
                "drawStyle": "line",
                "lineWidth": 2,
                "showPoints": "never",
                "thresholdsStyle": {
                  "mode": "dashed"
                }
              },
              "min": 0,
              "noValue": "needs peers and etcd's own metrics",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "transparent",
                    "value": null
                  },
                  {
                    "color": "#F2CC0C",
                    "value": 0.15
                  }
                ]
              },
              "unit": "s"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 5,
            "w": 8,
            "x": 16,
            "y": 10
          },
          "id": 11,
          "interval": "30s",
          "options": {
            "legend": {
              "calcs": [
                "lastNotNull"
              ],
              "displayMode": "table",
              "placement": "right",
              "showLegend": true,
              "sortBy": "Last *",
              "sortDesc": true
            },
            "tooltip": {
              "mode": "multi",
              "sort": "desc"
            }
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "cluster_member_peer:etcd_round_trip_seconds:p99{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{member}} to {{peer}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Round trip to peers",
          "transparent": false,
          "type": "timeseries"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "Database size as a percentage of the quota. The dashed lines are the EtcdQuotaLow thresholds. If only API server metrics are available, the quota is assumed.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "palette-classic"
              },
              "custom": {
                "axisSoftMax": 1,
                "drawStyle": "line",
                "lineWidth": 2,
                "showPoints": "never",
                "thresholdsStyle": {
                  "mode": "dashed"
                }
              },
              "min": 0,
              "noValue": "the quota is unknown",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "transparent",
                    "value": null
                  },
                  {
                    "color": "#F2CC0C",
                    "value": 0.75
                  },
                  {
                    "color": "#E02F44",
                    "value": 0.9
                  }
                ]
              },
              "unit": "percentunit"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 5,
            "w": 8,
            "x": 0,
            "y": 15
          },
          "id": 12,
          "interval": "30s",
          "options": {
            "legend": {
              "calcs": [
                "lastNotNull"
              ],
              "displayMode": "table",
              "placement": "right",
              "showLegend": true,
              "sortBy": "Last *",
              "sortDesc": true
            },
            "tooltip": {
              "mode": "multi",
              "sort": "desc"
            }
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (member) (label_replace(cluster_member:etcdops_quota:used{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}, \"member\", \"database\", \"member\", \"\"))",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{member}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Quota used by member",
          "transparent": false,
          "type": "timeseries"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "The eight resources whose key count has risen the most above its minimum in the preceding hour. A few large objects can also fill the database, so check the sizes in the Keys row.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "palette-classic"
              },
              "custom": {
                "axisSoftMax": 10,
                "drawStyle": "line",
                "lineWidth": 2,
                "showPoints": "never"
              },
              "min": 0,
              "noValue": "needs the exporter or the API server",
              "unit": "short"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 5,
            "w": 8,
            "x": 8,
            "y": 15
          },
          "id": 13,
          "interval": "30s",
          "options": {
            "legend": {
              "calcs": [
                "lastNotNull"
              ],
              "displayMode": "table",
              "placement": "right",
              "showLegend": true,
              "sortBy": "Last *",
              "sortDesc": true
            },
            "tooltip": {
              "mode": "multi",
              "sort": "desc"
            }
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "((max by (group) (cluster_group:etcdops_keys:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} or on () (cluster_group:apiserver_keys:max{cluster=\"$cluster_label\", }\n  or cluster_group:apiserver_keys:max{} and on () etcdops:single_cluster:info\n  ))) - (min_over_time(max by (group) (cluster_group:etcdops_keys:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} or on () (cluster_group:apiserver_keys:max{cluster=\"$cluster_label\", }\n  or cluster_group:apiserver_keys:max{} and on () etcdops:single_cluster:info\n  ))[1h:1m])\n  * (count_over_time(max by (group) (cluster_group:etcdops_keys:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} or on () (cluster_group:apiserver_keys:max{cluster=\"$cluster_label\", }\n  or cluster_group:apiserver_keys:max{} and on () etcdops:single_cluster:info\n  ))[1h:1m]) >= bool scalar(count_over_time(group(max by (group) (cluster_group:etcdops_keys:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} or on () (cluster_group:apiserver_keys:max{cluster=\"$cluster_label\", }\n  or cluster_group:apiserver_keys:max{} and on () etcdops:single_cluster:info\n  )))[1h:1m])))\n  ))\nand topk(8, max_over_time(((max by (group) (cluster_group:etcdops_keys:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} or on () (cluster_group:apiserver_keys:max{cluster=\"$cluster_label\", }\n  or cluster_group:apiserver_keys:max{} and on () etcdops:single_cluster:info\n  ))) - (min_over_time(max by (group) (cluster_group:etcdops_keys:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} or on () (cluster_group:apiserver_keys:max{cluster=\"$cluster_label\", }\n  or cluster_group:apiserver_keys:max{} and on () etcdops:single_cluster:info\n  ))[1h:1m])\n  * (count_over_time(max by (group) (cluster_group:etcdops_keys:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} or on () (cluster_group:apiserver_keys:max{cluster=\"$cluster_label\", }\n  or cluster_group:apiserver_keys:max{} and on () etcdops:single_cluster:info\n  ))[1h:1m]) >= bool scalar(count_over_time(group(max by (group) (cluster_group:etcdops_keys:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} or on () (cluster_group:apiserver_keys:max{cluster=\"$cluster_label\", }\n  or cluster_group:apiserver_keys:max{} and on () etcdops:single_cluster:info\n  )))[1h:1m])))\n  ))[$__range:$__interval] @ end()))",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{group}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "New keys by resource",
          "transparent": false,
          "type": "timeseries"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "The eight namespaces with the most Kubernetes events.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "palette-classic"
              },
              "custom": {
                "drawStyle": "line",
                "lineWidth": 2,
                "showPoints": "never"
              },
              "min": 0,
              "noValue": "no events, or no exporter",
              "unit": "short"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 5,
            "w": 8,
            "x": 16,
            "y": 15
          },
          "id": 14,
          "interval": "30s",
          "options": {
            "legend": {
              "calcs": [
                "lastNotNull"
              ],
              "displayMode": "table",
              "placement": "right",
              "showLegend": true,
              "sortBy": "Last *",
              "sortDesc": true
            },
            "tooltip": {
              "mode": "multi",
              "sort": "desc"
            }
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "(max by (group) (etcdops_keyspace_group_keys{prefix=~\".+/events/\", cluster=\"$cluster_label\", etcd_job=\"$job_label\", }))\nand topk(8, max_over_time((max by (group) (etcdops_keyspace_group_keys{prefix=~\".+/events/\", cluster=\"$cluster_label\", etcd_job=\"$job_label\", }))[$__range:$__interval] @ end()))",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{group}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Events by namespace",
          "transparent": false,
          "type": "timeseries"
        },
        {
          "collapsed": true,
          "gridPos": {
            "h": 1,
            "w": 24,
            "x": 0,
            "y": 20
          },
          "id": 15,
          "panels": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Request rate over five minutes, excluding streams, administrative requests, and client errors.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs etcd's own metrics",
                  "unit": "reqps"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 0,
                "y": 21
              },
              "id": 1500,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "sum by (grpc_method) (cluster_member_method:etcd_requests:increase5m{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}) / 300",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{grpc_method}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "Requests by method",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Rate of server errors over five minutes. Client errors are not included. Alert: EtcdErrorBudgetBurn.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "axisSoftMax": 1,
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs etcd's own metrics",
                  "unit": "reqps"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 12,
                "y": 21
              },
              "id": 1501,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster:etcd_failures:increase5m{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} / 300",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "all",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster_member_method:etcd_failures:increase5m{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} / 300",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} {{grpc_method}}",
                  "range": true,
                  "refId": "B"
                }
              ],
              "title": "Failures by method",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Latency of the exporter's linearizable reads, of etcd's slowest method (requires --metrics=extensive), and of the API server's requests to etcd (excluding lists). Alert: EtcdRequestsSlow.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs the exporter, the API server or --metrics=extensive",
                  "unit": "s"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 0,
                "y": 27
              },
              "id": 1502,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster_member:etcdops_read_seconds:median{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} read, median",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster_member:etcd_request_seconds:p99{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} p99",
                  "range": true,
                  "refId": "B"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster:apiserver_etcd_request_seconds:mean{cluster=\"$cluster_label\", }\nor cluster:apiserver_etcd_request_seconds:mean{} and on () etcdops:single_cluster:info",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "API server, mean",
                  "range": true,
                  "refId": "C"
                }
              ],
              "title": "Request duration",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Rate of requests that took over 100 ms to apply, and of read indexes that the leader returned late. Alert: EtcdRequestsSlow.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "axisSoftMax": 1,
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs etcd's own metrics",
                  "unit": "ops"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 12,
                "y": 27
              },
              "id": 1503,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member) (\n  (rate(etcd_server_slow_apply_total{job=~\".*etcd\"}[$__rate_interval]))\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} applies",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member) (\n  (rate(etcd_server_slow_read_indexes_total{job=~\".*etcd\"}[$__rate_interval]))\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} reads",
                  "range": true,
                  "refId": "B"
                }
              ],
              "title": "Slow applies and reads",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Number of open watch and lease keep-alive streams. One watch stream can carry many watchers.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "axisSoftMax": 5,
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs etcd's own metrics",
                  "unit": "short"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 0,
                "y": 33
              },
              "id": 1504,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member) (\n  (sum by (cluster, job, namespace, instance) (grpc_server_started_total{grpc_method=\"Watch\", job=~\".*etcd\"})\n- sum by (cluster, job, namespace, instance) (grpc_server_handled_total{grpc_method=\"Watch\", job=~\".*etcd\"})\n)\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} watch",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member) (\n  (sum by (cluster, job, namespace, instance) (grpc_server_started_total{grpc_method=\"LeaseKeepAlive\", job=~\".*etcd\"})\n- sum by (cluster, job, namespace, instance) (grpc_server_handled_total{grpc_method=\"LeaseKeepAlive\", job=~\".*etcd\"})\n)\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} lease",
                  "range": true,
                  "refId": "B"
                }
              ],
              "title": "Active streams",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Number of watchers. Slow watchers are behind the current revision. Alert: EtcdWatchersHigh.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "axisSoftMax": 5,
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs etcd's own metrics",
                  "unit": "short"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 12,
                "y": 33
              },
              "id": 1505,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster_member:etcd_watchers:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}}",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster_member:etcd_slow_watchers:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} slow",
                  "range": true,
                  "refId": "B"
                }
              ],
              "title": "Watchers",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Bytes per second received from gRPC clients.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs etcd's own metrics",
                  "unit": "Bps"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 0,
                "y": 39
              },
              "id": 1506,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member) (\n  (rate(etcd_network_client_grpc_received_bytes_total{job=~\".*etcd\"}[$__rate_interval]))\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "Client traffic in",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Bytes per second sent to gRPC clients.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs etcd's own metrics",
                  "unit": "Bps"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 12,
                "y": 39
              },
              "id": 1507,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member) (\n  (rate(etcd_network_client_grpc_sent_bytes_total{job=~\".*etcd\"}[$__rate_interval]))\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "Client traffic out",
              "transparent": false,
              "type": "timeseries"
            }
          ],
          "title": "Requests and clients",
          "type": "row"
        },
        {
          "collapsed": true,
          "gridPos": {
            "h": 1,
            "w": 24,
            "x": 0,
            "y": 21
          },
          "id": 16,
          "panels": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "State of the connections between running members. Alert: EtcdPeerUnreachable.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "fixedColor": "#8E8E8E",
                    "mode": "fixed"
                  },
                  "custom": {
                    "fillOpacity": 100,
                    "lineWidth": 0
                  },
                  "mappings": [
                    {
                      "options": {
                        "0": {
                          "color": "#E02F44",
                          "text": "disconnected"
                        },
                        "1": {
                          "color": "#009E73",
                          "text": "connected"
                        }
                      },
                      "type": "value"
                    }
                  ],
                  "noValue": "needs peers and etcd's own metrics",
                  "unit": "none"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 0,
                "y": 22
              },
              "id": 1600,
              "interval": "30s",
              "options": {
                "alignValue": "left",
                "legend": {
                  "calcs": [
    
                  ],
                  "displayMode": "list",
                  "placement": "bottom",
                  "showLegend": false
                },
                "mergeValues": true,
                "rowHeight": 0.8,
                "showValue": "auto",
                "tooltip": {
                  "mode": "single",
                  "sort": "none"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster_member_peer:etcd_peer_connected:min{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} to {{peer}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "Peer connections",
              "transparent": false,
              "type": "state-timeline"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Whether members agree on the leader, the member list, and the cluster ID. Data is compared only if the hash collector is enabled. Alerts: EtcdMembersDisagree, EtcdDataInconsistent.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "fixedColor": "#8E8E8E",
                    "mode": "fixed"
                  },
                  "custom": {
                    "fillOpacity": 100,
                    "lineWidth": 0
                  },
                  "mappings": [
                    {
                      "options": {
                        "0": {
                          "color": "#E02F44",
                          "text": "disagree"
                        },
                        "1": {
                          "color": "#009E73",
                          "text": "agree"
                        }
                      },
                      "type": "value"
                    }
                  ],
                  "noValue": "needs the exporter",
                  "unit": "none"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 12,
                "y": 22
              },
              "id": 1601,
              "interval": "30s",
              "options": {
                "alignValue": "left",
                "legend": {
                  "calcs": [
    
                  ],
                  "displayMode": "list",
                  "placement": "bottom",
                  "showLegend": false
                },
                "mergeValues": true,
                "rowHeight": 0.8,
                "showValue": "auto",
                "tooltip": {
                  "mode": "single",
                  "sort": "none"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (of) (etcdops_endpoint_view{cluster=\"$cluster_label\", etcd_job=\"$job_label\", })\n== bool min by (of) (etcdops_endpoint_view{cluster=\"$cluster_label\", etcd_job=\"$job_label\", })",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{of}}",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "min(etcdops_cluster_hash_consistent{cluster=\"$cluster_label\", etcd_job=\"$job_label\", })",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "data",
                  "range": true,
                  "refId": "B"
                }
              ],
              "title": "Member agreement",
              "transparent": false,
              "type": "state-timeline"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Rate of committed, applied, and failed proposals. A member that applies fewer proposals than it commits is falling behind.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs etcd's own metrics",
                  "unit": "ops"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 0,
                "y": 28
              },
              "id": 1602,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member) (\n  (rate(etcd_server_proposals_committed_total{job=~\".*etcd\"}[$__rate_interval]))\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} committed",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member) (\n  (rate(etcd_server_proposals_applied_total{job=~\".*etcd\"}[$__rate_interval]))\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} applied",
                  "range": true,
                  "refId": "B"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member) (\n  (rate(etcd_server_proposals_failed_total{job=~\".*etcd\"}[$__rate_interval]))\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} failed",
                  "range": true,
                  "refId": "C"
                }
              ],
              "title": "Raft proposals",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Number of writes that are waiting for a quorum or for the disk.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "axisSoftMax": 5,
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs etcd's own metrics",
                  "unit": "short"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 12,
                "y": 28
              },
              "id": 1603,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member) (\n  (etcd_server_proposals_pending{job=~\".*etcd\"})\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "Pending proposals",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Elections, leader changes, and member restarts. The election count comes from the exporter and includes failed elections. Alert: EtcdLeaderChanges.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "axisSoftMax": 4,
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "decimals": 0,
                  "min": 0,
                  "noValue": "no data",
                  "unit": "short"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 0,
                "y": 34
              },
              "id": 1604,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster:etcdops_elections:increase15m{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "elections in 15 minutes",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "sum(cluster_member:etcd_restarts:increase15m{cluster=\"$cluster_label\", etcd_job=\"$job_label\"})",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "restarts in 15 minutes",
                  "range": true,
                  "refId": "B"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max(cluster_member:etcd_leader_changes:increase15m{cluster=\"$cluster_label\", etcd_job=\"$job_label\"})",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "new leaders in 15 minutes",
                  "range": true,
                  "refId": "C"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max(max by (member) (\n  (round(increase(etcd_server_leader_changes_seen_total{job=~\".*etcd\"}[1d])))\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "new leaders in a day",
                  "range": true,
                  "refId": "D"
                }
              ],
              "title": "Elections",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Absolute difference between each member's clock and the median of all members, after subtracting the measurement error. The dashed line is the EtcdClockSkew threshold.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "axisSoftMax": 1,
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never",
                    "thresholdsStyle": {
                      "mode": "dashed"
                    }
                  },
                  "min": 0,
                  "noValue": "needs the exporter",
                  "thresholds": {
                    "mode": "absolute",
                    "steps": [
                      {
                        "color": "transparent",
                        "value": null
                      },
                      {
                        "color": "#F2CC0C",
                        "value": 1
                      }
                    ]
                  },
                  "unit": "s"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 12,
                "y": 34
              },
              "id": 1605,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster_member:etcdops_clock_difference:seconds{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "Clock skew",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Bytes per second received from other members.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs peers and etcd's own metrics",
                  "unit": "Bps"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 0,
                "y": 40
              },
              "id": 1606,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member) (\n  (sum without (From) (rate(etcd_network_peer_received_bytes_total{job=~\".*etcd\"}[$__rate_interval])))\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "Peer traffic in",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Bytes per second sent to other members.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs peers and etcd's own metrics",
                  "unit": "Bps"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 12,
                "y": 40
              },
              "id": 1607,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member) (\n  (sum without (To) (rate(etcd_network_peer_sent_bytes_total{job=~\".*etcd\"}[$__rate_interval])))\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "Peer traffic out",
              "transparent": false,
              "type": "timeseries"
            }
          ],
          "title": "Raft and peers",
          "type": "row"
        },
        {
          "collapsed": true,
          "gridPos": {
            "h": 1,
            "w": 24,
            "x": 0,
            "y": 22
          },
          "id": 17,
          "panels": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Size of the database file and of the data in use. Defragmentation frees the difference. Alert: EtcdFragmented.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "no data",
                  "unit": "bytes"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 0,
                "y": 23
              },
              "id": 1700,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster_member:etcdops_db_size_bytes:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} file",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster_member:etcdops_db_in_use_bytes:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} in use",
                  "range": true,
                  "refId": "B"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster:apiserver_storage_size_bytes:unmonitored{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "file",
                  "range": true,
                  "refId": "C"
                }
              ],
              "title": "Database size",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "99th percentile of backend commit latency. The dashed line is the EtcdDiskSlow threshold.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never",
                    "thresholdsStyle": {
                      "mode": "dashed"
                    }
                  },
                  "min": 0,
                  "noValue": "needs etcd's own metrics",
                  "thresholds": {
                    "mode": "absolute",
                    "steps": [
                      {
                        "color": "transparent",
                        "value": null
                      },
                      {
                        "color": "#F2CC0C",
                        "value": 0.25
                      }
                    ]
                  },
                  "unit": "s"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 12,
                "y": 23
              },
              "id": 1701,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster_member:etcd_backend_commit_seconds:p99{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} >= 0",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "Disk: backend commit",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Free space on each member's disks. Defragmentation needs room for a copy of the data in use. Alert: EtcdDiskLow.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs data_dirs, or metrics of the node or the volume",
                  "unit": "bytes"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 0,
                "y": 29
              },
              "id": 1702,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": false
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster_member_disk:etcdops_disk_free_bytes:min{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} {{disk}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "Free disk space",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "The current revision, which must never decrease, and the number of revisions that have not been compacted. Alerts: EtcdRevisionRegressed, EtcdCompactionStalled.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "no data",
                  "unit": "short"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 12,
                "y": 29
              },
              "id": 1703,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster:etcdops_revision:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "current",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster:etcdops_revision:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} - cluster:etcdops_compact_revision:max",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "not compacted",
                  "range": true,
                  "refId": "B"
                }
              ],
              "title": "Revisions",
              "transparent": false,
              "type": "timeseries"
            }
          ],
          "title": "Database and disk",
          "type": "row"
        },
        {
          "collapsed": true,
          "gridPos": {
            "h": 1,
            "w": 24,
            "x": 0,
            "y": 23
          },
          "id": 18,
          "panels": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "The eight resources with the most keys, regardless of their size. Alert: EtcdKeysFlood.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs the exporter or the API server",
                  "unit": "short"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 8,
                "w": 12,
                "x": 0,
                "y": 24
              },
              "id": 1800,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "(max by (group) (cluster_group:etcdops_keys:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} or on () (cluster_group:apiserver_keys:max{cluster=\"$cluster_label\", }\n  or cluster_group:apiserver_keys:max{} and on () etcdops:single_cluster:info\n  )))\nand topk(8, max_over_time((max by (group) (cluster_group:etcdops_keys:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"} or on () (cluster_group:apiserver_keys:max{cluster=\"$cluster_label\", }\n  or cluster_group:apiserver_keys:max{} and on () etcdops:single_cluster:info\n  )))[$__range:$__interval] @ end()))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{group}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "Keys by resource",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "The API server's size estimate for current objects. If that is unavailable, the sizes come from the newest valid backup and include all of its stored revisions, but no later writes.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs Kubernetes 1.34 or a backup store",
                  "unit": "bytes"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 8,
                "w": 12,
                "x": 12,
                "y": 24
              },
              "id": 1801,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "(max by (group) (label_join((apiserver_resource_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"}\n  or apiserver_resource_objects{job=~\".*apiservers?\"} and on () etcdops:single_cluster:info\n  ) * ((apiserver_resource_size_estimate_bytes{cluster=\"$cluster_label\", job=~\".*apiservers?\"}\n  or apiserver_resource_size_estimate_bytes{job=~\".*apiservers?\"} and on () etcdops:single_cluster:info\n  ) > 0), \"group\", \" \", \"resource\", \"group\"))\n  or on ()\n  max by (group) (label_replace(\n    etcdops_backup_group_bytes{prefix!~\".+/events/\", cluster=\"$cluster_label\", etcd_job=\"$job_label\", }\n    unless on (cluster, job, namespace, instance, store) instance_store:etcdops_backup:superseded,\n    \"group\", \"$1 (last backup)\", \"group\", \"(.*)\"\n  )))\nand topk(8, max_over_time((max by (group) (label_join((apiserver_resource_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"}\n  or apiserver_resource_objects{job=~\".*apiservers?\"} and on () etcdops:single_cluster:info\n  ) * ((apiserver_resource_size_estimate_bytes{cluster=\"$cluster_label\", job=~\".*apiservers?\"}\n  or apiserver_resource_size_estimate_bytes{job=~\".*apiservers?\"} and on () etcdops:single_cluster:info\n  ) > 0), \"group\", \" \", \"resource\", \"group\"))\n  or on ()\n  max by (group) (label_replace(\n    etcdops_backup_group_bytes{prefix!~\".+/events/\", cluster=\"$cluster_label\", etcd_job=\"$job_label\", }\n    unless on (cluster, job, namespace, instance, store) instance_store:etcdops_backup:superseded,\n    \"group\", \"$1 (last backup)\", \"group\", \"(.*)\"\n  )))[$__range:$__interval] @ end()))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{group}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "Bytes by resource",
              "transparent": false,
              "type": "timeseries"
            }
          ],
          "title": "Keys",
          "type": "row"
        },
        {
          "collapsed": true,
          "gridPos": {
            "h": 1,
            "w": 24,
            "x": 0,
            "y": 24
          },
          "id": 19,
          "panels": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Resident memory and the lowest known memory limit. The database size is added to GOMEMLIMIT, which does not cover the memory-mapped file. Alert: EtcdMemoryHigh.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs etcd's own metrics",
                  "unit": "bytes"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 8,
                "x": 0,
                "y": 25
              },
              "id": 1900,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster_member:etcd_memory_bytes:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}}",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster_member:etcd_memory_limit_bytes:min{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} limit",
                  "range": true,
                  "refId": "B"
                }
              ],
              "title": "Memory",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "CPU usage of the etcd process. 100% is one core.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never"
                  },
                  "min": 0,
                  "noValue": "needs etcd's own metrics",
                  "unit": "percentunit"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 8,
                "x": 8,
                "y": 25
              },
              "id": 1901,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member) (\n  (rate(process_cpu_seconds_total{job=~\".*etcd\"}[$__rate_interval]))\n  * on (cluster, job, namespace, instance) group_left (member) (\n    instance:etcdops_target:info{resolved_cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n    or instance:etcdops_target:info{resolved_cluster=\"\", cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n  )\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "CPU",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "File descriptors in use, as a percentage of those available to clients. At 100%, etcd stops accepting connections. The dashed line is the EtcdFileDescriptorsLow threshold.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "axisSoftMax": 1,
                    "drawStyle": "line",
                    "lineWidth": 2,
                    "showPoints": "never",
                    "thresholdsStyle": {
                      "mode": "dashed"
                    }
                  },
                  "min": 0,
                  "noValue": "needs etcd's own metrics",
                  "thresholds": {
                    "mode": "absolute",
                    "steps": [
                      {
                        "color": "transparent",
                        "value": null
                      },
                      {
                        "color": "#F2CC0C",
                        "value": 0.8
                      }
                    ]
                  },
                  "unit": "percentunit"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 8,
                "x": 16,
                "y": 25
              },
              "id": 1902,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "cluster_member:etcd_file_descriptors:used{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "File descriptors",
              "transparent": false,
              "type": "timeseries"
            }
          ],
          "title": "Memory, CPU, and file descriptors",
          "type": "row"
        },
        {
          "collapsed": true,
          "gridPos": {
            "h": 1,
            "w": 24,
            "x": 0,
            "y": 25
          },
          "id": 20,
          "panels": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Endpoints that the exporter checks. TLS, authentication, and DNS failures count as monitoring problems, not as member failures. Known issues are etcd bugs that a later release fixes. Alert: EtcdMonitoringDegraded.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "thresholds"
                  },
                  "custom": {
                    "align": "left",
                    "cellOptions": {
                      "type": "auto"
                    },
                    "inspect": false,
                    "minWidth": 70
                  },
                  "noValue": "needs the exporter",
                  "thresholds": {
                    "mode": "absolute",
                    "steps": [
                      {
                        "color": "transparent",
                        "value": null
                      }
                    ]
                  }
                },
                "overrides": [
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Member"
                    },
                    "properties": [
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "URL"
                    },
                    "properties": [
                      {
                        "id": "custom.width",
                        "value": 200
                      },
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Version"
                    },
                    "properties": [
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Up"
                    },
                    "properties": [
                      {
                        "id": "custom.cellOptions",
                        "value": {
                          "mode": "basic",
                          "type": "color-background"
                        }
                      },
                      {
                        "id": "mappings",
                        "value": [
                          {
                            "options": {
                              "0": {
                                "color": "#F2CC0C",
                                "text": "no"
                              },
                              "1": {
                                "color": "transparent",
                                "text": "yes"
                              }
                            },
                            "type": "value"
                          }
                        ]
                      },
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Failure"
                    },
                    "properties": [
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Known issues"
                    },
                    "properties": [
                      {
                        "id": "custom.cellOptions",
                        "value": {
                          "mode": "basic",
                          "type": "color-background"
                        }
                      },
                      {
                        "id": "custom.width",
                        "value": 115
                      },
                      {
                        "id": "noValue",
                        "value": "-"
                      },
                      {
                        "id": "thresholds",
                        "value": {
                          "mode": "absolute",
                          "steps": [
                            {
                              "color": "transparent",
                              "value": null
                            },
                            {
                              "color": "#F2CC0C",
                              "value": 1
                            }
                          ]
                        }
                      }
                    ]
                  }
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 0,
                "y": 26
              },
              "id": 2000,
              "interval": "30s",
              "options": {
                "cellHeight": "sm",
                "frameIndex": 0,
                "showHeader": true
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member, url, version, reason) (\n  (etcdops_endpoint_info{cluster=\"$cluster_label\", etcd_job=\"$job_label\", } or 0 * etcdops_endpoint_failure{cluster=\"$cluster_label\", etcd_job=\"$job_label\", })\n  * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n)",
                  "format": "table",
                  "instant": true,
                  "interval": "30s",
                  "legendFormat": "Endpoints",
                  "range": false,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member, url) (\n  (count without (issue, severity) (etcdops_endpoint_known_issue{cluster=\"$cluster_label\", etcd_job=\"$job_label\", }))\n  * on (cluster, job, namespace, instance, url) group_left (member) instance_url:etcdops_endpoint:info{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n)",
                  "format": "table",
                  "instant": true,
                  "interval": "30s",
                  "legendFormat": "Endpoints",
                  "range": false,
                  "refId": "B"
                }
              ],
              "title": "Endpoints",
              "transformations": [
                {
                  "id": "merge",
                  "options": {
    
                  }
                },
                {
                  "id": "organize",
                  "options": {
                    "excludeByName": {
                      "Time": true
                    },
                    "indexByName": {
                      "Value": 3,
                      "Value #A": 3,
                      "Value #B": 5,
                      "member": 0,
                      "reason": 4,
                      "url": 1,
                      "version": 2
                    },
                    "renameByName": {
                      "Value": "Up",
                      "Value #A": "Up",
                      "Value #B": "Known issues",
                      "member": "Member",
                      "reason": "Failure",
                      "url": "URL",
                      "version": "Version"
                    }
                  }
                },
                {
                  "id": "sortBy",
                  "options": {
                    "sort": [
                      {
                        "desc": false,
                        "field": "Member"
                      }
                    ]
                  }
                },
                {
                  "id": "sortBy",
                  "options": {
                    "sort": [
                      {
                        "desc": false,
                        "field": "Up"
                      }
                    ]
                  }
                }
              ],
              "transparent": false,
              "type": "table"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "All members, including learners and members that have never started. Alert: EtcdMemberNotJoined.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "thresholds"
                  },
                  "custom": {
                    "align": "left",
                    "cellOptions": {
                      "type": "auto"
                    },
                    "inspect": false,
                    "minWidth": 70
                  },
                  "noValue": "needs the exporter",
                  "thresholds": {
                    "mode": "absolute",
                    "steps": [
                      {
                        "color": "transparent",
                        "value": null
                      }
                    ]
                  }
                },
                "overrides": [
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Member"
                    },
                    "properties": [
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "ID"
                    },
                    "properties": [
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Learner"
                    },
                    "properties": [
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Started"
                    },
                    "properties": [
                      {
                        "id": "custom.cellOptions",
                        "value": {
                          "mode": "basic",
                          "type": "color-background"
                        }
                      },
                      {
                        "id": "mappings",
                        "value": [
                          {
                            "options": {
                              "0": {
                                "color": "#F2CC0C",
                                "text": "no"
                              },
                              "1": {
                                "color": "transparent",
                                "text": "yes"
                              }
                            },
                            "type": "value"
                          }
                        ]
                      },
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  }
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 12,
                "y": 26
              },
              "id": 2001,
              "interval": "30s",
              "options": {
                "cellHeight": "sm",
                "frameIndex": 0,
                "showHeader": true
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (member, member_id, learner) (etcdops_member_info{cluster=\"$cluster_label\", etcd_job=\"$job_label\", })\n* on (member_id) group_left max by (member_id) (etcdops_member_started{cluster=\"$cluster_label\", etcd_job=\"$job_label\", })",
                  "format": "table",
                  "instant": true,
                  "interval": "30s",
                  "legendFormat": "Member list",
                  "range": false,
                  "refId": "A"
                }
              ],
              "title": "Member list",
              "transformations": [
                {
                  "id": "merge",
                  "options": {
    
                  }
                },
                {
                  "id": "organize",
                  "options": {
                    "excludeByName": {
                      "Time": true
                    },
                    "indexByName": {
                      "Value": 3,
                      "Value #A": 3,
                      "learner": 2,
                      "member": 0,
                      "member_id": 1
                    },
                    "renameByName": {
                      "Value": "Started",
                      "Value #A": "Started",
                      "learner": "Learner",
                      "member": "Member",
                      "member_id": "ID"
                    }
                  }
                },
                {
                  "id": "sortBy",
                  "options": {
                    "sort": [
                      {
                        "desc": false,
                        "field": "Member"
                      }
                    ]
                  }
                },
                {
                  "id": "sortBy",
                  "options": {
                    "sort": [
                      {
                        "desc": false,
                        "field": "Started"
                      }
                    ]
                  }
                }
              ],
              "transparent": false,
              "type": "table"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Time until each certificate expires. CA certificates are listed with the role \"issuer\". Alert: EtcdCertificateExpiring.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "thresholds"
                  },
                  "custom": {
                    "align": "left",
                    "cellOptions": {
                      "type": "auto"
                    },
                    "inspect": false,
                    "minWidth": 70
                  },
                  "noValue": "no TLS, or no exporter",
                  "thresholds": {
                    "mode": "absolute",
                    "steps": [
                      {
                        "color": "transparent",
                        "value": null
                      }
                    ]
                  }
                },
                "overrides": [
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Role"
                    },
                    "properties": [
                      {
                        "id": "custom.width",
                        "value": 90
                      },
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Location"
                    },
                    "properties": [
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Subject"
                    },
                    "properties": [
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Expires in"
                    },
                    "properties": [
                      {
                        "id": "custom.width",
                        "value": 100
                      },
                      {
                        "id": "decimals",
                        "value": 0
                      },
                      {
                        "id": "noValue",
                        "value": "-"
                      },
                      {
                        "id": "unit",
                        "value": "s"
                      }
                    ]
                  }
                ]
              },
              "gridPos": {
                "h": 8,
                "w": 12,
                "x": 0,
                "y": 32
              },
              "id": 2002,
              "interval": "30s",
              "options": {
                "cellHeight": "sm",
                "frameIndex": 0,
                "showHeader": true
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "min by (role, url, subject) (cluster_certificate:etcdops_seconds_left:min{cluster=\"$cluster_label\", etcd_job=\"$job_label\"})",
                  "format": "table",
                  "instant": true,
                  "interval": "30s",
                  "legendFormat": "Certificates",
                  "range": false,
                  "refId": "A"
                }
              ],
              "title": "Certificates",
              "transformations": [
                {
                  "id": "merge",
                  "options": {
    
                  }
                },
                {
                  "id": "organize",
                  "options": {
                    "excludeByName": {
                      "Time": true
                    },
                    "indexByName": {
                      "Value": 3,
                      "Value #A": 3,
                      "role": 0,
                      "subject": 2,
                      "url": 1
                    },
                    "renameByName": {
                      "Value": "Expires in",
                      "Value #A": "Expires in",
                      "role": "Role",
                      "subject": "Subject",
                      "url": "Location"
                    }
                  }
                },
                {
                  "id": "sortBy",
                  "options": {
                    "sort": [
                      {
                        "desc": false,
                        "field": "Expires in"
                      }
                    ]
                  }
                }
              ],
              "transparent": false,
              "type": "table"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Whether all exporters are being scraped and their collectors are succeeding. Alerts: EtcdExporterDown, EtcdMonitoringDegraded.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "fixedColor": "#8E8E8E",
                    "mode": "fixed"
                  },
                  "custom": {
                    "fillOpacity": 100,
                    "lineWidth": 0
                  },
                  "mappings": [
                    {
                      "options": {
                        "0": {
                          "color": "#F2CC0C",
                          "text": "failing"
                        },
                        "1": {
                          "color": "#009E73",
                          "text": "working"
                        }
                      },
                      "type": "value"
                    }
                  ],
                  "noValue": "needs the exporter",
                  "unit": "none"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 8,
                "w": 12,
                "x": 12,
                "y": 32
              },
              "id": 2003,
              "interval": "30s",
              "options": {
                "alignValue": "left",
                "legend": {
                  "calcs": [
    
                  ],
                  "displayMode": "list",
                  "placement": "bottom",
                  "showLegend": false
                },
                "mergeValues": true,
                "rowHeight": 0.8,
                "showValue": "auto",
                "tooltip": {
                  "mode": "single",
                  "sort": "none"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "0 * group(instance:etcdops_exporter:down{cluster=\"$cluster_label\", etcd_job=\"$job_label\"})\nor group(etcdops_endpoint_up{cluster=\"$cluster_label\", etcd_job=\"$job_label\", })\nor 0 * group(cluster:etcdops_exporter:expected{cluster=\"$cluster_label\", etcd_job=\"$job_label\"})",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "scrape",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "min by (collector) (etcdops_exporter_collector_success{cluster=\"$cluster_label\", etcd_job=\"$job_label\", })",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{collector}}",
                  "range": true,
                  "refId": "B"
                }
              ],
              "title": "Exporter",
              "transparent": false,
              "type": "state-timeline"
            }
          ],
          "title": "Endpoints and certificates (with the exporter)",
          "type": "row"
        },
        {
          "collapsed": true,
          "gridPos": {
            "h": 1,
            "w": 24,
            "x": 0,
            "y": 26
          },
          "id": 21,
          "panels": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "State of each backup store. The Age column shows the age of the newest backup that is valid or accepted without full verification. Alerts: EtcdBackupStale, EtcdBackupInvalid.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "thresholds"
                  },
                  "custom": {
                    "align": "left",
                    "cellOptions": {
                      "type": "auto"
                    },
                    "inspect": false,
                    "minWidth": 70
                  },
                  "noValue": "no store is configured",
                  "thresholds": {
                    "mode": "absolute",
                    "steps": [
                      {
                        "color": "transparent",
                        "value": null
                      }
                    ]
                  }
                },
                "overrides": [
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Store"
                    },
                    "properties": [
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Age"
                    },
                    "properties": [
                      {
                        "id": "custom.cellOptions",
                        "value": {
                          "mode": "basic",
                          "type": "color-background"
                        }
                      },
                      {
                        "id": "decimals",
                        "value": 0
                      },
                      {
                        "id": "mappings",
                        "value": [
                          {
                            "options": {
                              "10000000000": {
                                "color": "#F2CC0C",
                                "text": "never"
                              }
                            },
                            "type": "value"
                          }
                        ]
                      },
                      {
                        "id": "noValue",
                        "value": "-"
                      },
                      {
                        "id": "unit",
                        "value": "s"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Recent"
                    },
                    "properties": [
                      {
                        "id": "custom.cellOptions",
                        "value": {
                          "mode": "basic",
                          "type": "color-background"
                        }
                      },
                      {
                        "id": "mappings",
                        "value": [
                          {
                            "options": {
                              "0": {
                                "color": "#F2CC0C",
                                "text": "no"
                              },
                              "1": {
                                "color": "transparent",
                                "text": "yes"
                              }
                            },
                            "type": "value"
                          }
                        ]
                      },
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Readable"
                    },
                    "properties": [
                      {
                        "id": "custom.cellOptions",
                        "value": {
                          "mode": "basic",
                          "type": "color-background"
                        }
                      },
                      {
                        "id": "mappings",
                        "value": [
                          {
                            "options": {
                              "0": {
                                "color": "#F2CC0C",
                                "text": "no"
                              },
                              "1": {
                                "color": "transparent",
                                "text": "yes"
                              }
                            },
                            "type": "value"
                          }
                        ]
                      },
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Valid"
                    },
                    "properties": [
                      {
                        "id": "custom.cellOptions",
                        "value": {
                          "mode": "basic",
                          "type": "color-background"
                        }
                      },
                      {
                        "id": "mappings",
                        "value": [
                          {
                            "options": {
                              "0": {
                                "color": "#F2CC0C",
                                "text": "no"
                              },
                              "1": {
                                "color": "transparent",
                                "text": "yes"
                              }
                            },
                            "type": "value"
                          }
                        ]
                      },
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Restored"
                    },
                    "properties": [
                      {
                        "id": "custom.cellOptions",
                        "value": {
                          "mode": "basic",
                          "type": "color-background"
                        }
                      },
                      {
                        "id": "mappings",
                        "value": [
                          {
                            "options": {
                              "0": {
                                "color": "#F2CC0C",
                                "text": "no"
                              },
                              "1": {
                                "color": "transparent",
                                "text": "yes"
                              }
                            },
                            "type": "value"
                          }
                        ]
                      },
                      {
                        "id": "noValue",
                        "value": "-"
                      }
                    ]
                  },
                  {
                    "matcher": {
                      "id": "byName",
                      "options": "Size"
                    },
                    "properties": [
                      {
                        "id": "noValue",
                        "value": "-"
                      },
                      {
                        "id": "unit",
                        "value": "bytes"
                      }
                    ]
                  }
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 0,
                "y": 27
              },
              "id": 2100,
              "interval": "30s",
              "options": {
                "cellHeight": "sm",
                "frameIndex": 0,
                "showHeader": true
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (store) (time() - cluster_store:etcdops_backup_timestamp_seconds:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\nor 10000000000 + 0 * cluster_store:etcdops_backup_interval_seconds:max{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}\n)",
                  "format": "table",
                  "instant": true,
                  "interval": "30s",
                  "legendFormat": "Backups",
                  "range": false,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (store) (cluster_store:etcdops_backup_age:intervals{cluster=\"$cluster_label\", etcd_job=\"$job_label\"}) <= bool 2",
                  "format": "table",
                  "instant": true,
                  "interval": "30s",
                  "legendFormat": "Backups",
                  "range": false,
                  "refId": "B"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "min by (store) (cluster_store:etcdops_backup_store_up:min{cluster=\"$cluster_label\", etcd_job=\"$job_label\"})",
                  "format": "table",
                  "instant": true,
                  "interval": "30s",
                  "legendFormat": "Backups",
                  "range": false,
                  "refId": "C"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "min by (store) (etcdops_backup_verified{cluster=\"$cluster_label\", etcd_job=\"$job_label\", } unless on (cluster, job, namespace, instance, store) instance_store:etcdops_backup:superseded\n)",
                  "format": "table",
                  "instant": true,
                  "interval": "30s",
                  "legendFormat": "Backups",
                  "range": false,
                  "refId": "D"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "min by (store) (etcdops_backup_restore_drill_success{cluster=\"$cluster_label\", etcd_job=\"$job_label\", } unless on (cluster, job, namespace, instance, store) instance_store:etcdops_drill:superseded\n)",
                  "format": "table",
                  "instant": true,
                  "interval": "30s",
                  "legendFormat": "Backups",
                  "range": false,
                  "refId": "E"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (store) (etcdops_backup_size_bytes{cluster=\"$cluster_label\", etcd_job=\"$job_label\", } unless on (cluster, job, namespace, instance, store) instance_store:etcdops_backup:superseded\n)",
                  "format": "table",
                  "instant": true,
                  "interval": "30s",
                  "legendFormat": "Backups",
                  "range": false,
                  "refId": "F"
                }
              ],
              "title": "Backups",
              "transformations": [
                {
                  "id": "merge",
                  "options": {
    
                  }
                },
                {
                  "id": "organize",
                  "options": {
                    "excludeByName": {
                      "Time": true
                    },
                    "indexByName": {
                      "Value": 1,
                      "Value #A": 1,
                      "Value #B": 2,
                      "Value #C": 3,
                      "Value #D": 4,
                      "Value #E": 5,
                      "Value #F": 6,
                      "store": 0
                    },
                    "renameByName": {
                      "Value": "Age",
                      "Value #A": "Age",
                      "Value #B": "Recent",
                      "Value #C": "Readable",
                      "Value #D": "Valid",
                      "Value #E": "Restored",
                      "Value #F": "Size",
                      "store": "Store"
                    }
                  }
                },
                {
                  "id": "sortBy",
                  "options": {
                    "sort": [
                      {
                        "desc": true,
                        "field": "Age"
                      }
                    ]
                  }
                }
              ],
              "transparent": false,
              "type": "table"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Time to restore a backup, as measured by restore drills in the last 12 weeks. The time covers downloading, verifying, and restoring the snapshot, and then starting etcd and, if the drill uses it, kube-apiserver.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "drawStyle": "line",
                    "fillOpacity": 70,
                    "lineWidth": 2,
                    "showPoints": "never",
                    "stacking": {
                      "group": "A",
                      "mode": "normal"
                    }
                  },
                  "min": 0,
                  "noValue": "no restore drill results",
                  "unit": "s"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 12,
                "x": 12,
                "y": 27
              },
              "id": 2101,
              "interval": "30s",
              "options": {
                "legend": {
                  "calcs": [
                    "lastNotNull"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Last *",
                  "sortDesc": true
                },
                "tooltip": {
                  "mode": "multi",
                  "sort": "desc"
                }
              },
              "targets": [
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by (store, phase) (etcdops_backup_restore_drill_recovery_seconds{cluster=\"$cluster_label\", etcd_job=\"$job_label\", } unless on (cluster, job, namespace, instance, store) instance_store:etcdops_drill:superseded\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{store}}: {{phase}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "timeFrom": "12w",
              "title": "Recovery time",
              "transparent": false,
              "type": "timeseries"
            }
          ],
          "title": "Backups (with a backup store)",
          "type": "row"
        }
      ],
      "refresh": "30s",
      "schemaVersion": 39,
      "tags": [
        "etcd",
        "etcdops"
      ],
      "templating": {
        "list": [
          {
            "label": "Data source",
            "name": "datasource",
            "query": "prometheus",
            "refresh": 1,
            "type": "datasource"
          },
          {
            "datasource": {
              "type": "prometheus",
              "uid": "${datasource}"
            },
            "includeAll": false,
            "label": "Cluster",
            "multi": false,
            "name": "cluster",
            "query": "query_result(group by (name) (max by (name, cluster, etcd_job) (label_replace(label_replace(label_join(   cluster:etcdops_known:info{}   or on (cluster)   group by (cluster) (ALERTS{alertname=\"EtcdExporterDown\", cluster!=\"\", }),   \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\" )) ))",
            "refresh": 2,
            "regex": "/\"(.+)\"/",
            "sort": 1,
            "type": "query"
          },
          {
            "datasource": {
              "type": "prometheus",
              "uid": "${datasource}"
            },
            "hide": 2,
            "includeAll": false,
            "label": "cluster",
            "multi": false,
            "name": "cluster_label",
            "query": "query_result(group by (cluster) (max by (name, cluster, etcd_job) (label_replace(label_replace(label_join(   cluster:etcdops_known:info{}   or on (cluster)   group by (cluster) (ALERTS{alertname=\"EtcdExporterDown\", cluster!=\"\", }),   \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\" )) and on (name) label_replace(vector(1), \"name\", \"$cluster\", \"\", \"\")))",
            "refresh": 2,
            "regex": "/\"(.+)\"/",
            "skipUrlSync": true,
            "sort": 1,
            "type": "query"
          },
          {
            "datasource": {
              "type": "prometheus",
              "uid": "${datasource}"
            },
            "hide": 2,
            "includeAll": false,
            "label": "etcd_job",
            "multi": false,
            "name": "job_label",
            "query": "query_result(group by (etcd_job) (max by (name, cluster, etcd_job) (label_replace(label_replace(label_join(   cluster:etcdops_known:info{}   or on (cluster)   group by (cluster) (ALERTS{alertname=\"EtcdExporterDown\", cluster!=\"\", }),   \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\" )) and on (name) label_replace(vector(1), \"name\", \"$cluster\", \"\", \"\")))",
            "refresh": 2,
            "regex": "/\"(.+)\"/",
            "skipUrlSync": true,
            "sort": 1,
            "type": "query"
          }
        ]
      },
      "time": {
        "from": "now-3h",
        "to": "now"
      },
      "timezone": "browser",
      "title": "etcd / Details",
      "uid": "etcdops-details",
      "version": 1
    }
kind: "ConfigMap"
metadata:
  labels:
    grafana_dashboard: "1"
  name: "etcdops-details"
  namespace: "etcdops"
---
apiVersion: "v1"
data:
  etcdops-overview.json: |
    {
      "annotations": {
        "list": [
    
        ]
      },
      "description": "Status and alerts of all etcd clusters.",
      "editable": true,
      "graphTooltip": 1,
      "links": [
        {
          "asDropdown": true,
          "icon": "doc",
          "includeVars": true,
          "keepTime": true,
          "tags": [
            "etcd",
            "etcdops"
          ],
          "targetBlank": false,
          "title": "etcd dashboards",
          "tooltip": "",
          "type": "dashboards"
        },
        {
          "asDropdown": false,
          "icon": "doc",
          "includeVars": false,
          "keepTime": false,
          "tags": [
    
          ],
          "targetBlank": true,
          "title": "Runbooks",
          "tooltip": "",
          "type": "link",
          "url": "https://github.com/etcdops/etcdops/blob/main/docs/runbooks"
        },
        {
          "asDropdown": false,
          "icon": "doc",
          "includeVars": false,
          "keepTime": false,
          "tags": [
    
          ],
          "targetBlank": true,
          "title": "Help",
          "tooltip": "",
          "type": "link",
          "url": "https://github.com/etcdops/etcdops/blob/main/docs/dashboards.md"
        }
      ],
      "panels": [
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "All clusters, worst status first. Click a name to open its details. Backup is the age of the newest valid or unverified backup in the store that is furthest behind, and TLS is the time until the first certificate expires. The status is one of:\n\n- **down**: All members are unhealthy.\n- **critical**: An alarm is active or a critical alert is firing.\n- **degraded**: A member is unhealthy.\n- **unknown**: The health of a member is not known.\n- **warning**: A warning alert is firing.\n- **pending**: An alert is pending, but not yet firing.\n- **no alerts**: No alert is active, but member health is unknown because only API server metrics are available.\n- **healthy**: All members are healthy, and no alert is firing or pending.\n",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "custom": {
                "align": "left",
                "cellOptions": {
                  "type": "auto"
                },
                "inspect": false,
                "minWidth": 70
              },
              "noValue": "No clusters found. Are the rules in alerts/ loaded?",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "transparent",
                    "value": null
                  }
                ]
              }
            },
            "overrides": [
              {
                "matcher": {
                  "id": "byName",
                  "options": "Cluster"
                },
                "properties": [
                  {
                    "id": "custom.width",
                    "value": 185
                  },
                  {
                    "id": "links",
                    "value": [
                      {
                        "title": "Details",
                        "url": "/d/etcdops-details?var-datasource=${datasource}&var-cluster=${__value.raw:percentencode}&${__url_time_range}"
                      }
                    ]
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Status"
                },
                "properties": [
                  {
                    "id": "custom.cellOptions",
                    "value": {
                      "mode": "basic",
                      "type": "color-background"
                    }
                  },
                  {
                    "id": "mappings",
                    "value": [
                      {
                        "options": {
                          "0": {
                            "color": "#009E73",
                            "text": "healthy"
                          },
                          "1": {
                            "color": "#8E8E8E",
                            "text": "no alerts"
                          },
                          "2": {
                            "color": "#3274D9",
                            "text": "pending"
                          },
                          "3": {
                            "color": "#F2CC0C",
                            "text": "warning"
                          },
                          "4": {
                            "color": "#8E8E8E",
                            "text": "unknown"
                          },
                          "5": {
                            "color": "#FF780A",
                            "text": "degraded"
                          },
                          "6": {
                            "color": "#E02F44",
                            "text": "critical"
                          },
                          "7": {
                            "color": "#E02F44",
                            "text": "down"
                          }
                        },
                        "type": "value"
                      }
                    ]
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Healthy"
                },
                "properties": [
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Unhealthy"
                },
                "properties": [
                  {
                    "id": "custom.cellOptions",
                    "value": {
                      "mode": "basic",
                      "type": "color-background"
                    }
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  },
                  {
                    "id": "thresholds",
                    "value": {
                      "mode": "absolute",
                      "steps": [
                        {
                          "color": "transparent",
                          "value": null
                        },
                        {
                          "color": "#F2CC0C",
                          "value": 1
                        }
                      ]
                    }
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Alarm"
                },
                "properties": [
                  {
                    "id": "custom.cellOptions",
                    "value": {
                      "mode": "basic",
                      "type": "color-background"
                    }
                  },
                  {
                    "id": "mappings",
                    "value": [
                      {
                        "options": {
                          "-1": {
                            "color": "transparent",
                            "text": "none seen"
                          },
                          "0": {
                            "color": "transparent",
                            "text": "none"
                          },
                          "1": {
                            "color": "#E02F44",
                            "text": "NOSPACE"
                          },
                          "2": {
                            "color": "#E02F44",
                            "text": "CORRUPT"
                          }
                        },
                        "type": "value"
                      }
                    ]
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Quota"
                },
                "properties": [
                  {
                    "id": "custom.cellOptions",
                    "value": {
                      "mode": "basic",
                      "type": "color-background"
                    }
                  },
                  {
                    "id": "decimals",
                    "value": 0
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  },
                  {
                    "id": "thresholds",
                    "value": {
                      "mode": "absolute",
                      "steps": [
                        {
                          "color": "transparent",
                          "value": null
                        },
                        {
                          "color": "#F2CC0C",
                          "value": 0.75
                        },
                        {
                          "color": "#E02F44",
                          "value": 0.9
                        }
                      ]
                    }
                  },
                  {
                    "id": "unit",
                    "value": "percentunit"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Backup"
                },
                "properties": [
                  {
                    "id": "custom.cellOptions",
                    "value": {
                      "mode": "basic",
                      "type": "color-background"
                    }
                  },
                  {
                    "id": "decimals",
                    "value": 0
                  },
                  {
                    "id": "mappings",
                    "value": [
                      {
                        "options": {
                          "10000000000": {
                            "color": "#F2CC0C",
                            "text": "never"
                          }
                        },
                        "type": "value"
                      }
                    ]
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  },
                  {
                    "id": "unit",
                    "value": "s"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "TLS"
                },
                "properties": [
                  {
                    "id": "decimals",
                    "value": 0
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  },
                  {
                    "id": "unit",
                    "value": "s"
                  }
                ]
              }
            ]
          },
          "gridPos": {
            "h": 20,
            "w": 14,
            "x": 0,
            "y": 0
          },
          "id": 1,
          "interval": "30s",
          "options": {
            "cellHeight": "sm",
            "frameIndex": 0,
            "showHeader": true
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (name) (label_replace(label_replace(label_join(\n  7 * group by (cluster, etcd_job) (max by (cluster, etcd_job) (cluster_member:etcdops_healthy:max{cluster=~\"$clusters\"} == 0\n  or\n  cluster_member:etcdops_healthy:max{cluster=~\"$clusters\"}\n  and on (cluster, etcd_job, member) (etcdops_member_healthy{cluster=~\"$clusters\", } or cluster_member:etcd_healthy:max{cluster=~\"$clusters\"})\n  or\n  0.5 * group by (cluster, etcd_job, member) (\n    cluster_member:etcdops_healthy:max{cluster=~\"$clusters\"}\n    or etcdops_member_info{learner=\"false\", cluster=~\"$clusters\", }\n    or on (cluster, etcd_job) instance_url:etcdops_endpoint:info{cluster=~\"$clusters\"}\n  )\n  ) == 0)\n  or\n  max by (cluster, etcd_job) (\n    6 * (cluster_member_alarm:etcdops_alarm_active:max{cluster=~\"$clusters\"} == 1)\n    or\n    label_replace(\n      5 * group by (cluster, etcd_job) (cluster:etcdops_unhealthy:sum{cluster=~\"$clusters\"} > 0)\n      or 4 * group by (cluster, etcd_job) (cluster_member_id:etcd_peer_connected:max{etcd_job!=\"\", cluster=~\"$clusters\"} == 1\n  unless on (cluster, etcd_job, server_id) cluster_member:etcd_server_id:info\n  )\n      or 4 * (min by (cluster, etcd_job) (cluster_member:etcdops_healthy:max{cluster=~\"$clusters\"} == 0\n  or\n  cluster_member:etcdops_healthy:max{cluster=~\"$clusters\"}\n  and on (cluster, etcd_job, member) (etcdops_member_healthy{cluster=~\"$clusters\", } or cluster_member:etcd_healthy:max{cluster=~\"$clusters\"})\n  or\n  0.5 * group by (cluster, etcd_job, member) (\n    cluster_member:etcdops_healthy:max{cluster=~\"$clusters\"}\n    or etcdops_member_info{learner=\"false\", cluster=~\"$clusters\", }\n    or on (cluster, etcd_job) instance_url:etcdops_endpoint:info{cluster=~\"$clusters\"}\n  )\n  ) < bool 1)\n      or group by (cluster, etcd_job) (cluster:apiserver_storage_size_bytes:unmonitored{cluster=~\"$clusters\"} unless cluster:etcdops_exporter:expected)\n      or 4 * (cluster:etcdops_known:info{cluster=~\"$clusters\"}\n  or on (cluster)\n  group by (cluster) (ALERTS{alertname=\"EtcdExporterDown\", cluster!=\"\", cluster=~\"$clusters\"})\n  ),\n      \"from\", \"members\", \"\", \"\"\n    )\n    or\n    (6 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", severity=\"critical\"}\n  or 3 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\"}\n  or 2 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"pending\"}\n  ) and on (cluster, etcd_job) cluster:etcdops_known:info{cluster=~\"$clusters\"}\n    or\n    cluster:etcdops_known:info{cluster=~\"$clusters\"} * on () group_left max((6 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", severity=\"critical\"}\n  or 3 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\"}\n  or 2 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"pending\"}\n  )\n  unless on (cluster, etcd_job) (cluster:etcdops_known:info or ALERTS{alertname=\"EtcdExporterDown\", cluster!=\"\"})\n   and on () etcdops:single_cluster:info)\n    or\n    cluster:etcdops_known:info{cluster=~\"$clusters\"} * on (cluster) group_left max by (cluster) ((6 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", severity=\"critical\"}\n  or 3 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\"}\n  or 2 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"pending\"}\n  )\n  unless on (cluster, etcd_job) (cluster:etcdops_known:info or ALERTS{alertname=\"EtcdExporterDown\", cluster!=\"\"})\n  )\n  ),\n  \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n))",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Clusters",
              "range": false,
              "refId": "A"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (name) (label_replace(label_replace(label_join(\n  sum by (cluster, etcd_job) (floor((cluster_member:etcdops_healthy:max{cluster=~\"$clusters\"} == 0\n  or\n  cluster_member:etcdops_healthy:max{cluster=~\"$clusters\"}\n  and on (cluster, etcd_job, member) (etcdops_member_healthy{cluster=~\"$clusters\", } or cluster_member:etcd_healthy:max{cluster=~\"$clusters\"})\n  or\n  0.5 * group by (cluster, etcd_job, member) (\n    cluster_member:etcdops_healthy:max{cluster=~\"$clusters\"}\n    or etcdops_member_info{learner=\"false\", cluster=~\"$clusters\", }\n    or on (cluster, etcd_job) instance_url:etcdops_endpoint:info{cluster=~\"$clusters\"}\n  )\n  ) != 0.5)),\n  \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n))",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Clusters",
              "range": false,
              "refId": "B"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (name) (label_replace(label_replace(label_join(\n  sum by (cluster, etcd_job) (1 - ((cluster_member:etcdops_healthy:max{cluster=~\"$clusters\"} == 0\n  or\n  cluster_member:etcdops_healthy:max{cluster=~\"$clusters\"}\n  and on (cluster, etcd_job, member) (etcdops_member_healthy{cluster=~\"$clusters\", } or cluster_member:etcd_healthy:max{cluster=~\"$clusters\"})\n  or\n  0.5 * group by (cluster, etcd_job, member) (\n    cluster_member:etcdops_healthy:max{cluster=~\"$clusters\"}\n    or etcdops_member_info{learner=\"false\", cluster=~\"$clusters\", }\n    or on (cluster, etcd_job) instance_url:etcdops_endpoint:info{cluster=~\"$clusters\"}\n  )\n  ) != 0.5)),\n  \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n))",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Clusters",
              "range": false,
              "refId": "C"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (name) (label_replace(label_replace(label_join(\n  2 * cluster_member_alarm:etcdops_alarm_active:max{alarm=\"CORRUPT\", cluster=~\"$clusters\"}\n  or cluster_member_alarm:etcdops_alarm_active:max{alarm=\"NOSPACE\", cluster=~\"$clusters\"},\n  \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n))",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Clusters",
              "range": false,
              "refId": "D"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (name) (label_replace(label_replace(label_join(\n  cluster_member:etcdops_quota:used{cluster=~\"$clusters\"},\n  \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n))",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Clusters",
              "range": false,
              "refId": "E"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (name) (label_replace(label_replace(label_join(\n  time() - cluster_store:etcdops_backup_timestamp_seconds:max{cluster=~\"$clusters\"}\n  or 10000000000 + 0 * cluster_store:etcdops_backup_interval_seconds:max{cluster=~\"$clusters\"},\n  \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n))",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Clusters",
              "range": false,
              "refId": "F"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (name) (label_replace(label_replace(label_join(\n  min by (cluster) (cluster_certificate:etcdops_seconds_left:min{cluster=~\"$clusters\"}),\n  \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n))",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Clusters",
              "range": false,
              "refId": "G"
            }
          ],
          "title": "Clusters",
          "transformations": [
            {
              "id": "merge",
              "options": {
    
              }
            },
            {
              "id": "organize",
              "options": {
                "excludeByName": {
                  "Time": true
                },
                "indexByName": {
                  "Value": 1,
                  "Value #A": 1,
                  "Value #B": 2,
                  "Value #C": 3,
                  "Value #D": 4,
                  "Value #E": 5,
                  "Value #F": 6,
                  "Value #G": 7,
                  "name": 0
                },
                "renameByName": {
                  "Value": "Status",
                  "Value #A": "Status",
                  "Value #B": "Healthy",
                  "Value #C": "Unhealthy",
                  "Value #D": "Alarm",
                  "Value #E": "Quota",
                  "Value #F": "Backup",
                  "Value #G": "TLS",
                  "name": "Cluster"
                }
              }
            },
            {
              "id": "sortBy",
              "options": {
                "sort": [
                  {
                    "desc": false,
                    "field": "Cluster"
                  }
                ]
              }
            },
            {
              "id": "sortBy",
              "options": {
                "sort": [
                  {
                    "desc": true,
                    "field": "Status"
                  }
                ]
              }
            }
          ],
          "transparent": false,
          "type": "table"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "Firing alerts, followed by pending alerts. Click an alert name to open its runbook.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "custom": {
                "align": "left",
                "cellOptions": {
                  "type": "auto"
                },
                "inspect": false,
                "minWidth": 70
              },
              "noValue": "no alert is firing or pending",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "transparent",
                    "value": null
                  }
                ]
              }
            },
            "overrides": [
              {
                "matcher": {
                  "id": "byName",
                  "options": "State"
                },
                "properties": [
                  {
                    "id": "custom.cellOptions",
                    "value": {
                      "mode": "basic",
                      "type": "color-background"
                    }
                  },
                  {
                    "id": "custom.width",
                    "value": 80
                  },
                  {
                    "id": "mappings",
                    "value": [
                      {
                        "options": {
                          "0": {
                            "color": "#009E73",
                            "text": "healthy"
                          },
                          "1": {
                            "color": "#8E8E8E",
                            "text": "no alerts"
                          },
                          "2": {
                            "color": "#3274D9",
                            "text": "pending"
                          },
                          "3": {
                            "color": "#F2CC0C",
                            "text": "warning"
                          },
                          "4": {
                            "color": "#8E8E8E",
                            "text": "unknown"
                          },
                          "5": {
                            "color": "#FF780A",
                            "text": "degraded"
                          },
                          "6": {
                            "color": "#E02F44",
                            "text": "critical"
                          },
                          "7": {
                            "color": "#E02F44",
                            "text": "down"
                          }
                        },
                        "type": "value"
                      }
                    ]
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Alert"
                },
                "properties": [
                  {
                    "id": "custom.width",
                    "value": 215
                  },
                  {
                    "id": "links",
                    "value": [
                      {
                        "targetBlank": true,
                        "title": "Runbook",
                        "url": "https://github.com/etcdops/etcdops/blob/main/docs/runbooks/${__value.raw}.md"
                      }
                    ]
                  },
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Cluster"
                },
                "properties": [
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Subject"
                },
                "properties": [
                  {
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              }
            ]
          },
          "gridPos": {
            "h": 20,
            "w": 10,
            "x": 14,
            "y": 0
          },
          "id": 2,
          "interval": "30s",
          "options": {
            "cellHeight": "sm",
            "frameIndex": 0,
            "showHeader": true
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (name, alertname, subject) (label_replace(label_replace(label_join(\n  label_replace(label_join(\n    label_replace((6 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", severity=\"critical\"}\n    or 3 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\"}\n    or 2 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"pending\"}\n    ) and ALERTS{cluster=~\"$clusters|\"}, \"peer\", \"to $1\", \"peer\", \"(.+)\"),\n    \"subject\", \" \", \"member\", \"member_id\", \"peer\", \"disk\", \"group\", \"store\", \"role\", \"subject\", \"url\", \"of\", \"action\", \"check\", \"reason\", \"collector\", \"prefix\"\n  ), \"subject\", \"$1\", \"subject\", \" *(.*?) *\"),\n  \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"\", \"name\", \"\"\n))",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Alerts",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Alerts",
          "transformations": [
            {
              "id": "merge",
              "options": {
    
              }
            },
            {
              "id": "organize",
              "options": {
                "excludeByName": {
                  "Time": true
                },
                "indexByName": {
                  "Value": 0,
                  "Value #A": 0,
                  "alertname": 1,
                  "name": 2,
                  "subject": 3
                },
                "renameByName": {
                  "Value": "State",
                  "Value #A": "State",
                  "alertname": "Alert",
                  "name": "Cluster",
                  "subject": "Subject"
                }
              }
            },
            {
              "id": "sortBy",
              "options": {
                "sort": [
                  {
                    "desc": false,
                    "field": "Cluster"
                  }
                ]
              }
            },
            {
              "id": "sortBy",
              "options": {
                "sort": [
                  {
                    "desc": true,
                    "field": "State"
                  }
                ]
              }
            }
          ],
          "transparent": false,
          "type": "table"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "The eight clusters with the most unhealthy members.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "palette-classic"
              },
              "custom": {
                "axisSoftMax": 3,
                "drawStyle": "line",
                "lineWidth": 2,
                "showPoints": "never"
              },
              "decimals": 0,
              "min": 0,
              "noValue": "no data",
              "unit": "short"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 8,
            "w": 8,
            "x": 0,
            "y": 20
          },
          "id": 3,
          "interval": "30s",
          "options": {
            "legend": {
              "calcs": [
                "lastNotNull"
              ],
              "displayMode": "table",
              "placement": "right",
              "showLegend": true,
              "sortBy": "Last *",
              "sortDesc": true
            },
            "tooltip": {
              "mode": "multi",
              "sort": "desc"
            }
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "(max by (name) (label_replace(label_replace(label_join(\n    cluster:etcdops_unhealthy:sum{cluster=~\"$clusters\"},\n    \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n  )))\nand topk(8, max_over_time((max by (name) (label_replace(label_replace(label_join(\n    cluster:etcdops_unhealthy:sum{cluster=~\"$clusters\"},\n    \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n  )))[$__range:$__interval] @ end()))",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{name}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Unhealthy members",
          "transparent": false,
          "type": "timeseries"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "The eight clusters with the highest quota usage. The dashed lines are the EtcdQuotaLow thresholds.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "palette-classic"
              },
              "custom": {
                "axisSoftMax": 1,
                "drawStyle": "line",
                "lineWidth": 2,
                "showPoints": "never",
                "thresholdsStyle": {
                  "mode": "dashed"
                }
              },
              "min": 0,
              "noValue": "no data",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "transparent",
                    "value": null
                  },
                  {
                    "color": "#F2CC0C",
                    "value": 0.75
                  },
                  {
                    "color": "#E02F44",
                    "value": 0.9
                  }
                ]
              },
              "unit": "percentunit"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 8,
            "w": 8,
            "x": 8,
            "y": 20
          },
          "id": 4,
          "interval": "30s",
          "options": {
            "legend": {
              "calcs": [
                "lastNotNull"
              ],
              "displayMode": "table",
              "placement": "right",
              "showLegend": true,
              "sortBy": "Last *",
              "sortDesc": true
            },
            "tooltip": {
              "mode": "multi",
              "sort": "desc"
            }
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "(max by (name) (label_replace(label_replace(label_join(\n    cluster_member:etcdops_quota:used{cluster=~\"$clusters\"},\n    \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n  )))\nand topk(8, max_over_time((max by (name) (label_replace(label_replace(label_join(\n    cluster_member:etcdops_quota:used{cluster=~\"$clusters\"},\n    \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n  )))[$__range:$__interval] @ end()))",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{name}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Quota used",
          "transparent": false,
          "type": "timeseries"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "The eight clusters with the highest percentage of failed requests.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "palette-classic"
              },
              "custom": {
                "axisSoftMax": 0.01,
                "drawStyle": "line",
                "lineWidth": 2,
                "showPoints": "never"
              },
              "min": 0,
              "noValue": "needs etcd's own metrics",
              "unit": "percentunit"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 8,
            "w": 8,
            "x": 16,
            "y": 20
          },
          "id": 5,
          "interval": "30s",
          "options": {
            "legend": {
              "calcs": [
                "lastNotNull"
              ],
              "displayMode": "table",
              "placement": "right",
              "showLegend": true,
              "sortBy": "Last *",
              "sortDesc": true
            },
            "tooltip": {
              "mode": "multi",
              "sort": "desc"
            }
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "(max by (name) (label_replace(label_replace(label_join(\n    cluster:etcd_errors:ratio_5m{cluster=~\"$clusters\"},\n    \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n  )))\nand topk(8, max_over_time((max by (name) (label_replace(label_replace(label_join(\n    cluster:etcd_errors:ratio_5m{cluster=~\"$clusters\"},\n    \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n  )))[$__range:$__interval] @ end()))",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{name}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Failed requests",
          "transparent": false,
          "type": "timeseries"
        }
      ],
      "refresh": "30s",
      "schemaVersion": 39,
      "tags": [
        "etcd",
        "etcdops"
      ],
      "templating": {
        "list": [
          {
            "label": "Data source",
            "name": "datasource",
            "query": "prometheus",
            "refresh": 1,
            "type": "datasource"
          },
          {
            "allValue": ".*",
            "current": {
              "text": [
                "All"
              ],
              "value": [
                "$__all"
              ]
            },
            "datasource": {
              "type": "prometheus",
              "uid": "${datasource}"
            },
            "includeAll": true,
            "label": "Clusters",
            "multi": true,
            "name": "clusters",
            "query": "label_values(cluster:etcdops_known:info, cluster)",
            "refresh": 2,
            "regex": "",
            "sort": 1,
            "type": "query"
          }
        ]
      },
      "time": {
        "from": "now-3h",
        "to": "now"
      },
      "timezone": "browser",
      "title": "etcd / Overview",
      "uid": "etcdops-overview",
      "version": 1
    }
kind: "ConfigMap"
metadata:
  labels:
    grafana_dashboard: "1"
  name: "etcdops-overview"
  namespace: "etcdops"

