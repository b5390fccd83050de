package health_test

import (
	"net"
	"net/netip"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// roundRobin returns a handler that forwards each connection to the next server, like a load balancer.
func roundRobin(servers ...string) func(net.Conn) {
	var turn atomic.Int64
	return func(c net.Conn) { tcptest.Forward(c, servers[int(turn.Add(1))%len(servers)]) }
}

func newMonitor(t *testing.T, discover bool, servers ...string) *health.Monitor {
	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: servers, ConnectTimeout: testwait.Timeout}, Discover: discover})
	t.Cleanup(m.Close)
	return m
}

func TestServerWithTwoAddressesIsCountedOnce(t *testing.T) {
	for _, size := range []int{1, 3} {
		servers := strings.Split(clustertest.Start(t, size), ",")
		var all []string
		for _, server := range servers {
			all = append(all, startMock(t, roundRobin(server)), server)
		}

		s, v := newMonitor(t, false, all...).Examine(t.Context())
		p := s.Picture()
		assert.Equal(t, health.Healthy, v.Level, "Examine of %d servers returned %+v: Level", size, v)
		require.Len(t, s.Servers, 2*size, "Examine of %d servers returned %+v: Servers", size, v)
		require.Len(t, p.Servers, size, "Examine of %d servers returned %+v: Servers", size, v)
		assert.Len(t, p.Servers[0].Aliases, 1, "Examine of %d servers returned %+v: Aliases", size, v)
		for _, x := range s.Servers {
			assert.False(t, p.IsClient(x.Session), "IsClient for the monitor's own session on %s", x.Address)
		}
	}
}

func TestHealthCheckIdentifiesEachServerBehindALoadBalancer(t *testing.T) {
	var list string
	if clustertest.Engine() == "embedded" {
		_, list = clustertest.Cluster(t, 3) // in-process servers do not publish their client addresses
	} else {
		list = clustertest.Start(t, 3)
	}

	servers := strings.Split(list, ",")
	s, v := newMonitor(t, false, startMock(t, roundRobin(servers...))).Examine(t.Context())
	x := s.Servers[0]
	assert.Equal(t, health.Healthy, v.Level, "three servers behind the load balancer, verdict %+v: Level", v)
	assert.Len(t, x.Behind, 3, "three servers behind the load balancer, verdict %+v: Behind", v)
	assert.Empty(t, x.Role, "three servers behind the load balancer, verdict %+v: Role", v)
	assert.Empty(t, x.Metrics, "three servers behind the load balancer, verdict %+v: Metrics", v)

	two := startMock(t, roundRobin(servers[:2]...))
	s, v = newMonitor(t, false, two).Examine(t.Context())
	assert.Equal(t, health.Unknown, v.Level, "two servers behind the load balancer, verdict %+v: Level", v)
	assert.Equal(t, 1, s.Unasked(), "two servers behind the load balancer, verdict %+v: servers not queried", v)

	s, v = newMonitor(t, true, two).Examine(t.Context())
	p := s.Picture()
	assert.Equal(t, health.Healthy, v.Level, "Examine with discovery, verdict %+v: Level", v)
	require.Len(t, p.Servers, 3, "Examine with discovery, verdict %+v: Servers", v)
	require.Len(t, s.Leaders(), 1, "Examine with discovery, verdict %+v: leaders", v)
	assert.Empty(t, p.Gaps(), "Examine with discovery, verdict %+v: gaps in the report", v)
}

func TestHealthCheckQueriesEveryAddressOfAHostName(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs several loopback addresses")
	}

	reserved := testport.Listen(t)
	defer reserved.Close()
	_, port, _ := net.SplitHostPort(reserved.Addr().String())
	var ips []netip.Addr
	for i, server := range strings.Split(clustertest.Start(t, 3), ",") {
		ips = append(ips, netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 2)}))
		tcptest.Serve(t, must.Get(net.Listen("tcp", net.JoinHostPort(ips[i].String(), port)))(t), roundRobin(server))
	}

	m := newMonitor(t, false, "zk.test:"+port)
	m.ResolveTo(ips...)

	s, v := m.Examine(t.Context())
	p := s.Picture()
	assert.Equal(t, health.Healthy, v.Level, "Examine returned %+v: Level", v)
	require.Len(t, p.Serving(), 3, "Examine returned %+v: serving servers", v)
	assert.Len(t, s.Leaders(), 1, "Examine returned %+v: leaders", v)
}

// With local sessions enabled, a leader can open sessions and reply to sync even though its followers hang. Only a
// write reveals the problem.
func TestServerIsReportedDownIfItCannotCommitWrites(t *testing.T) {
	proxy := wiretest.NewProxy(t, testzk.First(clustertest.Start(t, 3)))
	_, free := proxy.Catch(wire.OpMulti)
	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: []string{proxy.Addr}, ConnectTimeout: time.Second}})
	defer m.Close()
	defer free()
	_, v := m.Examine(t.Context())
	assert.Equal(t, health.Down, v.Level, "Examine returned %+v", v)
}

func TestReadOnlyServerIsReportedDownForLackOfQuorum(t *testing.T) {
	readOnly := startMock(t, replyWith(map[string]string{"srvr": strings.Replace(srvr, "leader", "read-only", 1)}))
	s, v := newMonitor(t, false, readOnly).Examine(t.Context())
	err := s.Servers[0].Err
	assert.Equal(t, health.Down, v.Level, "Examine returned %+v: Level", v)
	assert.ErrorIs(t, err, ops.ErrNoQuorum, "Examine returned %+v", v)
	assert.ErrorContains(t, err, "read-only", "Examine returned %+v", v)
}
