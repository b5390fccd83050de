package proxy_test

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/proxy"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// pipelineCreates sends a create request for each name without waiting for replies. The xids are 1, 2 and so on.
func (f *fixture) pipelineCreates(c *wiretest.Client, names ...string) {
	var frames []byte
	for i, name := range names {
		frames = append(frames, wire.Frame(&wire.RequestHeader{Xid: int32(i + 1), Op: wire.OpCreate}, f.create(name))...)
	}
	must.Get(c.Conn.Write(frames))(f.t)
}

// The proxy drops the second of three pipelined requests. The client must receive the reply to the first.
func TestProxyDeliversPendingRepliesBeforeDisconnecting(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "lose-request create /*/b")
	c := f.connect()

	f.pipelineCreates(c, "/a", "/b", "/c")
	assertReply(t, c, 1, wire.CodeOK)
	requireClosed(t, c)
	assert.Equal(t, []string{"/a"}, f.existing("/a", "/b", "/c"), "created znodes")

	r := f.awaitRequest("/b")
	assert.True(t, r.Lost, "Lost in the trace")
	assert.False(t, r.Answered, "Answered in the trace")
	assert.NotEmpty(t, r.Fault, "Fault in the trace")
}

func TestWriteIsAppliedAndSessionSurvivesWhenProxyDropsReply(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "lose-reply create once")
	c := f.connect()

	c.Send(wire.OpCreate2, wiretest.Create(f.root+"/a", "", wire.FlagEphemeral))
	requireClosed(t, c)

	next := must.Get(f.resume(c))(t)
	require.Equal(t, c.Resp.SessionID, next.Resp.SessionID, "resumed session")
	assert.Equal(t, wire.CodeNodeExists, next.Call(wire.OpCreate, f.create("/a")).Err, "second create")

	r := f.awaitRequest("/a")
	assert.True(t, r.Lost, "Lost in the trace")
	assert.True(t, r.Answered, "Answered in the trace")
	assert.Equal(t, wire.CodeOK, r.Code, "the server's result in the trace")
	f.awaitState(traffic.Resumed)
}

// The rule "lose-reply ... once" tells the proxy to drop the reply to one write. If the server rejects that write, the
// rule must stay active for the next successful write.
func TestRejectedWriteDoesNotUseUpOneShotFaultRule(t *testing.T) {
	t.Parallel()
	for _, op := range []wire.Op{wire.OpCreate, wire.OpMulti} {
		f := newFixture(t, proxy.Config{}, "lose-reply create /*/dir/* once")
		var write wire.Record = f.create("/dir/a")
		if op == wire.OpMulti {
			write = &wire.MultiRequest{Ops: []wire.MultiOp{{Op: wire.OpCreate, Create: *f.create("/dir/a")}}}
		}

		c := f.connect()
		c.Call(op, write) // the error reply is delivered

		c = f.connect()
		f.pipelineCreates(c, "/dir/none/a", "/dir", "/dir/b", "/behind")
		assertReply(t, c, 1, wire.CodeNoNode)
		assertReply(t, c, 2, wire.CodeOK)
		requireClosed(t, c)
		assert.Equal(t, []string{"/dir/b"}, f.existing("/dir/b", "/behind"), "created znodes after a rejected %v", op)

		f.connect().Must(wire.OpCreate, f.create("/dir/c"))
	}
}

func TestProxyKeepsForwardingPipelinedRequestsAfterAnErrorReply(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "lose-reply create /*/dir/* once", "delay 1ms create")
	c := f.connect()

	f.pipelineCreates(c, "/dir/a")
	assertReply(t, c, 1, wire.CodeNoNode)

	c = f.connect()
	f.pipelineCreates(c, "/dir/a", "/dir", "/dir/b")
	assertReply(t, c, 1, wire.CodeNoNode)
	assertReply(t, c, 2, wire.CodeOK)
	requireClosed(t, c) // the third reply is lost, although the delay rule matches it too
}

func TestClientCanReconnectAfterProxyDropsHandshakeReply(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "lose-reply connect once")
	assert.Error(t, f.dial().Hello(wire.ConnectRequest{Timeout: sessionTimeout}), "first connect")
	assert.NoError(t, f.dial().Hello(wire.ConnectRequest{Timeout: sessionTimeout}), "second connect")
}

func TestInjectedErrorPreservesReplyOrder(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "error NoAuth write every 2")
	c := f.connect()

	f.pipelineCreates(c, "/a", "/b", "/c")
	assertReply(t, c, 1, wire.CodeOK)
	assert.Empty(t, assertReply(t, c, 2, wire.CodeNoAuth).Body, "body of the error reply")
	assertReply(t, c, 3, wire.CodeOK)
	assert.Empty(t, f.existing("/b"), "znodes created by the rejected write")
}

