package queue_test

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// deliver passes up to limit queue items to the callback f, and returns the items for which f returned nil.
func deliver(t *testing.T, k *queue.Consumer, limit int, f func(item string) error) (got []string, err error) {
	t.Helper()
	err = k.Deliver(t.Context(), claimNext(t, k), limit, func(i *queue.Item) error {
		err := f(string(i.Data))
		if err == nil {
			got = append(got, string(i.Data))
		}
		return err
	})
	return got, err
}

func accept(string) error { return nil }

func TestConsumerReceivesAllItemsOfLongQueueInOrder(t *testing.T) {
	t.Parallel()

	c := dial(t, clustertest.Start(t, 1))
	q := openQueue(t, c, queue.Kazoo)
	const n = 1000
	push(t, q, queue.PushOptions{}, numberedItems(n)...)

	got, err := deliver(t, q.NewConsumer(), 0, accept)
	assert.NoError(t, err, "Deliver")
	assert.Equal(t, numberedItems(n), got, "delivered items")
	assert.Empty(t, children(t, c, "/q/entries"), "items left in the queue")
}

// Deliver reduces its batch size if the callback is slow. It must not do so if the server is slow, because large
// batches then save the most time.
func TestConsumerIncreasesBatchSizeEvenIfServerIsSlow(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	server := testzk.First(startEnsemble(t))
	const n = 63 // 63 items fill six batches if the batch size starts at 1 and doubles each time
	push(t, openQueue(t, dial(t, server), queue.Kazoo), queue.PushOptions{}, numberedItems(n)...)

	var transactions atomic.Int32
	proxy := faultproxy.New(t, server, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpMulti {
			transactions.Add(1)
			time.Sleep(120 * time.Millisecond) // exceed the time limit for delivering one batch
		}
		return faultproxy.Fate{}
	}})

	got, err := deliver(t, openQueue(t, dial(t, proxy.Addr), queue.Kazoo).NewConsumer(), 0, accept)
	assert.NoError(t, err, "Deliver")
	assert.Equal(t, numberedItems(n), got, "delivered items")
	assert.LessOrEqual(t, transactions.Load(), int32(n), "transactions for %v items", n)
}

// The reads of a batch follow its claim, so they are lost with the claim's reply.
func TestDeliverSurvivesLostRepliesToBatchClaims(t *testing.T) {
	t.Parallel()

	server := testzk.First(startEnsemble(t))
	c := dial(t, server)
	const n = 80
	push(t, openQueue(t, c, queue.Kazoo), queue.PushOptions{}, numberedItems(n)...)

	var cuts atomic.Int32
	proxy := faultproxy.New(t, server, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		isBatchClaim := len(r.Ops) > 3 && strings.HasPrefix(r.Ops[0].Create.Path, "/q/taken/")
		return faultproxy.Fate{CutReply: isBatchClaim && cuts.Add(1) <= 2}
	}})

	var got []string
	k := openQueue(t, dial(t, proxy.Addr), queue.Kazoo).NewConsumer()
	err := k.Deliver(t.Context(), claimNext(t, k), 0, func(i *queue.Item) error {
		assert.Equal(t, 1, i.Try, "attempt number of %s", i.Data)
		got = append(got, string(i.Data))
		return nil
	})

	require.NoError(t, err, "Deliver")
	assert.Greater(t, cuts.Load(), int32(2), "batch claims")
	assert.Equal(t, numberedItems(n), got, "delivered items")
	assert.Empty(t, children(t, c, "/q/entries"), "items left in the queue")
}

// A batch whose first entry is gone fails as a whole, and its other entries must still be delivered.
func TestDeliverContinuesIfARivalTakesTheNextItem(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	q, rival := openQueue(t, dial(t, s), queue.Kazoo), openQueue(t, dial(t, s), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "a", "b", "c", "d")

	got, err := deliver(t, q.NewConsumer(), 0, func(item string) error {
		if item == "a" {
			return claimNext(t, rival.NewConsumer()).Done(t.Context())
		}
		return nil
	})
	require.NoError(t, err, "Deliver")
	assert.ElementsMatch(t, []string{"a", "c", "d"}, got, "delivered items")
}

// Small and large batches set the watch that detects a recreated queue in different ways.
func TestBatchDoesNotDeleteNewItemsWithTheSameNames(t *testing.T) {
	t.Parallel()

	for _, n := range []int{7, 63} { // the last batch has 4 or 32 items
		c := dial(t, startEnsemble(t))
		q := openQueue(t, c, queue.Kazoo)
		items := numberedItems(n)
		push(t, q, queue.PushOptions{}, items...)

		_, err := deliver(t, q.NewConsumer(), n, func(item string) error {
			if item != items[n-1] {
				return nil
			}

			_, err := c.Remove(t.Context(), "/q/entries", ops.RemoveOptions{Recursive: true})
			push(t, q, queue.PushOptions{}, items...)
			return err
		})
		assert.ErrorIs(t, err, queue.ErrBad, "Deliver of %d items", n)
		assert.Len(t, children(t, c, "/q/entries"), n, "items in the recreated queue")
	}
}

