#!/bin/sh
# Passes for the script of this name in Apache Kafka, but stops only the servers that
# the zookeeper-server-start.sh beside it has started. 'zooctl server shim' has written it.

prefix=$(cd "$(dirname "$0")/.." && pwd) || exit 1

stopped=
for file in "$prefix"/logs/started.*; do
	[ -f "$file" ] || continue
	pid=${file##*.}
	if [ -r "/proc/$pid/cmdline" ]; then
		words=$(tr '\0' ' ' <"/proc/$pid/cmdline")
	else
		words=$(ps -o args= -p "$pid" 2>/dev/null)
	fi
	case "$words " in # another program may have got the number
	*" server --config $(cat "$file") "*) kill "$pid" && stopped=yes ;;
	esac
	rm -f "$file"
done
if [ -z "$stopped" ]; then
	echo "No zookeeper server to stop"
	exit 1
fi
