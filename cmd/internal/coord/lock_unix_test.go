//go:build linux || darwin

package coord_test

import (
	"errors"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/shell"
)

// TestSuspendedLockWaiterRejoinsQueueAfterSessionExpiry suspends a waiting zooctl until its session expires. When
// zooctl resumes, it reads a stale notification that the lock is free. It must wait for the lock again instead of
// running its command while another client holds the lock.
func TestSuspendedLockWaiterRejoinsQueueAfterSessionExpiry(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := testzk.Dial(t, servers)
	h := cmdtest.AcquireLock(t, c, "/l")
	free := filepath.Join(t.TempDir(), "free")

	l := cmdtest.Start(t, servers, "lock", "run", "/l", "--session-timeout", "1ms", "--", "test", "-e", free)
	cmdtest.AwaitContenders(t, c, "/l", 2)
	testwait.Until(t, "the waiter watches the holder's znode", func() bool { return testzk.Watches(t, servers) > 0 })

	l.Signal(syscall.SIGSTOP)
	testwait.Until(t, "the waiter is suspended", func() bool { return testproc.IsStopped(l.Process.Pid) })
	cmdtest.ReleaseLock(t, h)
	h = cmdtest.AcquireLock(t, c, "/l") // blocks until the waiter's session expires

	l.Signal(syscall.SIGCONT)
	cmdtest.AwaitContenders(t, c, "/l", 2)
	require.NoError(t, os.WriteFile(free, nil, 0o600))
	cmdtest.ReleaseLock(t, h)
	l.ExpectExit(0)
}

func TestLockIsReacquiredIfLostBeforeCommandStarts(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := testzk.Dial(t, servers)
	const mark = "/l.held" // a crashed lock holder leaves this znode behind, which makes the next holder wait for --lock-delay
	must.Get(c.Create(t.Context(), mark, nil, ops.CreateOptions{}))(t)

	l := cmdtest.Start(t, servers, "lock", "run", "/l", "--lock-delay", "1h", "--session-timeout", "4s", "--", "sh", "-c", "exit 3")
	testwait.Until(t, "zooctl holds the lock and waits for --lock-delay", func() bool { return strings.Contains(l.OutputSoFar(), "waiting 1h") })

	require.NoError(t, c.Delete(t.Context(), mark, ops.Any))
	deleteChildren(t, c, "/l")
	l.ExpectExit(3)
}

// The lock is lost after the --wait timeout has expired but before the command starts. Nothing has run, so zooctl must
// use the exit code for a busy lock (set with -E) rather than the exit code for a lost lock.
func TestLosingLockBeforeCommandStartsIsReportedAsWaitTimeout(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)
	must.Get(c.Create(t.Context(), "/l.held", nil, ops.CreateOptions{}))(t)

	const wait = 3 * time.Second
	l := cmdtest.Start(t, servers, "lock", "run", "/l", "-w", wait.String(), "-E", "9", "--lock-delay", "1h", "--session-timeout", "4s", "--", "true")
	testwait.Until(t, "zooctl holds the lock and waits for --lock-delay", func() bool { return strings.Contains(l.OutputSoFar(), "waiting 1h") })

	time.Sleep(wait) // sleep, because zooctl gives no sign when its --wait timeout expires
	require.NoError(t, c.Delete(t.Context(), "/l.held", ops.Any))
	deleteChildren(t, c, "/l")
	l.ExpectExit(9)
}

func deleteChildren(t *testing.T, c *ops.Conn, path string) {
	t.Helper()
	names, err := c.FreshChildren(t.Context(), path)
	require.NoError(t, err)
	for _, name := range names {
		if err := c.Delete(t.Context(), path+"/"+name, ops.Any); err != nil && !errors.Is(err, ops.ErrNoNode) {
			t.Fatalf("deleting %s/%s: %v", path, name, err)
		}
	}
}

// TestSIGTERMDuringLockAcquisitionReleasesLock sends SIGTERM just as zooctl acquires the lock. zooctl must exit and
// release the lock, whether or not its command has started. LOCK_TURNS sets the number of attempts.
func TestSIGTERMDuringLockAcquisitionReleasesLock(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	turns := testzk.EnvInt(t, "LOCK_TURNS", 10)
	servers := clustertest.Start(t, 3)
	c := testzk.Dial(t, servers)

	for turn := range turns {
		h := cmdtest.AcquireLock(t, c, "/l")
		l := cmdtest.Start(t, servers, "lock", "run", "/l", "--", "sleep", "1000")
		cmdtest.AwaitContenders(t, c, "/l", 2)

		released := make(chan error, 1)
		go func() { released <- h.Release(t.Context()) }()
		time.Sleep(time.Duration(turn%10) * time.Millisecond) // vary the timing of the signal
		l.Signal(syscall.SIGTERM)
		l.ExpectExit(143)
		require.NoError(t, <-released)
	}

	cmdtest.ReleaseLock(t, cmdtest.AcquireLock(t, c, "/l"))
}

