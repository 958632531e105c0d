version: 2
updates:
  - package-ecosystem: gomod
    directories: [/, /tools/pinned]
    schedule:
      interval: weekly
    # These modules only work together in matching versions.
    groups:
      etcd:
        patterns: ['go.etcd.io/etcd/*']
      kubernetes:
        patterns: ['k8s.io/*']
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
  - package-ecosystem: docker
    directory: /
    schedule:
      interval: monthly
  - package-ecosystem: npm
    directory: /tools/dashboards
    schedule:
      interval: monthly
    # The viewer pins several Grafana versions on purpose, so only security updates are proposed.
    open-pull-requests-limit: 0
