//go:build linux

package cmd_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/shell"
	"github.com/zooctl/zooctl/shell/ptytest"
)

// line is a run of zooctl on some servers.
type line struct {
	*exec.Cmd
	t   *testing.T
	out string // the file that both of its outputs go to
}

func zooctl(t *testing.T, servers string, args ...string) *line {
	t.Helper()
	l := &line{Cmd: exec.Command(os.Args[0], args...), t: t, out: filepath.Join(t.TempDir(), "out")}
	out, err := os.Create(l.out)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close() // zooctl has it
	l.Env = append(os.Environ(), "ZOOCTL_TEST_MAIN=yes", "ZOOCTL_SERVERS="+servers, "HOME="+t.TempDir(), "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "GORACE=atexit_sleep_ms=0")
	l.Stdout, l.Stderr = out, out
	if err := l.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { // it has ended, as a rule
		_ = l.Process.Kill()
		_ = l.Wait()
		if t.Failed() {
			t.Logf("%q: %v: %s", args, l.ProcessState, l.said())
		}
	})
	return l
}

// said is what it has written so far.
func (l *line) said() string {
	b, err := os.ReadFile(l.out)
	if err != nil {
		l.t.Error(err)
	}
	return string(b)
}

// ends waits for the end of zooctl with a status.
func (l *line) ends(status int) {
	l.t.Helper()
	late := time.AfterFunc(clustertest.Patience, func() { _ = l.Process.Kill() })
	defer late.Stop()
	_ = l.Wait() // its status tells
	if got := ptytest.Status(l.ProcessState); got != status {
		l.t.Errorf("%q: status %d (%v), want %d", l.Args[1:], got, l.ProcessState, status)
	}
}

func (l *line) signal(s syscall.Signal) {
	l.t.Helper()
	if err := l.Process.Signal(s); err != nil {
		l.t.Fatal(err)
	}
}

func hold(t *testing.T, c *ops.Conn, path string) *recipes.Held {
	t.Helper()
	h, err := recipes.Acquire(t.Context(), c, path, recipes.LockOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func release(t *testing.T, h *recipes.Held) {
	t.Helper()
	if err := h.Release(t.Context()); err != nil {
		t.Error(err)
	}
}

// queue waits until a lock has n holders and waiters.
func queue(t *testing.T, c *ops.Conn, path string, n int) {
	t.Helper()
	clustertest.Until(t, fmt.Sprintf("%d queue for %s", n, path), func() bool {
		all, err := recipes.Contenders(t.Context(), c, path)
		return err == nil && len(all) == n
	})
}

// TestPausedWaiterQueuesAgain: zooctl is paused while it waits, until its session has expired. The
// event that its turn has come is in its socket when it goes on. It queues again, and runs nothing
// while another client holds the lock.
func TestPausedWaiterQueuesAgain(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := clustertest.Dial(t, servers)
	h := hold(t, c, "/l")
	free := filepath.Join(t.TempDir(), "free")
	l := zooctl(t, servers, "lock", "run", "/l", "--session-timeout", "1ms", "--", "test", "-e", free)
	queue(t, c, "/l", 2)
	clustertest.Until(t, "it watches the one before it", func() bool { return clustertest.Watches(t, servers) > 0 })
	l.signal(syscall.SIGSTOP)
	clustertest.Until(t, "it stands still", func() bool { // busy machines take their time
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", l.Process.Pid))
		return err == nil && bytes.Contains(stat, []byte(") T "))
	})
	release(t, h)
	h = hold(t, c, "/l") // once the servers have ended the session
	l.signal(syscall.SIGCONT)
	queue(t, c, "/l", 2)
	if err := os.WriteFile(free, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	release(t, h)
	l.ends(0)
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
	l := zooctl(t, servers, "lock", "run", "/l", "--lock-delay", "1h", "--session-timeout", "4s", "--", "sh", "-c", "exit 3")
	clustertest.Until(t, "it has the lock and waits", func() bool { return strings.Contains(l.said(), "waiting 1h") })
	if err := c.Delete(t.Context(), mark, ops.Any); err != nil {
		t.Fatal(err)
	}
	names, err := c.FreshChildren(t.Context(), "/l")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if err := c.Delete(t.Context(), "/l/"+name, ops.Any); err != nil && !errors.Is(err, ops.ErrNoNode) {
			t.Fatal(err)
		}
	}
	l.ends(3)
}

// TestSignalWhileTheLockIsGranted: SIGTERM at the moment when the client gets the lock ends it,
// whether the command has started or not, and the lock is free. LOCK_TURNS is how often.
func TestSignalWhileTheLockIsGranted(t *testing.T) {
	t.Parallel()
	turns := clustertest.EnvInt(t, "LOCK_TURNS", 10)
	servers := clustertest.Start(t, 3)
	c := clustertest.Dial(t, servers)
	for turn := range turns {
		h := hold(t, c, "/l")
		l := zooctl(t, servers, "lock", "run", "/l", "--", "sleep", "1000")
		queue(t, c, "/l", 2)
		released := make(chan error, 1)
		go func() { released <- h.Release(t.Context()) }()
		time.Sleep(time.Duration(turn%10) * time.Millisecond) // another moment each time
		l.signal(syscall.SIGTERM)
		l.ends(143)
		if err := <-released; err != nil {
			t.Fatal(err)
		}
	}
	release(t, hold(t, c, "/l"))
}

// TestSignalEndsTheWait: a signal ends the wait for a lock, and no znode is left in the queue.
func TestSignalEndsTheWait(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := clustertest.Dial(t, servers)
	h := hold(t, c, "/l")
	for _, s := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT} {
		if signal.Ignored(s) {
			continue // nohup has asked for that, or a shell that runs the tests in the background
		}
		l := zooctl(t, servers, "lock", "run", "/l", "--", "echo", "it runs")
		queue(t, c, "/l", 2)
		l.signal(s)
		l.ends(128 + int(s))
		queue(t, c, "/l", 1)
		if said := l.said(); said != "" {
			t.Errorf("%v: it says %q", s, said)
		}
	}
	release(t, h)
}

// TestInterruptedRemovalSaysHowMuch: Ctrl-C during 'rm -r' prints how many znodes were deleted.
func TestInterruptedRemovalSaysHowMuch(t *testing.T) {
	t.Parallel()
	const all, batch = 10000, 1000
	servers := clustertest.Start(t, 1)
	c := clustertest.Dial(t, servers)
	create := func(path string) wire.MultiOp {
		return wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: path, ACL: wire.WorldACL()}}
	}
	txn := []wire.MultiOp{create("/big")}
	for i := range all {
		txn = append(txn, create(fmt.Sprintf("/big/%05d", i)))
		if len(txn) < batch && i < all-1 {
			continue
		}
		if _, err := c.Multi(t.Context(), txn); err != nil {
			t.Fatal(err)
		}
		txn = nil
	}
	proxy := wiretest.NewProxy(t, servers)
	caught, free := proxy.Catch(wire.OpMulti)
	l := zooctl(t, proxy.Addr, "rm", "-r", "/big")
	<-caught
	l.signal(syscall.SIGINT)
	free()
	l.ends(130)
	gone := all - len(clustertest.Children(t, c, "/big"))
	if want := fmt.Sprintf("zooctl: rm /big: stopped after %d znodes were deleted\n", gone); l.said() != want {
		t.Errorf("it says %q, want %q", l.said(), want)
	}
}

