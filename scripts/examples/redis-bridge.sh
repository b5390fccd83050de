#!/usr/bin/env bash
# Moves the entries of a Redis stream into a queue, without loss or duplicates. Each item is a JSON
# object with the fields of one entry, which must be text. Start it on any number of machines:
#
#   zooctl elect run /bridge --rejoin -- redis-bridge.sh /todo events
#
# Or divide several streams among the machines:
#
#   zooctl pool shard /bridges events-{0..7} -- redis-bridge.sh /todo
#
# The script needs jq and Redis 7. To select the server, set REDIS_CLI='redis-cli -h HOST'.
set -euo pipefail
queue=$1 stream=${2:-$ZOOCTL_KEY}

redis() { ${REDIS_CLI:-redis-cli} -e "$@"; }

# read_entries POSITION prints the ID and the fields of one entry on each line.
read_entries() {
  redis --json xreadgroup group zooctl bridge count 100 block 5000 streams "$stream" "$1" |
    jq -r '.[]?[] | . as [$id, $f] | "\($id) \([range(0; $f | length; 2) | {($f[.]): $f[. + 1]}] | add)"'
}

# This fails if the consumer group exists. The first read reports any other problem.
redis xgroup create "$stream" zooctl 0 mkstream > /dev/null 2>&1 || true

while :; do
  # Position 0 has the entries that an earlier bridge read but did not acknowledge.
  entries=$(read_entries 0)
  [ -n "$entries" ] || entries=$(read_entries '>')
  [ -n "$entries" ] || continue

  # An entry is acknowledged only after the push, and its ID makes a repeated push harmless.
  while read -r id fields; do
    if [ "$fields" != null ]; then # null means that the entry was deleted from the stream
      printf '%s\n' "$fields" | zooctl queue push "$queue" - --id "$stream-$id" -w 30d
    fi
    redis xack "$stream" zooctl "$id" > /dev/null
  done <<< "$entries"
done
