//go:build unix

package runner_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// envHolder names the environment variable that turns the test binary into a helper process, which creates the
// ephemeral znode /held and runs its arguments as a command. The variable's value is the connection string.
const envHolder = "RUNNER_TEST_HOLD"

// envLongGrace names the environment variable that makes the helper process (holderMain) wait much longer between
// sending SIGTERM and SIGKILL to its command.
const envLongGrace = "RUNNER_TEST_LONG_GRACE"

// envShortSession names the environment variable that makes the helper process (holderMain) use a session timeout of
// ten seconds.
const envShortSession = "RUNNER_TEST_SHORT"

// envSupervision names the environment variable that selects how the helper process (holderMain) supervises its command.
const envSupervision = "RUNNER_TEST_SUPERVISION"

const (
	noWatchdog     = "none"
	sharedWatchdog = "shared"
	twoWatchdogs   = "two" // the second watchdog runs a job that prints its PID and obeys SIGTERM
)

func holderMain(servers string) int {
	ctx, timeout, grace := context.Background(), testwait.SessionTimeout, 200*time.Millisecond
	if os.Getenv(envLongGrace) != "" {
		grace = testwait.Timeout
	}
	if os.Getenv(envShortSession) != "" {
		timeout = 10 * time.Second
	}

	prepareWatchdog(os.Getenv(envSpareWatchdog))
	c, err := ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: timeout, ConnectTimeout: testwait.Timeout})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer c.Close()

	node, err := c.Create(ctx, "/held", nil, ops.CreateOptions{Ephemeral: true})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	l := lease.Keep(c, node, 0)
	defer l.Stop()

	supervision := os.Getenv(envSupervision)
	if supervision == twoWatchdogs {
		grace = 2 * time.Second // leaves the second watchdog time to close the session too early
		go runner.Run(ctx, runner.Command{Argv: []string{"sh", "-c", "echo $$; exec sleep 1000"}, Stdout: os.Stdout}, l)
	}

	o, err := runner.Run(ctx, runner.Command{
		Argv: os.Args[1:], Stdout: os.Stdout, Stderr: os.Stderr, Grace: grace,
		NoGuard: supervision == noWatchdog, IgnoreSignals: supervision == sharedWatchdog,
		OnMessage: func(line string) { fmt.Fprintln(os.Stderr, line) },
	}, l)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	if o.Lost {
		return 79
	}
	return o.Code
}

// holder is a child process that owns the ephemeral znode /held while it runs a command. See holderMain.
type holder struct {
	*exec.Cmd
	lines  *bufio.Reader
	proxy  *wiretest.Proxy // carries the holder's connection to the server
	c      *ops.Conn       // the test's own session
	events <-chan ops.Event
}

func startHolder(t *testing.T, script string, env ...string) *holder {
	t.Helper()

	servers := clustertest.Start(t, 3)
	exe, err := os.Executable()
	require.NoError(t, err, "Executable")

	h := &holder{Cmd: exec.Command(exe, "sh", "-c", script), proxy: wiretest.NewProxy(t, testzk.First(servers))}
	h.Env = append(append(os.Environ(), envHolder+"="+h.proxy.Addr), env...)
	h.Stderr = os.Stderr
	out, err := h.StdoutPipe()
	require.NoError(t, err, "StdoutPipe")
	require.NoError(t, h.Start())
	t.Cleanup(func() { _ = h.Process.Kill(); _ = h.Wait() })
	require.NoError(t, out.(*os.File).SetReadDeadline(time.Now().Add(testwait.Timeout)))
	h.lines = bufio.NewReader(out)

	h.c, err = ops.Dial(t.Context(), ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: testwait.SessionTimeout, ConnectTimeout: testwait.Timeout})
	require.NoError(t, err, "Dial")
	t.Cleanup(func() { _ = h.c.Close() })
	return h
}

// The pids method reads n PIDs from the child process's output, one per line. It also sets a watch on the child's
// ephemeral znode, so that the caller can wait on h.events for the znode's deletion.
func (h *holder) pids(t *testing.T, n int) (pids []int) {
	t.Helper()
	for range n {
		line, err := h.lines.ReadString('\n')
		var pid int
		_, bad := fmt.Sscan(line, &pid)
		require.NoError(t, err, "reading a PID")
		require.NoError(t, bad, "parsing the PID in %q", line)
		require.GreaterOrEqual(t, pid, 2, "PID")
		pids = append(pids, pid)
	}

	require.NoError(t, h.c.Sync(t.Context(), "/held"))
	_, ok, events, err := h.c.ExistsW(t.Context(), "/held")
	require.NoError(t, err, "ExistsW")
	require.True(t, ok, "/held must exist")
	h.events = events
	return pids
}

// assertExitBeforeRelease checks that the given processes exit before the lock holder's ephemeral znode is deleted. It
// also checks that the holder's session was closed explicitly, rather than left to expire.
func (h *holder) assertExitBeforeRelease(t *testing.T, pids []int) {
	t.Helper()
	select {
	case ev := <-h.events:
		for _, pid := range pids {
			assert.False(t, isAlive(t, pid), "process %v must exit before the event %v", pid, ev)
		}
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting until /held is deleted")
	}
	assert.NotZero(t, h.proxy.Counts()[wire.OpCloseSession], "closeSession requests")
}

