//go:build linux || darwin

package e2e_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// authority is a certificate authority that issues certificates for localhost.
type authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newAuthority(t *testing.T, file string) *authority {
	a := &authority{cert: &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: filepath.Base(file)}, NotAfter: time.Now().AddDate(1, 0, 0), NotBefore: time.Now().Add(-time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}}
	a.key, _ = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	der, _ := x509.CreateCertificate(rand.Reader, a.cert, a.cert, a.key.Public(), a.key)
	cmdtest.WriteFile(t, file, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	return a
}

func (a *authority) issue(t *testing.T, file string, lifetime time.Duration) {
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	cert := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: "localhost"}, DNSNames: []string{"localhost"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(lifetime),
	}
	der, _ := x509.CreateCertificate(rand.Reader, cert, a.cert, key.Public(), a.key)
	private, _ := x509.MarshalPKCS8PrivateKey(key)
	text := slices.Concat(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	assert.NoError(t, atomicfile.Write(file, text))
}

// relay is a TCP proxy whose connections the test can close at any time.
type relay struct {
	net.Listener
	mu    sync.Mutex
	conns []net.Conn
}

func newRelay(t *testing.T, server string) *relay {
	r := &relay{Listener: testport.Listen(t)}
	t.Cleanup(r.cut)
	tcptest.Serve(t, r, func(client net.Conn) {
		r.mu.Lock()
		r.conns = append(r.conns, client)
		r.mu.Unlock()
		tcptest.Forward(client, server)
	})
	return r
}

func (r *relay) cut() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, conn := range r.conns {
		conn.Close()
	}
	r.conns = nil
}

// tlsServer starts a server with a plaintext port and a TLS port that requires a client certificate.
func tlsServer(t *testing.T, dir string) (secure, plain string) {
	listeners := []net.Listener{testport.Listen(t), testport.Listen(t)}
	secure, plain = listeners[0].Addr().String(), listeners[1].Addr().String()
	port := func(addr string) string { return addr[strings.LastIndexByte(addr, ':')+1:] }

	settings := []string{
		"secureClientPort=" + port(secure), "secureClientPortAddress=127.0.0.1", "4lw.commands.whitelist=*", "ssl.keyStore.location=" + dir + "/server.pem",
		"ssl.trustStore.location=" + dir + "/ca.pem",
	}
	for _, l := range listeners {
		l.Close()
	}
	settings = append(settings, "dataDir="+dir+"/data", "clientPort="+port(plain), "clientPortAddress=127.0.0.1", "admin.enableServer=false", "maxSessionTimeout=600000")
	cmdtest.WriteFile(t, dir+"/zoo.cfg", strings.Join(settings, "\n"))

	if os.Getenv("ZOOCTL_TEST_DIST") == "" {
		cmdtest.Start(t, "", "server", "--config", dir+"/zoo.cfg")
	} else {
		startApache(t, dir+"/zoo.cfg", plain, "-Dzookeeper.serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory")
	}

	cmdtest.Run(t, 0, strings.Replace(secure, "127.0.0.1", "localhost", 1), "--tls-ca", dir+"/ca.pem", "--tls-cert", dir+"/server.pem", "create", "/k")
	return secure, plain
}

// startServices starts long-running zooctl commands, such as a lock holder and a queue worker. It waits until they are
// ready, and returns the processes by name.
func startServices(t *testing.T, servers, plain, dir string, flags ...string) map[string]*cmdtest.Process {
	all := map[string]*cmdtest.Process{}
	start := func(name, words string, script ...string) {
		args := slices.Concat(flags, []string{"--session-timeout", "10m"}, strings.Fields(words))
		if script != nil {
			args = append(args, "--", "sh", "-c", `cd "$0"; `+script[0], dir)
		}
		all[name] = cmdtest.StartWithDefaultConnectTimeout(t, servers, args...)
	}

	start("leader", "elect run /e --rejoin", "touch leader; exec sleep 1000")
	start("holder", "lock run /l", "touch holder; exec sleep 1000")
	start("member", "group join /g one", "touch member; exec sleep 1000")
	start("watch", "watch /k --initial", "cat >> watch")
	start("mirror", "mirror /k "+dir+"/copy")
	start("queue", "queue work /q", "cat >> queue")
	start("pool", "pool worker /p", "cat >> pool")
	start("shard", "pool shard /s key", "touch shard; exec sleep 1000")

	// On a slow machine, the short-lived certificate can expire before a zooctl process first connects. The process
	// then exits, so the test restarts it.
	awaitWithRestarts := func(_ testing.TB, what string, ok func() bool) {
		t.Helper()
		testwait.Until(t, what, func() bool {
			for name, l := range all {
				if strings.Contains(l.OutputSoFar(), "client.pem, which expired at") {
					l.ExpectExit(69)
					all[name] = cmdtest.StartWithDefaultConnectTimeout(t, servers, l.Args[1:]...)
				}
			}
			return ok()
		})
	}

	for _, name := range []string{"leader", "holder", "member", "shard"} {
		awaitWithRestarts(t, name+" runs", cmdtest.FileExists(filepath.Join(dir, name)))
	}

	start("standby", "elect run /e", "touch standby; exec sleep 1000")
	c := testzk.Dial(t, plain)
	awaitWithRestarts(t, "the standby waits", func() bool { return len(clustertest.Children(t, c, "/e")) >= 2*znodesPerCandidate })

	publishAndAwait(t, plain, dir, "start", awaitWithRestarts)
	return all
}

