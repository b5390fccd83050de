package server_test

import (
	"fmt"
	"net/http"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// connectReadOnly waits until server i is in read-only mode and opens a session on it.
func (e *ensemble) connectReadOnly(i int, timeout int32) *wiretest.Client {
	e.t.Helper()
	var c *wiretest.Client
	testwait.Until(e.t, fmt.Sprintf("server %d opens a read-only session", i+1), func() bool {
		var err error
		if c, err = wiretest.Dial(e.t, e.clients[i]); err != nil {
			return false
		}
		if c.Hello(wire.ConnectRequest{Timeout: timeout, ReadOnly: true}) == nil && c.Resp.SessionID != 0 && c.Resp.ReadOnly {
			return true
		}
		_ = c.Conn.Close()
		return false
	})
	return c
}

// TestServerInReadOnlyModeServesReadsAndRejectsWrites checks that a server without a quorum serves reads but rejects
// writes and read-write clients. It must disconnect its read-only clients when the quorum returns.
func TestServerInReadOnlyModeServesReadsAndRejectsWrites(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	e := startAdmin(t, 3, func(cfg *server.Config) { cfg.ReadOnly = true })
	global := e.connect(0)
	global.Must(wire.OpCreate, wiretest.Create("/kept", "v", 0))
	global.Must(wire.OpSync, wiretest.Read("/kept"))

	e.servers[0].SetLinks([]server.Link{{Peer: 2, Mute: true, Deaf: true}, {Peer: 3, Mute: true, Deaf: true}})
	global.Closed()

	c := e.connectReadOnly(0, sessionMillis)
	var got wire.GetDataResponse
	d := wire.NewDecoder(c.Must(wire.OpGetData, wiretest.Read("/kept")).Body)
	got.Decode(&d)
	assert.Equal(t, "v", string(got.Data), "data read in read-only mode")

	for _, op := range []wire.Op{wire.OpCreate, wire.OpSetData, wire.OpDelete, wire.OpSync, wire.OpMulti, wire.OpReconfig} {
		assert.Equal(t, wire.CodeNotReadOnly, c.Call(op, wiretest.Create("/no", "", 0)).Err, "reply to %v in read-only mode", op)
	}

	for word, want := range map[string]string{"isro": "ro", "srvr": "Mode: read-only", "mntr": "zk_server_state\tread-only"} {
		got, err := wiretest.Word(e.clients[0], word)
		require.NoError(t, err, "response to %s", word)
		assert.Contains(t, got, want, "response to %s", word)
	}

	readOnly := regexp.MustCompile(`"read_only" *: *true`)
	for _, command := range []string{"isro", "srvr", "stat"} {
		_, body := httpRequest(t, http.MethodGet, e.admins[0]+"/commands/"+command, "", nil)
		assert.Regexp(t, readOnly, body, "response to the admin command %s", command)
	}

	for name, req := range map[string]wire.ConnectRequest{
		"a read-write client":                {Timeout: sessionMillis},
		"a client with a replicated session": {Timeout: sessionMillis, SessionID: global.Resp.SessionID, Password: global.Resp.Password, ReadOnly: true},
		"a client with a newer zxid":         {Timeout: sessionMillis, LastZxidSeen: 1 << 40, ReadOnly: true},
	} {
		x := must.Get(wiretest.Dial(t, e.clients[0]))(t)
		assert.Error(t, x.Hello(req), "handshake of %s", name)
	}

	x, err := wiretest.Dial(t, e.clients[0])
	if err == nil {
		err = x.Hello(wire.ConnectRequest{Timeout: sessionMillis, SessionID: 4711, ReadOnly: true})
	}
	require.NoError(t, err, "resume an unknown session")
	assert.Zero(t, x.Resp.SessionID, "resume an unknown session: SessionID")
	assert.Zero(t, x.Resp.Timeout, "resume an unknown session: Timeout")

	bye := e.connectReadOnly(0, sessionMillis)
	bye.Must(wire.OpCloseSession, nil)
	bye.Closed()

	silent := e.connectReadOnly(0, 1000)
	silent.Closed() // the idle session times out

	c = e.connectReadOnly(0, sessionMillis)
	e.servers[0].SetLinks(nil)
	c.Closed()
	after := e.connect(0)
	assert.False(t, after.Resp.ReadOnly, "ReadOnly flag after the quorum returned")
	after.Must(wire.OpCreate, wiretest.Create("/more", "", 0))
}

// TestReadOnlyModeIsOptIn isolates two servers and checks that only the one with read-only mode enabled opens read-only
// sessions.
func TestReadOnlyModeIsOptIn(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	e := startWith(t, 3, tick, func(i int, cfg *server.Config) { cfg.ReadOnly = i == 1 })
	e.connect(0)

	e.isolate(0)
	e.isolate(1)
	e.connectReadOnly(1, sessionMillis)
	waitForResponse(t, e.clients[0], "srvr", "not currently serving")

	c, err := wiretest.Dial(t, e.clients[0])
	if err == nil {
		err = c.Hello(wire.ConnectRequest{Timeout: sessionMillis, ReadOnly: true})
	}
	if err == nil {
		assert.False(t, c.Resp.ReadOnly, "ReadOnly flag from a server that has read-only mode disabled")
	}
}
