//go:build unix

package recipes_test

import (
	"context"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// blockedCommand is a command that runs under a lock. It exits with code 0 when the test calls end.Close.
type blockedCommand struct {
	end     io.Closer
	outcome runner.Outcome
	err     error
	done    chan struct{}
}

func runUnderLock(t *testing.T, servers, path string, timeout time.Duration, terms recipes.Terms) *blockedCommand {
	t.Helper()

	in, end := io.Pipe()
	r, w := io.Pipe()
	u := &blockedCommand{end: end, done: make(chan struct{})}
	c := dial(t, servers, timeout)

	ctx := t.Context() // this context is canceled before the t.Cleanup functions run
	go func() {
		defer close(u.done)
		u.outcome, u.err = recipes.RunLocked(ctx, c, path, recipes.LockOptions{Terms: terms, OnMessage: func(line string) { t.Log(line) }},
			runner.Command{Argv: []string{"sh", "-c", "echo runs; cat"}, Stdin: in, Stdout: w})
		_ = w.Close()
	}()
	t.Cleanup(func() { _ = r.Close(); _ = end.Close(); <-u.done })

	_, err := io.ReadFull(r, make([]byte, len("runs\n")))
	require.NoError(t, err, "ReadFull")
	return u
}

// awaitSuccess waits for RunLocked to return and checks that the command succeeded.
func (c *blockedCommand) awaitSuccess(t *testing.T) {
	t.Helper()
	select {
	case <-c.done:
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting until RunLocked returns")
	}
	assert.Equal(t, runner.Outcome{}, c.outcome, "outcome of the command")
}

func onAllServers(t *testing.T, f func(context.Context, []string) (localcluster.Status, error)) {
	t.Helper()
	_, err := f(t.Context(), []string{"all"})
	require.NoError(t, err)
}

// TestRunLockedReturnsExitStatusOfCommandEvenIfAllServersDie checks that RunLocked returns the command's outcome
// even if no server is available to release the lock or record the success.
func TestRunLockedReturnsExitStatusOfCommandEvenIfAllServersDie(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	t.Parallel()

	cluster, servers := clustertest.Cluster(t, 3)

	plain := runUnderLock(t, servers, "/plain", testwait.SessionTimeout, recipes.Terms{})
	onAllServers(t, cluster.Kill)
	_ = plain.end.Close()
	plain.awaitSuccess(t)
	assert.NoError(t, plain.err, "RunLocked without OncePer")

	onAllServers(t, cluster.Start)
	once := runUnderLock(t, servers, "/once", 10*time.Second, recipes.Terms{OncePer: time.Hour})
	onAllServers(t, cluster.Kill)
	_ = once.end.Close()
	once.awaitSuccess(t)
	assert.ErrorIs(t, once.err, ops.ErrOutcomeUnknown, "RunLocked that cannot record its success")
}

// A command that may run only once in a given period succeeds while the servers are down. The success must be
// recorded when the servers restart, so that the command does not run a second time.
func TestCommandThatSucceedsDuringOutageIsNotRunTwice(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	cluster, servers := clustertest.Cluster(t, 3)
	once := recipes.Terms{OncePer: time.Hour}
	u := runUnderLock(t, servers, "/l", testwait.SessionTimeout, once)

	onAllServers(t, cluster.Kill)
	_ = u.end.Close()
	onAllServers(t, cluster.Start)

	u.awaitSuccess(t)
	assert.NoError(t, u.err, "first RunLocked")

	_, err := recipes.RunLocked(t.Context(), dial(t, servers), "/l", recipes.LockOptions{Terms: once}, runner.Command{Argv: []string{"true"}})
	assert.ErrorIs(t, err, recipes.ErrDone, "second RunLocked in the same period")
}

// When a lock holder is disconnected, RunLocked terminates the command that runs under the lock. RunLocked must then
// return without waiting for the session to expire.
func TestDisconnectedLockHolderGivesUpBeforeItsSessionExpires(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	s := startEnsemble(t)
	p := wiretest.NewProxy(t, firstServer(s))
	u := runUnderLock(t, p.Addr, "/l", 12*time.Second, recipes.Terms{})

	other := dial(t, s)
	nodes := queuedNodes(t, other, "/l")
	require.Len(t, nodes, 1, "queued clients")
	_, ok, expired, err := other.ExistsW(t.Context(), nodes[0])
	require.NoError(t, err, "ExistsW")
	require.True(t, ok, "the holder's znode must exist")

	p.Close()
	p.Mute()

	select {
	case <-u.done:
	case ev := <-expired:
		t.Errorf("got the event %v for the lock znode, want RunLocked to return first", ev)
		<-u.done
	}
	assert.True(t, u.outcome.Lost, "the outcome must report the lost lock")
	assert.NoError(t, u.err, "RunLocked")
}
