package health_test

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// balance passes connections to servers in turn.
func balance(servers ...string) func(net.Conn) {
	var turn atomic.Int64
	return func(c net.Conn) {
		to, err := net.Dial("tcp", servers[int(turn.Add(1))%len(servers)])
		if err != nil {
			return
		}
		go func() { // ends with either side
			_, _ = io.Copy(to, c)
			_ = to.Close()
		}()
		_, _ = io.Copy(c, to)
	}
}

func patient(t *testing.T, discover bool, servers ...string) *health.Monitor {
	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: servers, ConnectTimeout: 4 * time.Minute}, Discover: discover})
	t.Cleanup(m.Close)
	return m
}

func TestServerWithTwoAddressesIsOne(t *testing.T) {
	for _, size := range []int{1, 3} {
		servers := strings.Split(clustertest.Start(t, size), ",")
		var all []string
		for _, server := range servers {
			all = append(all, mock(t, balance(server)), server)
		}
		s, v := patient(t, false, all...).Examine(t.Context())
		p := s.Picture()
		if v.Level != health.Healthy || len(s.Servers) != 2*size || len(p.Servers) != size || len(p.Servers[0].Aliases) != 1 {
			t.Errorf("%+v, %d servers, aliases %v", v, len(p.Servers), p.Servers[0].Aliases)
		}
		if slices.ContainsFunc(s.Servers, func(x health.Server) bool { return p.IsClient(x.Session) }) {
			t.Error("a session of the monitor counts as a client")
		}
	}
}

func TestServersBehindOneAddressAreToldApart(t *testing.T) {
	var list string
	if clustertest.Engine() == "embedded" {
		_, list = clustertest.Cluster(t, 3) // servers inside the test list no addresses for clients
	} else {
		list = clustertest.Start(t, 3)
	}
	servers := strings.Split(list, ",")
	s, v := patient(t, false, mock(t, balance(servers...))).Examine(t.Context())
	if x := s.Servers[0]; v.Level != health.Healthy || len(x.Behind) != 3 || x.Role != "" || len(x.Metrics) > 0 {
		t.Errorf("all behind it: %+v, %+v", v, x)
	}
	two := mock(t, balance(servers[:2]...))
	if s, v = patient(t, false, two).Examine(t.Context()); v.Level != health.Unknown || s.Unasked() != 1 {
		t.Errorf("two behind it: %+v, %d not asked", v, s.Unasked())
	}
	s, v = patient(t, true, two).Examine(t.Context())
	if p := s.Picture(); v.Level != health.Healthy || len(p.Servers) != 3 || len(s.Leaders()) != 1 || len(p.Gaps()) > 0 {
		t.Errorf("discovered: %+v, %d servers, %v", v, len(p.Servers), p.Gaps())
	}
}

func TestNameWithSeveralAddressesIsSeveralServers(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs several loopback addresses")
	}
	reserved := wiretest.Listen(t)
	defer reserved.Close()
	_, port, _ := net.SplitHostPort(reserved.Addr().String())
	var ips []netip.Addr
	for i, server := range strings.Split(clustertest.Start(t, 3), ",") {
		ips = append(ips, netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 2)}))
		mockAt(t, net.JoinHostPort(ips[i].String(), port), balance(server))
	}
	m := patient(t, false, "zk.test:"+port)
	m.ResolveTo(ips...)
	s, v := m.Examine(t.Context())
	if p := s.Picture(); v.Level != health.Healthy || len(p.Serving()) != 3 || len(s.Leaders()) != 1 {
		t.Errorf("%+v, %v", v, p.Serving())
	}
}

// With local sessions a leader opens sessions and answers sync while its followers hang.
func TestServerThatCommitsNothingIsDown(t *testing.T) {
	proxy := wiretest.NewProxy(t, clustertest.First(clustertest.Start(t, 3)))
	_, free := proxy.Catch(wire.OpMulti)
	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: []string{proxy.Addr}, ConnectTimeout: time.Second}})
	defer m.Close()
	defer free()
	if _, v := m.Examine(t.Context()); v.Level != health.Down {
		t.Errorf("%+v", v)
	}
}

func TestReadOnlyServerHasNoQuorum(t *testing.T) {
	readOnly := mock(t, say(map[string]string{"srvr": strings.Replace(srvr, "leader", "read-only", 1)}))
	s, v := patient(t, false, readOnly).Examine(t.Context())
	if err := s.Servers[0].Err; v.Level != health.Down || !errors.Is(err, ops.ErrNoQuorum) || !strings.Contains(err.Error(), "read-only") {
		t.Errorf("%+v", v)
	}
}
