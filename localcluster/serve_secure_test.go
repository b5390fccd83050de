package localcluster_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

const testStores = "../internal/auth/keystore/testdata/"

// secureOnly writes a zoo.cfg that has only a secure port.
func secureOnly(t *testing.T, port string, lines ...string) localcluster.ServeOptions {
	t.Helper()
	testkind.Embedded(t, "it runs one in this process")
	dir := t.TempDir()
	usual := []string{
		"dataDir=" + dir, "secureClientPort=" + port, "admin.enableServer=false", "4lw.commands.whitelist=*", "ssl.clientAuth=want",
		"ssl.keyStore.location=" + testStores + "server.pem", "ssl.trustStore.location=" + testStores + "cert.pem",
	}
	o := localcluster.ServeOptions{Config: filepath.Join(dir, "zoo.cfg"), Log: io.Discard}
	if err := os.WriteFile(o.Config, []byte(filepath.ToSlash(strings.Join(slices.Concat(usual, lines), "\n"))), 0o600); err != nil {
		t.Fatal(err)
	}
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
	go func() { done <- localcluster.Serve(ctx, o) }() // ends with ctx, and is waited for
	t.Cleanup(cancel)
	select {
	case err := <-done:
		t.Fatal(err)
		return ""
	case addr := <-started:
		t.Cleanup(func() {
			cancel()
			if err := <-done; err != nil {
				t.Error(err)
			}
		})
		return addr
	}
}

// handshake returns the state of a TLS connection that the server has answered on.
func handshake(t *testing.T, addr string, cfg *tls.Config) (tls.ConnectionState, error) {
	t.Helper()
	cfg.InsecureSkipVerify = true // the tests look at the certificate themselves
	dialer := tls.Dialer{Config: cfg}
	conn, err := dialer.DialContext(t.Context(), "tcp", addr)
	if err != nil {
		return tls.ConnectionState{}, err
	}
	defer conn.Close()
	_, _ = io.WriteString(conn, "ruok") // the read fails, too
	_, err = io.ReadFull(conn, make([]byte, len("imok")))
	return conn.(*tls.Conn).ConnectionState(), err
}

func TestAServerRunsWithASecurePortAlone(t *testing.T) {
	addr := serveSecure(t, "ssl.clientAuth=need")
	_, port, _ := net.SplitHostPort(addr)
	o := secureOnly(t, port, "secureClientPortAddress=127.0.0.1", "ssl.clientAuth=need")
	clustertest.Until(t, "the status over TLS", func() bool {
		r, err := localcluster.ServerStatus(t.Context(), o)
		return err == nil && r.Secure && r.Mode == "standalone"
	})
	o.ClientTLS = func() (*ops.TLS, error) { return &ops.TLS{}, nil }
	if _, err := localcluster.ServerStatus(t.Context(), o); !errors.Is(err, ops.ErrCertificate) {
		t.Errorf("the status for a client that does not trust the server: %v", err)
	}
}

func TestTheSecurePortSpeaksOnlyListedSuites(t *testing.T) {
	const old = "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"
	addr := serveSecure(t, "ssl.ciphersuites="+old)
	state, err := handshake(t, addr, &tls.Config{})
	if got := tls.CipherSuiteName(state.CipherSuite); err != nil || !strings.Contains(old, got) {
		t.Errorf("suites of TLS 1.2 are listed: %s, %v", got, err)
	}
	addr = serveSecure(t, "ssl.ciphersuites=TLS_AES_128_GCM_SHA256")
	if state, err := handshake(t, addr, &tls.Config{MaxVersion: tls.VersionTLS12}); err == nil {
		t.Errorf("a suite of TLS 1.3 is listed: %s", tls.CipherSuiteName(state.CipherSuite))
	}
	err = localcluster.Serve(t.Context(), secureOnly(t, "0", "ssl.enabledProtocols=TLSv1.3", "ssl.ciphersuites="+old))
	if !errors.Is(err, localcluster.ErrConfig) {
		t.Errorf("no listed suite fits the version: %v", err)
	}
}

func TestCertReloadTakesANewKeyAndSurvivesABrokenOne(t *testing.T) {
	store := filepath.Join(t.TempDir(), "store")
	replace := func(name string) {
		data, err := os.ReadFile(testStores + name)
		if err = errors.Join(err, os.WriteFile(store, data, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	replace("server.pem")
	addr := serveSecure(t, "client.certReload=true", "ssl.keyStore.location="+store, "ssl.keyStore.password=apassword")
	var shown []string
	for _, name := range []string{"server.pem", "both.p12", "cert.pem"} {
		replace(name)
		state, err := handshake(t, addr, &tls.Config{})
		if err != nil {
			t.Fatal(name, err)
		}
		shown = append(shown, state.PeerCertificates[0].Subject.CommonName)
	}
	equal(t, "the certificates", fmt.Sprint(shown), "[localhost client client]")
}
