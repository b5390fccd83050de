package historytest

import (
	"encoding/binary"
	"io"
	"os"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// link carries one connection of the follower to the server. At most one request is in flight.
type link struct {
	network       *network
	socket        *socket
	remote        *wiretest.Client // nil until the first request has been served
	mayHaveEvents bool
}

// serve answers a request. The events that the server has sent before the reply are delivered first.
func (l *link) serve(request []byte) {
	if l.remote == nil {
		l.connect(request)
		return
	}

	var header wire.RequestHeader
	d := wire.NewDecoder(request[4:])
	header.Decode(&d)
	if a := l.network.intercept(header.Op, d.String()); a != nil {
		l.answer(header.Xid, a)
		return
	}

	if reply := l.roundTrip(request); reply != nil {
		l.deliver(reply)
	}
}

// connect serves the first request, which is a handshake or a four-letter word.
func (l *link) connect(request []byte) {
	var err error
	l.remote, err = wiretest.Dial(l.network.t, l.network.server)
	require.NoError(l.network.t, err, "connecting to the server")
	_, _ = l.remote.Conn.Write(request) // if the server has hung up, the read reports that

	if isWord(request) {
		text, _ := io.ReadAll(l.remote.Conn) // a server may refuse the word
		l.socket.deliver(text)
		l.hangUp()
		return
	}

	if reply := l.receive(); reply != nil {
		l.deliver(reply)
	}
}

// answer replies in place of the server.
func (l *link) answer(xid int32, a *answer) {
	zxid, isConnected := l.sync()
	if !isConnected {
		return
	}

	records := append([]wire.Record{&wire.ReplyHeader{Xid: xid, Zxid: zxid, Err: a.code}}, a.body...)
	l.deliver(wire.Frame(records...)[4:])
}

// sync delivers the events of all writes so far, and returns the server's zxid.
func (l *link) sync() (zxid int64, isConnected bool) {
	reply := l.roundTrip(wire.Frame(&wire.RequestHeader{Xid: 1, Op: wire.OpSync}, &wire.PathRequest{Path: "/"}))
	l.mayHaveEvents = false
	return headerOf(reply).Zxid, reply != nil
}

// expire closes the session behind the follower's back, which looks like an expiry to the follower.
func (l *link) expire() {
	if l.remote != nil {
		l.roundTrip(wire.Frame(&wire.RequestHeader{Xid: 1, Op: wire.OpCloseSession}))
	}
	l.hangUp()
}

// roundTrip sends a request, delivers events until the reply arrives, and returns the reply. It returns nil if the
// server has closed the connection.
func (l *link) roundTrip(request []byte) []byte {
	_, _ = l.remote.Conn.Write(request) // if the server has hung up, the read reports that
	for {
		frame := l.receive()
		if frame == nil || headerOf(frame).Xid != wire.XidNotification {
			return frame
		}
		l.deliver(frame)
	}
}

// receive returns the server's next frame. If the server has closed the connection, it tells the follower, and
// returns nil.
func (l *link) receive() []byte {
	frame, err := l.remote.Frame()
	if err != nil {
		require.NotErrorIs(l.network.t, err, os.ErrDeadlineExceeded, "waiting for the server")
		l.hangUp()
		return nil
	}
	return frame
}

// deliver passes a frame to the follower, and waits for its reaction. Several frames at once would let the scheduler
// decide where a batch of events ends.
func (l *link) deliver(frame []byte) {
	l.socket.deliver(append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...))
	synctest.Wait()
}

func (l *link) hangUp() {
	l.closeRemote()
	l.socket.hangUp()
	synctest.Wait()
}

func (l *link) closeRemote() {
	if l.remote != nil {
		_ = l.remote.Conn.Close()
	}
}

func headerOf(reply []byte) (header wire.ReplyHeader) {
	d := wire.NewDecoder(reply)
	header.Decode(&d)
	return header
}
