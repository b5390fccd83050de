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

	"github.com/zooctl/zooctl/internal/auth/keystore"
)

// The files in testdata were written by keytool and openssl, with this password. All
// have the same key, and its certificate for localhost, which is valid for a century.
const password = "apassword"

func store(t *testing.T, name string) keystore.Store {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return keystore.Store{Name: name, Data: data, Password: password}
}

// TestClientsTrustTheKeyOfAnotherStore lets a client that trusts one store speak with a server that has the key
// of another.
func TestClientsTrustTheKeyOfAnotherStore(t *testing.T) {
	for _, key := range []string{"server.jks", "server.pem", "server.p12"} {
		for _, trust := range []string{"trust.jks", "cert.pem", "trust.p12"} {
			cert, err := keystore.Key(store(t, key))
			if err != nil {
				t.Fatal(err)
			}
			pool, err := keystore.Trusted(store(t, trust))
			if err != nil {
				t.Fatal(err)
			}
			a, b := net.Pipe()
			var wg sync.WaitGroup
			wg.Go(func() { // ends with the pipe
				s := tls.Server(a, &tls.Config{Certificates: []tls.Certificate{cert}})
				_, _ = s.Write([]byte("hello")) // the client finds out
				_ = s.Close()
			})
			// It has no name but its common name, so the chain is what is checked.
			c := tls.Client(b, &tls.Config{RootCAs: pool, InsecureSkipVerify: true, VerifyConnection: func(cs tls.ConnectionState) error {
				_, err := cs.PeerCertificates[0].Verify(verify(pool))
				return err
			}})
			if got, err := io.ReadAll(c); err != nil || string(got) != "hello" {
				t.Errorf("%s and %s: %q, %v", key, trust, got, err)
			}
			_ = b.Close()
			wg.Wait()
		}
	}
}

// TestUnreadableStoresAreRefused: what cannot be read is refused with a reason, and with a way out where
// there is one. No reason tells the password.
func TestUnreadableStoresAreRefused(t *testing.T) {
	jks := store(t, "server.jks")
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
		"trust.jks: the file contains no key":                          store(t, "trust.jks"),
		"cert.pem: the file contains no key":                           store(t, "cert.pem"),
		"encrypted.pem: the password is wrong":                         {Name: "encrypted.pem", Data: store(t, "encrypted.pem").Data, Password: "x"},
		"a.p12: not a PEM, PKCS12 or JKS file":                         {Name: "a.p12"},
		"other.p12: the password is wrong":                             {Name: "other.p12", Data: store(t, "server.p12").Data, Password: "x"},
		"cut.p12: cannot parse the PKCS12 file: ":                      {Name: "cut.p12", Data: store(t, "server.p12").Data[:300], Password: password},
		"a.bcfks: BCFKS is not supported: convert it":                  {Name: "a.bcfks", Type: "BCFKS"},
		"server.jks: not a PEM file":                                   {Name: "server.jks", Type: "PEM", Data: jks.Data},
		"a.pem: unknown key store type ZIP":                            {Name: "a.pem", Type: "ZIP"},
	} {
		_, err := keystore.Key(s)
		if err == nil || !strings.HasPrefix(err.Error(), want) || strings.Contains(err.Error(), password) {
			t.Errorf("%s: %v, want %q", s.Name, err, want)
		}
	}
	if _, err := keystore.Trusted(store(t, "server.jks")); err == nil || err.Error() != "server.jks: the file contains no certificate" {
		t.Errorf("a store of keys to trust: %v", err)
	}
	if _, err := keystore.Key(keystore.Store{Name: "x", Type: "pkcs12", Data: jks.Data, Password: password}); err != nil {
		t.Errorf("the content tells JKS from PKCS12: %v", err)
	}
}

// FuzzStores: no file makes the reader fail otherwise than with an error.
func FuzzStores(f *testing.F) {
	for _, name := range []string{"server.p12", "trust.p12", "server.pem", "encrypted.pem", "server.jks", "both.p12"} {
		data, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		s := keystore.Store{Name: "f", Password: password, Data: data}
		if c, err := keystore.Key(s); err == nil && c.Leaf == nil {
			t.Error("a key without a certificate")
		}
		if pool, err := keystore.Trusted(s); err == nil && pool == nil {
			t.Error("neither certificates nor an error")
		}
	})
}

// FuzzJKS: no file makes the reader fail otherwise than with an error. What is checked
// first is the hash, so the fuzzer's bytes get one that fits.
func FuzzJKS(f *testing.F) {
	for _, name := range []string{"server.jks", "trust.jks"} {
		data, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data[:len(data)-20])
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		s := keystore.Store{Name: "f.jks", Password: password, Data: signed(body)}
		_, err1 := keystore.Key(s)
		_, err2 := keystore.Trusted(s)
		if err1 == nil && err2 == nil && len(body) < 200 {
			t.Error("too little to have a key and a certificate")
		}
	})
}
