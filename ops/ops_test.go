package ops_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

func dial(t *testing.T, servers string) *ops.Conn {
	t.Helper()
	list, chroot, err := ops.ParseServers(servers)
	if err != nil {
		t.Fatal(err)
	}
	c, err := ops.Dial(t.Context(), ops.Config{Servers: list, Chroot: chroot})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func TestZnodes(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	for _, p := range []string{"/a", "/a/c", "/a/b", "/a/b/deep"} {
		must(c.Create(ctx, p, []byte("value of "+p), ops.CreateOptions{}))(t)
	}
	data, stat, err := c.Get(ctx, "/a/b")
	if err != nil || string(data) != "value of /a/b" || stat.NumChildren != 1 || stat.DataLength != 13 {
		t.Errorf("%q %+v %v", data, stat, err)
	}
	if s := must(c.Set(ctx, "/a", []byte{0, 0xff}, 0))(t); s.Version != 1 {
		t.Errorf("version %d", s.Version)
	}
	paths := func(o ops.ListOptions) (got []string) {
		for _, e := range must(c.List(ctx, []string{"/a"}, o))(t) {
			if (e.Stat != nil) != o.Long {
				t.Errorf("%+v: stat %v", o, e.Stat)
			}
			got = append(got, e.Path)
		}
		return got
	}
	for _, long := range []bool{false, true} {
		if got := paths(ops.ListOptions{Long: long}); !slices.Equal(got, []string{"/a/b", "/a/c"}) {
			t.Errorf("%v", got)
		}
		if got := paths(ops.ListOptions{Long: long, Recursive: true}); !slices.Equal(got, []string{"/a/b", "/a/b/deep", "/a/c"}) {
			t.Errorf("%v", got)
		}
	}
	if got := must(c.Create(ctx, "/q/deep/n-", nil, ops.CreateOptions{Sequential: true, Parents: true}))(t); got != "/q/deep/n-0000000000" {
		t.Errorf("%s", got)
	}
	if got := must(c.Create(ctx, "/q/", nil, ops.CreateOptions{Sequential: true}))(t); got != "/q/0000000001" {
		t.Errorf("a name of digits alone: %s", got)
	}
	if n := must(c.Remove(ctx, "/a", ops.RemoveOptions{Recursive: true}))(t); n != 4 {
		t.Errorf("removed %d", n)
	}
	if _, ok, err := c.Exists(ctx, "/a"); ok || err != nil {
		t.Errorf("exists: %v, %v", ok, err)
	}
}

func TestErrors(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	must(c.Create(ctx, "/a/b", nil, ops.CreateOptions{Parents: true}))(t)
	must(c.Create(ctx, "/e", nil, ops.CreateOptions{Ephemeral: true}))(t)
	just := func(_ any, err error) error { return err }
	for _, k := range []struct {
		err  error
		want error
		text string
	}{
		{just(c.Create(ctx, "/a", nil, ops.CreateOptions{})), ops.ErrNodeExists, "create /a: znode exists already"},
		{just(c.Create(ctx, "/no/p", nil, ops.CreateOptions{})), ops.ErrNoNode, "create /no/p: no such znode"},
		{just(c.Create(ctx, "/e/c", nil, ops.CreateOptions{})), ops.ErrNoChildrenForEphemerals, ""},
		{just(c.Create(ctx, "bad", nil, ops.CreateOptions{})), ops.ErrBadPath, "create bad: bad path: must begin with /"},
		{just(c.Create(ctx, "/x", make([]byte, 2<<20), ops.CreateOptions{})), ops.ErrTooLarge, "limit is 1048575"},
		{just(c.Set(ctx, "/a", nil, 5)), ops.ErrBadVersion, ""},
		{just(c.Set(ctx, "/none", nil, ops.Any)), ops.ErrNoNode, ""},
		{c.Delete(ctx, "/a", ops.Any), ops.ErrNotEmpty, "rm /a: znode has children"},
		{just(c.Remove(ctx, "/", ops.RemoveOptions{Recursive: true})), ops.ErrPreserved, "rm /: refused"},
		{just(c.Remove(ctx, "/none", ops.RemoveOptions{Recursive: true})), ops.ErrNoNode, "rm /none: no such znode"},
		{just(c.List(ctx, []string{"/none"}, ops.ListOptions{Recursive: true})), ops.ErrNoNode, "ls /none: no such znode"},
	} {
		if k.err == nil || (k.want != nil && !errors.Is(k.err, k.want)) || !strings.Contains(k.err.Error(), k.text) {
			t.Errorf("got %v; want %v, %q", k.err, k.want, k.text)
		}
	}
	if _, ok, err := c.Exists(ctx, "/a/b"); !ok || err != nil {
		t.Error("something was lost on the way")
	}
}

func TestChroot(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	plain, c, ctx := dial(t, servers), dial(t, servers+"/root/of/it"), t.Context()
	if _, err := c.Create(ctx, "/a", nil, ops.CreateOptions{}); !errors.Is(err, ops.ErrNoNode) {
		t.Errorf("a chroot that is not there: %v", err)
	}
	if got := must(c.Create(ctx, "/s-", []byte("x"), ops.CreateOptions{Parents: true, Sequential: true}))(t); got != "/s-0000000000" {
		t.Errorf("%s", got)
	}
	if d, _, err := plain.Get(ctx, "/root/of/it/s-0000000000"); err != nil || string(d) != "x" {
		t.Errorf("%q %v", d, err)
	}
	if es := must(c.List(ctx, []string{"/"}, ops.ListOptions{Recursive: true}))(t); len(es) != 1 || es[0].Path != "/s-0000000000" {
		t.Errorf("%+v", es)
	}
	if _, _, err := c.Get(ctx, "/none"); err == nil || err.Error() != "get /none: no such znode" {
		t.Errorf("%v", err)
	}
}

func TestWatches(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 3)), t.Context()
	_, ok, created, err := c.ExistsW(ctx, "/w")
	if ok || err != nil {
		t.Fatal(ok, err)
	}
	must(c.Create(ctx, "/w", nil, ops.CreateOptions{}))(t)
	if e := <-created; e.Type != "created" || e.Path != "/w" {
		t.Errorf("%+v", e)
	}
	_, _, gone, err := c.GetW(ctx, "/w")
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Delete(ctx, "/w", ops.Any); err != nil {
		t.Fatal(err)
	}
	if e := <-gone; e.Type != "deleted" {
		t.Errorf("%+v", e)
	}
	_, _, over, err := c.ChildrenW(ctx, "/")
	if err != nil {
		t.Fatal(err)
	}
	_ = c.Close()
	if e := <-over; e.Err == nil {
		t.Errorf("%+v after the end", e)
	}
}

