package kdctest

import (
	"crypto/rand"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// Keyring returns the name of a new collection of ticket caches in the user's kernel keyring. It skips the test where
// processes may not use keyrings, as in most containers.
func Keyring(t testing.TB) string {
	t.Helper()
	if _, err := unix.KeyctlGetKeyringID(unix.KEY_SPEC_USER_KEYRING, true); err != nil {
		t.Skip("needs the kernel's keyrings:", err)
	}
	name := "zooctl-test-" + rand.Text()
	t.Cleanup(func() {
		if id, err := unix.KeyctlSearch(unix.KEY_SPEC_USER_KEYRING, "keyring", "_krb_"+name, 0); err == nil {
			_, _ = unix.KeyctlInt(unix.KEYCTL_UNLINK, id, unix.KEY_SPEC_USER_KEYRING, 0, 0) // best effort: the keyring expires with its tickets anyway
		}
	})
	return "KEYRING:user:" + name
}

// StartKCM starts Heimdal's KCM daemon and points the realm's krb5.conf at it. The daemon always listens in
// /run, so it runs in a private mount namespace. The test is skipped if that is not allowed.
func (r *Realm) StartKCM(t testing.TB) {
	t.Helper()
	program := testkind.Program(t, "/usr/sbin/kcm")
	dir, err := os.MkdirTemp("", "kcm") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })

	isolated := func(program string) *exec.Cmd {
		return exec.Command("unshare", "-rm", "sh", "-c", `mount --bind "$0" /run && exec "$1"`, dir, program)
	}
	if out, err := isolated("true").CombinedOutput(); err != nil {
		t.Skipf("needs a mount namespace: %v: %s", err, out)
	}

	daemon := isolated(program)
	daemon.Env = []string{"PATH=" + os.Getenv("PATH"), "KRB5_CONFIG=" + os.DevNull}
	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = daemon.Process.Signal(syscall.SIGKILL) // it may have exited
		_ = daemon.Wait()
	})

	socket := filepath.Join(dir, ".heim_org.h5l.kcm-socket")
	for deadline := time.Now().Add(time.Minute); !isListening(socket); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the KCM daemon did not start within a minute")
		}
	}

	config, err := os.ReadFile(r.Config)
	if err != nil {
		t.Fatal(err)
	}
	r.write("krb5.conf", string(config)+"[libdefaults]\n  kcm_socket = "+socket+"\n")
}

func isListening(socket string) bool {
	conn, err := net.Dial("unix", socket)
	return err == nil && conn.Close() == nil
}
