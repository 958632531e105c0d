name: Bug report
description: Something does not work as documented.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Please do not report vulnerabilities here. See the [security policy](https://github.com/etcdops/etcdops/blob/main/SECURITY.md).
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Include the commands that you ran, or the name of the alert.
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Output of etcd_exporter report
      description: >-
        Run `etcd_exporter report` with the flags or the configuration file that you normally use.
        It also works when the cluster is down. The report contains no passwords, key names or values,
        but it does contain addresses and member names, so review it before you post it.
      render: json
    validations:
      required: true
  - type: dropdown
    id: installation
    attributes:
      label: How did you install etcdops?
      options: [Helm chart, Kubernetes manifests, deb or rpm package, Binary, Mixin or rule files only]
  - type: textarea
    id: logs
    attributes:
      label: Logs
      description: For a problem with the remediator, also include the output of `etcd_remediator plan ACTION`.
      render: text
