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

	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/wire"
)

// roundTrip is the batch of requests that a client sends before it waits for a reply.
type roundTrip struct {
	connects    bool // whether the batch starts with the connect request
	requests    []wire.Op
	xids        []int32
	writes      []wire.Op // the opcode of each write request; a multi is represented by its first opcode
	timerDriven bool      // whether all the requests were triggered by timers, as pings are
	bytes       []byte
	work        []byte // the request frames, excluding heartbeats
}

func (r roundTrip) String() string {
	if r.connects {
		return "connect" + fmt.Sprint(r.requests)
	}
	return fmt.Sprint(r.requests)
}

// containsWrite returns a function that reports whether a round trip contains a write request with opcode op. For a
// multi request, only the first operation is compared with op.
func containsWrite(op wire.Op) func(roundTrip) bool {
	return func(f roundTrip) bool { return slices.Contains(f.writes, op) }
}

// loss is a way in which a roundTripProxy breaks the connection during a round trip.
type loss int

const (
	noLoss       loss = iota
	lostRequests      // the server receives none of the requests
	lostClose         // the server receives all requests except the final closeSession, and the replies are dropped
	lostReplies       // the server receives all requests, and the replies are dropped

	// The constants below simulate an administrator who closes the client's session just before the server receives the
	// requests.
	closedSilently // the client gets no reply
	closedExpired  // the requests fail with "session expired"
	closedMoved    // the requests fail with "session moved", as if the operator had used another server
)

// roundTripProxy counts the round trips between one process and a server. It buffers requests until every thread of
// the process is asleep, so the count does not depend on the speed of the machine. This works only on Linux, which
// delivers loopback data before write returns. macOS delivers the data later, from a kernel thread.
type roundTripProxy struct {
	server   string
	listener *net.TCPListener
	wg       sync.WaitGroup

	extraSessions int32 // how many sessions the process may have besides its first

	beforeLoss     func()          // if set, called before the round trip selected by lossAt is forwarded
	afterLoss      func()          // if set, called after the round trip selected by lossAt, before the client is disconnected
	afterRoundTrip func(count int) // if set, called after each round trip's replies have been sent to the client

	mu         sync.Mutex
	roundTrips []roundTrip
	lossAt     func(roundTrip) bool // the proxy breaks the connection during the first round trip for which lossAt returns true
	loss       loss
	injected   bool
}

func newRoundTripProxy(t *testing.T, server string) *roundTripProxy {
	t.Helper()
	return &roundTripProxy{server: server, listener: testport.Listen(t).(*net.TCPListener)}
}

// serve relays the connections of process pid, one for each session, until stop is called. On a slow machine, the process
// may connect while its previous connection is being relayed. serve closes such extra connections.
func (r *roundTripProxy) serve(pid int) {
	var relaying atomic.Int32
	limit := 1 + r.extraSessions
	r.wg.Go(func() {
		for {
			client, err := r.listener.AcceptTCP()
			if err != nil {
				return
			}

			if relaying.Add(1) > limit {
				relaying.Add(-1)
				_ = client.Close()
				continue
			}
			r.wg.Go(func() {
				defer client.Close()
				defer relaying.Add(-1)
				r.relayConnection(client, pid)
			})
		}
	})
}

// stop shuts down the proxy and returns the recorded round trips. Call it only after the client process has exited.
func (r *roundTripProxy) stop() []roundTrip {
	_ = r.listener.Close()
	r.wg.Wait()
	return slices.DeleteFunc(r.roundTrips, func(f roundTrip) bool { return f.timerDriven })
}

// record appends f to the recorded round trips. If the proxy should break the connection during f, hit is true and l is
// the kind of failure to simulate. count is the number of round trips so far, excluding periodic ones such as pings.
func (r *roundTripProxy) record(f roundTrip) (l loss, hit bool, count int) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.roundTrips = append(r.roundTrips, f)
	if hit = !r.injected && r.lossAt(f); hit {
		l, r.injected = r.loss, true
	}

	for _, f := range r.roundTrips {
		if !f.timerDriven {
			count++
		}
	}
	return l, hit, count
}

