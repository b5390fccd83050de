#!/bin/sh
# Polls until a command succeeds. The documentation of the Go package describes the arguments.
timeout=@SECONDS@ pid='' attempts=0 deadline=''
if [ "$1" = -p ]; then
  pid=$2
  shift 2
fi
condition=${*:?usage: eventually [-p PID] COMMAND [ARG...]}
if [ $# = 1 ]; then set -- eval "$1"; fi

fail() {
  printf 'eventually: %s while waiting for: %s\n' "$1" "$condition" >&2
  exit 1
}

until "$@"; do
  if [ -n "$pid" ] && ! kill -0 "$pid" 2>/dev/null; then
    "$@" || fail "process $pid exited" # it may have met the condition just before it exited
    break
  fi
  # Most waits are short. Only the longer ones pay for reading the clock, and they poll less often.
  attempts=$((attempts + 1))
  if [ "$attempts" -le 20 ]; then
    sleep 0.02
    continue
  fi
  now=$(date +%s)
  [ "$now" -lt "${deadline:=$((now + timeout))}" ] || fail "timed out after ${timeout}s"
  sleep 0.1
done
exit 0
