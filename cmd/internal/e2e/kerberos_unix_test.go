//go:build linux || darwin

package e2e_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/internal/testutil/kdctest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// securedApache starts Apache ZooKeeper with the given JVM flags and returns its address. The server allows
// ten-minute sessions, so tests can tell a released lock from an expired one.
func securedApache(t *testing.T, flags ...string) string {
	t.Helper()
	dir := t.TempDir()
	l := testport.Listen(t)
	addr := l.Addr().String()
	_, port, _ := net.SplitHostPort(addr)
	cfg := filepath.Join(dir, "zoo.cfg")
	cmdtest.WriteFile(t, cfg, fmt.Sprintf("dataDir=%s\nclientPortAddress=127.0.0.1\nclientPort=%s\nadmin.enableServer=false\nforceSync=no\nmaxSessionTimeout=600000\n", dir, port))

	l.Close()
	startApache(t, cfg, addr, flags...)
	return addr
}

// startApache starts Apache ZooKeeper with the configuration file cfg and waits until it serves requests at addr.
func startApache(t *testing.T, cfg, addr string, flags ...string) {
	t.Helper()
	testkind.Program(t, "java")
	settings := string(must.Get(os.ReadFile(cfg))(t))
	server := apachetest.Server{Dir: t.TempDir(), Jars: os.Getenv("ZOOCTL_TEST_DIST"), Config: []string{settings}, JVM: append(flags, "-Xmx128m")}
	server.Run(t)
	testwait.Until(t, "Apache ZooKeeper is ready", func() bool {
		answer, _ := wiretest.Word(addr, "srvr")
		return strings.Contains(answer, "Mode:")
	})
}

// startLockHolder starts "zooctl lock run" and waits until it holds the lock. To release the lock, create a file named
// "end" in the returned directory.
func startLockHolder(t *testing.T, servers, lock string, flags ...string) (l *cmdtest.Process, dir string) {
	t.Helper()
	dir = t.TempDir()
	job := `cd "$0"; touch up; until [ -e end ]; do sleep 0.05; done`
	l = cmdtest.Start(t, servers, append(flags, "--session-timeout", "10m", "lock", "run", lock, "--", "sh", "-c", job, dir)...)
	testwait.Until(t, "the job runs", cmdtest.FileExists(filepath.Join(dir, "up")))
	return l, dir
}

