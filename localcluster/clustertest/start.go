// Package clustertest starts real ZooKeeper ensembles for Go tests, without Java. Most programs need only
// [New], [Start] and [Main]. The remaining helpers exist for zooctl's own tests.
//
//	func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }
//
//	func TestMyService(t *testing.T) {
//		zk := clustertest.New(t, clustertest.Size(3))
//		service := Connect(zk.Servers()) // any ZooKeeper client
//		zk.Kill("leader")
//	}
//
// [New] returns when the servers are ready. They can be killed, paused and isolated, and sessions can be
// expired. The ensemble and its files are removed when the test finishes, even if the test process is killed.
//
// [Ensemble.Proxy] traces client requests and injects faults into the requests that match a rule:
//
//	proxy := zk.Proxy()
//	service := Connect(proxy.Servers())
//	proxy.Fault("lose-reply create /jobs/* at 1") // fails the test unless it fires
//
// Subtests that share an ensemble inject their faults through [Proxy.For] and [Ensemble.For].
//
// [Start] runs embedded servers in the test's own process. They need no TestMain and cannot be killed.
//
// With ZOOCTL_TEST_ENGINE=apache, the same tests run on an installed Apache ZooKeeper.
package clustertest

import (
	"crypto/rand"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fixture"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// Start runs n embedded servers for the duration of the test and returns their connection string.
//
// They share the Go scheduler with the test, so they wait five times as long as usual before they replace a silent
// leader. To test with the usual timing, use [New], whose servers are processes, or set PeerTick to 0 in [Embedded].
func Start(t testing.TB, n int) string {
	t.Helper()
	if Engine() != "embedded" {
		return borrowEnsemble(t, n)
	}
	return Embedded(t, n, func(*server.Config) {})
}

// Embedded is like [Start], but always runs embedded servers, and calls configure to adjust each server's
// configuration. The servers skip fsync unless configure clears NoSync.
func Embedded(t testing.TB, n int, configure func(*server.Config)) string {
	t.Helper()
	fixture.ReportNoProxy(t)
	secret := make([]byte, 32)
	if _, err := rand.Read(secret); err != nil {
		t.Fatal(err)
	}

	var (
		peers                  []server.Peer
		clients, peerListeners []net.Listener
		addrs                  []string
	)
	for id := range uint64(n) {
		c, p := testport.Listen(t), testport.Listen(t)
		clients, peerListeners = append(clients, c), append(peerListeners, p)
		addrs = append(addrs, c.Addr().String())
		peers = append(peers, server.Peer{ID: id + 1, Addr: p.Addr().String()})
	}

	// Not t.TempDir: after a failure in this function, a server may still write to the directory while
	// t.TempDir deletes it.
	dir, remove, err := localcluster.TempDir("test-")
	if err != nil {
		t.Fatal(err)
	}
	// This runs after the servers have stopped. If it fails, the next TempDir call removes the directory.
	t.Cleanup(func() { _ = remove() })

	for i := range n {
		cfg := server.Config{
			ID:       uint64(i + 1),
			Peers:    peers,
			DataDir:  dir + "/" + string(rune('1'+i)),
			Client:   clients[i],
			Peer:     peerListeners[i],
			Secret:   secret,
			PeerTick: sharedProcessTick,
			NoSync:   true,
		}
		configure(&cfg)
		s, err := server.Start(cfg)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := s.Stop(); err != nil {
				t.Errorf("stop server %d: %v", i+1, err)
			}
		})
	}

	for _, a := range addrs {
		Until(t, a+" serves", func() bool {
			reply, err := wiretest.Word(a, "srvr")
			return err == nil && strings.Contains(reply, "Zookeeper version")
		})
	}

	return strings.Join(addrs, ",")
}

// sharedProcessTick is the longer Raft tick for servers that share the Go scheduler with their tests. Busy
// tests can delay a leader's messages beyond the usual election timeout, and an election interrupts pending
// writes.
const sharedProcessTick = 100 * time.Millisecond
