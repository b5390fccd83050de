#!/usr/bin/env bash
# Runs a command, and then reports and kills the descendants that it left running: kill-leftovers.sh COMMAND ARG….
set -u
# wine.sh stops Wine's own background processes.
if [ "$(uname)" != Linux ] || [ "${GOOS:-}" = windows ]; then exec "$@"; fi

# Descendants can change their session and environment, but they inherit resource limits. Linux ignores the limit on
# file locks, so a unique value marks them without affecting them.
mark=$$$RANDOM$RANDOM
trap : INT TERM HUP # clean up after an interrupted command too
(ulimit -S -x "$mark"; exec "$@")
status=$?

leftovers() { grep -ls "^Max file locks  *$mark " /proc/[0-9]*/limits | cut -d/ -f3; }
# Some processes exit on their own once they notice that their parent is gone.
for _ in {1..20}; do
  [ -n "$(leftovers)" ] || break
  sleep 0.1
done
for pid in $(leftovers); do
  echo "killing process $pid, which the tests left running: $(tr '\0' ' ' <"/proc/$pid/cmdline")" >&2
  kill -KILL "$pid"
done
exit "$status"
