package keystore_test

import (
	"bytes"
	"encoding/pem"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/auth/keystore"
)

func TestConcatenatedWindowsPEMFilesKeepAllCertificates(t *testing.T) {
	certs, err := keystore.Certificates(readStore(t, "trust.jks"))
	require.NoError(t, err, "Certificates of the trust store")

	block := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certs[0].Raw})
	file := append([]byte("\ufeff"), bytes.ReplaceAll(block, []byte("\n"), []byte("\r\n"))...)

	got, err := keystore.Certificates(keystore.Store{Name: "ca.pem", Data: bytes.Repeat(file, 2)})
	require.NoError(t, err, "Certificates of the concatenated files")
	assert.Len(t, got, 2, "certificates in the concatenated files")
}
