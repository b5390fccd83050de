#!/bin/sh
# Passes for the client of this name in Apache Kafka, which is zkCli.sh with the servers
# as its first argument. 'zooctl server shim' has written it.

if [ $# -eq 0 ]; then
	echo "usage: $0 HOST:PORT[/CHROOT] [-zk-tls-config-file FILE] [COMMAND [ARG...]]" >&2
	exit 1
fi
export JVMFLAGS="${JVMFLAGS-} ${KAFKA_OPTS-}" # here Kafka's flags have the last word
exec "$(dirname "$0")/zkCli.sh" -server "$@"
