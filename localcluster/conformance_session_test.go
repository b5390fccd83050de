package localcluster_test

import (
	"bytes"
	"encoding/binary"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// conformConnect checks that the handshake reply has the read-only flag only if the request has it, and that the
// session timeout is clamped to between 2 and 20 ticks.
func conformConnect(t *testing.T, s *conformanceCluster) {
	for _, readOnly := range []bool{true, false} {
		c := must.Get(wiretest.Dial(t, s.servers[0]))(t)
		req := wire.ConnectRequest{Timeout: 10_000, Password: make([]byte, 16), HasReadOnly: readOnly}
		frame := wire.Frame(&req)
		must.Get(c.Conn.Write(frame))(t)
		reply := must.Get(c.Frame())(t)
		assert.Equal(t, len(frame)-4-8, len(reply), "length of the handshake reply")
	}
	for asked, given := range map[int32]int32{1: 4000, 10_000: 10_000, 100_000_000: 40_000} {
		c := wiretest.Connect(t, s.servers[1], asked)
		assert.Equal(t, given, c.Resp.Timeout, "session timeout after requesting %d ms", asked)
		require.Len(t, c.Resp.Password, 16, "handshake reply: Password")
		assert.NotZero(t, c.Resp.SessionID, "handshake reply: SessionID")
		c.Must(wire.OpCloseSession, nil)
	}
}

// conformRejectedHandshake checks that an unknown session or a wrong password gets an all-zero reply instead of a new
// session. A client that has seen a newer zxid than the server is disconnected without a reply.
func conformRejectedHandshake(t *testing.T, s *conformanceCluster) {
	live := s.connect(t, 0)
	for name, req := range map[string]wire.ConnectRequest{
		"unknown session": {Timeout: 10_000, SessionID: 0x1234567, Password: bytes.Repeat([]byte{1}, 16)},
		"bad password":    {Timeout: 10_000, SessionID: live.Resp.SessionID, Password: bytes.Repeat([]byte{7}, 16)},
	} {
		c := must.Get(wiretest.Dial(t, s.servers[1]))(t)
		require.NoError(t, c.Hello(req), "handshake with %s", name)
		assert.Zero(t, c.Resp.Timeout, "handshake with %s: Timeout", name)
		assert.Zero(t, c.Resp.SessionID, "handshake with %s: SessionID", name)
		assert.Equal(t, make([]byte, 16), c.Resp.Password, "handshake with %s: Password", name)
		c.Closed()
	}
	live.Must(wire.OpExists, wiretest.Read("/"))

	ahead := must.Get(wiretest.Dial(t, s.servers[0]))(t)
	err := ahead.Hello(wire.ConnectRequest{Timeout: 10_000, LastZxidSeen: 1 << 60})
	assert.Error(t, err, "handshake with a zxid that is ahead of the server")
}

// conformResumeSession checks that a client can resume its session on any server, which closes the old connection.
func conformResumeSession(t *testing.T, s *conformanceCluster) {
	old := s.connect(t, 0)
	path := s.createRoot(t, old) + "/e"
	old.Must(wire.OpCreate, wiretest.Create(path, "", wire.FlagEphemeral))

	for _, i := range []int{1, 2, 0} {
		c := must.Get(wiretest.Dial(t, s.servers[i]))(t)
		err := c.Hello(wire.ConnectRequest{Timeout: sessionMillis, SessionID: old.Resp.SessionID, Password: old.Resp.Password})
		require.NoError(t, err)
		require.Equal(t, old.Resp.SessionID, c.Resp.SessionID, "resume the session on server %d: SessionID", i+1)
		require.Equal(t, sessionMillis, c.Resp.Timeout, "resume the session on server %d: Timeout", i+1)
		require.Equal(t, old.Resp.Password, c.Resp.Password, "resume the session on server %d: Password", i+1)
		c.Must(wire.OpSetData, &wire.SetDataRequest{Path: path, Data: []byte("new"), Version: -1})

		// Apache ZooKeeper notices that the session has moved only when the old connection sends a write.
		_, _ = old.Conn.Write(wire.Frame(&wire.RequestHeader{Xid: 99, Op: wire.OpSetData}, &wire.SetDataRequest{Path: path, Data: []byte("old"), Version: -1}))
		old.Closed()
		got, _ := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read(path)))
		assert.Equal(t, "new", got, "data after a write on the old connection")
		old = c
	}

	old.Must(wire.OpCloseSession, nil)
}

