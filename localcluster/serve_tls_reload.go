package localcluster

import (
	"crypto/tls"
	"sync/atomic"

	"github.com/zooctl/zooctl/internal/server/zoocfg"
)

// loadedTLS holds the last good TLS configuration, and the contents of the key store and trust store at the
// last attempt to load them.
type loadedTLS struct {
	config *tls.Config
	stores [2]string
}

// reloadingTLSConfig returns a configuration that reloads the key store and trust store when they change.
// Each handshake rereads both files, which is cheaper than the handshake's signature. If a store is invalid,
// the last good configuration stays in use.
func reloadingTLSConfig(z zoocfg.TLS, first *tls.Config, logf func(string, ...any)) *tls.Config {
	var current atomic.Pointer[loadedTLS]
	current.Store(&loadedTLS{config: first})

	forClient := func(*tls.ClientHelloInfo) (*tls.Config, error) {
		last := current.Load()
		next := &loadedTLS{config: last.config}
		next.stores[0], _ = readStoreFile(z.Key.Location) // tlsConfig reports the error
		next.stores[1], _ = readStoreFile(z.Trust.Location)
		if next.stores == last.stores {
			return last.config, nil
		}

		config, err := tlsConfig(z)
		if err != nil {
			logf("cannot reload the certificates, so the previous ones stay in use: %v", err)
		} else {
			next.config = config
		}
		current.Store(next)
		return next.config, nil
	}

	return &tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: forClient}
}
