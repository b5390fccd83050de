package health_test

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/localcluster/server"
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
	return strings.Split(clustertest.Embedded(t, n, func(c *server.Config) { c.Words = []string{"srvr"} }), ",")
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

func TestSilentAdminPortLeavesTimeForMetricsPort(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	metrics := testport.Listen(t)
	address := clustertest.Embedded(t, 1, func(c *server.Config) { c.Words, c.Metrics = []string{"srvr"}, metrics })
	m := health.NewMonitor(health.Config{
		Ensemble:  ops.Config{Servers: []string{address}, ConnectTimeout: 4 * time.Second},
		AdminPort: silentPort(t), MetricsPort: metrics.Addr().(*net.TCPAddr).Port,
	})
	defer m.Close()

	s, _ := m.Examine(t.Context())
	require.NoError(t, s.Servers[0].Err)
	assert.Contains(t, s.Servers[0].Metrics, health.Watches, "metrics")
}
