# Creates the znodes and files that the help examples use. $examples holds the examples of one help page.
zooctl shell >/dev/null <<'END'
create -p /app/config {"replicas":3,"level":"debug"}
create /app/ready
create /app/old hostname=db1
create -p /app/jobs/job-1
create -p /brokers/ids/1 {"host":"10.0.0.7","port":9092}
END
echo '{"replicas":4}' | tee job.json >config.json
printf 'a\nb\n' | tee a.csv b.wav jobs.txt >todo.txt
echo 'ls /' >commands.txt
echo 'set /app/config 1' >changes.txt
echo bob:secret | tee secret >.zk
echo secret >password
chmod 600 secret .zk password
for program in $(grep -oE '(^| )\./[a-z][a-z0-9.-]*' <<<"$examples"); do
  printf '#!/bin/sh\necho "$0" "$@"\n' >"$program"
  chmod +x "$program"
done
if [[ $examples =~ prod|stage ]]; then for name in prod stage; do zooctl context add $name -z "$ZOOCTL_SERVERS"; done; fi
if [[ $examples =~ app\.yaml|yesterday ]]; then zooctl export /app --stable | tee app.yaml >yesterday.yaml; fi
if [[ $examples =~ conf/ ]]; then zooctl cp /app conf/; fi
if [[ $examples =~ /todo ]]; then zooctl queue push /todo --lines <todo.txt; fi
if [[ $examples =~ 'pool '[a-z]+' /jobs' ]]; then zooctl pool submit /jobs x --id backup; fi
if [[ $examples =~ 'latch '(hit|wait) ]]; then zooctl latch create /loaded 1; fi
