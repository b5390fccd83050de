//go:build linux || darwin

package repl_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// This test compares the shell's screen with golden files at three terminal sizes. The completion menu on the screen
// includes double-width characters.
func TestShellScreensMatchGoldenFiles(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	for _, name := range []string{"config", "jobs", "日本語"} {
		must.Get(conn.Create(t.Context(), "/app/"+name, []byte(`{"replicas":3}`), ops.CreateOptions{Parents: true}))(t)
	}
	home := t.TempDir()
	cmdtest.WriteFile(t, filepath.Join(home, ".config", "zooctl", "config.yaml"), "contexts:\n  prod: {servers: ['"+testzk.First(servers)+"'], protected: true}\n")

	for name, size := range map[string][2]int{"80x24": {80, 24}, "200x50": {200, 50}, "40x10": {40, 10}} {
		t.Run(name, func(t *testing.T) {
			cmd := exec.Command(os.Args[0], "--context", "prod", "shell")
			cmd.Env = append(cmdtest.Env(home), "XDG_STATE_HOME="+t.TempDir()) // history from another subtest would appear as an autosuggestion
			w := screentest.Start(t, cmd, size[0], size[1])
			w.Shows("prod />")

			w.Send("get /app/config\r")
			w.Shows("3\n}\nprod />")

			w.Send("get /app/")
			w.Golden("shell-"+name, "14 B")
			w.Send("日\t")
			w.Shows("prod /> get /app/日本語\n")

			w.Send("\x03exit\r")
			w.Ends()
		})
	}
}

// The shell must run commands both if the window starts with three rows and if it shrinks to three rows later.
func TestShellRunsCommandsInThreeRowWindow(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	w := ptytest.StartSized(t, shellCommand(t, servers), 3, 80)
	w.Expect("/> ")
	w.Send("ls /\r")
	w.Expect("zookeeper/\r\n")
	w.Expect("/> ")
	w.Send("exit\r")
	w.Ends()

	s := plainShell(t, servers)
	s.Send("get /zoo")
	s.Expect(" /zookeeper ")

	s.Resize(3, 80)
	s.Send("keeper/quota\r")
	s.Expect("\r\n") // the line was submitted
	s.Expect("/> ")
	s.Send("ls /\r")
	s.Expect("zookeeper/\r\n")
	s.Expect("/> ")

	s.Send("exit\r")
	s.Ends()
}

// TestShellRunsCommandsWithoutAControllingTerminal runs the shell with stdin and stdout on a terminal, but without
// /dev/tty.
func TestShellRunsCommandsWithoutAControllingTerminal(t *testing.T) {
	t.Parallel()
	testkind.Linux(t, "the program setsid")
	servers := clustertest.Start(t, 1)
	setsid := testkind.Program(t, "setsid")
	cmd := exec.Command(setsid, "--wait", os.Args[0], "-z", servers, "shell")
	cmd.Env = cmdtest.Env(t.TempDir())
	w := ptytest.Start(t, cmd)

	w.Expect("/> ")
	w.Send("ls /\n")
	w.Expect("zookeeper/\r\n")
	w.Expect("/> ")

	w.Send("exit\n")
	assert.Equal(t, 0, w.Ends(), "exit code")
}

// TestCtrlCInterruptsCommandThatPrintsEndlessly checks that Ctrl-C interrupts a built-in command, a system command and
// a pipeline.
func TestCtrlCInterruptsCommandThatPrintsEndlessly(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	w := plainShell(t, clustertest.Start(t, 1))

	for _, k := range []struct{ line, output string }{
		{"repeat 1000000 0 ls /", "zookeeper/\r\n"}, {"!yes", "\r\ny\r\n"}, {"repeat 1000000 0 ls / | cat", "zookeeper\r\n"},
	} {
		w.Send(k.line + "\r")
		for range 100 {
			w.Expect(k.output)
		}
		w.Send("\x03")
		w.Expect("/> ")
	}

	w.Send("exit\r")
	w.Ends()
}

// shellCommand returns a command that runs the shell with a new home directory.
func shellCommand(t *testing.T, servers string) *exec.Cmd {
	t.Helper()
	cmd := exec.Command(os.Args[0], "-z", servers, "shell")
	cmd.Env = cmdtest.Env(t.TempDir())
	return cmd
}

// plainShell starts the shell on a pseudo-terminal that records output without emulating a screen.
func plainShell(t *testing.T, servers string) *ptytest.Terminal {
	t.Helper()
	w := ptytest.Start(t, shellCommand(t, servers))
	w.Expect("/> ")
	return w
}

func TestShellSetsZnodeToOneMegabyteValue(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	cmdtest.Create(t, conn, "/big")
	w := shellOn(t, servers)

	value := strings.Repeat("0123456789abcdef", 1<<16-8)
	w.Send("set /big " + value + "\r")
	w.Until("the value", func() bool {
		got, _, err := conn.Get(t.Context(), "/big")
		return err == nil && string(got) == value
	})

	w.Send("exit\r")
	w.Ends()
}

func TestShellWarnsOnceAboutAnUnwritableHistory(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	cmdtest.WriteFile(t, filepath.Join(home, ".local"), "a file where a directory should be")
	w := shellIn(t, home, "-z", clustertest.Start(t, 1), "shell")

	for range 2 {
		w.Send("pwd\r")
	}
	w.Shows("pwd\n/\n")

	w.Send("exit\r")
	w.Ends()
	assert.Equal(t, 1, strings.Count(w.Text(), "cannot save the history"), "number of warnings")
}

// This test sends signals while the shell is at the prompt and while it runs a command. The shell must restore the
// terminal settings before it exits.
func TestShellRestoresTheTerminalAfterASignal(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGHUP} {
		for _, line := range []string{"get /zoo", "watch /zookeeper\r", "!cat\r"} {
			w := shellOn(t, servers)
			w.Send(line)
			w.Shows(strings.TrimSpace(line))
			require.NoError(t, w.Cmd.Process.Signal(sig))
			assert.Equal(t, 128+int(sig), w.Ends(), "exit code after typing %q and sending %v", line, sig)
		}
	}
}
