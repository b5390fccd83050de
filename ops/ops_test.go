package ops_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func dial(t *testing.T, servers string) *ops.Conn {
	t.Helper()
	list, chroot, err := ops.ParseServers(servers)
	require.NoError(t, err)
	c, err := ops.Dial(t.Context(), ops.Config{Servers: list, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout, Chroot: chroot})
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// dialWithHook connects to one server. It calls hook after each request whose trace line starts with prefix.
func dialWithHook(t *testing.T, server, prefix string, hook func()) *ops.Conn {
	t.Helper()
	c, err := ops.Dial(t.Context(), ops.Config{
		Servers:        []string{server},
		ConnectTimeout: testwait.Timeout,
		SessionTimeout: testwait.SessionTimeout,
		Trace:          traceHook{prefix, hook},
	})
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// A traceHook calls hook for each line of a client's trace that starts with prefix.
type traceHook struct {
	prefix string
	hook   func()
}

func (h traceHook) Write(line []byte) (int, error) {
	if bytes.HasPrefix(line, []byte(h.prefix)) {
		h.hook()
	}
	return len(line), nil
}

func TestZnodesCanBeCreatedReadUpdatedListedAndRemoved(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	for _, p := range []string{"/a", "/a/c", "/a/b", "/a/b/deep"} {
		must.Get(c.Create(ctx, p, []byte("value of "+p), ops.CreateOptions{}))(t)
	}

	data, stat, err := c.Get(ctx, "/a/b")
	assert.NoError(t, err, "Get /a/b")
	assert.Equal(t, "value of /a/b", string(data), "Get /a/b")
	assert.Equal(t, int32(1), stat.NumChildren, "Get /a/b: NumChildren")
	assert.Equal(t, int32(13), stat.DataLength, "Get /a/b: DataLength")

	assert.Equal(t, int32(1), must.Get(c.Set(ctx, "/a", []byte{0, 0xff}, 0))(t).Version, "Set /a: Version")

	paths := func(o ops.ListOptions) (got []string) {
		for _, e := range must.Get(c.List(ctx, []string{"/a"}, o))(t) {
			assert.Equal(t, o.Long, e.Stat != nil, "whether List with %+v returns a Stat", o)
			got = append(got, e.Path)
		}
		return got
	}
	for _, long := range []bool{false, true} {
		assert.Equal(t, []string{"/a/b", "/a/c"}, paths(ops.ListOptions{Long: long}), "List with Long=%t", long)
		assert.Equal(t, []string{"/a/b", "/a/b/deep", "/a/c"}, paths(ops.ListOptions{Long: long, Recursive: true}), "recursive List with Long=%t", long)
	}

	got := must.Get(c.Create(ctx, "/q/deep/n-", nil, ops.CreateOptions{Sequential: true, Parents: true}))(t)
	assert.Equal(t, "/q/deep/n-0000000000", got, "Create /q/deep/n-: created path")
	assert.Equal(t, "/q/0000000001", must.Get(c.Create(ctx, "/q/", nil, ops.CreateOptions{Sequential: true}))(t), "Create of an unnamed sequential znode")

	assert.Equal(t, 4, must.Get(c.Remove(ctx, "/a", ops.RemoveOptions{Recursive: true}))(t), "Remove /a: znodes deleted")
	_, ok, err := c.Exists(ctx, "/a")
	assert.NoError(t, err, "Exists /a after Remove")
	assert.False(t, ok, "Exists /a after Remove")
}

func TestFailedOperationsReturnDescriptiveErrors(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	must.Get(c.Create(ctx, "/a/b", nil, ops.CreateOptions{Parents: true}))(t)
	must.Get(c.Create(ctx, "/e", nil, ops.CreateOptions{Ephemeral: true}))(t)

	errorOf := func(_ any, err error) error { return err }
	for _, k := range []struct {
		err  error
		want error
		text string
	}{
		{errorOf(c.Create(ctx, "/a", nil, ops.CreateOptions{})), ops.ErrNodeExists, "create /a: znode exists already"},
		{errorOf(c.Create(ctx, "/no/p", nil, ops.CreateOptions{})), ops.ErrNoNode, "create /no/p: no such znode"},
		{errorOf(c.Create(ctx, "/e/c", nil, ops.CreateOptions{})), ops.ErrNoChildrenForEphemerals, ""},
		{errorOf(c.Create(ctx, "bad", nil, ops.CreateOptions{})), ops.ErrBadPath, "create bad: bad path: must begin with /"},
		{errorOf(c.Create(ctx, "/x", make([]byte, 2<<20), ops.CreateOptions{})), ops.ErrTooLarge, "limit is 1048575"},
		{errorOf(c.Set(ctx, "/a", nil, 5)), ops.ErrBadVersion, ""},
		{errorOf(c.Set(ctx, "/none", nil, ops.Any)), ops.ErrNoNode, ""},
		{c.Delete(ctx, "/a", ops.Any), ops.ErrNotEmpty, "rm /a: znode has children"},
		{errorOf(c.Remove(ctx, "/", ops.RemoveOptions{Recursive: true})), ops.ErrPreserved, "rm /: refused"},
		{errorOf(c.Remove(ctx, "/none", ops.RemoveOptions{Recursive: true})), ops.ErrNoNode, "rm /none: no such znode"},
		{errorOf(c.List(ctx, []string{"/none"}, ops.ListOptions{Recursive: true})), ops.ErrNoNode, "ls /none: no such znode"},
	} {
		assert.ErrorIs(t, k.err, k.want, "cause of the failed operation")
		assert.ErrorContains(t, k.err, k.text, "message of the failed operation")
	}

	_, ok, err := c.Exists(ctx, "/a/b")
	assert.NoError(t, err, "Exists /a/b")
	assert.True(t, ok, "Exists /a/b")
}

func TestPathsAreRelativeToChroot(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	plain, c, ctx := dial(t, servers), dial(t, servers+"/root/of/it"), t.Context()

	_, err := c.Create(ctx, "/a", nil, ops.CreateOptions{})
	assert.ErrorIs(t, err, ops.ErrNoNode, "Create in a missing chroot")

	got := must.Get(c.Create(ctx, "/s-", []byte("x"), ops.CreateOptions{Parents: true, Sequential: true}))(t)
	assert.Equal(t, "/s-0000000000", got, "Create /s-: created path")
	d, _, err := plain.Get(ctx, "/root/of/it/s-0000000000")
	assert.NoError(t, err, "Get /root/of/it/s-0000000000")
	assert.Equal(t, "x", string(d), "Get /root/of/it/s-0000000000")

	es := must.Get(c.List(ctx, []string{"/"}, ops.ListOptions{Recursive: true}))(t)
	require.Len(t, es, 1, "entries listed in the chroot")
	assert.Equal(t, "/s-0000000000", es[0].Path, "List: Path")

	_, _, err = c.Get(ctx, "/none")
	assert.EqualError(t, err, "get /none: no such znode", "Get /none")
}

// The test covers ExistsW and GetW. It then checks that closing the session delivers an error to a pending watch.
func TestWatchesFireWhenZnodeIsCreatedOrDeleted(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 3)), t.Context()

	_, ok, created, err := c.ExistsW(ctx, "/w")
	require.NoError(t, err, "ExistsW /w")
	require.False(t, ok, "ExistsW /w")
	must.Get(c.Create(ctx, "/w", nil, ops.CreateOptions{}))(t)
	e := <-created
	assert.Equal(t, "created", e.Type, "event after Create: Type")
	assert.Equal(t, "/w", e.Path, "event after Create: Path")

	_, _, gone, err := c.GetW(ctx, "/w")
	require.NoError(t, err)
	require.NoError(t, c.Delete(ctx, "/w", ops.Any))
	e = <-gone
	assert.Equal(t, "deleted", e.Type, "event after Delete")

	_, _, over, err := c.ChildrenW(ctx, "/")
	require.NoError(t, err)
	_ = c.Close()
	e = <-over
	assert.Error(t, e.Err, "event after Close")
}

