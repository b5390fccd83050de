#!/usr/bin/env bash
# Runs golangci-lint on a copy of the clone, at a path that is the same for all clones. So they can share the linter's
# cache: its findings have whole paths, and those of another clone would match no exclusion.
set -euo pipefail
cd "$(dirname "$0")/../.."
linter=$PWD/.cache/bin/golangci-lint
folder=${XDG_CACHE_HOME:-$HOME/.cache}/zooctl-tools/lint
mkdir -p "$folder"
exec 9>"$folder/lock"
flock 9
rm -rf "$folder/source"
mkdir "$folder/source"
# tar exits with 1 if a folder changes meanwhile, as when 'make dist' ends.
{ tar -c --exclude=./.git --exclude=./.cache --exclude=./dist --exclude=./zooctl . || [ $? = 1 ]; } | tar -x -C "$folder/source"
cd "$folder/source"
GOLANGCI_LINT_CACHE=$folder/cache "$linter" run ./...
