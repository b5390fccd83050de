package lease_test

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes/lease"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// TestLeasesEndWhenLost loses leases in every way that there is, side by side.
func TestLeasesEndWhenLost(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	for _, way := range []struct {
		name string
		test func(*testing.T, *holder)
	}{{"silence", silence}, {"reconnects", reconnects}, {"deleted", deleted}, {"one of two deleted", oneDeleted}, {"stopped", stopped}} {
		t.Run(way.name, func(t *testing.T) {
			t.Parallel()
			way.test(t, &holder{t: t, servers: servers, proxy: wiretest.NewProxy(t, strings.Split(servers, ",")[0])})
		})
	}
}

// holder has a session that goes through a proxy, and other clients beside it.
type holder struct {
	t       *testing.T
	servers string
	proxy   *wiretest.Proxy
	conn    *ops.Conn
}

// node makes an ephemeral znode of a session with a timeout.
func (h *holder) node(timeout time.Duration) string {
	h.t.Helper()
	if h.conn == nil {
		h.conn = clustertest.Dial(h.t, h.proxy.Addr, timeout)
	}
	node, err := h.conn.Create(h.t.Context(), "/held-", nil, ops.CreateOptions{Ephemeral: true, Sequential: true})
	if err != nil {
		h.t.Fatal(err)
	}
	return node
}

func (h *holder) keep(node string, more ...string) *lease.Lease {
	h.t.Helper()
	l := lease.Keep(h.conn, node, 0, more...)
	h.t.Cleanup(l.Stop)
	if err := l.Ready(h.t.Context()); err != nil {
		h.t.Fatal(err)
	}
	return l
}

// isLost waits for the loss.
func isLost(t *testing.T, l *lease.Lease, why error) {
	t.Helper()
	select {
	case <-l.Lost():
	case <-time.After(clustertest.Patience):
		t.Fatal("the lease is not lost")
	}
	if !errors.Is(l.Err(), why) {
		t.Errorf("lost: %v, want %v", l.Err(), why)
	}
}

// silence: a lease that no quorum confirms is lost while the znode still exists.
func silence(t *testing.T, h *holder) {
	node := h.node(clustertest.Shortest)
	l := h.keep(node)
	_, ok, events, err := clustertest.Dial(t, h.servers).ExistsW(t.Context(), node)
	if err != nil || !ok {
		t.Fatal(ok, err)
	}
	h.proxy.Close()
	h.proxy.Mute()
	select {
	case ev := <-events:
		select {
		case <-l.Lost():
		default:
			t.Errorf("%v, and the lease is not lost", ev)
		}
	case <-time.After(clustertest.Patience):
		t.Fatal("the servers keep the session of a client that they do not hear")
	}
	isLost(t, l, lease.ErrSilent)
}

// reconnects: a server that takes up the session again and agrees on nothing prolongs no lease. If
// it did, this one would never be lost: the servers hear its session all the time.
func reconnects(t *testing.T, h *holder) {
	l := h.keep(h.node(8 * time.Second))
	h.proxy.Hold() // only the answer to a connect request passes
	again := 0
	for over := false; !over; {
		changed := h.conn.Changed()
		if h.conn.Connected() {
			h.proxy.Sever()
			again++
		}
		select {
		case <-changed:
		case <-l.Lost():
			over = true
		case <-time.After(clustertest.Patience):
			t.Fatal("the lease is not lost")
		}
	}
	isLost(t, l, lease.ErrSilent)
	t.Logf("%d connections were cut meanwhile", again)
}

// deleted: the next heartbeat after another client has deleted the znode finds out.
func deleted(t *testing.T, h *holder) {
	node := h.node(12 * time.Second)
	l := h.keep(node)
	caught, free := h.proxy.Catch(wire.OpMulti)
	defer free()
	select {
	case <-caught:
	case <-time.After(clustertest.Patience):
		t.Fatal("there is no heartbeat")
	}
	if err := clustertest.Dial(t, h.servers).Delete(t.Context(), node, ops.Any); err != nil {
		t.Fatal(err)
	}
	free()
	isLost(t, l, lease.ErrDeleted)
	t.Logf("asked for meanwhile: %v", h.proxy.Counts())
}

// oneDeleted: a lease over several znodes is lost with any of them.
func oneDeleted(t *testing.T, h *holder) {
	first, second := h.node(12*time.Second), h.node(12*time.Second)
	l, other := h.keep(first, second), h.keep(first)
	if err := clustertest.Dial(t, h.servers).Delete(t.Context(), second, ops.Any); err != nil {
		t.Fatal(err)
	}
	isLost(t, l, lease.ErrDeleted)
	if other.Err() != nil {
		t.Errorf("another lease of the session is lost too: %v", other.Err())
	}
}

// stopped: a lease that was stopped is not lost when its znode is deleted, and the session goes on.
func stopped(t *testing.T, h *holder) {
	node := h.node(20 * time.Second)
	l := h.keep(node)
	l.Stop()
	if err := h.conn.Delete(t.Context(), node, ops.Any); err != nil {
		t.Fatal(err)
	}
	if l.Err() != nil || h.conn.Err() != nil {
		t.Errorf("%v %v", l.Err(), h.conn.Err())
	}
}
