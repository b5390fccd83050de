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

func TestReloadingATruncatedWindowsSecretFails(t *testing.T) {
	const utf16File = "\xff\xfeu\x00:\x00a\x00b\x00c\x00\r\x00\n\x00"
	file := filepath.Join(t.TempDir(), "secret")

	for _, test := range []struct{ name, content, previous string }{
		{"UTF-16 cut between characters", utf16File[:8], "u:abc"},
		{"UTF-16 cut within a character", utf16File[:9], "u:abc"},
		{"several lines with CRLF", "one\r\ntw", "one\ntwo"},
	} {
		require.NoError(t, os.WriteFile(file, []byte(test.content), 0o600))
		_, err := readSecret(file, []byte(test.previous))
		assert.ErrorContains(t, err, "the file is truncated", "readSecret of %s", test.name)
	}

	// The line ending shows that a shorter password is complete.
	require.NoError(t, os.WriteFile(file, []byte(utf16File), 0o600))
	secret, err := readSecret(file, []byte("u:abcd"))
	require.NoError(t, err, "readSecret of a complete file")
	assert.Equal(t, "u:abc", string(secret), "secret in a complete file")
}
