//go:build linux || darwin

package e2e_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/kdctest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// securedApache starts a server of Apache ZooKeeper 3.9 with flags for its JVM, and returns its address. Its
// sessions may last ten minutes, so a lock that is free sooner was released.
func securedApache(t *testing.T, flags ...string) string {
	t.Helper()
	dir := t.TempDir()
	l := wiretest.Listen(t)
	addr := l.Addr().String()
	_, port, _ := net.SplitHostPort(addr)
	cfg := filepath.Join(dir, "zoo.cfg")
	cmdtest.WriteFile(t, cfg, fmt.Sprintf("dataDir=%s\nclientPortAddress=127.0.0.1\nclientPort=%s\nadmin.enableServer=false\nforceSync=no\nmaxSessionTimeout=600000\n", dir, port))
	l.Close()
	startApache(t, cfg, addr, flags...)
	return addr
}

// startApache starts Apache ZooKeeper 3.9 with a zoo.cfg, and waits until it serves at addr.
func startApache(t *testing.T, cfg, addr string, flags ...string) {
	t.Helper()
	log, err := os.Create(cfg + ".log")
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	flags = append(flags, "-Xmx128m", "-cp", os.Getenv("ZOOCTL_TEST_DIST")+"/*", "org.apache.zookeeper.server.quorum.QuorumPeerMain", cfg)
	server := exec.Command(testkind.Program(t, "java"), flags...)
	server.Stdout, server.Stderr = log, log
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = server.Process.Kill()
		_ = server.Wait()
		if text, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("the server's log ends with:\n%s", text[max(0, len(text)-3000):])
		}
	})
	clustertest.Until(t, "the server serves", func() bool {
		answer, _ := wiretest.Word(addr, "srvr")
		return strings.Contains(answer, "Mode:")
	})
}

func onApache39(t *testing.T) {
	t.Helper()
	testkind.Apache(t, "the embedded servers have neither Kerberos nor enforce.auth")
	if os.Getenv("ZOOCTL_TEST_DIST") == "" {
		t.Skip("starts a JVM of its own: the run on 3.9 has it")
	}
}

// holder runs a job under a lock that lasts until it is killed, or until the file "end" exists in dir.
func holder(t *testing.T, servers, lock string, flags ...string) (l *cmdtest.Process, dir string) {
	t.Helper()
	dir = t.TempDir()
	job := `cd "$0"; touch up; until [ -e end ]; do sleep 0.05; done`
	l = cmdtest.Start(t, servers, append(flags, "--session-timeout", "10m", "lock", "run", lock, "--", "sh", "-c", job, dir)...)
	clustertest.Until(t, "the job runs", cmdtest.FileExists(filepath.Join(dir, "up")))
	return l, dir
}

