# nfpm configuration. See etcd_exporter.yaml for details.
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
  Restore drill for etcd backups
  Restores the newest valid snapshot in a backup store to a temporary
  directory, starts etcd from it, checks that the data is complete and
  then cleans up. It never connects to a running cluster.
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