// startDaemon is a shell fragment that starts a background process in a new process group. The process prints its PID.
const startDaemon = `exec 3>&1; setsid sh -c 'echo $$ >&3; exec sleep 1000' & `

// The test sends SIGSTOP to the process that called Run. A separate watchdog process must terminate the command before
// the ZooKeeper session expires.
func TestCommandIsTerminatedIfLockHolderIsSuspended(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	h := startHolder(t, `echo $$; sleep 1000 & echo $!; wait`, envShortSession+"=1")
	pids := h.pids(t, 2)

	require.NoError(t, h.Process.Signal(syscall.SIGSTOP))
	select {
	case ev := <-h.events:
		for _, pid := range pids {
			assert.False(t, isAlive(t, pid), "process %v must exit before the event %v", pid, ev)
		}
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting until the stopped holder's session expires")
	}

	require.NoError(t, h.Process.Signal(syscall.SIGCONT))
	err := h.Wait()
	assert.Equal(t, 79, h.ProcessState.ExitCode(), "exit code of the holder (Wait returned %v)", err)
}

// TestSIGTERMTerminatesCommandAndDaemonsThatItStarted sends SIGTERM to the process that called Run. The command's
// descendants must be terminated even if they have left its process group.
func TestSIGTERMTerminatesCommandAndDaemonsThatItStarted(t *testing.T) {
	testkind.Linux(t, "elsewhere a job is only its process group")
	t.Parallel()
	h := startHolder(t, `echo $$; `+startDaemon+` wait`)
	pids := h.pids(t, 2)
	require.NoError(t, h.Process.Signal(syscall.SIGTERM))
	h.assertExitBeforeRelease(t, pids)
}

// TestCommandIsTerminatedIfLockHolderIsKilled sends SIGKILL to the process that called Run. A separate supervisor
// process must then terminate the command and its descendants, and close the ZooKeeper session.
func TestCommandIsTerminatedIfLockHolderIsKilled(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{
		"process group": `echo $$; sleep 1000 & echo $!; wait`,
		"ignores TERM":  `trap "" TERM; echo $$; sleep 1000 & echo $!; wait`,
		"daemon":        `echo $$; ` + startDaemon + ` wait`,
	} {
		t.Run(name, func(t *testing.T) {
			if name == "daemon" {
				testkind.Linux(t, "elsewhere a job is only its process group")
			}
			h := startHolder(t, script)
			pids := h.pids(t, 2)
			require.NoError(t, h.Process.Signal(syscall.SIGKILL))
			h.assertExitBeforeRelease(t, pids)
		})
	}
}

func TestKilledHolderKeepsItsSessionUntilItsLastJobHasExited(t *testing.T) {
	t.Parallel()
	h := startHolder(t, `trap "" TERM; echo $$; exec sleep 1000`, envSupervision+"="+twoWatchdogs)
	pids := h.pids(t, 2)
	require.NoError(t, h.Process.Kill())
	h.assertExitBeforeRelease(t, pids)
}

// killIfFailed kills a process that a failed test may have left running.
func killIfFailed(t *testing.T, pid int) {
	if t.Failed() {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
}

func TestCommandWithoutWatchdogIsKilledWithItsHolder(t *testing.T) {
	testkind.Linux(t, "the parent-death signal")
	testkind.SkipIfShort(t)
	t.Parallel()

	h := startHolder(t, `trap "" TERM; echo $$; exec sleep 1000`, envSupervision+"="+noWatchdog)
	command := h.pids(t, 1)[0]
	defer killIfFailed(t, command)

	require.NoError(t, h.Process.Kill())
	testwait.Until(t, "the command has exited", func() bool { return !testproc.IsAlive(command) })
}

// Nothing can wait for a job after both its subreaper and its holder are killed. The command still gets SIGTERM, and
// the watchdog must leave the session to expire.
func TestSessionIsNotClosedWhileUnsupervisedJobMayBeRunning(t *testing.T) {
	testkind.Linux(t, "subreapers")
	testkind.SkipIfShort(t)
	t.Parallel()

	h := startHolder(t, `trap "echo term" TERM; echo $$; while :; do sleep 0.05; done`, envSupervision+"="+sharedWatchdog, envLongGrace+"=1")
	command := h.pids(t, 1)[0]
	defer syscall.Kill(-must.Get(syscall.Getpgid(command))(t), syscall.SIGKILL)
	subreaper := testproc.Parent(t, command)
	guard := testproc.Parent(t, subreaper)

	require.NoError(t, h.Process.Signal(syscall.SIGSTOP)) // a running holder would terminate the job itself
	testwait.Until(t, "the holder is stopped", func() bool { return testproc.IsStopped(h.Process.Pid) })
	require.NoError(t, syscall.Kill(subreaper, syscall.SIGKILL))
	_, err := h.lines.ReadString('\n')
	require.NoError(t, err, "waiting until the command reports SIGTERM")

	require.NoError(t, h.Process.Kill())
	testwait.Until(t, "the watchdog has exited", func() bool { return !testproc.IsAlive(guard) })
	assert.Zero(t, h.proxy.Counts()[wire.OpCloseSession], "closeSession requests")
}
