package server_test

import (
	"net"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// closeHookListener calls a function after the server closes an accepted connection.
type closeHookListener struct {
	net.Listener
	hook *atomic.Pointer[func()] // the callback for the next accepted connection only
}

func (l closeHookListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if hook := l.hook.Swap(nil); err == nil && hook != nil {
		return closeHookConn{c, *hook}, nil
	}
	return c, err
}

type closeHookConn struct {
	net.Conn
	hook func()
}

func (c closeHookConn) Close() error {
	defer c.hook()
	return c.Conn.Close()
}

// The test cuts the leader off from its peers and pauses it just after it disconnects a client. At that point, the
// leader must already answer the srvr command with "not serving".
func TestLeaderStopsServingBeforeItDisconnectsClients(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	var hook atomic.Pointer[func()]
	e := startWith(t, 3, tick, func(_ int, cfg *server.Config) { cfg.Client = closeHookListener{cfg.Client, &hook} })
	lead := e.leader()
	pause := func() { <-t.Context().Done() }
	hook.Store(&pause)
	c := e.connect(lead)

	e.isolate(lead)
	c.Send(wire.OpCreate, wiretest.Create("/lost", "", 0))
	c.Closed()

	got, err := wiretest.Word(e.clients[lead], "srvr")
	require.NoError(t, err, "srvr response after the client was disconnected")
	assert.Equal(t, "This ZooKeeper instance is not currently serving requests\n", got,
		"srvr response after the client was disconnected")
}
