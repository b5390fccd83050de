#!/usr/bin/env bash
# Restarts the servers of ZooKeeper itself, one at a time, and the leader last:
#
#   ZOOCTL_SERVERS=zk1,zk2,zk3 restart-zookeeper.sh 'ssh "$host" systemctl restart zookeeper'
#
# The command sees $host and $server, which is HOST:PORT. It must not end before the old process has.
# Each restart waits until the whole ensemble is healthy, so name all servers. The script stops if
# that takes longer than WAIT. It needs no four-letter word that a stock zoo.cfg forbids.
#
# To add one server without dynamic reconfiguration, put it in every zoo.cfg, start it, and name it in
# NEW instead. It is not restarted, and counts as a member only after the leader's restart.
set -euo pipefail
if [ $# -ne 1 ] || [ -z "$1" ]; then
  echo "usage: ${0##*/} COMMAND, which restarts the server on \$host" >&2
  exit 64
fi
restart=$1
new=${NEW:-}
if [[ $new == *,* ]]; then
  echo "NEW must name one server: with two, the old and the new list can each have a majority" >&2
  exit 64
fi
[ -z "$new" ] || old=${ZOOCTL_SERVERS:?must list the old servers}

await_health() {
  zooctl health --quiet -w "${WAIT:-5m}" > "$state" || { cat "$state" >&2; exit 1; }
}

state=$(mktemp)
trap 'rm -f "$state"' EXIT
await_health
servers=$(awk '$2 == "follower" || $2 == "observer" { print $1 }' "$state"; awk '$2 == "leader" { print $1 }' "$state")
if [ "$(grep -cE $'\t(leader|follower)\t' "$state")" -lt 3 ]; then
  echo "fewer than three voting servers are named: a restart may stop all clients" >&2
  exit 1
fi

# A restarted server needs a majority of the new list, so the new server has to follow the leader first.
if [ -n "$new" ]; then
  ZOOCTL_SERVERS=$new zooctl exists / --connect-timeout "${WAIT:-5m}" > /dev/null
fi

for server in $servers; do
  echo "restarting $server"
  env server="$server" host="${server%:*}" bash -c "$restart"

  # The next leader has the new list, and may be the new server itself.
  if [ -n "$new" ] && [ "$server" = "${servers##*$'\n'}" ]; then
    export ZOOCTL_SERVERS=$new,$old
  fi
  await_health
done
