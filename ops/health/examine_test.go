package health_test

import (
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

func hang(c net.Conn) { _, _ = io.Copy(io.Discard, c) }

// The health check repeats its queries if two servers claim to be the leader. Here, a hung server uses up the whole
// timeout during the first round of queries. The health check must not wait for the slow replies of the second round.
func TestHealthCheckTimeoutIncludesRetries(t *testing.T) {
	testkind.Timed(t)
	testkind.Embedded(t, "it starts two ensembles")
	t.Parallel()

	const limit, delay = 6 * time.Second, 4 * time.Second
	addresses := strings.Split(clustertest.Start(t, 3)+","+clustertest.Start(t, 3), ",")
	firstSampleEnds := time.Now().Add(limit)
	servers := []string{startMock(t, hang)}
	var delayed atomic.Int32
	for _, address := range addresses {
		servers = append(servers, startMock(t, func(c net.Conn) {
			if time.Now().After(firstSampleEnds) {
				delayed.Add(1)
				await.Sleep(t.Context(), max(time.Until(firstSampleEnds.Add(delay)), 0))
			}
			tcptest.Forward(c, address)
		}))
	}

	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: servers, ConnectTimeout: limit}})
	defer m.Close()

	s, v := m.Examine(t.Context())
	assert.NotEqual(t, health.Healthy, v.Level, "Examine: Level")
	for _, x := range s.Servers {
		assert.Error(t, x.Err, "Examine must time out on %s", x.Address)
	}
	testwait.Until(t, "the second sample has reached the servers", func() bool { return delayed.Load() > 0 })
}

func TestHealthCheckBlamesAHungLeaderRatherThanItsFollowers(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	follower := func(c net.Conn) {
		if readCommand(c) == "srvr" {
			_, _ = io.WriteString(c, strings.Replace(srvr, "leader", "follower", 1))
			return
		}
		hang(c)
	}

	servers := []string{startMock(t, follower), startMock(t, hang), startMock(t, follower)}
	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: servers, ConnectTimeout: 2 * time.Second}})
	defer m.Close()

	s, v := m.Examine(t.Context())
	assert.Equal(t, health.Down, v.Level, "Examine returned %+v: Level", v)
	assert.Contains(t, v.Troubles[0].What, servers[1]+" is silent", "Examine returned %+v: What", v)
	for i, x := range s.Servers {
		require.Error(t, x.Err, "only followers wait for the leader; server %d reported %v", i, x.Err)
		assert.Equal(t, i != 1, strings.Contains(x.Err.Error(), "waits for the leader"), "only followers wait for the leader; server %d reported %v", i, x.Err)
	}
}

func TestHealthCheckCanWaitUntilASingleServerBecomesHealthy(t *testing.T) {
	testkind.Slow(t)

	address := testzk.First(clustertest.Start(t, 3))
	var open atomic.Bool
	gate := startMock(t, func(c net.Conn) {
		if open.Load() {
			tcptest.Forward(c, address)
		}
	})

	const timeout = 3 * time.Second
	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: []string{gate}, ConnectTimeout: timeout}, Alone: true})
	defer m.Close()

	_, v := m.Await(t.Context(), time.Second)
	require.Equal(t, health.Down, v.Level, "Await while the server is unreachable returned %+v", v)
	assert.Equal(t, gate, v.Troubles[0].Server, "server reported as down")

	time.AfterFunc(timeout*3/2, func() { open.Store(true) }) // make the server reachable only after the first health check has failed
	_, v = m.Await(t.Context(), testwait.Timeout)
	assert.Equal(t, health.Healthy, v.Level, "Await after the server became reachable returned %+v", v)
}

func TestHealthCheckDoesNotReportTimeoutAsLostQuorum(t *testing.T) {
	t.Parallel()
	server, _, _ := strings.Cut(clustertest.Start(t, 3), ",")
	p := faultproxy.New(t, server, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		return faultproxy.Fate{Drop: r.Op == wire.OpMulti, Cut: r.Op == wire.OpCloseSession}
	}})

	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: []string{p.Addr}, ConnectTimeout: testwait.Timeout}})
	defer m.Close()

	s, v := m.Await(t.Context(), 500*time.Millisecond)
	assert.NotEqual(t, health.Healthy, v.Level, "Await: Level")
	assert.NotErrorIs(t, s.Servers[0].Err, ops.ErrNoQuorum, "Await: server error")
	assert.NotContains(t, fmt.Sprint(v.Troubles), "quorum", "Await: reported problems")
}
