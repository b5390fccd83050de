//go:build unix

package peers_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/kdctest"
)

// TestZkCliShimGetsTheSameKerberosIdentityAsApacheZkCli gives the same Krb5LoginModule configuration to Apache's
// zkCli and to zooctl's replacement.
func TestZkCliShimGetsTheSameKerberosIdentityAsApacheZkCli(t *testing.T) {
	f := newJavaFiles(t, map[string]string{
		"tls.properties": nettyClient + "\nzookeeper.client.secure=true\nzookeeper.ssl.trustStore.location=cert.pem\n" +
			"zookeeper.ssl.hostnameVerification=false",
	})
	realm := kdctest.Start(t)
	const module = "com.sun.security.auth.module.Krb5LoginModule required doNotPrompt=true"
	f.write(t, "jaas.conf", fmt.Sprintf(`
		Client { %[1]s useKeyTab=true storeKey=true keyTab=%[2]q principal="alice@ZOO.TEST"; };
		Cached { %[1]s useTicketCache=true ticketCache=%[3]q; };`, module, realm.Keytab("alice"), realm.Cache("bob")))

	port := f.startApache(t, strings.Join(realm.ServerFlags(), " "))
	login := jaasFlag + "jaas.conf -Djava.security.krb5.conf=" + realm.Config
	for _, c := range []javaClient{
		{"keytab", "localhost", login + " -Dzookeeper.sasl.client.canonicalize.hostname=false", "tls.properties", "[ip: 127.0.0.1 sasl: alice@ZOO.TEST]"},
		{
			"ticket cache", "127.0.0.1", login + " -Dzookeeper.sasl.clientconfig=Cached -Dzookeeper.server.principal=zookeeper/localhost",
			"tls.properties", "[ip: 127.0.0.1 sasl: bob@ZOO.TEST]",
		},
	} {
		f.compare(t, c, port)
	}

	// Import the Java configuration files into a saved connection context. Kerberos authentication with that context
	// must succeed even from a different working directory.
	f.write(t, "flags", login)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	zooctl := filepath.Join(filepath.Dir(f.shim), "../../zooctl")
	add := f.command(t.Context(), zooctl, "context", "add", "java", "-z", "localhost:"+port, "--from", "flags", "tls.properties")
	if out, err := output(add); err != nil {
		t.Fatalf("zooctl context add: %v\n%s", err, out)
	}

	whoami := f.command(t.Context(), zooctl, "--context", "java", "--connect-timeout", "60s", "whoami")
	whoami.Dir = t.TempDir()
	out, err := output(whoami)
	assert.NoError(t, err, "zooctl whoami")
	assert.Contains(t, out, "alice@ZOO.TEST", "output of zooctl whoami")
}
