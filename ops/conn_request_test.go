package ops_test

import (
	"sync/atomic"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

// Apache ZooKeeper logs a warning for each connect request without the byte for read-only mode.
func TestConnectRequestIsNoOldClients(t *testing.T) {
	t.Parallel()
	var complete atomic.Int32
	p := faultproxy.New(t, clustertest.Start(t, 1), faultproxy.Rules{Connect: func(hello *wire.ConnectRequest) *wire.ConnectResponse {
		if hello.HasReadOnly && !hello.ReadOnly {
			complete.Add(1)
		}
		return nil
	}})
	clustertest.Dial(t, p.Addr)
	if n := complete.Load(); n == 0 || n != p.Connections.Load() {
		t.Errorf("%d of %d connect requests have the byte", n, p.Connections.Load())
	}
}
