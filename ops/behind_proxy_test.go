package ops_test

import (
	"sync/atomic"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

// behindProxy opens a session on the server of direct, through a new proxy with the given rules.
//
// The kernel can give the proxy the port of a stopped server, to which another test's client still reconnects.
// The proxy therefore refuses to resume any other session. It neither counts such a request nor passes it to the rules.
func behindProxy(t *testing.T, direct *ops.Conn, rules faultproxy.Rules) (*ops.Conn, *faultproxy.Proxy) {
	t.Helper()
	var (
		p       *faultproxy.Proxy
		session atomic.Int64
	)
	started, connect := make(chan struct{}), rules.Connect
	rules.Connect = func(hello *wire.ConnectRequest) *wire.ConnectResponse {
		if hello.SessionID != 0 && hello.SessionID != session.Load() {
			<-started
			p.Connections.Add(-1)
			return &wire.ConnectResponse{Password: make([]byte, wire.PasswordLen)}
		}
		if connect == nil {
			return nil
		}
		return connect(hello)
	}
	p = faultproxy.New(t, direct.Server(), rules)
	close(started)
	c := dial(t, p.Addr)
	session.Store(c.SessionID())
	return c, p
}

func TestBehindProxyCountsOnlyItsOwnSession(t *testing.T) {
	t.Parallel()
	c, p := behindProxy(t, dial(t, clustertest.Start(t, 1)), faultproxy.Rules{})
	before := p.Connections.Load()

	foreign := c.SessionHandle()
	foreign.Session ^= 1 << 50
	if err := foreign.End(t.Context()); err != nil {
		t.Fatal(err)
	}
	if n := p.Connections.Load(); n != before {
		t.Fatalf("got %d connections after a request for another session, want %d", n, before)
	}

	p.Sever()
	must(c.Stat(t.Context(), "/"))(t)
	if p.Connections.Load() <= before {
		t.Error("the reconnection was not counted")
	}
}
