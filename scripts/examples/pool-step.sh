#!/usr/bin/env bash
# Runs one shell command on a pool, prints its output, and exits with 1 if it fails. Use it as a step
# of a workflow engine, or as the shell of make:
#
#   pool-step.sh /steps 'sort big.txt > sorted.txt'
#   make -j 16 SHELL=pool-step.sh .SHELLFLAGS=/steps
#
# The command runs in the current directory, which the machines must share, but with the worker's
# environment. Start a worker on each machine:
#
#   zooctl pool worker /steps -j 4 -- bash
set -u
pool=$1 command=$2
task=step-$(hostname)-$$-$RANDOM$RANDOM
waiter=

# The pool would repeat a command that exits with 75 without limit, so every failure becomes 1.
script=$(printf 'cd %q && bash -c %q < /dev/null 2>&1 || exit 1' "$PWD" "$command")

# A step that stops early must cancel its task, or the engine's retry would run beside it.
# The cancelled task counts as dead until you delete it.
cancel() {
  [ -z "$waiter" ] || kill "$waiter" 2> /dev/null
  zooctl pool cancel "$pool" "$task" > /dev/null
  exit "$1"
}
trap 'cancel 129' HUP
trap 'cancel 130' INT
trap 'cancel 143' TERM

# The engine has its own retries, so the pool makes one attempt.
zooctl pool submit "$pool" - --id "$task" --tries 1 <<< "$script" > /dev/null || cancel $?

# bash runs a trap at once during 'wait', but only after a foreground command has exited.
zooctl pool wait "$pool" "$task" --text &
waiter=$!
wait $waiter
status=$?
waiter=

# Exit code 65 can mean that a long log was cut, which is no failure of the step. Without --text, it cannot.
if [ $status = 65 ]; then
  zooctl pool wait "$pool" "$task" > /dev/null
  status=$?
fi
[ $status -le 1 ] || cancel $status

trap - HUP INT TERM
zooctl rm -f "$pool/done/$task" "$pool/dead/$task"
exit $status
