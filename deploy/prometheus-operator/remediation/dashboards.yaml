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
            "expr": "1000 * max by (cluster, policy, outcome) (\n  etcdops_remediation_last_run_timestamp_seconds{outcome=~\"succeeded|failed|interrupted\", cluster=~\"$clusters\", }\n) > 0\n",
            "iconColor": "purple",
            "name": "Remediation runs",
            "step": "1m",
            "textFormat": "{{cluster}} {{policy}}: {{outcome}}",
            "titleFormat": "Remediation runs",
            "useValueForTime": true
          }
        ]
      },
      "description": "The remediator's runs, and the guards that block them.",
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
          "description": "The remediator's --mode flag, which limits the mode of every policy.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "thresholds"
              },
              "decimals": 0,
              "mappings": [
                {
                  "options": {
                    "1": {
                      "color": "#3274D9",
                      "text": "dry run"
                    },
                    "2": {
                      "color": "#3274D9",
                      "text": "approve"
                    },
                    "3": {
                      "color": "#009E73",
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
            "w": 6,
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
              "expr": "max(\n  3 * etcdops_remediation_mode{mode=\"enforce\", }\n  or 2 * etcdops_remediation_mode{mode=\"approve\", }\n  or etcdops_remediation_mode{mode=\"plan\", }\n)",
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
          "description": "Time since the last heartbeat on the remediator replica that has waited longest. A recent heartbeat shows that alerts are reaching all replicas. Alerts: EtcdRemediationHeartbeat, EtcdRemediatorUnreachable.",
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
              "noValue": "no remediator",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "text",
                    "value": null
                  },
                  {
                    "color": "#F2CC0C",
                    "value": 1200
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
              "expr": "10000000000 * group(\n  etcdops_remediation_heartbeat_timestamp_seconds{} == 0\n  and on (cluster, job, namespace, instance) time() - instance:etcdops_heartbeat:timestamp > 2 * 600\n)\nor time() - min(etcdops_remediation_heartbeat_timestamp_seconds{} > 0)\nor 10000000000 * group(etcdops_remediation_heartbeat_timestamp_seconds{})",
              "format": "time_series",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Last heartbeat",
              "range": false,
              "refId": "A"
            }
          ],
          "title": "Last heartbeat",
          "transparent": false,
          "type": "stat"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "A paused replica runs no policies until an operator resumes it. Other replicas are not affected.",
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
                      "text": "some replicas"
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
            "w": 6,
            "x": 12,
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
              "expr": "(min(etcdops_remediation_paused{}) + max(etcdops_remediation_paused{})) / 2",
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
          "description": "Number of runs in progress. EtcdRemediationFailed fires if a run takes more than an hour.",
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
            "w": 6,
            "x": 18,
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
              "expr": "sum(etcdops_remediation_in_progress{cluster=~\"$clusters\", }) or 0 * group(etcdops_remediation_paused{})",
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
          "description": "State of each policy on each cluster. Policies with a firing alert are listed first. Refusals and remaining runs are based on the last 24 hours, not the calendar day.",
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
              "noValue": "no policies",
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
                            "text": "none"
                          },
                          "1": {
                            "color": "#F2CC0C",
                            "text": "firing"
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
                  "options": "Since last failure"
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
                  "options": "Refusals in a day"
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
                  "options": "Runs left today"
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
                            "text": "none"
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
                  "options": "Stopped"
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
                            "color": "#E02F44",
                            "text": "no effect"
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
            "h": 8,
            "w": 24,
            "x": 0,
            "y": 3
          },
          "id": 5,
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
              "expr": "max by (cluster, policy) (etcdops_remediation_alert_firing{cluster=~\"$clusters\", })",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Policies",
              "range": false,
              "refId": "A"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "time() - max by (cluster, policy) (\n  etcdops_remediation_last_run_timestamp_seconds{outcome=\"succeeded\", cluster=~\"$clusters\", } > 0\n)",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Policies",
              "range": false,
              "refId": "B"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "time() - max by (cluster, policy) (\n  etcdops_remediation_last_run_timestamp_seconds{outcome=\"failed\", cluster=~\"$clusters\", } > 0\n)",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Policies",
              "range": false,
              "refId": "C"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "round(sum by (cluster, policy) (increase(etcdops_remediation_refused_total{guard!=\"election\", cluster=~\"$clusters\", }[1d])))",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Policies",
              "range": false,
              "refId": "D"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "min by (cluster, policy) (etcdops_remediation_budget_remaining{cluster=~\"$clusters\", })",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Policies",
              "range": false,
              "refId": "E"
            },
            {
              "datasource": {
                "type": "prometheus",
                "uid": "${datasource}"
              },
              "expr": "max by (cluster, policy) (etcdops_remediation_breaker_open{cluster=~\"$clusters\", })",
              "format": "table",
              "instant": true,
              "interval": "30s",
              "legendFormat": "Policies",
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
                  "Value": 2,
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
                  "Value": "Alert",
                  "Value #A": "Alert",
                  "Value #B": "Since last success",
                  "Value #C": "Since last failure",
                  "Value #D": "Refusals in a day",
                  "Value #E": "Runs left today",
                  "Value #F": "Stopped",
                  "cluster": "Cluster",
                  "policy": "Policy"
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
                    "field": "Alert"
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
          "description": "Number of runs by outcome. A planned run is a dry run that changed nothing. Refusals are shown in a separate graph. Alert: EtcdRemediationFailed.",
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
                  "options": ".* (failed|interrupted)"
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
                  "options": ".* (planned|nothing_to_do|awaiting_approval)"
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
                  "options": ".* expired"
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
          "id": 6,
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
              "expr": "sum by (cluster, policy, outcome) (\n  etcdops_remediation_runs_total{outcome!=\"refused\", cluster=~\"$clusters\", } - etcdops_remediation_runs_total{outcome!=\"refused\", cluster=~\"$clusters\", } offset $__interval > 0\n)",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{cluster}} {{policy}} {{outcome}}",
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
          "description": "Number of refused runs by guard. The election guard is excluded because standby replicas count a refusal whenever they leave an alert to the leader. EtcdRemediationBlocked fires if a refusal persists.",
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
              "noValue": "no refusals",
              "unit": "short"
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
          "id": 7,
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
              "expr": "sum by (cluster, policy, guard) (\n  etcdops_remediation_refused_total{guard!=\"election\", cluster=~\"$clusters\", } - etcdops_remediation_refused_total{guard!=\"election\", cluster=~\"$clusters\", } offset $__interval > 0\n)",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{cluster}} {{policy}} {{guard}}",
              "range": true,
              "refId": "A"
            }
          ],
          "title": "Refusals by guard",
          "transparent": false,
          "type": "timeseries"
        },
        {
          "datasource": {
            "type": "prometheus",
            "uid": "${datasource}"
          },
          "description": "The eight members on which defragmentation would free the highest percentage of the quota. The dashed line is one of the EtcdFragmented thresholds.",
          "fieldConfig": {
            "defaults": {
              "color": {
                "mode": "palette-classic"
              },
              "custom": {
                "axisSoftMax": 0.2,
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
            "w": 24,
            "x": 0,
            "y": 17
          },
          "id": 8,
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
              "expr": "(max by (name, member) (label_replace(label_replace(label_join(\n    cluster_member:etcdops_quota:reclaimable{cluster=~\"$clusters\"},\n    \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n  )))\nand topk(8, max_over_time((max by (name, member) (label_replace(label_replace(label_join(\n    cluster_member:etcdops_quota:reclaimable{cluster=~\"$clusters\"},\n    \"name\", \"/\", \"cluster\", \"etcd_job\"), \"name\", \"$1\", \"name\", \"/?(.*?)/?\"), \"name\", \"unnamed\", \"name\", \"\"\n  )))[$__range:$__interval] @ end()))",
              "format": "time_series",
              "instant": false,
              "interval": "30s",
              "legendFormat": "{{name}} {{member}}",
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
            "query": "label_values(etcdops_remediation_budget_remaining, cluster)",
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

