package keystore_test

import (
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// Each PKCS12 file in this test contains a key for "client", whose certificate is signed by "issuer". The file both.p12
// was created with keytool and starts with a trusted certificate for "localhost". The files chain.p12 and legacy.p12
// were created with openssl, the latter with -legacy.
func TestKeyAndTrustedCertificatesAreReadFromOnePKCS12File(t *testing.T) {
	for name, want := range map[string]string{
		"both.p12":   "[localhost]",
		"chain.p12":  "[issuer]",
		"legacy.p12": "legacy encryption",
	} {
		key := must.Get(keystore.Key(readStore(t, name)))(t)
		var chain []*x509.Certificate
		for _, der := range key.Certificate {
			c, _ := x509.ParseCertificate(der)
			chain = append(chain, c)
		}
		assert.Equal(t, "[client issuer]", commonNames(chain), "certificate chain in %s", name)
		trusted, err := keystore.Certificates(readStore(t, name))
		assert.Contains(t, fmt.Sprint(commonNames(trusted), err), want, "trusted certificates in %s", name)
	}
}

func TestErrorForLegacyPKCS12FileSuggestsWorkingConversionCommand(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	testkind.Program(t, "keytool")
	s, dir := readStore(t, "legacy.p12"), t.TempDir()
	s.Name = filepath.Join(dir, "it's old.p12")
	require.NoError(t, os.WriteFile(s.Name, s.Data, 0o600))

	_, err := keystore.Certificates(s)
	hinttest.Follow(t, "keystore.convertStore", fmt.Sprint(err), fmt.Sprintf("NEW=%s/new -srcstorepass %s -deststorepass %[2]s", dir, password))

	s.Data = must.Get(os.ReadFile(dir + "/new"))(t)
	_, err = keystore.Key(s)
	assert.NoError(t, err)
	trusted, err := keystore.Certificates(s)
	assert.Equal(t, "[issuer]", commonNames(trusted), "trusted certificates in the converted store (error: %v)", err)
}

func TestLoadingTrustedCertificatesSkipsEncryptedPrivateKeyInPEMFile(t *testing.T) {
	s := readStore(t, "encrypted.pem")
	s.Data = append(s.Data, readStore(t, "cert.pem").Data...)
	trusted, err := keystore.Certificates(s)
	require.NoError(t, err, "trusted certificates")
	assert.NotEmpty(t, trusted, "trusted certificates")
}

func TestKeyStoreOpensWithPasswordInUTF8OrLatin1(t *testing.T) {
	s := readStore(t, "umlaut.p12")
	for _, s.Password = range []string{"pässword", "p\xe4ssword"} {
		_, err := keystore.Key(s)
		assert.NoError(t, err, "Key with the password %q", s.Password)
	}
}

func commonNames(certs []*x509.Certificate) string {
	var all []string
	for _, c := range certs {
		all = append(all, c.Subject.CommonName)
	}
	return fmt.Sprint(all)
}
