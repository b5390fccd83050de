package peers_test

import (
	"bufio"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
)

const (
	jaasFlag     = "-Djava.security.auth.login.config="
	digestModule = "org.apache.zookeeper.server.auth.DigestLoginModule required"
	nettyClient  = "zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty"
)

// javaFiles is the working directory of a test's clients and servers. It holds their Java configuration files.
type javaFiles struct {
	dir, classPath, shim string
}

// newJavaFiles creates a directory with the given files and a copy of the TLS key stores in
// internal/auth/keystore/testdata. The server certificate is issued to "localhost". Clients can use the file both.p12
// as their key store and as their trust store.
func newJavaFiles(t *testing.T, files map[string]string) javaFiles {
	t.Helper()
	testkind.Tools(t)
	testkind.Repeated(t)

	quiet, err1 := filepath.Abs("zkcli")
	jars, err2 := filepath.Abs("../../../.cache/zookeeper-3.10/*")
	f := javaFiles{dir: t.TempDir(), classPath: quiet + string(os.PathListSeparator) + jars, shim: shimScript(t)}
	require.NoError(t, errors.Join(err1, err2, os.CopyFS(f.dir, os.DirFS("../../../internal/auth/keystore/testdata"))))

	key, err := keystore.Key(f.store(t, "both.p12"))
	require.NoError(t, err)
	f.write(t, "issuer.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: key.Certificate[1]})))
	for name, text := range files {
		f.write(t, name, text)
	}
	return f
}

func (f javaFiles) write(t *testing.T, name, text string) {
	t.Helper()
	require.NoError(t, os.WriteFile(filepath.Join(f.dir, name), []byte(text), 0o600))
}

func (f javaFiles) store(t *testing.T, name string) keystore.Store {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(f.dir, name))
	require.NoError(t, err)
	return keystore.Store{Name: name, Password: "apassword", Data: data}
}

func (f javaFiles) command(ctx context.Context, words ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Dir = f.dir
	cmd.Env = os.Environ()
	return cmd
}

func (f javaFiles) java(ctx context.Context, flags string, words ...string) *exec.Cmd {
	return f.command(ctx, slices.Concat([]string{"java", "-cp", f.classPath}, strings.Fields(flags), words)...)
}

// tlsOnlyConfig returns the zoo.cfg lines of a server that accepts only TLS connections.
func tlsOnlyConfig(t *testing.T, port string) []string {
	return []string{
		"dataDir=" + t.TempDir(), "secureClientPort=" + port, "secureClientPortAddress=127.0.0.1", "admin.enableServer=false", "forceSync=no",
		"serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory", "ssl.clientAuth=want",
		"ssl.keyStore.location=server.jks", "ssl.keyStore.password=apassword",
		"ssl.trustStore.location=cert.pem", "ssl.server.trustStore.location=issuer.pem", // only the second one trusts the client
		"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
	}
}

// startApache starts an Apache ZooKeeper server and returns its port.
func (f javaFiles) startApache(t *testing.T, flags string) (port string) {
	t.Helper()
	roots, err := keystore.Certificates(f.store(t, "cert.pem"))
	require.NoError(t, err)
	f.write(t, "errors.xml", `<configuration><appender name="E" class="ch.qos.logback.core.ConsoleAppender"><target>System.err</target>
		<encoder><pattern>%m%n</pattern></encoder></appender><root level="ERROR"><appender-ref ref="E"/></root></configuration>`)

	port = fmt.Sprint(must.Get(testport.Reserve())(t))
	jvm := append(strings.Fields(flags), "-Dlogback.configurationFile=errors.xml")
	server := apachetest.Server{Dir: f.dir, ClassPath: f.classPath, Config: tlsOnlyConfig(t, port), JVM: jvm}
	server.Run(t)

	testwait.Until(t, "Apache ZooKeeper serves requests", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		reply, _ := ops.FourLetterWord(ctx, "127.0.0.1:"+port, &ops.TLS{Roots: roots, ServerName: "localhost"}, "srvr")
		return strings.Contains(reply, "Mode: standalone")
	})
	return port
}

// startShim starts a server with zooctl's replacement for zkServer.sh, and returns its port.
func (f javaFiles) startShim(t *testing.T, flags string) (port string) {
	t.Helper()
	f.write(t, "zoo.cfg", strings.Join(tlsOnlyConfig(t, fmt.Sprint(must.Get(testport.Reserve())(t))), "\n"))

	cmd := f.command(t.Context(), filepath.Join(filepath.Dir(f.shim), "zkServer.sh"), "start-foreground", "./zoo.cfg")
	cmd.Env = append(cmd.Env, "SERVER_JVMFLAGS="+flags)
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	cmd.Stderr = t.Output()
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the process is killed when the test finishes

	addr, err := bufio.NewReader(stdout).ReadString('\n')
	require.NoError(t, err, "read the address of the shim's server")
	_, port, _ = net.SplitHostPort(strings.TrimSpace(addr))
	return port
}

