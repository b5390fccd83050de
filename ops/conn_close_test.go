package ops_test

import (
	"bufio"
	"encoding/binary"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// TestCloseConnectsNoMore: the server closes the connection of a session that has ended, which is no reason to
// ask it for that session.
func TestCloseConnectsNoMore(t *testing.T) {
	server := clustertest.Start(t, 1)
	l := wiretest.Listen(t)
	defer l.Close()
	var askedAgain atomic.Int32
	go func() { // ends with l
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			go func() {
				from := bufio.NewReader(client)
				if head, err := from.Peek(28); err == nil && binary.BigEndian.Uint64(head[20:]) != 0 { // the id of a session
					askedAgain.Add(1)
				}
				forward(bufferedConn{client, from}, server)
			}()
		}
	}()
	var sessions []*ops.Conn
	for range 100 {
		sessions = append(sessions, clustertest.Dial(t, l.Addr().String()))
	}
	before := askedAgain.Load()
	var wg sync.WaitGroup
	for _, c := range sessions { // at the same time, so that some are slow to notice
		wg.Go(func() { _ = c.Close() }) // on a busy machine, it may not wait for the answer
	}
	wg.Wait()
	clustertest.Dial(t, l.Addr().String()) // behind the connections that were under way
	if n := askedAgain.Load() - before; n != 0 {
		t.Errorf("the server was asked for %d closed sessions", n)
	}
}

type bufferedConn struct {
	net.Conn
	from *bufio.Reader
}

func (c bufferedConn) Read(p []byte) (int, error) { return c.from.Read(p) }
