# See etcd_exporter.yaml.
name: etcd-restore-drill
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
  Restore drill of etcd backups
  Restores the newest valid snapshot of a store into a temporary
  directory, starts etcd with it, checks that it is complete, and
  removes it again. It connects to no cluster.
recommends: [ca-certificates]
rpm: {buildhost: localhost}
scripts: {postinstall: postinstall.sh, preremove: preremove.sh, postremove: postremove.sh}
contents:
  - {src: etcd_restore_drill, dst: /usr/bin/etcd_restore_drill, file_info: {mode: 0755}}
  - {src: root/deploy/systemd/etcd_restore_drill.service, dst: /usr/lib/systemd/system/etcd_restore_drill.service, file_info: {mode: 0644}}
  - {src: root/deploy/systemd/etcd_restore_drill.timer, dst: /usr/lib/systemd/system/etcd_restore_drill.timer, file_info: {mode: 0644}}
  - {src: root/deploy/systemd/etcd_restore_drill.sysusers, dst: /usr/lib/sysusers.d/etcd_restore_drill.conf, file_info: {mode: 0644}}
  - {dst: /etc/etcdops, type: dir, file_info: {mode: 0755}}
  - {src: root/deploy/systemd/etcd_restore_drill.yml, dst: /etc/etcdops/etcd_restore_drill.yml, type: config|noreplace, file_info: {mode: 0644}}
  - {src: root/LICENSE, dst: /usr/share/doc/etcd-restore-drill/copyright, file_info: {mode: 0644}}
  - {src: etcd_restore_drill.cdx.json, dst: /usr/share/doc/etcd-restore-drill/sbom.cdx.json, file_info: {mode: 0644}}
