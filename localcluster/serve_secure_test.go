package localcluster_test

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

const testStores = "../internal/auth/keystore/testdata/"

// secureOnly writes a zoo.cfg whose only client port is a TLS port.
func secureOnly(t *testing.T, port string, lines ...string) localcluster.ServeOptions {
	t.Helper()
	testkind.Embedded(t, "the test runs a server in its own process")
	dir := t.TempDir()
	usual := []string{
		"dataDir=" + dir, "secureClientPort=" + port, "admin.enableServer=false", "4lw.commands.whitelist=*", "ssl.clientAuth=want",
		"ssl.keyStore.location=" + testStores + "server.pem", "ssl.trustStore.location=" + testStores + "cert.pem",
	}
	o := localcluster.ServeOptions{Config: filepath.Join(dir, "zoo.cfg"), Log: io.Discard}
	err := os.WriteFile(o.Config, []byte(filepath.ToSlash(strings.Join(slices.Concat(usual, lines), "\n"))), 0o600)
	require.NoError(t, err)
	return o
}

// serveSecure starts a server that has only a secure port, and returns its address.
func serveSecure(t *testing.T, lines ...string) string {
	t.Helper()
	o := secureOnly(t, "0", lines...)
	started := make(chan string, 1)
	o.Started = func(s localcluster.Served) { started <- s.Address }

	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- localcluster.Serve(ctx, o) }()
	t.Cleanup(cancel)

	select {
	case err := <-done:
		t.Fatalf("Serve returned before the server started: %v", err)
		return ""
	case addr := <-started:
		t.Cleanup(func() {
			cancel()
			assert.NoError(t, <-done)
		})
		return addr
	}
}

// handshake connects with TLS, checks that the server responds, and returns the connection state.
func handshake(t *testing.T, addr string, cfg *tls.Config) (tls.ConnectionState, error) {
	t.Helper()
	cfg.InsecureSkipVerify = true // the callers inspect the certificate
	dialer := tls.Dialer{Config: cfg}
	conn, err := dialer.DialContext(t.Context(), "tcp", addr)
	if err != nil {
		return tls.ConnectionState{}, err
	}
	defer conn.Close()

	_, _ = io.WriteString(conn, "ruok") // if the write fails, the read below fails too
	_, err = io.ReadFull(conn, make([]byte, len("imok")))
	return conn.(*tls.Conn).ConnectionState(), err
}

func TestServerStatusUsesTLSIfServerHasOnlySecurePort(t *testing.T) {
	addr := serveSecure(t, "ssl.clientAuth=need")
	_, port, _ := net.SplitHostPort(addr)
	o := secureOnly(t, port, "secureClientPortAddress=127.0.0.1", "ssl.clientAuth=need")
	testwait.Until(t, "ServerStatus succeeds over TLS", func() bool {
		r, err := localcluster.ServerStatus(t.Context(), o)
		return err == nil && r.Secure && r.Mode == "standalone"
	})
	o.ClientTLS = func() (*ops.TLS, error) { return &ops.TLS{}, nil }
	_, err := localcluster.ServerStatus(t.Context(), o)
	assert.ErrorIs(t, err, ops.ErrCertificate, "ServerStatus without trusting the server's certificate")
}

func TestSecurePortUsesOnlyConfiguredCipherSuites(t *testing.T) {
	const old = "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"
	addr := serveSecure(t, "ssl.ciphersuites="+old)
	state, err := handshake(t, addr, &tls.Config{})
	require.NoError(t, err, "handshake when only TLS 1.2 suites are configured")
	assert.Contains(t, old, tls.CipherSuiteName(state.CipherSuite), "handshake when only TLS 1.2 suites are configured")

	addr = serveSecure(t, "ssl.ciphersuites=TLS_AES_128_GCM_SHA256")
	_, err = handshake(t, addr, &tls.Config{MaxVersion: tls.VersionTLS12})
	assert.Error(t, err, "TLS 1.2 handshake when only a TLS 1.3 suite is configured")

	err = localcluster.Serve(t.Context(), secureOnly(t, "0", "ssl.enabledProtocols=TLSv1.3", "ssl.ciphersuites="+old))
	assert.ErrorIs(t, err, localcluster.ErrConfig, "Serve with cipher suites that do not match the protocol version")
}

func TestServerReloadsKeyStoreOnlyIfItIsValid(t *testing.T) {
	store := filepath.Join(t.TempDir(), "store")
	replace := func(name string) {
		data, err := os.ReadFile(testStores + name)
		err = errors.Join(err, os.WriteFile(store, data, 0o600))
		require.NoError(t, err)
	}

	replace("server.pem")
	addr := serveSecure(t, "client.certReload=true", "ssl.keyStore.location="+store, "ssl.keyStore.password=apassword")

	var shown []string
	for _, name := range []string{"server.pem", "both.p12", "cert.pem"} {
		replace(name)
		state, err := handshake(t, addr, &tls.Config{})
		require.NoError(t, err, "handshake after installing %s", name)
		shown = append(shown, state.PeerCertificates[0].Subject.CommonName)
	}
	assert.Equal(t, []string{"localhost", "client", "client"}, shown, "common name after each reload")
}
