package counter_test

import (
	"net"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// startVersionOffsetProxy starts a proxy and returns its address. The proxy adds offset to the znode versions in
// replies and subtracts it in requests, so that a test can reach a version overflow without billions of writes.
func startVersionOffsetProxy(t *testing.T, server string, offset int32) string {
	t.Helper()
	l := testport.Listen(t)
	var wg sync.WaitGroup
	var mu sync.Mutex
	var open []net.Conn

	wg.Go(func() { // exits when the listener is closed
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			upstream, err := net.Dial("tcp", server)
			if err != nil {
				_ = client.Close()
				continue
			}

			mu.Lock()
			open = append(open, client, upstream)
			mu.Unlock()

			v := &versionRewriter{offset: offset, sent: make(map[int32]wire.Op)}
			wg.Go(func() { forwardFrames(client, upstream, v.request) }) // both goroutines exit when a connection is closed
			wg.Go(func() { forwardFrames(upstream, client, v.reply) })
		}
	})

	t.Cleanup(func() {
		_ = l.Close()
		mu.Lock()
		for _, c := range open {
			_ = c.Close()
		}
		mu.Unlock()
		wg.Wait()
	})
	return l.Addr().String()
}

// forwardFrames copies frames between two connections. Every frame after the handshake is passed through the "change"
// callback.
func forwardFrames(from, to net.Conn, change func([]byte) []byte) {
	defer from.Close()
	defer to.Close()
	for first := true; ; first = false {
		frame, err := wire.ReadFrame(from, 64<<20, nil)
		if err != nil {
			return
		}
		if !first {
			frame = change(frame)
		}
		if _, err := to.Write(append(wire.AppendInt32(nil, int32(len(frame))), frame...)); err != nil {
			return
		}
	}
}

type versionRewriter struct {
	offset int32
	mu     sync.Mutex
	sent   map[int32]wire.Op // opcodes of the pending requests, by xid
}

func (v *versionRewriter) request(frame []byte) []byte {
	var h wire.RequestHeader
	d := wire.NewDecoder(frame)
	h.Decode(&d)

	v.mu.Lock()
	v.sent[h.Xid] = h.Op
	v.mu.Unlock()

	subtract := func(version *int32) {
		if *version != ops.Any {
			*version -= v.offset
		}
	}
	switch h.Op {
	case wire.OpSetData:
		var r wire.SetDataRequest
		r.Decode(&d)
		subtract(&r.Version)
		return r.Append(h.Append(nil))
	case wire.OpMulti:
		var r wire.MultiRequest
		r.Decode(&d)
		for i := range r.Ops {
			subtract(&r.Ops[i].Version)
		}
		return r.Append(h.Append(nil))
	}
	return frame
}

func (v *versionRewriter) reply(frame []byte) []byte {
	var h wire.ReplyHeader
	d := wire.NewDecoder(frame)
	h.Decode(&d)

	v.mu.Lock()
	op := v.sent[h.Xid]
	delete(v.sent, h.Xid)
	v.mu.Unlock()

	if h.Err != wire.CodeOK {
		return frame
	}
	switch op {
	case wire.OpSetData:
		var s wire.Stat
		s.Decode(&d)
		s.Version += v.offset
		return s.Append(h.Append(nil))
	case wire.OpGetData:
		var r wire.GetDataResponse
		r.Decode(&d)
		r.Stat.Version += v.offset
		return r.Append(h.Append(nil))
	}
	return frame
}
