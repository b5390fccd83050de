package testzk

import (
	"crypto/rand"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fixture"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster"
)

// Embedded runs n embedded servers in this process until the test finishes, and returns their connection string.
// It calls configure to adjust each server's configuration. The servers skip fsync unless configure clears NoSync.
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
		testwait.Until(t, a+" serves", func() bool {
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
