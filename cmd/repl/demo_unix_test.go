//go:build linux || darwin

package repl_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
)

// TestDemoOnTerminal does what a newcomer does: types, completes, interrupts, leaves.
func TestDemoOnTerminal(t *testing.T) {
	t.Parallel()
	w := cmdtest.StartOnTerminal(t, "demo")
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
	w.Until("the command", func() bool { return len(w.Processes()) > 5 })
	w.Send("\x03")
	w.Expect("demo /app> ")
	w.Send("rm -r /app\r")
	w.Expect("rm deletes /app (2 znodes) from the demo. Go on? [y/N] ")
	w.Send("n\r")
	w.Expect("demo /app> ")
	w.Send("exit\r")
	w.ExpectCleanExit(0)
}

func TestDemoHasAShopAndKeepsNoRecords(t *testing.T) {
	t.Parallel()
	w := cmdtest.StartOnTerminal(t, "demo", "-n", "1")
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
	w.ExpectCleanExit(0)
	if left, _ := filepath.Glob(w.Home + "/.local/state/zooctl/*/*"); left != nil {
		t.Errorf("left behind: %v", left)
	}
}

// TestDemoLeavesNothingBehind ends a demo in every way that there is: nothing is left.
func TestDemoLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]struct {
		how    func(w cmdtest.Window)
		status int
	}{
		"Ctrl-D":            {func(w cmdtest.Window) { w.Send("\x04") }, 0},
		"SIGTERM":           {func(w cmdtest.Window) { _ = w.Cmd.Process.Signal(syscall.SIGTERM) }, 143},
		"SIGHUP":            {func(w cmdtest.Window) { _ = w.Cmd.Process.Signal(syscall.SIGHUP) }, 129},
		"SIGKILL":           {func(w cmdtest.Window) { _ = w.Cmd.Process.Kill() }, 137},
		"a closed terminal": {func(w cmdtest.Window) { w.Close() }, 129},
	} {
		t.Run(name, func(t *testing.T) {
			w := cmdtest.StartOnTerminal(t, "demo")
			w.Expect("demo /> ")
			if len(w.Processes()) < 5 {
				t.Fatalf("only %d processes", len(w.Processes()))
			}
			end.how(w)
			if end.status == 137 { // a killed process cannot restore the terminal
				w.Note()
			}
			w.ExpectCleanExit(end.status)
		})
	}
}

// TestDemoInterrupted stops a demo while its servers start.
func TestDemoInterrupted(t *testing.T) {
	t.Parallel()
	w := cmdtest.StartOnTerminal(t, "demo")
	w.Until("the first process", func() bool { return len(w.Processes()) > 1 })
	w.Send("\x03")
	w.Until("the end of every process, or a prompt", func() bool {
		return len(w.Processes()) == 0 || strings.Contains(w.Seen(), "demo /> ")
	})
	if len(w.Processes()) > 0 { // it was ready by then, and the key cleared a line
		w.Send("\x04")
		w.ExpectCleanExit(0)
		return
	}
	w.ExpectCleanExit(130)
}
