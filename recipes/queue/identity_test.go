package queue_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

func TestMarkingOldItemDoneDoesNotDeleteNewItemWithSameName(t *testing.T) {
	t.Parallel()

	c := testzk.Dial(t, clustertest.Start(t, 1))
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "old")
	old := claimNext(t, q.NewConsumer())

	_, err := c.Remove(t.Context(), ops.Parent(old.Path()), ops.RemoveOptions{Recursive: true})
	require.NoError(t, err, "Remove")
	push(t, q, queue.PushOptions{}, "new")

	require.ErrorIs(t, old.Done(t.Context()), queue.ErrBad, "Done of the deleted item")
	assert.Equal(t, "new", complete(t, claimNext(t, q.NewConsumer())), "next item")
}

func TestConsumerCannotRetryItemAfterLosingOwnership(t *testing.T) {
	t.Parallel()
	c := testzk.Dial(t, clustertest.Start(t, 1))
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "item")
	item := claimNext(t, q.NewConsumer())
	require.NoError(t, c.Delete(t.Context(), ops.Parent(ops.Parent(item.Path()))+"/taken/"+item.Name, ops.Any))
	assert.ErrorIs(t, item.Retry(t.Context(), time.Minute), queue.ErrNotClaimed, "Retry")
}

func TestConsumingDeletedItemDoesNotDeleteNewItemWithSameName(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "old")

	ctx := t.Context()
	k := q.NewConsumer()
	old, err := k.TryNext(ctx)
	require.NoError(t, err, "TryNext")

	err = k.Deliver(ctx, old, 1, func(*queue.Item) error {
		_, err := c.Remove(t.Context(), ops.Parent(old.Path()), ops.RemoveOptions{Recursive: true})
		push(t, q, queue.PushOptions{}, "new")
		return err
	})
	require.ErrorIs(t, err, queue.ErrBad, "Deliver of the deleted item")
	assert.Equal(t, "new", complete(t, claimNext(t, q.NewConsumer())), "next item")
}

func TestDelayedItemsPushedTogetherKeepTheirOrder(t *testing.T) {
	t.Parallel()

	q := openQueue(t, testzk.Dial(t, clustertest.Start(t, 1)), queue.Kazoo)
	items := numberedItems(12)
	push(t, q, queue.PushOptions{Delay: time.Millisecond, Lines: true}, items...)

	testwait.Until(t, "the delay is over", func() bool {
		all, err := q.List(t.Context(), false)
		return err == nil && !slices.ContainsFunc(all, func(e queue.Entry) bool { return e.State == queue.Delayed })
	})

	k := q.NewConsumer()
	for _, want := range items {
		require.Equal(t, want, complete(t, claimNext(t, k)), "next item")
	}
}

// An item that is scheduled for later delivery has extra bookkeeping znodes. If the item's znode is deleted directly, a
// consumer must clean up those extra znodes.
func TestQueueIsEmptyAfterItsOnlyScheduledItemIsDeleted(t *testing.T) {
	t.Parallel()

	c := testzk.Dial(t, clustertest.Start(t, 1))
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{Delay: time.Millisecond}, "item")

	all, err := q.List(t.Context(), false)
	require.NoError(t, err, "List")
	require.NoError(t, c.Delete(t.Context(), all[0].Path, ops.Any), "deleting the item")

	testwait.Until(t, "the item's claim and delay znodes are deleted", func() bool {
		assertNothingToClaim(t, q.NewConsumer())
		n, err := q.Count(t.Context())
		return err == nil && n == queue.Counts{}
	})
}

func TestDeliveredItemsAreDeletedEvenIfOneIsAlreadyGone(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 1)
	c, popper := testzk.Dial(t, servers), testzk.Dial(t, servers)
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "a", "b", "c")

	ctx := t.Context()
	k := openQueue(t, popper, queue.Kazoo).NewConsumer()
	first, err := k.TryNext(ctx)
	require.NoError(t, err, "TryNext")

	err = k.Deliver(ctx, first, 3, func(item *queue.Item) error {
		if string(item.Data) != "c" {
			return nil
		}
		return c.Delete(t.Context(), item.Path(), ops.Any)
	})
	assert.ErrorIs(t, err, queue.ErrBad, "Deliver")
	assert.Empty(t, clustertest.Children(t, c, ops.Parent(first.Path())), "items left in the queue")
}

// A consumer loses its connection while it claims an item, and another consumer claims the item in the meantime.
// After reconnecting, the first consumer must not mistake that claim for its own.
func TestReconnectingConsumerDoesNotTakeItemClaimedByAnotherConsumer(t *testing.T) {
	t.Parallel()

	server := testzk.First(clustertest.Start(t, 1))
	q, proxy := openQueue(t, dial(t, server), queue.Kazoo), wiretest.NewProxy(t, server)
	push(t, q, queue.PushOptions{}, "item")
	interrupted := openQueue(t, dial(t, proxy.Addr), queue.Kazoo).NewConsumer()

	proxy.Close()
	proxy.CutRequest(wire.OpMulti)
	result := make(chan error, 1)
	go func() {
		_, err := interrupted.TryNext(t.Context())
		result <- err
	}()
	testwait.Until(t, "the claim request is dropped", func() bool { return proxy.Peek()[wire.OpMulti] > 0 })

	item := claimNext(t, q.NewConsumer())
	proxy.Open()

	assert.ErrorIs(t, <-result, queue.ErrEmpty, "TryNext of the interrupted consumer")
	assert.NoError(t, item.Done(t.Context()), "Done by the owner of the claim")
}

func TestCanceledConsumerDoesNotReleaseClaimOfAnotherConsumer(t *testing.T) {
	t.Parallel()

	c := dial(t, clustertest.Start(t, 1))
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "item")

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	p := faultproxy.New(t, c.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) (fate faultproxy.Fate) {
		if r.Op == wire.OpMulti && ctx.Err() == nil {
			_, err := q.NewConsumer().TryNext(ctx)
			assert.NoError(t, err, "TryNext of the other consumer")
			cancel()
			fate.Code = wire.CodeOperationTimeout
		}
		return fate
	}})

	_, err := openQueue(t, dial(t, p.Addr), queue.Kazoo).NewConsumer().TryNext(ctx)
	assert.ErrorIs(t, err, queue.ErrClaimUnconfirmed, "canceled TryNext")

	_, err = q.NewConsumer().TryNext(t.Context())
	assert.ErrorIs(t, err, queue.ErrEmpty, "TryNext while the other consumer has the only item")
}
