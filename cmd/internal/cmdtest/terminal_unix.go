//go:build linux || darwin

package cmdtest

import (
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
)

// Window is a zooctl process running on a pseudo-terminal.
type Window struct {
	*ptytest.Terminal
	Home string // the process's HOME and TMPDIR, where it must leave no temporary files
	t    *testing.T
}

// StartOnTerminal starts zooctl on a terminal.
func StartOnTerminal(t *testing.T, args ...string) Window {
	t.Helper()
	home, err := os.MkdirTemp("", "zd-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	cmd := Command(home, args...)
	cmd.Env = append(cmd.Env, "TMPDIR="+home)
	return Window{ptytest.Start(t, cmd), home, t}
}

// ExpectCleanExit waits for zooctl to exit with status, and checks that it leaves no processes or temporary
// files behind.
func (w Window) ExpectCleanExit(status int) {
	w.t.Helper()
	if got := w.Ends(); got != status {
		w.t.Errorf("zooctl exited with %d (%v), want %d", got, w.Cmd.ProcessState, status)
	}
	w.Until("the end of every process", func() bool { return len(w.Processes()) == 0 })
	w.Until("the removal of every file", func() bool {
		left, err := filepath.Glob(w.Home + "/zooctl-*")
		listed, _ := filepath.Glob(w.Home + "/.local/state/zooctl/clusters/demo")
		return err == nil && len(left)+len(listed) == 0
	})
}

// Processes returns zooctl and its descendants, identified by their inherited environment.
func (w Window) Processes() []testproc.Process { return testproc.WithEnvironment("TMPDIR=" + w.Home) }

// Bash starts an interactive bash on a pseudo-terminal, with the path of zooctl in $zooctl.
func Bash(t *testing.T, servers string) *ptytest.Terminal {
	t.Helper()
	cmd := exec.Command("bash", "--norc", "--noprofile", "-i")
	cmd.Env = append(Env(t.TempDir()), "zooctl="+os.Args[0], "PS1=ready> ", "ZOOCTL_SERVERS="+servers, "TERM=dumb")

	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt) // a backgrounded test run ignores SIGINT, and bash would inherit that
	t.Cleanup(func() { signal.Stop(interrupts) })

	w := ptytest.Start(t, cmd)
	w.Expect("ready> ")
	return w
}
