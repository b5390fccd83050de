package proxy_test

import (
	"bytes"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/proxy"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// sendTogether sends creates in one piece, with the xids 1, 2 and so on.
func (f *fixture) sendTogether(c *wiretest.Client, names ...string) {
	var frames []byte
	for i, name := range names {
		frames = append(frames, wire.Frame(&wire.RequestHeader{Xid: int32(i + 1), Op: wire.OpCreate}, f.create(name))...)
	}
	if _, err := c.Conn.Write(frames); err != nil {
		f.t.Fatal(err)
	}
}

func TestLostRequestEndsTheConnectionExactlyThere(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "lose-request create /*/b")
	c := f.connect()
	f.sendTogether(c, "/a", "/b", "/c")
	if r := c.Recv(); r.Xid != 1 || r.Err != wire.CodeOK {
		t.Errorf("the request before the fault got %+v", r)
	}
	wantNoReply(t, c)
	if !f.exists("/a") || f.exists("/b") || f.exists("/c") {
		t.Error("want only /a")
	}
	if r := f.awaitRequest("/b"); !r.Lost || r.Answered || r.Fault == "" {
		t.Errorf("the trace has %+v", r)
	}
}

func TestLostReplyLeavesTheWriteAndTheSession(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "lose-reply create once")
	c := f.connect()
	c.Send(wire.OpCreate2, wiretest.Create(f.root+"/a", "", wire.FlagEphemeral))
	wantNoReply(t, c)
	next, err := f.resume(c)
	if err != nil || next.Resp.SessionID != c.Resp.SessionID {
		t.Fatal(next.Resp, err)
	}
	if r := next.Call(wire.OpCreate, f.create("/a")); r.Err != wire.CodeNodeExists {
		t.Errorf("the second create got %v", r.Err)
	}
	if r := f.awaitRequest("/a"); !r.Lost || !r.Answered || r.Code != wire.CodeOK {
		t.Errorf("the trace has %+v", r)
	}
	f.awaitState(traffic.Resumed)
}

func TestRefusedWriteDoesNotUseUpOnce(t *testing.T) {
	t.Parallel()
	for _, op := range []wire.Op{wire.OpCreate, wire.OpMulti} {
		f := newFixture(t, proxy.Config{}, "lose-reply create /*/dir/* once")
		var write wire.Record = f.create("/dir/a")
		if op == wire.OpMulti {
			write = &wire.MultiRequest{Ops: []wire.MultiOp{{Op: wire.OpCreate, Create: *f.create("/dir/a")}}}
		}
		c := f.connect()
		c.Send(op, write)
		wantNoReply(t, c)
		c = f.connect()
		c.Call(op, write) // the second refusal arrives, or the client would try for ever
		f.sendTogether(c, "/dir/none/a", "/dir", "/dir/b", "/behind")
		if c.Recv().Err != wire.CodeNoNode || c.Recv().Err != wire.CodeOK {
			t.Errorf("%v: the requests before the fault have wrong replies", op)
		}
		wantNoReply(t, c)
		if !f.exists("/dir/b") || f.exists("/behind") {
			t.Errorf("%v: want /dir/b, and not /behind", op)
		}
		f.connect().Must(wire.OpCreate, f.create("/dir/c"))
	}
}

func TestRequestsBehindARefusalThatArrivesGoOn(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "lose-reply create /*/dir/* once", "delay 1ms create")
	c := f.connect()
	f.sendTogether(c, "/dir/a")
	wantNoReply(t, c)
	c = f.connect()
	f.sendTogether(c, "/dir/a", "/dir", "/dir/b")
	if c.Recv().Err != wire.CodeNoNode || c.Recv().Err != wire.CodeOK {
		t.Error("the requests before the fault have wrong replies")
	}
	wantNoReply(t, c) // although the later rule has delayed it
}

func TestLostReplyToConnect(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "lose-reply connect once")
	if f.dial().Hello(wire.ConnectRequest{Timeout: sessionTimeout}) == nil {
		t.Error("the first connect was answered")
	}
	if err := f.dial().Hello(wire.ConnectRequest{Timeout: sessionTimeout}); err != nil {
		t.Error(err)
	}
}

func TestErrorKeepsItsPlaceAmongTheReplies(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "error NoAuth write every 2")
	c := f.connect()
	f.sendTogether(c, "/a", "/b", "/c")
	for i, want := range []wire.Code{wire.CodeOK, wire.CodeNoAuth, wire.CodeOK} {
		if r := c.Recv(); r.Xid != int32(i+1) || r.Err != want || (want != wire.CodeOK && len(r.Body) > 0) {
			t.Errorf("reply %d is %+v, want %v", i+1, r, want)
		}
	}
	if f.exists("/b") {
		t.Error("the refused write was applied")
	}
}

