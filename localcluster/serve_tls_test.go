package localcluster_test

import (
	"crypto/tls"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// TestSecurePortWantsACertificate: a client with a certificate is known by the name in it, and one without
// does not come in. So it is with Apache ZooKeeper 3.9.4; Debian's 3.8 comes without the library
// that this takes.
func TestSecurePortWantsACertificate(t *testing.T) {
	stores, err := filepath.Abs("../internal/auth/keystore/testdata")
	if err != nil {
		t.Fatal(err)
	}
	mine, err := tls.LoadX509KeyPair(filepath.Join(stores, "server.pem"), filepath.Join(stores, "server.pem"))
	if err != nil {
		t.Fatal(err)
	}
	l := wiretest.Listen(t)
	addr := l.Addr().String()
	_ = l.Close() // the server wants its port
	_, port, _ := net.SplitHostPort(addr)
	plain := configured(t, "embedded", nil, "secureClientPort="+port,
		"secureClientPortAddress=127.0.0.1", "ssl.keyStore.location="+stores+"/server.pem", "ssl.trustStore.location="+stores+"/cert.pem",
		"authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider", "4lw.commands.whitelist=*")
	hello := func(certs ...tls.Certificate) (*wiretest.Client, error) {
		c, err := wiretest.Dial(t, addr)
		if err != nil {
			t.Fatal(err)
		}
		c.Encrypt(&tls.Config{Certificates: certs, InsecureSkipVerify: true}) // the certificate names no host
		return c, c.Hello(wire.ConnectRequest{Timeout: 20_000})
	}
	if _, err := hello(); err == nil {
		t.Error("a client without a certificate has a session")
	}
	c, err := hello(mine)
	if err != nil {
		t.Fatal(err)
	}
	create := wiretest.Create("/mine", "x", 0)
	create.ACL = []wire.ACL{{Perms: 31, Scheme: "auth"}}
	c.Must(wire.OpCreate, create)
	c.Must(wire.OpGetData, wiretest.Read("/mine"))
	var acl wire.GetACLResponse
	d := wire.NewDecoder(c.Must(wire.OpGetACL, &wire.PathRequest{Path: "/mine"}).Body)
	acl.Decode(&d)
	equal(t, "the ACL of its own", acl.ACL, "[{31 x509 CN=localhost}]")
	equal(t, "a read without TLS", wiretest.Connect(t, plain, 20_000).Call(wire.OpGetData, wiretest.Read("/mine")).Err, wire.CodeNoAuth)
	if says, _ := wiretest.Word(plain, "conf"); !strings.Contains(says, "\nsecureClientPort="+port+"\n") {
		t.Errorf("conf: %q", says)
	}
}
