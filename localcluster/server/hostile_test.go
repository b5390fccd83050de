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

	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// TestUnknownOperation: an unknown operation is answered with -6 and ends the connection, as in Apache ZooKeeper.
func TestUnknownOperation(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	for _, op := range []wire.Op{500, wire.OpCheck, wire.OpAttach, wire.OpCreateSession, wire.OpDeleteContainer} {
		bad := wiretest.Connect(t, e.clients[0], lives)
		if r := bad.Call(op, &wire.PathRequest{Path: "/"}); r.Err != wire.CodeUnimplemented || r.Zxid != -1 || len(r.Body) != 0 {
			t.Errorf("%v: %+v, want error -6 with zxid -1", op, r)
		}
		bad.Closed()
	}
}

// TestMalformedRequest: a request whose body cannot be read is answered with -5, and the
// connection goes on.
func TestMalformedRequest(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	c := wiretest.Connect(t, e.clients[0], lives)
	for op, body := range map[wire.Op]raw{
		wire.OpGetData: {0, 0, 0, 99}, wire.OpSetWatches: {0, 0, 0, 0, 0, 0, 0, 0, 0x7f, 0xff, 0xff, 0xff}, wire.OpMultiRead: {0, 0, 0, 1, 0, 0},
		wire.OpAddWatch: {0, 0, 0, 1}, wire.OpSetACL: {0, 0, 0, 1, '/', 0x7f}, wire.OpCreate: {1}, wire.OpMulti: {0, 0, 0, 1}, wire.OpReconfig: {},
	} {
		if r := c.Call(op, body); r.Err != wire.CodeMarshallingError {
			t.Errorf("%v: %+v", op, r)
		}
	}
	c.Must(wire.OpExists, wiretest.Read("/"))
}

func TestHostileBytes(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	good := wiretest.Connect(t, e.clients[0], lives)
	hello := wire.Frame(&wire.ConnectRequest{Timeout: lives, Password: make([]byte, 16)})
	for name, b := range map[string][]byte{
		"unknown word":        []byte("xxxx"),
		"http":                []byte("GET / HTTP/1.1\r\nHost: a\r\n\r\n"),
		"negative length":     {0xff, 0xff, 0xff, 0xff},
		"giant length":        {0x7f, 0xff, 0xff, 0xff},
		"short hello":         {0, 0, 0, 2, 1, 2},
		"giant after hello":   append(bytes.Clone(hello), 0x7f, 0, 0, 0),
		"half header":         append(bytes.Clone(hello), 0, 0, 0, 3, 1, 2, 3),
		"over jute.maxbuffer": append(bytes.Clone(hello), binary.BigEndian.AppendUint32(nil, wire.DefaultMaxFrame+1)...),
	} {
		t.Run(name, func(t *testing.T) {
			c, err := wiretest.Dial(t, e.clients[0])
			if err != nil {
				t.Fatal(err)
			}
			defer c.Conn.Close()
			if _, err := c.Conn.Write(b); err != nil {
				t.Fatal(err)
			}
			if _, err := io.ReadAll(c.Conn); err != nil && !strings.Contains(err.Error(), "reset") {
				t.Fatalf("the connection was not ended: %v", err)
			}
		})
	}
	good.Must(wire.OpExists, wiretest.Read("/"))
}

type raw []byte

func (r raw) Append(b []byte) []byte { return append(b, r...) }

// TestAnnouncedFramesCostNothing: a thousand connections that announce a megabyte and send nothing do not make the
// server allocate a gigabyte.
func TestAnnouncedFramesCostNothing(t *testing.T) {
	e := startEnsemble(t, 1, tick)
	wiretest.Connect(t, e.clients[0], lives)
	before := heap()
	var conns []net.Conn
	for range 500 {
		nc, err := net.Dial("tcp", e.clients[0])
		if err != nil {
			t.Fatal(err)
		}
		conns = append(conns, nc)
		if _, err := nc.Write([]byte{0, 0x0f, 0xff, 0xff, 1}); err != nil {
			t.Fatal(err)
		}
	}
	wiretest.Connect(t, e.clients[0], lives) // the server has had its turn
	if grown := int64(heap()) - int64(before); grown > 200<<20 {
		t.Errorf("500 announced frames of 1 MiB cost %d MiB", grown>>20)
	}
	for _, nc := range conns {
		nc.Close()
	}
}

func heap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapInuse
}

// TestClientThatNeverReads: a client that reads no replies has to wait, and no other client does.
func TestClientThatNeverReads(t *testing.T) {
	// Not parallel: it measures the heap of the whole process.
	e := startEnsemble(t, 1, tick)
	good := wiretest.Connect(t, e.clients[0], lives)
	good.Must(wire.OpCreate, wiretest.Create("/big", strings.Repeat("x", 500_000), 0))
	mute := wiretest.Connect(t, e.clients[0], lives)
	before := heap()
	_ = mute.Conn.SetWriteDeadline(time.Now().Add(2 * time.Second))
	frame := wire.Frame(&wire.RequestHeader{Xid: 1, Op: wire.OpGetData}, wiretest.Read("/big"))
	for range 20_000 {
		if _, err := mute.Conn.Write(frame); err != nil {
			break // the server has stopped reading, as it should
		}
	}
	if grown := int64(heap()) - int64(before); grown > 64<<20 {
		t.Errorf("a client that never reads cost %d MiB", grown>>20)
	}
	good.Must(wire.OpSetData, &wire.SetDataRequest{Path: "/big", Version: -1})
}

func TestFrameLimit(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	c := wiretest.Connect(t, e.clients[0], lives)
	c.Must(wire.OpCreate, wiretest.Create("/big", strings.Repeat("x", 1_048_000), 0))
	// The server may end the connection before the frame is out.
	_, _ = c.Conn.Write(wire.Frame(&wire.RequestHeader{Xid: 9, Op: wire.OpSetData}, &wire.SetDataRequest{Path: "/big", Data: make([]byte, 1_048_577), Version: -1}))
	c.Closed()
}
