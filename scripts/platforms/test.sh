#!/usr/bin/env bash
# test.sh macos|windows: runs the platform-dependent tests, or all tests with ZOOCTL_TEST_NIGHTLY=1. On Linux it
# uses macos.sh or wine.sh. macos.txt and windows.txt list the tests to run and to skip.
set -euo pipefail
cd "$(dirname "$0")/../.."
system=${1:?want macos or windows}
list=scripts/platforms/$system.txt

# lines prints the list. Entries prefixed with "wine" apply only under Wine.
lines() { if [ "$(uname)" = Linux ]; then sed 's/^wine //' "$list"; else cat "$list"; fi; }
# entries KIND prints the second word of the lines that begin with KIND.
entries() { lines | awk -v kind="$1" '$1 == kind { print $2 }'; }
# pattern KIND joins the names of tests for -run or -skip.
pattern() { entries "$1" | sed 's#/#$/^#g; s/.*/^&$/' | paste -sd'|' -; }

arguments=(-count=1 -timeout 30m -skip "$(pattern without)")
if [ -n "${ZOOCTL_TEST_NIGHTLY:-}" ]; then
  packages=$(GOOS=${system/macos/darwin} go list ./... | sed "s#^$(go list -m)#.#" | grep -vxF "$(entries without-package; echo .)")
else
  echo "make $system runs the tests of $list; ZOOCTL_TEST_NIGHTLY=1 runs all"
  arguments+=(-run "$(pattern test)")
  packages=$(entries package)
fi
lines | sed -n 's/^without[-a-z]* */left out: /p'

unset ZOOCTL_TEST_PROGRAMS ZOOCTL_TEST_NIGHTLY # Linux-only programs are missing, and the nightly sweeps run on Linux
export ZOOCTL_TEST_TIER=all
# shellcheck disable=SC2086 # the names of packages have no blanks
case $(uname)/$system in
Linux/macos) scripts/platforms/macos.sh test "${arguments[@]}" $packages ;;
Linux/windows)
  trap 'scripts/platforms/wine.sh stop' EXIT
  # wineserver is single-threaded and handles every socket call, so more parallelism only adds latency.
  scripts/platforms/wine.sh test -p 4 -parallel 3 "${arguments[@]}" $packages
  ;;
*) MSYS_NO_PATHCONV=1 env -u MSYSTEM go test "${arguments[@]}" $packages ;;
esac
