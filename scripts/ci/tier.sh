#!/usr/bin/env bash
# Runs one of the tiers that 'make test' skips: tier.sh Slow|Timed [GO-TEST-FLAG…].
set -euo pipefail
cd "$(dirname "$0")/../.."
mark=$1
shift

# A test that runs command scripts belongs to all tiers, and selects the scripts itself.
tests=$(scripts/ci/find-tests.sh "testkind[.]${mark}[(]|cmdtest[.]Scripts[(]")
names=$(cut -d' ' -f2 <<<"$tests" | sort -u | paste -sd'|' -)
packages=$(cut -d' ' -f1 <<<"$tests" | sort -u)

# One -run pattern applies to all packages, so a fast test with the name of a slow test would run in both tiers.
if scripts/ci/find-tests.sh "^func ($names)[(]" | grep -F "$(awk '{ print $0 " " }' <<<"$packages")" | grep -vxF "$tests" >&2; then
  echo "rename the tests above: a slow test in another package has the same name" >&2
  exit 1
fi

# shellcheck disable=SC2086 # package paths contain no spaces
ZOOCTL_TEST_TIER=$(tr ST st <<<"$mark") exec scripts/ci/gotest -run "^($names)\$" "$@" $packages
