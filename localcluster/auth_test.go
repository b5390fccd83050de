package localcluster_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// clientKeys loads the CA certificates and the client certificate from the directory certs.
func clientKeys(t *testing.T, certs string) ([]*x509.Certificate, tls.Certificate) {
	t.Helper()
	roots := must.Get(keystore.Certificates(readStore(t, certs, "ca.pem")))(t)
	key := must.Get(keystore.Key(readStore(t, certs, "client.pem")))(t)
	return roots, key
}

// TestDialOverTLSSucceedsOnlyWithValidCertificatesAndHostName checks mutual TLS authentication and host name
// verification.
func TestDialOverTLSSucceedsOnlyWithValidCertificatesAndHostName(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			certs := wiretest.Certificates(t)
			roots, key := clientKeys(t, certs)
			secure, plain := startWithTLS(t, engine, certs+"/server.pem", certs+"/ca.pem", "ssl.clientAuth=need")
			named, _ := startWithTLS(t, engine, certs+"/named.pem", certs+"/ca.pem", "ssl.clientAuth=none")

			for name, k := range map[string]struct {
				addr string
				use  ops.TLS
				want error
				text string
			}{
				"mutual authentication":  {secure, ops.TLS{Roots: roots, Certificate: &key}, nil, ""},
				"expected name":          {secure, ops.TLS{Roots: roots, Certificate: &key, ServerName: "localhost"}, nil, ""},
				"wrong name":             {secure, ops.TLS{Roots: roots, Certificate: &key, ServerName: "zk1"}, ops.ErrCertificate, "zk1"},
				"overridden common name": {secure, ops.TLS{Roots: roots, Certificate: &key, ServerName: "server"}, ops.ErrCertificate, "localhost, not server"},
				"any name":               {named, ops.TLS{Roots: roots, ServerName: "*"}, nil, ""},
				"common name":            {named, ops.TLS{Roots: roots, ServerName: "ensemble"}, nil, ""},
				"common name mismatch":   {named, ops.TLS{Roots: roots}, ops.ErrCertificate, `"ensemble", not 127.0.0.1`},
				"unknown authority":      {secure, ops.TLS{Certificate: &key}, ops.ErrCertificate, "unknown authority"},
				"no client certificate":  {secure, ops.TLS{Roots: roots}, ops.ErrCertificate, "requires a client"},
				"plain port":             {plain, ops.TLS{Roots: roots}, ops.ErrNoTLS, "does not use TLS"},
			} {
				t.Run(name, func(t *testing.T) {
					c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{k.addr}, TLS: &k.use, ConnectTimeout: testwait.Timeout})
					if err == nil {
						_, _, err := c.Children(t.Context(), "/")
						assert.NoError(t, err)
						_ = c.Close()
					}

					require.ErrorIs(t, err, k.want, "Dial")
					if err != nil {
						assert.ErrorContains(t, err, k.text, "Dial")
					}
				})
			}
		})
	}
}

func TestCertificatesOfAnotherAuthorityAreRejected(t *testing.T) {
	t.Parallel()
	certs := wiretest.Certificates(t)
	roots, key := clientKeys(t, certs)
	otherRoots, otherKey := clientKeys(t, wiretest.Certificates(t))

	// The server sends its own root certificate, which the client must not adopt.
	chain := filepath.Join(certs, "chain.pem")
	require.NoError(t, os.WriteFile(chain, append(readStore(t, certs, "server.pem").Data, readStore(t, certs, "ca.pem").Data...), 0o600))

	for _, setting := range []string{"ssl.clientAuth=need", "ssl.clientAuth=want"} {
		secure, _ := startWithTLS(t, "embedded", chain, certs+"/ca.pem", setting)
		for _, name := range []string{"localhost", "*"} {
			_, _, err := (&ops.TLS{Roots: otherRoots, Certificate: &key, ServerName: name}).ServerCertificates(t.Context(), secure)
			assert.ErrorIs(t, err, ops.ErrCertificate, "verify the server as %s against another authority", name)
		}

		hello := func(cert tls.Certificate) error {
			c := must.Get(wiretest.Dial(t, secure))(t)
			pool := x509.NewCertPool()
			pool.AddCert(roots[0])
			c.Encrypt(&tls.Config{Certificates: []tls.Certificate{cert}, RootCAs: pool, ServerName: "localhost"})
			return c.Hello(wire.ConnectRequest{Timeout: sessionMillis})
		}
		assert.NoError(t, hello(key), "%s: open a session with a trusted certificate", setting)
		assert.Error(t, hello(otherKey), "%s: open a session with a certificate of another authority", setting)
	}
}

