package ops_test

import (
	"bufio"
	"encoding/binary"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// The server drops the connection when a session is closed. The client must not react by trying to resume that
// session.
func TestCloseDoesNotReconnect(t *testing.T) {
	server := clustertest.Start(t, 1)
	var askedAgain atomic.Int32
	addr := tcptest.Serve(t, testport.Listen(t), func(client net.Conn) {
		from := bufio.NewReader(client)
		if head, err := from.Peek(28); err == nil && binary.BigEndian.Uint64(head[20:]) != 0 { // a nonzero session ID resumes a session
			askedAgain.Add(1)
		}
		tcptest.Forward(bufferedConn{client, from}, server)
	})

	var sessions []*ops.Conn
	for range 100 {
		sessions = append(sessions, testzk.Dial(t, addr))
	}

	before := askedAgain.Load()
	var wg sync.WaitGroup
	for _, c := range sessions { // close concurrently, to make the race more likely
		wg.Go(func() { _ = c.Close() }) // Close may time out on a busy machine
	}
	wg.Wait()

	testzk.Dial(t, addr) // the listener accepts this connection only after any pending reconnect attempts
	assert.Zero(t, askedAgain.Load()-before, "attempts to resume a closed session")
}

type bufferedConn struct {
	net.Conn
	from *bufio.Reader
}

func (c bufferedConn) Read(p []byte) (int, error) { return c.from.Read(p) }
