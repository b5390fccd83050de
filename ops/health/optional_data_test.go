package health_test

import (
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// silentPort returns a port that accepts connections and never answers.
func silentPort(t *testing.T) int {
	t.Helper()
	l := testport.Listen(t)
	tcptest.Serve(t, l, hang)
	return l.Addr().(*net.TCPAddr).Port
}

// startStock starts n servers that allow only srvr, as Apache ZooKeeper does by default.
func startStock(t *testing.T, n int) []string {
	t.Helper()
	return strings.Split(testzk.Embedded(t, n, func(c *server.Config) { c.Words = []string{"srvr"} }), ",")
}

func unseenQueries(s health.Server) []string {
	var all []string
	for _, u := range s.Unseen {
		all = append(all, u.What)
	}
	return all
}

func TestSilentHTTPPortOnlyLeavesStatisticsUnseen(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	servers := startStock(t, 3)
	balancer := []string{startMock(t, roundRobin(servers...))}

	for name, c := range map[string]struct {
		servers []string
		cfg     health.Config
	}{
		"admin port":                   {servers, health.Config{AdminPort: silentPort(t)}},
		"metrics port":                 {servers, health.Config{MetricsPort: silentPort(t)}},
		"admin port with a balancer":   {balancer, health.Config{AdminPort: silentPort(t)}},
		"metrics port with a balancer": {balancer, health.Config{MetricsPort: silentPort(t)}},
	} {
		t.Run(name, func(t *testing.T) {
			c.cfg.Ensemble = ops.Config{Servers: c.servers, ConnectTimeout: 4 * time.Second}
			m := health.NewMonitor(c.cfg)
			defer m.Close()

			s, v := m.Examine(t.Context())
			assert.Equal(t, health.Healthy, v.Level, "Examine returned %+v: Level", v)
			assert.Subset(t, unseenQueries(s.Servers[0]), []string{"conf", "mntr"}, "unseen queries")
		})
	}
}

func TestGlanceDoesNotWaitForSilentAdminPort(t *testing.T) {
	t.Parallel()
	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: startStock(t, 1), ConnectTimeout: time.Hour}, AdminPort: silentPort(t)})
	defer m.Close()

	var s *health.Sample
	testwait.Until(t, "Glance reports that the server serves", func() bool {
		s = m.Glance(t.Context(), health.Detail{Clients: true}, 100*time.Millisecond)
		return s.Servers[0].Err == nil && s.Servers[0].Role != ""
	})
	assert.Equal(t, health.Healthy, health.Judge(s, nil).Level, "verdict")
	assert.Subset(t, unseenQueries(s.Servers[0]), []string{"conf", "cons", "mntr"}, "unseen queries")
}

func TestGlanceDoesNotAskSilentAdminPortForUnreadableMemberList(t *testing.T) {
	t.Parallel()
	proxy := faultproxy.New(t, startStock(t, 1)[0], faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpGetData && r.Path == "/zookeeper/config" {
			return faultproxy.Fate{Code: wire.CodeNoAuth}
		}
		return faultproxy.Fate{}
	}})
	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: []string{proxy.Addr}, ConnectTimeout: time.Hour}, AdminPort: silentPort(t)})
	defer m.Close()

	var s *health.Sample
	testwait.Until(t, "Glance reports that the server serves", func() bool {
		s = m.Glance(t.Context(), health.Detail{}, 100*time.Millisecond)
		return s.Servers[0].Err == nil
	})
	assert.Contains(t, unseenQueries(s.Servers[0]), "/zookeeper/config", "unseen queries")
}

func TestLateStatisticsLeaveTimeForDiscoveredServers(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	_, list := clustertest.Cluster(t, 3) // in-process servers do not publish their client addresses
	first := startMock(t, func(c net.Conn) {
		word := readCommand(c)
		if word == "mntr" {
			hang(c)
			return
		}
		forwardAfter(word, c, testzk.First(list))
	})
	m := newMonitor(t, true, first)

	_, v := m.Await(t.Context(), 8*time.Second)
	assert.Equal(t, health.Healthy, v.Level, "Await returned %+v: Level", v)
}

// A leader change makes Examine take a second sample. The wait for the admin port in the first sample must not
// use up the time that the second one needs to reach distant servers.
func TestSilentAdminPortLeavesTimeToConfirmLeaderChange(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	const limit = 8 * time.Second

	// In the first sample, every server claims to be the leader.
	var servers []string
	for _, address := range startStock(t, 3) {
		var claimed atomic.Bool
		claimant := startMock(t, func(c net.Conn) {
			word := readCommand(c)
			if word == "srvr" && !claimed.Swap(true) {
				_, _ = io.WriteString(c, srvr)
				return
			}
			forwardAfter(word, c, address)
		})
		servers = append(servers, wiretest.Distant(t, claimant, 200*time.Millisecond))
	}

	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: servers, ConnectTimeout: limit}, AdminPort: silentPort(t)})
	defer m.Close()

	s, v := m.Examine(t.Context())
	assert.Equal(t, health.Healthy, v.Level, "Examine returned %+v: Level", v)
	assert.Len(t, s.Leaders(), 1, "leaders in the second sample")
}

// forwardAfter forwards a connection whose first bytes, head, have already been read.
func forwardAfter(head string, c net.Conn, address string) {
	tcptest.Forward(replayConn{c, io.MultiReader(strings.NewReader(head), c)}, address)
}

// replayConn is a connection that reads from r.
type replayConn struct {
	net.Conn

	r io.Reader
}

func (c replayConn) Read(p []byte) (int, error) { return c.r.Read(p) }

func TestSilentAdminPortLeavesTimeForMetricsPort(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	metrics := testport.Listen(t)
	address := testzk.Embedded(t, 1, func(c *server.Config) { c.Words, c.Metrics = []string{"srvr"}, metrics })
	m := health.NewMonitor(health.Config{
		Ensemble:  ops.Config{Servers: []string{address}, ConnectTimeout: 4 * time.Second},
		AdminPort: silentPort(t), MetricsPort: metrics.Addr().(*net.TCPAddr).Port,
	})
	defer m.Close()

	s, _ := m.Examine(t.Context())
	require.NoError(t, s.Servers[0].Err)
	assert.Contains(t, s.Servers[0].Metrics, health.Watches, "metrics")
}
