#!/usr/bin/env bash
# Prints what write.sh has left in $HOME, and then goes on with it.
set -uo pipefail
cd "$HOME" || exit
unset "${!ZOOCTL_@}" # no command may reach another ensemble than those of this script

# run prints a command, its output and its status.
run() {
  echo "\$ $*"
  "$@"
  echo "[$?]"
}

znodes() {
  local paths
  mapfile -t paths < <(zooctl ls -R / | grep -v '^/zookeeper')
  run zooctl get -o json "${paths[@]}"
}

recipes() {
  for layout in kazoo kazoo-queue curator qn; do
    run zooctl queue pop "/queues/$layout" --layout "$layout"
    run zooctl queue len "/queues/$layout" --layout "$layout"
  done
  run zooctl queue dead /queues/dead -o json
  run zooctl queue dead /queues/dead --retry
  run zooctl queue pop /queues/dead
  run zooctl pool ls /pool -o json
  zooctl pool worker /pool --name worker -- cat & worker=$!
  run sh -c 'zooctl pool wait /pool | cut -f 2-4'
  zooctl pool drain /pool
  wait "$worker"
  for format in text int32 int64; do run zooctl counter add "/counters/$format" --format "$format"; done
  run zooctl counter next /counters/next
  run zooctl latch wait /latch -w 0
  run zooctl latch hit /latch --id second
  run zooctl latch wait /latch -w 0
  run zooctl barrier wait /barrier -w 0
  run zooctl barrier clear /barrier
  run zooctl lock run /lock --try -- echo locked
  run zooctl semaphore run /semaphore --permits 2 --try -- echo permitted
}

run zooctl cluster ls
zooctl cluster up kept >/dev/null || exit
run zooctl cluster env kept
eval "$(zooctl cluster env kept)"
run znodes
run zooctl create -s /znodes/sequence-
run sh -c 'zooctl watch -r /znodes --values --state watched --count 1 | cut -f 2-'
run zooctl mirror /znodes mirrored --once
run sh -c 'grep -ar --exclude=".zooctl-*" "" mirrored | sort'
recipes
run cat .local/state/zooctl/history
printf 'history\nexit\n' | script -qec 'zooctl shell' /dev/null >/dev/null
run cat .local/state/zooctl/history
zooctl cluster down kept
unset ZOOCTL_SERVERS

zooctl server --config zoo.cfg >address & server=$!
until [ -s address ]; do kill -0 "$server" || exit; sleep 0.05; done
ZOOCTL_SERVERS=$(cat address)
export ZOOCTL_SERVERS
run znodes
recipes
kill "$server"
wait "$server"
rm address
unset ZOOCTL_SERVERS

run zooctl --context dev ls
run zooctl --context prod rm /x
