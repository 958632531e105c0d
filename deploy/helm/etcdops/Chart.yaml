apiVersion: v2
name: etcdops
description: A Prometheus exporter for etcd that runs on every control plane node, with alerts, dashboards, and optional remediation and restore drills.
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.25.0-0"
home: https://github.com/etcdops/etcdops
sources: [https://github.com/etcdops/etcdops]
