package wiretest

import (
	"maps"
	"net"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/relay"
)

// Counts is the number of requests by operation, without pings and without the two requests with which a session
// of package ops recognises the server.
type Counts map[wire.Op]int

// Proxy stands between clients and one server. It counts requests and injects network faults. A fault affects
// only the current connections, unless its method says otherwise.
type Proxy struct {
	Addr string // for clients

	relay *relay.Relay

	mu     sync.Mutex
	wake   *sync.Cond // the fields below have changed
	muted  map[*relay.Link]bool
	counts Counts
	held   bool                  // replies wait
	closed bool                  // new connections are refused
	unsent map[wire.Op]bool      // requests still to be lost
	cut    map[wire.Op]int       // replies still to be lost
	refuse map[wire.Op]wire.Code // the next request, which is answered here
	traps  map[wire.Op]*trap
}

// trap is for one request.
type trap struct{ caught, free chan struct{} }

// NewProxy starts a Proxy for the server at addr. It ends with the test.
func NewProxy(t testing.TB, addr string) *Proxy {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &Proxy{
		Addr: l.Addr().String(), muted: make(map[*relay.Link]bool), counts: make(Counts),
		unsent: make(map[wire.Op]bool), cut: make(map[wire.Op]int), refuse: make(map[wire.Op]wire.Code), traps: make(map[wire.Op]*trap),
	}
	p.wake = sync.NewCond(&p.mu)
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

// Hold delays all replies and events until Release. Requests that arrive meanwhile are therefore pipelined.
func (p *Proxy) Hold() { p.set(func() { p.held = true }) }

// Release ends Hold.
func (p *Proxy) Release() { p.set(func() { p.held = false }) }

// Catch keeps the next request for op, and all that come after it on its connection, from
// the server until free is called. caught is closed once it is there.
func (p *Proxy) Catch(op wire.Op) (caught <-chan struct{}, free func()) {
	t := &trap{make(chan struct{}), make(chan struct{})}
	p.set(func() { p.traps[op] = t })
	return t.caught, sync.OnceFunc(func() { close(t.free) })
}

// CutRequest breaks the connection at the next request for op, which the server does not get.
func (p *Proxy) CutRequest(op wire.Op) { p.set(func() { p.unsent[op] = true }) }

// CutReply has the server act on the next request for op, loses the reply and breaks the
// connection.
func (p *Proxy) CutReply(op wire.Op) { p.set(func() { p.cut[op]++ }) }

// Refuse answers the next request for op with code, unseen by the server.
func (p *Proxy) Refuse(op wire.Op, code wire.Code) { p.set(func() { p.refuse[op] = code }) }

// Mute drops everything that the server sends on the current connections.
func (p *Proxy) Mute() {
	for _, link := range p.relay.Links() {
		p.set(func() { p.muted[link] = true })
	}
}

// Close refuses new connections until Open.
func (p *Proxy) Close() { p.set(func() { p.closed = true }) }

// Open ends Close.
func (p *Proxy) Open() { p.set(func() { p.closed = false }) }

// Sever closes the current connections.
func (p *Proxy) Sever() { p.relay.Sever() }

func (p *Proxy) set(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
	p.wake.Broadcast()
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

// request is what the fate of a reply depends on. The zero value stands for a watch event or a ping.
type request struct {
	op      wire.Op
	counted bool
	probe   bool // no fault affects it
	refused bool // its answer is not the server's, so no fault of replies affects it
}

// Word leaves four-letter words without an answer.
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
	unsent := p.unsent[r.Op]
	delete(p.unsent, r.Op)
	code, refused := p.refuse[r.Op]
	delete(p.refuse, r.Op)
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

// isProbe reports whether a request asks for the kind of server. d is at its body.
func isProbe(op wire.Op, d wire.Decoder) bool {
	if op != wire.OpExists {
		return false
	}
	path := d.String()
	return path == "/keeper/api_version" || path == "/zookeeper/config"
}

func (c connection) Reply(r *relay.Reply, of request) relay.Action {
	if of.probe || of.refused {
		return relay.Pass
	}
	r.Flush()
	p := c.proxy
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.held && of.op != wire.OpCreateSession {
		p.wake.Wait()
	}
	switch {
	case of.counted && p.cut[of.op] > 0:
		p.cut[of.op]--
		return relay.Cut
	case p.muted[c.link]:
		return relay.Drop
	}
	return relay.Pass
}

func (c connection) End(error, []request) { c.proxy.set(func() { delete(c.proxy.muted, c.link) }) }
