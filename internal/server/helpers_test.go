package server_test

import (
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// sessionMillis is the timeout of a session that must not expire. A wiretest.Client sends no pings, so the timeout must
// exceed the duration of any test, which can be minutes with the race detector.
const sessionMillis = 3_600_000

// peerTick is the Raft tick interval, which results in an election timeout of 2.5 s. Parallel tests can stall a leader
// for longer than the default timeout of 0.5 s, and an election would abort pending writes.
const peerTick = 100 * time.Millisecond

// ensemble is a group of servers that run in the test process.
type ensemble struct {
	t         testing.TB
	dirs      []string
	peers     []server.Peer
	clients   []string
	servers   []*server.Server
	tick      time.Duration
	configure func(i int, cfg *server.Config) // changes the configuration of server i
}

func startEnsemble(t testing.TB, n int, tick time.Duration) *ensemble {
	t.Helper()
	return startWith(t, n, tick, func(int, *server.Config) {})
}

// startWith is like startEnsemble, but calls configure to adjust each server's configuration.
func startWith(t testing.TB, n int, tick time.Duration, configure func(int, *server.Config)) *ensemble {
	t.Helper()
	e := &ensemble{t: t, tick: tick, configure: configure, servers: make([]*server.Server, n)}
	var cls, pls []net.Listener
	for i := range n {
		c, p := testport.Listen(t), testport.Listen(t)
		cls, pls = append(cls, c), append(pls, p)
		e.dirs = append(e.dirs, t.TempDir())
		e.clients = append(e.clients, c.Addr().String())
		e.peers = append(e.peers, server.Peer{ID: uint64(i + 1), Addr: p.Addr().String(), Client: c.Addr().String()})
	}

	t.Cleanup(e.stopAll)
	for i := range n {
		e.start(i, cls[i], pls[i])
	}
	return e
}

func listen(t testing.TB, addr string) net.Listener {
	t.Helper()
	var l net.Listener
	testwait.Until(t, addr+" is free", func() bool {
		var err error
		l, err = net.Listen("tcp", addr)
		return err == nil
	})
	return l
}

// unusedAddr returns an address that is reserved for this test and refuses connections.
func unusedAddr(t testing.TB) string {
	l := testport.Listen(t)
	defer l.Close()
	return l.Addr().String()
}

func (e *ensemble) start(i int, c, p net.Listener) {
	e.t.Helper()
	cfg := server.Config{
		ID: uint64(i + 1), Peers: e.peers, DataDir: e.dirs[i], Client: c, Peer: p,
		Secret: []byte("the shared test secret"), TickTime: e.tick, MaxTimeout: sessionMillis * time.Millisecond, Version: "test",
		PeerTick:  peerTick,
		OnMessage: func(line string) { e.log(i, line) },
	}
	e.configure(i, &cfg)
	s := must.Get(server.Start(cfg))(e.t)
	e.servers[i] = s
}

var logMu sync.Mutex // serializes the servers' log output

func (e *ensemble) log(i int, line string) {
	logMu.Lock()
	defer logMu.Unlock()
	e.t.Logf("server %d: %s", i+1, line)
}

func (e *ensemble) restart(i int) {
	e.t.Helper()
	e.start(i, listen(e.t, e.clients[i]), listen(e.t, e.peers[i].Addr))
}

func (e *ensemble) stop(i int) {
	if s := e.servers[i]; s != nil {
		e.servers[i] = nil
		assert.NoError(e.t, s.Stop(), "stop server %d", i+1)
	}
}

// loseQuorum stops the followers, waits until the leader has stopped serving, and returns the leader's index. Leaving a
// follower running instead would be flaky: a late vote from a stopped server could briefly make that follower the
// leader.
func (e *ensemble) loseQuorum(t *testing.T) (survivor int) {
	t.Helper()
	survivor = e.leader()
	e.connect(survivor)
	for i := range e.servers {
		if i != survivor {
			e.stop(i)
		}
	}
	waitForResponse(t, e.clients[survivor], "srvr", "not currently serving")
	return survivor
}

func (e *ensemble) stopAll() {
	for i := range e.servers {
		e.stop(i)
	}
}
