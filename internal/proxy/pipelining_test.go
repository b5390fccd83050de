package proxy_test

import (
	"bytes"
	"io"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/proxy"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
)

// When the proxy drops the reply to a request, it must drop all later requests pipelined on that connection. Otherwise,
// timing would decide how many of them reach the server, and a failure could not be reproduced.
func TestProxyDiscardsPipelinedRequestsAfterDroppingAReply(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "lose-reply create /*/b", "error NoAuth create /*/d")
	c := f.connect()

	f.pipelineCreates(c, "/a", "/b", "/c", "/d")
	assertReply(t, c, 1, wire.CodeOK)
	requireClosed(t, c)
	assert.Equal(t, []string{"/a", "/b"}, f.existing("/a", "/b", "/c"), "created znodes")

	r := f.awaitRequest("/d")
	assert.True(t, r.Lost, "Lost in the trace")
	assert.Empty(t, r.Fault, "Fault in the trace")
}

// The test acts as the server, so that it can read requests without replying to them.
func TestUnansweredRequestsCauseBackpressure(t *testing.T) {
	t.Parallel()
	const limit, sent = 32, 34 // both constants count requests of 1 MiB each
	l := testport.Listen(t)
	defer l.Close()
	f := startProxy(t, l.Addr().String(), proxy.Config{})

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
	require.NoError(t, err)
	defer server.Close()
	must.Get(io.CopyN(io.Discard, server, int64(len(hello)+limit*len(request))))(t)

	server.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
	if _, err := server.Read(make([]byte, 1)); !os.IsTimeout(err) {
		t.Fatalf("read after %d unanswered requests: got %v, want a timeout", limit, err)
	}

	server.SetReadDeadline(time.Now().Add(testwait.Timeout))
	server.Write(wire.Frame(&wire.ConnectResponse{Timeout: sessionTimeout, SessionID: 7}))
	server.Write(bytes.Repeat(wire.Frame(&wire.ReplyHeader{Xid: 1}), sent-limit))
	_, err = io.CopyN(io.Discard, server, int64((sent-limit)*len(request)))
	require.NoError(t, err, "read the remaining requests after replying")

	c.Conn.Close()
	server.Close()
	f.awaitState(traffic.Disconnected)
}
