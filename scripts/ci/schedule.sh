#!/usr/bin/env bash
# Runs the Makefile targets that every change must pass. With the argument 'nightly', it runs the nightly targets.
# Other arguments name the targets to run.
# A failed target does not stop the others. The summary shows the test count and each target's result and duration.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
export ZOOCTL_TEST_RECORDS=$PWD/.cache/tests
rm -rf "$ZOOCTL_TEST_RECORDS"
mkdir -p "$ZOOCTL_TEST_RECORDS"
summary=$ZOOCTL_TEST_RECORDS/summary

# part runs a target. The output is buffered, so that parallel targets do not interleave.
part() {
  local log=$ZOOCTL_TEST_RECORDS/$1.log result=passed took
  local TIMEFORMAT='%0R s, processor time %0U + %0S s'
  echo "=== $1 starts"
  took=$({ time nice -n "${niceness:-0}" make "$1" >"$log" 2>&1; } 2>&1) || result=FAILED
  cat "$log"
  echo "=== $1 $result: $took" | tee -a "$summary"
  [ "$result" = passed ]
}

each_change() {
  part lint
  part test
  part test-slow
  part test-timed

  # This check runs at low priority, on the CPU time that the following tests leave unused.
  niceness=19 part cross &
  # These targets need little CPU time.
  (
    niceness=10 part packages &
    part everyday &
    part suites &
    part stalls &
    part wrappers
    wait
  )
  part fleet
  # This runs alone, because the recorded cluster has fixed ports that another test could take.
  part compat
  (
    part race &
    part fixtures
    part macos
    part windows
    wait
  )
  part apache-3.9
  wait
}

# nightly repeats the tests with more samples, through the shell, on a second Apache ZooKeeper version, with the race
# detector and for the other operating systems. It also checks that the release build is reproducible.
nightly() {
  export ZOOCTL_TEST_NIGHTLY=1
  part test-timed
  part aged
  # These targets can run in the background: compat-all uses private network namespaces, and reproduce opens no ports.
  niceness=12 part compat-all &
  niceness=19 part reproduce &
  part windows
  # apache-slow runs early because it mostly waits, which leaves the CPU to the background targets.
  part apache-slow
  part fleet
  part stalls
  part test
  part test-slow
  part stranger
  part test-shell
  part keeper
  part systemd
  part images
  part compat-fixtures
  part histories
  part mutants
  ZOOCTL_TEST_REPEATED=skip part apache-3.8
  part race
  part macos
  wait
}

part tools || exit
export ZOOCTL_TEST_PROGRAMS=required
case ${1:-} in
  '') each_change ;;
  nightly) nightly ;;
  *) for target; do part "$target"; done ;;
esac

scripts/ci/count.sh || echo "=== the count of tests FAILED" >>"$summary"
cat "$summary"
if grep -q FAILED "$summary"; then
  echo "failed after $SECONDS s"
  exit 1
fi
echo "all passed in $SECONDS s"