func (r *roundTripProxy) relayConnection(client *net.TCPConn, pid int) {
	server, err := net.Dial("tcp", r.server)
	if err != nil {
		return
	}

	frames := readFrames(server)
	defer func() {
		_ = server.Close()
		for range frames { // drain the channel so that the reader goroutine exits
		}
	}()

	lastSent := map[wire.Op]time.Time{}
	for first := true; ; first = false {
		sent, err := awaitRequests(client, pid, frames)
		if len(sent) == 0 {
			return
		}

		f := parseRoundTrip(sent, first)
		f.timerDriven = f.timerDriven || isCacheRefresh(f, lastSent)
		for _, op := range f.requests {
			lastSent[op] = time.Now()
		}

		l, hit, count := r.record(f)
		if hit && r.beforeLoss != nil {
			r.beforeLoss()
		}
		open := forwardRoundTrip(f, l, client, server, frames)
		if hit && r.afterLoss != nil {
			r.afterLoss()
		}

		if !open || err != nil {
			return
		}
		if r.afterRoundTrip != nil && !f.timerDriven {
			r.afterRoundTrip(count)
		}
	}
}

// isCacheRefresh reports whether f is a single getACL or exists request that repeats one sent at least a second ago.
// The client caches those replies for one second, so the number of repeats depends on timing.
func isCacheRefresh(f roundTrip, lastSent map[wire.Op]time.Time) bool {
	if len(f.requests) != 1 || (f.requests[0] != wire.OpGetACL && f.requests[0] != wire.OpExists) {
		return false
	}
	last, repeated := lastSent[f.requests[0]]
	return repeated && time.Since(last) >= time.Second
}

// forwardRoundTrip sends the requests to the server, and then sends all replies to the client in one write. It
// reports whether the connection is still open.
func forwardRoundTrip(f roundTrip, l loss, client, server net.Conn, frames <-chan []byte) bool {
	const closeBytes = 12
	if l != noLoss { // drop pings, so that the simulated failure hits one of the command's real requests
		f = parseRoundTrip(f.work, false)
	}

	pending := len(f.requests)
	switch l {
	case lostRequests:
		return false
	case lostClose:
		f.bytes, pending = f.bytes[:len(f.bytes)-closeBytes], pending-1
	case closedSilently, closedExpired, closedMoved:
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

	if code, ok := map[loss]wire.Code{closedExpired: wire.CodeSessionExpired, closedMoved: wire.CodeSessionMoved}[l]; ok {
		var errorReplies []byte
		for _, xid := range f.xids {
			errorReplies = append(errorReplies, wire.Frame(&wire.ReplyHeader{Xid: xid, Err: code})...)
		}
		_, _ = client.Write(errorReplies) // a write error is harmless, because the connection is closed next
	}

	if l != noLoss {
		return false
	}
	_, err := client.Write(replies)
	return open && err == nil
}

// readFrames returns a channel of the frames read from conn, including their length prefixes.
func readFrames(conn net.Conn) <-chan []byte {
	frames := make(chan []byte)
	go func() { // exits when the connection is closed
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

// awaitRequests reads from client until all threads of process pid are blocked, and returns the bytes read. Meanwhile,
// it forwards the server's watch events to the client.
func awaitRequests(client *net.TCPConn, pid int, events <-chan []byte) (sent []byte, err error) {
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

// readAvailable does a non-blocking read. A short read deadline would not work, because on a busy machine it can
// expire before the read is attempted.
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

// isAsleep reports whether all threads of a process are sleeping. It reads their states from /proc twice, because a
// thread can wake up while the others are being read. Keep this function fast: the process wakes up periodically to
// send a ping, and both reads must fit between two pings.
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

func parseRoundTrip(sent []byte, connects bool) roundTrip {
	f := roundTrip{connects: connects, timerDriven: !connects, bytes: sent}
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
			f.timerDriven = false
			f.work = append(binary.BigEndian.AppendUint32(f.work, uint32(len(frame))), frame...)
		}
	}
}

// isHeartbeat reports whether a request is a ping, or a multi that contains only "check" operations. The decoder must
// be positioned at the request body.
func isHeartbeat(op wire.Op, d wire.Decoder) bool {
	if op != wire.OpMulti {
		return op == wire.OpPing
	}
	var multi wire.MultiRequest
	multi.Decode(&d)
	return !slices.ContainsFunc(multi.Ops, func(op wire.MultiOp) bool { return op.Op != wire.OpCheck })
}
