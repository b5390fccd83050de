package wrappers

import "testing"

// zooctl starts a watchdog process, which releases the lock if zooctl is killed. The watchdog opens its own TLS
// connection, so it must trust the CA certificate that the user gave zooctl in SSL_CERT_FILE.
func TestLockIsReleasedOverTLSAfterZooctlIsKilled(t *testing.T) {
	f := newLockFixture(t, ensemble(t), false)
	t.Parallel()
	f.script("inside", `set -e; ca=$ZOOCTL_TLS_CA cert=$ZOOCTL_TLS_CERT; unset ZOOCTL_TLS_CA ZOOCTL_TLS_CERT
		SSL_CERT_FILE=$ca zooctl -z $ZOOCTL_TLS_SERVERS --tls --tls-cert $cert --session-timeout 40s lock run $P -- ./slow &
		until [ -e ready ]; do sleep 0.1; done
		kill -KILL $!
		zooctl lock run $P -w 25s -- true`)
	f.run("zooctl cluster run -n 1 --tls -- ./inside")
}
