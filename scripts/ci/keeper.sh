#!/usr/bin/env bash
# Runs the tests that need a real ClickHouse Keeper: keeper.sh [sample] [GO-TEST-FLAG…].
#
# The sample has only the scripts that were written for Keeper, and those of the znode commands.
set -euo pipefail
cd "$(dirname "$0")/../.."

if [ "${1:-}" = sample ]; then
  others=$(find cmd -path '*/testdata/script/*.txtar' ! -path 'cmd/internal/znode/*' -exec basename {} .txtar \; | paste -sd'|' -)
  set -- -skip "^TestKeeperScripts\$/^($others)\$" "${@:2}"
fi

tests=$(scripts/ci/find-tests.sh 'testkind[.]Keeper[(]')
names=$(cut -d' ' -f2 <<<"$tests" | sort -u | paste -sd'|' -)
packages=$(cut -d' ' -f1 <<<"$tests" | sort -u)

# shellcheck disable=SC2086 # package paths contain no spaces
ZOOCTL_TEST_CLICKHOUSE=required exec scripts/ci/gotest -count=1 -run "^($names)\$" "$@" $packages
