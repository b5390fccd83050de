package proxy_test

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/proxy"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

type rawBody []byte

func (r rawBody) Append(b []byte) []byte { return append(b, r...) }

// TestEveryByteIsPassedOn has a scripted server, since a real one closes the connection at an unknown operation.
func TestEveryByteIsPassedOn(t *testing.T) {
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
	replies = append(replies, wire.Frame(&wire.ReplyHeader{Xid: 99}, noise(2))...) // that nobody has asked for

	l := testport.Listen(t)
	defer l.Close()
	f := inFrontOf(t, l.Addr().String(), proxy.Config{KeepValues: true})
	c := f.dial()
	go c.Conn.Write(requests)
	server, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	got := make([]byte, len(requests))
	if _, err := io.ReadFull(server, got); err != nil || !bytes.Equal(got, requests) {
		t.Fatalf("the server got other bytes: %v", err)
	}
	go func() {
		server.Write(replies)
		server.Close()
	}()
	if got, err = io.ReadAll(c.Conn); err != nil || !bytes.Equal(got, replies) {
		t.Fatalf("the client got other bytes: %v", err)
	}
	r := awaitEvent(f, func(r *traffic.Request) bool { return r.Xid == 3 })
	if traffic.OpName(r.Op) != "op500" || r.Result(&r.Step) != "-999" || r.Path != "" || r.Value != nil || r.Sent != 112 || r.Received != 120 {
		t.Errorf("the trace has %+v", r)
	}
}

func TestBadFrameEndsOnlyItsConnection(t *testing.T) {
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
		wantNoReply(t, c)
		awaitEvent(f, func(s *traffic.SessionChange) bool {
			return s.State == traffic.Disconnected && s.Client == c.Conn.LocalAddr().String()
		})
		if _, problems := f.seen(); !strings.Contains(problems[len(problems)-1], k.problem) {
			t.Errorf("%s: the proxy says %q", name, problems)
		}
		bystander.Must(wire.OpExists, wiretest.Read(f.root))
	}
}

func TestLastRequestOfAClientThatHangsUpIsReported(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{})
	c := f.connect()
	c.Send(wire.OpCloseSession, nil)
	c.Conn.Close()
	if change := f.awaitState(traffic.Closed); change.Session != c.Resp.SessionID {
		t.Errorf("the trace has %+v", change)
	}
}

func TestLoginsAndWatchesAreReported(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{})
	c := f.connect()
	login := wire.Frame(&wire.RequestHeader{Xid: wire.XidAuth, Op: wire.OpAuth}, &wire.AuthRequest{Scheme: "digest", Auth: []byte("u:p")})
	c.Conn.Write(slices.Concat(wire.Frame(&wire.RequestHeader{Xid: 77, Op: wire.OpCreate}, f.create("/a")), login, login))
	for range 3 { // Apache answers the logins first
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
	if want := []string{"NodeDeleted /a", "auth ok ", "auth ok ", "connect ok ", "create ok /a", "getData ok "}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestReadOnlyProxyRefusesAllThatMayWrite(t *testing.T) {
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
		503:                    &wire.PathRequest{Path: path}, // ClickHouse Keeper removes a subtree
	} {
		if r := c.Call(op, body); r.Err != wire.CodeNotReadOnly {
			t.Errorf("%v got %v", op, r.Err)
		}
	}
	c.Must(wire.OpSync, &wire.PathRequest{Path: path})
	c.Must(wire.OpMulti, &wire.MultiRequest{Ops: []wire.MultiOp{check}})
	if value, stat := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read(path))); value != "v" || stat.Aversion != 0 || f.exists("/b") {
		t.Error("a write has passed")
	}
	for word, want := range map[string]string{"srvr": "Zookeeper version", "srst": "read-only proxy"} {
		if text, _ := wiretest.Word(f.addr, word); !strings.Contains(text, want) {
			t.Errorf("%s got %q", word, text)
		}
	}
	c.Must(wire.OpCloseSession, nil)
}

func TestClientThatFollowsTheServersLearnsOnlyTheProxy(t *testing.T) {
	testkind.Embedded(t, "one server of Apache has an empty configuration")
	t.Parallel()
	server := clustertest.First(clustertest.New(t, clustertest.Size(3)).Servers())
	for chroot, addresses := range map[string]int{"": 3, "/test": 0} {
		f := inFrontOf(t, server, proxy.Config{Chroot: chroot})
		c := f.connect()
		followed, stat := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.ReadWatch("/zookeeper/config")))
		if strings.Count(followed, ";") != addresses || strings.Count(followed, ";"+f.addr+"\n") != addresses ||
			strings.Count(followed, ":participant") != 3 || int(stat.DataLength) != len(followed) {
			t.Errorf("with a watch and the chroot %q the client reads %q, %+v", chroot, followed, stat)
		}
		if read, _ := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read("/zookeeper/config"))); !strings.Contains(read, ";"+server) {
			t.Errorf("without a watch the client reads %q", read)
		}
	}
}

func TestServerThatIsDownClosesTheConnection(t *testing.T) {
	t.Parallel()
	l := testport.Listen(t)
	l.Close()
	f := inFrontOf(t, l.Addr().String(), proxy.Config{})
	if f.dial().Hello(wire.ConnectRequest{}) == nil {
		t.Fatal("the connect request was answered")
	}
	if change := f.awaitState(traffic.Disconnected); !strings.HasPrefix(change.Reason, l.Addr().String()+": ") {
		t.Errorf("the trace has %+v", change)
	}
}

func TestProxyDoesNotListenInThePlaceOfAServer(t *testing.T) {
	t.Parallel()
	l := testport.Listen(t)
	l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	_, err := proxy.Listen([]string{l.Addr().String()}, []string{"localhost:" + port})
	if !errors.Is(err, proxy.ErrAddressOfServer) {
		t.Errorf("got %v", err)
	}
}
