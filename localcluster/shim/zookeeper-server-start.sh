#!/bin/sh
# Passes for the script of this name in Apache Kafka: it runs a server of zooctl
# with a zookeeper.properties. 'zooctl server shim' has written it.

zooctl=${ZOOCTL:-@ZOOCTL@}
command -v "$zooctl" >/dev/null 2>&1 || zooctl=zooctl
prefix=$(cd "$(dirname "$0")/.." && pwd) || exit 1

daemon=
if [ "${1-}" = -daemon ]; then
	daemon=yes
	shift
fi
if [ $# -ne 1 ]; then
	echo "usage: $0 [-daemon] zookeeper.properties" >&2
	exit 1
fi

# zookeeper-server-stop.sh finds the server by a file that is named for its process.
# A folder that cannot be written, as in a container, does not keep the server from starting.
record() { (printf %s "$2" >"$prefix/logs/started.$1") 2>/dev/null; }

if [ -z "$daemon" ]; then
	record $$ "$1"
	exec "$zooctl" server --config "$1"
fi
logs=${LOG_DIR:-$prefix/logs}
mkdir -p "$logs" || exit 1
nohup "$zooctl" server --config "$1" >"$logs/zookeeper.out" 2>&1 </dev/null &
record $! "$1"
exit 0
