#!/bin/sh
# Runs a test binary for 'go test -exec': run-test.sh [--cache=KEY] PROGRAM ARG….
# With --cache, Go can store the result. It reuses the result only for the same KEY.
set -eu

# Go caches a result if it finds the log of the test's inputs beside the binary. With -exec, it does not request the log.
case $1 in
--cache=*)
  program=$2
  shift 2
  set -- "$program" "-test.testlogfile=${program%/*}/testlog.txt" "$@"
  ;;
esac
[ "$(uname)" = Linux ] || exec "$@"

# Tests execute their own binary thousands of times. The linker leaves the file fragmented in Linux's page cache, and a
# copy starts about 20% faster.
cat "$1" >"$1.copy"
chmod +x "$1.copy"
mv "$1.copy" "$1"
exec "${0%/*}/kill-leftovers.sh" "$@"
