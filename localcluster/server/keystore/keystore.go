// Package keystore (not for other programs) reads Apache ZooKeeper key stores and trust stores in PEM, PKCS12 and
// JKS format. It is a compatibility wrapper around the internal package that zooctl's clients and servers share.
package keystore

import (
	"crypto/tls"
	"crypto/x509"

	"github.com/zooctl/zooctl/internal/auth/keystore"
)

// ErrPassword means that the password of a store is wrong or missing.
var ErrPassword = keystore.ErrPassword

// Store is the content of a key store.
type Store struct {
	Name     string // file name, for error messages
	Type     string // PEM, JKS, PKCS12, or "" to detect it
	Password string
	Data     []byte
}

// Key returns the key in a store with its certificate chain.
func Key(s Store) (tls.Certificate, error) { return keystore.Key(s.toInternal()) }

// Trusted returns the certificates in a store as a pool.
func Trusted(s Store) (*x509.CertPool, error) { return keystore.CertPool(s.toInternal()) }

// Certificates returns the trusted certificates in a store.
func Certificates(s Store) ([]*x509.Certificate, error) {
	return keystore.Certificates(s.toInternal())
}

func (s Store) toInternal() keystore.Store {
	return keystore.Store{Name: s.Name, Type: s.Type, Password: s.Password, Data: s.Data}
}
