# Backups on the nodes, a weekly restore drill, and the remediator in enforce mode
backups:
  directory: /var/backups/etcd
drill:
  enabled: true
  node: cp2
remediator:
  enabled: true
  mode: enforce
  actions:
    defrag: {cooldown: 12h}
alerts:
  thresholds: {quotaWarningUsed: 0.6}
  disabled: [EtcdClockSkew]
nodeAddresses: [10.0.0.1, 10.0.0.2, 10.0.0.3] # optional with helm install, which looks them up