// TestSettingAWatchSucceedsImmediatelyAfterDial sets watches while go-zookeeper is still initializing its
// connection.
func TestSettingAWatchSucceedsImmediatelyAfterDial(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for range 20 {
		c := dial(t, servers)
		for range 3 {
			_, _, _, err := c.ChildrenW(t.Context(), "/")
			require.NoError(t, err)
		}
		_ = c.Close()
	}
}

// TestWatchReportsChangeMadeWhileDisconnected changes one znode while the client is disconnected. After the
// reconnect, only that znode's watch may fire.
func TestWatchReportsChangeMadeWhileDisconnected(t *testing.T) {
	t.Parallel()
	servers, ctx := clustertest.Start(t, 1), t.Context()
	other := dial(t, servers)
	must.Get(other.Create(ctx, "/still", nil, ops.CreateOptions{}))(t)
	must.Get(other.Create(ctx, "/changed", nil, ops.CreateOptions{}))(t)

	p := wiretest.NewProxy(t, servers)
	c := dial(t, p.Addr)
	_, _, still, err := c.GetW(ctx, "/still")
	require.NoError(t, err)

	for range 10 {
		_, _, changed, err := c.GetW(ctx, "/changed")
		require.NoError(t, err)
		p.Close()
		p.Sever()
		must.Get(other.Set(ctx, "/changed", nil, ops.Any))(t)
		p.Open()
		_, _, _, err = c.ChildrenW(ctx, "/")
		require.NoError(t, err)
		e := <-changed
		require.Equal(t, "changed", e.Type, "event after the reconnect")
	}

	select {
	case e := <-still:
		t.Errorf("got the event %+v for an unchanged znode, want none", e)
	default:
	}

	must.Get(other.Set(ctx, "/still", nil, ops.Any))(t)
	e := <-still
	assert.Equal(t, "changed", e.Type, "event after Set")
}

