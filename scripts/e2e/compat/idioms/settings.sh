# Settings that scripts keep in znodes.
zooctl exists /app/db || zooctl create -p /app/db 'host=db1 port=5432'
db=$(zooctl get /app/db); echo "[$db]"
printf '{\n  "replicas": 3,\n  "level": "debug"\n}\n' | zooctl create /app/config -
zooctl get /app/config | sed s/3/4/ | zooctl set /app/config -
zooctl get /app/missing || echo default
for name in $(zooctl ls /app); do zooctl get "/app/$name"; done
zooctl ls -R /app | while read -r path; do zooctl stat "$path" | grep -i version; done
zooctl grep -l debug /app | xargs zooctl get
zooctl count /app
zooctl set /app/db -- -1
zooctl rm -r /app && zooctl undo
