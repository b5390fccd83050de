package wiretest

import (
	"bufio"
	"maps"
	"net"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/ops/wire"
)

// Counts is the number of requests by operation, without pings and without the two requests with which a session
// of package ops recognises the server.
type Counts map[wire.Op]int

// Proxy stands between clients and one server. It counts requests and injects network faults. A fault affects
// only the current connections, unless its method says otherwise.
type Proxy struct {
	Addr string // for clients

	server string
	l      net.Listener
	wg     sync.WaitGroup

	mu     sync.Mutex
	wake   *sync.Cond // the fields below have changed
	links  map[*link]bool
	counts Counts
	held   bool                  // replies wait
	closed bool                  // new connections are refused
	unsent map[wire.Op]bool      // requests still to be lost
	cut    map[wire.Op]int       // replies still to be lost
	refuse map[wire.Op]wire.Code // the next request, which is answered here
	traps  map[wire.Op]*trap
}

// link is the state of one client connection.
type link struct {
	client, server net.Conn
	probes         sync.Map // by xid: pending requests that no fault affects

	mu   sync.Mutex
	ops  map[int32]wire.Op // under way, by transaction id
	mute bool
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
		Addr: l.Addr().String(), server: addr, l: l, links: make(map[*link]bool), counts: make(Counts),
		unsent: make(map[wire.Op]bool), cut: make(map[wire.Op]int), refuse: make(map[wire.Op]wire.Code), traps: make(map[wire.Op]*trap),
	}
	p.wake = sync.NewCond(&p.mu)
	p.wg.Go(p.accept)
	t.Cleanup(func() {
		_ = l.Close()
		p.Release()
		p.Sever()
		p.wg.Wait()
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
	for _, k := range p.all() {
		k.mu.Lock()
		k.mute = true
		k.mu.Unlock()
	}
}

// Close refuses new connections until Open.
func (p *Proxy) Close() { p.set(func() { p.closed = true }) }

// Open ends Close.
func (p *Proxy) Open() { p.set(func() { p.closed = false }) }

// Sever closes the current connections.
func (p *Proxy) Sever() {
	for _, k := range p.all() {
		_ = k.client.Close()
		_ = k.server.Close()
	}
}

func (p *Proxy) set(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
	p.wake.Broadcast()
}

func (p *Proxy) all() []*link {
	p.mu.Lock()
	defer p.mu.Unlock()
	var all []*link
	for k := range p.links {
		all = append(all, k)
	}
	return all
}

func (p *Proxy) accept() {
	for {
		client, err := p.l.Accept()
		if err != nil {
			return
		}
		p.mu.Lock()
		closed := p.closed
		p.mu.Unlock()
		if closed {
			_ = client.Close()
			continue
		}
		server, err := net.Dial("tcp", p.server)
		if err != nil {
			_ = client.Close()
			continue
		}
		k := &link{client: client, server: server, ops: make(map[int32]wire.Op)}
		p.set(func() { p.links[k] = true })
		p.wg.Go(func() { p.requests(k) })
		p.wg.Go(func() { p.replies(k) })
	}
}

// requests forwards the client's frames. The first frame has no header.
func (p *Proxy) requests(k *link) {
	defer k.server.Close()
	br := bufio.NewReader(k.client)
	for first := true; ; first = false {
		frame, err := wire.ReadFrame(br, 64<<20, nil)
		if err != nil {
			return
		}
		var h wire.RequestHeader
		d := wire.NewDecoder(frame)
		h.Decode(&d)
		if !first && isProbe(h.Op, d) {
			k.probes.Store(h.Xid, true)
		} else if !first && d.Err() == nil && h.Op != wire.OpPing {
			p.mu.Lock()
			p.counts[h.Op]++
			unsent := p.unsent[h.Op]
			delete(p.unsent, h.Op)
			code, refused := p.refuse[h.Op]
			delete(p.refuse, h.Op)
			t := p.traps[h.Op]
			delete(p.traps, h.Op)
			p.mu.Unlock()
			if unsent {
				return
			}
			if t != nil {
				close(t.caught)
				<-t.free
			}
			if refused {
				if _, err := k.client.Write(wire.Frame(&wire.ReplyHeader{Xid: h.Xid, Err: code})); err != nil {
					return
				}
				continue
			}
			k.mu.Lock()
			k.ops[h.Xid] = h.Op
			k.mu.Unlock()
		}
		if _, err := k.server.Write(wire.Frame(raw(frame))); err != nil {
			return
		}
	}
}

// isProbe reports whether a request asks for the kind of server. d is at its body.
func isProbe(op wire.Op, d wire.Decoder) bool {
	if op != wire.OpExists {
		return false
	}
	path := d.String()
	return path == "/keeper/api_version" || path == "/zookeeper/config"
}

// replies forwards the server's frames.
func (p *Proxy) replies(k *link) {
	defer func() {
		_ = k.client.Close()
		_ = k.server.Close()
		p.mu.Lock()
		delete(p.links, k)
		p.mu.Unlock()
	}()
	br := bufio.NewReader(k.server)
	for first := true; ; first = false {
		frame, err := wire.ReadFrame(br, 64<<20, nil)
		if err != nil {
			return
		}
		var h wire.ReplyHeader
		d := wire.NewDecoder(frame)
		h.Decode(&d)
		_, probe := k.probes.LoadAndDelete(h.Xid)
		if !first && !probe && d.Err() == nil && p.shouldDropReply(k, h.Xid) {
			return
		}
		k.mu.Lock()
		mute := k.mute
		k.mu.Unlock()
		if mute && !probe {
			continue
		}
		if _, err := k.client.Write(wire.Frame(raw(frame))); err != nil {
			return
		}
	}
}

// shouldDropReply waits while replies are held back, and tells whether this one is to be cut.
func (p *Proxy) shouldDropReply(k *link, xid int32) bool {
	k.mu.Lock()
	op, known := k.ops[xid]
	delete(k.ops, xid)
	k.mu.Unlock()
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.held {
		p.wake.Wait()
	}
	if known && p.cut[op] > 0 {
		p.cut[op]--
		return true
	}
	return false
}

// raw is a frame as it came.
type raw []byte

func (r raw) Append(b []byte) []byte { return append(b, r...) }
