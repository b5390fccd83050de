package ops_test

import (
	"errors"
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/dnstest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// The client must connect and reconnect when a round trip takes almost a second. Because it makes several connection
// attempts in parallel, it can open surplus sessions, which it must close.
func TestDialReachesHighLatencyServers(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	server := clustertest.Start(t, 1)
	var distant []string
	for range 5 {
		distant = append(distant, wiretest.Distant(t, server, 450*time.Millisecond))
	}

	c, err := ops.Dial(t.Context(), ops.Config{Servers: distant, SessionTimeout: 5 * time.Minute})
	require.NoError(t, err)
	id := c.SessionID()

	for range 2 {
		_, _, err := c.Children(t.Context(), "/")
		require.NoError(t, err, "Children /")
		assert.Equal(t, id, c.SessionID(), "session ID after reconnecting")
		c.Cut() // force the client to resume the session
	}
	_, _, err = c.Children(t.Context(), "/")
	assert.NoError(t, err, "Children /")

	assert.NoError(t, c.Close(), "Close")
	testwait.Until(t, "all sessions are closed", func() bool { return countSessions(t, server) == 0 })
}

// countSessions returns the number of sessions on a server.
func countSessions(t *testing.T, server string) int {
	t.Helper()
	text, err := wiretest.Word(server, "dump")
	require.NoError(t, err)
	tracked, _, _ := strings.Cut(text, "ephemeral nodes dump")
	return strings.Count(tracked, "0x")
}

// The host name resolves to two addresses, one of which closes every connection. Dial must connect to the working
// address, whether it is listed first or second.
func TestDialTriesEveryAddressOfAHostName(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs 127.0.0.2")
	}

	server := clustertest.Start(t, 1)
	_, port, err := net.SplitHostPort(server)
	require.NoError(t, err)
	l, err := net.Listen("tcp", "127.0.0.2:"+port)
	require.NoError(t, err)
	tcptest.Serve(t, l, func(net.Conn) {})
	dnstest.Install(t, dnstest.Zone{Hosts: map[string][]string{"zookeeper.test": {"127.0.0.1", "127.0.0.2"}}})

	for range 10 {
		c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{"zookeeper.test:" + port}, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout})
		require.NoError(t, err)
		_ = c.Close()
	}
}

// If Dial retried the misspelled host name, this test would take an hour.
func TestDialFailsImmediatelyForUnknownHost(t *testing.T) {
	dnstest.Install(t, dnstest.Zone{})
	_, err := ops.Dial(t.Context(), ops.Config{Servers: []string{"zookeper.test:2181"}, ConnectTimeout: time.Hour})
	assert.ErrorIs(t, err, ops.ErrNoServer, "Dial error for an unknown host")
	assert.ErrorContains(t, err, "zookeper.test", "Dial error for an unknown host")
}

// With StartTimeout set, Dial keeps retrying a server that refuses connections.
func TestDialWaitsForStartingServer(t *testing.T) {
	t.Parallel()
	server := clustertest.Start(t, 1)
	l := testport.Listen(t)
	addr := l.Addr().String()
	_ = l.Close()

	dialed := make(chan error, 1)
	go func() {
		c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, StartTimeout: time.Hour, ConnectTimeout: time.Millisecond})
		if err == nil {
			_ = c.Close()
		}
		dialed <- err
	}()

	_, err := ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, ConnectTimeout: time.Hour})
	assert.ErrorIs(t, err, ops.ErrNoServer, "Dial without a StartTimeout")
	select {
	case err := <-dialed:
		t.Fatalf("Dial returned %v before the server started, want it to keep waiting", err)
	default:
	}

	l, err = net.Listen("tcp", addr)
	require.NoError(t, err)
	tcptest.Serve(t, l, func(client net.Conn) { tcptest.Forward(client, server) })
	assert.NoError(t, <-dialed, "Dial after the server has started")
}

// A server without a quorum accepts connections but does not open sessions.
func TestDialErrorMentionsLostQuorum(t *testing.T) {
	t.Parallel()
	cluster, servers := clustertest.Cluster(t, 3)
	must.Get(cluster.Kill(t.Context(), []string{"2", "3"}))(t)
	testwait.Until(t, "Dial reports the lost quorum", func() bool {
		c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{testzk.First(servers)}, ConnectTimeout: time.Second})
		if err == nil {
			_ = c.Close()
		}
		return errors.Is(err, ops.ErrNoServer) && strings.Contains(err.Error(), "quorum")
	})
}
