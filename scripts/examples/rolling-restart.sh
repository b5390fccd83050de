#!/usr/bin/env bash
# Restarts a service on all machines, one at a time. Started on all of them at once:
#
#   rolling-restart.sh /services/web 'systemctl restart web' 'curl -fsS localhost/health'
#
# The next machine begins when this one is healthy again. A machine that stays unhealthy, or
# dies, keeps its permit, and the others give up after WAIT. 'zooctl semaphore ls' names that
# machine. Running the script there again continues the rollout.
set -euo pipefail
path=$1/restarts restart=$2 healthy=$3 id=${ID:-$HOSTNAME}

zooctl semaphore take "$path" --id "$id" -w "${WAIT:-1h}"
eval "$restart"
for _ in {1..60}; do
  if eval "$healthy"; then exec zooctl semaphore give "$path" --id "$id"; fi
  sleep "${PAUSE:-1}"
done
exit 1
