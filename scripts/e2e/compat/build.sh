#!/usr/bin/env bash
# Builds a release's executable from the git history and prints its path. The result is cached.
#
# Usage: build.sh COMMIT
set -euo pipefail
cd "$(dirname "$0")/../../.."
program=$PWD/.cache/released/$1/zooctl
mkdir -p "${program%/*}"
exec 9<"${program%/*}"
flock 9 # parallel tests need the same executable
if [ ! -x "$program" ]; then
  source=$(mktemp -d)
  trap 'rm -rf "$source" "$program.$$"' EXIT
  git archive "$1" | tar -x -C "$source"
  # The release's own packages compile much faster without optimization. Most dependencies are in the build cache.
  go -C "$source" build -trimpath -buildvcs=false -gcflags='github.com/zooctl/zooctl/...=-N -l -dwarf=false' -ldflags='-s -w' \
    -o "$program.$$" ./cmd/zooctl
  mv "$program.$$" "$program"
fi
echo "$program"
