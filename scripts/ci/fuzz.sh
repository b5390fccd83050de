#!/usr/bin/env bash
# Runs every fuzz target for FUZZTIME, such as 1m or 5000x: fuzz.sh [FOLDER…].
set -euo pipefail
cd "$(dirname "$0")/../.."
targets=$(scripts/ci/find-tests.sh '^func Fuzz' "$@")
failed=
while read -r package name; do
  echo "=== $package $name"
  # By default, go spends up to a minute on shrinking each new input.
  go test -run '^$' -fuzz "^$name\$" -fuzztime "${FUZZTIME:-10s}" -fuzzminimizetime 20x "$package" </dev/null || failed+=" $package:$name"
done <<<"$targets"
if [ -n "$failed" ]; then
  echo "failed:$failed" >&2
  exit 1
fi
