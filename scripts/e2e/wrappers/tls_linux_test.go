package wrappers

import "testing"

// When zooctl is killed, its helper process connects to the server to release the lock before the session expires. The
// helper must use SSL_CERT_FILE for this TLS connection.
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
