#!/usr/bin/env bash
# Records what the program of a commit does, exports and stores, for the tests of this
# package: record.sh COMMIT. Run it when a release is made, after adding its new formats to
# write.sh and read.sh. Then run 'make exports'.
# It needs root, to store another host name than this machine's.
set -euo pipefail
cd "$(dirname "$0")/../.."
here=$PWD/scripts/compat
there=$PWD/testdata/released/$1
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
mkdir -p "$tmp/source" "$tmp/bin" "$tmp/home" "$there/script" "$there/program"

git archive "$1" | tar -x -C "$tmp/source"
go build -o "$tmp/bin/api" ./scripts/compat/api
(cd "$tmp/source" && go build -trimpath -o "$tmp/bin/zooctl" ./cmd/zooctl)
(cd "$tmp/source" && "$tmp/bin/api" "$there/api.txtar" "$there/program/main.go" >"$there/names.txt")

rm -f "$there"/script/*
cp "$tmp"/source/testdata/script/*.txtar "$there/script"
cp "$here/read.sh" "$there"
touch "$there/exceptions.txt" "$there/api-allowed.txt"

export HOME=$tmp/home PATH=$tmp/bin:$PATH
unset XDG_STATE_HOME XDG_CONFIG_HOME ZOOCTL_SERVERS
unshare --uts sh -c 'hostname released && exec "$0"' "$here/write.sh" >/dev/null
tar -czf "$there/data.tar.gz" --sort=name --owner=0 --group=0 --numeric-owner -C "$HOME" .
"$here/read.sh" >"$there/data.txt"