// TestWatchAtOnce watches while the library still sets up its connection.
func TestWatchAtOnce(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for range 20 {
		c := dial(t, servers)
		for range 3 {
			if _, _, _, err := c.ChildrenW(t.Context(), "/"); err != nil {
				t.Fatal(err)
			}
		}
		_ = c.Close()
	}
}

// TestWatchMissesNothing changes a znode while its watcher is disconnected, and delivers the next server's
// replies together. The changed znode gets an event, and unchanged ones get none.
func TestWatchMissesNothing(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers, ctx := clustertest.Start(t, 1), t.Context()
	other := dial(t, servers)
	must(other.Create(ctx, "/still", nil, ops.CreateOptions{}))(t)
	must(other.Create(ctx, "/changed", nil, ops.CreateOptions{}))(t)
	p := wiretest.NewProxy(t, servers)
	c := dial(t, p.Addr)
	_, _, still, err := c.GetW(ctx, "/still")
	if err != nil {
		t.Fatal(err)
	}
	for range 10 {
		_, _, changed, err := c.GetW(ctx, "/changed")
		if err != nil {
			t.Fatal(err)
		}
		p.Close()
		p.Sever()
		must(other.Set(ctx, "/changed", nil, ops.Any))(t)
		p.Open()
		if _, _, _, err := c.ChildrenW(ctx, "/"); err != nil {
			t.Fatal(err)
		}
		if e := <-changed; e.Type != "changed" {
			t.Fatalf("%+v", e)
		}
	}
	select {
	case e := <-still:
		t.Errorf("%+v of a znode that is as it was", e)
	default:
	}
	must(other.Set(ctx, "/still", nil, ops.Any))(t)
	if e := <-still; e.Type != "changed" {
		t.Errorf("%+v", e)
	}
}

