# Alertmanager's configuration before etcdops is installed.
route: {receiver: person, group_by: [alertname]}
receivers:
  - {name: person, webhook_configs: [{url: "http://10.0.0.254:9099/"}]}
