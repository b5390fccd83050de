#!/usr/bin/env bash
# Runs a command, and then reports and kills the descendants that it left running: kill-leftovers.sh COMMAND ARG….
set -u

# Descendants can change their session and environment, but they inherit resource limits. Linux ignores the limit on
# file locks, so a unique value marks them without affecting them.
mark=$$$RANDOM$RANDOM
trap : INT TERM HUP # clean up after an interrupted command too
(ulimit -S -x "$mark"; exec "$@")
status=$?

# There is no grace period, because the next test binary may get the ports that a leftover process connects to.
grep -ls "^Max file locks  *$mark " /proc/[0-9]*/limits | cut -d/ -f3 | while read -r pid; do
  grep -qs '^State:.[^Z]' "/proc/$pid/status" || continue # a zombie has already exited
  echo "killing process $pid, which the tests left running: $(tr '\0' ' ' <"/proc/$pid/cmdline")" >&2
  kill -KILL "$pid"
done
exit "$status"