// TestSignalCancelsWaitForLock checks that a waiting zooctl exits silently on a signal and removes its znode.
func TestSignalCancelsWaitForLock(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := testzk.Dial(t, servers)
	h := cmdtest.AcquireLock(t, c, "/l")

	for _, s := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT} {
		if signal.Ignored(s) {
			continue // the tests run under nohup or in the background, and zooctl would ignore the signal too
		}

		l := cmdtest.Start(t, servers, "lock", "run", "/l", "--", "echo", "it runs")
		cmdtest.AwaitContenders(t, c, "/l", 2)
		l.Signal(s)
		l.ExpectExit(128 + int(s))
		cmdtest.AwaitContenders(t, c, "/l", 1)
		assert.Empty(t, l.OutputSoFar(), "output after the signal %q", s)
	}

	cmdtest.ReleaseLock(t, h)
}

// The child of "zooctl lock run" must receive SIGWINCH when the terminal is resized, and SIGINT on Ctrl-C. After
// Ctrl-Z, zooctl must resume the child, which would otherwise hold the lock indefinitely. The child forks constantly,
// because Ctrl-Z during vfork is hard to detect: the forking process blocks but is not reported as stopped.
func TestCommandUnderLockReceivesTerminalSignals(t *testing.T) {
	t.Parallel()
	w := cmdtest.StartOnTerminal(t, "-z", clustertest.Start(t, 3), "lock", "run", "/l", "--", "sh", "-c", `
		trap 'echo now $(stty size)' WINCH
		trap 'echo interrupted; exit 5' INT
		echo size $(stty size)
		while :; do sleep 0.02; done`)
	w.Expect("size 24 80\r\n")

	w.Resize(40, 120)
	w.Expect("now 40 120\r\n")

	for range 30 { // repeat, so that Ctrl-Z sometimes arrives during a fork
		w.Send("\x1a")
		w.Expect("continued: a stopped command would delay all waiters")
	}

	w.Send("\x03")
	w.Expect("interrupted\r\n")
	w.ExpectCleanExit(5)
}

// TestBusyLockCausesConfigurableExitCode checks that a busy lock gives exit code 75 or the value of -E, also in
// zooctl's shell. -E does not affect the command's own exit code.
func TestBusyLockCausesConfigurableExitCode(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := testzk.Dial(t, servers)
	h := cmdtest.AcquireLock(t, c, "/l")

	for _, run := range []struct {
		args   []string
		status int
	}{
		{[]string{"/l", "--try", "--", "true"}, 75},
		{[]string{"/l", "-w", "10ms", "--", "true"}, 75},
		{[]string{"/l", "--try", "-E", "0", "--", "true"}, 0},
		{[]string{"/l", "-w", "10ms", "-E", "255", "--", "true"}, 255},
		{[]string{"/free", "--try", "-E", "9", "--", "sh", "-c", "exit 75"}, 75},
	} {
		args := append([]string{"lock", "run"}, run.args...)
		cmdtest.Start(t, servers, args...).ExpectExit(run.status)
		cmdtest.Start(t, servers, "shell", "-c", shell.Quote(args)).ExpectExit(run.status)
	}

	cmdtest.ReleaseLock(t, h)
}

