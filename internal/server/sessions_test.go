package server_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

func TestRequestedSessionTimeoutIsClampedToServerLimits(t *testing.T) {
	t.Parallel()
	e := startWith(t, 1, tick, func(_ int, cfg *server.Config) { cfg.MaxTimeout = 0 })
	for ask, want := range map[int32]int32{1: 200, 1000: 1000, 100_000_000: 2000} {
		assert.Equal(t, want, wiretest.Connect(t, e.clients[0], ask).Resp.Timeout, "session timeout after requesting %d ms", ask)
	}
}

func TestSessionResumesOnAnotherServerOnlyWithCorrectPassword(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	old := wiretest.Connect(t, e.clients[0], sessionMillis)
	old.Must(wire.OpCreate, wiretest.Create("/e", "", wire.FlagEphemeral))

	bad := must.Get(wiretest.Dial(t, e.clients[1]))(t)
	err := bad.Hello(wire.ConnectRequest{Timeout: sessionMillis, SessionID: old.Resp.SessionID, Password: bytes.Repeat([]byte{7}, 16)})
	require.NoError(t, err)
	assert.Zero(t, bad.Resp.Timeout, "handshake with a wrong password: Timeout")
	assert.Zero(t, bad.Resp.SessionID, "handshake with a wrong password: SessionID")
	assert.Equal(t, make([]byte, 16), bad.Resp.Password, "handshake with a wrong password: Password")
	bad.Closed()
	old.Must(wire.OpExists, wiretest.Read("/e")) // the failed attempt did not affect the session

	c := must.Get(wiretest.Dial(t, e.clients[1]))(t)
	err = c.Hello(wire.ConnectRequest{Timeout: sessionMillis, SessionID: old.Resp.SessionID, Password: old.Resp.Password})
	require.NoError(t, err)
	require.Equal(t, old.Resp.SessionID, c.Resp.SessionID, "ID of the resumed session")
	old.Closed()
	c.Must(wire.OpExists, wiretest.Read("/e"))
	c.Must(wire.OpSetData, &wire.SetDataRequest{Path: "/e", Data: []byte("x"), Version: -1})
}

func TestClientWithNewerZxidIsRejected(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	wiretest.Connect(t, e.clients[0], sessionMillis)
	c := must.Get(wiretest.Dial(t, e.clients[0]))(t)
	err := c.Hello(wire.ConnectRequest{Timeout: sessionMillis, LastZxidSeen: 1 << 60})
	assert.Error(t, err, "handshake with a zxid that is ahead of the server")
}

// TestSessionExpiresIfClientSendsNoPings checks that an idle session expires on every server and loses its ephemeral
// znodes, while pings keep another session alive.
func TestSessionExpiresIfClientSendsNoPings(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	const short = 3000 // session timeout in milliseconds; long enough for the setup
	e := startEnsemble(t, 3, tick)
	var silent, watchers []*wiretest.Client
	for i, addr := range e.clients {
		s, w := wiretest.Connect(t, addr, short), wiretest.Connect(t, e.clients[(i+1)%3], sessionMillis)
		path := fmt.Sprintf("/e%d", i)
		s.Must(wire.OpCreate, wiretest.Create(path, "", wire.FlagEphemeral))
		w.Must(wire.OpSync, &wire.PathRequest{Path: path})
		w.Must(wire.OpExists, wiretest.ReadWatch(path))
		silent, watchers = append(silent, s), append(watchers, w)
	}

	pinging := wiretest.Connect(t, e.clients[0], short)
	gap, last := time.Duration(0), time.Now()
	for began := last; time.Since(began) < 2*short*time.Millisecond; time.Sleep(tick) {
		pinging.Send(wire.OpPing, nil)
		if _, err := pinging.TryRecv(); err != nil && gap < short*time.Millisecond/2 {
			t.Fatalf("a session expired although it sent a ping at least every %v: %v", gap, err)
		}
		gap, last = max(gap, time.Since(last)), time.Now()
	}

	for i, w := range watchers {
		got := w.Event()
		assert.Equal(t, wire.EventNodeDeleted, got.Type, "watch event after the session expired: Type")
		assert.Equal(t, fmt.Sprintf("/e%d", i), got.Path, "watch event after the session expired: Path")
		silent[i].Closed()
	}
}

// Only the leader expires sessions, so a follower must tell it which clients are active.
func TestPingToFollowerExtendsSessionOnLeader(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 2, tick)
	lead := e.leader()
	c := e.connect(1 - lead)
	e.connect(lead) // opening a second session ensures that the leader knows the first
	first := e.servers[lead].SessionDeadline(c.Resp.SessionID)
	testwait.Until(t, "the leader extends the session's deadline", func() bool {
		c.Must(wire.OpPing, nil)
		return e.servers[e.leader()].SessionDeadline(c.Resp.SessionID).After(first)
	})
}

// A new leader must start a timeout for each existing session. Otherwise the locks of a crashed client would never
// be released.
func TestNewLeaderTracksExpiryOfExistingSessions(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	old := e.leader()
	id := e.connect(old).Resp.SessionID
	for i := range e.servers {
		e.connect(i) // opening another session ensures that server i knows the first one
	}
	e.stop(old)
	assert.NotZero(t, e.servers[e.leader()].SessionDeadline(id), "deadline of a session from the previous term")
}

func TestCloseSessionDeletesEphemeralZnodesAndClosesConnection(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	w := wiretest.Connect(t, e.clients[1], sessionMillis)
	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/e", "", wire.FlagEphemeral))
	w.Must(wire.OpSync, &wire.PathRequest{Path: "/e"})
	w.Must(wire.OpExists, wiretest.ReadWatch("/e"))

	c.Must(wire.OpCloseSession, nil)
	c.Closed()

	got := w.Event()
	assert.Equal(t, wire.EventNodeDeleted, got.Type, "watch event after closeSession: Type")
	assert.Equal(t, "/e", got.Path, "watch event after closeSession: Path")
}

// TestSessionsSurviveRestart checks that sessions, their passwords and their ephemeral znodes are persisted.
func TestSessionsSurviveRestart(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/e", "", wire.FlagEphemeral))
	_, before := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read("/e")))

	e.stopAll()
	for i := range e.servers {
		e.restart(i)
	}

	_, after := wiretest.Data(t, e.resume(2, c).Must(wire.OpGetData, wiretest.Read("/e")))
	assert.Equal(t, before, after, "Stat of the ephemeral znode after another server has replayed the log")
}