func TestRemainingItemsStayInQueueIfConsumerStopsEarly(t *testing.T) {
	t.Parallel()

	c := dial(t, startEnsemble(t))
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, numberedItems(60)...)

	full := errors.New("no space left")
	got, err := deliver(t, q.NewConsumer(), 0, func(item string) error {
		if item == "00020" {
			for claim, err := range c.Scan(t.Context(), "/q/taken", ops.ScanOptions{Data: true}) {
				require.NoError(t, err, "Scan")
				assert.True(t, claim.Path == "/q/taken" || claim.Stat.EphemeralOwner != 0, "the claim %s must end with its session", claim.Path)
			}
			return full
		}
		return nil
	})
	assert.ErrorIs(t, err, full, "Deliver with a failing callback")
	assert.Equal(t, numberedItems(20), got, "items delivered before the failure")

	k := q.NewConsumer()
	got, err = deliver(t, k, 25, accept)
	require.NoError(t, err, "Deliver with a limit of 25")
	assert.Equal(t, numberedItems(45)[20:], got, "Deliver with a limit of 25")

	i := claimNext(t, k)
	assert.Equal(t, "00045", string(i.Data), "next item: item data")
	assert.Equal(t, 1, i.Try, "next item: attempt number")
}

// Deliver claims several items at a time. If its callback is slow, Deliver returns the unprocessed items to the
// queue for other consumers. The order of the items must be preserved.
func TestConsumerReturnsPrefetchedItemsToQueueIfCallbackIsSlow(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	c := dial(t, startEnsemble(t))
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, numberedItems(100)...)

	claimedAt := func(name string) int64 {
		stat, _, err := c.Exists(t.Context(), "/q/taken/"+name)
		require.NoError(t, err, "Exists")
		return stat.Czxid
	}

	var last string // the last item of the slow batch
	var claimed int64
	checked := false
	got, err := deliver(t, q.NewConsumer(), 0, func(string) error {
		switch batch := clustertest.Children(t, c, "/q/taken"); {
		case last == "" && len(batch) > 1:
			last = slices.Max(batch)
			claimed = claimedAt(last)
			time.Sleep(150 * time.Millisecond) // exceed the time limit for delivering one batch
		case last != "" && !checked:
			checked = true
			assert.NotEqual(t, claimed, claimedAt(last), "czxid of the claim on %v, which must be released after a slow batch", last)
		}
		return nil
	})

	assert.True(t, checked, "at least one batch must have more than one item")
	assert.NoError(t, err, "Deliver")
	assert.Equal(t, numberedItems(100), got, "delivered items")
}

func TestBatchingConsumersNeverGetTheSameItem(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	s := startEnsemble(t)
	push(t, openQueue(t, dial(t, s), queue.Kazoo), queue.PushOptions{}, numberedItems(600)...)

	var (
		wg  sync.WaitGroup
		mu  sync.Mutex
		all []string
	)
	for range 4 {
		k := openQueue(t, dial(t, s), queue.Kazoo).NewConsumer()
		wg.Go(func() {
			i, err := k.TryNext(t.Context())
			if errors.Is(err, queue.ErrEmpty) {
				return // the other consumers have claimed all items
			}
			if err == nil {
				err = k.Deliver(t.Context(), i, 0, func(i *queue.Item) error {
					mu.Lock()
					defer mu.Unlock()
					all = append(all, string(i.Data))
					return nil
				})
			}
			assert.NoError(t, err, "TryNext and Deliver")
		})
	}
	wg.Wait()

	slices.Sort(all)
	assert.Equal(t, numberedItems(600), all, "items delivered to all consumers")
}

func TestDeliverFailsIfCorruptItemCannotBeMovedToDeadLetterQueue(t *testing.T) {
	t.Parallel()

	server := testzk.First(startEnsemble(t))
	c := dial(t, server)
	push(t, openQueue(t, c, queue.Curator), queue.PushOptions{}, "a", "b", "damaged")
	_, err := c.Set(t.Context(), "/q/"+slices.Max(children(t, c, "/q")), []byte("?"), ops.Any)
	require.NoError(t, err, "Set")

	p := faultproxy.New(t, server, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if slices.ContainsFunc(r.Ops, func(op wire.MultiOp) bool { return strings.HasSuffix(op.Create.Path, "/letter-") }) {
			return faultproxy.Fate{Code: wire.CodeNoAuth}
		}
		return faultproxy.Fate{}
	}})

	got, err := deliver(t, openQueue(t, dial(t, p.Addr), queue.Curator).NewConsumer(), 0, accept)
	assert.ErrorIs(t, err, ops.ErrNoAuth, "Deliver")
	assert.Equal(t, []string{"a", "b"}, got, "delivered items")
}