func TestCloseDeletesEphemeralZnodes(t *testing.T) {
	testkind.Timed(t) // timing-sensitive: Close waits only about a second for the server's reply
	t.Parallel()

	servers := clustertest.Start(t, 3)
	a, b, ctx := dial(t, servers), dial(t, servers), t.Context()
	must.Get(a.Create(ctx, "/e", nil, ops.CreateOptions{Ephemeral: true}))(t)

	require.NoError(t, a.Close())
	require.NoError(t, b.Sync(ctx, "/"))
	_, ok, err := b.Exists(ctx, "/e")
	assert.NoError(t, err, "Exists /e")
	assert.False(t, ok, "Exists /e")

	_, _, err = a.Get(ctx, "/")
	assert.ErrorIs(t, err, ops.ErrClosed, "Get / after Close")
}

// startFakeServer serves each connection with f, and returns the address.
func startFakeServer(t *testing.T, f func(net.Conn)) string {
	t.Helper()
	l := testport.Listen(t)
	done := make(chan struct{})

	go func() { // the goroutine exits when l is closed
		defer close(done)
		for {
			nc, err := l.Accept()
			if err != nil {
				return
			}
			f(nc)
			_ = nc.Close()
		}
	}()

	t.Cleanup(func() {
		_ = l.Close()
		<-done
	})
	return l.Addr().String()
}

// If Dial times out in the middle of a connection attempt, its error must say why the previous attempt failed.
func TestDialTimeoutErrorSaysWhyPreviousAttemptFailed(t *testing.T) {
	testkind.Timed(t) // timing-sensitive: Dial spends at most one second finding out why a server failed
	t.Parallel()

	ctx, expire := context.WithCancel(t.Context())
	defer expire()
	var requests atomic.Int32
	server := startFakeServer(t, func(nc net.Conn) {
		b := make([]byte, 100) // a connect request begins with a zero byte, unlike a srvr command or TLS handshake
		if n, _ := nc.Read(b); n > 0 && b[0] == 0 && requests.Add(1) > 1 {
			expire()
			_, _ = io.Copy(io.Discard, nc)
		}
	})

	_, err := ops.Dial(timedOut{ctx}, ops.Config{Servers: []string{server}, SessionTimeout: testwait.SessionTimeout, ConnectTimeout: testwait.Timeout})
	assert.Contains(t, fmt.Sprint(err), "maxClientCnxns", "Dial after %d connect requests", requests.Load())
	assert.GreaterOrEqual(t, requests.Load(), int32(2), "Dial after %d connect requests: requests", requests.Load())
}

