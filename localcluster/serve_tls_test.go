package localcluster_test

import (
	"crypto/tls"
	"net"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// TestSecurePortRequiresClientCertificate checks that a client is identified by its certificate's subject and is
// rejected without a certificate, as in Apache ZooKeeper 3.9.4. It uses only the embedded server, because Debian's 3.8
// package lacks TLS support.
func TestSecurePortRequiresClientCertificate(t *testing.T) {
	stores := must.Get(filepath.Abs("../internal/auth/keystore/testdata"))(t)
	mine := must.Get(tls.LoadX509KeyPair(filepath.Join(stores, "server.pem"), filepath.Join(stores, "server.pem")))(t)
	l := testport.Listen(t)
	addr := l.Addr().String()
	_ = l.Close() // free the port for the server
	_, port, _ := net.SplitHostPort(addr)

	plain := startWithConfig(t, "embedded", nil, "secureClientPort="+port,
		"secureClientPortAddress=127.0.0.1", "ssl.keyStore.location="+stores+"/server.pem", "ssl.trustStore.location="+stores+"/cert.pem",
		"authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider", "4lw.commands.whitelist=*")

	hello := func(certs ...tls.Certificate) (*wiretest.Client, error) {
		c := must.Get(wiretest.Dial(t, addr))(t)
		c.Encrypt(&tls.Config{Certificates: certs, InsecureSkipVerify: true}) // the test certificate has no subject alternative name to verify
		return c, c.Hello(wire.ConnectRequest{Timeout: sessionMillis})
	}

	_, err := hello()
	assert.Error(t, err, "open a session without a certificate")

	c := must.Get(hello(mine))(t)
	create := wiretest.Create("/mine", "x", 0)
	create.ACL = []wire.ACL{{Perms: 31, Scheme: "auth"}}
	c.Must(wire.OpCreate, create)
	c.Must(wire.OpGetData, wiretest.Read("/mine"))

	var acl wire.GetACLResponse
	d := wire.NewDecoder(c.Must(wire.OpGetACL, &wire.PathRequest{Path: "/mine"}).Body)
	acl.Decode(&d)
	assert.Equal(t, []wire.ACL{{Perms: wire.PermAll, Scheme: "x509", ID: "CN=localhost"}}, acl.ACL, "ACL created with the auth scheme")
	assert.Equal(t, wire.CodeNoAuth, wiretest.Connect(t, plain, sessionMillis).Call(wire.OpGetData, wiretest.Read("/mine")).Err, "a read without TLS")

	response, _ := wiretest.Word(plain, "conf")
	assert.Contains(t, response, "\nsecureClientPort="+port+"\n", "conf response")
}
