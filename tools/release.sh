#!/usr/bin/env bash
# Builds the remaining release artifacts from the binaries in DIR/linux_ARCH: packages, SBOMs,
# container images, the Helm chart, release notes and checksums.
#   release.sh DIR
# NFPM and CYCLONEDX_GOMOD are the paths of those tools, VERSION is the release version, and
# SOURCE_DATE_EPOCH is the modification time of all files.
set -euo pipefail
umask 022
export LC_ALL=C
root=$(cd "$(dirname "$0")/.." && pwd)
out=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The chart needs a semantic version even without a tag. dpkg and rpm need one that sorts correctly:
# 1.2.0 < 1.2.0+5.gabc < 1.2.1~rc.1 < 1.2.1.
semver=$VERSION
[[ $VERSION =~ ^[0-9]+\.[0-9]+ ]] || semver=0.0.0-git$(TZ=UTC0 date -d "@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S)-$VERSION
PACKAGE_VERSION=$(sed -E 's/-([0-9]+)-g([0-9a-f]+)/+\1.g\2/; s/-dirty$/+dirty/; s/-/~/g' <<<"$semver")
export PACKAGE_VERSION

go -C "$root/tools/pinned" run ./image "$out" "$VERSION" "$SOURCE_DATE_EPOCH"

ln -s "$root" "$work/root"
for file in "$out"/linux_*/*; do
	program=${file##*/} arch=${file%/*}
	export ARCH=${arch##*_}
	case $program in
	etcd_exporter) restart=$program.service units="$program.socket $program.service" ;;
	etcd_restore_drill) restart=$program.timer units=$program.timer ;;
	*) restart=$program.service units=$program.service ;;
	esac
	for script in postinstall preremove postremove; do
		sed "s/@program@/$program/g; s/@restart@/$restart/g; s/@units@/$units/g" "$root/deploy/packages/$script.sh" >"$work/$script.sh"
	done
	mv "$file" "$out/$program-linux-$ARCH"
	cp "$out/$program-linux-$ARCH" "$work/$program"
	"$CYCLONEDX_GOMOD" bin -json -std -noserial -notimestamp -version "$VERSION" -output "$work/$program.cdx.json" "$work/$program"
	cp "$work/$program.cdx.json" "$out/$program-linux-$ARCH.cdx.json"
	for packager in deb rpm; do
		(cd "$work" && "$NFPM" package --config "root/deploy/packages/$program.yaml" --packager $packager --target "$out" >/dev/null)
	done
done
rmdir "$out"/linux_*

cp -RL "$root/deploy/helm/etcdops" "$work/etcdops"
sed -i "s/^version: .*/version: $semver/; s/^appVersion: .*/appVersion: \"$VERSION\"/" "$work/etcdops/Chart.yaml"
tar -C "$work" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --mode=u+w,go-w,a+rX \
	--exclude-from="$root/deploy/helm/etcdops/.helmignore" -c etcdops |
	gzip -n >"$out/etcdops-$semver.tgz"

# The release notes are the newest section of the changelog.
awk '/^## / {n++; next} n == 1' "$root/CHANGELOG.md" >"$out/release-notes.md"

(cd "$out" && find * -type f | sort | xargs sha256sum) >"$work/SHA256SUMS"
mv "$work/SHA256SUMS" "$out"
