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
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
)

// TestDemoRunsTypedCommandsAndExitsCleanly simulates a new user who runs commands, completes paths, interrupts a
// command and exits.
func TestDemoRunsTypedCommandsAndExitsCleanly(t *testing.T) {
	t.Parallel()
	w := cmdtest.StartOnTerminal(t, "demo")
	w.Expect("servers are ready after")
	w.Expect("demo /> ")

	w.Send("create -p /app/config hello\r")
	w.Expect("/app/config\r\n")
	w.Expect("demo /> ")

	w.Send("get /ap")
	w.Expect(" /app ") // wait for /app to appear in the completion menu
	w.Send("\t")
	w.Expect("get /app") // wait for the completion, or the next keys could be inserted before it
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

func TestDemoHasSampleDataAndLeavesNoStateFiles(t *testing.T) {
	t.Parallel()
	w := cmdtest.StartOnTerminal(t, "demo", "-n", "1")
	w.Expect("zooctl --cluster demo ls /")
	w.Expect("demo /> ")

	second := exec.Command(os.Args[0], "--cluster", "demo", "rm", "-r", "/shop/orders")
	second.Env = w.Cmd.Env
	out, err := second.CombinedOutput()
	require.NoError(t, err, "rm from a second process: %s", out)

	w.Send("undo -y && lock ls /shop/lock && tree --values /shop/orders\r")
	w.Expect("web-1")
	w.Expect(`"item": "tea"`)
	w.Expect("demo /> ")

	w.Send("exit\r")
	w.ExpectCleanExit(0)
	assert.Empty(t, must.Get(filepath.Glob(w.Home+"/.local/state/zooctl/*/*"))(t), "state files after the demo")
}

func TestFirstExampleInReadmeCanBePipedIntoDemo(t *testing.T) {
	t.Parallel()
	var commands strings.Builder
	for line := range strings.Lines(string(must.Get(os.ReadFile("../../../README.md"))(t))) {
		if command, ok := strings.CutPrefix(line, "demo /> "); ok {
			commands.WriteString(command)
		}
	}
	require.Contains(t, commands.String(), "/shop", "commands in the README")

	var stderr strings.Builder
	cmd := cmdtest.Command(t.TempDir(), "demo")
	cmd.Stdin = strings.NewReader(commands.String())
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(t, err, "stderr of the demo:\n%s", &stderr)

	assert.Contains(t, string(out), "config\nlock\norders\nweb\n3\n", "output of ls and get")
	assert.Contains(t, string(out)+stderr.String(), "undone: rm /shop/config", "output of undo")
	assert.NotContains(t, stderr.String(), "ready after", "a piped demo must print no greeting")
}

func TestFirstSuggestionOfDemoSummarizesTheSampleData(t *testing.T) {
	t.Parallel()
	w := cmdtest.StartOnTerminal(t, "demo", "-n", "1")
	w.Expect("Try:\r\n  status /shop\r\n")
	w.Expect("demo /> ")

	w.Send("status /shop\r")
	w.Expect("holder web-1")
	w.Expect("backlog 2")
	w.Expect("members 2")
	w.Expect("demo /> ")

	w.Send("exit\r")
	w.ExpectCleanExit(0)
}

func TestDemoLeavesNoProcessesOrFilesAfterExit(t *testing.T) {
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
			require.GreaterOrEqual(t, len(w.Processes()), 5, "processes of the running demo")
			end.how(w)
			if end.status == 137 { // a killed process cannot restore the terminal
				w.Note()
			}
			w.ExpectCleanExit(end.status)
		})
	}
}

func TestDemoCleansUpAfterCtrlCDuringStartup(t *testing.T) {
	t.Parallel()
	w := cmdtest.StartOnTerminal(t, "demo")
	w.Until("the first process", func() bool { return len(w.Processes()) > 1 })

	w.Send("\x03")
	w.Until("the end of every process, or a prompt", func() bool {
		return len(w.Processes()) == 0 || strings.Contains(w.Seen(), "demo /> ")
	})

	if len(w.Processes()) > 0 { // startup had already finished, so Ctrl-C only cleared the line
		w.Send("\x04")
		w.ExpectCleanExit(0)
		return
	}
	w.ExpectCleanExit(130)
}

// TestSignalBeforeFirstPromptDeterminesExitCode blocks the shell in its shellrc file, so that the signal always
// arrives before the line editor starts.
func TestSignalBeforeFirstPromptDeterminesExitCode(t *testing.T) {
	t.Parallel()
	for sig, want := range map[syscall.Signal]int{syscall.SIGINT: 130, syscall.SIGTERM: 143} {
		t.Run(sig.String(), func(t *testing.T) {
			config := t.TempDir()
			require.NoError(t, os.Mkdir(config+"/zooctl", 0o700))
			require.NoError(t, os.WriteFile(config+"/zooctl/shellrc", []byte("create /started\nwait /never\n"), 0o600))
			cmd := cmdtest.Command(t.TempDir(), "demo", "-n", "1", "--empty")
			cmd.Env = append(cmd.Env, "XDG_CONFIG_HOME="+config)
			w := ptytest.Start(t, cmd)
			w.Expect("/started")

			require.NoError(t, cmd.Process.Signal(sig))
			assert.Equal(t, want, w.Ends(), "exit code of the shell")
		})
	}
}
