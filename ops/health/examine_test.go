package health_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

func hang(c net.Conn) { _, _ = io.Copy(io.Discard, c) }

func forward(c net.Conn, address string) {
	if to, err := net.Dial("tcp", address); err == nil {
		go func() { // ends with either side
			_, _ = io.Copy(to, c)
			_ = to.Close()
		}()
		_, _ = io.Copy(c, to)
	}
}

// Two leaders make Examine look twice. A silent server uses up the time limit in the first look, and in the second
// the others answer after a delay that only a new limit would outlast.
func TestSecondLookGetsNoNewTimeLimit(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "it starts two ensembles")
	t.Parallel()
	const limit, delay = 6 * time.Second, 4 * time.Second
	addresses := strings.Split(clustertest.Start(t, 3)+","+clustertest.Start(t, 3), ",")
	firstLookEnds := time.Now().Add(limit)
	servers := []string{mock(t, hang)}
	var delayed atomic.Int32
	for _, address := range addresses {
		servers = append(servers, mock(t, func(c net.Conn) {
			if time.Now().After(firstLookEnds) {
				delayed.Add(1)
				await.Sleep(t.Context(), max(time.Until(firstLookEnds.Add(delay)), 0))
			}
			forward(c, address)
		}))
	}
	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: servers, ConnectTimeout: limit}})
	defer m.Close()
	s, v := m.Examine(t.Context())
	if v.Level == health.Healthy {
		t.Errorf("verdict %+v", v)
	}
	for _, x := range s.Servers {
		if x.Err == nil {
			t.Errorf("Examine has waited for %s beyond its limit", x.Address)
		}
	}
	clustertest.Until(t, "the second look has reached the servers", func() bool { return delayed.Load() > 0 })
}

func TestFrozenLeaderIsToldFromItsFollowers(t *testing.T) {
	follower := func(c net.Conn) {
		if word(c) == "srvr" {
			_, _ = io.WriteString(c, strings.Replace(srvr, "leader", "follower", 1))
			return
		}
		hang(c)
	}
	servers := []string{mock(t, follower), mock(t, hang), mock(t, follower)}
	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: servers, ConnectTimeout: 2 * time.Second}})
	defer m.Close()
	s, v := m.Examine(t.Context())
	if v.Level != health.Down || !strings.Contains(v.Troubles[0].What, servers[1]+" is silent") {
		t.Errorf("verdict %+v", v)
	}
	for i, x := range s.Servers {
		if x.Err == nil || strings.Contains(x.Err.Error(), "waits for the leader") == (i == 1) {
			t.Errorf("server %d: %v", i, x.Err)
		}
	}
}

func TestAloneAndAwaitJudgeOneServer(t *testing.T) {
	testkind.Slow(t)
	address := clustertest.First(clustertest.Start(t, 3))
	var open atomic.Bool
	door := mock(t, func(c net.Conn) {
		if open.Load() {
			forward(c, address)
		}
	})
	for look := time.Second; ; look *= 2 { // on a busy machine, a look needs more time
		open.Store(false)
		m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: []string{door}, ConnectTimeout: look}, Alone: true})
		if _, v := m.Await(t.Context(), time.Second); v.Level != health.Down || v.Troubles[0].Server != door {
			t.Errorf("closed: %+v", v)
		}
		time.AfterFunc(look*3/2, func() { open.Store(true) }) // after the first look
		_, v := m.Await(t.Context(), 5*look)
		m.Close()
		if v.Level == health.Healthy {
			return
		}
		if look > 15*time.Second {
			t.Fatalf("open: %+v", v)
		}
	}
}

func TestExpiredWaitIsNotALostQuorum(t *testing.T) {
	t.Parallel()
	server, _, _ := strings.Cut(clustertest.Start(t, 3), ",")
	p := faultproxy.New(t, server, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		return faultproxy.Fate{Drop: r.Op == wire.OpMulti, Cut: r.Op == wire.OpCloseSession}
	}})
	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: []string{p.Addr}, ConnectTimeout: clustertest.Patience}})
	defer m.Close()
	s, v := m.Await(t.Context(), 500*time.Millisecond)
	if v.Level == health.Healthy || errors.Is(s.Servers[0].Err, ops.ErrNoQuorum) || strings.Contains(fmt.Sprint(v.Troubles), "quorum") {
		t.Errorf("verdict %+v, error %v", v, s.Servers[0].Err)
	}
}
