#!/bin/sh
# Restarts the service only if it is running. After the first installation, you have to start it
# with systemctl enable --now.
set -e
if [ -e "$DPKG_ROOT/usr/lib/sysusers.d/@program@.conf" ] && command -v systemd-sysusers >/dev/null; then
	systemd-sysusers ${DPKG_ROOT:+--root="$DPKG_ROOT"} @program@.conf
fi
if [ -z "$DPKG_ROOT" ] && [ -d /run/systemd/system ]; then
	systemctl daemon-reload
	systemctl try-restart @restart@
fi
