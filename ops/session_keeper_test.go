package ops_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

func dialProxy(t *testing.T, p *faultproxy.Proxy) *ops.Conn {
	t.Helper()
	c := must.Get(ops.Dial(t.Context(), ops.Config{Servers: []string{p.Addr}, SessionTimeout: testwait.SessionTimeout, ConnectTimeout: testwait.Timeout}))(t)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// The client must not need another connection to learn that its session is over, and it has not asked for the kind of
// server either.
func TestSessionEndsWithItsConnectionOnClickHouseKeeper(t *testing.T) {
	t.Parallel()
	direct := testzk.Dial(t, clustertest.Start(t, 1))
	rules := faultproxy.Keeper(false)
	connect, isDown := rules.Connect, false
	rules.Connect = func(hello *wire.ConnectRequest) *wire.ConnectResponse {
		if isDown {
			return &wire.ConnectResponse{ProtocolVersion: 42, Timeout: hello.Timeout, SessionID: -1} // no leader
		}
		isDown = true
		return connect(hello)
	}
	keeper := faultproxy.New(t, direct.Server(), rules)
	c := dialProxy(t, keeper)
	must.Get(c.Create(t.Context(), "/held", nil, ops.CreateOptions{Ephemeral: true}))(t)

	keeper.Restart(t)

	_, exists, err := direct.Exists(t.Context(), "/held")
	require.NoError(t, err, "Exists")
	assert.False(t, exists, "the ephemeral znode exists after the restart")
	testwait.Until(t, "the session ends or tries to reconnect", func() bool { return c.Err() != nil || keeper.Connections.Load() > 1 })
	assert.ErrorIs(t, c.Err(), ops.ErrSessionExpired, "state of the session")
	assert.ErrorContains(t, c.Err(), "cannot resume", "state of the session")
}

func TestClosedSessionIsNotReportedAsExpiredOnClickHouseKeeper(t *testing.T) {
	t.Parallel()
	direct := testzk.Dial(t, clustertest.Start(t, 1))
	c := dialProxy(t, faultproxy.New(t, direct.Server(), faultproxy.Keeper(false)))
	c.DetectServers(t.Context())

	require.NoError(t, c.Close())
	assert.ErrorIs(t, c.Err(), ops.ErrClosed, "state of the session")
}

func TestSessionSurvivesReconnectOnZooKeeperWithCopyOfKeeperZnodes(t *testing.T) {
	t.Parallel()
	direct := testzk.Dial(t, clustertest.Start(t, 1))
	rules := faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Path == "/keeper/api_version" {
			return faultproxy.Fate{Body: &wire.Stat{}}
		}
		return faultproxy.Fate{}
	}}
	proxy := faultproxy.New(t, direct.Server(), rules)
	c := dialProxy(t, proxy)
	c.DetectServers(t.Context())
	require.True(t, c.IsClickHouseKeeper(), "the servers look like ClickHouse Keeper")

	proxy.Sever()

	testwait.Until(t, "the client reconnects", func() bool { return proxy.Connections.Load() > 1 && c.Connected() })
	assert.NoError(t, c.Err(), "state of the session")
}
