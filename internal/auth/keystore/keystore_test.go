package keystore_test

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/internal/testutil/must"
)

// password is the password of the stores in testdata, which were created with keytool and openssl. The server's key
// stores and the trust stores contain the same certificate for localhost, which is valid for a century.
const password = "apassword"

func readStore(t *testing.T, name string) keystore.Store {
	t.Helper()
	data := must.Get(os.ReadFile(filepath.Join("testdata", name)))(t)
	return keystore.Store{Name: name, Data: data, Password: password}
}

// TestTLSHandshakeSucceedsWithEveryKeyStoreFormat combines each key store format on the server with each trust store
// format on the client.
func TestTLSHandshakeSucceedsWithEveryKeyStoreFormat(t *testing.T) {
	for _, key := range []string{"server.jks", "server.pem", "server.p12"} {
		for _, trust := range []string{"trust.jks", "cert.pem", "trust.p12"} {
			cert := must.Get(keystore.Key(readStore(t, key)))(t)
			pool := must.Get(keystore.CertPool(readStore(t, trust)))(t)

			a, b := net.Pipe()
			var wg sync.WaitGroup
			wg.Go(func() {
				s := tls.Server(a, &tls.Config{Certificates: []tls.Certificate{cert}})
				_, _ = s.Write([]byte("hello")) // a failure shows up in the client's read
				_ = s.Close()
			})

			// The certificate has no subject alternative name, so verify only its chain.
			c := tls.Client(b, &tls.Config{RootCAs: pool, InsecureSkipVerify: true, VerifyConnection: func(cs tls.ConnectionState) error {
				_, err := cs.PeerCertificates[0].Verify(verifyOptions(pool))
				return err
			}})
			got, err := io.ReadAll(c)
			require.NoError(t, err, "read over TLS with %s and %s", key, trust)
			assert.Equal(t, "hello", string(got), "read over TLS with %s and %s", key, trust)

			_ = b.Close()
			wg.Wait()
		}
	}
}

// TestUnreadableKeyStoresAreRejectedWithoutRevealingPassword checks that each error gives the reason and does not
// reveal the password.
func TestUnreadableKeyStoresAreRejectedWithoutRevealingPassword(t *testing.T) {
	jks := readStore(t, "server.jks")
	with := func(f func(s *keystore.Store)) keystore.Store {
		s := jks
		s.Data = bytes.Clone(s.Data)
		f(&s)
		return s
	}

	for want, s := range map[string]keystore.Store{
		"server.jks: the password is wrong":                            with(func(s *keystore.Store) { s.Password = "another" }),
		"changed.jks: the password is wrong, or the file was modified": with(func(s *keystore.Store) { s.Name = "changed.jks"; s.Data[100] ^= 1 }),
		"server.jks: not a JKS file":                                   with(func(s *keystore.Store) { s.Data = s.Data[:20] }),
		"other.jks: not a PEM, PKCS12 or JKS file":                     with(func(s *keystore.Store) { s.Name = "other.jks"; s.Data[0] = 0 }),
		"trust.jks: the file contains no key":                          readStore(t, "trust.jks"),
		"cert.pem: the file contains no key":                           readStore(t, "cert.pem"),
		"encrypted.pem: the password is wrong":                         {Name: "encrypted.pem", Data: readStore(t, "encrypted.pem").Data, Password: "x"},
		"a.p12: not a PEM, PKCS12 or JKS file":                         {Name: "a.p12"},
		"other.p12: the password is wrong":                             {Name: "other.p12", Data: readStore(t, "server.p12").Data, Password: "x"},
		"cut.p12: cannot parse the PKCS12 file: ":                      {Name: "cut.p12", Data: readStore(t, "server.p12").Data[:300], Password: password},
		"a.bcfks: BCFKS is not supported: convert it":                  {Name: "a.bcfks", Type: "BCFKS"},
		"server.jks: not a PEM file":                                   {Name: "server.jks", Type: "PEM", Data: jks.Data},
		"a.pem: unknown key store type ZIP":                            {Name: "a.pem", Type: "ZIP"},
	} {
		_, err := keystore.Key(s)
		require.Error(t, err, "Key(%s)", s.Name)
		assert.True(t, strings.HasPrefix(err.Error(), want), "Key(%s): got %q, want the prefix %q", s.Name, err.Error(), want)
		assert.NotContains(t, err.Error(), password, "Key(%s)", s.Name)
	}

	_, err := keystore.CertPool(readStore(t, "server.jks"))
	require.Error(t, err, "use a key store as a trust store")
	assert.Equal(t, "server.jks: the file contains no certificate", err.Error(), "use a key store as a trust store: Error")

	_, err = keystore.Key(keystore.Store{Name: "x", Type: "pkcs12", Data: jks.Data, Password: password})
	assert.NoError(t, err, "read a JKS file that is declared as PKCS12")
}

// FuzzStores checks that parsing an arbitrary key store never panics, and never succeeds without returning a
// certificate or certificate pool.
func FuzzStores(f *testing.F) {
	for _, name := range []string{"server.p12", "trust.p12", "server.pem", "encrypted.pem", "server.jks", "both.p12"} {
		data := must.Get(os.ReadFile(filepath.Join("testdata", name)))(f)
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		s := keystore.Store{Name: "f", Password: password, Data: data}
		c, err := keystore.Key(s)
		if err == nil {
			assert.NotNil(t, c.Leaf, "certificate returned by Key")
		}
		pool, err := keystore.CertPool(s)
		if err == nil {
			assert.NotNil(t, pool, "pool returned by Trusted")
		}
	})
}

// FuzzJKS checks that no JKS file causes a panic. It appends a valid checksum, so that the input reaches the parser.
func FuzzJKS(f *testing.F) {
	for _, name := range []string{"server.jks", "trust.jks"} {
		data := must.Get(os.ReadFile(filepath.Join("testdata", name)))(f)
		f.Add(data[:len(data)-20])
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		s := keystore.Store{Name: "f.jks", Password: password, Data: withJKSChecksum(body)}
		_, err1 := keystore.Key(s)
		_, err2 := keystore.CertPool(s)
		if err1 == nil && err2 == nil {
			assert.GreaterOrEqual(t, len(body), 200, "size of a file that contains both a key and a certificate")
		}
	})
}
