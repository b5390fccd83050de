package peers_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/election"
)

// checkSemaphoreAndElectionWithCurator checks that zooctl interoperates with Curator's InterProcessSemaphoreV2 and
// LeaderLatch.
func checkSemaphoreAndElectionWithCurator(t *testing.T, engines []ensemble, classes string) {
	for _, e := range engines {
		t.Run(e.engine, func(t *testing.T) {
			e.markRepeated(t)
			ctx, cancel := context.WithTimeout(context.Background(), 2*patience)
			t.Cleanup(cancel) // runs after the cleanup that waits for the client to exit
			conn := testzk.Dial(t, e.servers)
			c := startRemoteClient(t, exec.CommandContext(ctx, e.java[0], "-XX:TieredStopAtLevel=1", "-cp", classes, "Company", e.servers))
			c.checkSemaphore(ctx, t, conn)
			c.checkElection(ctx, t, conn)
		})
	}
}

// remoteClient is a Java or Python process that reads one request per line and prints one reply per line.
type remoteClient struct {
	in  io.Writer
	out *bufio.Reader
}

func startRemoteClient(t *testing.T, cmd *exec.Cmd) *remoteClient {
	t.Helper()
	cmd.Stderr = os.Stderr
	in, err1 := cmd.StdinPipe()
	out, err2 := cmd.StdoutPipe()
	require.NoError(t, errors.Join(err1, err2, cmd.Start()))

	t.Cleanup(func() {
		_ = in.Close()
		if err := cmd.Wait(); err != nil && !t.Failed() {
			t.Errorf("%s: %v, want success", cmd, err)
		}
	})
	return &remoteClient{in, bufio.NewReader(out)}
}

func (c *remoteClient) send(t *testing.T, request string) {
	t.Helper()
	must.Get(fmt.Fprintln(c.in, request))(t)
}

func (c *remoteClient) expectReply(t *testing.T, want string) {
	t.Helper()
	c.expectOneOf(t, want)
}

func (c *remoteClient) expectEcho(t *testing.T, request string) {
	t.Helper()
	c.send(t, request)
	c.expectReply(t, request)
}

func (c *remoteClient) checkSemaphore(ctx context.Context, t *testing.T, conn *ops.Conn) {
	awaitWaiter := func() {
		t.Helper()
		testwait.Until(t, "a client waits for a permit", func() bool {
			_, _, waiters, err := recipes.Permits(ctx, conn, "/permits")
			require.NoError(t, err)
			return len(waiters) == 1
		})
	}
	acquire := func(try bool) (*recipes.Held, error) {
		return recipes.AcquirePermit(ctx, conn, "/permits", 2, recipes.LockOptions{Try: try})
	}
	release := func(h *recipes.Held) {
		t.Helper()
		require.NoError(t, h.Release(ctx))
	}

	c.expectEcho(t, "acquire")
	ours, err := acquire(false)
	require.NoError(t, err)
	_, err = acquire(true)
	assert.ErrorIs(t, err, recipes.ErrBusy, "acquiring a third permit out of two")
	c.send(t, "try")
	c.expectReply(t, "none")

	// Curator must block until zooctl releases its semaphore permit.
	c.send(t, "acquire")
	awaitWaiter()
	release(ours)
	c.expectReply(t, "acquire")

	// zooctl must block until Curator releases one of the two semaphore permits that it holds.
	acquired := make(chan error, 1)
	go func() {
		var err error
		ours, err = acquire(false)
		acquired <- err
	}()
	awaitWaiter()
	c.expectEcho(t, "return")
	require.NoError(t, <-acquired)

	c.expectEcho(t, "return")
	release(ours)
}

func (c *remoteClient) checkElection(ctx context.Context, t *testing.T, conn *ops.Conn) {
	becomeLeader := func() *recipes.Held {
		t.Helper()
		h, err := recipes.Acquire(ctx, conn, "/election", recipes.LockOptions{Kind: recipes.Latch, Data: []byte("zooctl")})
		require.NoError(t, err)
		return h
	}

	ours := becomeLeader()
	c.expectEcho(t, "stand")
	c.send(t, "leader")
	c.expectReply(t, "zooctl")

	require.NoError(t, ours.Release(ctx))
	c.expectEcho(t, "lead")
	leader := must.Get(election.Current(ctx, conn, "/election"))(t)
	require.NotNil(t, leader, "leader after zooctl resigned")
	assert.Equal(t, "curator", leader.ID, "leader after zooctl resigned")

	c.expectEcho(t, "leave")
	require.NoError(t, becomeLeader().Release(ctx))
}