// publishAndAwait writes value to a znode, a queue and a task pool. It then waits until the running watch, mirror,
// queue worker and pool worker commands have each written value to a file.
func publishAndAwait(t *testing.T, plain, dir, value string, await func(testing.TB, string, func() bool)) {
	t.Helper()
	for _, command := range []string{"set /k", "queue push /q", "pool submit /p"} {
		cmdtest.Run(t, 0, plain, append(strings.Fields(command), value)...)
	}
	for _, file := range []string{"watch", "copy/.value", "queue", "pool"} {
		await(t, file+" has "+value, func() bool {
			text, _ := os.ReadFile(filepath.Join(dir, file))
			return strings.Contains(string(text), value)
		})
	}
}

// countTLSServices returns the number of long-running zooctl commands that are connected to the TLS port. It recognizes
// their connections by the ten-minute session timeout.
func countTLSServices(t *testing.T, secure, dir string) int {
	connections := cmdtest.Run(t, 0, strings.Replace(secure, "127.0.0.1", "localhost", 1), "--tls-ca", dir+"/ca.pem", "--tls-cert", dir+"/server.pem", "admin", "cons")
	return strings.Count(connections, "to=600000")
}

func TestLongRunningCommandsReloadRenewedCertificates(t *testing.T) {
	testkind.Slow(t)
	if clustertest.Engine() != "embedded" {
		testkind.ApacheJars(t, "it starts an Apache server with TLS")
	}
	t.Parallel()

	const lifetime = 6 * time.Second
	dir := t.TempDir()
	ca, client := newAuthority(t, dir+"/ca.pem"), dir+"/client.pem"
	ca.issue(t, dir+"/server.pem", 48*time.Hour)
	secure, plain := tlsServer(t, dir)
	r := newRelay(t, secure)
	servers := strings.Replace(r.Addr().String(), "127.0.0.1", "localhost", 1)
	flags := []string{"--tls-ca", dir + "/ca.pem", "--tls-cert", client, "--connect-timeout", testwait.Timeout.String()}

	ca.issue(t, client, lifetime)
	stop := make(chan struct{})
	var renewing sync.WaitGroup
	stopRenewing := sync.OnceFunc(func() { close(stop); renewing.Wait() })
	defer stopRenewing()
	renewing.Go(func() {
		for {
			select {
			case <-stop:
				return
			case <-time.After(lifetime / 12):
				ca.issue(t, client, lifetime)
			}
		}
	})

	all := startServices(t, servers, plain, dir, flags...)
	for round := range 2 {
		time.Sleep(lifetime) // let every certificate used so far expire
		r.cut()
		publishAndAwait(t, plain, dir, fmt.Sprint("renewal", round), testwait.Until)
	}
	stopRenewing()

	// Issue a valid certificate, which the zooctl processes load in the first iteration below. Later iterations make
	// the certificate file invalid, and the processes must keep using the certificate that they loaded.
	ca.issue(t, client, 24*time.Hour)
	c := testzk.Dial(t, plain)
	for i, bad := range []struct {
		replaceCert func()
		warning     string
	}{
		{func() {}, ""},
		{func() { cmdtest.WriteFile(t, client, "-----BEGIN PRIVATE KEY-----\nMIGH") }, "client.pem: the file contains no key; continuing with the previous certificate"},
		{func() { newAuthority(t, dir+"/other.pem").issue(t, client, time.Hour) }, "refuses the renewed credentials"},
	} {
		bad.replaceCert()
		r.cut()
		publishAndAwait(t, plain, dir, fmt.Sprint("replaced", i), testwait.Until)

		testwait.Until(t, "all services are connected", func() bool { return countTLSServices(t, secure, dir) >= len(all) })
		for name, l := range all {
			testwait.Until(t, name+" logs "+bad.warning, func() bool { return strings.Contains(l.OutputSoFar(), bad.warning) })
			if bad.warning != "" && strings.Count(l.OutputSoFar(), bad.warning) > 1 {
				t.Errorf("%s repeated the warning, want it only once: %s", name, l.OutputSoFar())
			}
		}
	}

	// The processes signaled below must have their sessions closed, because waiting ten minutes for the sessions to
	// expire would make the test time out. Closing a session needs a TLS connection, so issue a valid certificate.
	ca.issue(t, client, 24*time.Hour)
	all["holder"].Signal(syscall.SIGKILL)
	all["member"].Signal(syscall.SIGTERM)
	all["leader"].Signal(syscall.SIGTERM)
	testwait.Until(t, "the standby takes over", cmdtest.FileExists(dir+"/standby"))
	all["standby"].Signal(syscall.SIGTERM)
	for _, path := range []string{"/l", "/g", "/e"} {
		testwait.Until(t, path+" is empty", func() bool { return len(clustertest.Children(t, c, path)) == 0 })
	}

	doctor := cmdtest.Start(t, servers, append(flags, "doctor", "-o", "json")...)
	_ = doctor.Wait()
	assert.Equal(t, 2, strings.Count(doctor.OutputSoFar(), `"certificate-ends"`), "doctor should warn about the client and server certificates: %s", doctor.OutputSoFar())

	ca.issue(t, client, -time.Minute)
	assert.Contains(t, cmdtest.Run(t, 69, servers, append(flags, "ls", "/")...), client+", which expired at", "error from ls with an expired certificate")
}

