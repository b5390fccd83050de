//go:build linux || darwin

package coord_test

import (
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// reloadingService is a shell script that keeps running after SIGHUP, SIGUSR1 and SIGUSR2. Its child process appends
// the name of the first signal that it receives to the file $0, and exits.
const reloadingService = `trap 'echo reloaded' HUP USR1 USR2
sh -c 'for s in HUP USR1 USR2 TERM; do trap "echo $s >> \"\$0\"; exit" $s; done; echo started; while :; do sleep 0.05; done' "$0" 2>/dev/null &
until wait; do :; done`

// restoreSIGHUP keeps child processes from ignoring SIGHUP when the tests run under nohup.
func restoreSIGHUP(t *testing.T) {
	if signal.Ignored(syscall.SIGHUP) {
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
		t.Cleanup(func() { signal.Ignore(syscall.SIGHUP) })
	}
}

func expectChildSignal(t *testing.T, file, want string) {
	t.Helper()
	var got string
	testwait.Until(t, "the child receives a signal", func() bool {
		text, _ := os.ReadFile(file)
		got, _, _ = strings.Cut(string(text), "\n")
		return got != ""
	})
	if got != want {
		t.Errorf("the child's first signal was SIG%s, want SIG%s", got, want)
	}
}

func TestSignalScopeFlagControlsWhetherChildProcessesGetSignals(t *testing.T) {
	restoreSIGHUP(t)
	servers := clustertest.Start(t, 1)

	for name, c := range map[string]struct {
		flags  string
		signal syscall.Signal
		want   string
	}{
		"group":       {"--signal-scope group", syscall.SIGHUP, "HUP"},
		"SIGHUP":      {"", syscall.SIGHUP, "TERM"},
		"SIGUSR1":     {"--signal-scope command", syscall.SIGUSR1, "TERM"},
		"no watchdog": {"--no-guard", syscall.SIGUSR2, "TERM"},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "signals")
			p := cmdtest.Start(t, servers, append(strings.Fields("elect run /e "+c.flags), "--", "sh", "-c", reloadingService, file)...)
			testwait.Until(t, "the service starts", func() bool { return strings.Contains(p.OutputSoFar(), "started") })

			p.Signal(c.signal)
			testwait.Until(t, "the service reloads", func() bool { return strings.Contains(p.OutputSoFar(), "reloaded") })

			if c.want == "TERM" {
				p.Signal(syscall.SIGTERM)
			}
			expectChildSignal(t, file, c.want)
			p.Wait()
		})
	}
}

func TestLockRunTerminatesLeftoverProcessesAfterSIGHUPKillsCommand(t *testing.T) {
	restoreSIGHUP(t)
	file := filepath.Join(t.TempDir(), "signals")
	_, withoutTrap, _ := strings.Cut(reloadingService, "\n")
	p := cmdtest.Start(t, clustertest.Start(t, 1), "lock", "run", "/l", "--", "sh", "-c", withoutTrap, file)
	testwait.Until(t, "the service starts", func() bool { return strings.Contains(p.OutputSoFar(), "started") })

	p.Signal(syscall.SIGHUP)
	expectChildSignal(t, file, "TERM")
	p.ExpectExit(129)
	if got := p.OutputSoFar(); got != "started\n" {
		t.Errorf("output = %q, want no warning about processes that outlasted the grace period", got)
	}
}

// By default, zooctl forwards SIGHUP only to the user's command. Closing the terminal must
// nevertheless send SIGHUP to that command's child processes.
func TestClosingTerminalSendsSIGHUPToChildProcesses(t *testing.T) {
	restoreSIGHUP(t)
	file := filepath.Join(t.TempDir(), "signals")
	terminal := ptytest.Start(t, cmdtest.Command(t.TempDir(), "elect", "run", "/e", "-z", clustertest.Start(t, 1),
		"--", "sh", "-c", reloadingService, file))
	terminal.Expect("started")
	terminal.Close()
	expectChildSignal(t, file, "HUP")
}
