package localcluster

import (
	"crypto/tls"
	"fmt"

	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/internal/server/zoocfg"
)

// tlsConfig returns the TLS configuration for the secure client port. It fails if a store cannot be loaded,
// or if a protocol or cipher suite is not supported.
func tlsConfig(z zoocfg.TLS) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	key, err := readStore(z.Key)
	if err != nil {
		return nil, err
	}
	cert, err := keystore.Key(key)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	c.Certificates = []tls.Certificate{cert}

	switch z.Auth {
	case "need":
		c.ClientAuth = tls.RequireAndVerifyClientCert
	case "want":
		c.ClientAuth = tls.VerifyClientCertIfGiven
	}
	if z.Trust.Location != "" {
		trust, err := readStore(z.Trust)
		if err != nil {
			return nil, err
		}
		if c.ClientCAs, err = keystore.CertPool(trust); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrConfig, err)
		}
	}

	return c, limitTLS(c, z)
}

func readStore(s zoocfg.Store) (keystore.Store, error) {
	data, err := readStoreFile(s.Location)
	if err != nil {
		return keystore.Store{}, configFileError(err)
	}
	return keystore.Store{Name: s.Location, Type: s.Type, Password: s.Password, Data: []byte(data)}, nil
}
