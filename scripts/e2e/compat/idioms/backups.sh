# Backups, restores and mirrors.
zooctl create -p /app/db/host db1; zooctl create /app/motd hello
zooctl export /app >app.yaml
zooctl export /app | gzip >app.yaml.gz
zooctl set /app/motd changed
zooctl diff @app.yaml /app || echo drift
zooctl import app.yaml /restored
zooctl cp /app conf/
zooctl mirror /app live --once
zooctl create /app/extra; zooctl apply app.yaml /app --prune
zooctl mv /restored /moved
