package queue_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/queue"
)

func TestItemsAreOrderedByPriorityThenFIFO(t *testing.T) {
	t.Parallel()

	q := openQueue(t, dial(t, startEnsemble(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "1", "2")
	push(t, q, queue.PushOptions{Prioritized: true, Priority: 5}, "first")
	push(t, q, queue.PushOptions{Prioritized: true, Priority: 999}, "last")
	push(t, q, queue.PushOptions{}, "3")

	k := q.NewConsumer()
	var got []string
	for range 5 {
		got = append(got, complete(t, claimNext(t, k)))
	}
	assert.Equal(t, "first 1 2 3 last", strings.Join(got, " "), "delivery order")
	assertNothingToClaim(t, k)
}

func TestPriorityAppliesWithoutPrioritized(t *testing.T) {
	t.Parallel()

	c := dial(t, startEnsemble(t))
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{Priority: 999}, "last")
	push(t, q, queue.PushOptions{}, "default")
	push(t, q, queue.PushOptions{Priority: 5}, "urgent")
	push(t, q, queue.PushOptions{Prioritized: true}, "first")

	k := q.NewConsumer()
	var got []string
	for range 4 {
		got = append(got, complete(t, claimNext(t, k)))
	}
	assert.Equal(t, "first urgent default last", strings.Join(got, " "), "delivery order")

	// DefaultPriority asks for no priority, so it works in every layout, and stays out of Curator's names.
	for _, layout := range queue.Layouts() {
		q := must.Get(queue.Open(c, queue.Place{Path: "/" + layout, Layout: queue.Layout(layout)}))(t)
		push(t, q, queue.PushOptions{Priority: queue.DefaultPriority}, "x")
	}
	names, _, err := c.Children(t.Context(), "/curator")
	require.NoError(t, err, "Children")
	assert.Equal(t, []string{"queue-0000000000"}, names, "items in the curator layout")
}

func TestReleasingOrPostponingItemDoesNotIncreaseItsAttemptCount(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	q := openQueue(t, dial(t, s), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")

	k := q.NewConsumer()
	for want := 1; want <= 4; want++ {
		i := claimNext(t, k)
		assert.Equal(t, want, i.Try, "attempt number")
		assert.Equal(t, "x", string(i.Data), "item data")

		require.NoError(t, i.Release(t.Context()))
		i = claimNext(t, k)
		assert.Equal(t, want, i.Try, "attempt number after Release")

		var err error
		if want%2 == 0 {
			err = i.Retry(t.Context(), 0)
		} else {
			err = i.Retry(t.Context(), time.Millisecond)
		}
		require.NoError(t, err, "Retry")
	}

	require.NoError(t, claimNext(t, k).Postpone(t.Context(), time.Millisecond))
	i := claimNext(t, k)
	assert.Equal(t, 5, i.Try, "attempt number after Postpone")
}

func TestDelayedItemIsDeliveredOnlyAfterItsDelay(t *testing.T) {
	t.Parallel()
	c := dial(t, startEnsemble(t))
	for _, l := range []queue.Layout{queue.Kazoo, queue.CuratorDelay} {
		q := must.Get(queue.Open(c, queue.Place{Path: "/" + string(l), Layout: l}))(t)
		push(t, q, queue.PushOptions{Delay: time.Hour}, "tomorrow")
		assertNothingToClaim(t, q.NewConsumer())
		push(t, q, queue.PushOptions{Delay: 50 * time.Millisecond}, "soon")
		i := claimNext(t, q.NewConsumer())
		assert.Equal(t, "soon", string(i.Data), "layout %v: first available item", l)
		complete(t, i)
	}
}

func TestManyItemsWithSameDelayAreAllDelivered(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	q := openQueue(t, dial(t, startEnsemble(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{Delay: time.Millisecond}, numberedItems(150)...)

	k := q.NewConsumer()
	got := make(map[string]bool)
	for range 150 {
		got[complete(t, claimNext(t, k))] = true
	}
	assert.Len(t, got, 150, "distinct items delivered")
	assertNothingToClaim(t, k)
}

func TestDeletedOrUnlockedItemCannotBeMarkedDone(t *testing.T) {
	t.Parallel()

	c := dial(t, startEnsemble(t))
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")
	k := q.NewConsumer()

	i := claimNext(t, k)
	require.NoError(t, c.Delete(t.Context(), "/q/taken/"+i.Name, ops.Any))
	err := i.Done(t.Context())
	assert.ErrorIs(t, err, queue.ErrNotClaimed, "Done after the claim was deleted")
	assert.ErrorIs(t, err, lease.ErrDeleted, "Done after the claim was deleted")

	i = claimNext(t, k)
	require.NoError(t, c.Delete(t.Context(), i.Path(), ops.Any))
	assert.ErrorIs(t, i.Done(t.Context()), queue.ErrBad, "Done after the item was deleted")
	assert.Empty(t, children(t, c, "/q/taken"), "remaining znodes")
}

func TestPushDeduplicatesByIDEvenAfterItemIsDone(t *testing.T) {
	t.Parallel()

	c := dial(t, startEnsemble(t))
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{ID: "a/b ü"}, "x")

	for range 2 {
		n, err := openQueue(t, c, queue.Kazoo).Push(t.Context(), [][]byte{[]byte("x")}, queue.PushOptions{ID: "a/b ü"})
		assert.Zero(t, n, "Push with a duplicate ID")
		assert.NoError(t, err, "Push with a duplicate ID")

		k := q.NewConsumer()
		if i, err := k.TryNext(t.Context()); err == nil {
			complete(t, i)
		}
		assertNothingToClaim(t, k)
	}

	push(t, q, queue.PushOptions{ID: ".."}, "y")
}

func TestPushEnforcesSizeLimitsUnlessForced(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	c := dial(t, startEnsemble(t))
	q := openQueue(t, c, queue.Kazoo)

	big := make([]byte, queue.MaxBytes+1)
	_, err := q.Push(t.Context(), [][]byte{big}, queue.PushOptions{})
	assert.ErrorIs(t, err, queue.ErrTooLong, "Push of an oversized item")
	assert.ErrorIs(t, err, ops.ErrTooLarge, "Push of an oversized item")

	push(t, q, queue.PushOptions{Force: true}, string(big))
	_, err = q.Push(t.Context(), [][]byte{make([]byte, ops.MaxRequest)}, queue.PushOptions{Force: true})
	assert.ErrorIs(t, err, queue.ErrTooLong, "forced Push beyond the request size limit")

	for n := 1; n < queue.MaxEntries; {
		batch := numberedItems(min(2000, queue.MaxEntries-n))
		push(t, q, queue.PushOptions{}, batch...)
		n += len(batch)
	}
	_, err = q.Push(t.Context(), [][]byte{nil}, queue.PushOptions{})
	assert.ErrorIs(t, err, queue.ErrFull, "Push to a full queue")
	push(t, q, queue.PushOptions{Force: true}, "one more")
	assert.Equal(t, len(big), len(claimNext(t, q.NewConsumer()).Data), "size of the oversized item")
}

func TestItemDataRoundTripsInEveryQueueFormat(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	c := dial(t, startEnsemble(t))
	for _, name := range queue.Layouts() {
		q, err := queue.Open(c, queue.Place{Path: "/" + name, Layout: queue.Layout(name)})
		require.NoError(t, err, "Open")
		push(t, q, queue.PushOptions{}, "", "b\n\x00\xff")
		k := q.NewConsumer()
		assert.Empty(t, complete(t, claimNext(t, k)), "layout %v: data of the empty item", name)

		require.NoError(t, claimNext(t, k).Bury(t.Context(), "no use"), "layout %v: Bury", name)
		assertNothingToClaim(t, k)

		letters, err := q.Letters(t.Context(), nil)
		require.NoError(t, err, "layout %v: Letters", name)
		require.Len(t, letters, 1, "layout %v: dead letters", name)
		require.Equal(t, "no use", letters[0].Reason, "layout %v: reason of the dead letter", name)
		require.Equal(t, "b\n\x00\xff", string(q.Data(letters[0])), "layout %v: data of the dead letter", name)

		must.Get(q.ReviveAll(t.Context(), letters[:1]))(t)
		i := claimNext(t, k)
		assert.Equal(t, 1, i.Try, "layout %v, revived item: attempt number", name)
		assert.Equal(t, "b\n\x00\xff", complete(t, i), "layout %v, revived item: data", name)
		assertNothingToClaim(t, k)
		assert.Empty(t, children(t, c, "/"+name+"-zooctl/taken"), "layout %v: remaining claims", name)
	}
}

func TestPushFailsWithoutWritingIfQueueFormatDoesNotSupportAnOption(t *testing.T) {
	t.Parallel()

	c := dial(t, startEnsemble(t))
	for l, o := range map[queue.Layout]queue.PushOptions{
		queue.Plain:        {Prioritized: true},
		queue.KazooQueue:   {Delay: time.Second},
		queue.Kazoo:        {Prioritized: true, Priority: 1000},
		queue.CuratorDelay: {Prioritized: true},
		queue.Curator:      {Prioritized: true, ID: "x"},
	} {
		_, err := openQueue(t, c, l).Push(t.Context(), [][]byte{nil}, o)
		assert.ErrorIs(t, err, queue.ErrOptions, "Push with layout %v and options %+v", l, o)
	}

	_, err := queue.Open(c, queue.Place{Path: "/q", Layout: "kafka"})
	assert.ErrorIs(t, err, queue.ErrOptions, "Open with an unknown layout")

	assert.Empty(t, children(t, c, "/q"), "znodes written by the rejected calls")
}

func TestItemsThatCuratorStoresInOneZnodeAreDeliveredSeparately(t *testing.T) {
	t.Parallel()

	c := dial(t, startEnsemble(t))
	q := openQueue(t, c, queue.Curator)
	two := "\x00\x01\x00\x01\x01\x00\x00\x00\x01a\x01\x00\x00\x00\x01b\x02"
	_, err := c.Create(t.Context(), "/q/queue-", []byte(two), ops.CreateOptions{Parents: true, Sequential: true})
	require.NoError(t, err, "Create")

	k := q.NewConsumer()
	a, b := complete(t, claimNext(t, k)), complete(t, claimNext(t, k))
	assert.Equal(t, "a", a, "first item")
	assert.Equal(t, "b", b, "second item")
	assertNothingToClaim(t, k)
}

// The queue's child listing exceeds ZooKeeper's default 1 MB packet limit, which breaks other client libraries.
func TestConsumerReceivesItemsEvenIfChildListExceedsOneMegabyte(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	c := dial(t, startEnsemble(t))
	q := openQueue(t, c, queue.Kazoo)
	const n = 40_000 // the names of this many znodes add up to more than 1 MB
	for range n / 8000 {
		push(t, q, queue.PushOptions{Force: true}, make([]string, 8000)...)
	}

	k := q.NewConsumer()
	for range 3 {
		complete(t, claimNext(t, k))
	}

	got, err := q.Count(t.Context())
	assert.NoError(t, err, "Count")
	assert.Equal(t, n-3, got.Items, "remaining items")
}

func TestCountIncludesDelayedItems(t *testing.T) {
	t.Parallel()

	for _, layout := range []queue.Layout{queue.Kazoo, queue.CuratorDelay} {
		q := openQueue(t, dial(t, startEnsemble(t)), layout)
		push(t, q, queue.PushOptions{}, "retried", "taken", "waiting")
		push(t, q, queue.PushOptions{Delay: time.Hour}, "later")
		k := q.NewConsumer()
		require.NoError(t, claimNext(t, k).Retry(t.Context(), time.Hour))
		claimNext(t, k)

		n, err := q.Count(t.Context())
		assert.NoError(t, err, "layout %v: Count", layout)
		assert.Equal(t, queue.Counts{Items: 4, Taken: 1, Delayed: 2}, n, "layout %v: Count", layout)
	}
}
