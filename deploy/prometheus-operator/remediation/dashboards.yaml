# Generated from mixin/ by make generate: do not edit.
apiVersion: "v1"
data:
  etcdops-remediation.json: |
    {
      "annotations": {
        "list": [
          {
            "datasource": {
              "type": "prometheus",
              "uid": "${datasource}"
            },
            "enable": true,
            "expr": "max by (cluster, policy, outcome) (etcdops_remediation_last_run_timestamp_seconds{cluster=~\"$cluster\", outcome=~\"succeeded|failed|interrupted\"}) * 1000 > 0",
            "hide": false,
            "iconColor": "#CC79A7",
            "name": "Remediation runs",
            "step": "1m",
            "tagKeys": "cluster",
            "textFormat": "{{policy}}: {{outcome}}",
            "titleFormat": "Remediation of {{cluster}}",
            "useValueForTime": "on"
          },
          {
            "datasource": {
              "type": "prometheus",
              "uid": "${datasource}"
            },
            "enable": true,
            "expr": "max by (cluster) (changes(etcdops_endpoint_raft_term{cluster=~\"$cluster\"}[2m])) > 0",
            "hide": false,
            "iconColor": "#E69F00",
            "name": "Leader changes",
            "step": "1m",
            "tagKeys": "cluster",
            "textFormat": "The raft term rose: the leader changed, or an election was held.",
            "titleFormat": "Election in {{cluster}}"
          }
        ]
      },
      "description": "What the remediator did, and what stops it.",
      "editable": true,
      "graphTooltip": 1,
      "links": [
        {
          "asDropdown": true,
          "icon": "external link",
          "includeVars": true,
          "keepTime": true,
          "tags": [
            "etcd",
            "etcdops"
          ],
          "targetBlank": false,
          "title": "etcd dashboards",
          "tooltip": "",
          "type": "dashboards",
          "url": ""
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
          "tooltip": "What to do when an alert fires",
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
          "title": "Metrics",
          "tooltip": "What each metric means",
          "type": "link",
          "url": "https://github.com/etcdops/etcdops/blob/main/docs/metrics.md"
        }
      ],
      "panels": [
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "The highest mode that any policy may use.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "mappings": [
                {
                  "options": {
                    "1": {
                      "color": "#56B4E9",
                      "index": 0,
                      "text": "dry run"
                    },
                    "2": {
                      "color": "#56B4E9",
                      "index": 0,
                      "text": "approve"
                    },
                    "3": {
                      "color": "#009E73",
                      "index": 0,
                      "text": "enforce"
                    }
                  },
                  "type": "value"
                }
              ],
              "noValue": "no remediator",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "#0072B2",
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
            "w": 6,
            "x": 0,
            "y": 0
          },
          "id": 1,
          "options": {
            "colorMode": "value",
            "graphMode": "none",
            "justifyMode": "center",
            "orientation": "auto",
            "reduceOptions": {
              "calcs": [
                "lastNotNull"
              ],
              "fields": "",
              "values": false
            },
            "textMode": "value"
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "editorMode": "code",
              "expr": "max(3 * etcdops_remediation_mode{mode=\"enforce\"} > 0 or 2 * etcdops_remediation_mode{mode=\"approve\"} > 0 or etcdops_remediation_mode{mode=\"plan\"} > 0)",
              "instant": true,
              "legendFormat": "Mode",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Mode",
          "type": "stat"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "Alerts reach the remediator if it is recent (EtcdRemediationHeartbeat, EtcdRemediatorUnreachable).",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "decimals": 0,
              "mappings": [
    
              ],
              "noValue": "never",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "#0072B2",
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
            "w": 6,
            "x": 6,
            "y": 0
          },
          "id": 2,
          "options": {
            "colorMode": "value",
            "graphMode": "none",
            "justifyMode": "center",
            "orientation": "auto",
            "reduceOptions": {
              "calcs": [
                "lastNotNull"
              ],
              "fields": "",
              "values": false
            },
            "textMode": "value"
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "editorMode": "code",
              "expr": "time() - (max(etcdops_remediation_heartbeat_timestamp_seconds) > 0)",
              "instant": true,
              "legendFormat": "Last heartbeat",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Last heartbeat",
          "type": "stat"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "No policy runs until someone resumes.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "mappings": [
                {
                  "options": {
                    "0": {
                      "color": "#009E73",
                      "index": 0,
                      "text": "no"
                    },
                    "1": {
                      "color": "#E69F00",
                      "index": 0,
                      "text": "paused"
                    }
                  },
                  "type": "value"
                }
              ],
              "noValue": "no remediator",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "#0072B2",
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
            "w": 6,
            "x": 12,
            "y": 0
          },
          "id": 3,
          "options": {
            "colorMode": "value",
            "graphMode": "none",
            "justifyMode": "center",
            "orientation": "auto",
            "reduceOptions": {
              "calcs": [
                "lastNotNull"
              ],
              "fields": "",
              "values": false
            },
            "textMode": "value"
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "editorMode": "code",
              "expr": "max(etcdops_remediation_paused)",
              "instant": true,
              "legendFormat": "Paused",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Paused",
          "type": "stat"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "EtcdRemediationFailed fires after an hour.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "mappings": [
    
              ],
              "noValue": "none",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "#0072B2",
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
            "w": 6,
            "x": 18,
            "y": 0
          },
          "id": 4,
          "options": {
            "colorMode": "value",
            "graphMode": "none",
            "justifyMode": "center",
            "orientation": "auto",
            "reduceOptions": {
              "calcs": [
                "lastNotNull"
              ],
              "fields": "",
              "values": false
            },
            "textMode": "value"
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "editorMode": "code",
              "expr": "sum(max by (cluster, action) (etcdops_remediation_in_progress{cluster=~\"$cluster\"})) or vector(0)",
              "instant": true,
              "legendFormat": "Runs in progress",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Runs in progress",
          "type": "stat"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "Refusals are those of the last day.",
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
                "filterable": false
              },
              "noValue": "no policy",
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
                    "id": "noValue",
                    "value": "-"
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Policy"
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
                  "options": "Alert"
                },
                "properties": [
                  {
                    "id": "noValue",
                    "value": "-"
                  },
                  {
                    "id": "unit",
                    "value": "none"
                  },
                  {
                    "id": "custom.width",
                    "value": 80
                  },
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
                            "color": "transparent",
                            "index": 0,
                            "text": ""
                          },
                          "1": {
                            "color": "#E69F00",
                            "index": 0,
                            "text": "firing"
                          }
                        },
                        "type": "value"
                      }
                    ]
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Last success"
                },
                "properties": [
                  {
                    "id": "noValue",
                    "value": "-"
                  },
                  {
                    "id": "unit",
                    "value": "s"
                  },
                  {
                    "id": "custom.width",
                    "value": 120
                  },
                  {
                    "id": "decimals",
                    "value": 0
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Last failure"
                },
                "properties": [
                  {
                    "id": "noValue",
                    "value": "-"
                  },
                  {
                    "id": "unit",
                    "value": "s"
                  },
                  {
                    "id": "custom.width",
                    "value": 120
                  },
                  {
                    "id": "decimals",
                    "value": 0
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Refusals"
                },
                "properties": [
                  {
                    "id": "noValue",
                    "value": "-"
                  },
                  {
                    "id": "unit",
                    "value": "short"
                  },
                  {
                    "id": "custom.width",
                    "value": 85
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Runs left today"
                },
                "properties": [
                  {
                    "id": "noValue",
                    "value": "-"
                  },
                  {
                    "id": "unit",
                    "value": "none"
                  },
                  {
                    "id": "custom.width",
                    "value": 125
                  },
                  {
                    "id": "custom.cellOptions",
                    "value": {
                      "mode": "basic",
                      "type": "color-background"
                    }
                  },
                  {
                    "id": "thresholds",
                    "value": {
                      "mode": "absolute",
                      "steps": [
                        {
                          "color": "#E69F00",
                          "value": null
                        },
                        {
                          "color": "transparent",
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
                  "options": "Stopped"
                },
                "properties": [
                  {
                    "id": "noValue",
                    "value": "-"
                  },
                  {
                    "id": "unit",
                    "value": "none"
                  },
                  {
                    "id": "custom.width",
                    "value": 90
                  },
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
                            "color": "transparent",
                            "index": 0,
                            "text": ""
                          },
                          "1": {
                            "color": "#D55E00",
                            "index": 0,
                            "text": "no effect"
                          }
                        },
                        "type": "value"
                      }
                    ]
                  }
                ]
              }
            ]
          },
          "gridPos": {
            "h": 7,
            "w": 24,
            "x": 0,
            "y": 3
          },
          "id": 5,
          "options": {
            "cellHeight": "sm",
            "showHeader": true,
            "sortBy": [
              {
                "desc": true,
                "displayName": "Alert"
              }
            ]
          },
          "targets": [
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "editorMode": "code",
              "expr": "max by (cluster, policy) (etcdops_remediation_alert_firing{cluster=~\"$cluster\"})",
              "format": "table",
              "instant": true,
              "legendFormat": "__auto",
              "range": false,
              "refId": "A"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "editorMode": "code",
              "expr": "time() - (max by (cluster, policy) (etcdops_remediation_last_run_timestamp_seconds{cluster=~\"$cluster\", outcome=\"succeeded\"}) > 0)",
              "format": "table",
              "instant": true,
              "legendFormat": "__auto",
              "range": false,
              "refId": "B"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "editorMode": "code",
              "expr": "time() - (max by (cluster, policy) (etcdops_remediation_last_run_timestamp_seconds{cluster=~\"$cluster\", outcome=\"failed\"}) > 0)",
              "format": "table",
              "instant": true,
              "legendFormat": "__auto",
              "range": false,
              "refId": "C"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "editorMode": "code",
              "expr": "round(sum by (cluster, policy) (increase(etcdops_remediation_refused_total{cluster=~\"$cluster\"}[1d])))",
              "format": "table",
              "instant": true,
              "legendFormat": "__auto",
              "range": false,
              "refId": "D"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "editorMode": "code",
              "expr": "min by (cluster, policy) (etcdops_remediation_budget_remaining{cluster=~\"$cluster\"})",
              "format": "table",
              "instant": true,
              "legendFormat": "__auto",
              "range": false,
              "refId": "E"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "editorMode": "code",
              "expr": "max by (cluster, policy) (etcdops_remediation_breaker_open{cluster=~\"$cluster\"})",
              "format": "table",
              "instant": true,
              "legendFormat": "__auto",
              "range": false,
              "refId": "F"
            }
          ],
          "title": "Policies",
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
                  "Value #A": 2,
                  "Value #B": 3,
                  "Value #C": 4,
                  "Value #D": 5,
                  "Value #E": 6,
                  "Value #F": 7,
                  "cluster": 0,
                  "policy": 1
                },
                "renameByName": {
                  "Value #A": "Alert",
                  "Value #B": "Last success",
                  "Value #C": "Last failure",
                  "Value #D": "Refusals",
                  "Value #E": "Runs left today",
                  "Value #F": "Stopped",
                  "cluster": "Cluster",
                  "policy": "Policy"
                }
              }
            }
          ],
          "type": "table"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "EtcdRemediationFailed. planned: a dry run, which changed nothing.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "palette-classic"
              },
              "custom": {
                "drawStyle": "bars",
                "fillOpacity": 80,
                "lineWidth": 1.5,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {
                  "group": "A",
                  "mode": "normal"
                },
                "thresholdsStyle": {
                  "mode": "off"
                }
              },
              "min": 0,
              "noValue": "no run",
              "unit": "short"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 8,
            "w": 8,
            "x": 0,
            "y": 10
          },
          "id": 6,
          "options": {
            "legend": {
              "calcs": [
                "lastNotNull",
                "max"
              ],
              "displayMode": "table",
              "placement": "bottom",
              "showLegend": true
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
              "editorMode": "code",
              "expr": "sum by (cluster, policy, outcome) (increase(etcdops_remediation_runs_total{cluster=~\"$cluster\"}[$__rate_interval])) > 0",
              "instant": false,
              "legendFormat": "{{cluster}} {{policy}} {{outcome}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Runs by outcome",
          "type": "timeseries"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "EtcdRemediationBlocked fires if the alert of the policy goes on.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "palette-classic"
              },
              "custom": {
                "drawStyle": "bars",
                "fillOpacity": 80,
                "lineWidth": 1.5,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {
                  "group": "A",
                  "mode": "normal"
                },
                "thresholdsStyle": {
                  "mode": "off"
                }
              },
              "min": 0,
              "noValue": "no refusal",
              "unit": "short"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 8,
            "w": 8,
            "x": 8,
            "y": 10
          },
          "id": 7,
          "options": {
            "legend": {
              "calcs": [
                "lastNotNull",
                "max"
              ],
              "displayMode": "table",
              "placement": "bottom",
              "showLegend": true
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
              "editorMode": "code",
              "expr": "sum by (cluster, policy, guard) (increase(etcdops_remediation_refused_total{cluster=~\"$cluster\"}[$__rate_interval])) > 0",
              "instant": false,
              "legendFormat": "{{cluster}} {{policy}} {{guard}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Refusals by guard",
          "type": "timeseries"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "What a defragmentation would free. Line: EtcdFragmented.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "palette-classic"
              },
              "custom": {
                "drawStyle": "line",
                "fillOpacity": 0,
                "lineWidth": 1.5,
                "showPoints": "never",
                "spanNulls": false,
                "stacking": {
                  "group": "A",
                  "mode": "none"
                },
                "thresholdsStyle": {
                  "mode": "dashed"
                }
              },
              "min": 0,
              "noValue": "quota unknown",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "transparent",
                    "value": null
                  },
                  {
                    "color": "#E69F00",
                    "value": 0.2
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
            "x": 16,
            "y": 10
          },
          "id": 8,
          "options": {
            "legend": {
              "calcs": [
                "lastNotNull",
                "max"
              ],
              "displayMode": "table",
              "placement": "bottom",
              "showLegend": true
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
              "editorMode": "code",
              "expr": "cluster_member:etcdops_quota:reclaimable{cluster=~\"$cluster\"}",
              "instant": false,
              "legendFormat": "{{cluster}} {{url}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Reclaimable quota",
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
            "current": {
    
            },
            "hide": 0,
            "includeAll": false,
            "label": "Data source",
            "multi": false,
            "name": "datasource",
            "options": [
    
            ],
            "query": "prometheus",
            "refresh": 1,
            "regex": "",
            "type": "datasource"
          },
          {
            "allValue": ".*",
            "current": {
              "selected": true,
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
            "definition": "label_values({__name__=~\"etcdops_endpoint_up|apiserver_storage_size_bytes\"}, cluster)",
            "hide": 0,
            "includeAll": true,
            "label": "Cluster",
            "multi": true,
            "name": "cluster",
            "options": [
    
            ],
            "query": {
              "query": "label_values({__name__=~\"etcdops_endpoint_up|apiserver_storage_size_bytes\"}, cluster)",
              "refId": "variable-cluster"
            },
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
      "title": "etcd / Remediation",
      "uid": "etcdops-remediation",
      "version": 1
    }
kind: "ConfigMap"
metadata:
  labels:
    grafana_dashboard: "1"
  name: "etcdops-remediation"
  namespace: "etcdops"

