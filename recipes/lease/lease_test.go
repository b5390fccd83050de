package lease_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// TestActiveLeaseIsLostIfServerStopsRespondingOrZnodeIsDeleted checks on real servers that a lease is lost if its
// heartbeats get no reply or one of its znodes is deleted. A lease on which Stop was called must not report a loss.
func TestActiveLeaseIsLostIfServerStopsRespondingOrZnodeIsDeleted(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	servers := clustertest.Start(t, 3)
	for _, tc := range []struct {
		name string
		test func(*testing.T, *holder)
	}{
		{"unresponsive server", testUnresponsiveServer},
		{"reconnects without quorum", testReconnectsWithoutQuorum},
		{"znode deleted", testDeletedZnode},
		{"one of two znodes deleted", testOneOfTwoZnodesDeleted},
		{"znode deleted after Stop", testStoppedLease},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			tc.test(t, &holder{t: t, servers: servers, proxy: wiretest.NewProxy(t, strings.Split(servers, ",")[0])})
		})
	}
}

// holder is a lease holder that connects through a fault-injecting proxy.
type holder struct {
	t       *testing.T
	servers string
	proxy   *wiretest.Proxy
	conn    *ops.Conn
}

// createNode creates an ephemeral znode. The first call opens the session with the given timeout.
func (h *holder) createNode(timeout time.Duration) string {
	h.t.Helper()
	if h.conn == nil {
		h.conn = testzk.Dial(h.t, h.proxy.Addr, timeout)
	}
	node := must.Get(h.conn.Create(h.t.Context(), "/held-", nil, ops.CreateOptions{Ephemeral: true, Sequential: true}))(h.t)
	return node
}

func (h *holder) keep(node string, more ...string) *lease.Lease {
	h.t.Helper()
	l := lease.Keep(h.conn, node, 0, more...)
	h.t.Cleanup(l.Stop)
	require.NoError(h.t, l.Ready(h.t.Context()))
	return l
}

// assertLost waits until the lease is lost and checks the reason.
func assertLost(t *testing.T, l *lease.Lease, why error) {
	t.Helper()
	select {
	case <-l.Lost():
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting until the lease is lost")
	}
	assert.ErrorIs(t, l.Err(), why, "reason for the loss of the lease")
}

// testUnresponsiveServer checks that a client whose heartbeats get no reply reports its lease as lost before the
// servers delete the lease's znode.
func testUnresponsiveServer(t *testing.T, h *holder) {
	node := h.createNode(testzk.Shortest)
	l := h.keep(node)
	_, ok, events, err := testzk.Dial(t, h.servers).ExistsW(t.Context(), node)
	require.NoError(t, err, "ExistsW")
	require.True(t, ok, "the leased znode must exist")

	h.proxy.Close()
	h.proxy.Mute()

	select {
	case ev := <-events:
		select {
		case <-l.Lost():
		default:
			t.Errorf("got the event %v for the znode, want the lease to be lost first", ev)
		}
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting until the session expires")
	}
	assertLost(t, l, lease.ErrSilent)
}

// testReconnectsWithoutQuorum checks that reconnecting does not extend a lease, because only a write proves that
// the server has a quorum. The session itself stays alive throughout.
func testReconnectsWithoutQuorum(t *testing.T, h *holder) {
	l := h.keep(h.createNode(8 * time.Second))
	h.proxy.Hold() // only handshake replies reach the client

	disconnects := 0
	for over := false; !over; {
		changed := h.conn.Changed()
		if h.conn.Connected() {
			h.proxy.Sever()
			disconnects++
		}
		select {
		case <-changed:
		case <-l.Lost():
			over = true
		case <-time.After(testwait.Timeout):
			t.Fatal("timed out waiting until the lease is lost")
		}
	}

	assertLost(t, l, lease.ErrSilent)
	t.Logf("%d connections were cut meanwhile", disconnects)
}

// testDeletedZnode checks that the next heartbeat detects that another client has deleted the znode.
func testDeletedZnode(t *testing.T, h *holder) {
	node := h.createNode(12 * time.Second)
	l := h.keep(node)

	caught, free := h.proxy.Catch(wire.OpMulti)
	defer free()
	select {
	case <-caught:
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting for a heartbeat")
	}

	require.NoError(t, testzk.Dial(t, h.servers).Delete(t.Context(), node, ops.Any))
	free()
	assertLost(t, l, lease.ErrDeleted)
	t.Logf("requests sent: %v", h.proxy.Counts())
}

// testOneOfTwoZnodesDeleted checks that a lease on several znodes is lost if any of them is deleted.
func testOneOfTwoZnodesDeleted(t *testing.T, h *holder) {
	first, second := h.createNode(12*time.Second), h.createNode(12*time.Second)
	l, other := h.keep(first, second), h.keep(first)
	require.NoError(t, testzk.Dial(t, h.servers).Delete(t.Context(), second, ops.Any))
	assertLost(t, l, lease.ErrDeleted)
	assert.NoError(t, other.Err(), "a lease on only the remaining znode must stay valid")
}

// testStoppedLease checks that deleting the znode after Stop neither reports a loss nor closes the session.
func testStoppedLease(t *testing.T, h *holder) {
	node := h.createNode(testwait.SessionTimeout)
	l := h.keep(node)
	l.Stop()
	require.NoError(t, h.conn.Delete(t.Context(), node, ops.Any))
	assert.NoError(t, l.Err(), "Err of the stopped lease")
	assert.NoError(t, h.conn.Err(), "the session must stay open")
}
