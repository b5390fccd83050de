package recipes_test

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
)

func TestLockIsLostWhenItsZnodeIsDeleted(t *testing.T) {
	t.Parallel()
	s := startEnsemble(t)
	h := acquire(t, dial(t, s), "/l")
	require.NoError(t, dial(t, s).Delete(t.Context(), h.Node(), ops.Any))
	assert.ErrorIs(t, awaitLoss(t, h), lease.ErrDeleted, "reason for the loss of the lock")
	release(t, h)
}

func TestLockIsLostWhenItsZnodeIsModifiedThenDeleted(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c := dial(t, s)
	h := acquire(t, dial(t, s), "/l")

	for range 3 {
		_, err := c.Set(t.Context(), h.Node(), []byte("x"), ops.Any)
		require.NoError(t, err, "Set")
	}

	require.NoError(t, c.Delete(t.Context(), h.Node(), ops.Any))
	assert.ErrorIs(t, awaitLoss(t, h), lease.ErrDeleted, "reason for the loss of the lock")
	release(t, h)
}

// expireSession closes c's session from a second connection. It retries until c reports the session as lost, because c
// may reconnect and take the session back before the close request arrives.
func expireSession(t *testing.T, server string, c *ops.Conn) {
	t.Helper()
	testwait.Until(t, "the client notices that its session has expired", func() bool {
		closeSession(t, server, c)
		select {
		case <-c.Lost():
			return true
		default:
			return false
		}
	})
}

func closeSession(t *testing.T, server string, c *ops.Conn) {
	t.Helper()
	nc := must.Get(net.Dial("tcp", server))(t)
	defer nc.Close()
	_ = nc.SetDeadline(time.Now().Add(testwait.Timeout))

	hello := wire.ConnectRequest{Timeout: int32(c.SessionTimeout().Milliseconds()), SessionID: c.SessionID(), Password: c.Password()}
	_, err := nc.Write(wire.Frame(&hello))
	require.NoError(t, err, "Write")
	if _, err := wire.ReadFrame(nc, 1<<10, nil); err != nil {
		return // the client has resumed the session, or the session is already closed
	}

	_, _ = nc.Write(wire.Frame(&wire.RequestHeader{Xid: 1, Op: wire.OpCloseSession})) // the write may fail if the client has resumed the session or the session is closed
	_, _ = io.Copy(io.Discard, nc)                                                    // wait until the server closes the connection
}

func TestSessionExpiryIsReportedToLockHoldersAndWaiters(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c, d := dial(t, s), dial(t, s)
	h := acquire(t, c, "/l")
	w := startWaiter(t, d, "/l", 2)

	expireSession(t, firstServer(s), d)
	<-w.done
	assert.ErrorIs(t, w.err, ops.ErrSessionExpired, "the waiter's Acquire")

	expireSession(t, firstServer(s), c)
	assert.ErrorIs(t, awaitLoss(t, h), ops.ErrSessionExpired, "reason for the loss of the lock")
	release(t, h) // Release must succeed although the lock's znodes are already gone
	release(t, acquire(t, dial(t, s), "/l"))
}

// A lock holder that gets no replies must report the lock as lost before the servers can expire its session and
// delete its znode.
func TestDisconnectedHolderReportsLockAsLostBeforeSessionCanExpire(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	s := startEnsemble(t)
	k := wiretest.NewProxy(t, firstServer(s))
	c, other := dial(t, k.Addr, minSessionTimeout), dial(t, s)
	h := acquire(t, c, "/l")

	k.Close()
	k.Mute()

	err := awaitLoss(t, h)
	assert.Greater(t, time.Until(h.Deadline()), time.Duration(0), "time left until the deadline when the loss was reported")
	assert.Len(t, queuedNodes(t, other, "/l"), 1, "the holder must still be queued when it reports the loss")
	assert.ErrorIs(t, err, lease.ErrSilent, "reason for the loss of the lock")

	k.Open()
	release(t, h)
	assert.Empty(t, children(t, other, "/l"), "remaining znodes")
}

// The disconnection is shorter than the session timeout, so the waiting client keeps its session.
func TestWaiterAcquiresLockAfterBriefDisconnection(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	k := wiretest.NewProxy(t, firstServer(s))
	c := dial(t, k.Addr, testwait.SessionTimeout)
	h := acquire(t, dial(t, s), "/l")
	w := startWaiter(t, c, "/l", 2)

	changed := c.Changed()
	k.Sever()
	<-changed

	release(t, h)
	got := w.awaitHeld(t)
	assert.NotEmpty(t, got.Node(), "the new holder's znode")
	assert.NoError(t, c.Err(), "the session must stay open")
}
