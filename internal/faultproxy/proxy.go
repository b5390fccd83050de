// Package faultproxy stands between a client and a real server in tests. A rule decides the fate of each request,
// and replies keep their order. It can also imitate ClickHouse Keeper.
package faultproxy

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/zooctl/zooctl/ops/wire"
)

// Request is a request of a client, other than a ping.
type Request struct {
	N    int // 1 for the first request that the proxy has seen
	Op   wire.Op
	Path string         // of a request about one znode
	Ops  []wire.MultiOp // of a multi or a multiRead

	WithWrite bool // it has come in one piece with an earlier write, which a cut may leave without a reply
}

// Fate is what happens to a request. The zero value passes it on.
type Fate struct {
	Code     wire.Code           // answer with this code; the server does not get the request
	Body     wire.Record         // answer with this body; likewise
	Drop     bool                // never answer
	Cut      bool                // close the connection instead of passing the request on
	CutReply bool                // close the connection instead of passing the reply on
	Rewrite  func([]byte) []byte // changes the body of the reply
}

// Rules describe a proxy. Each may be nil, and only one runs at a time.
type Rules struct {
	Request func(Request) Fate
	// Connect may change a connect request, or answer it and so close the connection.
	Connect func(*wire.ConnectRequest) *wire.ConnectResponse
	// Word answers four-letter words.
	Word func(word string) string
}

// Proxy forwards connections to one server.
type Proxy struct {
	Addr        string
	Connections atomic.Int32 // that have asked for a session
	Requests    atomic.Int32
	Longest     atomic.Int64 // reply, in bytes
	ReplyBytes  atomic.Int64

	server string
	wg     sync.WaitGroup

	mu    sync.Mutex
	rules Rules
	conns []net.Conn
	peak  int
}

const maxFrame = 128 << 20

// New starts a proxy for server. It ends with the test.
func New(t testing.TB, server string, rules Rules) *Proxy {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &Proxy{Addr: l.Addr().String(), server: server, rules: rules}
	var accepting sync.WaitGroup
	accepting.Go(func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			p.mu.Lock()
			p.conns = append(p.conns, client)
			p.mu.Unlock()
			p.wg.Go(func() { p.serve(client) })
		}
	})
	t.Cleanup(func() {
		l.Close()
		accepting.Wait()
		p.Sever()
		p.wg.Wait()
	})
	return p
}

// Sever closes the present connections.
func (p *Proxy) Sever() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.conns {
		c.Close()
	}
	p.conns = nil
}

// Peak returns the most bytes of replies that a connection has waited for at one time.
func (p *Proxy) Peak() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.peak
}

// link is one connection. Proxy.mu protects its state.
type link struct {
	client, server net.Conn
	pending        map[int32]pending
	replied        int // bytes so far

	withWrite bool // of the next request; only the reader of requests uses it
}

type pending struct {
	Fate
	replied int // link.replied when the request came
}

func (p *Proxy) serve(client net.Conn) {
	defer client.Close()
	r := bufio.NewReader(client)
	head, err := r.Peek(4)
	if err != nil {
		return
	}
	isWord := head[0] >= 'a'
	if isWord && p.rules.Word != nil {
		p.mu.Lock()
		text := p.rules.Word(string(head))
		p.mu.Unlock()
		_, _ = io.WriteString(client, text)
		return
	}
	server, err := net.Dial("tcp", p.server)
	if err != nil {
		return
	}
	defer server.Close()
	if isWord {
		_, _ = server.Write(head)
		_, _ = io.Copy(client, server)
		return
	}
	k := &link{client: client, server: server, pending: make(map[int32]pending)}
	if p.connect(k, r) {
		p.wg.Go(func() { p.replies(k) })
		p.requests(k, r)
	}
}

// connect handles the connect request, and reports whether the server has got it.
func (p *Proxy) connect(k *link, r io.Reader) bool {
	frame, err := wire.ReadFrame(r, maxFrame, nil)
	if err != nil {
		return false
	}
	p.Connections.Add(1)
	var hello wire.ConnectRequest
	d := wire.NewDecoder(frame)
	hello.Decode(&d)
	if p.rules.Connect != nil {
		p.mu.Lock()
		refusal := p.rules.Connect(&hello)
		p.mu.Unlock()
		if refusal != nil {
			_, _ = k.client.Write(wire.Frame(refusal))
			return false
		}
	}
	_, err = k.server.Write(wire.Frame(&hello))
	return err == nil
}

func (p *Proxy) requests(k *link, r *bufio.Reader) {
	for {
		frame, err := wire.ReadFrame(r, maxFrame, nil)
		if err != nil {
			return
		}
		var h wire.RequestHeader
		d := wire.NewDecoder(frame)
		h.Decode(&d)
		fate := p.decide(k, h, &d)
		k.withWrite = (k.withWrite || (h.Op.IsWrite() && h.Op != wire.OpSync)) && r.Buffered() > 0
		switch {
		case fate.Cut:
			return
		case fate.Drop:
			continue
		case fate.Code != wire.CodeOK, fate.Body != nil: // a harmless read keeps the place of the reply
			h.Op = wire.OpExists
			frame = (&wire.PathWatchRequest{Path: "/"}).Append(h.Append(nil))
		}
		if writeFrame(k.server, frame) != nil {
			return
		}
	}
}

func (p *Proxy) decide(k *link, h wire.RequestHeader, d *wire.Decoder) Fate {
	r := Request{Op: h.Op, WithWrite: k.withWrite}
	switch h.Op {
	case wire.OpPing:
		return Fate{}
	case wire.OpMulti, wire.OpMultiRead:
		var m wire.MultiRequest
		m.Decode(d)
		r.Ops = m.Ops
	default:
		r.Path = d.String()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	r.N = int(p.Requests.Add(1))
	var fate Fate
	if p.rules.Request != nil {
		fate = p.rules.Request(r)
	}
	k.pending[h.Xid] = pending{fate, k.replied}
	return fate
}

func (p *Proxy) replies(k *link) {
	defer k.client.Close()
	r := bufio.NewReader(k.server)
	for first := true; ; first = false {
		frame, err := wire.ReadFrame(r, maxFrame, nil)
		if err == nil && !first {
			frame = p.reply(k, frame)
		}
		if frame == nil || writeFrame(k.client, frame) != nil {
			return
		}
	}
}

// reply returns a reply as the client gets it, or nil to close the connection.
func (p *Proxy) reply(k *link, frame []byte) []byte {
	var h wire.ReplyHeader
	d := wire.NewDecoder(frame)
	h.Decode(&d)
	p.ReplyBytes.Add(int64(len(frame)))
	p.mu.Lock()
	defer p.mu.Unlock()
	p.Longest.Store(max(p.Longest.Load(), int64(len(frame))))
	req, ok := k.pending[h.Xid]
	if !ok {
		return frame
	}
	delete(k.pending, h.Xid)
	k.replied += len(frame)
	p.peak = max(p.peak, k.replied-req.replied) // all these were pending when the request came
	switch {
	case req.CutReply:
		return nil
	case req.Code != wire.CodeOK:
		h.Err = req.Code
		return h.Append(nil)
	case req.Body != nil:
		return req.Body.Append(h.Append(nil))
	case req.Rewrite != nil:
		return append(h.Append(nil), req.Rewrite(d.Rest())...)
	}
	return frame
}

func writeFrame(w net.Conn, frame []byte) error {
	parts := net.Buffers{binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame}
	_, err := parts.WriteTo(w)
	return err
}
