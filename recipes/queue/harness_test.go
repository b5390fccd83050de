package queue_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

var (
	dial     = testzk.Dial
	children = clustertest.Children
)

func startEnsemble(t *testing.T) string {
	t.Helper()
	return clustertest.Start(t, 3)
}

func openQueue(t *testing.T, c *ops.Conn, l queue.Layout) *queue.Queue {
	t.Helper()
	q := must.Get(queue.Open(c, queue.Place{Path: "/q", Layout: l}))(t)
	return q
}

func push(t *testing.T, q *queue.Queue, o queue.PushOptions, items ...string) {
	t.Helper()
	var all [][]byte
	for _, i := range items {
		all = append(all, []byte(i))
	}
	n, err := q.Push(t.Context(), all, o)
	require.NoError(t, err, "Push")
	require.Equal(t, len(items), n, "number of pushed items")
}

// claimNext waits for the next item and claims it, or fails the test.
func claimNext(t *testing.T, k *queue.Consumer) *queue.Item {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	i := must.Get(k.Next(ctx, false))(t)
	return i
}

// complete marks the item as done and returns its data.
func complete(t *testing.T, i *queue.Item) string {
	t.Helper()
	require.NoError(t, i.Done(t.Context()))
	return string(i.Data)
}

func assertNothingToClaim(t *testing.T, k *queue.Consumer) {
	t.Helper()
	i, err := k.TryNext(t.Context())
	assert.ErrorIs(t, err, queue.ErrEmpty, "TryNext (item %+v)", i)
}

func numberedItems(n int) (items []string) {
	for i := range n {
		items = append(items, fmt.Sprintf("%05d", i))
	}
	return items
}
