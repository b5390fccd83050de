#!/usr/bin/env bash
# Runs a job once per cluster and night. The same lines stand in the crontab of every
# machine:
#
#   PATH=/usr/local/bin:/usr/bin:/bin
#   ZOOCTL_SERVERS=zk1:2181,zk2:2181,zk3:2181
#   0 3 * * *  nightly.sh /jobs/report report.sh
#
# The first machine runs it. The others wait, see that it is done, and end. If that machine
# dies, or the job fails, the next one runs it.
set -euo pipefail
path=$1
shift
exec zooctl lock run "$path" --once-per 20h -- "$@"
