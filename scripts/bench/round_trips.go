package main

import (
	"bytes"
	"context"
	"net"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/meter"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/relay"
)

// countedRoundTrip is the simulated round-trip time of the benchmarks that count round trips. It is long, so that
// a client can send all of its concurrent requests before the first reply arrives.
const countedRoundTrip = 50 * time.Millisecond

// tripCounter counts sequential round trips with a Lamport clock, which depends on the order of the frames
// instead of the speed of the machine.
//
// The depth of a request is one more than that of the deepest frame that its process has received. A reply has
// the depth of its request. A watch event has the depth of the write that caused it, or 0 if that write did not
// pass through the counter. Pings are ignored.
type tripCounter struct {
	meter     *meter.Meter
	roundTrip time.Duration // between the counter and the servers

	mu     sync.Mutex
	began  time.Time // of the current measurement
	depths map[*countedProcess]int
	writes []countedRequest
}

// countedRequest is a request that has passed through a tripCounter.
type countedRequest struct {
	sent  time.Time
	depth int
	op    wire.Op
	body  []byte // only for a write
}

func newTripCounter(m *meter.Meter, roundTrip time.Duration) *tripCounter {
	return &tripCounter{meter: m, roundTrip: roundTrip, depths: make(map[*countedProcess]int)}
}

// reset starts a new measurement, and returns the time of its start.
func (c *tripCounter) reset() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.meter.Take()
	clear(c.depths)
	c.writes = nil
	c.began = time.Now()
	return c.began
}

// eventDepth returns the depth of a watch event for path. An event does not name its cause, so eventDepth assumes
// the deepest write that could be the cause. The caller must hold c.mu.
func (c *tripCounter) eventDepth(path string) (depth int) {
	for _, w := range c.writes {
		if time.Since(w.sent) < c.roundTrip {
			break // the effects of the remaining writes cannot have arrived yet
		}
		if w.op == wire.OpCloseSession || bytes.Contains(w.body, []byte(path)) {
			depth = max(depth, w.depth)
		}
	}
	return depth
}

// countedProcess is the proxy through which all sessions of one process connect.
type countedProcess struct {
	*relay.Relay
	counter *tripCounter
}

// addProcess starts a proxy for one process. The caller must close it.
func (c *tripCounter) addProcess(ctx context.Context, server string) (*countedProcess, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}

	p := &countedProcess{counter: c}
	p.Relay = relay.Start(listener, relay.Config[countedRequest]{
		Dial:   relay.TCP(server),
		Accept: func(*relay.Link) relay.Handler[countedRequest] { return p },
	})
	return p, nil
}

// roundTrips returns the length of the longest chain of round trips that has reached the process since the reset.
func (p *countedProcess) roundTrips() int {
	p.counter.mu.Lock()
	defer p.counter.mu.Unlock()
	return p.counter.depths[p]
}

func (*countedProcess) Word(string) (string, bool)  { return "", false }
func (*countedProcess) End(error, []countedRequest) {}

func (p *countedProcess) Request(r relay.Request) (relay.Fate, countedRequest) {
	if r.Op == wire.OpPing {
		return relay.Fate{}, countedRequest{}
	}

	c := p.counter
	c.mu.Lock()
	defer c.mu.Unlock()

	request := countedRequest{sent: time.Now(), depth: c.depths[p] + 1, op: r.Op}
	isHeartbeat := !c.meter.CountRequest(r.Op, r.Body, r.Size)
	if r.Op.IsWrite() && !isHeartbeat {
		request.body = bytes.Clone(r.Body)
		c.writes = append(c.writes, request)
	}
	return relay.Fate{}, request
}

func (p *countedProcess) Reply(r *relay.Reply, request countedRequest) relay.Action {
	c := p.counter
	c.mu.Lock()
	defer c.mu.Unlock()

	c.meter.CountReply(r.Xid, r.Size)
	switch {
	case r.Xid == wire.XidNotification:
		var event wire.WatcherEvent
		d := wire.NewDecoder(r.Body)
		event.Decode(&d)
		c.depths[p] = max(c.depths[p], c.eventDepth(event.Path))
	case !request.sent.Before(c.began):
		c.depths[p] = max(c.depths[p], request.depth)
	}
	return relay.Pass
}
