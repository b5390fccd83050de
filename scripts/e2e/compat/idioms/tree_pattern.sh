# tree expands a pattern, unless a znode has that name.
zooctl mkdir -p /app/a/x /app/b '/certs/*' /certs/other
zooctl tree '/app/*'
zooctl tree '/certs/*'
