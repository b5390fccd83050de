#!/usr/bin/env bash
# Runs the targets of the Makefile that a change must pass. A part that fails does not stop the
# others. The summary has the number of tests, and the result and duration of each part.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
export ZOOCTL_TEST_RECORDS=$PWD/.cache/tests
rm -rf "$ZOOCTL_TEST_RECORDS"
mkdir -p "$ZOOCTL_TEST_RECORDS"
summary=$ZOOCTL_TEST_RECORDS/summary

# part runs a target. It prints the output at the end, so that parallel parts do not mix theirs.
part() {
  local log=$ZOOCTL_TEST_RECORDS/$1.log result=passed took
  local TIMEFORMAT='%0R s, processor time %0U + %0S s'
  echo "=== $1 starts"
  took=$({ time nice -n "${niceness:-0}" make "$1" >"$log" 2>&1; } 2>&1) || result=FAILED
  cat "$log"
  echo "=== $1 $result: $took" | tee -a "$summary"
  [ "$result" = passed ]
}

part tools || exit
export ZOOCTL_TEST_PROGRAMS=required
part test

# The builds use the processor time that the next tests leave idle.
(
  niceness=19
  part lint
  part cross
) &
part wrappers
# Beside no other test: the recorded cluster has fixed ports, which another part's cluster could take.
ZOOCTL_TEST_REPEATED=skip part compat

niceness=10 part packages &
part everyday &
part test-shell
part suites &
part histories
wait

part race
ZOOCTL_TEST_REPEATED=skip part apache-3.8
part apache-3.9

scripts/ci/count.sh || echo "=== the count of tests FAILED" >>"$summary"
cat "$summary"
if grep -q FAILED "$summary"; then
  echo "failed after $SECONDS s"
  exit 1
fi
echo "all passed in $SECONDS s"