func TestInjectedMultiErrorMatchesRealServerReply(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "error NodeExists create /*/b")
	multi := &wire.MultiRequest{}
	for _, name := range []string{"/a", "/b", "/c"} {
		multi.Ops = append(multi.Ops, wire.MultiOp{Op: wire.OpCreate, Create: *f.create(name)})
	}

	injected := f.connect().Call(wire.OpMulti, multi)
	f.direct.Must(wire.OpCreate, f.create("/b"))
	genuine := f.direct.Call(wire.OpMulti, multi)

	assert.Equal(t, genuine.Err, injected.Err, "result of the injected reply")
	assert.Equal(t, genuine.Body, injected.Body, "body of the injected reply")

	r := awaitEvent(f, func(r *traffic.Request) bool { return r.Op == wire.OpMulti })
	got := []string{r.Result(&r.Step), r.Result(&r.Parts[0]), r.Result(&r.Parts[1]), r.Result(&r.Parts[2])}
	assert.Equal(t, []string{"NodeExists", traffic.RolledBack, "NodeExists", traffic.RolledBack}, got, "results in the trace")
}

func TestInjectedErrorFailsOnlyTheMatchingReadsOfAMultiRead(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "error NoAuth getData /*/a", "error Throttled multi")
	f.direct.Must(wire.OpCreate, f.create("/a"))
	c := f.connect()

	reads := &wire.MultiRequest{Ops: []wire.MultiOp{{Op: wire.OpGetData, Path: f.root + "/a"}, {Op: wire.OpGetData, Path: f.root}}}
	assert.Equal(t, []wire.Code{wire.CodeNoAuth, wire.CodeOK}, resultCodes(t, c.Call(wire.OpMultiRead, reads)), "results of the reads")

	r := c.Call(wire.OpMulti, &wire.MultiRequest{Ops: []wire.MultiOp{{Op: wire.OpCheck, Path: f.root}}})
	assert.Equal(t, wire.CodeThrottled, r.Err, "an error that applies to the whole multi")
}

func TestInjectedSessionExpiryDisconnectsClientWithoutSendingWatchEvents(t *testing.T) {
	t.Parallel()
	for _, op := range []wire.Op{wire.OpCreate, wire.OpPing} {
		f := newFixture(t, proxy.Config{}, "expire create /*/late", "expire ping")
		c := f.connect()
		c.Must(wire.OpCreate, wiretest.Create(f.root+"/own", "", wire.FlagEphemeral))
		c.Must(wire.OpExists, wiretest.ReadWatch(f.root+"/own"))

		if op == wire.OpPing {
			c.Send(op, nil)
		} else {
			f.pipelineCreates(c, "/late", "/later")
		}
		requireClosed(t, c)

		assert.Empty(t, f.existing("/own", "/late", "/later"), "znodes after an expiry at %v", op)
		assert.LessOrEqual(t, must.Get(f.resume(c))(t).Resp.Timeout, int32(0), "granted timeout after an expiry at %v", op)
		f.awaitState(traffic.Expired)
	}
}

func TestInjectedDelayPostponesReplyButNotTheWrite(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "delay 1h create /*/b", "delay 30ms getData")
	c := f.connect()

	c.Must(wire.OpGetData, wiretest.Read(f.root))
	assert.GreaterOrEqual(t, f.awaitRequest("").Latency, 30*time.Millisecond, "latency of the delayed read")

	f.direct.Call(wire.OpExists, wiretest.ReadWatch(f.root+"/b"))
	f.pipelineCreates(c, "/a", "/b")
	f.direct.Event()
	c.Recv()
	requireNoFrameYet(t, c)

	c.Conn.Close()
	r := f.awaitRequest("/b")
	assert.True(t, r.Lost, "Lost in the trace, after the client disconnected")
	assert.True(t, r.Answered, "Answered in the trace")
	assert.Equal(t, "closed by the client", f.awaitState(traffic.Disconnected).Reason, "reason for the disconnection")
}

func requireNoFrameYet(t *testing.T, c *wiretest.Client) {
	t.Helper()
	c.Conn.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
	if frame, err := c.Frame(); !os.IsTimeout(err) {
		t.Fatalf("read a frame: got %q, %v; want a timeout", frame, err)
	}
}

// The proxy is configured to drop all traffic of one session. Other sessions must be unaffected.
func TestReconnectingDoesNotBypassSimulatedNetworkPartition(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "silence 1h create /*/a once")
	c, other := f.connect(), f.connect()
	c.Must(wire.OpGetChildren, wiretest.ReadWatch(f.root))

	c.Send(wire.OpCreate, f.create("/a"))
	f.awaitState(traffic.Silenced)
	other.Must(wire.OpCreate, f.create("/b"))
	requireNoFrameYet(t, c)

	next := f.dial()
	next.Conn.Write(wire.Frame(&wire.ConnectRequest{Timeout: sessionTimeout, SessionID: c.Resp.SessionID, Password: c.Resp.Password}))
	awaitEvent(f, func(r *traffic.Request) bool { return r.Op == wire.OpCreateSession && r.Lost })
	requireNoFrameYet(t, next)
	assert.Empty(t, f.existing("/a"), "znodes created by the silenced session")
}

func TestWriteSucceedsAfterBriefNetworkStall(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "silence 50ms create")
	c := f.connect()
	c.Must(wire.OpCreate, f.create("/a"))
	assert.GreaterOrEqual(t, f.awaitRequest("/a").Latency, 50*time.Millisecond, "latency of the create")
	assert.Equal(t, c.Resp.SessionID, must.Get(f.resume(c))(t).Resp.SessionID, "session resumed after the silence")
}
