package queue_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

func TestEndOfAnOldItemSparesANewOneOfItsName(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "old")
	old := next(t, q.NewConsumer())
	if _, err := c.Remove(t.Context(), ops.Parent(old.Path()), ops.RemoveOptions{Recursive: true}); err != nil {
		t.Fatal(err)
	}
	push(t, q, queue.PushOptions{}, "new")
	if err := old.Done(t.Context()); !errors.Is(err, queue.ErrBad) {
		t.Fatalf("the deleted item is done: %v", err)
	}
	if got := done(t, next(t, q.NewConsumer())); got != "new" {
		t.Errorf("got %q", got)
	}
}

func TestRetryOfAnItemWhoseClaimIsGoneFails(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "item")
	item := next(t, q.NewConsumer())
	if err := c.Delete(t.Context(), ops.Parent(ops.Parent(item.Path()))+"/taken/"+item.Name, ops.Any); err != nil {
		t.Fatal(err)
	}
	if err := item.Retry(t.Context(), time.Minute); !errors.Is(err, queue.ErrNotClaimed) {
		t.Error(err)
	}
}

func TestPopOfAnOldItemSparesANewOneOfItsName(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c := clustertest.Dial(t, servers)
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "old")
	ctx := t.Context()
	k := q.NewConsumer()
	old, err := k.TryNext(ctx)
	if err != nil {
		t.Fatal(err)
	}
	err = k.Deliver(ctx, old, 1, func(*queue.Item) error {
		_, err := c.Remove(t.Context(), ops.Parent(old.Path()), ops.RemoveOptions{Recursive: true})
		push(t, q, queue.PushOptions{}, "new")
		return err
	})
	if !errors.Is(err, queue.ErrBad) {
		t.Fatalf("the deleted item is done: %v", err)
	}
	if got := done(t, next(t, q.NewConsumer())); got != "new" {
		t.Errorf("got %q", got)
	}
}

func TestDelayedItemsOfOnePushKeepTheirOrder(t *testing.T) {
	t.Parallel()
	q := open(t, clustertest.Dial(t, clustertest.Start(t, 1)), queue.Kazoo)
	items := numbered(12)
	push(t, q, queue.PushOptions{Delay: time.Millisecond, Lines: true}, items...)
	clustertest.Until(t, "the delay is over", func() bool {
		all, err := q.List(t.Context(), false)
		return err == nil && !slices.ContainsFunc(all, func(e queue.Entry) bool { return e.State == queue.Delayed })
	})
	k := q.NewConsumer()
	for _, want := range items {
		if got := done(t, next(t, k)); got != want {
			t.Fatalf("got %s, want %s", got, want)
		}
	}
}

func TestDelayOfADeletedItemLeavesNothing(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{Delay: time.Millisecond}, "item")
	all, err := q.List(t.Context(), false)
	if err != nil || c.Delete(t.Context(), all[0].Path, ops.Any) != nil {
		t.Fatal(all, err)
	}
	clustertest.Until(t, "its claim and its delay are gone", func() bool {
		isEmpty(t, q.NewConsumer())
		n, err := q.Count(t.Context())
		return err == nil && n == queue.Counts{}
	})
}

func TestPopOfSeveralItemsDeletesTheOthersIfOneIsGone(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c, popper := clustertest.Dial(t, servers), clustertest.Dial(t, servers)
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "a", "b", "c")
	ctx := t.Context()
	k := open(t, popper, queue.Kazoo).NewConsumer()
	first, err := k.TryNext(ctx)
	if err != nil {
		t.Fatal(err)
	}
	err = k.Deliver(ctx, first, 3, func(item *queue.Item) error {
		if string(item.Data) != "c" {
			return nil
		}
		return c.Delete(t.Context(), item.Path(), ops.Any)
	})
	if !errors.Is(err, queue.ErrBad) {
		t.Errorf("the pop of a deleted item: %v", err)
	}
	if left := clustertest.Children(t, c, ops.Parent(first.Path())); len(left) > 0 {
		t.Errorf("%v was delivered, and is still in the queue", left)
	}
}
