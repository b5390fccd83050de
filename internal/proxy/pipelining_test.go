package proxy_test

import (
	"bytes"
	"io"
	"os"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/proxy"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/ops/wire"
)

// Otherwise a race would decide which requests the server gets and the rules count, and no seed would repeat a run.
func TestRequestsBehindALostReplyReachNeitherTheServerNorTheRules(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "lose-reply create /*/b", "error NoAuth create /*/d")
	c := f.connect()
	f.sendTogether(c, "/a", "/b", "/c", "/d")
	if r := c.Recv(); r.Xid != 1 || r.Err != wire.CodeOK {
		t.Errorf("the request before the fault got %+v", r)
	}
	wantNoReply(t, c)
	if !f.exists("/a") || !f.exists("/b") || f.exists("/c") {
		t.Error("want only /a and /b")
	}
	if r := f.awaitRequest("/d"); !r.Lost || r.Fault != "" {
		t.Errorf("the trace has %+v", r)
	}
}

// The server is scripted, so that it reads all and answers when the test says so.
func TestUnansweredRequestsHoldTheirClientUpAtALimit(t *testing.T) {
	t.Parallel()
	const limit, sent = 32, 34 // requests of 1 MiB
	l := testport.Listen(t)
	defer l.Close()
	f := inFrontOf(t, l.Addr().String(), proxy.Config{})
	hello := wire.Frame(&wire.ConnectRequest{Timeout: sessionTimeout})
	request := wire.Frame(&wire.RequestHeader{Xid: 1, Op: wire.OpSetData}, &wire.SetDataRequest{Path: "/a", Data: make([]byte, 1<<20)})
	c := f.dial()
	go func() {
		c.Conn.Write(hello)
		for range sent {
			c.Conn.Write(request)
		}
	}()
	server, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if _, err := io.CopyN(io.Discard, server, int64(len(hello)+limit*len(request))); err != nil {
		t.Fatal(err)
	}
	server.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
	if _, err := server.Read(make([]byte, 1)); !os.IsTimeout(err) {
		t.Fatalf("the proxy has passed on more than %d unanswered requests: %v", limit, err)
	}
	server.SetReadDeadline(time.Now().Add(time.Minute))
	server.Write(wire.Frame(&wire.ConnectResponse{Timeout: sessionTimeout, SessionID: 7}))
	server.Write(bytes.Repeat(wire.Frame(&wire.ReplyHeader{Xid: 1}), sent-limit))
	if _, err := io.CopyN(io.Discard, server, int64((sent-limit)*len(request))); err != nil {
		t.Fatalf("after replies, the rest does not follow: %v", err)
	}
	c.Conn.Close()
	server.Close()
	f.awaitState(traffic.Disconnected)
}
