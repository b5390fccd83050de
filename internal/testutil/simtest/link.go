package simtest

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/meter"
	"github.com/zooctl/zooctl/internal/wire"
)

// The range of one-way packet latency.
const (
	minLatency = 200 * time.Microsecond
	maxLatency = 2 * time.Millisecond
)

// A client that sends more than busyLoopRequests requests within busyLoopWindow is considered to be in a busy
// loop.
const (
	busyLoopRequests = 1000
	busyLoopWindow   = 4 * time.Second
)

// link simulates the network between one client process and the server.
type link struct {
	world     *World
	name      string
	server    *serverKind
	faultFree bool // no latency and no faults
	meter     meter.Meter

	mu           sync.Mutex
	latencyRand  *rand.Rand
	faultRand    *rand.Rand // separate from latencyRand, so that an extra ping does not change which faults occur
	faultsLeft   int
	extraLatency time.Duration
	fixedLatency time.Duration // if not 0, it replaces the random latency
	connections  []*connection
	stalledUntil time.Time
	downUntil    time.Time
	lastDialAt   time.Time
	requestTimes []time.Time // times of the requests within the last busyLoopWindow
}

// TakeLoad returns the process's traffic since the last call, without handshakes and pings.
func (p *Process) TakeLoad() meter.Load { return p.link.meter.Take() }

// AddLatency lengthens each round trip of the process by d.
func (p *Process) AddLatency(d time.Duration) {
	p.link.mu.Lock()
	defer p.link.mu.Unlock()
	p.link.extraLatency += d / 2
}

// FixRoundTrip makes each round trip of the process take d, however many requests share it. The elapsed simulated
// time is then a count of sequential round trips.
func (p *Process) FixRoundTrip(d time.Duration) {
	p.link.mu.Lock()
	defer p.link.mu.Unlock()
	p.link.fixedLatency = d / 2
}

// connection is a simulated TCP connection, with one pipe for each direction.
type connection struct {
	link                             *link
	imitation                        imitation
	requests, replies                *pipe
	handshakeSent, handshakeAnswered bool // the first frame in each direction has no header
}

// latency returns the delay of a packet, and its distance from a previous packet that it would otherwise overtake.
func (l *link) latency() (delay, gap time.Duration) {
	if l.faultFree {
		return 0, 0
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if l.fixedLatency != 0 {
		return l.fixedLatency, time.Nanosecond
	}
	delay = l.extraLatency + minLatency + time.Duration(l.latencyRand.Int64N(int64(maxLatency-minLatency)))
	return delay, delay / 100
}

func (l *link) stallEnd() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.stalledUntil
}

func (l *link) dial(ctx context.Context) (net.Conn, error) {
	c := &connection{link: l, imitation: imitation{kind: l.server}, requests: newPipe(l), replies: newPipe(l)}
	l.mu.Lock()
	down := time.Now().Before(l.downUntil)
	if !down {
		l.connections = append(l.connections, c)
		l.lastDialAt = time.Now()
	}
	l.mu.Unlock()
	if down {
		return nil, syscall.ECONNREFUSED
	}

	select {
	case l.world.listener.sockets <- &socket{in: c.requests, out: c.replies, onFrame: c.sendReply}:
		return &socket{in: c.replies, out: c.requests, onFrame: c.sendRequest}, nil
	case <-l.world.listener.closed:
		return nil, syscall.ECONNREFUSED
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (l *link) allConnections() []*connection {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.connections)
}

// stall suspends packet delivery on the link for d.
func (l *link) stall(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if until := time.Now().Add(d); until.After(l.stalledUntil) {
		l.stalledUntil = until
	}
}

// disconnect closes all connections once their in-flight packets are delivered, and refuses new connections for d.
func (l *link) disconnect(d time.Duration) {
	l.mu.Lock()
	if until := time.Now().Add(d); until.After(l.downUntil) {
		l.downUntil = until
	}
	l.mu.Unlock()
	for _, c := range l.allConnections() {
		c.requests.sendEOF()
		c.replies.sendEOF()
	}
}

func (c *connection) sendReply(frame []byte) {
	if c.handshakeAnswered {
		frame = c.imitation.reply(frame)
	} else {
		frame = c.imitation.grant(frame)
	}

	if xid := int32At(frame, 4); c.handshakeAnswered && xid >= wire.XidNotification {
		c.link.meter.CountReply(xid, len(frame))
	}
	c.replies.send(frame, c.handshakeAnswered && int32At(frame, 4) > 0)
	c.handshakeAnswered = true
}

func (c *connection) sendRequest(frame []byte) {
	if !c.handshakeSent || int32At(frame, 4) < 0 { // the handshake, pings, auth and setWatches packets
		c.handshakeSent = true
		c.requests.send(frame, false)
		return
	}

	l, op := c.link, wire.Op(int32At(frame, 8))
	if l.faultFree {
		c.requests.send(frame, false)
		return
	}

	description, isWrite := describeRequest(op, frame[12:])
	l.countRequest(description)
	l.meter.CountRequest(op, frame[12:], len(frame))
	if isWrite || l.world.verbose {
		l.world.Logf("%s sends %s", l.name, description)
	}

	fault, d := l.chooseFault(isWrite)
	if fault != noFault {
		l.world.Logf("FAULT %s: %s at %s, for %v", l.name, fault, description, d)
	}

	if fault != lostRequest {
		c.requests.send(c.imitation.request(frame), isWrite)
	}

	switch fault {
	case lostRequest, lostReply:
		l.disconnect(d)
	case stall:
		l.stall(d)
	}
}

// Excuse keeps up to n of the process's recent requests from counting as a busy loop. A scenario calls it for each
// piece of work that the process has done, if the work can need more requests than the limit allows.
func (p *Process) Excuse(n int) {
	l := p.link
	l.mu.Lock()
	defer l.mu.Unlock()
	l.requestTimes = l.requestTimes[:max(0, len(l.requestTimes)-n)]
}

// countRequest fails the run if the process is in a busy loop.
func (l *link) countRequest(description string) {
	l.mu.Lock()
	l.requestTimes = append(l.requestTimes, time.Now())
	for time.Since(l.requestTimes[0]) > busyLoopWindow {
		l.requestTimes = l.requestTimes[1:]
	}
	n := len(l.requestTimes)
	l.mu.Unlock()
	if n > busyLoopRequests && !l.world.AllowBursts {
		l.world.Failf("%s loops without a pause: %d requests in %v, the last is %s", l.name, n, busyLoopWindow, description)
	}
}

// describeRequest formats a request for the log and reports whether it modifies znodes. A transaction that
// contains only checks, such as a lease heartbeat, modifies nothing.
func describeRequest(op wire.Op, body []byte) (description string, isWrite bool) {
	d := wire.NewDecoder(body)
	switch op {
	case wire.OpCloseSession, wire.OpMultiRead:
		return op.String(), false
	case wire.OpMulti:
		var multi wire.MultiRequest
		multi.Decode(&d)
		var parts []string
		for _, o := range multi.Ops {
			parts = append(parts, fmt.Sprintf("%v %s%s", o.Op, o.Path, o.Create.Path))
			isWrite = isWrite || o.Op != wire.OpCheck
		}
		return "[" + strings.Join(parts, ", ") + "]", isWrite
	}
	return fmt.Sprintf("%v %s", op, d.String()), op.IsWrite() && op != wire.OpSync
}

func int32At(b []byte, offset int) int32 { return int32(binary.BigEndian.Uint32(b[offset:])) }
