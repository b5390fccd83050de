# Scripts parse JSON on stdout and stderr, and cron mails any warning.
zooctl create -p /brokers/1 '{"host":"a"}'
zooctl create /brokers/2 '{"host":"b"}'
zooctl get '/brokers/*' 2>errors >/dev/null; wc -l <errors
zooctl barrier enter /b -n 2 -w 0 -o json 2>errors; cut -c 1 errors
zooctl semaphore take /s --id holder
zooctl --timeout 30s semaphore run /s --permits 1 --try -o json -- true 2>errors; cut -c 1 errors
