package runner_test

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/recipes/runner"
)

// detachedProcess is a shell fragment that starts a process whose origin is hard to trace: the process is orphaned,
// calls setsid and has an empty environment. It prints its PID, and takes 0.3s to clean up after SIGTERM.
const detachedProcess = `(env -i setsid sh -c 'trap "echo term; sleep 0.3; echo clean; exit" TERM; echo $$; while :; do sleep 0.01; done' &); `

// A descendant process that has detached itself with setsid must get exactly one SIGTERM and enough time to clean up.
func TestCancelingCommandSendsSIGTERMToDaemonizedChild(t *testing.T) {
	for name, noWatchdog := range map[string]bool{"with watchdog": false, "without watchdog": true} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancelCause(t.Context())
			k := start(t, ctx, detachedProcess+"exec sleep 1000", runner.Command{Grace: time.Hour, NoGuard: noWatchdog}, nil)
			detached := k.line()

			cancel(errTest)
			printed, _ := io.ReadAll(k.lines)
			o, err := k.wait()

			assert.Equal(t, syscall.SIGTERM, o.Signal, "signal that terminated the command")
			assert.ErrorIs(t, err, errTest, "Run")
			assert.Equal(t, "term\nclean\n", string(printed), "output of the detached process")
			assert.True(t, isGone(t, detached), "the detached process must have exited")
		})
	}
}

func TestTerminatingOneJobDoesNotAffectAnother(t *testing.T) {
	for name, c := range map[string]struct {
		noWatchdog bool
		script     string
	}{
		"with watchdog":    {false, detachedProcess},
		"without watchdog": {true, strings.Replace(detachedProcess, "env -i ", "", 1)},
	} {
		t.Run(name, func(t *testing.T) {
			command := runner.Command{Grace: time.Hour, NoGuard: c.noWatchdog, IgnoreSignals: true}
			ctx, cancel := context.WithCancel(t.Context())
			canceled, other := start(t, ctx, c.script+"exec sleep 1000", command, nil), start(t, t.Context(), c.script+"exec sleep 1000", command, nil)
			detached, otherDetached := canceled.line(), other.line()

			cancel()
			canceled.wait()
			assert.True(t, isGone(t, detached), "the canceled job's process must have exited")
			assert.False(t, isGone(t, otherDetached), "the other job's process must still run")
		})
	}
}

func TestCommandIsTerminatedIfItsWatchdogProcessIsKilled(t *testing.T) {
	called := false
	k := start(t, t.Context(), "echo $PPID; "+detachedProcess+"exec sleep 1000", runner.Command{Grace: time.Hour, OnGuardKilled: func() { called = true }}, nil)
	watchdog, detached := k.pid(), k.line()

	require.NoError(t, syscall.Kill(watchdog, syscall.SIGKILL))
	printed, _ := io.ReadAll(k.lines)
	o, err := k.wait()

	assert.Equal(t, 137, o.Code, "exit code")
	assert.ErrorIs(t, err, runner.ErrGuardKilled, "Run")
	assert.True(t, called, "OnGuardKilled must be called")
	assert.Equal(t, "term\nclean\n", string(printed), "output of the detached process")
	assert.True(t, isGone(t, detached), "the detached process must have exited")
}

func TestRunWaitsForCommandThatCallsSetsid(t *testing.T) {
	out, o := output(t, "env", "setsid", "sh", "-c", "sleep 0.1; echo done; exit 5")
	assert.Equal(t, "done", out, "output")
	assert.Equal(t, 5, o.Code, "exit code")
}

// output runs argv and returns its trimmed stdout and its outcome.
func output(t *testing.T, argv ...string) (string, runner.Outcome) {
	t.Helper()
	var out bytes.Buffer
	o := must.Get(runner.Run(t.Context(), runner.Command{Argv: argv, Stdout: &out}, nil))(t)
	return strings.TrimSpace(out.String()), o
}

// Run starts commands through a long-lived watchdog process. If that process has been killed, Run must start a new one.
func TestKilledWatchdogProcessIsRestartedForNextCommand(t *testing.T) {
	first, _ := output(t, "sh", "-c", "echo $PPID")
	require.NoError(t, exec.Command("sh", "-c", "kill -9 "+first).Run())
	second, o := output(t, "sh", "-c", "echo $PPID")
	assert.NotEqual(t, first, second, "PID of the second watchdog")
	assert.Equal(t, runner.Outcome{}, o, "outcome of the command")
}

// Run re-executes the current binary as a watchdog process that supervises commands. To start quickly, the watchdog
// must begin its work before Go has initialized most packages.
func TestWatchdogProcessStartsWithoutInitializingUnneededPackages(t *testing.T) {
	exe, err := os.Executable()
	require.NoError(t, err, "Executable")
	watchdog := exec.Command(exe)
	watchdog.Env = []string{"ZOOCTL_GUARD_OF=1", "GODEBUG=inittrace=1"}
	trace, err := watchdog.CombinedOutput()
	assert.NoError(t, err, "running the watchdog: %s", trace)
	assert.Contains(t, string(trace), "init os ", "initialized packages")
	assert.NotContains(t, string(trace), "init unicode ", "initialized packages")
}

// If the program that called Run is killed, a separate supervisor process must terminate the command, even if the
// command was not running under a ZooKeeper lock.
func TestCommandIsTerminatedWhenCallingProcessIsKilled(t *testing.T) {
	t.Parallel()

	cmd := runnerProcess(t, `(env -i setsid sh -c 'trap "echo got; exit" TERM; echo $0 $$; while :; do sleep 0.01; done' $$ &); exec sleep 1000`)
	out := must.Get(cmd.StdoutPipe())(t)
	require.NoError(t, cmd.Start())
	defer cmd.Wait()

	lines := bufio.NewReader(out)
	var command, daemon int
	must.Get(fmt.Fscanln(lines, &command, &daemon))(t)
	defer killIfFailed(t, command)
	defer killIfFailed(t, daemon)

	require.NoError(t, cmd.Process.Kill())
	// A job that survives for a whole session timeout has outlived any lease.
	require.NoError(t, out.(*os.File).SetReadDeadline(time.Now().Add(testwait.SessionTimeout)))
	printed, err := io.ReadAll(lines) // returns when the last process has closed the pipe
	assert.NoError(t, err, "waiting until the job of the killed process has exited")
	assert.Equal(t, "got\n", string(printed), "output of the daemon")
}
