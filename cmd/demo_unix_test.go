//go:build linux

package cmd_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/internal/testproc"
	"github.com/zooctl/zooctl/shell/ptytest"
)

// window is zooctl on a terminal.
type window struct {
	*ptytest.Terminal
	t   *testing.T
	tmp string // where it may leave files, and must not
}

// open starts zooctl, which the testscript command of that name is, on a terminal.
func open(t *testing.T, args ...string) window {
	t.Helper()
	tmp, err := os.MkdirTemp("", "zd-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(tmp) })
	cmd := exec.Command(os.Args[0], args...)
	cmd.Env = append(os.Environ(), "ZOOCTL_TEST_MAIN=yes", "TMPDIR="+tmp, "HOME="+tmp, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "TERM=xterm", "GORACE=atexit_sleep_ms=0")
	return window{ptytest.Start(t, cmd), t, tmp}
}

// ends waits for the end of zooctl with a status, and of everything that it started.
func (w window) ends(status int) {
	w.t.Helper()
	if got := w.Ends(); got != status {
		w.t.Errorf("status %d (%v), want %d", got, w.Cmd.ProcessState, status)
	}
	w.Until("the end of every process", func() bool { return len(w.processes()) == 0 })
	w.Until("the removal of every file", func() bool {
		left, err := filepath.Glob(w.tmp + "/zooctl-*")
		listed, _ := filepath.Glob(w.tmp + "/.local/state/zooctl/clusters/demo")
		return err == nil && len(left)+len(listed) == 0
	})
}

// processes are those that zooctl has started, and their descendants: they have its
// environment.
func (w window) processes() []testproc.Process { return testproc.WithEnvironment("TMPDIR=" + w.tmp) }

// TestDemoOnTerminal does what a newcomer does: types, completes, interrupts, leaves.
func TestDemoOnTerminal(t *testing.T) {
	t.Parallel()
	w := open(t, "demo")
	w.Expect("servers are ready after")
	w.Expect("demo /> ")
	w.Send("create -p /app/config hello\r")
	w.Expect("/app/config\r\n")
	w.Expect("demo /> ")
	w.Send("get /ap")
	w.Expect(" /app ") // is suggested
	w.Send("\t")
	w.Expect("get /app") // keys behind a Tab wait only briefly for it
	w.Send("/con")
	w.Expect(" /app/config ")
	w.Send("\t")
	w.Expect("get /app/config")
	w.Send("\r")
	w.Expect("hello\r\n")
	w.Expect("demo /> ")
	w.Send("cd /app\r")
	w.Expect("demo /app> ")
	w.Send("ls\r")
	w.Expect("config\r\n")
	w.Expect("demo /app> ")
	w.Send("lock run /l -- sleep 600\r")
	w.Until("the command", func() bool { return len(w.processes()) > 5 })
	w.Send("\x03")
	w.Expect("demo /app> ")
	w.Send("rm -r /app\r")
	w.Expect("rm deletes /app (2 znodes) from the demo. Go on? [y/N] ")
	w.Send("n\r")
	w.Expect("demo /app> ")
	w.Send("exit\r")
	w.ends(0)
}

func TestDemoHasAShopAndKeepsNoRecords(t *testing.T) {
	t.Parallel()
	w := open(t, "demo", "-n", "1")
	w.Expect("zooctl --cluster demo ls /")
	w.Expect("demo /> ")
	second := exec.Command(os.Args[0], "--cluster", "demo", "rm", "-r", "/shop/orders")
	second.Env = w.Cmd.Env
	if out, err := second.CombinedOutput(); err != nil {
		t.Fatal(err, string(out))
	}
	w.Send("undo -y && lock ls /shop/lock && tree --values /shop/orders\r")
	w.Expect("web-1")
	w.Expect(`"item": "tea"`)
	w.Expect("demo /> ")
	w.Send("exit\r")
	w.ends(0)
	if left, _ := filepath.Glob(w.tmp + "/.local/state/zooctl/*/*"); left != nil {
		t.Errorf("left behind: %v", left)
	}
}

// TestDemoLeavesNothingBehind ends a demo in every way that there is: nothing is left.
func TestDemoLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]struct {
		how    func(w window)
		status int
	}{
		"Ctrl-D":            {func(w window) { w.Send("\x04") }, 0},
		"SIGTERM":           {func(w window) { _ = w.Cmd.Process.Signal(syscall.SIGTERM) }, 143},
		"SIGHUP":            {func(w window) { _ = w.Cmd.Process.Signal(syscall.SIGHUP) }, 129},
		"SIGKILL":           {func(w window) { _ = w.Cmd.Process.Kill() }, 137},
		"a closed terminal": {func(w window) { w.Close() }, 129},
	} {
		t.Run(name, func(t *testing.T) {
			w := open(t, "demo")
			w.Expect("demo /> ")
			if len(w.processes()) < 5 {
				t.Fatalf("only %d processes", len(w.processes()))
			}
			end.how(w)
			if end.status == 137 { // a killed process cannot restore the terminal
				w.Note()
			}
			w.ends(end.status)
		})
	}
}

// TestDemoInterrupted stops a demo while its servers start.
func TestDemoInterrupted(t *testing.T) {
	t.Parallel()
	w := open(t, "demo")
	w.Until("the first process", func() bool { return len(w.processes()) > 1 })
	w.Send("\x03")
	w.Until("the end of every process, or a prompt", func() bool {
		return len(w.processes()) == 0 || strings.Contains(w.Seen(), "demo /> ")
	})
	if len(w.processes()) > 0 { // it was ready by then, and the key cleared a line
		w.Send("\x04")
		w.ends(0)
		return
	}
	w.ends(130)
}
