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

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/shell"
	"github.com/zooctl/zooctl/shell/ptytest"
)

// TestPausedWaiterQueuesAgain: zooctl is paused while it waits, until its session has expired. The
// event that its turn has come is in its socket when it goes on. It queues again, and runs nothing
// while another client holds the lock.
func TestPausedWaiterQueuesAgain(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := clustertest.Dial(t, servers)
	h := cmdtest.AcquireLock(t, c, "/l")
	free := filepath.Join(t.TempDir(), "free")
	l := cmdtest.Start(t, servers, "lock", "run", "/l", "--session-timeout", "1ms", "--", "test", "-e", free)
	cmdtest.AwaitContenders(t, c, "/l", 2)
	clustertest.Until(t, "it watches the one before it", func() bool { return clustertest.Watches(t, servers) > 0 })
	l.Signal(syscall.SIGSTOP)
	clustertest.Until(t, "it stands still", func() bool { // busy machines take their time
		return testproc.IsStopped(l.Process.Pid)
	})
	cmdtest.ReleaseLock(t, h)
	h = cmdtest.AcquireLock(t, c, "/l") // once the servers have ended the session
	l.Signal(syscall.SIGCONT)
	cmdtest.AwaitContenders(t, c, "/l", 2)
	if err := os.WriteFile(free, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	cmdtest.ReleaseLock(t, h)
	l.ExpectExit(0)
}

// TestLockLostBeforeTheCommandQueuesAgain: a client that loses the lock before its command has
// started queues again.
func TestLockLostBeforeTheCommandQueuesAgain(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := clustertest.Dial(t, servers)
	const mark = "/l.held" // the last holder was lost
	if _, err := c.Create(t.Context(), mark, nil, ops.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	l := cmdtest.Start(t, servers, "lock", "run", "/l", "--lock-delay", "1h", "--session-timeout", "4s", "--", "sh", "-c", "exit 3")
	clustertest.Until(t, "it has the lock and waits", func() bool { return strings.Contains(l.OutputSoFar(), "waiting 1h") })
	if err := c.Delete(t.Context(), mark, ops.Any); err != nil {
		t.Fatal(err)
	}
	deleteChildren(t, c, "/l")
	l.ExpectExit(3)
}

// TestLockLostBeforeTheCommandAndAfterTheWaitIsAConflict: nothing has run, so the status is not that of a lost job.
func TestLockLostBeforeTheCommandAndAfterTheWaitIsAConflict(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c := clustertest.Dial(t, servers)
	if _, err := c.Create(t.Context(), "/l.held", nil, ops.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	const wait = 3 * time.Second
	l := cmdtest.Start(t, servers, "lock", "run", "/l", "-w", wait.String(), "-E", "9", "--lock-delay", "1h", "--session-timeout", "4s", "--", "true")
	clustertest.Until(t, "it has the lock and waits", func() bool { return strings.Contains(l.OutputSoFar(), "waiting 1h") })
	time.Sleep(wait) // nothing shows that -w has passed
	if err := c.Delete(t.Context(), "/l.held", ops.Any); err != nil {
		t.Fatal(err)
	}
	deleteChildren(t, c, "/l")
	l.ExpectExit(9)
}

func deleteChildren(t *testing.T, c *ops.Conn, path string) {
	t.Helper()
	names, err := c.FreshChildren(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if err := c.Delete(t.Context(), path+"/"+name, ops.Any); err != nil && !errors.Is(err, ops.ErrNoNode) {
			t.Fatal(err)
		}
	}
}

// TestSignalWhileTheLockIsGranted: SIGTERM at the moment when the client gets the lock ends it,
// whether the command has started or not, and the lock is free. LOCK_TURNS is how often.
func TestSignalWhileTheLockIsGranted(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	turns := clustertest.EnvInt(t, "LOCK_TURNS", 10)
	servers := clustertest.Start(t, 3)
	c := clustertest.Dial(t, servers)
	for turn := range turns {
		h := cmdtest.AcquireLock(t, c, "/l")
		l := cmdtest.Start(t, servers, "lock", "run", "/l", "--", "sleep", "1000")
		cmdtest.AwaitContenders(t, c, "/l", 2)
		released := make(chan error, 1)
		go func() { released <- h.Release(t.Context()) }()
		time.Sleep(time.Duration(turn%10) * time.Millisecond) // another moment each time
		l.Signal(syscall.SIGTERM)
		l.ExpectExit(143)
		if err := <-released; err != nil {
			t.Fatal(err)
		}
	}
	cmdtest.ReleaseLock(t, cmdtest.AcquireLock(t, c, "/l"))
}

// TestSignalEndsTheWait: a signal ends the wait for a lock, and no znode is left in the queue.
func TestSignalEndsTheWait(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := clustertest.Dial(t, servers)
	h := cmdtest.AcquireLock(t, c, "/l")
	for _, s := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT} {
		if signal.Ignored(s) {
			continue // nohup has asked for that, or a shell that runs the tests in the background
		}
		l := cmdtest.Start(t, servers, "lock", "run", "/l", "--", "echo", "it runs")
		cmdtest.AwaitContenders(t, c, "/l", 2)
		l.Signal(s)
		l.ExpectExit(128 + int(s))
		cmdtest.AwaitContenders(t, c, "/l", 1)
		if said := l.OutputSoFar(); said != "" {
			t.Errorf("%v: it says %q", s, said)
		}
	}
	cmdtest.ReleaseLock(t, h)
}

// TestLockedCommandHasTheTerminal: its size, its changes, Ctrl-C. After Ctrl-Z the command goes
// on, since a stopped holder delays all waiters. The script of 'lock run' shows that it has the
// input of a pipe. The command starts one process after the other: a shell that stands in vfork
// does not stop when its child does, and the system tells no other process.
func TestLockedCommandHasTheTerminal(t *testing.T) {
	t.Parallel()
	w := cmdtest.StartOnTerminal(t, "-z", clustertest.Start(t, 3), "lock", "run", "/l", "--", "sh", "-c", `
		trap 'echo now $(stty size)' WINCH
		trap 'echo interrupted; exit 5' INT
		echo size $(stty size)
		while :; do sleep 0.02; done`)
	w.Expect("size 24 80\r\n")
	w.Resize(40, 120)
	w.Expect("now 40 120\r\n")
	for range 30 { // some of them while the shell starts the next process
		w.Send("\x1a")
		w.Expect("continued: a stopped command would delay all waiters")
	}
	w.Send("\x03")
	w.Expect("interrupted\r\n")
	w.ExpectCleanExit(5)
}

// TestStatusOfABusyLock: without the lock the status is 75, or what -E says, on the command line
// and in a shell; that of the command is its own.
func TestStatusOfABusyLock(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := clustertest.Dial(t, servers)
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

// TestKilledWaiter: of a program that is killed while it waits, or before it has heard of its first
// znode, nothing is left for the next one to wait for: its guard ends the session.
func TestKilledWaiter(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	server, _, _ := strings.Cut(servers, ",")
	c := clustertest.Dial(t, servers)
	lock, elect, semaphore := []string{"lock", "run"}, []string{"elect", "run"}, []string{"semaphore", "run", "--permits", "1"}
	for name, run := range map[string]struct {
		words      []string
		create     wire.Op // its first write
		unanswered bool    // it is killed before the reply to that
		queue      string  // below the path: where its znode is by then
	}{
		"lock waits":           {words: lock, create: wire.OpMulti},
		"lock unanswered":      {words: lock, create: wire.OpMulti, unanswered: true},
		"elect waits":          {words: elect, create: wire.OpCreate2},
		"elect unanswered":     {words: elect, create: wire.OpCreate2, unanswered: true},
		"semaphore waits":      {words: semaphore, create: wire.OpCreate2, queue: "/" + recipelayout.PermitWaiters},
		"semaphore unanswered": {words: semaphore, create: wire.OpCreate2, unanswered: true, queue: "/" + recipelayout.Permits},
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
					t.Fatal(err)
				}
				return len(names)
			}
			holds := command(servers, "sh", "-c", "echo it runs; exec sleep 1000")
			clustertest.Until(t, "the first one runs", func() bool { return strings.Contains(holds.OutputSoFar(), "it runs") })
			before := queued()
			caught, free := proxy.Catch(run.create)
			waits := command(proxy.Addr, "true")
			<-caught
			if run.unanswered {
				proxy.Mute()
			}
			free()
			clustertest.Until(t, "the second one has a znode", func() bool { return queued() > before })
			next := command(servers, "true")
			waits.Signal(syscall.SIGKILL)
			holds.Signal(syscall.SIGTERM)
			next.ExpectExit(0)
			// The next one may be faster than the guard: it takes a free permit without a look at the waiters.
			clustertest.Until(t, "the guard has closed the session", func() bool { return proxy.Peek()[wire.OpCloseSession] > 0 })
		})
	}
}