// conformClose checks that closing a session closes its connection and deletes its ephemeral znodes. It also checks the
// replies to a ping and to an unknown operation.
func conformClose(t *testing.T, s *conformanceCluster) {
	c, other := s.connect(t, 0), s.connect(t, 1)
	path := s.createRoot(t, c)
	made := c.Must(wire.OpCreate, wiretest.Create(path+"/e", "", wire.FlagEphemeral))

	// Use 500 as the unknown opcode. OpCheck outside a multi is unsuitable, because Apache ZooKeeper would write it to
	// the transaction log and then fail to read that log.
	bad := s.connect(t, 0)
	r := bad.Call(wire.Op(500), nil)
	assert.Equal(t, wire.CodeUnimplemented, r.Err, "reply to an unknown operation: Err")
	assert.Equal(t, int64(-1), r.Zxid, "reply to an unknown operation: Zxid")
	assert.Empty(t, r.Body, "reply to an unknown operation: Body")
	bad.Closed()

	c.Send(wire.OpPing, nil)
	r = c.Recv()
	assert.Equal(t, wire.XidPing, r.Xid, "reply to a ping: Xid")
	assert.Equal(t, wire.CodeOK, r.Err, "reply to a ping: Err")
	assert.GreaterOrEqual(t, r.Zxid, made.Zxid, "reply to a ping: Zxid")
	assert.Empty(t, r.Body, "reply to a ping: Body")

	other.Must(wire.OpSync, &wire.PathRequest{Path: path})
	other.Must(wire.OpExists, wiretest.ReadWatch(path+"/e"))
	assert.Greater(t, c.Must(wire.OpCloseSession, nil).Zxid, made.Zxid, "zxid of closeSession, compared with an earlier write")
	c.Closed()
	e := other.Event()
	assert.Equal(t, wire.EventNodeDeleted, e.Type, "watch event after closeSession: Type")
	assert.Equal(t, path+"/e", e.Path, "watch event after closeSession: Path")
	assert.Equal(t, wire.CodeNoNode, other.Call(wire.OpExists, wiretest.Read(path+"/e")).Err, "exists on the ephemeral znode of a closed session")
}

// conformExpiry checks that the ephemeral znodes of a disconnected client are deleted when its session expires, and no
// sooner.
func conformExpiry(t *testing.T, s *conformanceCluster) {
	w := s.connect(t, 0)
	path := s.createRoot(t, w)

	c := wiretest.Connect(t, s.servers[2], 4000)
	began := time.Now() // start timing before the last request, which restarts the session timeout
	c.Must(wire.OpCreate, wiretest.Create(path+"/e", "", wire.FlagEphemeral))
	w.Must(wire.OpSync, &wire.PathRequest{Path: path})
	w.Must(wire.OpExists, wiretest.ReadWatch(path+"/e"))

	_ = c.Conn.Close()
	e := w.Event()
	assert.Equal(t, wire.EventNodeDeleted, e.Type, "watch event after the session expired: Type")
	assert.Equal(t, path+"/e", e.Path, "watch event after the session expired: Path")
	assert.GreaterOrEqual(t, time.Since(began), 3*time.Second, "lifetime of an idle session with a timeout of 4s")

	// Retry the handshake. Apache ZooKeeper sends the deletion event before it closes the expired session's
	// connections, so it may close the new connection without a reply.
	testwait.Until(t, "the server replies to a handshake for the expired session", func() bool {
		back, err := wiretest.Dial(t, s.servers[0])
		if err != nil || back.Hello(wire.ConnectRequest{Timeout: 4000, SessionID: c.Resp.SessionID, Password: c.Resp.Password}) != nil {
			return false
		}
		assert.Equal(t, int32(0), back.Resp.Timeout, "the timeout of an expired session")
		return true
	})
}

// conformOrder checks that pipelined reads and writes are answered in request order.
func conformOrder(t *testing.T, s *conformanceCluster) {
	for i := range s.servers {
		c := s.connect(t, i)
		path := s.createRoot(t, c)

		const n = 60
		var xids []int32
		for k := range n {
			xids = append(xids, c.Send(wire.OpSetData, &wire.SetDataRequest{Path: path, Data: binary.BigEndian.AppendUint32(nil, uint32(k)), Version: -1}),
				c.Send(wire.OpGetData, wiretest.Read(path)))
		}

		var last int64
		for k, xid := range xids {
			r := c.Recv()
			require.Equal(t, xid, r.Xid, "reply %d: Xid", k)
			require.Equal(t, wire.CodeOK, r.Err, "reply %d: Err", k)
			require.GreaterOrEqual(t, r.Zxid, last, "reply %d: Zxid", k)
			last = r.Zxid
			if k%2 == 1 {
				got, _ := wiretest.Data(t, r)
				require.Equal(t, uint32(k/2), binary.BigEndian.Uint32([]byte(got)), "value read after write %d", k/2)
			}
		}
	}
}

// conformReadYourWrites checks that a new session on any server sees all previously acknowledged writes.
func conformReadYourWrites(t *testing.T, s *conformanceCluster) {
	c := s.connect(t, 0)
	path := s.createRoot(t, c)
	for k := range 30 {
		set := c.Must(wire.OpSetData, &wire.SetDataRequest{Path: path, Data: []byte{byte(k)}, Version: -1})
		later := s.connect(t, 1+k%2)
		got, _ := wiretest.Data(t, later.Must(wire.OpGetData, wiretest.Read(path)))
		require.Equal(t, string([]byte{byte(k)}), got, "data in a session opened after zxid 0x%x", set.Zxid)
		later.Must(wire.OpCloseSession, nil)
	}
}