// javaClient is a zkCli.sh configuration and the identities that it should authenticate as.
type javaClient struct {
	name, host, flags, properties, want string
}

var identityLine = regexp.MustCompile(`(?m)^(ip|sasl|x509): .*$`)

// compare runs the zkCli command "whoami" and checks that it prints the identities in c.want. Apache's zkCli is tested
// against the server on ports[0]. zooctl's replacement for zkCli.sh is tested against the servers on all ports.
func (f javaFiles) compare(t *testing.T, c javaClient, ports ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()

	args := func(port string) []string {
		words := []string{"-server", net.JoinHostPort(c.host, port), "-timeout", "60000"}
		if c.properties != "" {
			words = append(words, "-client-configuration", "./"+c.properties)
		}
		return append(words, "whoami")
	}

	clients := []*exec.Cmd{f.java(ctx, c.flags+" org.apache.zookeeper.ZooKeeperMain", args(ports[0])...)}
	for _, port := range ports {
		shim := f.command(ctx, append([]string{f.shim}, args(port)...)...)
		shim.Env = append(shim.Env, "CLIENT_JVMFLAGS="+c.flags)
		clients = append(clients, shim)
	}

	for _, cmd := range clients {
		out, err := output(cmd)
		got := fmt.Sprint(slices.Sorted(slices.Values(identityLine.FindAllString(out, -1))))
		assert.NoError(t, err, "%s: %s\n%s", c.name, cmd, out)
		assert.Equal(t, c.want, got, "%s: identities printed by %s\n%s", c.name, cmd, out)
	}
}

// TestZkCliAndZkServerReplacementsAuthenticateLikeApache gives the same JAAS files, properties and flags to Apache's
// programs and to zooctl's replacements. All clients must authenticate with the same identities.
func TestZkCliAndZkServerReplacementsAuthenticateLikeApache(t *testing.T) {
	f := newJavaFiles(t, map[string]string{
		"jaas.conf": `
			Server { ` + digestModule + ` user_ann="of ann" user_bob="a\"b\tc;"; };
			KafkaClient { org.example.Missing required; }; // for another library
			Client { ` + digestModule + ` /* who */ username=ann password="of ann"; };
			Other { ` + digestModule + ` username="${who}" password="a\042b\11c;"; };`,
		"one-store.properties": nettyClient + "\r\n! Java's syntax\r\nzookeeper.client.secure: True\r\n" +
			"zookeeper.ssl.keyStore.location both.p12\r\nzookeeper.ssl.keyStore.password=apass\\\r\n  word\r\n" +
			"zookeeper.ssl.trustStore.location=both.p12\r\nzookeeper.ssl.trustStore.passwordPath=password\r\n",
		"no-login.properties": "zookeeper.sasl.client=false\nzookeeper.ssl.hostnameVerification=false\nzookeeper.ssl.enabledProtocols=TLSv1.2",
		"own-stores.properties": "zookeeper.ssl.keyStore.location=server.jks\nzookeeper.ssl.keyStore.type=JKS\nzookeeper.ssl.keyStore.password=wrong\n" +
			"zookeeper.ssl.client.keyStore.location=both.p12\nzookeeper.ssl.client.keyStore.passwordPath=password\n" +
			"zookeeper.ssl.server.trustStore.location=issuer.pem\nzookeeper.sasl.client.allowReverseDnsLookup=false",
		"password": "apassword\n",
	})

	const login = jaasFlag + "jaas.conf -Dzookeeper.fips-mode=false -Dwho=bob"
	const secure = login + " -D" + nettyClient + " -Dzookeeper.client.secure=true" +
		" -Dzookeeper.ssl.trustStore.location=trust.jks -Dzookeeper.ssl.trustStore.password=apassword"
	ports := []string{f.startApache(t, login), f.startShim(t, login)}

	for _, c := range []javaClient{
		{"one store", "localhost", login, "one-store.properties", "[ip: 127.0.0.1 sasl: ann x509: CN=client]"},
		{"separate stores", "localhost", secure, "own-stores.properties", "[ip: 127.0.0.1 sasl: ann x509: CN=client]"},
		{"flags alone", "localhost", secure + " -Dzookeeper.sasl.clientconfig=Other", "", "[ip: 127.0.0.1 sasl: bob]"},
		{"the file overrules flags", "127.0.0.1", secure + " -Dzookeeper.sasl.client=true", "no-login.properties", "[ip: 127.0.0.1]"},
	} {
		f.compare(t, c, ports...)
	}
}