// This test checks logins with keytabs and ticket caches, and the errors for failed logins. It uses an MIT Kerberos
// KDC and a server that rejects unauthenticated clients.
func TestKerberosLoginSucceedsOnlyWithValidCredentials(t *testing.T) {
	testkind.ApacheJars(t, "the embedded servers have no Kerberos")
	t.Parallel()

	realm := kdctest.Start(t)
	addr := securedApache(t, append(realm.ServerFlags(), "-Dzookeeper.sessionRequireClientSASLAuth=true", "-Dsun.security.krb5.acceptor.subkey=true")...)
	withHostname := func(addr string) string { return strings.Replace(addr, "127.0.0.1", "localhost", 1) }
	server := withHostname(addr)
	withAuth := func(identity string, args ...string) []string {
		return append([]string{"--kerberos-config", realm.Config, "--auth", identity}, args...)
	}

	alice := "kerberos:@" + realm.Keytab("alice")
	cmdtest.Run(t, 0, server, withAuth(alice, "create", "/secret", "hello", "--acl", "sasl:alice@ZOO.TEST:cdrwa")...)
	cmdtest.Run(t, 0, server, withAuth(alice, "create", "/l", "", "--acl", "sasl:alice@ZOO.TEST:cdrwa")...)

	t.Run("get", func(t *testing.T) {
		for name, flags := range map[string][]string{
			"keytab":             withAuth(alice),
			"cache":              withAuth("kerberos", "--kerberos-cache", realm.Cache("alice")),
			"keytab after cache": withAuth("kerberos", "--auth", alice, "--kerberos-cache", filepath.Join(t.TempDir(), "none")),
			"whole principal":    withAuth(alice, "-z", addr, "--kerberos-service", "zookeeper/localhost@ZOO.TEST"),
			"host in upper case": withAuth(alice, "-z", strings.ToUpper(server)),
		} {
			assert.Equal(t, "hello", cmdtest.Run(t, 0, server, append(flags, "get", "/secret")...), "output of get (%s)", name)
		}
		cmdtest.Run(t, 77, server, withAuth("kerberos:@"+realm.Keytab("bob"), "get", "/secret")...)
	})

	t.Run("get with a KEYRING cache", func(t *testing.T) {
		cache := kdctest.Keyring(t)
		realm.Kinit(cache, "alice")
		assert.Equal(t, "hello", cmdtest.Run(t, 0, server, withAuth("kerberos", "--kerberos-cache", cache, "get", "/secret")...), "output of get")
	})

	t.Run("get with a KCM cache", func(t *testing.T) {
		realm.StartKCM(t)
		realm.Kinit("KCM:", "alice")
		assert.Equal(t, "hello", cmdtest.Run(t, 0, server, withAuth("kerberos", "--kerberos-cache", "KCM:", "get", "/secret")...), "output of get")
	})

	t.Run("outdated keytab causes one failed login per command", func(t *testing.T) {
		old := realm.Keytab("carol")
		realm.Admin("cpw", "-randkey", "carol")
		servers := strings.Join([]string{server, withHostname(wiretest.NewProxy(t, addr).Addr), withHostname(wiretest.NewProxy(t, addr).Addr)}, ",")

		for i, command := range [][]string{{"ls", "/"}, {"health"}, {"doctor"}, {"lock", "run", "/l", "--", "true"}} {
			_ = cmdtest.Start(t, servers, withAuth("kerberos:@"+old, command...)...).Wait()
			require.Equal(t, i+1, strings.Count(realm.Log(), "PREAUTH_FAILED: carol"), "total failed logins after %q", command)
		}
	})

	t.Run("errors fit on one line", func(t *testing.T) {
		realm.Keytab("other/localhost")
		for want, flags := range map[string][]string{
			"does not know the service zk/localhost@ZOO.TEST; specify": withAuth(alice, "--kerberos-service", "zk"),
			"refused the ticket of alice@ZOO.TEST for other/localhost": withAuth(alice, "--kerberos-service", "other"),
			"caches of type API are not supported":                     withAuth("kerberos", "--kerberos-cache", "API:"),
		} {
			got := cmdtest.Run(t, 77, server, append(flags, "get", "/secret")...)
			assert.Contains(t, got, want, "error from get")
			assert.Equal(t, 1, strings.Count(got, "\n"), "number of lines in the error %q", got)
		}
	})

	t.Run("password login reports the unsupported mechanism", func(t *testing.T) {
		secret := filepath.Join(t.TempDir(), "secret")
		cmdtest.WriteFile(t, secret, "alice:x")
		assert.Contains(t, cmdtest.Run(t, 77, server, withAuth("sasl:@"+secret, "get", "/secret")...), "offers no SASL DIGEST-MD5", "error from get")
	})

	t.Run("lock survives ticket expiry while the KDC is down", func(t *testing.T) {
		observer, err := ops.Dial(t.Context(), ops.Config{
			Servers: []string{server}, ConnectTimeout: testwait.Timeout, SessionTimeout: 10 * time.Minute,
			Kerberos: &ops.Kerberos{Keytab: realm.Keytab("alice"), Config: realm.Config},
		})
		require.NoError(t, err)
		defer observer.Close()

		cmdtest.Run(t, 0, server, withAuth(alice, "create", "/m", "", "--acl", "sasl:alice@ZOO.TEST:cdrwa")...)
		realm.Admin("modprinc", "-maxlife", "2 seconds", "zookeeper/localhost")
		proxy := wiretest.NewProxy(t, addr)
		moved, dir := startLockHolder(t, withHostname(proxy.Addr), "/l", withAuth("kerberos", "--kerberos-cache", realm.Cache("alice"))...)
		killed, _ := startLockHolder(t, server, "/m", withAuth(alice)...)

		realm.Stop()
		for _, l := range []*cmdtest.Process{moved, killed} {
			testwait.Until(t, "the ticket has expired", func() bool { return strings.Contains(l.OutputSoFar(), "needs a new ticket to reconnect") })
		}

		proxy.Counts()
		proxy.Sever()
		testwait.Until(t, "the holder logs in again", func() bool { return proxy.Peek()[wire.OpSASL] >= 3 })
		cmdtest.WriteFile(t, filepath.Join(dir, "end"), "")
		moved.ExpectExit(0)

		killed.Signal(syscall.SIGKILL)
		for _, lock := range []string{"/l", "/m"} {
			testwait.Until(t, lock+" is free", func() bool { return len(clustertest.Children(t, observer, lock)) == 0 })
		}

		get := cmdtest.StartWithDefaultConnectTimeout(t, server, withAuth(alice, "get", "/secret")...)
		get.ExpectExit(69)
		assert.Contains(t, get.OutputSoFar(), "no KDC of the realm ZOO.TEST answers", "error from get while the KDC is down")
	})
}

// The embedded server rejects every Kerberos ticket. The client must give up even though its request for a new ticket
// gets no reply from the KDC.
func TestRejectedLoginDoesNotWaitForeverForUnresponsiveKDC(t *testing.T) {
	testkind.Embedded(t, "Apache ZooKeeper would need a realm")
	t.Parallel()

	realm := kdctest.Start(t)
	realm.Keytab("zookeeper/localhost")
	cache := realm.Cache("alice")
	realm.RunClient(cache, "kvno", "zookeeper/localhost")
	defer realm.Pause()()

	cmdtest.Run(t, 77, clustertest.Start(t, 1), "--auth", "kerberos", "--kerberos-config", realm.Config, "--kerberos-cache", cache,
		"--kerberos-service", "zookeeper/localhost", "--connect-timeout", "1h", "ls", "/")
}

// When zooctl is killed, a helper process closes zooctl's session to release the lock. The helper must be able to do so
// on a server that requires authentication.
func TestKillingAnAuthenticatedClientReleasesItsLock(t *testing.T) {
	testkind.ApacheJars(t, "the embedded servers have no enforce.auth")
	t.Parallel()

	server := securedApache(t, "-Dzookeeper.enforce.auth.enabled=true", "-Dzookeeper.enforce.auth.schemes=digest")
	secret := filepath.Join(t.TempDir(), "secret")
	cmdtest.WriteFile(t, secret, "team:example")
	flags := []string{"--auth", "digest:@" + secret}

	l, _ := startLockHolder(t, server, "/l", flags...)
	l.Signal(syscall.SIGKILL)
	cmdtest.Run(t, 0, server, append(flags, "lock", "run", "/l", "-w", "2m", "--", "true")...)
}
