#!/usr/bin/env bash
# Counts the tests in the JSON records that scripts/ci/gotest wrote. It lists the tests that every CI step skipped.
# It also repeats the last output of failed and unfinished tests, so that the end of a long log shows the failures.
set -euo pipefail
cd "$ZOOCTL_TEST_RECORDS"
awk '
  function field(name,  part) { split($0, part, "\"" name "\":\""); sub(/".*/, "", part[2]); return part[2] }
  function report(what, run,  i, part) {
    split(run, part, SUBSEP)
    bad = bad what ": " part[2] "\n"
    for (i = lines[run] - 12; i < lines[run]; i++) if (i >= 0) bad = bad "    " last[run, i % 12] "\n"
  }
  !/"Test":/ { next }
  {
    test = field("Package") " " field("Test")
    run = FILENAME SUBSEP test
    action = field("Action")
  }
  action == "run" { running[run] }
  action == "output" && !/"Output":" *(===|---) / {
    text = substr($0, index($0, "\"Output\":\"") + 10)
    sub(/(\\n)?"}$/, "", text)
    last[run, lines[run]++ % 12] = substr(text, 1, 200)
  }
  action ~ /^(pass|fail|skip)$/ { delete running[run] }
  action == "skip" { skipped[test] }
  action == "pass" { ran[test]; n["pass"]++ }
  action == "fail" { ran[test]; n["fail"]++; report("failed", run) }
  END {
    for (run in running) report("never ended", run)
    for (test in skipped) if (!(test in ran)) { n["skip"]++; print "skipped in every part: " test }
    printf "%s%d passed, %d failed, %d skipped\n", bad, n["pass"], n["fail"], n["skip"]
    exit n["fail"] > 0 || n["pass"] == 0
  }' ./results.*
