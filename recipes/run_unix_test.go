//go:build unix

package recipes_test

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// locked is a RunLocked under way.
type locked struct {
	lines   *bufio.Reader
	outcome runner.Outcome
	err     error
	done    chan struct{}
}

// runLocked runs a script under the lock /l. It ends with the test.
func runLocked(t *testing.T, c *ops.Conn, script string, cmd runner.Command) *locked {
	t.Helper()
	read, write := io.Pipe()
	cmd.Argv, cmd.Stdout = []string{"sh", "-c", script}, write
	r := &locked{lines: bufio.NewReader(read), done: make(chan struct{})}
	ctx := t.Context() // canceled before Cleanup
	go func() {
		r.outcome, r.err = recipes.RunLocked(ctx, c, "/l", recipes.LockOptions{}, cmd)
		_ = write.Close()
		close(r.done)
	}()
	t.Cleanup(func() { _ = read.Close(); <-r.done })
	return r
}

// pid reads a process id that the script prints.
func (r *locked) pid(t *testing.T) (pid int) {
	t.Helper()
	line, err := r.lines.ReadString('\n')
	if _, bad := fmt.Sscan(line, &pid); err != nil || bad != nil || pid < 2 {
		t.Fatalf("no process id: %q %v %v", line, err, r.err)
	}
	return pid
}

func (r *locked) wait(t *testing.T) runner.Outcome {
	t.Helper()
	_, _ = io.Copy(io.Discard, r.lines)
	<-r.done
	if r.err != nil {
		t.Fatal(r.err)
	}
	return r.outcome
}

// goneWhenFree watches the holder's znode, calls act, waits until the servers have
// deleted the znode and checks that the process did not live to see it.
func goneWhenFree(t *testing.T, c *ops.Conn, pid int, act func()) {
	t.Helper()
	nodes := queue(t, c, "/l")
	if len(nodes) != 1 {
		t.Fatalf("queue: %v", nodes)
	}
	_, ok, events, err := c.ExistsW(t.Context(), nodes[0])
	if err != nil || !ok {
		t.Fatal(ok, err)
	}
	if err := syscall.Kill(pid, 0); err != nil {
		t.Fatalf("process %d: %v", pid, err)
	}
	act()
	select {
	case ev := <-events:
		if err := syscall.Kill(pid, 0); !errors.Is(err, syscall.ESRCH) {
			t.Errorf("%v, and process %d is still there: %v", ev, pid, err)
		}
	case <-time.After(patience):
		t.Fatal("the lock is not released")
	}
}

// TestLockIsHeldWhileTheCommandRuns: the lock is held while the command runs, and its environment says so.
func TestLockIsHeldWhileTheCommandRuns(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c, other := dial(t, s), dial(t, s)
	var out bytes.Buffer
	in, hold := io.Pipe()
	done := make(chan runner.Outcome, 1)
	go func() {
		o, err := recipes.RunLocked(t.Context(), c, "/l", recipes.LockOptions{}, runner.Command{
			Argv:  []string{"sh", "-c", `echo "$ZOOCTL_LOCK_PATH $ZOOCTL_LOCK_NODE $ZOOCTL_FENCE $KEPT"; read x; exit 7`},
			Env:   []string{"KEPT=kept", "PATH=" + os.Getenv("PATH")},
			Stdin: in, Stdout: &out,
		})
		if err != nil {
			t.Error(err)
		}
		done <- o
	}()
	create(t, other, "/l/x", ops.CreateOptions{}) // no contender
	until(t, "the lock is held", func() bool { return len(queue(t, other, "/l")) == 1 })
	node := queue(t, other, "/l")[0]
	stat, err := other.Stat(t.Context(), node)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := recipes.Acquire(t.Context(), other, "/l", recipes.LockOptions{Try: true}); !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("while the command runs: %v", err)
	}
	_, _ = io.WriteString(hold, "end\n")
	_ = hold.Close()
	if o := <-done; o != (runner.Outcome{Code: 7}) {
		t.Errorf("%+v", o)
	}
	if want := fmt.Sprintf("/l %s %d kept\n", node, stat.Czxid); out.String() != want {
		t.Errorf("%q, want %q", out.String(), want)
	}
	if names := children(t, other, "/l"); len(names) != 1 {
		t.Errorf("left: %v", names)
	}
}

