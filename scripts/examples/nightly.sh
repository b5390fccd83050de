#!/usr/bin/env bash
# Runs a job once per cluster and night, and alerts if it fails or stays away. The same lines
# stand in the crontab of every machine:
#
#   PATH=/usr/local/bin:/usr/bin:/bin
#   ZOOCTL_SERVERS=zk1:2181,zk2:2181,zk3:2181
#   PING='curl -fsS https://monitor.example/report'
#   0 3 * * *  nightly.sh /jobs/report report.sh
#
# The first machine runs the job, and then PING. The others wait, see that it is done, and end.
# If that machine dies, or the job fails or hangs, the next one runs it.
#
# Without a job this is a check for Nagios: WARNING after a failed try or a night without a
# success, CRITICAL after both. 'zooctl lock ls /jobs/report --history' shows the last runs.
#
#   nightly.sh /jobs/report
set -euo pipefail
path=$1 skipped=100
shift
if [ $# -eq 0 ]; then
  # An empty lock path counts as healthy, so require the record of an attempt or a success.
  zooctl exists "$path.tried" >/dev/null 2>&1 || path=$path.done
  exec zooctl status "$path" --older "${OVERDUE:-26h}" -o nagios
fi

zooctl lock run "$path" --once-per 12h --max-hold 4h --history 30 --skip-exit-code $skipped --quiet -- "$@" || {
  status=$?
  exit $((status == skipped ? 0 : status))
}
eval "${PING:-}"