// A restarting server closes connections without a reply. Dial must not mistake that for a connection limit.
func TestDialReportsNoQuorumForRestartingServer(t *testing.T) {
	testkind.Timed(t) // timing-sensitive: Dial spends at most one second finding out why a server failed
	t.Parallel()

	ctx, expire := context.WithCancel(t.Context())
	defer expire()
	var requests, words atomic.Int32
	server := startFakeServer(t, func(nc net.Conn) {
		b := make([]byte, 100)
		switch n, _ := nc.Read(b); {
		case string(b[:n]) == "srvr" && words.Add(1) > 1: // the first srvr command gets no reply, as during a restart
			_, _ = io.WriteString(nc, "This ZooKeeper instance is not currently serving requests\n")
		case n > 0 && b[0] == 0 && requests.Add(1) > 1:
			expire()
			_, _ = io.Copy(io.Discard, nc)
		}
	})

	_, err := ops.Dial(timedOut{ctx}, ops.Config{Servers: []string{server}, SessionTimeout: testwait.SessionTimeout, ConnectTimeout: testwait.Timeout})
	assert.ErrorIs(t, err, ops.ErrNoQuorum, "Dial error for a restarting server")
}

// timedOut is a context that reports cancellation as an expired deadline.
type timedOut struct{ context.Context }

func (o timedOut) Err() error {
	if o.Context.Err() != nil {
		return context.DeadlineExceeded
	}
	return nil
}

func TestDialErrorExplainsWhyServerIsUnusable(t *testing.T) {
	testkind.Timed(t)
	testkind.Embedded(t, "it uses only fake servers")
	t.Parallel()

	l := testport.Listen(t)
	refused := l.Addr().String()
	_ = l.Close()

	for name, k := range map[string]struct {
		servers []string
		want    error
		text    string
	}{
		"refused":                {[]string{refused}, ops.ErrNoServer, "connect " + refused + ": no server can be reached: connection refused"},
		"http":                   {[]string{startFakeServer(t, func(nc net.Conn) { _, _ = io.WriteString(nc, "HTTP/1.1 400 Bad Request\r\n\r\n") })}, ops.ErrNotZooKeeper, ""},
		"oversized frame":        {[]string{startFakeServer(t, func(nc net.Conn) { _, _ = nc.Write([]byte{0x7f, 0xff, 0xff, 0xff, 1, 2}) })}, ops.ErrNotZooKeeper, ""},
		"garbage":                {[]string{startFakeServer(t, func(nc net.Conn) { _, _ = nc.Write([]byte{0, 0, 0, 2, 1, 2}) })}, ops.ErrNotZooKeeper, ""},
		"closes the connection":  {[]string{startFakeServer(t, func(nc net.Conn) { _, _ = nc.Read(make([]byte, 100)) })}, ops.ErrNoServer, "maxClientCnxns"},
		"never replies":          {[]string{startFakeServer(t, func(nc net.Conn) { _, _ = io.Copy(io.Discard, nc) })}, ops.ErrNoServer, "does not answer"},
		"two different failures": {[]string{refused, startFakeServer(t, func(nc net.Conn) { _, _ = io.WriteString(nc, "SSH-2.0-x") })}, ops.ErrNoServer, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := ops.Dial(t.Context(), ops.Config{Servers: k.servers})
			assert.ErrorIs(t, err, k.want, "cause of the Dial error")
			assert.ErrorContains(t, err, k.text, "message of the Dial error")
		})
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := ops.Dial(ctx, ops.Config{Servers: []string{refused}})
	assert.ErrorIs(t, err, context.Canceled, "Dial, cancelled")
}

// If the connection is lost during a write, the client cannot know whether the write was applied. A read is always
// safe to retry.
func TestReadsAreRetriedAfterDisconnectButWritesAreNot(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	ctx := t.Context()
	must.Get(dial(t, servers).Create(ctx, "/n", []byte("0"), ops.CreateOptions{}))(t)

	p := wiretest.NewProxy(t, servers)
	c := dial(t, p.Addr)
	p.CutRequest(wire.OpSetData)
	_, err := c.Set(ctx, "/n", []byte("1"), ops.Any)
	assert.ErrorIs(t, err, ops.ErrOutcomeUnknown, "Set interrupted by a disconnect")

	d, s, err := c.Get(ctx, "/n")
	assert.NoError(t, err, "Get /n")
	assert.Equal(t, "0", string(d), "Get /n")
	assert.Zero(t, s.Version, "Get /n: Version")

	p.CutRequest(wire.OpGetData)
	d, _, err = c.Get(ctx, "/n")
	assert.NoError(t, err, "Get interrupted by a disconnect")
	assert.Equal(t, "0", string(d), "Get interrupted by a disconnect")
}

