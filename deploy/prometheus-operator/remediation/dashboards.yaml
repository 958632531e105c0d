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
            "enable": false,
            "expr": "1000 * max by (cluster, action) (\n  etcdops_remediation_last_success_timestamp_seconds{cluster=~\"$clusters\"}\n) > 0\n",
            "iconColor": "purple",
            "name": "Remediation runs",
            "step": "1m",
            "textFormat": "{{cluster}} {{action}}",
            "titleFormat": "Remediation runs",
            "useValueForTime": true
          }
        ]
      },
      "description": "The remediator's runs, and the checks that block them.",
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
          "description": "Whether the actions change etcd. With --mode=plan, every action is a dry run. Alert: EtcdRemediatorUnreachable.",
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
                      "text": "enforce"
                    },
                    "0.5": {
                      "color": "#3274D9",
                      "text": "some dry runs"
                    },
                    "1": {
                      "color": "#3274D9",
                      "text": "dry run"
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
            "w": 8,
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
              "expr": "(min(etcdops_remediation_dry_run{cluster=~\"$clusters\"}) + max(etcdops_remediation_dry_run{cluster=~\"$clusters\"})) / 2",
              "format": "time_series",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Mode",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Mode",
          "transparent": false,
          "type": "stat"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "A paused replica does not change the cluster until an operator resumes it. Other replicas are not affected.",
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
                      "text": "no"
                    },
                    "0.5": {
                      "color": "#F2CC0C",
                      "text": "partly"
                    },
                    "1": {
                      "color": "#F2CC0C",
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
            "w": 8,
            "x": 8,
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
              "expr": "(min(etcdops_remediation_paused{cluster=~\"$clusters\"}) + max(etcdops_remediation_paused{cluster=~\"$clusters\"})) / 2",
              "format": "time_series",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Paused",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Paused",
          "transparent": false,
          "type": "stat"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "Number of runs in progress. EtcdRemediationFailed fires if a run takes more than 45 minutes.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "decimals": 0,
              "mappings": [
    
              ],
              "noValue": "no remediator",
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
            "w": 8,
            "x": 16,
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
              "expr": "sum(etcdops_remediation_in_progress{cluster=~\"$clusters\"})",
              "format": "time_series",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Runs in progress",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Runs in progress",
          "transparent": false,
          "type": "stat"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "State of each action on each cluster. Blocked actions are listed first, followed by those that have run. A success of recover_space fires EtcdRecoveredFromNoSpace.",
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
              "noValue": "no actions",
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
                  "options": "Action"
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
                  "options": "Mode"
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
                            "color": "transparent",
                            "text": "enforce"
                          },
                          "1": {
                            "color": "#3274D9",
                            "text": "dry run"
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
                  "options": "Blocked"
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
                            "color": "transparent",
                            "text": "no"
                          },
                          "1": {
                            "color": "#F2CC0C",
                            "text": "blocked"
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
                  "options": "Since last success"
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
              },
              {
                "matcher": {
                  "id": "byName",
                  "options": "Successes"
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
                  "options": "Failures"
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
                  "options": "Refusals"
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
            "h": 8,
            "w": 24,
            "x": 0,
            "y": 3
          },
          "id": 4,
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
              "expr": "min by (cluster, action) (etcdops_remediation_dry_run{cluster=~\"$clusters\"})",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Actions in the last day",
              "range": false,
              "refId": "A"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (cluster, action) (etcdops_remediation_blocked{cluster=~\"$clusters\"} or 0 * etcdops_remediation_dry_run{cluster=~\"$clusters\"})",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Actions in the last day",
              "range": false,
              "refId": "B"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "time() - max by (cluster, action) (etcdops_remediation_last_success_timestamp_seconds{cluster=~\"$clusters\"} > 0)",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Actions in the last day",
              "range": false,
              "refId": "C"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "round(sum by (cluster, action) (increase(etcdops_remediation_runs_total{outcome=\"succeeded\", cluster=~\"$clusters\"}[1d])))",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Actions in the last day",
              "range": false,
              "refId": "D"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "round(sum by (cluster, action) (increase(etcdops_remediation_runs_total{outcome=\"failed\", cluster=~\"$clusters\"}[1d])))",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Actions in the last day",
              "range": false,
              "refId": "E"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "round(sum by (cluster, action) (increase(etcdops_remediation_runs_total{outcome=\"refused\", cluster=~\"$clusters\"}[1d])))",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Actions in the last day",
              "range": false,
              "refId": "F"
            }
          ],
          "title": "Actions in the last day",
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
                  "Value": 2,
                  "Value #A": 2,
                  "Value #B": 3,
                  "Value #C": 4,
                  "Value #D": 5,
                  "Value #E": 6,
                  "Value #F": 7,
                  "action": 1,
                  "cluster": 0
                },
                "renameByName": {
                  "Value": "Mode",
                  "Value #A": "Mode",
                  "Value #B": "Blocked",
                  "Value #C": "Since last success",
                  "Value #D": "Successes",
                  "Value #E": "Failures",
                  "Value #F": "Refusals",
                  "action": "Action",
                  "cluster": "Cluster"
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
                    "field": "Successes"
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
                    "field": "Failures"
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
                    "field": "Blocked"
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
          "description": "Number of runs by outcome. A planned run is a dry run that changed nothing. Alert: EtcdRemediationFailed.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "palette-classic"
              },
              "custom": {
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
              "noValue": "no runs",
              "unit": "short"
            },
            "overrides": [
              {
                "matcher": {
                  "id": "byRegexp",
                  "options": ".* (planned|nothing_to_do)"
                },
                "properties": [
                  {
                    "id": "color",
                    "value": {
                      "fixedColor": "#3274D9",
                      "mode": "fixed"
                    }
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byRegexp",
                  "options": ".* failed"
                },
                "properties": [
                  {
                    "id": "color",
                    "value": {
                      "fixedColor": "#E02F44",
                      "mode": "fixed"
                    }
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byRegexp",
                  "options": ".* refused"
                },
                "properties": [
                  {
                    "id": "color",
                    "value": {
                      "fixedColor": "#F2CC0C",
                      "mode": "fixed"
                    }
                  }
                ]
              },
              {
                "matcher": {
                  "id": "byRegexp",
                  "options": ".* succeeded"
                },
                "properties": [
                  {
                    "id": "color",
                    "value": {
                      "fixedColor": "#009E73",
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
            "y": 11
          },
          "id": 5,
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
              "expr": "sum by (cluster, action, outcome) (etcdops_remediation_runs_total{cluster=~\"$clusters\"} - etcdops_remediation_runs_total{cluster=~\"$clusters\"} offset $__interval > 0)",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{cluster}} {{action}} {{outcome}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Runs by outcome",
          "transparent": false,
          "type": "timeseries"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "Actions that are due, and the check that blocks each. Waiting for a window, a cooldown, or the end of NOSPACE is normal. Otherwise, EtcdRemediationBlocked fires if an action stays blocked.",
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
                    "1": {
                      "color": "#F2CC0C",
                      "text": "blocked"
                    }
                  },
                  "type": "value"
                }
              ],
              "noValue": "nothing is blocked",
              "unit": "none"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 6,
            "w": 12,
            "x": 12,
            "y": 11
          },
          "id": 6,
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
              "expr": "max by (cluster, action, check) (etcdops_remediation_blocked{cluster=~\"$clusters\"})",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{cluster}} {{action}} {{check}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Blocked actions",
          "transparent": false,
          "type": "state-timeline"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "The eight members on which defragmentation would free the highest percentage of the quota.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "palette-classic"
              },
              "custom": {
                "axisSoftMax": 0.2,
                "drawStyle": "line",
                "lineWidth": 2,
                "showPoints": "never"
              },
              "min": 0,
              "noValue": "needs the exporter",
              "unit": "percentunit"
            },
            "overrides": [
    
            ]
          },
          "gridPos": {
            "h": 8,
            "w": 24,
            "x": 0,
            "y": 17
          },
          "id": 7,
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
              "expr": "(max by (cluster, member) (\n    (etcdops_endpoint_db_size_bytes{cluster=~\"$clusters\"} - etcdops_endpoint_db_in_use_bytes{cluster=~\"$clusters\"})\n    / etcdops_endpoint_db_quota_bytes{cluster=~\"$clusters\"}\n  ))\nand topk(8, max_over_time((max by (cluster, member) (\n    (etcdops_endpoint_db_size_bytes{cluster=~\"$clusters\"} - etcdops_endpoint_db_in_use_bytes{cluster=~\"$clusters\"})\n    / etcdops_endpoint_db_quota_bytes{cluster=~\"$clusters\"}\n  ))[$__range:$__interval] @ end()))",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{cluster}} {{member}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Reclaimable quota",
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
            "query": "label_values(etcdops_remediation_paused, cluster)",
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

