# A context that points to a local cluster.
unset ZOOCTL_SERVERS; zooctl cluster up -n 1 --ports 2181
zooctl context add local --servers 127.0.0.1:2181; zooctl context use local
zooctl exists /
zooctl cluster down