// Whether the create request or its reply is lost, CreateProtected must leave the session with exactly one znode.
func TestCreateProtectedCreatesOneZnodeDespiteDisconnect(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	ctx := t.Context()
	other := dial(t, servers)
	must.Get(other.Create(ctx, "/l", nil, ops.CreateOptions{}))(t)
	must.Get(other.Create(ctx, "/l/_c_guid-lock-", nil, ops.CreateOptions{Ephemeral: true, Sequential: true}))(t) // a decoy znode with the same name prefix, owned by another session
	must.Get(other.Create(ctx, "/l/_c_x", nil, ops.CreateOptions{}))(t)

	proxy := wiretest.NewProxy(t, servers)

	for name, cut := range map[string]func(wire.Op){"request": proxy.CutRequest, "reply": proxy.CutReply} {
		c := dial(t, proxy.Addr)
		cut(wire.OpCreate)
		p, err := c.CreateProtected(ctx, "/l/_c_guid-lock-", "guid", []byte("me"))
		require.NoError(t, err)

		names, _, err := c.Children(ctx, "/l")
		require.NoError(t, err)
		own := 0
		for _, n := range names {
			if s, ok, err := c.Exists(ctx, "/l/"+n); err == nil && ok && s.EphemeralOwner == c.SessionID() {
				own++
				assert.Equal(t, p, "/l/"+n, "path of the znode that the session owns")
			}
		}
		assert.Equal(t, 1, own, "znodes owned after a lost %s", name)
		_ = c.Close()
	}
}

func TestReadOnlySessionRejectsEveryKindOfWrite(t *testing.T) {
	t.Parallel()
	writer, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	must.Get(writer.Create(ctx, "/a", nil, ops.CreateOptions{}))(t)
	before := must.Get(writer.Stat(ctx, "/a"))(t)
	c := must.Get(ops.Dial(ctx, ops.Config{
		Servers: []string{writer.Server()}, ReadOnly: true, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout,
	}))(t)
	defer c.Close()

	errorOf := func(_ any, err error) error { return err }
	for name, err := range map[string]error{
		"Create": errorOf(c.Create(ctx, "/a/b", nil, ops.CreateOptions{})),
		"Set":    errorOf(c.Set(ctx, "/a", nil, ops.Any)),
		"SetACL": errorOf(c.SetACL(ctx, "/a", wire.WorldACL(), ops.Any)),
		"Multi":  errorOf(c.Multi(ctx, []ops.Op{ops.SetOp("/a", nil, ops.Any)})),
		"Delete": c.Delete(ctx, "/a", ops.Any),
	} {
		assert.ErrorIs(t, err, ops.ErrReadOnly, "%s on a read-only session", name)
	}
	assert.Equal(t, before, must.Get(writer.Stat(ctx, "/a"))(t), "Stat /a after the rejected writes")
}

func TestTraceOmitsDataOfRejectedCreateRequest(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	var b bytes.Buffer
	c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{servers}, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout, ReadOnly: true, Trace: &b})
	require.NoError(t, err)

	_, err = c.Create(t.Context(), "/a", []byte("secret value"), ops.CreateOptions{})
	assert.ErrorIs(t, err, ops.ErrReadOnly, "Create /a")

	must.Get(c.Stat(t.Context(), "/"))(t)
	must.Close(t, c)
	got := b.String()
	assert.Contains(t, got, `exists "/"`, "trace output")
	assert.NotContains(t, got, "secret", "trace output")
}

// A reconnect does not prove that the session is alive. The server may be partitioned from the rest of the
// ensemble, which can expire the session in the meantime.
func TestReconnectingDoesNotPostponeEstimatedSessionExpiry(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 3))
	before, began := c.Elapsed(), ops.MonotonicNow()

	for range 3 {
		changed := c.Changed()
		c.Cut()
		<-changed
		for !c.Connected() {
			changed := c.Changed()
			if !c.Connected() {
				<-changed
			}
		}
	}

	took := ops.MonotonicNow() - began
	assert.GreaterOrEqual(t, c.Elapsed(), before+took, "Elapsed after reconnecting")
	_, _, err := c.Get(t.Context(), "/")
	assert.NoError(t, err, "Get /")
}
