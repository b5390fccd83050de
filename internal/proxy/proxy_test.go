package proxy_test

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/proxy"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

type rawBody []byte

func (r rawBody) Append(b []byte) []byte { return append(b, r...) }

// The test acts as the server, because a real server closes the connection when it gets an unknown operation.
func TestProxyForwardsUnknownFramesUnchanged(t *testing.T) {
	t.Parallel()
	random := rand.NewChaCha8([32]byte{})
	noise := func(n int) rawBody {
		b := make(rawBody, n)
		random.Read(b)
		return b
	}

	requests := wire.Frame(&wire.ConnectRequest{Timeout: 1, Password: noise(16), HasReadOnly: true}, noise(3))
	replies := wire.Frame(&wire.ConnectResponse{Timeout: 1, SessionID: 7, Password: noise(16)}, noise(5))
	for i, size := range []int{0, 1, 100, 32<<10 - 12, 32 << 10, 3 << 20, 9} {
		xid := int32(i + 1)
		requests = append(requests, wire.Frame(&wire.RequestHeader{Xid: xid, Op: 500}, noise(size))...)
		replies = append(replies, wire.Frame(&wire.ReplyHeader{Xid: xid, Zxid: -3, Err: -999}, noise(size))...)
	}

	unknownPart := rawBody(wire.AppendMultiHeader(nil, 503, false, -1))
	requests = append(requests, wire.Frame(&wire.RequestHeader{Xid: 20, Op: wire.OpMulti}, unknownPart, noise(40))...)
	replies = append(replies, wire.Frame(&wire.ReplyHeader{Xid: 20}, noise(11))...)
	replies = append(replies, wire.Frame(&wire.ReplyHeader{Xid: 99}, noise(2))...) // a reply without a request

	l := testport.Listen(t)
	defer l.Close()
	f := startProxy(t, l.Addr().String(), proxy.Config{KeepValues: true})
	c := f.dial()
	go c.Conn.Write(requests)

	server, err := l.Accept()
	require.NoError(t, err)
	got := make([]byte, len(requests))
	must.Get(io.ReadFull(server, got))(t)
	require.True(t, bytes.Equal(got, requests), "the server must receive exactly the bytes that the client sent")

	go func() {
		server.Write(replies)
		server.Close()
	}()
	require.True(t, bytes.Equal(must.Get(io.ReadAll(c.Conn))(t), replies), "the client must receive exactly the bytes that the server sent")

	r := awaitEvent(f, func(r *traffic.Request) bool { return r.Xid == 3 })
	assert.Equal(t, "op500", traffic.OpName(r.Op), "traced operation")
	assert.Equal(t, "-999", r.Result(&r.Step), "traced result")
	assert.Empty(t, r.Path, "traced path")
	assert.Nil(t, r.Value, "traced value")
	assert.Equal(t, 112, r.Sent, "bytes sent")
	assert.Equal(t, 120, r.Received, "bytes received")
}

func TestMalformedFrameClosesOnlyItsConnection(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{})
	bystander := f.connect()
	for name, k := range map[string]struct {
		session bool
		bytes   string
		problem string
	}{
		"oversized":      {true, "\x7f\x00\x00\x00", "frame of 2130706432 bytes announced"},
		"negative":       {true, "\xff\xff\xff\xf0", "frame of -16 bytes announced"},
		"no header":      {true, "\x00\x00\x00\x02ab", "bad frame: record is cut short"},
		"garbled body":   {true, string(wire.Frame(&wire.RequestHeader{Xid: 1, Op: wire.OpCreate}, rawBody("garbage"))), "create: record holds an impossible length"},
		"second connect": {true, string(wire.Frame(&wire.RequestHeader{Xid: 1, Op: wire.OpCreateSession})), "second connect request"},
		"no connect":     {false, "\x00\x00\x00\x03abc", "it is no connect request"},
		"HTTP":           {false, "GET / HTTP/1.1\r\n\r\n", "frame of 1195725856 bytes announced"},
		"TLS":            {false, "\x16\x03\x01\x02\x00", "a client has tried TLS"},
	} {
		c := f.dial()
		if k.session {
			c = f.connect()
		}

		io.WriteString(c.Conn, k.bytes)
		requireClosed(t, c)

		awaitEvent(f, func(s *traffic.SessionChange) bool {
			return s.State == traffic.Disconnected && s.Client == c.Conn.LocalAddr().String()
		})
		_, problems := f.seen()
		assert.Contains(t, problems[len(problems)-1], k.problem, "warning for the case %q", name)
		bystander.Must(wire.OpExists, wiretest.Read(f.root))
	}
}

func TestProxyLogsFinalRequestEvenIfClientHasDisconnected(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{})
	c := f.connect()
	c.Send(wire.OpCloseSession, nil)
	c.Conn.Close()
	assert.Equal(t, c.Resp.SessionID, f.awaitState(traffic.Closed).Session, "closed session in the trace")
}

