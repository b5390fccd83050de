# A script detects drift by comparing an export with the previous one.
zooctl create -p /kafka/app/db $'a\xc2\xa0b\xe2\x80\x8dc'
ZOOCTL_SERVERS=$ZOOCTL_SERVERS/kafka
zooctl export /app --stable >last.yaml
zooctl export /app --stable | cmp -s last.yaml -
zooctl export /app app.jsonl --stable; grep -c '"data"' app.jsonl