// This test kills zooctl while it waits in line or before its first write is acknowledged.
// A helper process that outlives zooctl must close the session, so that the next client is not blocked.
func TestClientKilledWhileWaitingForLockDoesNotBlockOthers(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	server, _, _ := strings.Cut(servers, ",")
	c := testzk.Dial(t, servers)

	lock, elect, semaphore := []string{"lock", "run"}, []string{"elect", "run"}, []string{"semaphore", "run", "--permits", "1"}
	for name, run := range map[string]struct {
		words      []string
		create     wire.Op // the command's first write operation
		unanswered bool    // whether to kill zooctl before it receives the reply to that write
		queue      string  // the parent of the waiter's znode, relative to the recipe's path
	}{
		"lock while waiting":           {words: lock, create: wire.OpMulti},
		"lock before first reply":      {words: lock, create: wire.OpMulti, unanswered: true},
		"elect while waiting":          {words: elect, create: wire.OpMulti},
		"elect before first reply":     {words: elect, create: wire.OpMulti, unanswered: true},
		"semaphore while waiting":      {words: semaphore, create: wire.OpCreate2, queue: "/" + recipelayout.PermitWaiters},
		"semaphore before first reply": {words: semaphore, create: wire.OpCreate2, unanswered: true, queue: "/" + recipelayout.Permits},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := "/" + strings.ReplaceAll(name, " ", "-")
			proxy := wiretest.NewProxy(t, server)
			command := func(servers string, argv ...string) *cmdtest.Process {
				return cmdtest.Start(t, servers, slices.Concat(run.words, []string{path, "--session-timeout", "1h", "--"}, argv)...)
			}

			queued := func() int {
				names, err := c.FreshChildren(t.Context(), path+run.queue)
				if err != nil && !errors.Is(err, ops.ErrNoNode) {
					t.Fatalf("listing the waiters: %v", err)
				}
				return len(names)
			}

			holder := command(servers, "sh", "-c", "echo it runs; exec sleep 1000")
			testwait.Until(t, "the holder's command is running", func() bool { return strings.Contains(holder.OutputSoFar(), "it runs") })
			before := queued()

			caught, free := proxy.Catch(run.create)
			waiter := command(proxy.Addr, "true")
			<-caught
			if run.unanswered {
				proxy.Mute()
			}
			free()
			testwait.Until(t, "the waiter has created its znode", func() bool { return queued() > before })

			next := command(servers, "true")
			waiter.Signal(syscall.SIGKILL)
			holder.Signal(syscall.SIGTERM)
			next.ExpectExit(0)

			// When zooctl is killed, a helper process sends closeSession on its behalf. Wait for that request, because
			// the next client may have taken a free semaphore permit and finished before the request arrives.
			testwait.Until(t, "the watchdog has closed the session", func() bool { return proxy.Peek()[wire.OpCloseSession] > 0 })
		})
	}
}

// "zooctl lock hold" starts a background process that waits for the lock. If zooctl is killed, that process must stop
// waiting and delete its znode.
func TestKillingZooctlStopsItsBackgroundWaitForLock(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := testzk.Dial(t, servers)
	server, _, _ := strings.Cut(servers, ",")
	proxy := wiretest.NewProxy(t, server)
	cmdtest.AcquireLock(t, c, "/l")

	l := cmdtest.Start(t, proxy.Addr, "lock", "hold", "/l", "--pid", strconv.Itoa(os.Getpid()))
	cmdtest.AwaitContenders(t, c, "/l", 2)
	proxy.Counts() // reset the request counts

	l.Signal(syscall.SIGKILL)
	cmdtest.AwaitContenders(t, c, "/l", 1)
	counts := proxy.Counts()
	assert.Positive(t, counts[wire.OpDelete]+counts[wire.OpMulti], "delete requests; the waiter should remove its znode instead of letting the session expire")
}

// "zooctl lock hold" starts a background process that has no terminal. zooctl must therefore ask for confirmation and
// for the password first, and pass the answers to that process.
func TestLockHoldCommandAsksForPasswordBeforeDaemonizing(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, err := ops.Dial(t.Context(), ops.Config{
		Servers: strings.Split(servers, ","), ConnectTimeout: testwait.Timeout,
		Auth: []ops.Auth{{Scheme: "digest", Data: []byte("me:mine")}},
	})
	require.NoError(t, err)
	defer func() { _ = c.Close() }()
	must.Get(c.Create(t.Context(), "/l", nil, ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermAll, Scheme: "auth"}}}))(t)

	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+servers+"], protected: true, auth: [digest]}",
		`lock=$("$0" lock hold /l --pid $$) || exit; eval "$lock"; "$0" lock check && echo "it is held"`))
	w.Expect("Go on? [y/N] ")
	w.Send("y\r")
	w.Expect("digest secret (USER:PASSWORD): ")
	w.Send("me:mine\r")
	w.Expect("it is held\r\n")

	assert.Zero(t, w.Ends(), "exit code of the script")
	assert.NotContains(t, w.Seen(), "mine", "the password should not be echoed")
	testwait.Until(t, "the lock is released after the script exits", func() bool {
		names, err := c.FreshChildren(t.Context(), "/l")
		return err == nil && len(names) == 0
	})

	// Delete /l now, because its ACL admits only this client. Other tests may reuse the ensemble and could not clean up
	// the znode.
	assert.NoError(t, c.Delete(t.Context(), "/l", ops.Any))
}
