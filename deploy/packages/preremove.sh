#!/bin/sh
# Stops the service when the package is removed (dpkg passes "remove", rpm passes 0), but not on upgrades.
set -e
case "$1" in
remove | 0) [ -n "$DPKG_ROOT" ] || [ ! -d /run/systemd/system ] || systemctl disable --now @units@ ;;
esac