func TestEphemeralsGoWithClose(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	a, b, ctx := dial(t, servers), dial(t, servers), t.Context()
	must(a.Create(ctx, "/e", nil, ops.CreateOptions{Ephemeral: true}))(t)
	if err := a.Close(); err != nil {
		t.Fatal(err)
	}
	if err := b.Sync(ctx, "/"); err != nil {
		t.Fatal(err)
	}
	if _, ok, err := b.Exists(ctx, "/e"); ok || err != nil {
		t.Errorf("%v %v", ok, err)
	}
	if _, _, err := a.Get(ctx, "/"); !errors.Is(err, ops.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}

// listener serves each connection with f.
func listener(t *testing.T, f func(net.Conn)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() { // ends with l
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

// The timeout of Dial can come at any moment, also between a connect request and the server's reaction.
func TestTimeoutDuringARetryKeepsTheKnownReason(t *testing.T) {
	t.Parallel()
	ctx, timeIsOver := context.WithCancel(t.Context())
	defer timeIsOver()
	var requests atomic.Int32
	server := listener(t, func(nc net.Conn) {
		b := make([]byte, 100) // unlike srvr and TLS, a connect request begins with 0
		if n, _ := nc.Read(b); n > 0 && b[0] == 0 && requests.Add(1) > 1 {
			timeIsOver()
			_, _ = io.Copy(io.Discard, nc)
		}
	})
	_, err := ops.Dial(timedOut{ctx}, ops.Config{Servers: []string{server}, ConnectTimeout: time.Minute})
	if !strings.Contains(fmt.Sprint(err), "maxClientCnxns") || requests.Load() < 2 {
		t.Errorf("after %d connect requests: %v", requests.Load(), err)
	}
}

func TestServerThatRestartsIsNotSaidToBeAtItsLimit(t *testing.T) {
	t.Parallel()
	ctx, timeIsOver := context.WithCancel(t.Context())
	defer timeIsOver()
	var requests, words atomic.Int32
	server := listener(t, func(nc net.Conn) {
		b := make([]byte, 100)
		switch n, _ := nc.Read(b); {
		case string(b[:n]) == "srvr" && words.Add(1) > 1: // the first one has met the restart
			_, _ = io.WriteString(nc, "This ZooKeeper instance is not currently serving requests\n")
		case n > 0 && b[0] == 0 && requests.Add(1) > 1:
			timeIsOver()
			_, _ = io.Copy(io.Discard, nc)
		}
	})
	if _, err := ops.Dial(timedOut{ctx}, ops.Config{Servers: []string{server}, ConnectTimeout: time.Minute}); !errors.Is(err, ops.ErrNoQuorum) {
		t.Error(err)
	}
}

// timedOut is a context whose time is over when it is cancelled.
type timedOut struct{ context.Context }

func (c timedOut) Err() error {
	if c.Context.Err() != nil {
		return context.DeadlineExceeded
	}
	return nil
}

// dialFails checks that Dial fails with want, and with text in its message. It gives the reason only at the end of
// ConnectTimeout, and a busy machine may not have found that by then, so each further try has twice the time.
func dialFails(t *testing.T, cfg ops.Config, want error, text string) {
	t.Helper()
	for ; ; cfg.ConnectTimeout *= 2 {
		c, err := ops.Dial(t.Context(), cfg)
		if err == nil {
			_ = c.Close()
		}
		if errors.Is(err, want) && strings.Contains(err.Error(), text) {
			return
		}
		if !errors.Is(err, ops.ErrNoServer) || cfg.ConnectTimeout > 15*time.Second {
			t.Errorf("%v; want %v, %q", err, want, text)
			return
		}
	}
}

func TestNoServer(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	l := wiretest.Listen(t)
	refused := l.Addr().String()
	_ = l.Close()
	for name, k := range map[string]struct {
		servers []string
		want    error
		text    string
	}{
		"refused":    {[]string{refused}, ops.ErrNoServer, "connect " + refused + ": no server can be reached: connection refused"},
		"http":       {[]string{listener(t, func(nc net.Conn) { _, _ = io.WriteString(nc, "HTTP/1.1 400 Bad Request\r\n\r\n") })}, ops.ErrNotZooKeeper, ""},
		"giant":      {[]string{listener(t, func(nc net.Conn) { _, _ = nc.Write([]byte{0x7f, 0xff, 0xff, 0xff, 1, 2}) })}, ops.ErrNotZooKeeper, ""},
		"garbage":    {[]string{listener(t, func(nc net.Conn) { _, _ = nc.Write([]byte{0, 0, 0, 2, 1, 2}) })}, ops.ErrNotZooKeeper, ""},
		"closes":     {[]string{listener(t, func(nc net.Conn) { _, _ = nc.Read(make([]byte, 100)) })}, ops.ErrNoServer, "maxClientCnxns"},
		"mute":       {[]string{listener(t, func(nc net.Conn) { _, _ = io.Copy(io.Discard, nc) })}, ops.ErrNoServer, "does not answer"},
		"two of two": {[]string{refused, listener(t, func(nc net.Conn) { _, _ = io.WriteString(nc, "SSH-2.0-x") })}, ops.ErrNoServer, ""},
	} {
		t.Run(name, func(t *testing.T) {
			dialFails(t, ops.Config{Servers: k.servers, ConnectTimeout: 1200 * time.Millisecond}, k.want, k.text)
		})
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := ops.Dial(ctx, ops.Config{Servers: []string{refused}}); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
}

// TestOutcomeUnknown: a write whose answer is lost is reported and not repeated; a
// read is.
func TestOutcomeUnknown(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	ctx := t.Context()
	must(dial(t, servers).Create(ctx, "/n", []byte("0"), ops.CreateOptions{}))(t)

	p := wiretest.NewProxy(t, servers)
	c := dial(t, p.Addr)
	p.CutRequest(wire.OpSetData)
	if _, err := c.Set(ctx, "/n", []byte("1"), ops.Any); !errors.Is(err, ops.ErrOutcomeUnknown) {
		t.Errorf("a write that was cut: %v", err)
	}
	if d, s, err := c.Get(ctx, "/n"); err != nil || string(d) != "0" || s.Version != 0 {
		t.Errorf("%q %+v %v", d, s, err)
	}
	p.CutRequest(wire.OpGetData)
	if d, _, err := c.Get(ctx, "/n"); err != nil || string(d) != "0" {
		t.Errorf("a read that was cut: %q %v", d, err)
	}
}

// TestCreateProtected: when the answer to the creation is lost, the znode is found.
func TestCreateProtected(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	ctx := t.Context()
	other := dial(t, servers)
	must(other.Create(ctx, "/l", nil, ops.CreateOptions{}))(t)
	must(other.Create(ctx, "/l/_c_guid-lock-", nil, ops.CreateOptions{Ephemeral: true, Sequential: true}))(t) // another session's
	must(other.Create(ctx, "/l/_c_x", nil, ops.CreateOptions{}))(t)
	proxy := wiretest.NewProxy(t, servers)
	for name, cut := range map[string]func(wire.Op){"request": proxy.CutRequest, "answer": proxy.CutReply} {
		c := dial(t, proxy.Addr)
		cut(wire.OpCreate)
		p, err := c.CreateProtected(ctx, "/l/_c_guid-lock-", "guid", []byte("me"))
		if err != nil {
			t.Fatal(err)
		}
		names, _, err := c.Children(ctx, "/l")
		if err != nil {
			t.Fatal(err)
		}
		own := 0
		for _, n := range names {
			if s, ok, err := c.Exists(ctx, "/l/"+n); err == nil && ok && s.EphemeralOwner == c.SessionID() {
				own++
				if "/l/"+n != p {
					t.Errorf("%s is mine and is not %s", n, p)
				}
			}
		}
		if own != 1 {
			t.Errorf("%s lost: %d znodes are mine", name, own)
		}
		_ = c.Close()
	}
}

func TestReadOnlyAndTrace(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	var b bytes.Buffer
	c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{servers}, ReadOnly: true, Trace: &b})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Create(t.Context(), "/a", []byte("secret value"), ops.CreateOptions{}); !errors.Is(err, ops.ErrReadOnly) {
		t.Errorf("%v", err)
	}
	must(c.Stat(t.Context(), "/"))(t)
	if err := c.Close(); err != nil {
		t.Error(err)
	}
	if got := b.String(); !strings.Contains(got, `exists "/"`) || strings.Contains(got, "secret") {
		t.Errorf("trace: %s", got)
	}
}

// TestReconnectConfirmsNothing: a server that takes the session up again may be without the
// others, which let the session expire meanwhile.
func TestReconnectConfirmsNothing(t *testing.T) {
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
	if after := c.Elapsed(); after < before+took {
		t.Errorf("%v of the session's time had passed, and %v were %v after reconnects that took %v", before, before+took, after, took)
	}
	if _, _, err := c.Get(t.Context(), "/"); err != nil {
		t.Error(err)
	}
}
