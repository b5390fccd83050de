#!/usr/bin/env bash
# Restarts a service on all machines, two at a time. Start it on all of them at once, with a
# path for this rollout:
#
#   rolling-restart.sh /rollouts/web-42 'systemctl restart web' 'curl -fsS localhost/health'
#
# A machine passes its permit on when it is healthy again. One that stays unhealthy keeps the
# permit and closes the gate, so that no further restart begins. The permit also outlasts a
# reboot. 'zooctl status /rollouts/web-42' shows who is done and who has failed.
#
# To continue, run 'zooctl barrier clear /rollouts/web-42/gate', and start the script again where
# it has ended. No machine that is done restarts twice.
set -euo pipefail
path=$1 restart=$2 healthy=$3 id=${ID:-$HOSTNAME} wait=${WAIT:-1h}

if [ "${4:-}" = now ]; then
  eval "$restart"
  for _ in {1..60}; do
    if eval "$healthy"; then exit 0; fi
    sleep "${PAUSE:-1}"
  done
  exit 1
fi

zooctl semaphore take "$path/permits" --permits 2 --id "$id" -w "$wait"
zooctl barrier wait "$path/gate" -w "$wait"
if ! zooctl lock run "$path/machines/$id" --once -w "$wait" -- "$0" "$path" "$restart" "$healthy" now; then
  zooctl barrier set "$path/gate" --connect-timeout "$wait"
  exit 1
fi
zooctl semaphore give "$path/permits" --id "$id" --connect-timeout "$wait"
