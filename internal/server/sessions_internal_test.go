package server

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// longSession is a session timeout that never elapses during a test.
const longSession = time.Hour

// startStandalone starts a server without peers, whose status does not change once it has opened a session.
func startStandalone(t *testing.T) *Server {
	t.Helper()
	s := must.Get(Start(Config{ID: 1, Peers: []Peer{{ID: 1}}, DataDir: t.TempDir(), Client: testport.Listen(t), NoSync: true, MaxTimeout: longSession}))(t)
	t.Cleanup(func() { assert.NoError(t, s.Stop(), "stop the server") })
	return s
}

func openLongSession(t *testing.T, s *Server) *wiretest.Client {
	t.Helper()
	return wiretest.Connect(t, s.clientAddress(), int32(longSession.Milliseconds()))
}

// isConnected reports whether the server still serves the connection of client.
func isConnected(s *Server, client *wiretest.Client) bool {
	return slices.ContainsFunc(s.clients(), func(c *conn) bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.sessionID.Load() == client.Resp.SessionID && !c.closed
	})
}

func TestStatusChangeClosesConnectionsWhoseWritesMayBeLost(t *testing.T) {
	t.Parallel()
	before := consensus.Status{ID: 1, Role: "follower", Leader: 2, Term: 5}
	for name, tc := range map[string]struct {
		after                  consensus.Status
		keepsWriter, keepsIdle bool
	}{
		"broken link":       {before, false, true},
		"new leader":        {consensus.Status{ID: 1, Role: "follower", Leader: 3, Term: 6}, false, true},
		"new role":          {consensus.Status{ID: 1, Role: "observer", Leader: 2, Term: 5}, true, true},
		"new role and term": {consensus.Status{ID: 1, Role: "observer", Leader: 2, Term: 6}, false, true},
		"election":          {consensus.Status{ID: 1, Role: "candidate", Term: 5}, false, true},
		"failed election":   {consensus.Status{ID: 1, Role: "candidate", Term: 5, NoLeader: true}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := startStandalone(t)
			writer, idle := openLongSession(t, s), openLongSession(t, s)
			for _, c := range s.clients() {
				if c.sessionID.Load() == writer.Resp.SessionID {
					c.enqueueWrite(pendingRequest{op: wire.OpCreate})
				}
			}

			s.status.Store(&before)
			(*stateMachine)(s).Changed(tc.after)

			assert.Equal(t, tc.keepsWriter, isConnected(s, writer), "whether a client with an unfinished write stays connected")
			assert.Equal(t, tc.keepsIdle, isConnected(s, idle), "whether an idle client stays connected")
		})
	}
}

// This test hides the connection while its first proposal is applied. To the connection, that proposal looks lost.
func TestSessionIsProposedAgainToTheNextLeader(t *testing.T) {
	t.Parallel()
	s := startStandalone(t)
	first := openLongSession(t, s)
	client := must.Get(wiretest.Dial(t, s.clientAddress()))(t)

	var hidden *conn
	testwait.Until(t, "the server accepts the connection", func() bool {
		s.connsMu.Lock()
		defer s.connsMu.Unlock()
		for nonce, c := range s.conns {
			if c.nc.RemoteAddr().String() == client.Conn.LocalAddr().String() {
				hidden = c
				delete(s.conns, nonce)
			}
		}
		return hidden != nil
	})
	defer hidden.closeNow()

	opened := make(chan error, 1)
	go func() { opened <- client.Hello(wire.ConnectRequest{Timeout: first.Resp.Timeout}) }()
	id := first.Resp.SessionID + 1
	testwait.Until(t, "the first proposal is applied", func() bool {
		s.mu.RLock()
		defer s.mu.RUnlock()
		_, ok := s.tree.Session(id)
		return ok
	})

	s.connsMu.Lock()
	s.conns[hidden.nonce] = hidden
	s.connsMu.Unlock()
	(*stateMachine)(s).Changed(consensus.Status{ID: 1, Role: "follower", Leader: 2, Term: 5})

	testwait.Until(t, "the client gets a reply", func() bool { return len(opened) > 0 })
	require.NoError(t, <-opened, "open a session while the leader changes")
	assert.Equal(t, id, client.Resp.SessionID, "session ID")
}

func TestSessionExpiresOnlyAfterItsTimeout(t *testing.T) {
	t.Parallel()
	const gracePeriod = time.Minute
	s := startStandalone(t)
	began := time.Now()
	clients := []*wiretest.Client{openLongSession(t, s), openLongSession(t, s)}
	s.cancel() // stops the server's own sweeps, which reset the deadlines to the real time if the machine stalls

	sweep := func(when string, elapsed time.Duration, wasSuspended, want bool) {
		t.Helper()
		s.expireTimedOutSessions(began.Add(elapsed), gracePeriod, wasSuspended)
		openLongSession(t, s) // the server applies the expirations before it opens this session
		for i, c := range clients {
			require.Equal(t, want, isConnected(s, c), "whether client %d is connected %s", i, when)
		}
	}

	sweep("while a follower may still report activity", longSession+gracePeriod/2, false, true)
	sweep("after the leader was suspended", 2*longSession, true, true)

	var report []byte
	for _, c := range clients {
		report = wire.AppendInt64(report, c.Resp.SessionID)
	}
	s.touchSessions(report, began.Add(3*longSession))
	sweep("one timeout after a report of activity", 4*longSession, false, true)
	sweep("after the timeout and the grace period", 4*longSession+gracePeriod, false, false)
}

func TestSnapshotForRestartsKeepsSessionPasswords(t *testing.T) {
	t.Parallel()
	s := startStandalone(t)
	c := openLongSession(t, s)
	var snapshot bytes.Buffer
	require.NoError(t, (*stateMachine)(s).Snapshot()(&snapshot))
	restored, _ := must.Get(tree.Load(&snapshot))(t).Session(c.Resp.SessionID)
	assert.Equal(t, c.Resp.Password, restored.Password[:], "session password in the snapshot")
}

func TestOversizedConnectRequestOpensNoSession(t *testing.T) {
	t.Parallel()
	s := startStandalone(t)
	openLongSession(t, s)
	c := must.Get(wiretest.Dial(t, s.clientAddress()))(t)
	assert.Error(t, c.Hello(wire.ConnectRequest{Password: make([]byte, wire.DefaultMaxFrame)}), "send a connect request that exceeds jute.maxbuffer")
}
