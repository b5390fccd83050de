// Package cmdtest provides helpers for testing commands. The test binary doubles as zooctl, so a package that
// uses cmdtest must declare:
//
//	func TestMain(m *testing.M) { scripttest.Main(m) }
//	func TestScript(t *testing.T) { cmdtest.Scripts(t) }
package cmdtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// DefaultConnectTimeout is an environment entry that restores zooctl's default connect timeout when it is
// appended to [Env]. Tests about timeouts or unreachable servers need it, because an explicit timeout also makes
// zooctl retry refused connections.
const DefaultConnectTimeout = "ZOOCTL_CONNECT_TIMEOUT="

// homeMarker starts the environment entry by which [StopOrphans] finds processes. A watchdog process inherits the
// location of the Kerberos cache, but not HOME.
const homeMarker = "KRB5CCNAME="

// Env returns an environment that makes the test binary act as zooctl, with the given home directory and no
// ensemble. It sets a long connect timeout, so that commands do not fail on a busy machine.
func Env(home string) []string {
	env := append(os.Environ(), "ZOOCTL_CONNECT_TIMEOUT="+testwait.Timeout.String())
	env = append(env, homeMarker+filepath.Join(home, "krb5cc"))
	if runtime.GOOS == "windows" {
		env = append(env, "AppData="+filepath.Join(home, ".config"), "LocalAppData="+filepath.Join(home, ".local", "state"))
	}
	return append(env, "HOME="+home, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "ZOOCTL_SERVERS=", "TERM=xterm", "ZOOCTL_TEST_MAIN=yes", "GORACE=atexit_sleep_ms=0")
}

// StopOrphans waits for the processes whose home directory is dir or below it, and kills any that remain after a
// second. A watchdog process that cannot close its session would otherwise keep dialing a port that another test
// may get.
func StopOrphans(t *testing.T, dir string) {
	t.Helper()
	deadline := time.Now().Add(time.Second)
	testwait.Until(t, "the descendants of zooctl have exited", func() bool {
		orphans := testproc.WithEnvironment(homeMarker + dir + "/")
		if time.Now().After(deadline) {
			for _, orphan := range orphans {
				if p, err := os.FindProcess(orphan.PID); err == nil {
					_ = p.Kill() // it may have just exited
				}
			}
		}
		return len(orphans) == 0
	})
}

// Command returns a command that runs zooctl with the given home directory.
func Command(home string, args ...string) *exec.Cmd {
	self, _ := os.Executable() // on error, starting the command fails
	cmd := exec.Command(self, args...)
	cmd.Env = Env(home)
	return cmd
}

// ScriptInContext returns a command that runs the sh script text with zooctl as $0. context is the YAML definition
// of the context to use, which is named prod.
func ScriptInContext(t *testing.T, context, text string) *exec.Cmd {
	t.Helper()
	home := t.TempDir()
	WriteFile(t, filepath.Join(home, ".config", "zooctl", "config.yaml"), "contexts: {prod: "+context+"}\n")
	cmd := exec.Command("sh", "-c", text, os.Args[0]) //nolint:gosec // the script comes from the test
	cmd.Env = append(Env(home), "ZOOCTL_CONTEXT=prod")
	return cmd
}

// WriteFile writes a file, creating its parent directories.
func WriteFile(t *testing.T, file, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// FileExists returns a function that reports whether file exists, for use with testwait.Until.
func FileExists(file string) func() bool {
	return func() bool {
		_, err := os.Stat(file)
		return err == nil
	}
}

// FreePorts reserves n ports. No other test gets them, even while nothing listens on them.
func FreePorts(t *testing.T, n int) (all []int) {
	t.Helper()
	for range n {
		port, err := testport.Reserve()
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, port)
	}
	return all
}

// Create makes znodes and their parents.
func Create(t *testing.T, conn *ops.Conn, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if _, err := conn.Create(t.Context(), path, nil, ops.CreateOptions{Parents: true}); err != nil {
			t.Fatal(err)
		}
	}
}

// AcquireLock acquires the lock at path, and fails the test on error.
func AcquireLock(t *testing.T, c *ops.Conn, path string) *recipes.Held {
	t.Helper()
	h, err := recipes.Acquire(t.Context(), c, path, recipes.LockOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// ReleaseLock releases a lock.
func ReleaseLock(t *testing.T, h *recipes.Held) {
	t.Helper()
	if err := h.Release(t.Context()); err != nil {
		t.Error(err)
	}
}

// AwaitContenders waits until the lock at path has n contenders, counting both holders and waiters.
func AwaitContenders(t *testing.T, c *ops.Conn, path string, n int) {
	t.Helper()
	testwait.Until(t, fmt.Sprintf("the lock %s has %d contenders", path, n), func() bool {
		all, err := recipes.Contenders(t.Context(), c, path)
		return err == nil && len(all) == n
	})
}
