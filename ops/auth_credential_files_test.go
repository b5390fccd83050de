package ops

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReloadingATruncatedTrustStoreFails(t *testing.T) {
	var issuers [2][]byte
	for i := range issuers {
		public, private, _ := ed25519.GenerateKey(nil)
		cert := &x509.Certificate{SerialNumber: big.NewInt(1)}
		der, err := x509.CreateCertificate(nil, cert, cert, public, private)
		require.NoError(t, err)
		issuers[i] = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	}

	store := KeyStore{File: filepath.Join(t.TempDir(), "trust.pem")}
	read := func(text []byte, previous []*x509.Certificate) ([]*x509.Certificate, error) {
		require.NoError(t, os.WriteFile(store.File, text, 0o600))
		return store.readRoots(previous)
	}
	old, err := read(issuers[0], nil)
	require.NoError(t, err)

	both := slices.Concat(issuers[1], issuers[0])
	_, err = read(both[:len(both)-100], old)
	assert.ErrorContains(t, err, "trust.pem: the file is truncated", "reading a truncated trust store")

	roots, err := read(both, old)
	assert.NoError(t, err, "reading the complete trust store")
	assert.Len(t, roots, 2, "reading the complete trust store: number of certificates")
}

func TestCredentialFileIsLimitedToOneMiB(t *testing.T) {
	file := filepath.Join(t.TempDir(), "store")
	require.NoError(t, os.WriteFile(file, make([]byte, 1<<20), 0o600))
	_, err := readCredentialFile(file)
	require.NoError(t, err, "reading a file of 1 MiB")
	require.NoError(t, os.Truncate(file, 1<<20+1))
	_, err = readCredentialFile(file)
	require.ErrorContains(t, err, "larger than", "reading a file above 1 MiB")
}
