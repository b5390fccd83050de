package server_test

import (
	"net"
	"sync"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// patience limits each wait in these tests. It is no measurement: a working server is far faster.
const patience = time.Minute

// lives is the timeout, in milliseconds, of a session that must not expire. A wiretest.Client sends no pings, so
// the timeout must exceed the duration of any test. With the race detector, some tests take minutes.
const lives = 3_600_000

// peerTick gives an election timeout of 2.5 s. The servers share the Go scheduler with all tests, which can delay a
// leader for longer than the usual half second, and an election cuts pending writes.
const peerTick = 100 * time.Millisecond

// ensemble is a few servers in this process.
type ensemble struct {
	t       testing.TB
	dirs    []string
	peers   []server.Peer
	clients []string
	servers []*server.Server
	tick    time.Duration
	more    func(i int, cfg *server.Config) // changes the configuration of server i
}

func startEnsemble(t testing.TB, n int, tick time.Duration) *ensemble {
	t.Helper()
	return startWith(t, n, tick, func(int, *server.Config) {})
}

// startWith is startEnsemble with more in the configuration.
func startWith(t testing.TB, n int, tick time.Duration, more func(int, *server.Config)) *ensemble {
	t.Helper()
	e := &ensemble{t: t, tick: tick, more: more, servers: make([]*server.Server, n)}
	var cls, pls []net.Listener
	for i := range n {
		c, p := wiretest.Listen(t), wiretest.Listen(t)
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
	var err error
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(time.Millisecond) {
		if l, err = net.Listen("tcp", addr); err == nil {
			return l
		}
	}
	t.Fatal(err)
	return nil
}

func (e *ensemble) start(i int, c, p net.Listener) {
	e.t.Helper()
	cfg := server.Config{
		ID: uint64(i + 1), Peers: e.peers, DataDir: e.dirs[i], Client: c, Peer: p,
		// Tests reuse ports. With one secret, a server could join the ensemble of another test.
		Secret: []byte("the secret of " + e.t.Name() + " alone"), TickTime: e.tick, MaxTimeout: lives * time.Millisecond, Version: "test",
		PeerTick:  peerTick,
		OnMessage: func(line string) { e.log(i, line) },
	}
	e.more(i, &cfg)
	s, err := server.Start(cfg)
	if err != nil {
		e.t.Fatal(err)
	}
	e.servers[i] = s
}

var logMu sync.Mutex // t.Log after the test has ended panics; servers are stopped before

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
		if err := s.Stop(); err != nil {
			e.t.Errorf("stop server %d: %v", i+1, err)
		}
	}
}

// loseQuorum stops the followers, waits until the leader has stopped serving, and returns its index.
//
// Stopping the leader instead would start an election. The survivor could then win with a vote that is still
// in flight, and serve again after it has reported that it has no leader.
func (e *ensemble) loseQuorum(t *testing.T) (survivor int) {
	t.Helper()
	survivor = e.leader()
	e.connect(survivor)
	for i := range e.servers {
		if i != survivor {
			e.stop(i)
		}
	}
	waitWord(t, e.clients[survivor], "srvr", "not currently serving")
	return survivor
}

func (e *ensemble) stopAll() {
	for i := range e.servers {
		e.stop(i)
	}
}
