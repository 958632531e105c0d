#!/usr/bin/env bash
# Looks up or builds a pinned tool.
#   tool.sh version NAME      prints its version
#   tool.sh build NAME FILE   builds it with the build tags in $TAGS
#
# A tool is pinned by a tool directive in one of the go.mod files below this directory, or in
# programs.txt if it is built with the dependency versions of its own release.
set -euo pipefail
cd "$(dirname "$0")"
action=$1
name=$2

pinned=$(grep "/$name@" programs.txt || true)
if [ -n "$pinned" ]; then
	version=${pinned#*@}
else
	modfile=$(grep -l "/$name\$" ./*/go.mod) || {
		echo "$name is not a pinned tool: add it to tools/programs.txt or tools/pinned/go.mod" >&2
		exit 1
	}
	package=$(grep -o "[^[:space:]]*/$name\$" "$modfile")

	# The version of the first required module whose path is a prefix of the package.
	version=$(awk -v package="$package/" '$2 ~ /^v/ && index(package, $1 "/") == 1 {print $2; exit}' "$modfile")
fi

if [ "$action" = version ]; then
	echo "$version"
	exit
fi

file=$3
flags=(-trimpath -tags "${TAGS-}" -ldflags=-s)
export CGO_ENABLED=0
echo "Building $name $version. This only happens once."

if [ -n "$pinned" ]; then
	GOBIN=$(dirname "$file") go install "${flags[@]}" "$pinned"
	mv "$(dirname "$file")/$name" "$file"
else
	go -C "$(dirname "$modfile")" build "${flags[@]}" -o "$file" "$package"
fi
