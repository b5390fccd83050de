#!/usr/bin/env bash
# Runs golangci-lint on a copy of the clone at a fixed path, so that all clones can share the linter's cache.
# Cached findings contain absolute paths, and a path from another clone would not match the exclusion rules.
set -euo pipefail
cd "$(dirname "$0")/../.."
linter=$PWD/.cache/bin/golangci-lint
folder=${XDG_CACHE_HOME:-$HOME/.cache}/zooctl-tools/lint
mkdir -p "$folder"
exec 9>"$folder/lock"
flock 9
rm -rf "$folder/source"
mkdir "$folder/source"
# tar exits with 1 if a directory changes during the copy, for example when 'make dist' finishes.
{ tar -c --exclude=./.git --exclude=./.cache --exclude=./dist --exclude=./zooctl . || [ $? = 1 ]; } | tar -x -C "$folder/source"
cd "$folder/source"
GOLANGCI_LINT_CACHE=$folder/cache "$linter" run ./...
