package ops_test

import (
	"errors"
	"io"
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/dnstest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// TestDistantServersAreReached: servers that answer after a second are used, also after the connection
// was lost, and the sessions that they have opened in vain are closed.
func TestDistantServersAreReached(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	server := clustertest.Start(t, 1)
	var distant []string
	for range 5 {
		distant = append(distant, wiretest.Distant(t, server, 450*time.Millisecond))
	}
	c, err := ops.Dial(t.Context(), ops.Config{Servers: distant, SessionTimeout: 5 * time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	id := c.SessionID()
	for range 2 {
		if _, _, err := c.Children(t.Context(), "/"); err != nil || c.SessionID() != id {
			t.Errorf("%v, session %x after %x", err, c.SessionID(), id)
		}
		c.Cut() // the session must also be found again
	}
	if _, _, err := c.Children(t.Context(), "/"); err != nil {
		t.Error(err)
	}
	if err := c.Close(); err != nil {
		t.Error(err)
	}
	clustertest.Until(t, "all sessions are closed", func() bool { return sessions(t, server) == 0 })
}

// sessions is how many sessions a server knows.
func sessions(t *testing.T, server string) int {
	t.Helper()
	text, err := wiretest.Word(server, "dump")
	if err != nil {
		t.Fatal(err)
	}
	tracked, _, _ := strings.Cut(text, "ephemeral nodes dump")
	return strings.Count(tracked, "0x")
}

// TestEveryAddressOfANameIsTried: one of two servers behind a name closes the connection, as it does
// without a quorum. The other one is found, whichever comes first.
func TestEveryAddressOfANameIsTried(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs 127.0.0.2")
	}
	server := clustertest.Start(t, 1)
	_, port, err := net.SplitHostPort(server)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.2:"+port)
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() { // ends with the test
		defer close(done)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_ = c.Close()
		}
	}()
	defer func() { _ = l.Close(); <-done }()
	dnstest.Install(t, dnstest.Zone{Hosts: map[string][]string{"zookeeper.test": {"127.0.0.1", "127.0.0.2"}}})
	for range 10 {
		c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{"zookeeper.test:" + port}})
		if err != nil {
			t.Fatal(err)
		}
		_ = c.Close()
	}
}

// TestUnknownNamesAreNotWaitedFor: a misspelled server is named at once.
func TestUnknownNamesAreNotWaitedFor(t *testing.T) {
	dnstest.Install(t, dnstest.Zone{})
	_, err := ops.Dial(t.Context(), ops.Config{Servers: []string{"zookeper.test:2181"}, ConnectTimeout: time.Hour})
	if !errors.Is(err, ops.ErrNoServer) || !strings.Contains(err.Error(), "zookeper.test") {
		t.Error(err)
	}
}

// TestDialWaitsForServersThatStart: with a StartTimeout, a server that refuses connections is waited
// for.
func TestDialWaitsForServersThatStart(t *testing.T) {
	t.Parallel()
	server := clustertest.Start(t, 1)
	l := wiretest.Listen(t)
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
	if _, err := ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, ConnectTimeout: time.Hour}); !errors.Is(err, ops.ErrNoServer) {
		t.Errorf("without a StartTimeout: %v", err)
	}
	select {
	case err := <-dialed:
		t.Fatalf("before the server is there: %v", err)
	default:
	}
	l, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() { // ends with the test
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			go forward(client, server)
		}
	}()
	if err := <-dialed; err != nil {
		t.Error(err)
	}
}

func forward(client net.Conn, addr string) {
	defer client.Close()
	server, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	defer server.Close()
	go func() { _, _ = io.Copy(server, client) }()
	_, _ = io.Copy(client, server)
}

// TestAServerWithoutQuorumIsNamed: it accepts connections and opens no session.
func TestAServerWithoutQuorumIsNamed(t *testing.T) {
	t.Parallel()
	cluster, servers := clustertest.Cluster(t, 3)
	if _, err := cluster.Kill(t.Context(), []string{"2", "3"}); err != nil {
		t.Fatal(err)
	}
	clustertest.Until(t, "the last server has noticed", func() bool {
		c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{clustertest.First(servers)}, ConnectTimeout: time.Second})
		if err == nil {
			_ = c.Close()
		}
		return errors.Is(err, ops.ErrNoServer) && strings.Contains(err.Error(), "quorum")
	})
}