// TestReleasedAfterTheGroupHasEnded: the next holder starts when the whole group of the command is
// reaped, and not when it was told to end: no other client gets the lock while a process
// that the command has left behind ignores SIGTERM.
func TestReleasedAfterTheGroupHasEnded(t *testing.T) {
	t.Parallel()
	s := servers(t)
	in, end := io.Pipe()
	defer end.Close()
	r := runLocked(t, dial(t, s), `trap "" TERM; sleep 1000 & echo $!; read x; exit 3`, runner.Command{Stdin: in, Leftovers: 300 * time.Millisecond})
	pid := r.pid(t)
	goneWhenFree(t, dial(t, s), pid, func() { _ = end.Close() })
	if o := r.wait(t); o != (runner.Outcome{Code: 3}) {
		t.Errorf("%+v", o)
	}
}

// TestCommandEndsBeforeTheSession: a holder is cut off silently, for longer than its session timeout.
// Its command, which ignores SIGTERM, has ended before the servers can give the lock to another
// client.
func TestCommandEndsBeforeTheSession(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := servers(t)
	k := wiretest.NewProxy(t, first(s))
	r := runLocked(t, dial(t, k.Addr, shortest), `trap "" TERM; sleep 1000 & echo $!; wait`, runner.Command{Grace: time.Hour})
	pid := r.pid(t)
	goneWhenFree(t, dial(t, s), pid, func() { k.Close(); k.Mute() })
	if o := r.wait(t); !o.Lost || !errors.Is(o.LostErr, lease.ErrSilent) || o.Signal != syscall.SIGKILL {
		t.Errorf("%+v", o)
	}
}

// TestDeletedZnodeEndsTheCommand: deleting its znode ends a command.
func TestDeletedZnodeEndsTheCommand(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := servers(t)
	other := dial(t, s)
	r := runLocked(t, dial(t, s), `trap "exit 4" TERM; echo $$; while :; do sleep 0.01; done`, runner.Command{Grace: time.Hour})
	r.pid(t)
	for _, name := range children(t, other, "/l") {
		if err := other.Delete(t.Context(), "/l/"+name, ops.Any); err != nil {
			t.Fatal(err)
		}
	}
	if o := r.wait(t); o.Code != 4 || !o.Lost || !errors.Is(o.LostErr, lease.ErrDeleted) {
		t.Errorf("%+v", o)
	}
}

// TestMissingCommandTakesNoLock: a command that does not exist takes no lock, and without the lock no command runs.
func TestMissingCommandTakesNoLock(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c := dial(t, s)
	if _, err := recipes.RunLocked(t.Context(), c, "/l", recipes.LockOptions{}, runner.Command{Argv: []string{"no-such-command-here"}}); !errors.Is(err, runner.ErrNotFound) {
		t.Errorf("%v", err)
	}
	if _, ok, err := c.Exists(t.Context(), "/l"); ok || err != nil {
		t.Errorf("it was locked for: %v %v", ok, err)
	}
	h := acquire(t, dial(t, s), "/l")
	mark := t.TempDir() + "/mark"
	_, err := recipes.RunLocked(t.Context(), c, "/l", recipes.LockOptions{Try: true}, runner.Command{Argv: []string{"touch", mark}})
	if !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("%v", err)
	}
	if _, err := os.Stat(mark); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("it was run: %v", err)
	}
	release(t, h)
}

// TestReleaseSurvivesLostReply: the connection is lost while the lock is released. The
// znode is deleted in the end, and the outcome is that of the command.
func TestReleaseSurvivesLostReply(t *testing.T) {
	t.Parallel()
	s := servers(t)
	p := wiretest.NewProxy(t, first(s))
	h := acquireAs(t, dial(t, p.Addr), "/l", recipes.LockOptions{Kind: recipes.Selector}) // one znode, so that its release is no transaction
	p.CutReply(wire.OpDelete)
	if o, err := h.Run(t.Context(), runner.Command{Argv: []string{"sh", "-c", "exit 7"}}); o != (runner.Outcome{Code: 7}) || err != nil {
		t.Errorf("%+v, %v", o, err)
	}
	if names := children(t, dial(t, s), "/l"); len(names) != 0 {
		t.Errorf("left: %v", names)
	}
}
