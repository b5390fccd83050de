package ops_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestShortLivedClientRetriesReadThatCouldNotBeSent(t *testing.T) {
	t.Parallel()
	c := testzk.Dial(t, clustertest.Start(t, 1))
	ops.FailWrites(c)
	_, _, err := c.Get(session.CloseAfterRead(session.OneShot(session.OwnedByProgram(t.Context()))), "/")
	assert.NoError(t, err, "Get /")
}

// A short-lived client can save a round trip by sending closeSession together with its last read. It must not do so
// with a write, because a throttled write cannot be retried on a closed session.
func TestShortLivedClientRetriesThrottledWrite(t *testing.T) {
	t.Parallel()
	p := wiretest.NewProxy(t, testzk.First(clustertest.Start(t, 1)))
	c := testzk.Dial(t, p.Addr)
	must.Get(c.Create(t.Context(), "/own", nil, ops.CreateOptions{Ephemeral: true}))(t)
	p.Refuse(wire.OpSetData, wire.CodeThrottled)
	_, err := c.Set(session.CloseAfterRead(session.OneShot(session.OwnedByProgram(t.Context()))), "/own", nil, ops.Any)
	assert.NoError(t, err, "Set /own")
}
