apiVersion: v2
name: etcdops
description: A Prometheus exporter for etcd on every control plane node, its alerts and dashboards, and as options the remediator and restore drills.
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.25.0-0"
home: https://github.com/etcdops/etcdops
sources: [https://github.com/etcdops/etcdops]