// TestKilledBeforeItHolds: the process in the background that waits for a lock leaves the queue
// when the 'lock hold' that started it is killed.
func TestKilledBeforeItHolds(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := clustertest.Dial(t, servers)
	server, _, _ := strings.Cut(servers, ",")
	proxy := wiretest.NewProxy(t, server)
	cmdtest.AcquireLock(t, c, "/l")
	l := cmdtest.Start(t, proxy.Addr, "lock", "hold", "/l", "--pid", strconv.Itoa(os.Getpid()))
	cmdtest.AwaitContenders(t, c, "/l", 2)
	proxy.Counts() // those of taking its place
	l.Signal(syscall.SIGKILL)
	cmdtest.AwaitContenders(t, c, "/l", 1)
	if counts := proxy.Counts(); counts[wire.OpDelete]+counts[wire.OpMulti] == 0 {
		t.Error("its znodes were not deleted, and went when the session expired")
	}
}

// TestHoldAsksFirst: a lock is held by a process without a terminal. What there is to ask is asked
// before, once, and the answers count there.
func TestHoldAsksFirst(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, err := ops.Dial(t.Context(), ops.Config{Servers: strings.Split(servers, ","), Auth: []ops.Auth{{Scheme: "digest", Data: []byte("me:mine")}}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	if _, err := c.Create(t.Context(), "/l", nil, ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermAll, Scheme: "auth"}}}); err != nil {
		t.Fatal(err)
	}
	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+servers+"], protected: true, auth: [digest]}",
		`lock=$("$0" lock hold /l --pid $$) || exit; eval "$lock"; "$0" lock check && echo "it is held"`))
	w.Expect("Go on? [y/N] ")
	w.Send("y\r")
	w.Expect("digest secret: ")
	w.Send("me:mine\r")
	w.Expect("it is held\r\n")
	if status := w.Ends(); status != 0 || strings.Contains(w.Seen(), "mine") {
		t.Errorf("status %d, %q", status, w.Seen())
	}
	clustertest.Until(t, "the end of the script frees the lock", func() bool {
		names, err := c.FreshChildren(t.Context(), "/l")
		return err == nil && len(names) == 0
	})
	if err := c.Delete(t.Context(), "/l", ops.Any); err != nil { // this session alone may, on an ensemble that tests share
		t.Error(err)
	}
}
