package wiretest

import (
	"maps"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/relay"
)

// Counts is the number of requests by operation. It excludes pings and the two requests that package ops
// sends to detect the server kind.
type Counts map[wire.Op]int

// Proxy stands between clients and one server. It counts requests and injects network faults. A fault affects
// only the current connections, unless its method says otherwise.
type Proxy struct {
	Addr string // address for clients to connect to

	relay *relay.Relay

	mu            sync.Mutex
	changed       *sync.Cond // signalled when the fields below change
	muted         map[*relay.Link]bool
	counts        Counts
	held          bool                  // replies are being held back
	closed        bool                  // new connections are refused
	requestsToCut map[wire.Op]bool      // set by CutRequest
	repliesToCut  map[wire.Op]int       // number of replies to drop; set by CutReply
	refusalCodes  map[wire.Op]wire.Code // set by Refuse
	traps         map[wire.Op]*trap
}

// trap holds back one request; see Catch.
type trap struct{ caught, free chan struct{} }

// NewProxy starts a Proxy for the server at addr. It stops when the test finishes.
func NewProxy(t testing.TB, addr string) *Proxy {
	t.Helper()
	l := testport.Listen(t)
	p := &Proxy{
		Addr:          l.Addr().String(),
		muted:         make(map[*relay.Link]bool),
		counts:        make(Counts),
		requestsToCut: make(map[wire.Op]bool),
		repliesToCut:  make(map[wire.Op]int),
		refusalCodes:  make(map[wire.Op]wire.Code),
		traps:         make(map[wire.Op]*trap),
	}
	p.changed = sync.NewCond(&p.mu)

	p.relay = relay.Start(l, relay.Config[request]{Dial: relay.TCP(addr), Accept: p.accept})
	t.Cleanup(func() {
		p.Release()
		p.relay.Close(0)
	})
	return p
}

// Counts returns the request counts, and resets them.
func (p *Proxy) Counts() Counts {
	p.mu.Lock()
	defer p.mu.Unlock()
	was := p.counts
	p.counts = make(Counts)
	return was
}

// Peek returns the request counts without resetting them.
func (p *Proxy) Peek() Counts {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.counts)
}

// Hold delays all replies and events until Release. A test can use it to show that a client pipelines
// requests, by counting those that arrive meanwhile.
func (p *Proxy) Hold() { p.update(func() { p.held = true }) }

// Release undoes Hold.
func (p *Proxy) Release() { p.update(func() { p.held = false }) }

// Catch holds back the next request for op, and all later requests on its connection, until free is called.
// caught is closed when the request reaches the proxy.
func (p *Proxy) Catch(op wire.Op) (caught <-chan struct{}, free func()) {
	t := &trap{make(chan struct{}), make(chan struct{})}
	p.update(func() { p.traps[op] = t })
	return t.caught, sync.OnceFunc(func() { close(t.free) })
}

// CutRequest closes the connection instead of forwarding the next request for op.
func (p *Proxy) CutRequest(op wire.Op) { p.update(func() { p.requestsToCut[op] = true }) }

// CutReply forwards the next request for op, and then closes the connection instead of forwarding the reply.
func (p *Proxy) CutReply(op wire.Op) { p.update(func() { p.repliesToCut[op]++ }) }

// Refuse answers the next request for op with code, without forwarding it.
func (p *Proxy) Refuse(op wire.Op, code wire.Code) { p.update(func() { p.refusalCodes[op] = code }) }

// Mute drops everything that the server sends on the current connections.
func (p *Proxy) Mute() {
	for _, link := range p.relay.Links() {
		p.update(func() { p.muted[link] = true })
	}
}

// Close refuses new connections until Open.
func (p *Proxy) Close() { p.update(func() { p.closed = true }) }

// Open accepts new connections again after Close.
func (p *Proxy) Open() { p.update(func() { p.closed = false }) }

// Sever closes the current connections.
func (p *Proxy) Sever() { p.relay.Sever() }

func (p *Proxy) update(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
	p.changed.Broadcast()
}

func (p *Proxy) accept(link *relay.Link) relay.Handler[request] {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil
	}
	return connection{p, link}
}

// connection applies the faults to one client.
type connection struct {
	proxy *Proxy
	link  *relay.Link
}

// request is the state that determines how a reply is handled. It is zero for watch events and pings.
type request struct {
	op      wire.Op
	counted bool
	probe   bool // a server detection request, exempt from faults
	refused bool // answered by the proxy, so exempt from reply faults
}

// Word makes the relay close the connection without responding to the four-letter word.
func (connection) Word(string) (text string, answered bool) { return "", true }

func (c connection) Request(r relay.Request) (relay.Fate, request) {
	switch {
	case r.Op == wire.OpCreateSession:
		return relay.Fate{}, request{op: r.Op}
	case r.Op == wire.OpPing:
		return relay.Fate{}, request{}
	case isProbe(r.Op, wire.NewDecoder(r.Body)):
		return relay.Fate{}, request{probe: true}
	}

	p := c.proxy
	p.mu.Lock()
	p.counts[r.Op]++
	unsent := p.requestsToCut[r.Op]
	delete(p.requestsToCut, r.Op)
	code, refused := p.refusalCodes[r.Op]
	delete(p.refusalCodes, r.Op)
	t := p.traps[r.Op]
	delete(p.traps, r.Op)
	p.mu.Unlock()

	if unsent {
		return relay.Fate{Action: relay.Cut}, request{}
	}
	if t != nil {
		r.Flush()
		close(t.caught)
		<-t.free
	}
	if refused {
		return relay.Fate{Answer: &relay.Answer{Code: code}}, request{refused: true}
	}
	return relay.Fate{}, request{op: r.Op, counted: true}
}

// isProbe reports whether package ops sent a request only to detect the server implementation. d must be
// positioned at the request body.
func isProbe(op wire.Op, d wire.Decoder) bool {
	if op != wire.OpExists {
		return false
	}
	path := d.String()
	return path == "/keeper/api_version" || path == "/zookeeper/config"
}

func (c connection) Reply(r *relay.Reply, req request) relay.Action {
	if req.probe || req.refused {
		return relay.Pass
	}

	r.Flush()

	p := c.proxy
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.held && req.op != wire.OpCreateSession {
		p.changed.Wait()
	}

	switch {
	case req.counted && p.repliesToCut[req.op] > 0:
		p.repliesToCut[req.op]--
		return relay.Cut
	case p.muted[c.link]:
		return relay.Drop
	}
	return relay.Pass
}

func (c connection) End(error, []request) { c.proxy.update(func() { delete(c.proxy.muted, c.link) }) }
