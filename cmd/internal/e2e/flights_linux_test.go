package e2e_test

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/ops/wire"
)

// flight is what a client sends until it needs a reply: one round trip.
type flight struct {
	connects bool // it begins with the connect request
	requests []wire.Op
	xids     []int32
	writes   []wire.Op // of each write its operation, or the first one of its transaction
	byClock  bool      // the client has sent all of it only because time has passed
	bytes    []byte
	work     []byte // the frames of its requests, except for heartbeats
}

func (f flight) String() string {
	if f.connects {
		return "connect" + fmt.Sprint(f.requests)
	}
	return fmt.Sprint(f.requests)
}

// writing returns a test for flights with a write that begins with op.
func writing(op wire.Op) func(flight) bool {
	return func(f flight) bool { return slices.Contains(f.writes, op) }
}

// loss is the way in which a flightProxy breaks a connection at a flight.
type loss int

const (
	noLoss       loss = iota
	lostRequests      // the server gets none
	lostClose         // the server gets all but the close at their end, and the client no reply
	lostReplies       // the server gets all, and the client no reply

	// An operator has ended the session just before the flight.
	endedSilently // the client gets no reply
	endedExpired  // the requests are refused with "session expired"
	endedMoved    // the same with "session moved": the operator has used another server
)

// flightProxy stands between one process and a server, and passes whole flights. A flight ends when every thread of the
// process sleeps, so the speed of the machine does not change the count. That needs Linux, where a write to loopback
// has arrived when it returns; macOS delivers it later, from a thread of the kernel.
type flightProxy struct {
	server   string
	listener *net.TCPListener
	wg       sync.WaitGroup

	beforeLoss  func()          // if set, called before the flight at lossAt is passed on
	afterLoss   func()          // if set, called after it, before the client notices a loss
	afterFlight func(count int) // if set, called when the client has got the replies to a flight

	mu      sync.Mutex
	flights []flight
	lossAt  func(flight) bool // the first such flight meets loss
	loss    loss
	met     bool
}

func newFlightProxy(t *testing.T, server string) *flightProxy {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	return &flightProxy{server: server, listener: l}
}

// serve relays the connections of a process until stop. It closes one that comes while another is open: the client
// has tried it only because the machine is slow.
func (r *flightProxy) serve(pid int) {
	var relaying atomic.Bool
	r.wg.Go(func() {
		for {
			client, err := r.listener.AcceptTCP()
			if err != nil {
				return
			}
			if relaying.Swap(true) {
				_ = client.Close()
				continue
			}
			r.wg.Go(func() {
				defer client.Close()
				defer relaying.Store(false)
				r.relayConnection(client, pid)
			})
		}
	})
}

// stop returns the round trips of the process, which has ended.
func (r *flightProxy) stop() []flight {
	_ = r.listener.Close()
	r.wg.Wait()
	return slices.DeleteFunc(r.flights, func(f flight) bool { return f.byClock })
}

// record returns the loss that a flight meets, whether it is the one at lossAt, and the number of round trips so far.
func (r *flightProxy) record(f flight) (l loss, hit bool, count int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.flights = append(r.flights, f)
	if hit = !r.met && r.lossAt(f); hit {
		l, r.met = r.loss, true
	}
	for _, f := range r.flights {
		if !f.byClock {
			count++
		}
	}
	return l, hit, count
}

func (r *flightProxy) relayConnection(client *net.TCPConn, pid int) {
	server, err := net.Dial("tcp", r.server)
	if err != nil {
		return
	}
	frames := readFrames(server)
	defer func() {
		_ = server.Close()
		for range frames { // until the reader has ended
		}
	}()
	lastSent := map[wire.Op]time.Time{}
	for first := true; ; first = false {
		sent, err := awaitFlight(client, pid, frames)
		if len(sent) == 0 {
			return
		}
		f := parseFlight(sent, first)
		f.byClock = f.byClock || isStaleRead(f, lastSent)
		for _, op := range f.requests {
			lastSent[op] = time.Now()
		}
		l, hit, count := r.record(f)
		if hit && r.beforeLoss != nil {
			r.beforeLoss()
		}
		open := exchangeFlight(f, l, client, server, frames)
		if hit && r.afterLoss != nil {
			r.afterLoss()
		}
		if !open || err != nil {
			return
		}
		if r.afterFlight != nil && !f.byClock {
			r.afterFlight(count)
		}
	}
}

// isStaleRead reports whether a flight only repeats the read of an ACL or of a queue's entry, which a recipe trusts
// for a second.
func isStaleRead(f flight, lastSent map[wire.Op]time.Time) bool {
	if len(f.requests) != 1 || (f.requests[0] != wire.OpGetACL && f.requests[0] != wire.OpExists) {
		return false
	}
	last, repeated := lastSent[f.requests[0]]
	return repeated && time.Since(last) >= time.Second
}

