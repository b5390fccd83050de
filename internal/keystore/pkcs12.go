package keystore

import (
	"crypto/tls"
	"errors"
	"fmt"
	"strings"

	"software.sslmate.com/src/go-pkcs12"
)

func (s *Store) pkcs12Key() (tls.Certificate, error) {
	key, leaf, chain, err := pkcs12.DecodeChain(s.Data, s.Password)
	if err != nil {
		return tls.Certificate{}, pkcs12Error(err)
	}
	c := tls.Certificate{PrivateKey: key, Certificate: [][]byte{leaf.Raw}}
	for _, ca := range chain {
		c.Certificate = append(c.Certificate, ca.Raw)
	}
	return c, nil
}

// pkcs12Trusted returns the certificates that keytool has marked as trusted. Java trusts no others. openssl
// does not set the mark.
func (s *Store) pkcs12Trusted() (ders [][]byte, err error) {
	certs, err := pkcs12.DecodeTrustStore(s.Data, s.Password)
	if err != nil {
		return nil, pkcs12Error(err)
	}
	for _, c := range certs {
		ders = append(ders, c.Raw)
	}
	return ders, nil
}

func pkcs12Error(err error) error {
	if errors.Is(err, pkcs12.ErrIncorrectPassword) {
		return ErrPassword
	}
	return fmt.Errorf("it cannot be read: %s", strings.TrimPrefix(err.Error(), "pkcs12: "))
}