func TestAuthRequestsAndWatchEventsAreTraced(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{})
	c := f.connect()

	login := wire.Frame(&wire.RequestHeader{Xid: wire.XidAuth, Op: wire.OpAuth}, &wire.AuthRequest{Scheme: "digest", Auth: []byte("u:p")})
	c.Conn.Write(slices.Concat(wire.Frame(&wire.RequestHeader{Xid: 77, Op: wire.OpCreate}, f.create("/a")), login, login))
	for range 3 { // ignore the order, because Apache ZooKeeper replies to auth requests first
		c.Recv()
	}

	c.Must(wire.OpGetData, wiretest.ReadWatch(f.root+"/a"))
	f.direct.Must(wire.OpDelete, &wire.DeleteRequest{Path: f.root + "/a", Version: -1})
	c.Event()

	events, _ := f.seen()
	var got []string
	for _, event := range events {
		switch e := event.(type) {
		case *traffic.Request:
			got = append(got, traffic.OpName(e.Op)+" "+e.Result(&e.Step)+" "+strings.TrimPrefix(e.Created, f.root))
		case *traffic.Notification:
			got = append(got, traffic.EventName(e.Type)+" "+strings.TrimPrefix(e.Path, f.root))
		}
	}
	slices.Sort(got)
	assert.Equal(t, []string{"NodeDeleted /a", "auth ok ", "auth ok ", "connect ok ", "create ok /a", "getData ok "}, got, "traced events")
}

func TestReadOnlyProxyRejectsWritesAndUnknownOperations(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{ReadOnly: true})
	f.direct.Must(wire.OpCreate, f.create("/a"))
	c, path := f.connect(), f.root+"/a"
	check := wire.MultiOp{Op: wire.OpCheck, Path: path}

	for op, body := range map[wire.Op]wire.Record{
		wire.OpCreate: f.create("/b"), wire.OpCreate2: f.create("/b"), wire.OpCreateContainer: f.create("/b"),
		wire.OpCreateTTL:       &wire.CreateTTLRequest{CreateRequest: *f.create("/b")},
		wire.OpDelete:          &wire.DeleteRequest{Path: path},
		wire.OpDeleteContainer: &wire.PathRequest{Path: path},
		wire.OpSetData:         &wire.SetDataRequest{Path: path},
		wire.OpSetACL:          &wire.SetACLRequest{Path: path, ACL: wire.WorldACL()},
		wire.OpReconfig:        &wire.ReconfigRequest{Leaving: "9"},
		wire.OpMulti:           &wire.MultiRequest{Ops: []wire.MultiOp{check, {Op: wire.OpDelete, Path: path}}},
		wire.OpMultiRead:       &wire.MultiRequest{Ops: []wire.MultiOp{{Op: 503, Path: path}}},
		503:                    &wire.PathRequest{Path: path}, // ClickHouse Keeper's opcode for a recursive delete
	} {
		assert.Equal(t, wire.CodeNotReadOnly, c.Call(op, body).Err, "result of %v", op)
	}

	c.Must(wire.OpSync, &wire.PathRequest{Path: path})
	c.Must(wire.OpMulti, &wire.MultiRequest{Ops: []wire.MultiOp{check}})

	value, stat := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read(path)))
	assert.Equal(t, "v", value, "value after the rejected writes")
	assert.Zero(t, stat.Aversion, "ACL version after the rejected writes")
	assert.Empty(t, f.existing("/b"), "znodes created by the rejected writes")

	for word, want := range map[string]string{"srvr": "Zookeeper version", "srst": "read-only proxy"} {
		text, _ := wiretest.Word(f.addr, word)
		assert.Contains(t, text, want, "reply to %s", word)
	}
	c.Must(wire.OpCloseSession, nil)
}

func TestProxyHidesServerAddressesFromClientsThatWatchTheConfigZnode(t *testing.T) {
	testkind.Embedded(t, "a standalone Apache server has an empty configuration")
	t.Parallel()
	server := testzk.First(clustertest.New(t, clustertest.Size(3)).Servers())

	for chroot, addresses := range map[string]int{"": 3, "/test": 0} {
		f := startProxy(t, server, proxy.Config{Chroot: chroot})
		c := f.connect()
		followed, stat := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.ReadWatch("/zookeeper/config")))
		assert.Equal(t, addresses, strings.Count(followed, ";"), "client addresses in %q", followed)
		assert.Equal(t, addresses, strings.Count(followed, ";"+f.addr+"\n"), "proxy addresses in %q", followed)
		assert.Equal(t, 3, strings.Count(followed, ":participant"), "members in %q", followed)
		assert.EqualValues(t, len(followed), stat.DataLength, "DataLength of the rewritten configuration")

		read, _ := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read("/zookeeper/config")))
		assert.Contains(t, read, ";"+server, "configuration read without a watch")
	}
}

func TestProxyClosesConnectionWhenServerIsDown(t *testing.T) {
	t.Parallel()
	l := testport.Listen(t)
	l.Close()
	f := startProxy(t, l.Addr().String(), proxy.Config{})
	require.Error(t, f.dial().Hello(wire.ConnectRequest{}), "connect")
	assert.Regexp(t, "^"+regexp.QuoteMeta(l.Addr().String())+": ", f.awaitState(traffic.Disconnected).Reason, "reason for the disconnection")
}

func TestProxyRefusesToListenOnAddressOfUpstreamServer(t *testing.T) {
	t.Parallel()
	l := testport.Listen(t)
	l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	_, err := proxy.Listen([]string{l.Addr().String()}, []string{"localhost:" + port})
	assert.ErrorIs(t, err, proxy.ErrAddressOfServer, "Listen")
}
