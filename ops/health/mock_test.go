package health_test

import (
	"io"
	"net"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/zk/symptom"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// startMock starts a TCP server and returns its address. The server passes each connection to f and closes the
// connection when f returns.
func startMock(t *testing.T, f func(net.Conn)) string {
	t.Helper()
	return tcptest.Serve(t, testport.Listen(t), f)
}

// readCommand reads a four-letter command, such as srvr.
func readCommand(c net.Conn) string {
	head := make([]byte, 4)
	_, _ = io.ReadFull(c, head) // a short read is treated as an unknown command
	return string(head)
}

// replyWith returns a handler that sends canned replies to four-letter commands.
func replyWith(answers map[string]string) func(net.Conn) {
	return func(c net.Conn) { _, _ = io.WriteString(c, answers[readCommand(c)]) }
}

const srvr = "Zookeeper version: 3.9.4-72, built on 2025-08-19 19:53 UTC\nLatency min/avg/max: 0/0.5/3\nReceived: 9\nSent: 8\n" +
	"Connections: 1\nOutstanding: 0\nZxid: 0x100000003\nMode: leader\nNode count: 5\n"

// The health report must say why each broken server is not serving. The broken servers must not affect the result for
// the healthy server.
func TestHealthCheckExplainsWhyAServerIsNotServing(t *testing.T) {
	testkind.Timed(t)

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
			_ = readCommand(c)
			_, _ = io.WriteString(c, "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n")
		}, reason: "does not speak ZooKeeper's protocol"},
		"it accepts only TLS": {serve: func(c net.Conn) { tcptest.Forward(c, secure.Listener.Addr().String()) }, reason: "expects TLS"},
		"it has no quorum": {serve: func(c net.Conn) {
			if w := readCommand(c); w[0] != 0 {
				_, _ = io.WriteString(c, "This ZooKeeper instance is not currently serving requests\n")
			}
		}, reason: "has not found a quorum"},
		"it truncates its reply":                  {serve: replyWith(map[string]string{"srvr": srvr[:strings.Index(srvr, "leader")+3]}), reason: "closed the connection", isPartial: true},
		"it replies to srvr but opens no session": {serve: replyWith(map[string]string{"srvr": srvr}), reason: "closed the connection", role: health.Leader, isPartial: true},
	} {
		t.Run(name, func(t *testing.T) {
			m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: []string{startMock(t, c.serve), good}, ConnectTimeout: 2 * time.Second}})
			defer m.Close()

			s, v := m.Examine(t.Context())
			bad := s.Servers[0]
			assert.ErrorContains(t, bad.Err, c.reason, "sample of the broken server")
			assert.Equal(t, c.role, bad.Role, "sample of the broken server: Role")
			assert.Equal(t, c.isPartial, bad.Metrics[health.Received] == 9, "whether partial metrics are kept in %v", bad.Metrics)
			assert.NoError(t, s.Servers[1].Err, "sample of the healthy server")
			assert.Equal(t, health.Degraded, v.Level, "Examine returned %+v: Level", v)
			assert.Equal(t, bad.Address, v.Troubles[0].Server, "Examine returned %+v: Server", v)
		})
	}
}

// A server that fails to join its leader, for example because its disk is full, closes all connections after each
// attempt. If that drops a query, the connection limit must not be blamed.
func TestServerWithoutQuorumIsNotSuspectedOfLimitingConnections(t *testing.T) {
	t.Parallel()
	var asked atomic.Bool
	dropped := make(chan struct{})
	address := startMock(t, func(c net.Conn) {
		word := readCommand(c)
		if word == "srvr" && !asked.Swap(true) {
			close(dropped)
			return
		}

		<-dropped
		if isWord := word[0] != 0; isWord {
			_, _ = io.WriteString(c, "This ZooKeeper instance is not currently serving requests\n")
		}
	})

	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: []string{address}, ConnectTimeout: 3 * time.Second}})
	defer m.Close()

	err := m.Sample(t.Context(), health.Detail{}).Servers[0].Err
	assert.ErrorIs(t, err, ops.ErrNoQuorum, "server error")
	assert.NotErrorIs(t, err, symptom.ErrHangsUp, "server error")
}

func TestServerKnownToHangDoesNotDelayLaterHealthChecks(t *testing.T) {
	release := make(chan struct{})
	hangs := startMock(t, func(net.Conn) { <-release })
	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: []string{hangs, clustertest.Start(t, 1)}, ConnectTimeout: time.Hour}})
	defer m.Close()
	defer close(release)

	var first *health.Sample
	testwait.Until(t, "the other server answers in time", func() bool {
		first = m.Glance(t.Context(), health.Detail{}, 500*time.Millisecond)
		return first.Servers[1].Err == nil
	})

	for range 3 { // each iteration would take an hour if Glance waited for the hung server
		s := m.Glance(t.Context(), health.Detail{}, time.Hour)
		assert.ErrorIs(t, s.Servers[0].Err, health.ErrSilent, "Glance, the server that hangs")
		rate, known := s.Servers[1].Rate(&first.Servers[1], health.Received)
		assert.True(t, known, "request rate of the healthy server must be known and positive (error: %v)", s.Servers[1].Err)
		assert.Greater(t, rate, float64(0), "request rate of the healthy server must be known and positive (error: %v)", s.Servers[1].Err)
		first = s
	}
}
