#!/bin/sh
# survey.sh NAME runs the function check_NAME in an empty directory. init.sh has started a local cluster, which all
# checks share. Besides zooctl and hostsim, the checks may use only BusyBox.
[ "$0" = /survey.sh ] || { echo "this script kills servers, so run it only through 'make hosts'" && exit 1; }
set -eu

# same WHAT GOT WANT fails unless the values are equal.
same() { [ "$2" = "$3" ] || { echo "$1: got '$2', want '$3'" >&2 && false; }; }

# exits CODE COMMAND… fails unless the command exits with that code.
exits() {
  want=$1
  shift

  got=0
  "$@" || got=$?
  same "exit code of $*" "$got" "$want"
}

# await CODE repeats shell code until it succeeds.
await() {
  deadline=$(($(date +%s) + 120))
  until eval "$1"; do
    [ "$(date +%s)" -lt $deadline ] || { echo "timed out waiting for: $1" >&2 && return 1; }
    sleep 0.2
  done
}

# background COMMAND… starts a command that is killed at the end of the check, and sets $! to its PID.
background() {
  "$@" &
  echo $! >>background
}

clean_up() {
  cat background ./*.pid 2>/dev/null | xargs kill -9 2>/dev/null || true # most have exited
}

write_scripts() {
  # job [ID] starts a child and a daemon that ignore SIGTERM. Each process records its PID.
  cat >job <<'END'
echo $$ >main$1.pid
sh -c 'trap "" TERM; echo $$ >child$0.pid; exec sleep 600' "$1" &
(setsid sh -c 'trap "" TERM; echo $$ >daemon$0.pid; exec sleep 600' "$1" &)
wait
END

  # survivors prints the PID files of the processes that are still running.
  cat >survivors <<'END'
for file in *.pid; do
  if grep -qs ') [^ZX] ' "/proc/$(cat "$file")/stat"; then echo "$file"; fi
done
END
}

# await_job [ID] waits until a job has started all of its processes.
await_job() { await "[ -s child${1-}.pid ] && [ -s daemon${1-}.pid ]"; }

job_is_gone() { same 'running processes of the job' "$(sh survivors)" ''; }

# next_holder_is_alone LOCK acquires a lock, and fails if a process of the previous holder is still running.
next_holder_is_alone() {
  survivors=$(zooctl lock run "$1" -w 2m -- sh survivors)
  same 'processes that overlap with the next holder' "$survivors" ''
}

# The host

check_host_has_no_route() {
  uname -srm
  same routes "$(ip route)" ''
}

# Servers

check_demo() {
  printf 'create /a hello\nget /a\n' | zooctl demo >output
  same value "$(tail -n 1 output)" hello
}

check_temporary_cluster_survives_its_leader() {
  output=$(zooctl cluster run -n 3 -- sh -ec 'zooctl cluster kill leader >/dev/null; zooctl create /survived')
  same output "$output" /survived
}

check_cluster_restarts_servers() {
  zooctl cluster kill leader
  zooctl create /after-kill

  zooctl cluster start all
  zooctl cluster restart 1
  await 'zooctl health'
}

# Data and logins

check_export_import_and_copy() {
  zooctl create /hello world
  zooctl set /hello again
  zooctl export /hello backup.yaml
  zooctl import backup.yaml /restored
  zooctl cp -r /restored /copy
  same 'value of the copy' "$(zooctl get /copy)" again
}

check_mirror() {
  zooctl create -p /mirrored/a 1
  background zooctl mirror /mirrored copy
  await 'grep -qsx 1 copy/a'

  zooctl set /mirrored/a 2
  await 'grep -qsx 2 copy/a'
}

check_digest_login() {
  echo bob:secret >login
  zooctl create /private value --auth digest:@login --acl auth::cdrwa
  same value "$(zooctl get /private --auth digest:@login)" value
  exits 77 zooctl get /private
}

check_sasl_login() {
  echo bob:secret >login
  echo 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="secret"; };' >jaas.conf
  cat >zoo.cfg <<'END'
dataDir=data
clientPort=21899
clientPortAddress=127.0.0.1
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
END
  background env JVMFLAGS=-Djava.security.auth.login.config=jaas.conf zooctl server --config zoo.cfg
  await 'zooctl -z 127.0.0.1:21899 ls /'

  zooctl -z 127.0.0.1:21899 whoami --auth sasl:@login | grep bob
}

# Terminals

check_undo_in_the_shell() {
  mkfifo keys
  background sh -c 'TERM=xterm exec hostsim terminal zooctl demo <keys >screen'
  exec 3>keys
  await 'grep -qs "/>" screen'

  printf 'rm /shop/config\rundo\r' >&3
  await 'grep -q undone screen'

  printf 'exit\r' >&3
  wait $!
}

check_ctrl_c_stops_the_calling_loop() {
  cat >loop <<'END'
for round in 1 2; do
  zooctl lock run /ctrl-c -- sh -c 'echo $0 >>rounds; echo $$ >main.pid; [ $0 = 2 ] || exec sleep 600' $round
done
END
  { await '[ -s main.pid ]' && printf '\003'; } | hostsim terminal sh loop || true # the loop dies of SIGINT

  same rounds "$(cat rounds)" 1
  next_holder_is_alone /ctrl-c
}

# Jobs under a lock

check_exit_codes() {
  exits 0 zooctl lock run /codes -- true
  exits 7 zooctl lock run /codes -- sh -c 'exit 7'
  exits 143 zooctl lock run /codes -- sh -c 'kill $$'
  exits 127 zooctl lock run /codes -- ./missing
}

check_job_finds_zooctl_outside_the_path() {
  mkdir bin
  ln -s /bin/sh bin/sh
  PATH=$PWD/bin /bin/zooctl lock run /path -- sh -c 'zooctl lock check'
}

check_max_hold_kills_the_job() {
  exits 75 zooctl lock run /max-hold --max-hold 5s --grace 1s -- sh job
  await_job
  job_is_gone
}

check_terminated_holder() {
  background zooctl lock run /terminated --grace 1s -- sh job
  await_job
  kill $!
  next_holder_is_alone /terminated
}

check_killed_holder() {
  background zooctl lock run /killed --grace 1s -- sh job
  await_job
  kill -9 $!
  next_holder_is_alone /killed
}

check_killed_watchdog() {
  background zooctl lock run /watchdog --grace 1s -- sh -c 'echo $PPID >watchdog; exec sh job'
  await_job
  kill -9 "$(cat watchdog)"
  next_holder_is_alone /watchdog
}

check_suspended_holder() {
  background zooctl lock run /suspended --session-timeout 10s --grace 1s -- sh job
  await_job
  kill -STOP $!
  next_holder_is_alone /suspended

  kill -CONT $!
  exits 79 wait $!
}

check_job_is_killed_before_its_session_expires() {
  background zooctl lock run /lease --session-timeout 10s --grace 1s -- sh job
  await_job

  zooctl cluster pause all
  sleep 10
  survivors=$(sh survivors)
  zooctl cluster resume all
  await 'zooctl health'

  same 'running processes after the session timeout' "$survivors" ''
  exits 79 wait $!
}

# Sessions that belong to a script

check_lock_hold() {
  sh -ec 'lock=$(zooctl lock hold /hold --pid $$); eval "$lock"; zooctl lock check; [ -n "$(zooctl ls /hold)" ]'
  zooctl lock run /hold -w 2m -- true
}

check_lock_hold_of_an_unreaped_script() {
  # The script's parent becomes sleep, which never reaps it.
  echo 'zooctl lock hold /zombie --pid $$ && touch held' >script
  background sh -c 'sh script & exec sleep 600'
  await '[ -e held ]'
  zooctl lock run /zombie -w 2m -- true
}

check_ephemeral_znode() {
  sh -ec 'zooctl create -e --pid $$ /ephemeral value; zooctl exists /ephemeral; exit'
  zooctl wait /ephemeral --gone -w 2m
}

# Parallel workers

check_worker_runs_each_item() {
  seq 12 | zooctl queue push /items --lines
  zooctl queue work /items -j 4 --until-empty -I {} -- echo {} >output
  same items "$(sort -n output)" "$(seq 12)"
}

check_worker_kills_jobs_at_their_limit() {
  seq 4 | zooctl queue push /limit --lines
  exits 1 zooctl queue work /limit -j 4 --until-empty --tries 1 --limit 5s --grace 1s -I {} -- sh job {}
  await_job 4
  job_is_gone
}

check_killed_worker() {
  seq 4 | zooctl queue push /worker --lines
  background zooctl queue work /worker -j 4 --grace 1s -I {} -- sh job {}
  for id in 1 2 3 4; do await_job $id; done
  kill -9 $!

  # Each item prints the survivors of its first attempt.
  zooctl queue work /worker --until-empty -I {} -- sh -c 'sh survivors | grep "$0"; echo ran' {} >output
  same 'output of the second worker' "$(xargs <output)" 'ran ran ran ran'
}

# An upgrade replaces the executable of a worker, a lock waiter and a cluster. Then the executable is deleted.
check_upgrade() {
  cp /bin/zooctl zooctl
  XDG_STATE_HOME=$PWD/state ./zooctl cluster up old -n 1 --ports 21898

  zooctl queue push /upgrade/queue 1
  background ./zooctl queue work /upgrade/queue -j 4 -I {} -- sh -c 'touch ran$0; sleep 1' {}
  background zooctl lock run /upgrade/lock -- sh -c 'touch held; until [ -e release ]; do sleep 0.2; done'
  await '[ -e held ] && [ -e ran1 ]'
  background ./zooctl lock run /upgrade/lock --grace 1s -- sh job
  waiter=$!
  await '[ "$(zooctl ls /upgrade/lock | grep -c -e -lock-)" = 2 ]'

  printf '#!/bin/sh\nexit 99\n' >new
  chmod +x new
  mv new zooctl
  touch release
  seq 2 5 | zooctl queue push /upgrade/queue --lines
  await '[ -e ran5 ]'
  await_job

  rm zooctl
  kill -9 $waiter
  next_holder_is_alone /upgrade/lock
  seq 6 9 | zooctl queue push /upgrade/queue --lines
  await '[ -e ran9 ]'

  XDG_STATE_HOME=$PWD/state zooctl cluster restart 1 --cluster old
  XDG_STATE_HOME=$PWD/state zooctl cluster down old
}

mkdir "/work/$1"
cd "/work/$1"
write_scripts
trap clean_up EXIT
"check_$1"
