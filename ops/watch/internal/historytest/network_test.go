package historytest

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/wire"
)

// networks maps each simulated address to its network. Addresses are never reused, because package ops remembers
// failures by address.
var (
	networks    sync.Map
	lastAddress atomic.Uint32
)

// dialSimulated replaces the dial function of package ops.
func dialSimulated(_ context.Context, addr string) (net.Conn, error) {
	n, exists := networks.Load(addr)
	if !exists {
		return nil, fmt.Errorf("%s is not a simulated address", addr)
	}
	return n.(*network).accept()
}

// network connects a follower to a real server. Nothing crosses it unless the test calls one of its methods.
type network struct {
	t        *testing.T
	addr     string // simulated
	server   string // real
	activity chan struct{}
	isDown   atomic.Bool

	// intercept returns the answer to a request that the server should not get, or nil.
	intercept func(op wire.Op, path string) *answer

	mu    sync.Mutex
	links []*link
}

// answer is a reply that does not come from the server.
type answer struct {
	code wire.Code
	body []wire.Record
}

func newNetwork(t *testing.T, server string, intercept func(wire.Op, string) *answer) *network {
	id := lastAddress.Add(1)
	addr := fmt.Sprintf("127.%d.%d.%d:%d", byte(id>>16), byte(id>>8), byte(id), 1+id>>24)
	n := &network{t: t, addr: addr, server: server, activity: make(chan struct{}, 1), intercept: intercept}

	networks.Store(addr, n)
	t.Cleanup(func() { networks.Delete(addr) })
	return n
}

func (n *network) accept() (net.Conn, error) {
	if n.isDown.Load() {
		return nil, syscall.ECONNREFUSED
	}

	l := &link{network: n, socket: newSocket(n.activity)}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.links = append(n.links, l)
	return l.socket, nil
}

// openLinks returns the open connections, oldest first, and closes the server's end of the others.
func (n *network) openLinks() []*link {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.links = slices.DeleteFunc(n.links, func(l *link) bool {
		if !l.socket.isClosed() {
			return false
		}
		l.closeRemote()
		return true
	})
	return slices.Clone(n.links)
}

// serveNext answers one request. It returns false if none is waiting.
func (n *network) serveNext() bool {
	for _, l := range n.openLinks() {
		if request := l.socket.takeRequest(); request != nil {
			l.serve(request)
			return true
		}
	}
	return false
}

// noteWrite records that the server may have sent events.
func (n *network) noteWrite() {
	for _, l := range n.openLinks() {
		l.mayHaveEvents = true
	}
}

// deliverEvents passes on the events of all writes so far.
func (n *network) deliverEvents() {
	for _, l := range n.openLinks() {
		if l.mayHaveEvents && l.remote != nil {
			l.sync()
		}
	}
}

// cut closes all connections. Undelivered events are lost.
func (n *network) cut() {
	for _, l := range n.openLinks() {
		l.hangUp()
	}
}

// expire ends the sessions of all connections, and closes the connections.
func (n *network) expire() {
	for _, l := range n.openLinks() {
		l.expire()
	}
}

// awaitActivity lets simulated time pass until the follower does something. It returns false if nothing has happened
// within limit. Call it only if no request is waiting.
func (n *network) awaitActivity(limit time.Duration) bool {
	if len(n.activity) > 0 {
		<-n.activity
	}

	select {
	case <-n.activity:
		synctest.Wait()
		return true
	case <-time.After(limit):
		synctest.Wait()
		return len(n.activity) > 0
	}
}

// wake ends awaitActivity.
func (n *network) wake() { await.Notify(n.activity) }
