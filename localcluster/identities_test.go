package localcluster_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// clientKeys returns the authority that signs all certificates in a folder, and the certificate of the client.
func clientKeys(t *testing.T, certs string) ([]*x509.Certificate, tls.Certificate) {
	t.Helper()
	roots, err := keystore.Certificates(stored(t, certs, "ca.pem"))
	if err != nil {
		t.Fatal(err)
	}
	key, err := keystore.Key(stored(t, certs, "client.pem"))
	if err != nil {
		t.Fatal(err)
	}
	return roots, key
}

// TestClientsUseTLS: client and server check each other's certificate, and the client the name in it.
func TestClientsUseTLS(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			certs := wiretest.Certificates(t)
			roots, key := clientKeys(t, certs)
			secure, plain := secured(t, engine, certs+"/server.pem", certs+"/ca.pem", "ssl.clientAuth=need")
			named, _ := secured(t, engine, certs+"/named.pem", certs+"/ca.pem", "ssl.clientAuth=none")
			for name, k := range map[string]struct {
				addr string
				use  ops.TLS
				want error
				text string
			}{
				"both sides":         {secure, ops.TLS{Roots: roots, Certificate: &key}, nil, ""},
				"expected name":      {secure, ops.TLS{Roots: roots, Certificate: &key, ServerName: "localhost"}, nil, ""},
				"another name":       {secure, ops.TLS{Roots: roots, Certificate: &key, ServerName: "zk1"}, ops.ErrCertificate, "zk1"},
				"any name":           {named, ops.TLS{Roots: roots, ServerName: "*"}, nil, ""},
				"common name":        {named, ops.TLS{Roots: roots, ServerName: "ensemble"}, nil, ""},
				"not by common name": {named, ops.TLS{Roots: roots}, ops.ErrCertificate, `"ensemble", not 127.0.0.1`},
				"unknown authority":  {secure, ops.TLS{Certificate: &key}, ops.ErrCertificate, "unknown authority"},
				"no client's":        {secure, ops.TLS{Roots: roots}, ops.ErrCertificate, "requires a client"},
				"plain port":         {plain, ops.TLS{Roots: roots}, ops.ErrNoTLS, "does not use TLS"},
			} {
				t.Run(name, func(t *testing.T) {
					c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{k.addr}, TLS: &k.use, ConnectTimeout: time.Minute})
					if err == nil {
						if _, _, err := c.Children(t.Context(), "/"); err != nil {
							t.Error(err)
						}
						_ = c.Close()
					}
					if !errors.Is(err, k.want) || (err != nil && !strings.Contains(err.Error(), k.text)) {
						t.Errorf("%v; want %v, %q", err, k.want, k.text)
					}
				})
			}
		})
	}
}

func stored(t *testing.T, dir, name string) keystore.Store {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return keystore.Store{Name: name, Data: data}
}

// TestAnotherProcessEndsSessions: with the ticket of a session, a guard ends it where the servers want
// TLS, too.
func TestAnotherProcessEndsSessions(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			certs := wiretest.Certificates(t)
			roots, key := clientKeys(t, certs)
			secure, plain := secured(t, engine, certs+"/server.pem", certs+"/ca.pem", "ssl.clientAuth=need")
			owner, err := ops.Dial(t.Context(), ops.Config{Servers: []string{secure}, TLS: &ops.TLS{Roots: roots, Certificate: &key}, SessionTimeout: time.Hour, ConnectTimeout: patience})
			if err != nil {
				t.Fatal(err)
			}
			defer owner.Close()
			if _, err := owner.Create(t.Context(), "/e", nil, ops.CreateOptions{Ephemeral: true}); err != nil {
				t.Fatal(err)
			}
			text, err := json.Marshal(owner.SessionHandle())
			if err != nil {
				t.Fatal(err)
			}
			var ticket ops.SessionHandle
			if err := json.Unmarshal(text, &ticket); err != nil {
				t.Fatal(err)
			}
			if err := ticket.End(t.Context()); err != nil {
				t.Fatal(err)
			}
			c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{plain}, ConnectTimeout: patience})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			if _, found, err := c.Exists(t.Context(), "/e"); found || err != nil {
				t.Error(found, err)
			}
		})
	}
}

// TestClientsProveSASLUsers: a znode of a SASL user is open to that user alone, on every connection
// of the session, and a wrong password opens no session.
func TestClientsProveSASLUsers(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			jaas := filepath.Join(t.TempDir(), "jaas.conf")
			text := "Server {\n org.apache.zookeeper.server.auth.DigestLoginModule required\n user_bob=\"b\\\"ö b\" user_eve=\"e\";\n};\n"
			if err := os.WriteFile(jaas, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			// In FIPS mode, the default of 3.9.6, a server offers no DIGEST-MD5.
			addr := configured(t, engine, []string{"-Djava.security.auth.login.config=" + jaas, "-Dzookeeper.fips-mode=false"},
				"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider")
			dial := func(secret string) (*ops.Conn, error) {
				return ops.Dial(t.Context(), ops.Config{
					ConnectTimeout: patience, Servers: []string{addr}, Auth: []ops.Auth{{Scheme: ops.SchemeSASL, Data: []byte(secret)}, {Scheme: "digest", Data: []byte("a:b")}},
				})
			}
			bob, err := dial("bob:b\"ö b")
			if err != nil {
				t.Fatal(err)
			}
			defer bob.Close()
			private := ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermAll, Scheme: "sasl", ID: "bob"}}}
			if _, err := bob.Create(t.Context(), "/bobs", nil, private); err != nil {
				t.Fatal(err)
			}
			bob.Cut()
			if _, _, err := bob.Get(t.Context(), "/bobs"); err != nil {
				t.Errorf("on the next connection: %v", err)
			}
			eve, err := dial("eve:e")
			if err != nil {
				t.Fatal(err)
			}
			defer eve.Close()
			if _, _, err := eve.Get(t.Context(), "/bobs"); !errors.Is(err, ops.ErrNoAuth) {
				t.Errorf("another user: %v", err)
			}
			for _, secret := range []string{"bob:wrong", "nobody:x", "bob"} {
				c, err := dial(secret)
				if err == nil {
					_ = c.Close()
				}
				if !errors.Is(err, ops.ErrNoAuth) || strings.Contains(err.Error(), "wrong") {
					t.Errorf("%s: %v", secret, err)
				}
			}
		})
	}
}

func TestTLSNamesTheEngineThatHasIt(t *testing.T) {
	_, _, err := localcluster.Temporary(t.Context(), localcluster.Spec{Size: 1, Engine: "apache", TLS: true})
	if !errors.Is(err, localcluster.ErrNotForEngine) || !strings.Contains(err.Error(), "embedded engine") {
		t.Error(err)
	}
}
