#!/usr/bin/env bash
# Runs Makefile targets:
#
#   schedule.sh                   the targets that every change must pass
#   schedule.sh nightly [GROUP…]  the named nightly groups, or all groups in turn
#   schedule.sh TARGET…           the named targets
#
# A failed target does not stop the others. The summary shows the test count and each target's result and duration.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit

# Each line has the name of a nightly group, followed by its targets. A group depends on no other group, and should
# take at most 45 minutes on two cores with a warm cache. Each group needs a target that records its tests with
# scripts/ci/gotest, because count.sh fails if no test has passed.
nightly_groups='
tiers        test-timed test-old-ensemble test
scripts      test-shell test-inputs histories
watches      watch-histories
keeper       test-clickhouse
apache       apache-3.10
apache-older apache-3.8 apache-3.9
apache-slow  apache-slow
faults       fleet stalls
race         race
macos        macos
windows      windows
guests       systemd images
hosts        hosts
builds       test-readme reproduce
mutants      mutants'

group_names() { awk 'NF { print $1 }' <<<"$nightly_groups"; }
targets_of() { awk -v group="$1" '$1 == group { for (i = 2; i <= NF; i++) print $i }' <<<"$nightly_groups"; }

# Reject a misspelled group before installing the tools or deleting the records of the previous run.
if [ "${1:-}" = nightly ]; then
  for group in "${@:2}"; do
    if [ -z "$(targets_of "$group")" ]; then
      echo "unknown nightly group '$group'; the groups are: $(group_names | paste -sd' ' -)" >&2
      exit 64
    fi
  done
fi

export ZOOCTL_TEST_RECORDS=$PWD/.cache/tests
rm -rf "$ZOOCTL_TEST_RECORDS"
mkdir -p "$ZOOCTL_TEST_RECORDS"
summary=$ZOOCTL_TEST_RECORDS/summary

# part runs a target. The output is buffered, so that parallel targets do not interleave.
# 'make test' also runs the slow tier here, so that each package is linked only once for both.
part() {
  local log=$ZOOCTL_TEST_RECORDS/$1.log result=passed took
  local TIMEFORMAT='%0R s, processor time %0U + %0S s'
  echo "=== $1 starts"
  took=$({ time nice -n "${niceness:-0}" make "$1" tiers=fast,slow >"$log" 2>&1; } 2>&1) || result=FAILED
  cat "$log"
  echo "=== $1 $result: $took" | tee -a "$summary"
  [ "$result" = passed ]
}

each_change() {
  part lint
  part test
  part test-timed

  # This check runs at low priority, on the CPU time that the following tests leave unused.
  niceness=19 part cross &
  # These targets mostly wait. compat is among them because its recorded clusters get their own networks.
  (
    niceness=10 part packages &
    part test-default-flags &
    part clickhouse-sample
    part test-client-suites &
    part compat &
    part stalls &
    part wrappers
    part fleet &
    part fixtures
    wait
  )
  (
    part race &
    part macos
    part windows
    wait
  )
  part apache-sample
  wait
}

# run_group runs the targets of a nightly group. They run one at a time, because many of their tests fail if they
# have to compete for the CPU.
run_group() {
  local started=$SECONDS result=passed target
  for target in $(targets_of "$1"); do
    case $target in
      apache-3.*) ZOOCTL_TEST_REPEATED=skip part "$target" ;; # apache-sample runs those tests for each change
      *) part "$target" ;;
    esac || result=FAILED
  done
  echo "=== group $1 $result: $((SECONDS - started)) s" | tee -a "$summary"
}

nightly() {
  local groups=("$@") group
  [ $# -gt 0 ] || mapfile -t groups < <(group_names)

  export ZOOCTL_TEST_NIGHTLY=1
  for group in "${groups[@]}"; do run_group "$group"; done
}

part tools || exit
export ZOOCTL_TEST_PROGRAMS=required
case ${1:-} in
  '') each_change ;;
  nightly) nightly "${@:2}" ;;
  *) for target; do part "$target"; done ;;
esac

scripts/ci/count.sh || echo "=== the count of tests FAILED" >>"$summary"
cat "$summary"
if grep -q FAILED "$summary"; then
  echo "failed after $SECONDS s"
  exit 1
fi
echo "all passed in $SECONDS s"