func TestSerializedTLSSettingsKeepTheirRestrictions(t *testing.T) {
	t.Parallel()
	roots, _ := clientKeys(t, wiretest.Certificates(t))
	want := ops.TLS{Roots: roots, ServerName: "zk1", Versions: []uint16{tls.VersionTLS13}, Ciphers: []uint16{tls.TLS_AES_256_GCM_SHA384}}
	var got ops.TLS
	require.NoError(t, json.Unmarshal(must.Get(json.Marshal(&want))(t), &got))
	assert.Equal(t, want, got, "TLS settings after encoding and decoding")
}

func readStore(t *testing.T, dir, name string) keystore.Store {
	t.Helper()
	data := must.Get(os.ReadFile(filepath.Join(dir, name)))(t)
	return keystore.Store{Name: name, Data: data}
}

// The JSON encoding of a SessionHandle must include the TLS settings that another process needs to close the session.
func TestTLSSessionCanBeClosedUsingSerializedSessionHandle(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			certs := wiretest.Certificates(t)
			roots, key := clientKeys(t, certs)
			secure, plain := startWithTLS(t, engine, certs+"/server.pem", certs+"/ca.pem", "ssl.clientAuth=need")
			owner := must.Get(ops.Dial(t.Context(), ops.Config{Servers: []string{secure}, TLS: &ops.TLS{Roots: roots, Certificate: &key}, SessionTimeout: time.Hour, ConnectTimeout: testwait.Timeout}))(t)
			defer owner.Close()
			must.Get(owner.Create(t.Context(), "/e", nil, ops.CreateOptions{Ephemeral: true}))(t)

			text := must.Get(json.Marshal(owner.SessionHandle()))(t)
			var handle ops.SessionHandle
			require.NoError(t, json.Unmarshal(text, &handle))

			require.NoError(t, handle.End(t.Context()))

			c := must.Get(ops.Dial(t.Context(), ops.Config{Servers: []string{plain}, ConnectTimeout: testwait.Timeout}))(t)
			defer c.Close()
			_, found, err := c.Exists(t.Context(), "/e")
			require.NoError(t, err)
			assert.False(t, found, "the ephemeral znode exists after its session was closed")
		})
	}
}

// TestClientsAuthenticateWithSASL checks that only the owner can read a znode with a SASL ACL, even after reconnecting,
// and that a wrong password is rejected.
func TestClientsAuthenticateWithSASL(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			jaas := filepath.Join(t.TempDir(), "jaas.conf")
			text := "Server {\n org.apache.zookeeper.server.auth.DigestLoginModule required\n user_bob=\"b\\\"ö b\" user_eve=\"e\";\n};\n"
			require.NoError(t, os.WriteFile(jaas, []byte(text), 0o600))
			// Disable FIPS mode, which ZooKeeper 3.9.6 enables by default, because that mode forbids DIGEST-MD5.
			addr := startWithConfig(t, engine, []string{"-Djava.security.auth.login.config=" + jaas, "-Dzookeeper.fips-mode=false"},
				"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider")

			dial := func(secret string) (*ops.Conn, error) {
				return ops.Dial(t.Context(), ops.Config{
					ConnectTimeout: testwait.Timeout, Servers: []string{addr}, Auth: []ops.Auth{{Scheme: ops.SchemeSASL, Data: []byte(secret)}, {Scheme: "digest", Data: []byte("a:b")}},
				})
			}

			bob := must.Get(dial("bob:b\"ö b"))(t)
			defer bob.Close()
			private := ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermAll, Scheme: "sasl", ID: "bob"}}}
			must.Get(bob.Create(t.Context(), "/bobs", nil, private))(t)

			bob.Cut()
			_, _, err := bob.Get(t.Context(), "/bobs")
			assert.NoError(t, err, "read after reconnecting")

			eve := must.Get(dial("eve:e"))(t)
			defer eve.Close()
			_, _, err = eve.Get(t.Context(), "/bobs")
			assert.ErrorIs(t, err, ops.ErrNoAuth, "read as another user")

			for _, secret := range []string{"bob:wrong", "nobody:x", "bob"} {
				c, err := dial(secret)
				if err == nil {
					_ = c.Close()
				}
				require.ErrorIs(t, err, ops.ErrNoAuth, "log in with %q", secret)
				assert.NotContains(t, err.Error(), "wrong", "log in with %q", secret)
			}
		})
	}
}

func TestTLSOptionIsRejectedForApacheClusters(t *testing.T) {
	_, _, err := localcluster.Temporary(t.Context(), localcluster.Spec{Size: 1, Engine: "apache", TLS: true})
	require.ErrorIs(t, err, localcluster.ErrNotForEngine, "start Apache ZooKeeper with TLS")
	assert.ErrorContains(t, err, "embedded engine", "start Apache ZooKeeper with TLS")
}
