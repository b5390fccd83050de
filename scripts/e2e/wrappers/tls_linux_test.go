package wrappers

import "testing"

// TestWatchdogProcessReleasesLockOverTLSAfterZooctlIsKilled checks that the watchdog process honours SSL_CERT_FILE.
// It must connect over TLS to release the lock of a killed zooctl before the session expires.
func TestWatchdogProcessReleasesLockOverTLSAfterZooctlIsKilled(t *testing.T) {
	f := newLockFixture(t, ensemble(t), false)
	t.Parallel()
	f.script("inside", `set -e; ca=$ZOOCTL_TLS_CA cert=$ZOOCTL_TLS_CERT; unset ZOOCTL_TLS_CA ZOOCTL_TLS_CERT
		SSL_CERT_FILE=$ca zooctl -z $ZOOCTL_TLS_SERVERS --tls --tls-cert $cert --session-timeout 40s lock run $P -- ./slow &
		until [ -e ready ]; do sleep 0.1; done
		kill -KILL $!
		zooctl lock run $P -w 25s -- true`)
	f.run("zooctl cluster run -n 1 --tls -- ./inside")
}
