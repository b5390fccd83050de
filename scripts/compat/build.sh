#!/usr/bin/env bash
# Builds the program of a release from the repository's history, once, and prints its path: build.sh COMMIT.
set -euo pipefail
cd "$(dirname "$0")/../.."
program=$PWD/.cache/released/$1/zooctl
mkdir -p "${program%/*}"
exec 9<"${program%/*}"
flock 9 # several tests need the same program
if [ ! -x "$program" ]; then
  source=$(mktemp -d)
  trap 'rm -rf "$source" "$program.$$"' EXIT
  git archive "$1" | tar -x -C "$source"
  # The release's own packages compile much faster without optimization. Its libraries are mostly in the build cache.
  go -C "$source" build -trimpath -buildvcs=false -gcflags='github.com/zooctl/zooctl/...=-N -l -dwarf=false' -ldflags='-s -w' \
    -o "$program.$$" ./cmd/zooctl
  mv "$program.$$" "$program"
fi
echo "$program"
