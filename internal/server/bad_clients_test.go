package server_test

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// TestUnknownOpcodeReturnsUnimplementedAndClosesConnection checks that the server replies with Unimplemented and closes
// the connection, as Apache ZooKeeper does.
func TestUnknownOpcodeReturnsUnimplementedAndClosesConnection(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	for _, op := range []wire.Op{500, wire.OpCheck, wire.OpAttach, wire.OpCreateSession, wire.OpDeleteContainer} {
		bad := wiretest.Connect(t, e.clients[0], sessionMillis)
		r := bad.Call(op, &wire.PathRequest{Path: "/"})
		assert.Equal(t, wire.CodeUnimplemented, r.Err, "reply to %v: Err", op)
		assert.Equal(t, int64(-1), r.Zxid, "reply to %v: Zxid", op)
		assert.Empty(t, r.Body, "reply to %v: Body", op)
		bad.Closed()
	}
}

// TestMalformedRequestFailsWithoutClosingConnection checks that an undecodable request body fails with MarshallingError
// and leaves the connection open.
func TestMalformedRequestFailsWithoutClosingConnection(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	for op, body := range map[wire.Op]rawRecord{
		wire.OpGetData: {0, 0, 0, 99}, wire.OpSetWatches: {0, 0, 0, 0, 0, 0, 0, 0, 0x7f, 0xff, 0xff, 0xff}, wire.OpMultiRead: {0, 0, 0, 1, 0, 0},
		wire.OpAddWatch: {0, 0, 0, 1}, wire.OpSetACL: {0, 0, 0, 1, '/', 0x7f}, wire.OpCreate: {1}, wire.OpMulti: {0, 0, 0, 1}, wire.OpReconfig: {},
	} {
		assert.Equal(t, wire.CodeMarshallingError, c.Call(op, body).Err, "reply to a malformed %v", op)
	}
	c.Must(wire.OpExists, wiretest.Read("/"))
}

func TestServerDisconnectsOnlyTheClientThatSendsInvalidBytes(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	good := wiretest.Connect(t, e.clients[0], sessionMillis)

	hello := wire.Frame(&wire.ConnectRequest{Timeout: sessionMillis, Password: make([]byte, 16)})
	for name, b := range map[string][]byte{
		"unknown command":              []byte("xxxx"),
		"http":                         []byte("GET / HTTP/1.1\r\nHost: a\r\n\r\n"),
		"negative length":              {0xff, 0xff, 0xff, 0xff},
		"giant length":                 {0x7f, 0xff, 0xff, 0xff},
		"truncated handshake":          {0, 0, 0, 2, 1, 2},
		"giant length after handshake": append(bytes.Clone(hello), 0x7f, 0, 0, 0),
		"truncated header":             append(bytes.Clone(hello), 0, 0, 0, 3, 1, 2, 3),
		"over jute.maxbuffer":          append(bytes.Clone(hello), binary.BigEndian.AppendUint32(nil, wire.DefaultMaxFrame+1)...),
	} {
		t.Run(name, func(t *testing.T) {
			c := must.Get(wiretest.Dial(t, e.clients[0]))(t)
			defer c.Conn.Close()
			must.Get(c.Conn.Write(b))(t)
			_, err := io.ReadAll(c.Conn)
			if err != nil {
				require.ErrorContains(t, err, "reset", "the server must close or reset the connection")
			}
		})
	}

	good.Must(wire.OpExists, wiretest.Read("/"))
}

type rawRecord []byte

func (r rawRecord) Append(b []byte) []byte { return append(b, r...) }

// TestServerDoesNotAllocateWholeFrameBeforeItsDataArrives opens 500 connections that each announce a 1 MiB frame but
// send only one byte. The server must not allocate the announced size.
func TestServerDoesNotAllocateWholeFrameBeforeItsDataArrives(t *testing.T) {
	e := startEnsemble(t, 1, tick)
	wiretest.Connect(t, e.clients[0], sessionMillis)
	before := heapInUse()

	var conns []net.Conn
	for range 500 {
		nc := must.Get(net.Dial("tcp", e.clients[0]))(t)
		conns = append(conns, nc)
		must.Get(nc.Write([]byte{0, 0x0f, 0xff, 0xff, 1}))(t)
	}
	wiretest.Connect(t, e.clients[0], sessionMillis) // a round trip gives the server time to read the earlier connections

	assert.LessOrEqual(t, int64(heapInUse())-int64(before), int64(200<<20), "heap growth in bytes after 500 announced frames")

	for _, nc := range conns {
		nc.Close()
	}
}

func heapInUse() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapInuse
}

// TestServerMemoryStaysBoundedIfClientNeverReadsReplies checks that unread replies neither exhaust the server's memory
// nor block other clients.
func TestServerMemoryStaysBoundedIfClientNeverReadsReplies(t *testing.T) {
	// This test is not parallel, because it measures the heap of the whole process.
	e := startEnsemble(t, 1, tick)
	good := wiretest.Connect(t, e.clients[0], sessionMillis)
	good.Must(wire.OpCreate, wiretest.Create("/big", strings.Repeat("x", 500_000), 0))
	nonReader := wiretest.Connect(t, e.clients[0], sessionMillis)

	before := heapInUse()
	_ = nonReader.Conn.SetWriteDeadline(time.Now().Add(2 * time.Second))
	frame := wire.Frame(&wire.RequestHeader{Xid: 1, Op: wire.OpGetData}, wiretest.Read("/big"))
	for range 20_000 {
		if _, err := nonReader.Conn.Write(frame); err != nil {
			break // the server has stopped reading, as it should
		}
	}

	assert.LessOrEqual(t, int64(heapInUse())-int64(before), int64(64<<20), "heap growth in bytes with unread replies")
	good.Must(wire.OpSetData, &wire.SetDataRequest{Path: "/big", Version: -1})
}

func TestServerClosesConnectionOnOversizedRequest(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/big", strings.Repeat("x", 1_048_000), 0))
	big := wire.Frame(&wire.RequestHeader{Xid: 9, Op: wire.OpSetData}, &wire.SetDataRequest{Path: "/big", Data: make([]byte, 1_048_577), Version: -1})
	// The server may reset the connection during the write. Wine does not always wake a blocked writer then.
	go func() { _, _ = c.Conn.Write(big) }()
	c.Closed()
}
