#!/usr/bin/env bash
# Records a release's stored data for the tests in this directory.
#
# Usage: record.sh COMMIT
#
# First add the release's new storage formats to write.sh, and to read.sh under 'since COMMIT'. If it extends the
# 'cluster control' protocol, write a control.txt for it.
# The script needs root to keep this machine's host name out of the data.
set -euo pipefail
cd "$(dirname "$0")/../../.."
here=$PWD/scripts/e2e/compat
records=$PWD/testdata/released
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
mkdir -p "$tmp/home" "$records/$1"
grep -qx "$1" "$records/order.txt" || echo "$1" >>"$records/order.txt"

program=$("$here/build.sh" "$1")
RELEASES=$(cat "$records/order.txt")
export RELEASES HOME=$tmp/home PATH=${program%/*}:$PATH
unset XDG_STATE_HOME XDG_CONFIG_HOME ZOOCTL_SERVERS
unshare --uts sh -c 'hostname released && exec "$0"' "$here/write.sh" >/dev/null
tar -czf "$records/$1/data.tar.gz" --sort=name --owner=0 --group=0 --numeric-owner -C "$HOME" .
"$here/read.sh" >"$records/$1/data.txt"
