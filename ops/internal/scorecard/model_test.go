package scorecard

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

type state int

const (
	up       state = iota
	refusing       // the port is closed
	dead           // connects are dropped
	frozen         // connections are accepted, and served when the fault ends
	loading        // connections are accepted and never served
	electing       // srvr is answered, and session requests are closed
	isolated       // TLS handshakes are completed, and session requests are never answered
)

// fault puts the first few servers into a state. The first matching fault applies.
type fault struct {
	servers int
	state   state
	until   time.Duration
}

type modelSession struct {
	heardAt time.Time
	conn    net.Conn
}

// ensemble models the servers of a scenario. In an address, the last byte of the IP is the server's number, and the
// port is the client's. The listen backlog is not modelled.
type ensemble struct {
	scenario

	mu              sync.Mutex
	began           time.Time // zero while the sessions to resume are opened
	busyUntil       time.Time
	sessions        []*modelSession
	balancers       map[uint16]*rand.Rand // seeded for each client, so that scheduling cannot change the choices
	openConns       [5]int
	requests, conns int
	warnedClients   int
	handshakes      int          // TLS handshakes that clients have begun
	cpuBusyUntil    [5]time.Time // by server
	serverTLS       *tls.Config  // nil without TLS
}

func (e *ensemble) locked(f func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	f()
}

// route counts a connection, and returns the server that it reaches.
func (e *ensemble) route(addr netip.AddrPort) (server int, active fault) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.conns++
	server = int(addr.Addr().As4()[3]) - 1
	if client := addr.Port(); e.balancer {
		if e.balancers[client] == nil {
			e.balancers[client] = rand.New(rand.NewPCG(1, uint64(client)))
		}
		server = e.balancers[client].IntN(e.servers)
	}

	if i := slices.IndexFunc(e.faults, func(f fault) bool { return server < f.servers && time.Since(e.began) < f.until }); i >= 0 {
		active = e.faults[i]
	}
	return server, active
}

func (e *ensemble) dial(ctx context.Context, addr string) (net.Conn, error) {
	server, f := e.route(netip.MustParseAddrPort(addr))
	delay := e.roundTrip + rand.N(e.roundTrip/10)
	if f.state == dead {
		delay = forever
	}
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(delay):
	}

	if f.state == refusing {
		return nil, syscall.ECONNREFUSED
	}

	client, conn := net.Pipe()
	if e.serverTLS != nil {
		go e.serveTLS(conn, server, f)
		return client, nil
	}

	frames := make(chan []byte, 16)
	go e.read(conn, frames)
	go e.serve(conn, frames, server, f)
	return client, nil
}

// read models the kernel's buffer, which keeps a request after its sender has disconnected.
func (e *ensemble) read(conn net.Conn, frames chan<- []byte) {
	defer close(frames)
	for first := true; ; first = false {
		head := make([]byte, 4)
		if _, err := io.ReadFull(conn, head); err != nil {
			return
		}
		if head[0] != 0 { // a four-letter word or a TLS handshake
			frames <- head
			io.Copy(io.Discard, conn)
			return
		}

		frame := make([]byte, binary.BigEndian.Uint32(head))
		io.ReadFull(conn, frame)
		if first {
			e.locked(func() { e.requests++ })
		}
		frames <- frame
	}
}

// process waits until the servers have handled a request.
func (e *ensemble) process(isHandshake, isWrite bool) {
	var done time.Time
	e.locked(func() {
		switch left := time.Until(e.busyUntil); {
		case e.began.IsZero():
		case e.serial > 0 && isHandshake:
			e.busyUntil = time.Now().Add(max(left, e.stall-time.Since(e.began), 0) + e.serial)
			done = e.busyUntil
		case e.serial == 0 && isWrite:
			if left < e.fsync { // the last batch has started, so begin another
				e.busyUntil = time.Now().Add(max(left, 0) + e.fsync)
			}
			done = e.busyUntil
		}
	})
	time.Sleep(time.Until(done))
}

func (e *ensemble) serve(conn net.Conn, frames <-chan []byte, server int, f fault) {
	defer conn.Close()
	if f.state == loading || f.until == forever {
		for range frames {
		}
		return
	}

	if f.state == frozen {
		time.Sleep(time.Until(e.began.Add(f.until)))
	}

	var open int
	e.locked(func() { e.openConns[server]++; open = e.openConns[server] })
	defer e.locked(func() { e.openConns[server]-- })
	if e.maxClientCnxns > 0 && open > e.maxClientCnxns {
		return
	}

	first := <-frames
	time.Sleep(e.roundTrip)
	switch {
	case string(first) == "srvr" && f.state == electing:
		io.WriteString(conn, "This ZooKeeper instance is not currently serving requests\n")
	case string(first) == "srvr":
		io.WriteString(conn, "Zookeeper version: 3.9.6\nZxid: 0x1\nMode: follower\n")
	case len(first) > 4 && f.state != electing:
		e.answerRequests(conn, e.handshake(conn, first, server), frames)
	}
}

// handshake opens or resumes a session.
func (e *ensemble) handshake(conn net.Conn, frame []byte, server int) *modelSession {
	var req wire.ConnectRequest
	req.Decode(new(wire.NewDecoder(frame)))
	resp := wire.ConnectResponse{Timeout: req.Timeout, SessionID: req.SessionID, Password: []byte("sixteen bytes ok")}

	s := &modelSession{conn: conn}
	e.locked(func() {
		if req.SessionID == 0 {
			e.sessions = append(e.sessions, s)
			resp.SessionID = int64(len(e.sessions))
		} else if s = e.sessions[req.SessionID-1]; e.servers == 1 { // a server closes its own older connection at once
			s.conn.Close()
			s.conn = conn
		}
	})

	e.process(true, req.SessionID == 0)
	e.locked(func() {
		if req.SessionID != 0 && min(time.Since(s.heardAt), time.Since(e.began)-e.outage) > time.Duration(req.Timeout)*ms {
			resp.SessionID, resp.Timeout = 0, 0
		} else if s.heardAt = time.Now(); e.servers > 1 && s.conn != conn { // the session has moved
			s.conn.Close()
			s.conn = conn
		}
	})

	for range 2 { // each step of a SASL login waits behind the TLS handshakes of other clients
		e.useCPU(server, 0)
	}

	go conn.Write(wire.Frame(&resp))
	return s
}

func (e *ensemble) answerRequests(conn net.Conn, s *modelSession, frames <-chan []byte) {
	for frame := range frames {
		var h wire.RequestHeader
		h.Decode(new(wire.NewDecoder(frame)))
		e.locked(func() { s.heardAt = time.Now() })
		e.process(false, h.Op == wire.OpCloseSession)
		time.Sleep(e.roundTrip)
		conn.Write(wire.Frame(&wire.ReplyHeader{Xid: h.Xid, Zxid: 1}))
		if h.Op == wire.OpCloseSession {
			return
		}
	}
}
