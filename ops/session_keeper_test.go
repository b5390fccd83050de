package ops_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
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

func TestCutKeepsTheConnectionOnlyOnClickHouseKeeper(t *testing.T) {
	t.Parallel()
	server := testzk.First(clustertest.Start(t, 1))

	for name, c := range map[string]struct {
		rules       faultproxy.Rules
		connections int32
	}{
		"Keeper":    {faultproxy.Keeper(false), 1},
		"ZooKeeper": {faultproxy.Rules{}, 2},
	} {
		proxy := faultproxy.New(t, server, c.rules)
		conn := dialProxy(t, proxy)
		conn.Cut()

		assert.NoError(t, conn.Sync(t.Context(), "/"), "Sync after Cut on %s", name)
		assert.Equal(t, c.connections, proxy.Connections.Load(), "connections to %s", name)
	}
}

func TestMemoryLimitOfClickHouseKeeperIsNamed(t *testing.T) {
	t.Parallel()
	rules := faultFirstRequests(1, wire.OpSetData, faultproxy.Fate{Code: -10})
	c := dialProxy(t, faultproxy.New(t, testzk.First(clustertest.Start(t, 1)), rules))

	_, err := c.Set(t.Context(), "/a", []byte("more"), ops.Any)
	assert.ErrorContains(t, err, "ClickHouse Keeper is at its memory limit", "Set")
	assert.NotErrorIs(t, err, ops.ErrOutcomeUnknown, "Set")
}

// leaderlessKeeper returns a proxy that refuses a ping like a ClickHouse Keeper server without a leader, if refuses
// returns true for the ping's number.
func leaderlessKeeper(t *testing.T, refuses func(ping int32) bool) (p *faultproxy.Proxy, pings *atomic.Int32) {
	t.Helper()
	pings = new(atomic.Int32)
	rules := faultproxy.Keeper(false)
	rules.Ping = func() wire.Code {
		if refuses(pings.Add(1)) {
			return wire.CodeOperationTimeout
		}
		return wire.CodeOK
	}
	return faultproxy.New(t, testzk.First(clustertest.Start(t, 1)), rules), pings
}

func TestSessionLeavesClickHouseKeeperThatHasNoLeader(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	keeper, _ := leaderlessKeeper(t, func(int32) bool { return true })
	c := dialProxy(t, keeper)

	testwait.Until(t, "the session ends", func() bool { return c.Err() != nil })
	assert.ErrorIs(t, c.Err(), ops.ErrSessionExpired, "state of the session")
}

// The refusals are more than five seconds apart in all, but each election ends before the next ping.
func TestSessionOutlastsBriefElectionsOfClickHouseKeeper(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	keeper, pings := leaderlessKeeper(t, func(ping int32) bool { return ping%2 == 1 })
	c := testzk.Dial(t, keeper.Addr, 16*time.Second) // one ping a second

	testwait.Until(t, "the client has sent ten pings", func() bool { return pings.Load() >= 10 || c.Err() != nil })
	assert.NoError(t, c.Err(), "state of the session")
}
