package wrappers

import "testing"

// TestWatchdogTrustsWhatItsOwnerTrusts: it frees the lock of a killed holder long before the session expires.
func TestWatchdogTrustsWhatItsOwnerTrusts(t *testing.T) {
	s := stage(t, ensemble(t), false)
	t.Parallel()
	s.script("inside", `set -e; ca=$ZOOCTL_TLS_CA cert=$ZOOCTL_TLS_CERT; unset ZOOCTL_TLS_CA ZOOCTL_TLS_CERT
		SSL_CERT_FILE=$ca zooctl -z $ZOOCTL_TLS_SERVERS --tls --tls-cert $cert --session-timeout 40s lock run $P -- ./slow &
		until [ -e ready ]; do sleep 0.1; done
		kill -KILL $!
		zooctl lock run $P -w 25s -- true`)
	s.run("zooctl cluster run -n 1 --tls -- ./inside")
}
