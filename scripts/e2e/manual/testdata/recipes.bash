# Usage: zooctl cluster run -n 1 -- bash recipes.bash CHECK kill|expire
#
# Each check takes a recipe from the manual or from scripts/examples, interrupts participant a, and verifies the
# result.
# shellcheck shell=bash disable=SC2016
set -eu
root=${0%/scripts/*} fault=$2
examples=$root/scripts/examples
declare -A pid line
# Participants have their own Unix sessions, so 'cluster run' would leave them running.
trap 'for group in $(jobs -pr); do kill -9 -- "-$group" || true; done' EXIT

fail() { echo "$*" >&2; exit 1; }
expect() { [[ $2 =~ ^($3)$ ]] || fail "$1: got '$2', want '$3'"; }
await() {
  local deadline=$((SECONDS + 60))
  until "$@"; do
    ((SECONDS < deadline)) || fail "timed out waiting for: $*"
    sleep 0.05
  done
}
program() { printf '#!/bin/sh\n%s\n' "$2" >"$1"; chmod +x "$1"; }

# from PAGE REGEXP prints the first zooctl command that matches in a guide, without the program that it runs.
from() { grep -ohE "zooctl $2[^\`]*" "$root/docs/guides/$1.md" | sed -E 's/ (--|\|\||&&) .*//; q' | grep . || fail "$1.md lacks: $2"; }
# extract PAGE FILE saves a script from a guide.
extract() { sed -n "/<!-- file: $2 -->/,/^\`\`\`\$/p" "$root/docs/guides/$1.md" | sed '1,2d; $d' >"$2"; chmod +x "$2"; }

# The job runs until the file 'go' exists.
program job 'echo $$ >>"started.$ID"; until [ -e go ]; do sleep 0.05; done; echo "$ID" >>finished'
program hostname 'echo "$ID"'
touch finished
finished() { sort finished | paste -sd ' '; }
has_started() { [ -s "started.$1" ]; }
is_gone() { ! grep -qs '^State:.[^Z]' "/proc/$1/status"; }
has_sessions() { sessions=$(zooctl sessions -o json | grep -o '"session": *"[^"]*"' | cut -d '"' -f 4) && [ -n "$sessions" ]; }
has_ephemerals() { [ -n "$(zooctl find / --ephemeral)" ]; }

# start ID [LINE] starts or restarts a participant.
start() {
  line[$1]=${2-${line[$1]}}
  ID=$1 setsid bash -c "${line[$1]}" &
  pid[$1]=$!
}
exits() {
  local code=0
  wait "${pid[$1]}" || code=$?
  expect "exit code of $1" "$code" "$2"
}

# start_victim LINE CONDITION... starts participant a, and notes its sessions once the condition holds.
start_victim() {
  start a "$1"
  await "${@:2}"
  await has_sessions
}
interrupt() {
  if [ "$fault" = kill ]; then
    kill -9 -- "-${pid[a]}"
    exits a 137
    return
  fi
  local session expired=
  for session in $sessions; do
    if zooctl cluster expire "$session"; then expired=yes; fi # the list may include sessions that have been closed
  done
  expect "a session was expired" "$expired" yes
}
interrupt_job() {
  local job
  read -r job <started.a
  interrupt
  await is_gone "$job"
}
restart_if_killed() { [ "$fault" = expire ] || start a; }

# takeover LINE CODE FINISHED interrupts participant a, and checks that its job is terminated and that it exits with
# CODE. Then b takes over and a restarts. FINISHED lists the participants that must have completed the job.
takeover() {
  start_victim "$1" has_started a
  start b "$1"
  interrupt_job
  [ "$fault" = kill ] || exits a "$2"
  await has_started b
  start a
  touch go
  exits a 0
  exits b 0
  expect "finished jobs" "$(finished)" "$3"
}
check_lock() { takeover "$(from locks 'lock run /locks/report -w') -- job" 79 'a b'; }
check_shared_lock() { takeover "$(from locks 'lock run -s' | sed 's/-c .*/-c job/')" 79 'a b'; }
check_semaphore() { takeover "$(from locks 'semaphore run') -- job" 79 'a b'; }
check_once() { takeover "$(from locks 'lock run /locks/schema-42') -- job" 79 b; }
check_crontab() { takeover "$(from cron 'lock run .* --max-hold') -- job" 79 b; }
check_nightly() {
  takeover "PING='echo ping >>finished' '$examples/nightly.sh' /jobs/report job" 79 'b ping'
}

check_fenced_write() {
  start_victim "zooctl lock run /locks/report -- sh -c 'export -p >variables; exec job'" has_started a
  interrupt_job
  zooctl lock run /locks/report -- true
  start late ". ./variables; $(from lock-safety 'create --fenced')"
  exits late 79
  zooctl lock run /locks/report -- sh -c "$(from lock-safety 'create --fenced')"
}

check_lock_hold() {
  extract locks export.sh
  sed -i 's/echo "exporting.*/job/' export.sh
  start_victim 'sh export.sh' has_started a
  start b 'sh export.sh'
  interrupt
  await has_started b
  touch go
  exits b 0
  [ "$fault" = kill ] || exits a 79
  expect "steps that a began" "$(wc -l <started.a)" 1
  start a
  exits a 0
}

check_election() {
  start_victim "$(from locks 'elect run /leaders' | sed 's/web1/$ID/') -- job" has_started a
  start b "${line[a]}"
  await sh -c 'zooctl lock ls /leaders/billing | grep -q "^b"'
  interrupt_job
  restart_if_killed
  await has_started b
  await sh -c 'zooctl lock ls /leaders/billing | grep -q "^a"'
  expect leader "$(zooctl elect who /leaders/billing)" b
  expect "services that a started" "$(wc -l <started.a)" 1
}

check_restart() {
  extract locks restart.sh
  program systemctl 'exec job'
  program curl true
  start b ./restart.sh
  await has_started b
  start_victim ./restart.sh has_ephemerals
  interrupt
  restart_if_killed
  kill -9 -- "-${pid[b]}" # the holder has no session that could expire
  await has_ephemerals
  if has_started a; then fail "a restarted its service while b was down"; fi
  touch go
  start b
  exits a 0
  exits b 0
  expect "order of restarts" "$(paste -sd ' ' finished)" 'b a'
}

check_rolling_restart() {
  start_victim "'$examples/rolling-restart.sh' /web job true" has_started a
  interrupt_job
  if [ "$fault" = expire ]; then
    exits a 1
    zooctl barrier clear /web/gate
  fi
  expect "permit holders" "$(zooctl semaphore ls /web/permits | cut -f 1)" a
  touch go
  for _ in 1 2; do
    start a
    exits a 0
  done
  expect restarts "$(finished)" a
}

# A restarted member must not open the barrier of a later phase. A member whose session expires keeps waiting.
check_phases() {
  extract coordination phases.sh
  sed -i 's/echo $phase/[ $ID.$phase != $SLOW.reduce ] || job/' phases.sh
  if [ "$fault" = kill ]; then export SLOW=a; else export SLOW=b; fi
  start a 'sh phases.sh'
  start b 'sh phases.sh'
  await has_started $SLOW
  await has_ephemerals
  await has_sessions
  interrupt
  touch go
  if [ "$fault" = kill ]; then
    start a 'sed "s/-w 1h/-w 0/" phases.sh | sh'
    exits a 75
    expect "members that reduced after the restart" "$(finished)" ''
    kill -- "-${pid[b]}"
    await eval '! has_ephemerals'
    start a 'sh phases.sh'
    start b
  fi
  exits a 0
  exits b 0
}

check_double_barrier() {
  start_victim "$(from coordination 'barrier run' | sed 's/-n 8/-n 2/') --halt -- job" has_ephemerals
  start b "${line[a]}"
  await has_started a
  await has_started b
  interrupt_job
  [ "$fault" = kill ] || exits a 79
  exits b 1
  touch go
  start a
  start b
  exits a 0
  exits b 0
  expect "finished jobs" "$(finished)" 'a b'
}

# waits_for LINE OPEN checks that an interrupted waiter continues only after the command OPEN.
waits_for() {
  start_victim "$1 && test -e go" sh -c 'zooctl admin wchs | grep -q "watches:[1-9]"'
  interrupt
  restart_if_killed
  await sh -c 'zooctl admin wchs | grep -q "watches:[1-9]"'
  touch go
  eval "$2"
  exits a 0
}
check_maintenance() {
  eval "$(from coordination 'barrier set')"
  waits_for "$(from coordination 'barrier wait' | sed 's/-w 0//')" "$(from coordination 'barrier clear')"
}
check_latch() {
  eval "$(from coordination 'latch create')"
  for _ in first restarted; do eval "$(from coordination 'latch hit')"; done
  waits_for "$(from coordination 'latch wait')" "$(from coordination 'latch hit .* orders')"
}

# A counter's client holds nothing, so being killed amounts to losing the reply.
check_counters() {
  local proxy="zooctl proxy --quiet --fault '${fault/kill/lose-reply} setData once' --" first next
  next=$(from coordination 'counter next' | tr -d ')') # the guide runs it in a command substitution
  eval "$(from coordination 'counter set')"
  if eval "$proxy $(from coordination 'counter add')"; then
    expect stock "$(zooctl counter get /stock)" 117
  else
    expect "exit code and stock" "$? $(zooctl counter get /stock)" '74 117|7[49] 120'
  fi
  first=$(eval "$proxy $next") || first=0
  (($(eval "$next") > first)) || fail "the number $first was issued twice"
}

check_group() {
  start_victim "$(from coordination 'group join') -- job" has_started a
  local before
  before=$(zooctl stat /web/web1)
  interrupt
  restart_if_killed
  await sh -c 'now=$(zooctl stat /web/web1) && [ "$now" != "$0" ]' "$before"
  expect members "$(zooctl group ls /web)" web1
}

# redelivers LINE FINISHED checks that workers complete an interrupted item once.
redelivers() {
  start_victim "$1" has_started a
  interrupt_job
  restart_if_killed
  start b "$1"
  touch go
  exits a 0
  exits b 0
  expect "finished jobs" "$(finished)" "$2"
}
check_queue() {
  printf '%s\n' a.wav b.wav | eval "$(from queues 'queue push')"
  redelivers "$(from queues 'queue work') -- job {}" '[ab] [ab]'
}
check_pool() {
  eval "$(from queues 'pool submit')"
  redelivers "$(from queues 'pool worker') -- sh -c 'job && tr a-z A-Z'" '[ab]'
  expect result "$(zooctl pool wait /jobs --text)" HELLO
}
check_mapreduce() {
  mkdir texts
  echo 'to be or not to be' >texts/1
  program uniq "job && exec $(command -v uniq) -c"
  redelivers "'$examples/mapreduce.sh' /counts texts" '[ab]'
  expect sum "$(paste -sd , texts/counts/sum)" 'be 2,not 1,or 1,to 2'
}
check_fleet() {
  zooctl pool submit /jobs task
  start_victim "'$examples/fleet.sh' /jobs 1 job" has_started a
  interrupt_job
  restart_if_killed
  touch go
  zooctl pool wait /jobs -w 1m
  expect "finished jobs" "$(finished)" a
}
check_shard() {
  start_victim "$(from queues 'pool shard' | sed 's/63/0/') -- job" has_started a
  interrupt_job
  restart_if_killed
  await awk 'END { exit NR != 2 }' started.a
}

# The script holds no session. If it is killed while a server is down, the next run must not stop another one.
check_restart_zookeeper() {
  [ "$fault" = kill ] || return 0
  program twice '"$1" "zooctl cluster stop 1; kill -9 \$PPID"; WAIT=1s "$1" "echo second >>finished"'
  start a "zooctl cluster run -n 3 -- twice '$examples/restart-zookeeper.sh'"
  exits a 1
  expect "further restarts" "$(finished)" ''
}

"check_$1"
