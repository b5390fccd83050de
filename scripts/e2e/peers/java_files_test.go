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

	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

const (
	jaasFlag     = "-Djava.security.auth.login.config="
	digestModule = "org.apache.zookeeper.server.auth.DigestLoginModule required"
	nettyClient  = "zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty"
)

// javaFiles is a folder with the settings of clients and servers, in which all of them run.
type javaFiles struct {
	dir, classPath, shim string
}

// newJavaFiles writes files beside the stores of package keystore. The server's key is that of "localhost". both.p12
// trusts it, and has the key of "client".
func newJavaFiles(t *testing.T, files map[string]string) javaFiles {
	t.Helper()
	testkind.Tools(t)
	testkind.Repeated(t)
	quiet, err1 := filepath.Abs("zkcli")
	jars, err2 := filepath.Abs("../../../.cache/zookeeper-3.9/*")
	f := javaFiles{dir: t.TempDir(), classPath: quiet + string(os.PathListSeparator) + jars, shim: shimScript(t)}
	if err := errors.Join(err1, err2, os.CopyFS(f.dir, os.DirFS("../../../internal/auth/keystore/testdata"))); err != nil {
		t.Fatal(err)
	}
	key, err := keystore.Key(f.store(t, "both.p12"))
	if err != nil {
		t.Fatal(err)
	}
	f.write(t, "issuer.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: key.Certificate[1]})))
	for name, text := range files {
		f.write(t, name, text)
	}
	return f
}

func (f javaFiles) write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(f.dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func (f javaFiles) store(t *testing.T, name string) keystore.Store {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(f.dir, name))
	if err != nil {
		t.Fatal(err)
	}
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

// writeZooCfg configures a server that takes only TLS.
func (f javaFiles) writeZooCfg(t *testing.T, port string) {
	t.Helper()
	f.write(t, "zoo.cfg", strings.Join([]string{
		"dataDir=" + t.TempDir(), "secureClientPort=" + port, "secureClientPortAddress=127.0.0.1", "admin.enableServer=false", "forceSync=no",
		"serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory", "ssl.clientAuth=want",
		"ssl.keyStore.location=server.jks", "ssl.keyStore.password=apassword", "ssl.trustStore.location=issuer.pem",
		"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
	}, "\n"))
}

// startApache returns the port of a server of Apache ZooKeeper. That cannot choose a free port itself, and ends
// if another test takes the port before it does.
func (f javaFiles) startApache(t *testing.T, flags string) (port string) {
	t.Helper()
	roots, err := keystore.Certificates(f.store(t, "cert.pem"))
	if err != nil {
		t.Fatal(err)
	}
	f.write(t, "errors.xml", `<configuration><appender name="E" class="ch.qos.logback.core.ConsoleAppender"><target>System.err</target>
		<encoder><pattern>%m%n</pattern></encoder></appender><root level="ERROR"><appender-ref ref="E"/></root></configuration>`)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for range 3 {
		l := wiretest.Listen(t)
		addr := l.Addr().String()
		_ = l.Close() // the server wants its port
		_, port, _ = net.SplitHostPort(addr)
		f.writeZooCfg(t, port)
		cmd := f.java(t.Context(), flags, "-Dlogback.configurationFile=errors.xml", "org.apache.zookeeper.server.ZooKeeperServerMain", "zoo.cfg")
		running := runUntilCleanup(t, cmd)
		for running.Err() == nil && await.Sleep(ctx, 100*time.Millisecond) {
			asking, stop := context.WithTimeout(running, 20*time.Second)
			says, _ := ops.FourLetterWord(asking, addr, &ops.TLS{Roots: roots, ServerName: "localhost"}, "srvr")
			stop()
			if strings.Contains(says, "Mode: standalone") {
				return port
			}
		}
	}
	t.Fatal("Apache ZooKeeper does not start")
	return ""
}

// startShim returns the port of the server that the shim's zkServer.sh starts.
func (f javaFiles) startShim(t *testing.T, flags string) (port string) {
	t.Helper()
	f.writeZooCfg(t, "0")
	cmd := f.command(t.Context(), filepath.Join(filepath.Dir(f.shim), "zkServer.sh"), "start-foreground", "./zoo.cfg")
	cmd.Env = append(cmd.Env, "SERVER_JVMFLAGS="+flags)
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	runUntilCleanup(t, cmd)
	addr, err := bufio.NewReader(stdout).ReadString('\n')
	if err != nil {
		t.Fatal("the shim's server does not start: ", err)
	}
	_, port, _ = net.SplitHostPort(strings.TrimSpace(addr))
	return port
}

// runUntilCleanup starts a command that ends with the context of the test. The result ends with the process.
func runUntilCleanup(t *testing.T, cmd *exec.Cmd) context.Context {
	t.Helper()
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	running, ended := context.WithCancel(context.Background())
	go func() { // ends with the process
		_ = cmd.Wait() // it is killed
		ended()
	}()
	t.Cleanup(func() { <-running.Done() })
	return running
}

// javaClient is one way to start zkCli.sh, with the identities that it gets.
type javaClient struct {
	name, host, flags, properties, want string
}

var identityLine = regexp.MustCompile(`(?m)^(ip|sasl|x509): .*$`)

// compare runs Apache's client on the first port, and the shim on all ports.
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
		if err != nil || got != c.want {
			t.Errorf("%s: %s, %v, want %s, from %s\n%s", c.name, got, err, c.want, cmd, out)
		}
	}
}

// TestTheShimsReadJavasFilesAsApacheDoes gives the same JAAS files, properties and flags to Apache's programs and
// to the shims. All clients end up with the same identities.
func TestTheShimsReadJavasFilesAsApacheDoes(t *testing.T) {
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
		"password":            "apassword\n",
	})
	const login = jaasFlag + "jaas.conf -Dzookeeper.fips-mode=false -Dwho=bob"
	const secure = login + " -D" + nettyClient + " -Dzookeeper.client.secure=true" +
		" -Dzookeeper.ssl.trustStore.location=trust.jks -Dzookeeper.ssl.trustStore.password=apassword"
	ports := []string{f.startApache(t, login), f.startShim(t, login)}
	for _, c := range []javaClient{
		{"one store", "localhost", login, "one-store.properties", "[ip: 127.0.0.1 sasl: ann x509: CN=client]"},
		{"flags alone", "localhost", secure + " -Dzookeeper.sasl.clientconfig=Other", "", "[ip: 127.0.0.1 sasl: bob]"},
		{"the file overrules flags", "127.0.0.1", secure + " -Dzookeeper.sasl.client=true", "no-login.properties", "[ip: 127.0.0.1]"},
	} {
		f.compare(t, c, ports...)
	}
}
