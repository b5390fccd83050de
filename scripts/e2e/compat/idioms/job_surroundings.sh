# The process group, limits, signal handlers and file descriptors that a job inherits.
zooctl lock run /l -- bash -c 'set -e; trap "trap \"\" TERM; kill 0" EXIT; read -r < <(echo; exec sleep 600); echo done'
zooctl lock run /l -- bash -c 'kill -0 -- -$$'
zooctl lock run /l -- setsid echo in a session of its own
(umask 027; ulimit -n 500; trap '' HUP; nice -n 3 zooctl lock run /l -- bash -c 'umask; ulimit -n; nice; trap')
zooctl lock run /l -- sh -c 'echo inherited >&3' 3>third
