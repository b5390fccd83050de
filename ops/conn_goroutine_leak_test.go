package ops_test

import (
	"bytes"
	"runtime/pprof"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// A leaked go-zookeeper goroutine would try to reconnect in a busy loop until the program exits.
func TestCloseStopsClientLibraryGoroutines(t *testing.T) {
	servers, _, err := ops.ParseServers(clustertest.Start(t, 1))
	require.NoError(t, err)
	for range 20 {
		c, err := ops.Dial(t.Context(), ops.Config{Servers: servers, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout})
		require.NoError(t, err)
		must.Close(t, c)
	}

	testwait.Until(t, "go-zookeeper's goroutines have exited", func() bool {
		var stacks bytes.Buffer
		require.NoError(t, pprof.Lookup("goroutine").WriteTo(&stacks, 1))
		return !bytes.Contains(stacks.Bytes(), []byte("zk.(*Conn).loop"))
	})
}