// TestLockedCommandHasTheTerminal: its size, its changes, Ctrl-C. After Ctrl-Z the command goes
// on, since a stopped holder delays all waiters. The script of 'lock run' shows that it has the
// input of a pipe. The command starts one process after the other: a shell that stands in vfork
// does not stop when its child does, and the system tells no other process.
func TestLockedCommandHasTheTerminal(t *testing.T) {
	t.Setenv("ZOOCTL_SERVERS", clustertest.Start(t, 3))
	w := open(t, "lock", "run", "/l", "--", "sh", "-c", `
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
	w.ends(5)
}

// TestStatusOfABusyLock: without the lock the status is 75, or what -E says, on the command line
// and in a shell; that of the command is its own.
func TestStatusOfABusyLock(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := clustertest.Dial(t, servers)
	h := hold(t, c, "/l")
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
		zooctl(t, servers, args...).ends(run.status)
		zooctl(t, servers, "shell", "-c", shell.Quote(args)).ends(run.status)
	}
	release(t, h)
}

// TestKilledWaiter: of a program that is killed while it waits, or before it has heard of its first
// znode, nothing is left for the next one to wait for: its guard ends the session.
func TestKilledWaiter(t *testing.T) {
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
			command := func(servers string, argv ...string) *line {
				return zooctl(t, servers, slices.Concat(run.words, []string{path, "--session-timeout", "1h", "--"}, argv)...)
			}
			queued := func() int {
				names, err := c.FreshChildren(t.Context(), path+run.queue)
				if err != nil && !errors.Is(err, ops.ErrNoNode) {
					t.Fatal(err)
				}
				return len(names)
			}
			holds := command(servers, "sh", "-c", "echo it runs; exec sleep 1000")
			clustertest.Until(t, "the first one runs", func() bool { return strings.Contains(holds.said(), "it runs") })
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
			waits.signal(syscall.SIGKILL)
			holds.signal(syscall.SIGTERM)
			next.ends(0)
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
	hold(t, c, "/l")
	l := zooctl(t, proxy.Addr, "lock", "hold", "/l", "--pid", strconv.Itoa(os.Getpid()))
	queue(t, c, "/l", 2)
	proxy.Counts() // those of taking its place
	l.signal(syscall.SIGKILL)
	queue(t, c, "/l", 1)
	if counts := proxy.Counts(); counts[wire.OpDelete]+counts[wire.OpMulti] == 0 {
		t.Error("its znodes were not deleted, and went when the session expired")
	}
}
