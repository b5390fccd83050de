package ops_test

import (
	"errors"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

func TestFallbacksForOtherServers(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	direct, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	paths := plant(t, direct, "/t/a", 3, 1)
	silent := func(r faultproxy.Request) faultproxy.Fate {
		if r.Path == "/zookeeper/config" {
			return faultproxy.Fate{Code: wire.CodeNoNode}
		}
		return faultproxy.Fate{Drop: !r.IsOld()}
	}
	closing := func(r faultproxy.Request) faultproxy.Fate { return faultproxy.Fate{Cut: !r.IsOld()} }
	for name, k := range map[string]struct {
		rules       faultproxy.Rules
		connections int32
		keeper      bool
	}{
		"Keeper":                {faultproxy.Keeper(false), 1, true},
		"Keeper with multiRead": {faultproxy.Keeper(true), 1, true},
		"ZooKeeper 3.4.5":       {faultproxy.Rules{Request: silent}, 1, false},
		"an unknown server":     {faultproxy.Rules{Request: closing}, 13, false},
	} {
		t.Run(name, func(t *testing.T) {
			c, p := behindProxy(t, direct, k.rules)
			if n := must(c.Count(ctx, "/t"))(t); n != 3 {
				t.Errorf("count %d", n)
			}
			found := must(c.ReadAll(ctx, []string{paths[0], "/none", paths[1]}, ops.Want{Data: true}))(t)
			if len(found[0].Data) != 1 || !errors.Is(found[1].Err, ops.ErrNoNode) || len(found[2].Data) != 1 {
				t.Errorf("%+v", found)
			}
			if must(c.Tail(ctx, paths, true))(t).Stays() {
				t.Error("addWatch was used")
			}
			if _, err := c.WhoAmI(ctx); !errors.Is(err, ops.ErrUnsupported) {
				t.Errorf("whoami: %v", err)
			}
			if c.IsReserved("/keeper/config") != k.keeper || c.IsReserved("/keepers") {
				t.Error("/keeper must be reserved on Keeper only")
			}
			if n := p.Connections.Load(); n > k.connections {
				t.Errorf("%d connections", n)
			}
		})
	}
}

func TestAnotherSessionIDLosesTheSession(t *testing.T) {
	t.Parallel()
	c, p := behindProxy(t, dial(t, clustertest.Start(t, 1)), faultproxy.Keeper(false))
	p.Sever()
	if _, err := c.Stat(t.Context(), "/"); !errors.Is(err, ops.ErrSessionExpired) || c.Err() == nil {
		t.Errorf("%v, %v", err, c.Err())
	}
	if err := c.SessionHandle().End(t.Context()); !errors.Is(err, ops.ErrUnsupported) {
		t.Errorf("ending the session: %v", err)
	}
}

func TestKeeperWithoutLeaderGrantsNoSession(t *testing.T) {
	t.Parallel()
	p := faultproxy.New(t, clustertest.Start(t, 1), faultproxy.Rules{Connect: func(*wire.ConnectRequest) *wire.ConnectResponse {
		return &wire.ConnectResponse{ProtocolVersion: 42, Timeout: 10000, SessionID: -1, Password: make([]byte, wire.PasswordLen)}
	}})
	_, err := ops.Dial(t.Context(), ops.Config{Servers: []string{p.Addr}, ConnectTimeout: 2 * time.Second})
	if n := p.Connections.Load(); !errors.Is(err, ops.ErrNoQuorum) || n > 20 {
		t.Errorf("%v after %d connections", err, n)
	}
}
