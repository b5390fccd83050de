# Cron jobs ignore /app/locks, which exists only while a lock is held. They must stay silent and not read /app/data.
zooctl create -p /app/config 1; mkdir conf; printf 1 >conf/config
zooctl export /app app.yaml --ignore /app/locks
zooctl apply app.yaml --prune --ignore /app/locks
{ echo 'create /app/data'; seq -f 'create /app/data/%g' 60; } | zooctl txn -
zooctl apply conf /app --ignore /app/locks
