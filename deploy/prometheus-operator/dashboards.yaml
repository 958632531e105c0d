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
            "expr": "1000 * max by (cluster, action) (\n  etcdops_remediation_last_success_timestamp_seconds{cluster=\"$exporter_cluster\"}\n) > 0\n",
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
            "expr": "max(increase(etcd_server_leader_changes_seen_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[2m]) or changes(etcdops_endpoint_is_leader{cluster=\"$exporter_cluster\"}[2m])) > 0",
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
          "description": "The status describes the members and does not depend on alerts:\n\n- **down**: The cluster has no quorum, or all members are unhealthy.\n- **no writes**: An alarm is active, so etcd rejects writes.\n- **degraded**: A member is unhealthy.\n- **unknown**: The health of a member is not known.\n- **API only**: Only the API server's metrics are available.\n- **healthy**: All members are healthy.\n",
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
                      "text": "API only"
                    },
                    "2": {
                      "color": "#8E8E8E",
                      "text": "unknown"
                    },
                    "3": {
                      "color": "#FF780A",
                      "text": "degraded"
                    },
                    "4": {
                      "color": "#E02F44",
                      "text": "no writes"
                    },
                    "5": {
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
              "expr": "5 * group by () (max by () (max by (member) (etcdops_member_healthy{cluster=\"$exporter_cluster\"})\nor 0.5 * group by (member) (etcdops_member_info{learner=\"false\", cluster=\"$exporter_cluster\"})\nor on () max by (member) (etcdops_endpoint_healthy{check=\"linearizable_read\", cluster=\"$exporter_cluster\"} or on (member) etcdops_endpoint_up{cluster=\"$exporter_cluster\"} * 0 + 0.5)\nor on () max by ($member) (etcd_server_has_leader{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} or 0.5 * up{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"})\n  and on () max_over_time(up{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[6h]) == 1\n) == 0 or max by () (etcdops_cluster_has_quorum{cluster=\"$exporter_cluster\"}) == 0)\nor 4 * group by () ((max by () (2 * etcdops_alarm_active{alarm=\"CORRUPT\", cluster=\"$exporter_cluster\"} > 0 or etcdops_alarm_active{cluster=\"$exporter_cluster\"})\nor 2 * group by () (increase(grpc_server_handled_total{grpc_code=\"DataLoss\", grpc_method=~\"Put|Txn|LeaseGrant\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[$__rate_interval]) > 0)\nor group by () (etcd_mvcc_db_total_size_in_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} / (etcd_server_quota_backend_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} > 0) >= 1)\nor group by () (increase(grpc_server_handled_total{grpc_code=\"ResourceExhausted\", grpc_method=~\"Put|Txn|LeaseGrant\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[$__rate_interval]) > 2) unless sum by () (rate(etcd_mvcc_put_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[$__rate_interval])) > 0\n) > 0)\nor ceil(3 - 3 * min by () (max by (member) (etcdops_member_healthy{cluster=\"$exporter_cluster\"})\nor 0.5 * group by (member) (etcdops_member_info{learner=\"false\", cluster=\"$exporter_cluster\"})\nor on () max by (member) (etcdops_endpoint_healthy{check=\"linearizable_read\", cluster=\"$exporter_cluster\"} or on (member) etcdops_endpoint_up{cluster=\"$exporter_cluster\"} * 0 + 0.5)\nor on () max by ($member) (etcd_server_has_leader{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} or 0.5 * up{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"})\n  and on () max_over_time(up{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[6h]) == 1\n or 0.5 * group by () (count by () (up{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"})\n<= max by () (max_over_time(sum without (Remote) (etcd_network_active_peers{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"})[$__range:5m]))\n)))\nor 2 * (group by () (\n  last_over_time(etcdops_exporter_collector_success{cluster=\"$exporter_cluster\"}[$__range])\n  or etcdops_exporter_problem{cluster=\"$exporter_cluster\"}\n  or up{job=~\"etcd_cluster|.*etcd[-_]exporter\", cluster!=\"\", cluster=\"$exporter_cluster\"} == 0\n)\nor group by () (last_over_time(up{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[$__range]))\n)\nor group by () (apiserver_storage_size_bytes{cluster=\"$cluster_label\", job=~\".*apiservers?\"})",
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
          "description": "Number of voting members that are known to have a quorum. Alert: EtcdQuorumLost.",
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
              "expr": "sum by () (floor((max by (member) (etcdops_member_healthy{cluster=\"$exporter_cluster\"})\nor 0.5 * group by (member) (etcdops_member_info{learner=\"false\", cluster=\"$exporter_cluster\"})\nor on () max by (member) (etcdops_endpoint_healthy{check=\"linearizable_read\", cluster=\"$exporter_cluster\"} or on (member) etcdops_endpoint_up{cluster=\"$exporter_cluster\"} * 0 + 0.5)\nor on () max by ($member) (etcd_server_has_leader{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} or 0.5 * up{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"})\n  and on () max_over_time(up{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[6h]) == 1\n) != 0.5))",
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
              "expr": "max by () (2 * etcdops_alarm_active{alarm=\"CORRUPT\", cluster=\"$exporter_cluster\"} > 0 or etcdops_alarm_active{cluster=\"$exporter_cluster\"})\nor 2 * group by () (increase(grpc_server_handled_total{grpc_code=\"DataLoss\", grpc_method=~\"Put|Txn|LeaseGrant\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[$__rate_interval]) > 0)\nor group by () (etcd_mvcc_db_total_size_in_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} / (etcd_server_quota_backend_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} > 0) >= 1)\nor group by () (increase(grpc_server_handled_total{grpc_code=\"ResourceExhausted\", grpc_method=~\"Put|Txn|LeaseGrant\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[$__rate_interval]) > 2) unless sum by () (rate(etcd_mvcc_put_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[$__rate_interval])) > 0\n or -group(etcd_server_has_leader{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"})",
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
              "expr": "max(max by (member) (etcdops_endpoint_db_size_bytes{cluster=\"$exporter_cluster\"} / etcdops_endpoint_db_quota_bytes{cluster=\"$exporter_cluster\"})\nor on () max by ($member) (etcd_mvcc_db_total_size_in_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} / (etcd_server_quota_backend_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} > 0))\nor on () max by () (apiserver_storage_size_bytes{cluster=\"$cluster_label\", job=~\".*apiservers?\"}) / 8589934592\n)",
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
          "description": "Percentage of recent reads and writes that failed with a server error.",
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
                    "value": 0.01
                  },
                  {
                    "color": "#E02F44",
                    "value": 0.05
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
              "expr": "sum by () (rate(grpc_server_handled_total{grpc_method=~\"Range|Put|DeleteRange|Txn|LeaseGrant\", grpc_code=~\"Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval]))\n/ (sum by () (rate(grpc_server_handled_total{grpc_method=~\"Range|Put|DeleteRange|Txn|LeaseGrant\", grpc_code=~\"OK|Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval])) > 0)",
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
              "expr": "max(time() - max by (store) (etcdops_backup_accepted_timestamp_seconds{cluster=\"$exporter_cluster\"})\nor 10000000000 * group by (store) (etcdops_backup_interval_seconds{cluster=\"$exporter_cluster\"})\n)",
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
              "noValue": "no alerts, or no rules are loaded",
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
                          "1": {
                            "color": "#3274D9",
                            "text": "pending"
                          },
                          "2": {
                            "color": "#F2CC0C",
                            "text": "warning"
                          },
                          "3": {
                            "color": "#E02F44",
                            "text": "critical"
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
                    "value": 230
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
              "expr": "max by (alertname, subject) (label_replace(label_join(label_replace(label_join(\n  label_replace(3 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", severity=\"critical\", source!=\"etcd\", cluster=\"$exporter_cluster\"}\n  or 2 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", source!=\"etcd\", cluster=\"$exporter_cluster\"}\n  or ALERTS{alertname=~\"Etcd.+\", source!=\"etcd\", cluster=\"$exporter_cluster\"}\n  or 3 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", severity=\"critical\", source=\"etcd\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\"}\n  or 2 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", source=\"etcd\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\"}\n  or ALERTS{alertname=~\"Etcd.+\", source=\"etcd\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\"}, \"To\", \"to $1\", \"To\", \"(.+)\"),\n  \"member\", \";\", \"member\", \"instance\"), \"member\", \"$1\", \"member\", \";?([^;]*).*\"),\n  \"subject\", \" \", \"member\", \"member_id\", \"To\", \"disk\", \"resource\", \"group\", \"store\", \"role\", \"subject\", \"url\", \"of\", \"action\", \"check\", \"reason\", \"collector\"\n), \"subject\", \"$1\", \"subject\", \" *(.*?) *\")\n)",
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
                          "0.75": {
                            "color": "#FF780A",
                            "text": "no writes"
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
              "expr": "clamp_max(max by (member) (label_replace(max by (member) (etcdops_member_healthy{cluster=\"$exporter_cluster\"})\nor 0.5 * group by (member) (etcdops_member_info{learner=\"false\", cluster=\"$exporter_cluster\"})\nor on () max by (member) (etcdops_endpoint_healthy{check=\"linearizable_read\", cluster=\"$exporter_cluster\"} or on (member) etcdops_endpoint_up{cluster=\"$exporter_cluster\"} * 0 + 0.5)\nor on () max by ($member) (etcd_server_has_leader{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} or 0.5 * up{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"})\n  and on () max_over_time(up{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[6h]) == 1\n, \"member\", \"$1\", \"$member\", \"(.+)\")), scalar(0.75 * group((max by () (2 * etcdops_alarm_active{alarm=\"CORRUPT\", cluster=\"$exporter_cluster\"} > 0 or etcdops_alarm_active{cluster=\"$exporter_cluster\"})\nor 2 * group by () (increase(grpc_server_handled_total{grpc_code=\"DataLoss\", grpc_method=~\"Put|Txn|LeaseGrant\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[$__rate_interval]) > 0)\nor group by () (etcd_mvcc_db_total_size_in_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} / (etcd_server_quota_backend_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} > 0) >= 1)\nor group by () (increase(grpc_server_handled_total{grpc_code=\"ResourceExhausted\", grpc_method=~\"Put|Txn|LeaseGrant\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[$__rate_interval]) > 2) unless sum by () (rate(etcd_mvcc_put_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[$__rate_interval])) > 0\n) > 0) or vector(1)))",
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
              "expr": "-group by (member) (etcdops_member_info{learner=\"true\", cluster=\"$exporter_cluster\"})\nor max by (member) (etcdops_endpoint_is_leader{cluster=\"$exporter_cluster\"})\nor on () max by (member) (label_replace(etcd_server_is_leader{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"} - etcd_server_is_learner, \"member\", \"$1\", \"$member\", \"(.+)\"))",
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
              "expr": "max by (member) (max by (instance) (sum without (Remote, peer) ((1 - etcd_network_active_peers{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}) * on (Remote) group_left (peer)\ntopk by (Remote) (1, label_join(label_join(etcd_server_id{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}, \"Remote\", \"\", \"server_id\"), \"peer\", \"\", \"$member\"))\n)) * on (instance) group_right () (\n  etcd_server_id{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"} * on (server_id) group_left (member)\n  group by (server_id, member) (label_join(etcdops_member_info{member!=\"\", cluster=\"$exporter_cluster\"}, \"server_id\", \"\", \"member_id\"))\n  or on (instance) label_join(etcd_server_id{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}, \"member\", \"\", \"$member\")\n))",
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
              "expr": "max by (member) (2 * etcdops_alarm_active{alarm=\"CORRUPT\", cluster=\"$exporter_cluster\"} > 0 or etcdops_alarm_active{cluster=\"$exporter_cluster\"})",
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
              "expr": "max by (member) (etcdops_endpoint_db_size_bytes{cluster=\"$exporter_cluster\"})\nor on () max by (member) (label_replace(etcd_mvcc_db_total_size_in_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}, \"member\", \"$1\", \"$member\", \"(.+)\"))",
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
              "expr": "max by (member) (max by (instance) (histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval])) >= 0) * on (instance) group_right () (\n  etcd_server_id{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"} * on (server_id) group_left (member)\n  group by (server_id, member) (label_join(etcdops_member_info{member!=\"\", cluster=\"$exporter_cluster\"}, \"server_id\", \"\", \"member_id\"))\n  or on (instance) label_join(etcd_server_id{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}, \"member\", \"\", \"$member\")\n))",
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
          "description": "A member is healthy if it serves a linearizable read and no alarm is active. Without the exporter, it must be scraped and have a leader.",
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
                    "0.75": {
                      "color": "#FF780A",
                      "text": "no writes"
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
              "expr": "clamp_max(max by (member) (label_replace(max by (member) (etcdops_member_healthy{cluster=\"$exporter_cluster\"})\nor 0.5 * group by (member) (etcdops_member_info{learner=\"false\", cluster=\"$exporter_cluster\"})\nor on () max by (member) (etcdops_endpoint_healthy{check=\"linearizable_read\", cluster=\"$exporter_cluster\"} or on (member) etcdops_endpoint_up{cluster=\"$exporter_cluster\"} * 0 + 0.5)\nor on () max by ($member) (etcd_server_has_leader{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} or 0.5 * up{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"})\n  and on () max_over_time(up{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[6h]) == 1\n, \"member\", \"$1\", \"$member\", \"(.+)\")), scalar(0.75 * group((max by () (2 * etcdops_alarm_active{alarm=\"CORRUPT\", cluster=\"$exporter_cluster\"} > 0 or etcdops_alarm_active{cluster=\"$exporter_cluster\"})\nor 2 * group by () (increase(grpc_server_handled_total{grpc_code=\"DataLoss\", grpc_method=~\"Put|Txn|LeaseGrant\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[$__rate_interval]) > 0)\nor group by () (etcd_mvcc_db_total_size_in_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} / (etcd_server_quota_backend_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} > 0) >= 1)\nor group by () (increase(grpc_server_handled_total{grpc_code=\"ResourceExhausted\", grpc_method=~\"Put|Txn|LeaseGrant\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[$__rate_interval]) > 2) unless sum by () (rate(etcd_mvcc_put_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"}[$__rate_interval])) > 0\n) > 0) or vector(1)))",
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
              "expr": "max by ($member) (histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval])) >= 0)",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{$member}}",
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
          "description": "99th percentile of the round-trip time between running members. The dashed line is the EtcdPeerUnreachable threshold.",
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
              "noValue": "needs etcd's own metrics from two members",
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
              "expr": "max by ($member, peer) ((histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval])) >= 0) * on (To) group_left (peer)\ntopk by (To) (1, label_join(label_join(etcd_server_id{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}, \"To\", \"\", \"server_id\"), \"peer\", \"\", \"$member\"))\n)",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{$member}} to {{peer}}",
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
              "expr": "label_replace(max by (member) (label_replace(max by (member) (etcdops_endpoint_db_size_bytes{cluster=\"$exporter_cluster\"} / etcdops_endpoint_db_quota_bytes{cluster=\"$exporter_cluster\"})\nor on () max by ($member) (etcd_mvcc_db_total_size_in_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} / (etcd_server_quota_backend_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\", via=\"\"} > 0))\nor on () max by () (apiserver_storage_size_bytes{cluster=\"$cluster_label\", job=~\".*apiservers?\"}) / 8589934592\n, \"member\", \"$1\", \"$member\", \"(.+)\")), \"member\", \"database\", \"member\", \"\")",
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
          "description": "The resources whose key count has risen the most above its minimum in the preceding hour. A few large objects can also fill the database, so check the sizes in the Keys row.",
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
              "noValue": "no keys, or no exporter or API server",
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
              "expr": "label_replace(label_replace(topk(8, max by (group) (etcdops_keyspace_group_keys{prefix!~\".+/events/\", cluster=\"$exporter_cluster\"} > 0) - min_over_time(max by (group) (etcdops_keyspace_group_keys{prefix!~\".+/events/\", cluster=\"$exporter_cluster\"} > 0)[1h:1m])\n* (count_over_time(max by (group) (etcdops_keyspace_group_keys{prefix!~\".+/events/\", cluster=\"$exporter_cluster\"} > 0)[1h:1m]) >= bool scalar(count_over_time(group(max by (group) (etcdops_keyspace_group_keys{prefix!~\".+/events/\", cluster=\"$exporter_cluster\"} > 0))[1h:1m]))))\n, \"group\", \"(others)\", \"group\", \"__other__\"), \"group\", \"(no group)\", \"group\", \"__leaf__\")",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{group}}",
              "range": true,
              "refId": "A"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "(topk(8, max by (resource, group) (apiserver_resource_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"} or on () apiserver_storage_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"}) - min_over_time(max by (resource, group) (apiserver_resource_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"} or on () apiserver_storage_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"})[1h:1m])\n* (count_over_time(max by (resource, group) (apiserver_resource_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"} or on () apiserver_storage_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"})[1h:1m]) >= bool scalar(count_over_time(group(max by (resource, group) (apiserver_resource_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"} or on () apiserver_storage_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"}))[1h:1m]))))\n) unless on () max by (group) (etcdops_keyspace_group_keys{prefix!~\".+/events/\", cluster=\"$exporter_cluster\"} > 0)",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{resource}} {{group}}",
              "range": true,
              "refId": "B"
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
              "expr": "label_replace(label_replace((max by (group) (etcdops_keyspace_group_keys{prefix=~\".+/events/\", cluster=\"$exporter_cluster\"} > 0))\nand topk(8, max_over_time((max by (group) (etcdops_keyspace_group_keys{prefix=~\".+/events/\", cluster=\"$exporter_cluster\"} > 0))[$__range:$__interval] @ end()))\n, \"group\", \"(others)\", \"group\", \"__other__\"), \"group\", \"(no group)\", \"group\", \"__leaf__\")",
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
              "description": "Rate of reads and writes, excluding client errors.",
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
                  "expr": "sum by (grpc_method) (max by ($member, grpc_method, grpc_code) (rate(grpc_server_handled_total{grpc_method=~\"Range|Put|DeleteRange|Txn|LeaseGrant\", grpc_code=~\"OK|Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval]))) > 0",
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
              "description": "Rate of server errors. Client errors are not included. Alert: EtcdRequestsFailing.",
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
                  "expr": "sum(max by ($member, grpc_method, grpc_code) (rate(grpc_server_handled_total{grpc_method=~\"Range|Put|DeleteRange|Txn|LeaseGrant\", grpc_code=~\"Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval])))",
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
                  "expr": "sum by ($member, grpc_method) (max by ($member, grpc_method, grpc_code) (rate(grpc_server_handled_total{grpc_method=~\"Range|Put|DeleteRange|Txn|LeaseGrant\", grpc_code=~\"Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval]))) > 0",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} {{grpc_method}}",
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
                  "expr": "min by (member) (etcdops_endpoint_check_duration_seconds{check=\"linearizable_read\", cluster=\"$exporter_cluster\"})",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} read",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by ($member) (histogram_quantile(0.99, rate(grpc_server_handling_seconds_bucket{grpc_method=~\"Range|Put|DeleteRange|Txn\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval])) >= 0)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} p99",
                  "range": true,
                  "refId": "B"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "sum(rate(etcd_request_duration_seconds_sum{operation!~\"list.*\", cluster=\"$cluster_label\", job=~\".*apiservers?\"}[$__rate_interval]))\n/ sum(rate(etcd_request_duration_seconds_count{operation!~\"list.*\", cluster=\"$cluster_label\", job=~\".*apiservers?\"}[$__rate_interval]))",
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
                  "expr": "max by ($member) (rate(etcd_server_slow_apply_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval]))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} applies",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by ($member) (rate(etcd_server_slow_read_indexes_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval]))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} reads",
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
                  "expr": "max by ($member) (grpc_server_started_total{grpc_method=\"Watch\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}\n- sum without (grpc_code) (grpc_server_handled_total{grpc_method=\"Watch\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"})\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} watch",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by ($member) (grpc_server_started_total{grpc_method=\"LeaseKeepAlive\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}\n- sum without (grpc_code) (grpc_server_handled_total{grpc_method=\"LeaseKeepAlive\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"})\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} lease",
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
                  "expr": "max by ($member) (etcd_debugging_mvcc_watcher_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"})",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}}",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by ($member) (etcd_debugging_mvcc_slow_watcher_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"})",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} slow",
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
                  "expr": "max by ($member) (sum without (From, To) (rate(etcd_network_client_grpc_received_bytes_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval])))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}}",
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
                  "expr": "max by ($member) (sum without (From, To) (rate(etcd_network_client_grpc_sent_bytes_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval])))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}}",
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
              "description": "WAL fsyncs that took over 1.024 s, heartbeats that the leader sent late, and elections. If stalls precede the elections, the disk of that member is the cause. Late heartbeats without stalls suggest a lack of CPU. With the exporter, failed elections count too. Alerts: EtcdDiskSlow, EtcdLeaderChanges.",
              "fieldConfig": {
                "defaults": {
                  "color": {
                    "mode": "palette-classic"
                  },
                  "custom": {
                    "axisSoftMax": 3,
                    "drawStyle": "bars",
                    "fillOpacity": 70,
                    "lineWidth": 2,
                    "showPoints": "never",
                    "stacking": {
                      "group": "A",
                      "mode": "normal"
                    }
                  },
                  "decimals": 0,
                  "min": 0,
                  "noValue": "needs the exporter or etcd's own metrics",
                  "unit": "short"
                },
                "overrides": [
                  {
                    "matcher": {
                      "id": "byRegexp",
                      "options": "elections"
                    },
                    "properties": [
                      {
                        "id": "color",
                        "value": {
                          "fixedColor": "purple",
                          "mode": "fixed"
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
                "y": 22
              },
              "id": 1600,
              "interval": "30s",
              "maxDataPoints": 100,
              "options": {
                "legend": {
                  "calcs": [
                    "sum"
                  ],
                  "displayMode": "table",
                  "placement": "right",
                  "showLegend": true,
                  "sortBy": "Total",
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
                  "expr": "max by ($member) (etcd_disk_wal_fsync_duration_seconds_count{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"} - ignoring (le) etcd_disk_wal_fsync_duration_seconds_bucket{le=\"1.024\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"})\n- max by ($member) (etcd_disk_wal_fsync_duration_seconds_count{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"} offset $__interval - ignoring (le) etcd_disk_wal_fsync_duration_seconds_bucket{le=\"1.024\", cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"} offset $__interval) > 0",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} fsync stalls",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by ($member) (etcd_server_heartbeat_send_failures_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"})\n- max by ($member) (etcd_server_heartbeat_send_failures_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"} offset $__interval) > 0",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} missed heartbeats",
                  "range": true,
                  "refId": "B"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by () (etcdops_endpoint_raft_term{cluster=\"$exporter_cluster\"})\n- max by () (etcdops_endpoint_raft_term{cluster=\"$exporter_cluster\"} offset $__interval) >= 0\nor max by () (etcd_server_leader_changes_seen_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"})\n- max by () (etcd_server_leader_changes_seen_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"} offset $__interval) >= 0",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "elections",
                  "range": true,
                  "refId": "C"
                }
              ],
              "title": "Stalls and elections",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Leader changes and member restarts in the preceding 24 hours. A member that restarts also sees a new leader.",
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
                "y": 22
              },
              "id": 1601,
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
                  "expr": "round(max(increase(etcd_server_leader_changes_seen_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[1d])))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "new leaders",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by ($member) (changes(process_start_time_seconds{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[1d]) > 0)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} restarts",
                  "range": true,
                  "refId": "B"
                }
              ],
              "title": "Leader changes in a day",
              "transparent": false,
              "type": "timeseries"
            },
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
                  "noValue": "needs etcd's own metrics from two members",
                  "unit": "none"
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
                  "expr": "max by ($member, peer) ((etcd_network_active_peers{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}) * on (Remote) group_left (peer)\ntopk by (Remote) (1, label_join(label_join(etcd_server_id{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}, \"Remote\", \"\", \"server_id\"), \"peer\", \"\", \"$member\"))\n)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} to {{peer}}",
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
                "y": 28
              },
              "id": 1603,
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
                  "expr": "max by (of) (etcdops_endpoint_view{cluster=\"$exporter_cluster\"}) == bool min by (of) (etcdops_endpoint_view{cluster=\"$exporter_cluster\"})",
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
                  "expr": "min(etcdops_cluster_hash_consistent{cluster=\"$exporter_cluster\"})",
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
                  "expr": "max by ($member) (rate(etcd_server_proposals_committed_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval]))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} committed",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by ($member) (rate(etcd_server_proposals_applied_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval]))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} applied",
                  "range": true,
                  "refId": "B"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by ($member) (rate(etcd_server_proposals_failed_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval]))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} failed",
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
                  "expr": "max by ($member) (etcd_server_proposals_pending{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"})",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}}",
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
                  "noValue": "needs etcd's own metrics",
                  "unit": "Bps"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 8,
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
                  "expr": "max by ($member) (sum without (From, To) (rate(etcd_network_peer_received_bytes_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval])))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}}",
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
                  "noValue": "needs etcd's own metrics",
                  "unit": "Bps"
                },
                "overrides": [
    
                ]
              },
              "gridPos": {
                "h": 6,
                "w": 8,
                "x": 8,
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
                  "expr": "max by ($member) (sum without (From, To) (rate(etcd_network_peer_sent_bytes_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval])))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}}",
                  "range": true,
                  "refId": "A"
                }
              ],
              "title": "Peer traffic out",
              "transparent": false,
              "type": "timeseries"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "description": "Difference between each member's clock and the median of all members, after subtracting the measurement error. The dashed line is the EtcdClockSkew threshold.",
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
                "w": 8,
                "x": 16,
                "y": 40
              },
              "id": 1608,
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
                  "expr": "clamp_min(min by (member) (\n  abs(etcdops_endpoint_clock_skew_seconds{cluster=\"$exporter_cluster\"} - ignoring (url, member) group_left quantile without (url, member) (0.5, etcdops_endpoint_clock_skew_seconds{cluster=\"$exporter_cluster\"}))\n  - etcdops_endpoint_clock_skew_error_seconds{cluster=\"$exporter_cluster\"}\n), 0)",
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
                  "expr": "max by (member) (etcdops_endpoint_db_size_bytes{cluster=\"$exporter_cluster\"})\nor on () max by (member) (label_replace(etcd_mvcc_db_total_size_in_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}, \"member\", \"$1\", \"$member\", \"(.+)\"))\nor on () max(apiserver_storage_size_bytes{cluster=\"$cluster_label\", job=~\".*apiservers?\"})",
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
                  "expr": "max by (member) (etcdops_endpoint_db_in_use_bytes{cluster=\"$exporter_cluster\"})\nor on () max by (member) (label_replace(etcd_mvcc_db_total_size_in_use_in_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}, \"member\", \"$1\", \"$member\", \"(.+)\"))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{member}} in use",
                  "range": true,
                  "refId": "B"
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
                  "expr": "max by ($member) (histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval])) >= 0)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}}",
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
                  "noValue": "needs the exporter with data_dirs",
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
                  "expr": "min by (member, disk) (etcdops_endpoint_disk_free_bytes{cluster=\"$exporter_cluster\"})",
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
                  "noValue": "needs the exporter or etcd's own metrics",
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
                  "expr": "max(etcdops_cluster_revision{cluster=\"$exporter_cluster\"} or on () etcd_debugging_mvcc_current_revision{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"})",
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
                  "expr": "max(etcdops_cluster_revision{cluster=\"$exporter_cluster\"} or on () etcd_debugging_mvcc_current_revision{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"})\n- max(etcdops_cluster_compact_revision{cluster=\"$exporter_cluster\"} or on () clamp_min(etcd_debugging_mvcc_compact_revision{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}, 0))",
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
                  "noValue": "no keys, or no exporter or API server",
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
                  "expr": "label_replace(label_replace((max by (group) (etcdops_keyspace_group_keys{prefix!~\".+/events/\", cluster=\"$exporter_cluster\"} > 0))\nand topk(8, max_over_time((max by (group) (etcdops_keyspace_group_keys{prefix!~\".+/events/\", cluster=\"$exporter_cluster\"} > 0))[$__range:$__interval] @ end()))\n, \"group\", \"(others)\", \"group\", \"__other__\"), \"group\", \"(no group)\", \"group\", \"__leaf__\")",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{group}}",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "((max by (resource, group) (apiserver_resource_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"} or on () apiserver_storage_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"}))\nand topk(8, max_over_time((max by (resource, group) (apiserver_resource_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"} or on () apiserver_storage_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"}))[$__range:$__interval] @ end()))\n) unless on () max by (group) (etcdops_keyspace_group_keys{prefix!~\".+/events/\", cluster=\"$exporter_cluster\"} > 0)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{resource}} {{group}}",
                  "range": true,
                  "refId": "B"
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
                  "expr": "(max by (resource, group) (apiserver_resource_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"} * (apiserver_resource_size_estimate_bytes{cluster=\"$cluster_label\", job=~\".*apiservers?\"} > 0)))\nand topk(8, max_over_time((max by (resource, group) (apiserver_resource_objects{cluster=\"$cluster_label\", job=~\".*apiservers?\"} * (apiserver_resource_size_estimate_bytes{cluster=\"$cluster_label\", job=~\".*apiservers?\"} > 0)))[$__range:$__interval] @ end()))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{resource}} {{group}}",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "label_replace(label_replace((max by (group) (etcdops_backup_group_bytes{prefix!~\".+/events/\", cluster=\"$exporter_cluster\"}\n  and on (instance, store) topk by (store) (1, etcdops_backup_timestamp_seconds{cluster=\"$exporter_cluster\"})) > 0 unless on () apiserver_resource_size_estimate_bytes{cluster=\"$cluster_label\", job=~\".*apiservers?\"})\nand topk(8, max_over_time((max by (group) (etcdops_backup_group_bytes{prefix!~\".+/events/\", cluster=\"$exporter_cluster\"}\n  and on (instance, store) topk by (store) (1, etcdops_backup_timestamp_seconds{cluster=\"$exporter_cluster\"})) > 0 unless on () apiserver_resource_size_estimate_bytes{cluster=\"$cluster_label\", job=~\".*apiservers?\"})[$__range:$__interval] @ end()))\n, \"group\", \"(others)\", \"group\", \"__other__\"), \"group\", \"(no group)\", \"group\", \"__leaf__\")",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{group}} (last backup)",
                  "range": true,
                  "refId": "B"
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
              "description": "Resident memory, and GOMEMLIMIT if it is set (etcd 3.6 or later). The database size is added to the limit, which does not cover the memory-mapped file. Alert: EtcdMemoryHigh.",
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
                  "expr": "max by ($member) (process_resident_memory_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"})",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}}",
                  "range": true,
                  "refId": "A"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "max by ($member) ((go_gc_gomemlimit_bytes{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"} < 1e18) + etcd_mvcc_db_total_size_in_bytes)",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}} limit",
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
                  "expr": "max by ($member) (rate(process_cpu_seconds_total{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"}[$__rate_interval]))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}}",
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
              "description": "File descriptors in use, as a percentage of the limit minus the 150 that etcd reserves. At 100%, etcd stops accepting connections. The dashed line is the EtcdFileDescriptorsLow threshold.",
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
                  "expr": "max by ($member) (process_open_fds{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"} / (process_max_fds{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", job=~\".*etcd\"} - 150))",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{$member}}",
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
                  "expr": "max by (member, url, version, reason) (etcdops_endpoint_info{cluster=\"$exporter_cluster\"} or 0 * etcdops_endpoint_failure{cluster=\"$exporter_cluster\"})",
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
                  "expr": "max by (member, url) (count without (issue, severity) (etcdops_endpoint_known_issue{cluster=\"$exporter_cluster\"}))",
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
                  "expr": "max by (member, member_id, learner) (etcdops_member_info{member!=\"\", cluster=\"$exporter_cluster\"} or 0 * etcdops_member_info{cluster=\"$exporter_cluster\"})",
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
                  "expr": "min by (role, url, subject) (etcdops_certificate_not_after_timestamp_seconds{cluster=\"$exporter_cluster\"}) - time()",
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
              "description": "Whether all exporters are being scraped and their collectors are succeeding, and any other problem that they report. Alerts: EtcdExporterDown, EtcdMonitoringDegraded.",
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
                  "expr": "min(up{job=~\"etcd_cluster|.*etcd[-_]exporter\", cluster=\"$exporter_cluster\"})",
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
                  "expr": "min by (collector) (etcdops_exporter_collector_success{cluster=\"$exporter_cluster\"})",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "{{collector}}",
                  "range": true,
                  "refId": "B"
                },
                {
                  "datasource": {
                    "type": "prometheus",
                    "uid": "${datasource}"
                  },
                  "expr": "0 * group by (reason) (etcdops_exporter_problem{cluster=\"$exporter_cluster\"})",
                  "format": "time_series",
                  "instant": false,
                  "interval": "30s",
                  "legendFormat": "problem: {{reason}}",
                  "range": true,
                  "refId": "C"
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
                  "expr": "time() - max by (store) (etcdops_backup_accepted_timestamp_seconds{cluster=\"$exporter_cluster\"})\nor 10000000000 * group by (store) (etcdops_backup_interval_seconds{cluster=\"$exporter_cluster\"})",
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
                  "expr": "(time() - max by (store) (etcdops_backup_accepted_timestamp_seconds{cluster=\"$exporter_cluster\"})\nor 10000000000 * group by (store) (etcdops_backup_interval_seconds{cluster=\"$exporter_cluster\"})\n) <= bool 2 * max by (store) (etcdops_backup_interval_seconds{cluster=\"$exporter_cluster\"})",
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
                  "expr": "min by (store) (etcdops_backup_store_up{cluster=\"$exporter_cluster\"})",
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
                  "expr": "min by (store) (etcdops_backup_verified{cluster=\"$exporter_cluster\"}\nand on (instance, store) topk by (store) (1, etcdops_backup_timestamp_seconds{cluster=\"$exporter_cluster\"}))",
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
                  "expr": "min by (store) (etcdops_backup_restore_drill_success{cluster=\"$exporter_cluster\"}\nand on (instance, store) topk by (store) (1, etcdops_backup_restore_drill_timestamp_seconds{cluster=\"$exporter_cluster\"}))",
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
                  "expr": "max by (store) (etcdops_backup_size_bytes{cluster=\"$exporter_cluster\"}\nand on (instance, store) topk by (store) (1, etcdops_backup_timestamp_seconds{cluster=\"$exporter_cluster\"}))",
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
                  "expr": "max by (store, phase) (etcdops_backup_restore_drill_recovery_seconds{cluster=\"$exporter_cluster\"}\nand on (instance, store) topk by (store) (1, etcdops_backup_restore_drill_timestamp_seconds{cluster=\"$exporter_cluster\"}))",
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
            "query": "query_result(group by (name) (max by (name, cluster, namespace, job) (label_replace(label_replace(label_replace(label_join(   group by (cluster) (     last_over_time(etcdops_exporter_collector_success{}[$__range])     or etcdops_exporter_problem{}     or up{job=~\"etcd_cluster|.*etcd[-_]exporter\", cluster!=\"\", } == 0   )   or group by (cluster, namespace, job) (last_over_time(up{job=~\".*etcd\", via=\"\"}[$__range]))    or group by (cluster) (apiserver_storage_size_bytes{job=~\".*apiservers?\"}),   \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),   \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\" )) ))",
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
            "label": "cluster_label",
            "multi": false,
            "name": "cluster_label",
            "query": "query_result(group by (cluster) (max by (name, cluster, namespace, job) (label_replace(label_replace(label_replace(label_join(   group by (cluster) (     last_over_time(etcdops_exporter_collector_success{}[$__range])     or etcdops_exporter_problem{}     or up{job=~\"etcd_cluster|.*etcd[-_]exporter\", cluster!=\"\", } == 0   )   or group by (cluster, namespace, job) (last_over_time(up{job=~\".*etcd\", via=\"\"}[$__range]))    or group by (cluster) (apiserver_storage_size_bytes{job=~\".*apiservers?\"}),   \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),   \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\" ))  and on (name) label_replace(vector(1), \"name\", \"$cluster\", \"\", \"\")))",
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
            "label": "exporter_cluster",
            "multi": false,
            "name": "exporter_cluster",
            "query": "query_result(group by (name) (label_replace(vector(1), \"name\", \"$cluster\", \"\", \"\") unless label_replace(vector(1), \"name\", \"unnamed\", \"\", \"\")))",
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
            "label": "namespace",
            "multi": false,
            "name": "namespace",
            "query": "query_result(group by (namespace) ((max by (name, cluster, namespace, job) (label_replace(label_replace(label_replace(label_join(   group by (cluster) (     last_over_time(etcdops_exporter_collector_success{}[$__range])     or etcdops_exporter_problem{}     or up{job=~\"etcd_cluster|.*etcd[-_]exporter\", cluster!=\"\", } == 0   )   or group by (cluster, namespace, job) (last_over_time(up{job=~\".*etcd\", via=\"\"}[$__range]))    or group by (cluster) (apiserver_storage_size_bytes{job=~\".*apiservers?\"}),   \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),   \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\" ))  and on (name) label_replace(vector(1), \"name\", \"$cluster\", \"\", \"\")) and on (job) last_over_time(up{job=~\".*etcd\", via=\"\"}[$__range]) or on () last_over_time(up{cluster=\"$exporter_cluster\", job=~\".*etcd\", via!=\"\"}[$__range]) or on () last_over_time(up{cluster=\"$exporter_cluster\", job=~\".*etcd\"}[$__range]) and on (cluster) last_over_time(etcdops_endpoint_up{}[$__range]) ))",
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
            "label": "job",
            "multi": false,
            "name": "job",
            "query": "query_result(group by (job) ((max by (name, cluster, namespace, job) (label_replace(label_replace(label_replace(label_join(   group by (cluster) (     last_over_time(etcdops_exporter_collector_success{}[$__range])     or etcdops_exporter_problem{}     or up{job=~\"etcd_cluster|.*etcd[-_]exporter\", cluster!=\"\", } == 0   )   or group by (cluster, namespace, job) (last_over_time(up{job=~\".*etcd\", via=\"\"}[$__range]))    or group by (cluster) (apiserver_storage_size_bytes{job=~\".*apiservers?\"}),   \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),   \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\" ))  and on (name) label_replace(vector(1), \"name\", \"$cluster\", \"\", \"\")) and on (job) last_over_time(up{job=~\".*etcd\", via=\"\"}[$__range]) or on () last_over_time(up{cluster=\"$exporter_cluster\", job=~\".*etcd\", namespace=\"$namespace\", via!=\"\"}[$__range]) or on () last_over_time(up{cluster=\"$exporter_cluster\", job=~\".*etcd\", namespace=\"$namespace\"}[$__range]) and on (cluster) last_over_time(etcdops_endpoint_up{}[$__range]) ))",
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
            "label": "member",
            "multi": false,
            "name": "member",
            "query": "query_result(group by (name) (label_replace(vector(1), \"name\", \"instance\", \"\", \"\") and on () last_over_time(up{cluster=\"$cluster_label\", namespace=\"$namespace\", job=\"$job\", member=\"\"}[$__range]) or on () label_replace(vector(1), \"name\", \"member\", \"\", \"\")))",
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
          "description": "All clusters, worst status first. Click a name to open its details. Backup is the age of the newest accepted backup in the store that is furthest behind, and TLS is the time until the first certificate expires. The status describes the members and does not depend on alerts:\n\n- **down**: The cluster has no quorum, or all members are unhealthy.\n- **no writes**: An alarm is active, so etcd rejects writes.\n- **degraded**: A member is unhealthy.\n- **unknown**: The health of a member is not known.\n- **API only**: Only the API server's metrics are available.\n- **healthy**: All members are healthy.\n",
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
              "noValue": "needs the exporter, etcd's own metrics or the API server",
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
                            "text": "API only"
                          },
                          "2": {
                            "color": "#8E8E8E",
                            "text": "unknown"
                          },
                          "3": {
                            "color": "#FF780A",
                            "text": "degraded"
                          },
                          "4": {
                            "color": "#E02F44",
                            "text": "no writes"
                          },
                          "5": {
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
              "expr": "max by (name) (label_replace(label_replace(label_replace(label_join(\n  5 * group by (cluster, namespace, job) (max by (cluster, namespace, job) (max by (cluster, member) (etcdops_member_healthy{cluster=~\"$clusters\"})\n  or 0.5 * group by (cluster, member) (etcdops_member_info{learner=\"false\", cluster=~\"$clusters\"})\n  or on (cluster, namespace, job) max by (cluster, member) (etcdops_endpoint_healthy{check=\"linearizable_read\", cluster=~\"$clusters\"} or on (cluster, member) etcdops_endpoint_up{cluster=~\"$clusters\"} * 0 + 0.5)\n  or on (cluster, namespace, job) max by (cluster, namespace, job, instance) (etcd_server_has_leader{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} or 0.5 * up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"})\n    and on (cluster, namespace, job) max_over_time(up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[6h]) == 1\n  ) == 0 or max by (cluster) (etcdops_cluster_has_quorum{cluster=~\"$clusters\"}) == 0)\n  or 4 * group by (cluster, namespace, job) ((max by (cluster) (2 * etcdops_alarm_active{alarm=\"CORRUPT\", cluster=~\"$clusters\"} > 0 or etcdops_alarm_active{cluster=~\"$clusters\"})\n  or 2 * group by (cluster, namespace, job) (increase(grpc_server_handled_total{grpc_code=\"DataLoss\", grpc_method=~\"Put|Txn|LeaseGrant\", cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[$__rate_interval]) > 0)\n  or group by (cluster, namespace, job) (etcd_mvcc_db_total_size_in_bytes{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} / (etcd_server_quota_backend_bytes{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} > 0) >= 1)\n  or group by (cluster, namespace, job) (increase(grpc_server_handled_total{grpc_code=\"ResourceExhausted\", grpc_method=~\"Put|Txn|LeaseGrant\", cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[$__rate_interval]) > 2) unless sum by (cluster, namespace, job) (rate(etcd_mvcc_put_total{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[$__rate_interval])) > 0\n  ) > 0)\n  or ceil(3 - 3 * min by (cluster, namespace, job) (max by (cluster, member) (etcdops_member_healthy{cluster=~\"$clusters\"})\n  or 0.5 * group by (cluster, member) (etcdops_member_info{learner=\"false\", cluster=~\"$clusters\"})\n  or on (cluster, namespace, job) max by (cluster, member) (etcdops_endpoint_healthy{check=\"linearizable_read\", cluster=~\"$clusters\"} or on (cluster, member) etcdops_endpoint_up{cluster=~\"$clusters\"} * 0 + 0.5)\n  or on (cluster, namespace, job) max by (cluster, namespace, job, instance) (etcd_server_has_leader{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} or 0.5 * up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"})\n    and on (cluster, namespace, job) max_over_time(up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[6h]) == 1\n   or 0.5 * group by (cluster, namespace, job) (count by (cluster, namespace, job) (up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"})\n  <= max by (cluster, namespace, job) (max_over_time(sum without (Remote) (etcd_network_active_peers{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"})[$__range:5m]))\n  )))\n  or 2 * (group by (cluster) (\n    last_over_time(etcdops_exporter_collector_success{cluster=~\"$clusters\"}[$__range])\n    or etcdops_exporter_problem{cluster=~\"$clusters\"}\n    or up{job=~\"etcd_cluster|.*etcd[-_]exporter\", cluster!=\"\", cluster=~\"$clusters\"} == 0\n  )\n  or group by (cluster, namespace, job) (last_over_time(up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[$__range]))\n  )\n  or group by (cluster) (apiserver_storage_size_bytes{cluster=~\"$clusters\", job=~\".*apiservers?\"}),\n  \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),\n  \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\"\n))",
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
              "expr": "max by (name) (label_replace(label_replace(label_replace(label_join(\n  sum by (cluster, namespace, job) (floor((max by (cluster, member) (etcdops_member_healthy{cluster=~\"$clusters\"})\n  or 0.5 * group by (cluster, member) (etcdops_member_info{learner=\"false\", cluster=~\"$clusters\"})\n  or on (cluster, namespace, job) max by (cluster, member) (etcdops_endpoint_healthy{check=\"linearizable_read\", cluster=~\"$clusters\"} or on (cluster, member) etcdops_endpoint_up{cluster=~\"$clusters\"} * 0 + 0.5)\n  or on (cluster, namespace, job) max by (cluster, namespace, job, instance) (etcd_server_has_leader{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} or 0.5 * up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"})\n    and on (cluster, namespace, job) max_over_time(up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[6h]) == 1\n  ) != 0.5)),\n  \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),\n  \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\"\n))",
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
              "expr": "max by (name) (label_replace(label_replace(label_replace(label_join(\n  sum by (cluster, namespace, job) (1 - ((max by (cluster, member) (etcdops_member_healthy{cluster=~\"$clusters\"})\n  or 0.5 * group by (cluster, member) (etcdops_member_info{learner=\"false\", cluster=~\"$clusters\"})\n  or on (cluster, namespace, job) max by (cluster, member) (etcdops_endpoint_healthy{check=\"linearizable_read\", cluster=~\"$clusters\"} or on (cluster, member) etcdops_endpoint_up{cluster=~\"$clusters\"} * 0 + 0.5)\n  or on (cluster, namespace, job) max by (cluster, namespace, job, instance) (etcd_server_has_leader{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} or 0.5 * up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"})\n    and on (cluster, namespace, job) max_over_time(up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[6h]) == 1\n  ) != 0.5)),\n  \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),\n  \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\"\n))",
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
              "expr": "max by (name) (label_replace(label_replace(label_replace(label_join(\n  max by (cluster) (2 * etcdops_alarm_active{alarm=\"CORRUPT\", cluster=~\"$clusters\"} > 0 or etcdops_alarm_active{cluster=~\"$clusters\"})\n  or 2 * group by (cluster, namespace, job) (increase(grpc_server_handled_total{grpc_code=\"DataLoss\", grpc_method=~\"Put|Txn|LeaseGrant\", cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[$__rate_interval]) > 0)\n  or group by (cluster, namespace, job) (etcd_mvcc_db_total_size_in_bytes{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} / (etcd_server_quota_backend_bytes{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} > 0) >= 1)\n  or group by (cluster, namespace, job) (increase(grpc_server_handled_total{grpc_code=\"ResourceExhausted\", grpc_method=~\"Put|Txn|LeaseGrant\", cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[$__rate_interval]) > 2) unless sum by (cluster, namespace, job) (rate(etcd_mvcc_put_total{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[$__rate_interval])) > 0,\n  \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),\n  \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\"\n))",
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
              "expr": "max by (name) (label_replace(label_replace(label_replace(label_join(\n  max by (cluster, member) (etcdops_endpoint_db_size_bytes{cluster=~\"$clusters\"} / etcdops_endpoint_db_quota_bytes{cluster=~\"$clusters\"})\n  or on (cluster, namespace, job) max by (cluster, namespace, job, instance) (etcd_mvcc_db_total_size_in_bytes{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} / (etcd_server_quota_backend_bytes{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} > 0))\n  or on (cluster, namespace, job) max by (cluster) (apiserver_storage_size_bytes{cluster=~\"$clusters\", job=~\".*apiservers?\"}) / 8589934592,\n  \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),\n  \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\"\n))",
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
              "expr": "max by (name) (label_replace(label_replace(label_replace(label_join(\n  time() - max by (cluster, store) (etcdops_backup_accepted_timestamp_seconds{cluster=~\"$clusters\"})\n  or 10000000000 * group by (cluster, store) (etcdops_backup_interval_seconds{cluster=~\"$clusters\"}),\n  \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),\n  \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\"\n))",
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
              "expr": "max by (name) (label_replace(label_replace(label_replace(label_join(\n  min by (cluster) (etcdops_certificate_not_after_timestamp_seconds{cluster=~\"$clusters\"}) - time(),\n  \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),\n  \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\"\n))",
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
              "noValue": "no alerts, or no rules are loaded",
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
                          "1": {
                            "color": "#3274D9",
                            "text": "pending"
                          },
                          "2": {
                            "color": "#F2CC0C",
                            "text": "warning"
                          },
                          "3": {
                            "color": "#E02F44",
                            "text": "critical"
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
                    "value": 230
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
                    "id": "custom.width",
                    "value": 100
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
              "expr": "max by (name, alertname, subject) (label_replace(label_replace(label_replace(label_join(\n  label_replace(label_join(label_replace(label_join(\n    label_replace((3 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", severity=\"critical\", cluster=~\"$clusters|\"}\n    or 2 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", cluster=~\"$clusters|\"}\n    or ALERTS{alertname=~\"Etcd.+\", cluster=~\"$clusters|\"}\n    ) and on (cluster, job) up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}\n    or max without (namespace, job) ((3 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", severity=\"critical\", cluster=~\"$clusters|\"}\n    or 2 * ALERTS{alertname=~\"Etcd.+\", alertstate=\"firing\", cluster=~\"$clusters|\"}\n    or ALERTS{alertname=~\"Etcd.+\", cluster=~\"$clusters|\"}\n    ) unless on (cluster, job) up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}), \"To\", \"to $1\", \"To\", \"(.+)\"),\n    \"member\", \";\", \"member\", \"instance\"), \"member\", \"$1\", \"member\", \";?([^;]*).*\"),\n    \"subject\", \" \", \"member\", \"member_id\", \"To\", \"disk\", \"resource\", \"group\", \"store\", \"role\", \"subject\", \"url\", \"of\", \"action\", \"check\", \"reason\", \"collector\"\n  ), \"subject\", \"$1\", \"subject\", \" *(.*?) *\"),\n  \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),\n  \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"\", \"name\", \"\"\n))",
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
              "expr": "(max by (name) (label_replace(label_replace(label_replace(label_join(\n    sum by (cluster, namespace, job) ((max by (cluster, member) (etcdops_member_healthy{cluster=~\"$clusters\"})\n    or 0.5 * group by (cluster, member) (etcdops_member_info{learner=\"false\", cluster=~\"$clusters\"})\n    or on (cluster, namespace, job) max by (cluster, member) (etcdops_endpoint_healthy{check=\"linearizable_read\", cluster=~\"$clusters\"} or on (cluster, member) etcdops_endpoint_up{cluster=~\"$clusters\"} * 0 + 0.5)\n    or on (cluster, namespace, job) max by (cluster, namespace, job, instance) (etcd_server_has_leader{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} or 0.5 * up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"})\n      and on (cluster, namespace, job) max_over_time(up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[6h]) == 1\n    ) == bool 0),\n    \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),\n    \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\"\n  )))\nand topk(8, max_over_time((max by (name) (label_replace(label_replace(label_replace(label_join(\n    sum by (cluster, namespace, job) ((max by (cluster, member) (etcdops_member_healthy{cluster=~\"$clusters\"})\n    or 0.5 * group by (cluster, member) (etcdops_member_info{learner=\"false\", cluster=~\"$clusters\"})\n    or on (cluster, namespace, job) max by (cluster, member) (etcdops_endpoint_healthy{check=\"linearizable_read\", cluster=~\"$clusters\"} or on (cluster, member) etcdops_endpoint_up{cluster=~\"$clusters\"} * 0 + 0.5)\n    or on (cluster, namespace, job) max by (cluster, namespace, job, instance) (etcd_server_has_leader{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} or 0.5 * up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"})\n      and on (cluster, namespace, job) max_over_time(up{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[6h]) == 1\n    ) == bool 0),\n    \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),\n    \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\"\n  )))[$__range:$__interval] @ end()))",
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
              "expr": "(max by (name) (label_replace(label_replace(label_replace(label_join(\n    max by (cluster, member) (etcdops_endpoint_db_size_bytes{cluster=~\"$clusters\"} / etcdops_endpoint_db_quota_bytes{cluster=~\"$clusters\"})\n    or on (cluster, namespace, job) max by (cluster, namespace, job, instance) (etcd_mvcc_db_total_size_in_bytes{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} / (etcd_server_quota_backend_bytes{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} > 0))\n    or on (cluster, namespace, job) max by (cluster) (apiserver_storage_size_bytes{cluster=~\"$clusters\", job=~\".*apiservers?\"}) / 8589934592,\n    \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),\n    \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\"\n  )))\nand topk(8, max_over_time((max by (name) (label_replace(label_replace(label_replace(label_join(\n    max by (cluster, member) (etcdops_endpoint_db_size_bytes{cluster=~\"$clusters\"} / etcdops_endpoint_db_quota_bytes{cluster=~\"$clusters\"})\n    or on (cluster, namespace, job) max by (cluster, namespace, job, instance) (etcd_mvcc_db_total_size_in_bytes{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} / (etcd_server_quota_backend_bytes{cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"} > 0))\n    or on (cluster, namespace, job) max by (cluster) (apiserver_storage_size_bytes{cluster=~\"$clusters\", job=~\".*apiservers?\"}) / 8589934592,\n    \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),\n    \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\"\n  )))[$__range:$__interval] @ end()))",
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
          "description": "The eight clusters with the most failed requests in etcd's own metrics.",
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
              "noValue": "no data",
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
              "expr": "(max by (name) (label_replace(label_replace(label_replace(label_join(\n    sum by (cluster) (rate(grpc_server_handled_total{grpc_method=~\"Range|Put|DeleteRange|Txn|LeaseGrant\", grpc_code=~\"Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded\", cluster=~\"$clusters\", job=~\".*etcd\", via!=\"\"}[$__rate_interval]))\n    / (sum by (cluster) (rate(grpc_server_handled_total{grpc_method=~\"Range|Put|DeleteRange|Txn|LeaseGrant\", grpc_code=~\"OK|Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded\", cluster=~\"$clusters\", job=~\".*etcd\", via!=\"\"}[$__rate_interval])) > 0)\n    or sum by (cluster, namespace, job) (rate(grpc_server_handled_total{grpc_method=~\"Range|Put|DeleteRange|Txn|LeaseGrant\", grpc_code=~\"Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded\", cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[$__rate_interval]))\n    / (sum by (cluster, namespace, job) (rate(grpc_server_handled_total{grpc_method=~\"Range|Put|DeleteRange|Txn|LeaseGrant\", grpc_code=~\"OK|Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded\", cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[$__rate_interval])) > 0),\n    \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),\n    \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\"\n  )))\nand topk(8, max_over_time((max by (name) (label_replace(label_replace(label_replace(label_join(\n    sum by (cluster) (rate(grpc_server_handled_total{grpc_method=~\"Range|Put|DeleteRange|Txn|LeaseGrant\", grpc_code=~\"Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded\", cluster=~\"$clusters\", job=~\".*etcd\", via!=\"\"}[$__rate_interval]))\n    / (sum by (cluster) (rate(grpc_server_handled_total{grpc_method=~\"Range|Put|DeleteRange|Txn|LeaseGrant\", grpc_code=~\"OK|Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded\", cluster=~\"$clusters\", job=~\".*etcd\", via!=\"\"}[$__rate_interval])) > 0)\n    or sum by (cluster, namespace, job) (rate(grpc_server_handled_total{grpc_method=~\"Range|Put|DeleteRange|Txn|LeaseGrant\", grpc_code=~\"Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded\", cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[$__rate_interval]))\n    / (sum by (cluster, namespace, job) (rate(grpc_server_handled_total{grpc_method=~\"Range|Put|DeleteRange|Txn|LeaseGrant\", grpc_code=~\"OK|Unknown|Unavailable|Internal|DataLoss|ResourceExhausted|DeadlineExceeded\", cluster=~\"$clusters\", job=~\".*etcd\", via=\"\"}[$__rate_interval])) > 0),\n    \"name\", \"/\", \"cluster\", \"namespace\", \"job\"), \"name\", \"$1/$2\", \"name\", \"(.*)//(.*)\"),\n    \"name\", \"$1\", \"name\", \"/*(.*?)/*\"), \"name\", \"unnamed\", \"name\", \"\"\n  )))[$__range:$__interval] @ end()))",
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
            "query": "label_values({__name__=~\"etcdops_endpoint_up|etcd_server_has_leader|apiserver_storage_size_bytes\"}, cluster)",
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

