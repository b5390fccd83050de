package keystore

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"software.sslmate.com/src/go-pkcs12"
)

func (s *Store) pkcs12Key() (tls.Certificate, error) {
	key, first, others, err := pkcs12.DecodeChain(s.Data, s.passwordText())
	if err != nil {
		return tls.Certificate{}, pkcs12Error(err)
	}

	// Search for the key's certificate, since trusted certificates may come before or after it.
	all := append([]*x509.Certificate{first}, others...)
	leaf := first
	for _, c := range all {
		if checkKeyMatchesCert(&tls.Certificate{PrivateKey: key, Certificate: [][]byte{c.Raw}}) == nil {
			leaf = c
			break
		}
	}
	return tls.Certificate{PrivateKey: key, Certificate: chainOf(leaf, all)}, nil
}

// chainOf returns leaf followed by its issuers from all, without duplicates.
func chainOf(leaf *x509.Certificate, all []*x509.Certificate) [][]byte {
	chain := []*x509.Certificate{leaf}
	var ders [][]byte
	for i := 0; i < len(chain); i++ {
		ders = append(ders, chain[i].Raw)
		for _, c := range all {
			if len(chain) < maxChain && bytes.Equal(c.RawSubject, chain[i].RawIssuer) && !slices.ContainsFunc(chain, c.Equal) {
				chain = append(chain, c)
			}
		}
	}
	return ders
}

// maxChain is the longest chain that Java accepts in a handshake.
const maxChain = 10

func (s *Store) pkcs12Trusted() (ders [][]byte, err error) {
	certs, err := pkcs12.DecodeTrustStore(s.Data, s.passwordText())
	if err != nil && !errors.Is(err, pkcs12.ErrIncorrectPassword) {
		// DecodeTrustStore rejects stores that contain a key. pkcs12Key also verifies the password.
		if key, noKey := s.pkcs12Key(); noKey == nil {
			return s.trustedCertsInKeyStore(key.Certificate[0])
		}
	}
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
	return fmt.Errorf("cannot parse the PKCS12 file: %s", strings.TrimPrefix(err.Error(), "pkcs12: "))
}
