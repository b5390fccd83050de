package compat

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/shell/ptytest"
)

// If a command hangs and the test has to terminate it, this text is recorded in place of the exit code.
const waiting = "still waiting"

const variablesFile = stateDir + "/variables"

// setVariables saves the environment variables for the next bash command that the test runs. The PWD entry sets that
// command's working directory.
func setVariables(t *testing.T, variables map[string]string) {
	var text strings.Builder
	for name, value := range variables {
		text.WriteString("export " + name + "=" + quote(value) + "\n")
	}
	writeFile(t, variablesFile, text.String())
}

// bashCommand prepares a bash process that runs command with the variables and working directory that the previous
// bash process left behind.
func bashCommand(command string) *exec.Cmd {
	// Discard bash's errors about restoring read-only variables such as UID. They would pollute every command's stderr.
	c := exec.Command("bash", "-a", "-c", `. `+variablesFile+` 2>/dev/null; cd "$PWD"; trap 'export -p >`+variablesFile+`' EXIT`+"\n"+command)
	c.Env = []string{}
	return c
}

// bash runs a command without a terminal, as cron does.
func (s *servers) bash(command string, idleTimeout time.Duration) outcome {
	stderr, err := os.CreateTemp("/tmp", "stderr") // with a pipe, Wait would also wait for background processes
	require.NoError(s.t, err)
	defer os.Remove(stderr.Name())
	defer stderr.Close()

	var stdout strings.Builder
	c := bashCommand(command)
	c.Stdout, c.Stderr, c.SysProcAttr = &stdout, stderr, &syscall.SysProcAttr{Setpgid: true}
	c.WaitDelay = time.Second // a background process may keep stdout open

	s.requests.Store(0)
	require.NoError(s.t, c.Start())
	status := waitForExit(c, idleTimeout)
	if status == waiting {
		return outcome{status: waiting}
	}
	return outcome{status: status, stdout: stdout.String(), stderr: readFile(s.t, stderr.Name()), requests: s.requests.Load()}
}

// bashOnTerminal runs a bash command on a pseudo-terminal, and returns its exit status and its number of ZooKeeper
// requests. The output is discarded, because zooctl does not promise stable terminal output across releases.
func (s *servers) bashOnTerminal(command string, idleTimeout time.Duration) outcome {
	c := bashCommand("TERM=xterm\n" + command)
	s.requests.Store(0)
	defer ptytest.Start(s.t, c).Close()
	return outcome{status: waitForExit(c, idleTimeout), requests: s.requests.Load()}
}

// waitForExit waits for c and returns its exit status. If c does not exit within idleTimeout, its process group is
// terminated. The timer runs 20 times slower while processes are doing work, so that a slow command is not mistaken for
// a hung one.
func waitForExit(c *exec.Cmd, idleTimeout time.Duration) string {
	exited := make(chan error, 1)
	go func() { exited <- c.Wait() }()

	const tick = 100 * time.Millisecond
	signal := unix.SIGTERM
	for left := idleTimeout; ; {
		select {
		case <-exited:
			if signal != unix.SIGTERM {
				return waiting
			}
			if status := c.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
				return unix.SignalName(status.Signal())
			}
			return strconv.Itoa(c.ProcessState.ExitCode())
		case <-time.After(tick):
		}

		if isBusy() {
			left -= tick / 20
		} else {
			left -= tick
		}
		if left <= 0 {
			_ = unix.Kill(-c.Process.Pid, signal) // the process may have exited already
			signal, left = unix.SIGKILL, time.Second
		}
	}
}
