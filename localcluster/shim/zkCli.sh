#!/bin/sh
# Passes for the client of this name in Apache ZooKeeper: the same flags and commands,
# the same lines on stdout, and no Java. 'zooctl server shim' has written it.

zooctl=${ZOOCTL:-@ZOOCTL@}
command -v "$zooctl" >/dev/null 2>&1 || zooctl=zooctl

conf=${ZOOCFGDIR:-$(dirname "$0")/../conf}
[ -f "$conf/zookeeper-env.sh" ] && . "$conf/zookeeper-env.sh"
[ -f "$conf/java.env" ] && . "$conf/java.env"
export JVMFLAGS CLIENT_JVMFLAGS KAFKA_OPTS # zooctl reads the -D in them

exec "$zooctl" zkcli "$@"
