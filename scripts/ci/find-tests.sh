#!/usr/bin/env bash
# Prints the package and the name of each test or fuzz target with a line that matches a regular
# expression: find-tests.sh REGEXP [FOLDER…]. It fails if there is none, or if a helper matches.
set -euo pipefail
cd "$(dirname "$0")/../.."
pattern=$1
shift
[ $# -gt 0 ] || set -- *
find "${@#./}" -name '*_test.go' | sort | xargs awk -v pattern="$pattern" '
  /^func / { name = $2; sub(/\(.*/, "", name) }
  $0 ~ pattern {
    if (name !~ /^(Test|Fuzz)/) { print FILENAME ":" FNR ": move this line into the test function" > "/dev/stderr"; exit 1 }
    folder = FILENAME
    sub(/\/[^\/]*$/, "", folder)
    print "./" folder, name
  }' | uniq | grep .
