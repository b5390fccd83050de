//go:build unix

package kdctest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
)

// Realm is a running Kerberos realm. It is stopped when the test finishes.
type Realm struct {
	Name   string
	Config string // the path of its krb5.conf
	Addr   string // the KDC's TCP and UDP address

	t        testing.TB
	dir      string
	sections string // extra sections for kdc.conf
	kdc      *exec.Cmd
	exited   chan struct{}
}

// Start starts the realm ZOO.TEST. If MIT Kerberos is not installed, the test is skipped locally and fails in
// CI.
func Start(t testing.TB) *Realm {
	t.Helper()
	return StartNamed(t, "ZOO.TEST")
}

// StartNamed is like [Start], but uses the given realm name.
func StartNamed(t testing.TB, name string) *Realm {
	t.Helper()
	dir := t.TempDir()
	r := &Realm{Name: name, Config: filepath.Join(dir, "krb5.conf"), t: t, dir: dir}
	r.writeConfig()
	r.run("kdb5_util", "create", "-s", "-r", name, "-P", "master-test")
	r.start()
	return r
}

func (r *Realm) start() {
	r.t.Helper()
	r.writeConfig()
	if !r.startKDC() {
		r.t.Fatalf("the KDC did not start:\n%s", r.Log())
	}
}

// writeConfig writes the configuration, with a port that is reserved for the test.
func (r *Realm) writeConfig() {
	l := testport.Listen(r.t)
	r.Addr = l.Addr().String()
	_ = l.Close()

	r.write("krb5.conf", fmt.Sprintf(`[libdefaults]
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_canonicalize_hostname = false
  rdns = false
  qualify_shortname = ""
  udp_preference_limit = 1
  default_realm = %[1]s
[realms]
  %[1]s = {
    kdc = %[2]s
  }
`, r.Name, r.Addr))

	r.write("kdc.conf", fmt.Sprintf(`[kdcdefaults]
  kdc_listen = %[2]s
  kdc_tcp_listen = %[2]s
[realms]
  %[1]s = {
    database_name = %[3]s/principals
    key_stash_file = %[3]s/stash
    supported_enctypes = aes256-cts-hmac-sha1-96:normal
  }
[logging]
  default = FILE:%[3]s/kdc.log
%[4]s`, r.Name, r.Addr, r.dir, r.sections))
}

// startKDC starts the KDC and waits until it is ready. It returns false if the KDC exits first.
func (r *Realm) startKDC() bool {
	kdc, ended := r.command("krb5kdc", "-n"), make(chan struct{})
	if err := kdc.Start(); err != nil {
		r.t.Fatal(err)
	}

	r.kdc, r.exited = kdc, ended
	go func() { // exits when the KDC does
		_ = kdc.Wait()
		close(ended)
	}()
	r.t.Cleanup(r.Stop)

	timeout := time.After(time.Minute)
	for !strings.Contains(r.Log(), "commencing operation") {
		select {
		case <-ended:
			return false
		case <-timeout:
			r.t.Fatalf("the KDC did not start:\n%s", r.Log())
		case <-time.After(5 * time.Millisecond):
		}
	}
	return true
}

// Stop kills the KDC, so that connections to it are refused.
func (r *Realm) Stop() {
	_ = r.kdc.Process.Kill() // it may have exited
	<-r.exited
}

// Pause suspends the KDC, so that connections succeed but get no reply, until resume is called.
func (r *Realm) Pause() (resume func()) {
	_ = r.kdc.Process.Signal(syscall.SIGSTOP) // if the KDC has exited, the test fails later
	return func() { _ = r.kdc.Process.Signal(syscall.SIGCONT) }
}

// Log returns the KDC's log, which has a line for each request.
func (r *Realm) Log() string {
	text, _ := os.ReadFile(filepath.Join(r.dir, "kdc.log")) // the file does not exist until the KDC starts
	return string(text)
}

// Admin runs a kadmin command.
func (r *Realm) Admin(words ...string) {
	r.t.Helper()
	r.run("kadmin.local", words...)
}

// Keytab returns the path of a principal's keytab. The first call creates the principal, passing options to
// addprinc.
func (r *Realm) Keytab(principal string, options ...string) string {
	r.t.Helper()
	file := r.path(principal, ".keytab")
	if _, err := os.Stat(file); err != nil {
		r.Admin(append(append([]string{"addprinc", "+requires_preauth", "-randkey"}, options...), principal)...)
		r.Admin("ktadd", "-norandkey", "-k", file, principal)
	}
	return file
}

// Cache runs kinit for a principal, with options, and returns the path of the ticket cache.
func (r *Realm) Cache(principal string, options ...string) string {
	r.t.Helper()
	file := r.path(principal, ".ccache")
	r.run("kinit", append(append([]string{"-k", "-t", r.Keytab(principal), "-c", file}, options...), principal)...)
	return file
}

// RunClient runs one of MIT's client programs, such as kinit or kvno, on a ticket cache, and reports whether it succeeds.
func (r *Realm) RunClient(cache, program string, args ...string) bool {
	r.t.Helper()
	cmd := r.command(program, args...)
	cmd.Env = append(cmd.Env, "KRB5CCNAME="+cache)
	return cmd.Run() == nil
}

// Kinit puts a principal's ticket into a cache or a collection of any type.
func (r *Realm) Kinit(cache, principal string) {
	r.t.Helper()
	if !r.RunClient(cache, "kinit", "-k", "-t", r.Keytab(principal), principal) {
		r.t.Fatalf("kinit of %s into %s fails:\n%s", principal, cache, r.Log())
	}
}

// Configure appends sections to kdc.conf and restarts the KDC.
func (r *Realm) Configure(sections string) {
	r.t.Helper()
	r.Stop()
	r.sections += sections + "\n"
	_ = os.Remove(filepath.Join(r.dir, "kdc.log")) // startKDC must not find the previous KDC's ready message
	r.start()
}

// ServerFlags returns the JVM flags that make a ZooKeeper server authenticate this realm's clients. The
// server's principal is zookeeper/localhost.
func (r *Realm) ServerFlags() []string {
	r.t.Helper()
	jaas := r.write("server.jaas", fmt.Sprintf(`Server {
  com.sun.security.auth.module.Krb5LoginModule required
  doNotPrompt=true useKeyTab=true storeKey=true keyTab=%q principal="zookeeper/localhost@%s";
};
`, r.Keytab("zookeeper/localhost"), r.Name))
	return []string{
		"-Djava.security.krb5.conf=" + r.Config, "-Djava.security.auth.login.config=" + jaas,
		"-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
	}
}

func (r *Realm) path(principal, suffix string) string {
	return filepath.Join(r.dir, strings.ReplaceAll(principal, "/", "_")+suffix)
}

func (r *Realm) write(name, text string) string {
	file := filepath.Join(r.dir, name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		r.t.Fatal(err)
	}
	return file
}

func (r *Realm) run(program string, args ...string) {
	r.t.Helper()
	if out, err := r.command(program, args...).CombinedOutput(); err != nil {
		r.t.Fatalf("%s %s: %v\n%s", program, args, err, out)
	}
}

func (r *Realm) command(program string, args ...string) *exec.Cmd {
	r.t.Helper()
	path, err := exec.LookPath("/usr/sbin/" + program) // /usr/sbin is often only in root's PATH
	if err != nil {
		path = testkind.Program(r.t, program)
	}
	cmd := exec.Command(path, args...)
	cmd.Env = []string{"KRB5_CONFIG=" + r.Config, "KRB5_KDC_PROFILE=" + filepath.Join(r.dir, "kdc.conf")}
	return cmd
}
