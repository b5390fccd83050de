package keystore_test

import (
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// TestOneStoreHasAKeyAndTrustedCertificates uses stores with the key of "client", issued by "issuer".
// both.p12 is from keytool, and begins with the trusted certificate of "localhost". chain.p12 is from openssl,
// and legacy.p12 from openssl -legacy.
func TestOneStoreHasAKeyAndTrustedCertificates(t *testing.T) {
	for name, want := range map[string]string{
		"both.p12":   "[localhost]",
		"chain.p12":  "[issuer]",
		"legacy.p12": "legacy encryption",
	} {
		key, err := keystore.Key(store(t, name))
		if err != nil {
			t.Fatal(err)
		}
		var chain []*x509.Certificate
		for _, der := range key.Certificate {
			c, _ := x509.ParseCertificate(der)
			chain = append(chain, c)
		}
		if got := names(chain); got != "[client issuer]" {
			t.Errorf("%s: the chain is %s", name, got)
		}
		trusted, err := keystore.Certificates(store(t, name))
		if got := fmt.Sprint(names(trusted), err); !strings.Contains(got, want) {
			t.Errorf("%s: trusted are %s, want %s", name, got, want)
		}
	}
}

func TestHintForAnOldStoreGivesOneThatWorks(t *testing.T) {
	testkind.SkipIfShort(t)
	testkind.Program(t, "keytool")
	s, dir := store(t, "legacy.p12"), t.TempDir()
	s.Name = filepath.Join(dir, "it's old.p12")
	if err := os.WriteFile(s.Name, s.Data, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := keystore.Certificates(s)
	hinttest.Follow(t, "keystore.convertStore", fmt.Sprint(err), fmt.Sprintf("NEW=%s/new -srcstorepass %s -deststorepass %[2]s", dir, password))
	if s.Data, err = os.ReadFile(dir + "/new"); err != nil {
		t.Fatal(err)
	}
	if _, err := keystore.Key(s); err != nil {
		t.Error(err)
	}
	if trusted, err := keystore.Certificates(s); names(trusted) != "[issuer]" {
		t.Error(names(trusted), err)
	}
}

func TestAnEncryptedKeyDoesNotSpoilATrustStore(t *testing.T) {
	s := store(t, "encrypted.pem")
	s.Data = append(s.Data, store(t, "cert.pem").Data...)
	if trusted, err := keystore.Certificates(s); err != nil || len(trusted) == 0 {
		t.Errorf("%s, %v", names(trusted), err)
	}
}

func TestAPasswordMayBeInISO88591(t *testing.T) {
	s := store(t, "umlaut.p12")
	for _, s.Password = range []string{"pässword", "p\xe4ssword"} {
		if _, err := keystore.Key(s); err != nil {
			t.Errorf("%q: %v", s.Password, err)
		}
	}
}

func names(certs []*x509.Certificate) string {
	var all []string
	for _, c := range certs {
		all = append(all, c.Subject.CommonName)
	}
	return fmt.Sprint(all)
}
