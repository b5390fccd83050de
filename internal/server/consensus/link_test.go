package consensus

import (
	"bufio"
	"context"
	"encoding/binary"
	"net"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// TestPeerConnectionDeliversFramesInOrder checks that frames arrive complete and in order, even if the socket accepts
// only partial writes.
func TestPeerConnectionDeliversFramesInOrder(t *testing.T) {
	t.Parallel()
	listener := testport.Listen(t)
	defer listener.Close()
	out := must.Get(net.Dial("tcp", listener.Addr().String()))(t)
	in := must.Get(listener.Accept())(t)
	defer in.Close()

	ctx, cancel := context.WithCancel(t.Context())
	l := newLink(&Node{ctx: ctx}, 2, nil)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	wg.Go(func() { l.serve(out) })
	testwait.Until(t, "the link is up", l.up.Load)

	const senders, frames, size = 4, 1000, 5000 // 20 MB exceeds the socket buffers
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		var all sync.WaitGroup
		for s := range senders {
			all.Go(func() {
				body := make([]byte, size)
				body[0] = byte(s)
				for i := range frames {
					binary.BigEndian.PutUint32(body[1:], uint32(i))
					if err := l.send(frameMessage, body); err != nil {
						t.Errorf("sender %d, frame %d: %v", s, i, err)
						return
					}
					l.flush()
				}
			})
		}
		all.Wait()
	}()
	<-sent // start reading only after everything is queued

	br := bufio.NewReader(in)
	var next [senders]int
	var buf []byte
	for range senders * frames {
		buf = must.Get(readFrame(br, buf[:0]))(t)
		s, i := buf[1], int(binary.BigEndian.Uint32(buf[2:]))
		require.Len(t, buf, 1+size, "frame %d from sender %d", next[s], s)
		require.Equal(t, frameMessage, buf[0], "frame %d from sender %d", next[s], s)
		require.Equal(t, next[s], i, "frame %d from sender %d", next[s], s)
		next[s]++
	}
}
