# Runs in the guest, where /mnt holds zooctl and the example units. Each check_ function starts with stopped units,
# no znodes, and an empty /run/test, in which the units' programs record what happens to them.
[ "$0" = /mnt/checks.sh ] || { echo "this script changes the system, so run it only through 'make systemd'" && exit 1; }
. /mnt/assert.sh
export ZOOCTL_SERVERS=zk1 HOME=/root SYSTEMD_PAGER='' SYSTEMD_COLORS=0
units=(leader standby worker mirror)
queue=/queues/thumbnails

program() { printf '#!/bin/bash -e\n%s\n' "$2" | install -D /dev/stdin "$1"; }
property() { systemctl show --value -p "$2" "$1"; }

install /mnt/zooctl /usr/bin
cp /mnt/*.service /etc/systemd/system
cp /mnt/leader.service /etc/systemd/system/standby.service
useradd billing
useradd thumbnail
# Sessions outlast the test, so a takeover cannot be the result of an expiry.
printf '%s\n' dataDir=/var/zk clientPort=2181 admin.enableServer=false {min,max}SessionTimeout=3600000 >/etc/zoo.cfg
printf '%s\n' '[Service]' Type=notify 'ExecStart=zooctl server --config /etc/zoo.cfg' >/etc/systemd/system/zk.service
program /etc/nginx/reload.sh 'cat zk.d/web.conf >/run/test/mirrored'
program /usr/local/bin/billing 'cd /run/test
trap "touch reloaded" HUP
trap "echo TERM >signal; sleep 0.5; touch cleaned; exit 143" TERM
sh -c "whoami >>leaders; until [ -e finish ]; do sleep 0.5; done"
touch survived
sleep infinity'
program /usr/local/bin/billing-ping true
program /usr/local/bin/thumbnail 'cd /run/test
whoami >>"$ZOOCTL_ITEM"
[ "$ZOOCTL_ITEM" != huge ] || exec dd if=/dev/zero of=/dev/null bs=300M count=1
until [ -e finish ]; do sleep 0.5; done
touch finished'
# This unit has systemd's default KillMode and no ExecStop, so a stop signals the jobs too.
sed '/^ExecStop=/d; s#/usr/local/bin/thumbnail#/usr/local/bin/graceful#' /mnt/worker.service >/etc/systemd/system/plain.service
program /usr/local/bin/graceful 'cd /run/test
trap "exit 0" TERM
whoami >>started
sleep infinity & wait'
systemctl -q enable "${units[@]}"
systemctl set-property worker MemoryMax=100M

start_election() {
  systemctl start leader
  await has_lines leaders 1
  systemctl start standby
  await shows 'waiting for leadership' property standby StatusText
}

start_job() {
  zooctl queue push $queue slow
  systemctl start worker
  await has_lines slow 1
}

stop_cleanly() {
  for unit; do
    systemctl stop "$unit"
    same "state of $unit after a stop" "$(property "$unit" ActiveState)" inactive
  done
}

check_boot_without_zookeeper() {
  systemctl stop zk
  systemctl start --no-block multi-user.target
  await systemctl -q is-active multi-user.target
  for unit in "${units[@]}"; do await shows 2181 property "$unit" StatusText; done
  systemctl start zk
  zooctl create -p /nginx/web.conf upstream
  zooctl queue push $queue slow
  await has_lines leaders 1
  await has_lines slow 1
  await grep -qs upstream mirrored
}

check_jobs_are_unprivileged() {
  start_election
  start_job
  same 'users of the jobs' "$(<leaders) $(<slow)" 'billing thumbnail'
}

check_stop_is_not_a_failure() {
  start_election
  systemctl start mirror
  await shows mirroring property mirror StatusText
  stop_cleanly standby leader mirror
  await test -e cleaned
}

check_stop_lets_jobs_finish() {
  start_job
  systemctl stop --no-block worker
  await shows 'shutting down' journalctl -u worker --after-cursor "$cursor"
  touch finish
  stop_cleanly worker
  await test -e finished
}

check_stop_of_whole_unit_returns_items() {
  seq 4 | zooctl queue push $queue --lines
  for round in 1 2 3; do
    systemctl start plain
    await has_lines started $((round * 4))
    stop_cleanly plain
    same "items after stop $round" "$(zooctl queue len $queue)" 4
  done
}

# systemd signals a unit's main process first, so the opposite order needs kill.
check_items_return_if_jobs_are_signalled_first() {
  seq 4 | zooctl queue push $queue --lines
  systemctl start plain
  await has_lines started 4
  # shellcheck disable=SC2046 # one argument for each process
  kill $(grep -vx "$(property plain MainPID)" /sys/fs/cgroup/system.slice/plain.service/cgroup.procs | grep -vxFf <(pgrep -x guard) | sort -n)
  stop_cleanly plain
  same 'items after the stop' "$(zooctl queue len $queue)" 4
}

check_reload_spares_child_processes() {
  start_election
  systemctl reload standby leader
  sleep 2 # a signal that does not arrive cannot be awaited
  same 'starts of the service' "$(wc -l <leaders)" 1
  touch finish
  await test -e reloaded -a -e survived
  same 'state of the standby' "$(property standby ActiveState)" active
}

check_takeover_from_killed_leader() {
  start_election
  systemctl kill -s KILL --kill-whom=main leader
  await has_lines leaders 2
  same 'signal that stopped the first leader' "$(<signal)" TERM
}

check_takeover_from_killed_worker() {
  start_job
  systemctl kill -s KILL --kill-whom=main worker
  await has_lines slow 2
}

check_worker_survives_job_out_of_memory() {
  start_job
  zooctl queue push $queue huge
  await shows 'dead 1' zooctl status $queue
  same 'state of the worker' "$(property worker ActiveState)" active
  same 'starts of the healthy job' "$(wc -l <slow)" 1
}

for check in $(compgen -A function check_); do
  echo "@check ${check#check_}"
  mkdir -m 777 /run/test
  systemctl start zk
  cursor=$(journalctl -q -n 1 --show-cursor | sed -n 's/^-- cursor: //p')
  (set -e; cd /run/test; "$check")
  code=$?
  [ $code = 0 ] || journalctl --after-cursor "$cursor" "${units[@]/#/-u}" | tail -n 30
  echo "@exit $code"
  touch /run/test/finish
  systemctl stop plain "${units[@]}"
  systemctl stop zk
  systemctl reset-failed
  rm -rf /run/test /var/zk /etc/nginx/zk.d
done
echo @finished