func TestLongRunningCommandsLogConnectionErrors(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	dir := t.TempDir()
	newAuthority(t, dir+"/ca.pem").issue(t, dir+"/server.pem", time.Hour)
	_, plain := tlsServer(t, dir)
	r := newRelay(t, plain)
	all := startServices(t, r.Addr().String(), plain, dir)
	cmdtest.Run(t, 0, plain, "pool", "wait", "/p") // let the task finish, or the worker would refuse to exit during the outage
	testwait.Until(t, "the item is done", func() bool { return cmdtest.Run(t, 0, plain, "queue", "len", "/q") == "0\n" })

	r.Close()
	r.cut()
	for name, l := range all {
		testwait.Until(t, name+" logs the connection error", func() bool { return strings.Contains(l.OutputSoFar(), "connection refused") })
	}

	for name, l := range all { // each service must exit without waiting for its ten-minute session to expire
		l.Signal(syscall.SIGTERM)
		defer l.ExpectExit(map[bool]int{false: 143, true: 0}[name == "queue" || name == "pool"])
	}
}

// A worker that receives SIGTERM while the server is unreachable must finish its task, and must store the result when
// the server returns.
func TestWorkerSavesResultDespiteSIGTERMDuringOutage(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	server, dir := testzk.First(clustertest.Start(t, 1)), t.TempDir()
	proxy := wiretest.NewProxy(t, server)
	cmdtest.Run(t, 0, server, "pool", "submit", "/p", "x")
	worker := cmdtest.StartWithDefaultConnectTimeout(t, proxy.Addr, "pool", "worker", "/p", "--session-timeout", testwait.SessionTimeout.String(), "--",
		"sh", "-c", `cd "$0"; touch up; until [ -e end ]; do sleep 0.05; done; echo result`, dir)
	testwait.Until(t, "the task runs", cmdtest.FileExists(dir+"/up"))

	proxy.Close()
	proxy.Sever()
	worker.Signal(syscall.SIGTERM)
	const longerThanShutdownWait = 2500 * time.Millisecond
	time.Sleep(longerThanShutdownWait)
	cmdtest.WriteFile(t, dir+"/end", "")
	time.Sleep(longerThanShutdownWait)
	proxy.Open()

	worker.ExpectExit(0)
	assert.Equal(t, "result\n", cmdtest.Run(t, 0, server, "pool", "wait", "/p", "--text", "-w", "0"), "stored result of the task")
}

// znodesPerCandidate is the number of znodes that 'elect run' creates by default.
const znodesPerCandidate = 3