func TestErrorOfAPartLooksLikeTheServersOwn(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "error NodeExists create /*/b")
	multi := &wire.MultiRequest{}
	for _, name := range []string{"/a", "/b", "/c"} {
		multi.Ops = append(multi.Ops, wire.MultiOp{Op: wire.OpCreate, Create: *f.create(name)})
	}
	injected := f.connect().Call(wire.OpMulti, multi)
	f.direct.Must(wire.OpCreate, f.create("/b"))
	if own := f.direct.Call(wire.OpMulti, multi); injected.Err != own.Err || !bytes.Equal(injected.Body, own.Body) {
		t.Errorf("the proxy answers %+v, the server %+v", injected, own)
	}
	r := awaitEvent(f, func(r *traffic.Request) bool { return r.Op == wire.OpMulti })
	got := []string{r.Result(&r.Step), r.Result(&r.Parts[0]), r.Result(&r.Parts[1]), r.Result(&r.Parts[2])}
	if !slices.Equal(got, []string{"NodeExists", traffic.RolledBack, "NodeExists", traffic.RolledBack}) {
		t.Errorf("the trace has %q", got)
	}
}

func TestErrorFailsOnlyTheMatchingReadsOfAMultiRead(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "error NoAuth getData /*/a", "error Throttled multi")
	f.direct.Must(wire.OpCreate, f.create("/a"))
	c := f.connect()
	reads := &wire.MultiRequest{Ops: []wire.MultiOp{{Op: wire.OpGetData, Path: f.root + "/a"}, {Op: wire.OpGetData, Path: f.root}}}
	if codes := resultCodes(t, c.Call(wire.OpMultiRead, reads)); !slices.Equal(codes, []wire.Code{wire.CodeNoAuth, wire.CodeOK}) {
		t.Errorf("the reads got %v", codes)
	}
	if r := c.Call(wire.OpMulti, &wire.MultiRequest{Ops: []wire.MultiOp{{Op: wire.OpCheck, Path: f.root}}}); r.Err != wire.CodeThrottled {
		t.Errorf("an error of the whole request is %+v", r)
	}
}

func TestExpireEndsTheSessionWithoutAnEvent(t *testing.T) {
	t.Parallel()
	for _, op := range []wire.Op{wire.OpCreate, wire.OpPing} {
		f := newFixture(t, proxy.Config{}, "expire create /*/late", "expire ping")
		c := f.connect()
		c.Must(wire.OpCreate, wiretest.Create(f.root+"/own", "", wire.FlagEphemeral))
		c.Must(wire.OpExists, wiretest.ReadWatch(f.root+"/own"))
		if op == wire.OpPing {
			c.Send(op, nil)
		} else {
			f.sendTogether(c, "/late", "/later")
		}
		wantNoReply(t, c)
		if f.exists("/own") || f.exists("/late") || f.exists("/later") {
			t.Errorf("%v: a znode of the session exists", op)
		}
		if next, err := f.resume(c); err != nil || next.Resp.Timeout > 0 {
			t.Errorf("%v: the session is resumed: %+v, %v", op, next.Resp, err)
		}
		f.awaitState(traffic.Expired)
	}
}

func TestDelayHoldsTheReplyOfAnAppliedWrite(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "delay 1h create /*/b", "delay 30ms getData")
	c := f.connect()
	c.Must(wire.OpGetData, wiretest.Read(f.root))
	if r := f.awaitRequest(""); r.Latency < 30*time.Millisecond {
		t.Errorf("the reply came after %v", r.Latency)
	}
	f.direct.Call(wire.OpExists, wiretest.ReadWatch(f.root+"/b"))
	f.sendTogether(c, "/a", "/b")
	f.direct.Event()
	c.Recv()
	wantNothingYet(t, c)
	c.Conn.Close()
	if r := f.awaitRequest("/b"); !r.Lost || !r.Answered || f.awaitState(traffic.Disconnected).Reason != "closed by the client" {
		t.Errorf("after the client has given up, the trace has %+v", r)
	}
}

func wantNothingYet(t *testing.T, c *wiretest.Client) {
	t.Helper()
	c.Conn.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
	if frame, err := c.Frame(); !os.IsTimeout(err) {
		t.Fatalf("got %q, %v; want nothing", frame, err)
	}
}

func TestSilenceCutsOneSessionOffAlsoWhenItReconnects(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "silence 1h create /*/a once")
	c, other := f.connect(), f.connect()
	c.Must(wire.OpGetChildren, wiretest.ReadWatch(f.root))
	c.Send(wire.OpCreate, f.create("/a"))
	f.awaitState(traffic.Silenced)
	other.Must(wire.OpCreate, f.create("/b"))
	wantNothingYet(t, c)
	next := f.dial()
	next.Conn.Write(wire.Frame(&wire.ConnectRequest{Timeout: sessionTimeout, SessionID: c.Resp.SessionID, Password: c.Resp.Password}))
	awaitEvent(f, func(r *traffic.Request) bool { return r.Op == wire.OpCreateSession && r.Lost })
	wantNothingYet(t, next)
	if f.exists("/a") {
		t.Error("the write has passed")
	}
}

func TestSilenceDeliversTheHeldWriteLate(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "silence 50ms create")
	c := f.connect()
	c.Must(wire.OpCreate, f.create("/a"))
	if r := f.awaitRequest("/a"); r.Latency < 50*time.Millisecond {
		t.Errorf("the reply came after %v", r.Latency)
	}
	if next, err := f.resume(c); err != nil || next.Resp.SessionID != c.Resp.SessionID {
		t.Errorf("after the silence: %+v, %v", next.Resp, err)
	}
}
