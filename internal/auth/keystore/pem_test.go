package keystore_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func TestErrorForLegacyKeyEncryptionSuggestsWorkingOpenSSLCommand(t *testing.T) {
	openssl := func(args ...string) []byte {
		out, err := exec.Command(testkind.Program(t, "openssl"), append(args, "-passin", "pass:"+password, "-passout", "pass:"+password)...).Output()
		require.NoError(t, err, "openssl %v", args)
		return out
	}

	file := filepath.Join(t.TempDir(), "client's key")
	old := openssl("pkey", "-in", "testdata/server.pem", "-traditional", "-des3")
	require.NoError(t, os.WriteFile(file, old, 0o600))
	s := readStore(t, "cert.pem")
	cert := s.Data
	s.KeyName, s.Data = file, slices.Concat(cert, old)

	_, err := keystore.Key(s)
	again := filepath.Join(t.TempDir(), "new.key")
	hinttest.Follow(t, "keystore.encryptAnew", fmt.Sprint(err), fmt.Sprintf("NEW=%s -passin pass:%s -passout pass:%[2]s", again, password))

	key := must.Get(os.ReadFile(again))(t)
	s.Data = slices.Concat(cert, key)
	_, err = keystore.Key(s)
	assert.NoError(t, err)
}

func TestTrustStoreAcceptsNegativeSerialNumber(t *testing.T) {
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	template := &x509.Certificate{SerialNumber: big.NewInt(0x7a7b7c)}
	der := must.Get(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))(t)
	s := readStore(t, "cert.pem")
	der = []byte(strings.Replace(string(der), "\x7a\x7b\x7c", "\xfa\x7b\x7c", 1))
	s.Data = append(s.Data, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)

	certs, err := keystore.Certificates(s)
	require.NoError(t, err, "read a certificate with a negative serial number")
	require.Len(t, certs, 2, "read a certificate with a negative serial number: certs")
	assert.Less(t, certs[1].SerialNumber.Sign(), 0, "read a certificate with a negative serial number: Sign")

	assert.False(t, s.IsTruncated(), "IsTruncated for a complete file")
	s.Data = s.Data[:len(s.Data)-40]
	assert.True(t, s.IsTruncated(), "IsTruncated for a truncated file")
}
