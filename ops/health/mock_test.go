package health_test

import (
	"errors"
	"io"
	"net"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// mock serves connections with f, each until f returns.
func mock(t *testing.T, f func(net.Conn)) string {
	t.Helper()
	return mockAt(t, "127.0.0.1:0", f)
}

func mockAt(t *testing.T, address string, f func(net.Conn)) string {
	t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() { // ends with the listener
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				f(c)
			}()
		}
	}()
	return l.Addr().String()
}

// word reads the first four bytes of a connection.
func word(c net.Conn) string {
	head := make([]byte, 4)
	_, _ = io.ReadFull(c, head) // a client that says less is answered the same
	return string(head)
}

// say answers words, and closes the connection.
func say(answers map[string]string) func(net.Conn) {
	return func(c net.Conn) { _, _ = io.WriteString(c, answers[word(c)]) }
}

const srvr = "Zookeeper version: 3.9.4-72, built on 2025-08-19 19:53 UTC\nLatency min/avg/max: 0/0.5/3\nReceived: 9\nSent: 8\n" +
	"Connections: 1\nOutstanding: 0\nZxid: 0x100000003\nMode: leader\nNode count: 5\n"

// TestServersThatDoNotServe: each is named with its reason, and the others are seen all the same.
func TestServersThatDoNotServe(t *testing.T) {
	testkind.Slow(t)
	good := clustertest.Start(t, 1)
	secure := httptest.NewTLSServer(nil)
	defer secure.Close()
	for name, c := range map[string]struct {
		serve     func(net.Conn)
		reason    string
		role      health.Role
		isPartial bool
	}{
		"it hangs":              {serve: func(c net.Conn) { _, _ = io.Copy(io.Discard, c) }, reason: "does not answer"},
		"it closes connections": {serve: func(net.Conn) {}, reason: "closes every connection"},
		"it is a web server": {serve: func(c net.Conn) {
			_ = word(c)
			_, _ = io.WriteString(c, "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n")
		}, reason: "does not speak ZooKeeper's protocol"},
		"it speaks TLS alone": {serve: func(c net.Conn) {
			if to, err := net.Dial("tcp", secure.Listener.Addr().String()); err == nil {
				go func() { // ends with either side
					_, _ = io.Copy(to, c)
					_ = to.Close()
				}()
				_, _ = io.Copy(c, to)
			}
		}, reason: "expects TLS"},
		"it has no quorum": {serve: func(c net.Conn) {
			if w := word(c); w[0] != 0 {
				_, _ = io.WriteString(c, "This ZooKeeper instance is not currently serving requests\n")
			}
		}, reason: "has not found a quorum"},
		"it answers half":                {serve: say(map[string]string{"srvr": srvr[:strings.Index(srvr, "leader")+3]}), reason: "closed the connection", isPartial: true},
		"it tells, and opens no session": {serve: say(map[string]string{"srvr": srvr}), reason: "closed the connection", role: health.Leader, isPartial: true},
	} {
		t.Run(name, func(t *testing.T) {
			m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: []string{mock(t, c.serve), good}, ConnectTimeout: 2 * time.Second}})
			defer m.Close()
			s, v := m.Examine(t.Context())
			bad := s.Servers[0]
			if bad.Err == nil || !strings.Contains(bad.Err.Error(), c.reason) || bad.Role != c.role {
				t.Errorf("role %q, %v: want %q", bad.Role, bad.Err, c.reason)
			}
			if got := bad.Metrics[health.Received] == 9; got != c.isPartial {
				t.Errorf("figures: %v", bad.Metrics)
			}
			if s.Servers[1].Err != nil {
				t.Errorf("the good one: %v", s.Servers[1].Err)
			}
			if v.Level != health.Degraded || v.Troubles[0].Server != bad.Address {
				t.Errorf("verdict %+v", v)
			}
		})
	}
}

// TestGlanceWaitsOnceForAServerThatHangs: the figures of the others are as new as they are without it.
func TestGlanceWaitsOnceForAServerThatHangs(t *testing.T) {
	release := make(chan struct{})
	hangs := mock(t, func(net.Conn) { <-release })
	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: []string{hangs, clustertest.Start(t, 1)}, ConnectTimeout: time.Hour}})
	defer m.Close()
	defer close(release)
	var first *health.Sample
	clustertest.Until(t, "the other server answers in time", func() bool {
		first = m.Glance(t.Context(), health.Detail{}, 500*time.Millisecond)
		return first.Servers[1].Err == nil
	})
	for range 3 { // would take three hours
		s := m.Glance(t.Context(), health.Detail{}, time.Hour)
		if !errors.Is(s.Servers[0].Err, health.ErrSilent) {
			t.Errorf("the server that hangs: %v", s.Servers[0].Err)
		}
		if rate, known := s.Servers[1].Rate(&first.Servers[1], health.Received); !known || rate <= 0 {
			t.Errorf("the other one: %v, %v, %v", rate, known, s.Servers[1].Err)
		}
		first = s
	}
}