// exchangeFlight passes a flight to the server, and all its replies at once to the client. It reports whether the
// connection continues.
func exchangeFlight(f flight, l loss, client, server net.Conn, frames <-chan []byte) bool {
	const closeBytes = 12
	if l != noLoss { // on a slow machine, a ping could get the first refusal, or take the place of the close
		f = parseFlight(f.work, false)
	}
	pending := len(f.requests)
	switch l {
	case lostRequests:
		return false
	case lostClose:
		f.bytes, pending = f.bytes[:len(f.bytes)-closeBytes], pending-1
	case endedSilently, endedExpired, endedMoved:
		f.bytes, pending = wire.Frame(&wire.RequestHeader{Xid: 1, Op: wire.OpCloseSession}), 1
	case noLoss, lostReplies:
	}
	if _, err := server.Write(f.bytes); err != nil {
		return false
	}
	var replies []byte
	if f.connects {
		replies = <-frames
	}
	open := true
	for open && pending > 0 {
		var frame []byte
		if frame, open = <-frames; open && int32(binary.BigEndian.Uint32(frame[4:])) != wire.XidNotification {
			pending--
		}
		replies = append(replies, frame...)
	}
	if code, ok := map[loss]wire.Code{endedExpired: wire.CodeSessionExpired, endedMoved: wire.CodeSessionMoved}[l]; ok {
		var refusals []byte
		for _, xid := range f.xids {
			refusals = append(refusals, wire.Frame(&wire.ReplyHeader{Xid: xid, Err: code})...)
		}
		_, _ = client.Write(refusals) // the connection ends anyway
	}
	if l != noLoss {
		return false
	}
	_, err := client.Write(replies)
	return open && err == nil
}

// readFrames returns the frames of a connection, with their lengths.
func readFrames(conn net.Conn) <-chan []byte {
	frames := make(chan []byte)
	go func() { // ends with the connection
		defer close(frames)
		for in := bufio.NewReader(conn); ; {
			frame, err := wire.ReadFrame(in, 64<<20, nil)
			if err != nil {
				return
			}
			frames <- append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)
		}
	}()
	return frames
}

// awaitFlight returns what the process has sent before it fell asleep. It passes on the server's events meanwhile.
func awaitFlight(client *net.TCPConn, pid int, events <-chan []byte) (sent []byte, err error) {
	for ticks := time.Tick(2 * time.Millisecond); ; {
		asleep := len(sent) > 0 && isAsleep(pid)
		more, err := readAvailable(client)
		if sent = append(sent, more...); err != nil || (asleep && len(more) == 0) {
			return sent, err
		}
		select {
		case event, open := <-events:
			if _, err := client.Write(event); err != nil || !open {
				return nil, net.ErrClosed
			}
		case <-ticks:
		}
	}
}

// readAvailable does not wait. A deadline would not do: on a busy machine it can pass before the read is tried.
func readAvailable(conn *net.TCPConn) ([]byte, error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return nil, err
	}
	buf, n := make([]byte, 16<<10), 0
	var failed error
	if err := raw.Control(func(fd uintptr) { n, failed = syscall.Read(int(fd), buf) }); err != nil {
		return nil, err
	}
	switch {
	case errors.Is(failed, syscall.EAGAIN), errors.Is(failed, syscall.EINTR):
		return nil, nil
	case n <= 0:
		return nil, net.ErrClosed
	}
	return buf[:n], nil
}

// isAsleep reports whether all threads of a process sleep. It looks twice, since one that it has passed may be
// woken by one that then falls asleep. It must be cheap, or on a busy machine a ping comes before each second look.
func isAsleep(pid int) bool {
	states := func() (all string) {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", pid))
		for _, thread := range threads {
			status, _ := os.ReadFile(thread)
			if !bytes.Contains(status, []byte("State:\tS")) {
				return ""
			}
			_, switches, _ := bytes.Cut(status, []byte("\nvoluntary_ctxt_switches:"))
			all += thread + string(switches)
		}
		return all
	}
	first := states()
	return first != "" && first == states()
}

func parseFlight(sent []byte, connects bool) flight {
	f := flight{connects: connects, byClock: !connects, bytes: sent}
	for in := bufio.NewReader(bytes.NewReader(sent)); ; connects = false {
		frame, err := wire.ReadFrame(in, 64<<20, nil)
		if err != nil {
			return f
		}
		if connects {
			continue
		}
		var h wire.RequestHeader
		d := wire.NewDecoder(frame)
		h.Decode(&d)
		f.requests, f.xids = append(f.requests, h.Op), append(f.xids, h.Xid)
		if !isHeartbeat(h.Op, d) {
			if h.Op == wire.OpMulti {
				var multi wire.MultiRequest
				multi.Decode(&d)
				f.writes = append(f.writes, multi.Ops[0].Op)
			} else if h.Op.IsWrite() {
				f.writes = append(f.writes, h.Op)
			}
			f.byClock = false
			f.work = append(binary.BigEndian.AppendUint32(f.work, uint32(len(frame))), frame...)
		}
	}
}

// isHeartbeat reports whether a request is a ping, or a transaction that only checks. d is at its body.
func isHeartbeat(op wire.Op, d wire.Decoder) bool {
	if op != wire.OpMulti {
		return op == wire.OpPing
	}
	var multi wire.MultiRequest
	multi.Decode(&d)
	return !slices.ContainsFunc(multi.Ops, func(op wire.MultiOp) bool { return op.Op != wire.OpCheck })
}
