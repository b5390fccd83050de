package queue_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// After a connection loss, Push checks a temporary marker znode to find out whether its item was added. In this test,
// another client has deleted that znode.
func TestPushReportsUnknownOutcomeIfItCannotVerifyItsWrite(t *testing.T) {
	t.Parallel()

	server := testzk.First(clustertest.Start(t, 1))
	c, proxy, one := testzk.Dial(t, server), wiretest.NewProxy(t, server), [][]byte{[]byte("item")}
	_, err := pushAsCommand(t, server, one, queue.PushOptions{}) // the first push to a queue uses no idempotency token
	require.NoError(t, err)

	q := openQueue(t, testzk.Dial(t, proxy.Addr), queue.Kazoo)
	caught, free := proxy.Catch(wire.OpMulti) // pause the transaction that creates the idempotency token
	defer free()
	pushed := make(chan error, 1)
	go func() { // this goroutine exits when the test's context is canceled
		_, err := q.Push(session.OneShot(session.OwnedByProgram(t.Context())), one, queue.PushOptions{})
		pushed <- err
	}()

	<-caught
	proxy.CutRequest(wire.OpMulti)
	proxy.Close()
	free()
	var tokens []string
	testwait.Until(t, "the token exists and the push request has been dropped", func() bool {
		tokens = clustertest.Children(t, c, "/q/pushing")
		return proxy.Peek()[wire.OpMulti] == 2 && len(tokens) == 1
	})

	require.NoError(t, c.Delete(t.Context(), "/q/pushing/"+tokens[0], ops.Any))
	proxy.Open()
	assert.ErrorIs(t, <-pushed, ops.ErrOutcomeUnknown, "Push")
}
