#!/usr/bin/env bash
# health-checks.sh PORT runs inside the server image. It tries the commands that people use with other ZooKeeper images.
set -eux
port=$1
entrypoint.sh ls / -z "localhost:$port" --connect-timeout 60s | grep -x zookeeper
nc -z localhost 2181
echo ruok | nc -w 20 localhost "$port" | grep imok
echo srvr >"/dev/tcp/localhost/$port"
wget -qO- http://localhost:8080/commands/ruok | grep ruok
entrypoint.sh zkServer.sh status | grep 'Mode: standalone'
/opt/bitnami/zookeeper/bin/zkServer.sh status
./bin/zkCli.sh create /checked yes
entrypoint.sh zookeeper-shell "localhost:$port" get /checked | grep -x yes

set +x
applets=$(busybox --list)
for file in /bin/*; do
  [[ ! -L $file || ! $file -ef /bin/busybox || $'\n'$applets$'\n' == *$'\n'"${file##*/}"$'\n'* ]] || { echo "BusyBox lacks $file" && exit 1; }
done
