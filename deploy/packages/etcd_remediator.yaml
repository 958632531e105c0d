# nfpm configuration. See etcd_exporter.yaml for details.
name: etcd-remediator
arch: ${ARCH}
platform: linux
version: ${PACKAGE_VERSION}
version_schema: none
section: net
priority: optional
maintainer: etcdops <https://github.com/etcdops/etcdops/issues>
homepage: https://github.com/etcdops/etcdops
license: Apache-2.0
description: |
  Automated etcd maintenance
  Recovers from NOSPACE and saves a snapshot when the quorum is lost.
  Defragments, compacts and deletes old Kubernetes events on request, on
  a schedule or in response to alerts. It runs in dry-run mode by default.
recommends: [ca-certificates]
rpm: {buildhost: localhost}
scripts: {postinstall: postinstall.sh, preremove: preremove.sh, postremove: postremove.sh}
contents:
  - {src: etcd_remediator, dst: /usr/bin/etcd_remediator, file_info: {mode: 0755}}
  - {src: root/deploy/systemd/etcd_remediator.service, dst: /usr/lib/systemd/system/etcd_remediator.service, file_info: {mode: 0644}}
  - {dst: /etc/etcdops, type: dir, file_info: {mode: 0755}}
  # Holds certificates and keys. systemd gives the service its own copies at the same path.
  - {dst: /etc/etcdops/etcd_remediator, type: dir, file_info: {mode: 0700}}
  - {src: root/deploy/systemd/etcd_remediator.yml, dst: /etc/etcdops/etcd_remediator.yml, type: config|noreplace, file_info: {mode: 0644}}
  - {src: root/deploy/systemd/etcd_remediator.env, dst: /etc/etcdops/etcd_remediator.env, type: config|noreplace, file_info: {mode: 0644}}
  - {src: root/LICENSE, dst: /usr/share/doc/etcd-remediator/copyright, file_info: {mode: 0644}}
  - {src: etcd_remediator.cdx.json, dst: /usr/share/doc/etcd-remediator/sbom.cdx.json, file_info: {mode: 0644}}
