package queue

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/internal/job"
)

// After a worker fails to process an item, the item can disappear because the queue is cleared or because another
// worker completes it. The first worker must be able to tell the two cases apart.
func TestWorkerDistinguishesDeletedItemsFromCompletedItems(t *testing.T) {
	t.Parallel()

	ctx := t.Context()
	q := must.Get(Open(testzk.Dial(t, clustertest.Start(t, 1)), Place{Path: "/q"}))(t)
	must.Get(q.register(ctx, recipelayout.QueueWorkers, ""))(t)
	r := finalStateReader{q: q, failures: &failureLog{}}

	for _, want := range []job.FinalState{job.Inconclusive, job.DoneElsewhere} { // Clear deletes the first item; the second item is pushed afterwards and completes normally
		must.Get(q.Push(ctx, [][]byte{[]byte("x")}, PushOptions{}))(t)
		item, err := q.NewConsumer().TryNext(ctx)
		require.NoError(t, err, "TryNext")
		r.failures.add(item)

		if want == job.Inconclusive {
			require.NoError(t, item.Retry(ctx, 0))
			_, _, err = q.Clear(ctx)
		} else {
			err = item.Done(ctx)
		}
		require.NoError(t, err, "removing the item")

		states, err := r.finalStates(ctx, []string{item.Name})
		assert.NoError(t, err, "finalStates")
		assert.Equal(t, want, states[item.Name], "final state of the item")
	}
}