// TestKerberos uses MIT's KDC and a server that closes every connection without a login.
func TestKerberos(t *testing.T) {
	onApache39(t)
	t.Parallel()
	realm := kdctest.Start(t)
	addr := securedApache(t, append(realm.ServerFlags(), "-Dzookeeper.sessionRequireClientSASLAuth=true", "-Dsun.security.krb5.acceptor.subkey=true")...)
	named := func(addr string) string { return strings.Replace(addr, "127.0.0.1", "localhost", 1) }
	server := named(addr)
	with := func(identity string, args ...string) []string {
		return append([]string{"--kerberos-config", realm.Config, "--connect-timeout", "60s", "--auth", identity}, args...)
	}
	alice := "kerberos:@" + realm.Keytab("alice")
	cmdtest.Run(t, 0, server, with(alice, "create", "/secret", "hello", "--acl", "sasl:alice@ZOO.TEST:cdrwa")...)
	cmdtest.Run(t, 0, server, with(alice, "create", "/l", "", "--acl", "sasl:alice@ZOO.TEST:cdrwa")...)

	t.Run("get", func(t *testing.T) {
		for name, flags := range map[string][]string{
			"keytab":             with(alice),
			"cache":              with("kerberos", "--kerberos-cache", realm.Cache("alice")),
			"keytab after cache": with("kerberos", "--auth", alice, "--kerberos-cache", filepath.Join(t.TempDir(), "none")),
			"whole principal":    with(alice, "-z", addr, "--kerberos-service", "zookeeper/localhost@ZOO.TEST"),
			"host in upper case": with(alice, "-z", strings.ToUpper(server)),
		} {
			if got := cmdtest.Run(t, 0, server, append(flags, "get", "/secret")...); got != "hello" {
				t.Errorf("%s: %q", name, got)
			}
		}
		cmdtest.Run(t, 77, server, with("kerberos:@"+realm.Keytab("bob"), "get", "/secret")...)
	})

	t.Run("get by a KEYRING cache", func(t *testing.T) {
		cache := kdctest.Keyring(t)
		realm.Kinit(cache, "alice")
		if got := cmdtest.Run(t, 0, server, with("kerberos", "--kerberos-cache", cache, "get", "/secret")...); got != "hello" {
			t.Error(got)
		}
	})

	t.Run("get by a KCM cache", func(t *testing.T) {
		realm.StartKCM(t)
		realm.Kinit("KCM:", "alice")
		if got := cmdtest.Run(t, 0, server, with("kerberos", "--kerberos-cache", "KCM:", "get", "/secret")...); got != "hello" {
			t.Error(got)
		}
	})

	t.Run("an old keytab fails once", func(t *testing.T) {
		old := realm.Keytab("carol")
		realm.Admin("cpw", "-randkey", "carol")
		servers := strings.Join([]string{server, named(wiretest.NewProxy(t, addr).Addr), named(wiretest.NewProxy(t, addr).Addr)}, ",")
		for i, command := range [][]string{{"ls", "/"}, {"health"}, {"doctor"}, {"lock", "run", "/l", "--", "true"}} {
			_ = cmdtest.Start(t, servers, with("kerberos:@"+old, command...)...).Wait()
			if failed := strings.Count(realm.Log(), "PREAUTH_FAILED: carol"); failed != i+1 {
				t.Fatalf("%d failed logins after %d commands, the last of which is %s", failed, i+1, command[0])
			}
		}
	})

	t.Run("a failure is one line", func(t *testing.T) {
		realm.Keytab("other/localhost")
		for want, flags := range map[string][]string{
			"does not know the service zk/localhost@ZOO.TEST; specify": with(alice, "--kerberos-service", "zk"),
			"refused the ticket of alice@ZOO.TEST for other/localhost": with(alice, "--kerberos-service", "other"),
			"caches of type API are not supported":                     with("kerberos", "--kerberos-cache", "API:"),
		} {
			if got := cmdtest.Run(t, 77, server, append(flags, "get", "/secret")...); !strings.Contains(got, want) || strings.Count(got, "\n") != 1 {
				t.Errorf("%q; want one line with %q", got, want)
			}
		}
	})

	t.Run("a password is not blamed", func(t *testing.T) {
		secret := filepath.Join(t.TempDir(), "secret")
		cmdtest.WriteFile(t, secret, "alice:x")
		if got := cmdtest.Run(t, 77, server, with("sasl:@"+secret, "get", "/secret")...); !strings.Contains(got, "offers no SASL DIGEST-MD5") {
			t.Error(got)
		}
	})

	t.Run("a lock outlasts its ticket and the KDC", func(t *testing.T) {
		observer, err := ops.Dial(t.Context(), ops.Config{
			Servers: []string{server}, ConnectTimeout: clustertest.Patience, SessionTimeout: 10 * time.Minute,
			Kerberos: &ops.Kerberos{Keytab: realm.Keytab("alice"), Config: realm.Config},
		})
		if err != nil {
			t.Fatal(err)
		}
		defer observer.Close()
		cmdtest.Run(t, 0, server, with(alice, "create", "/m", "", "--acl", "sasl:alice@ZOO.TEST:cdrwa")...)
		realm.Admin("modprinc", "-maxlife", "2 seconds", "zookeeper/localhost")
		proxy := wiretest.NewProxy(t, addr)
		moved, dir := holder(t, named(proxy.Addr), "/l", with("kerberos", "--kerberos-cache", realm.Cache("alice"))...)
		killed, _ := holder(t, server, "/m", with(alice)...)
		realm.Stop()
		for _, l := range []*cmdtest.Process{moved, killed} {
			clustertest.Until(t, "the ticket has ended", func() bool { return strings.Contains(l.OutputSoFar(), "needs a new ticket to reconnect") })
		}

		proxy.Counts()
		proxy.Sever()
		clustertest.Until(t, "the holder logs in again", func() bool { return proxy.Peek()[wire.OpSASL] >= 3 })
		cmdtest.WriteFile(t, filepath.Join(dir, "end"), "")
		moved.ExpectExit(0)
		killed.Signal(syscall.SIGKILL)
		for _, lock := range []string{"/l", "/m"} {
			clustertest.Until(t, lock+" is free", func() bool { return len(clustertest.Children(t, observer, lock)) == 0 })
		}

		if got := cmdtest.Run(t, 69, server, "--kerberos-config", realm.Config, "--auth", alice, "get", "/secret"); !strings.Contains(got, "no KDC of the realm ZOO.TEST answers") {
			t.Error(got)
		}
	})
}

// The embedded server refuses every ticket. Each attempt first asks the silent KDC for a better one.
func TestRefusedTicketIsFinalThoughTheKDCIsSilent(t *testing.T) {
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

// TestGuardShowsTheDigestIdentity: after kill -9 the lock is free at once, also on servers that require an
// identity.
func TestGuardShowsTheDigestIdentity(t *testing.T) {
	onApache39(t)
	t.Parallel()
	server := securedApache(t, "-Dzookeeper.enforce.auth.enabled=true", "-Dzookeeper.enforce.auth.schemes=digest")
	secret := filepath.Join(t.TempDir(), "secret")
	cmdtest.WriteFile(t, secret, "team:example")
	flags := []string{"--connect-timeout", "60s", "--auth", "digest:@" + secret}
	l, _ := holder(t, server, "/l", flags...)
	l.Signal(syscall.SIGKILL)
	cmdtest.Run(t, 0, server, append(flags, "lock", "run", "/l", "-w", "2m", "--", "true")...)
}
