// Package meter counts the load that clients put on a ZooKeeper server.
package meter

import (
	"net"
	"sync"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/relay"
)

// Load is an amount of traffic. Pings and heartbeats depend on elapsed time instead of work, so they are left
// out of the other fields.
type Load struct {
	Requests   int
	Reads      int // a multiRead counts once for each of its operations
	Writes     int // a transaction counts once; opening a session, closing it and sync count too
	Syncs      int // also included in Writes
	Events     int
	Bytes      int // in both directions
	Pings      int
	Heartbeats int // transactions that contain only checks
}

// Plus returns the sum of two loads.
func (l Load) Plus(o Load) Load {
	l.Requests += o.Requests
	l.Reads += o.Reads
	l.Writes += o.Writes
	l.Syncs += o.Syncs
	l.Events += o.Events
	l.Bytes += o.Bytes
	l.Pings += o.Pings
	l.Heartbeats += o.Heartbeats
	return l
}

// Meter adds up the load of any number of connections. The zero value is ready to use.
type Meter struct {
	mu   sync.Mutex
	load Load
}

// Peek returns the load since the last call to Take.
func (m *Meter) Peek() Load {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.load
}

// Take is like Peek, but also resets the counters.
func (m *Meter) Take() (load Load) {
	m.mu.Lock()
	defer m.mu.Unlock()
	load, m.load = m.load, Load{}
	return load
}

// CountRequest records a request whose frame has the given size. It reports whether the reply should be counted.
func (m *Meter) CountRequest(op wire.Op, body []byte, size int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()

	switch {
	case op == wire.OpPing:
		m.load.Pings++
		return false
	case op == wire.OpMulti && isHeartbeat(body):
		m.load.Heartbeats++
		return false
	case op == wire.OpMultiRead:
		m.load.Reads += countReads(body)
	case op == wire.OpSync:
		m.load.Syncs++
		m.load.Writes++
	case op == wire.OpCreateSession, op.IsWrite():
		m.load.Writes++
	default:
		m.load.Reads++
	}

	m.load.Requests++
	m.load.Bytes += size
	return true
}

// CountReply records a reply or a watch event.
func (m *Meter) CountReply(xid int32, size int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if xid == wire.XidNotification {
		m.load.Events++
	}
	m.load.Bytes += size
}

func isHeartbeat(body []byte) bool {
	var multi wire.MultiRequest
	d := wire.NewDecoder(body)
	multi.Decode(&d)
	for _, o := range multi.Ops {
		if o.Op != wire.OpCheck {
			return false
		}
	}
	return true
}

func countReads(body []byte) (n int) {
	for d := wire.NewDecoder(body); ; n++ {
		if _, done, _ := d.Int32(), d.Bool(), d.Int32(); done || d.Err() != nil {
			return n
		}
		new(wire.PathWatchRequest).Decode(&d)
	}
}

// Proxy forwards the listener's connections to server and counts their traffic, until the relay is closed.
func (m *Meter) Proxy(listener net.Listener, server string) *relay.Relay {
	return relay.Start(listener, relay.Config[bool]{
		Dial:   relay.TCP(server),
		Accept: func(*relay.Link) relay.Handler[bool] { return handler{m} },
	})
}

type handler struct{ *Meter }

func (handler) Word(string) (string, bool) { return "", false }
func (handler) End(error, []bool)          {}

func (h handler) Request(r relay.Request) (relay.Fate, bool) {
	return relay.Fate{}, h.CountRequest(r.Op, r.Body, r.Size)
}

func (h handler) Reply(r *relay.Reply, counted bool) relay.Action {
	if counted || r.Xid == wire.XidNotification {
		h.CountReply(r.Xid, r.Size)
	}
	return relay.Pass
}
