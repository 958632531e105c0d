# nfpm configuration. tools/release.sh runs nfpm in a directory that contains the binary, its SBOM
# and the package scripts, and where root/ links to this repository. File modes are explicit so
# that they do not depend on the umask.
name: etcd-exporter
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
  Prometheus exporter for etcd
  Exports metrics on database size, health, clock skew, membership,
  alarms, compaction, certificates, key counts and backup validity.
  The exporter never writes to etcd.
recommends: [ca-certificates]
rpm: {buildhost: localhost}
scripts: {postinstall: postinstall.sh, preremove: preremove.sh, postremove: postremove.sh}
contents:
  - {src: etcd_exporter, dst: /usr/bin/etcd_exporter, file_info: {mode: 0755}}
  - {src: root/deploy/systemd/etcd_exporter.service, dst: /usr/lib/systemd/system/etcd_exporter.service, file_info: {mode: 0644}}
  - {src: root/deploy/systemd/etcd_exporter.socket, dst: /usr/lib/systemd/system/etcd_exporter.socket, file_info: {mode: 0644}}
  - {dst: /etc/etcdops, type: dir, file_info: {mode: 0755}}
  # Holds certificates and keys. systemd gives the service its own copies at the same path.
  - {dst: /etc/etcdops/etcd_exporter, type: dir, file_info: {mode: 0700}}
  - {src: root/deploy/systemd/etcd_exporter.yml, dst: /etc/etcdops/etcd_exporter.yml, type: config|noreplace, file_info: {mode: 0644}}
  - {src: root/deploy/systemd/etcd_exporter.env, dst: /etc/etcdops/etcd_exporter.env, type: config|noreplace, file_info: {mode: 0644}}
  - {src: root/LICENSE, dst: /usr/share/doc/etcd-exporter/copyright, file_info: {mode: 0644}}
  - {src: etcd_exporter.cdx.json, dst: /usr/share/doc/etcd-exporter/sbom.cdx.json, file_info: {mode: 0644}}
