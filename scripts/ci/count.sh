#!/usr/bin/env bash
# Counts the tests in all records of scripts/ci/gotest. It names those that failed, and those that
# every part has skipped.
set -euo pipefail
cd "$ZOOCTL_TEST_RECORDS"
awk '
  function field(name,  part) { split($0, part, "\"" name "\":\""); sub(/".*/, "", part[2]); return part[2] }
  !/"Test":/ || !/"Action":"(pass|fail|skip)"/ { next }
  {
    test = field("Package") " " field("Test")
    action = field("Action")
    if (action == "skip") { skipped[test]; next }
    ran[test]
    n[action]++
    if (action == "fail") print "failed: " test
  }
  END {
    for (test in skipped) if (!(test in ran)) { n["skip"]++; print "skipped in every part: " test }
    printf "%d passed, %d failed, %d skipped\n", n["pass"], n["fail"], n["skip"]
    exit n["fail"] > 0 || n["pass"] == 0
  }' ./*.json
