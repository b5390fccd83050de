package ops_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestClientFallsBackToOlderRequestTypesWhenServerLacksNewerOnes(t *testing.T) {
	testkind.Timed(t) // timing-sensitive: a delayed handshake would cause extra connections
	t.Parallel()

	direct, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	paths := createZnodes(t, direct, "/t/a", 3, 1)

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

			assert.Equal(t, 3, must.Get(c.Count(ctx, "/t"))(t), "Count /t")
			found := must.Get(c.ReadAll(ctx, []string{paths[0], "/none", paths[1]}, ops.Want{Data: true}))(t)
			require.Len(t, found[0].Data, 1, "ReadAll: Data")
			assert.ErrorIs(t, found[1].Err, ops.ErrNoNode, "ReadAll: error for the missing znode")
			assert.Len(t, found[2].Data, 1, "ReadAll: Data")

			assert.False(t, must.Get(c.Tail(ctx, paths, true))(t).Stays(), "whether Tail uses a persistent watch")
			_, err := c.WhoAmI(ctx)
			assert.ErrorIs(t, err, ops.ErrUnsupported, "WhoAmI error on a server that does not support it")

			assert.Equal(t, k.keeper, c.IsReserved("/keeper/config"), "whether /keeper/config is reserved")
			assert.False(t, c.IsReserved("/keepers"), "whether /keepers is reserved")
			assert.LessOrEqual(t, p.Connections.Load(), k.connections, "number of connections")
		})
	}
}

func TestSessionExpiresIfServerReturnsDifferentSessionIDOnReconnect(t *testing.T) {
	t.Parallel()
	c, p := behindProxy(t, dial(t, clustertest.Start(t, 1)), faultproxy.Keeper(false))
	p.Sever()
	_, err := c.Stat(t.Context(), "/")
	assert.ErrorIs(t, err, ops.ErrSessionExpired, "Stat /")
	assert.Error(t, c.Err(), "Err after the session ID changed")
	assert.ErrorIs(t, c.SessionHandle().End(t.Context()), ops.ErrUnsupported, "ending the session")
}

func TestLeaderlessClickHouseKeeperReportsNoQuorum(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	p := faultproxy.New(t, clustertest.Start(t, 1), faultproxy.Rules{Connect: func(*wire.ConnectRequest) *wire.ConnectResponse {
		return &wire.ConnectResponse{ProtocolVersion: 42, Timeout: 10000, SessionID: -1, Password: make([]byte, wire.PasswordLen)}
	}})
	_, err := ops.Dial(t.Context(), ops.Config{Servers: []string{p.Addr}, ConnectTimeout: 2 * time.Second})
	n := p.Connections.Load()
	assert.ErrorIs(t, err, ops.ErrNoQuorum, "Dial error for a Keeper without a leader")
	assert.LessOrEqual(t, n, int32(20), "number of connections made by Dial")
}
