#!/usr/bin/env bash
# Records a release's Go API and stored data for the tests in this directory.
#
# Usage: record.sh COMMIT
#
# First add the release's new storage formats to write.sh, and to read.sh under 'since COMMIT'. If it extends the
# 'cluster control' protocol, write a control.txt for it. Afterwards, empty api-allowed.txt and run 'make exports'.
# The script needs root to keep this machine's host name out of the data.
set -euo pipefail
cd "$(dirname "$0")/../../.."
here=$PWD/scripts/e2e/compat
records=$PWD/testdata/released
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
mkdir -p "$tmp/source" "$tmp/home" "$records/$1"
previous=$(tail -n 1 "$records/order.txt")
grep -qx "$1" "$records/order.txt" || echo "$1" >>"$records/order.txt"
for list in changes.txt exceptions.txt; do # a new list starts with the header that documents its format
  [ -e "$records/$1/$list" ] || sed '/^#/!Q' "$records/$previous/$list" >"$records/$1/$list"
done

# The newest release's API includes the APIs of all earlier releases.
git archive "$1" | tar -x -C "$tmp/source"
go build -o "$tmp/api" ./scripts/e2e/compat/api
(cd "$tmp/source" && "$tmp/api" declarations >"$records/api.txtar")

program=$("$here/build.sh" "$1")
RELEASES=$(cat "$records/order.txt")
export RELEASES HOME=$tmp/home PATH=${program%/*}:$PATH
unset XDG_STATE_HOME XDG_CONFIG_HOME ZOOCTL_SERVERS
unshare --uts sh -c 'hostname released && exec "$0"' "$here/write.sh" >/dev/null
tar -czf "$records/$1/data.tar.gz" --sort=name --owner=0 --group=0 --numeric-owner -C "$HOME" .
"$here/read.sh" >"$records/$1/data.txt"
