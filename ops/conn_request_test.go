package ops_test

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// Apache ZooKeeper logs a warning for each connect request that lacks the read-only flag.
func TestConnectRequestIncludesReadOnlyFlag(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	p := faultproxy.New(t, clustertest.Start(t, 1), faultproxy.Rules{Connect: func(hello *wire.ConnectRequest) *wire.ConnectResponse {
		requests.Add(1)
		assert.True(t, hello.HasReadOnly, "the connect request includes the read-only flag")
		assert.False(t, hello.ReadOnly, "value of the read-only flag")
		return nil
	}})
	testzk.Dial(t, p.Addr)
	assert.NotZero(t, requests.Load(), "number of connect requests")
}
