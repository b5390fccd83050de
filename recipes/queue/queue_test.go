package queue_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/queue"
)

func TestItemsComeByPriorityAndThenInTheirOrder(t *testing.T) {
	t.Parallel()
	q := open(t, dial(t, servers(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "1", "2")
	push(t, q, queue.PushOptions{Prioritized: true, Priority: 5}, "first")
	push(t, q, queue.PushOptions{Prioritized: true, Priority: 999}, "last")
	push(t, q, queue.PushOptions{}, "3")
	k := q.NewConsumer()
	var got []string
	for range 5 {
		got = append(got, done(t, next(t, k)))
	}
	if s := strings.Join(got, " "); s != "first 1 2 3 last" {
		t.Error(s)
	}
	isEmpty(t, k)
}

func TestReleasedAndPostponedItemsWereNotTried(t *testing.T) {
	t.Parallel()
	s := servers(t)
	q := open(t, dial(t, s), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")
	k := q.NewConsumer()
	for want := 1; want <= 4; want++ {
		i := next(t, k)
		if i.Try != want || string(i.Data) != "x" {
			t.Errorf("try %d of %q, want %d", i.Try, i.Data, want)
		}
		if err := i.Release(t.Context()); err != nil {
			t.Fatal(err)
		}
		i = next(t, k)
		if i.Try != want {
			t.Errorf("after a release: try %d, want %d", i.Try, want)
		}
		var err error
		if want%2 == 0 {
			err = i.Retry(t.Context(), 0)
		} else {
			err = i.Retry(t.Context(), time.Millisecond)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := next(t, k).Postpone(t.Context(), time.Millisecond); err != nil {
		t.Fatal(err)
	}
	if i := next(t, k); i.Try != 5 {
		t.Errorf("after a pause: try %d", i.Try)
	}
}

func TestDelayedItemIsTakenAfterItsDelay(t *testing.T) {
	t.Parallel()
	c := dial(t, servers(t))
	for _, l := range []queue.Layout{queue.Kazoo, queue.CuratorDelay} {
		q, err := queue.Open(c, queue.Place{Path: "/" + string(l), Layout: l})
		if err != nil {
			t.Fatal(err)
		}
		push(t, q, queue.PushOptions{Delay: time.Hour}, "tomorrow")
		isEmpty(t, q.NewConsumer())
		push(t, q, queue.PushOptions{Delay: 50 * time.Millisecond}, "soon")
		i := next(t, q.NewConsumer())
		if string(i.Data) != "soon" {
			t.Errorf("%s: %q", l, i.Data)
		}
		done(t, i)
	}
}

func TestManyDelaysEndTogether(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	q := open(t, dial(t, servers(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{Delay: time.Millisecond}, numbered(150)...)
	k := q.NewConsumer()
	got := make(map[string]bool)
	for range 150 {
		got[done(t, next(t, k))] = true
	}
	if len(got) != 150 {
		t.Errorf("%d different items", len(got))
	}
	isEmpty(t, k)
}

func TestItemWithoutItsClaimCannotBeFinished(t *testing.T) {
	t.Parallel()
	c := dial(t, servers(t))
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")
	k := q.NewConsumer()
	i := next(t, k)
	if err := c.Delete(t.Context(), "/q/taken/"+i.Name, ops.Any); err != nil {
		t.Fatal(err)
	}
	if err := i.Done(t.Context()); !errors.Is(err, queue.ErrNotClaimed) || !errors.Is(err, lease.ErrDeleted) {
		t.Error(err)
	}
	i = next(t, k)
	if err := c.Delete(t.Context(), i.Path(), ops.Any); err != nil {
		t.Fatal(err)
	}
	if err := i.Done(t.Context()); !errors.Is(err, queue.ErrBad) {
		t.Error(err)
	}
	if left := children(t, c, "/q/taken"); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
}

func TestIDIsPushedOnceEvenIfItsItemIsDone(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	c := dial(t, servers(t))
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{ID: "a/b ü"}, "x")
	for range 2 {
		if n, err := open(t, c, queue.Kazoo).Push(t.Context(), [][]byte{[]byte("x")}, queue.PushOptions{ID: "a/b ü"}); n != 0 || err != nil {
			t.Error(n, err)
		}
		k := q.NewConsumer()
		if i, err := k.TryNext(t.Context()); err == nil {
			done(t, i)
		}
		isEmpty(t, k)
	}
	push(t, q, queue.PushOptions{ID: ".."}, "y")
}

func TestLargeItemsAndLongQueuesMustBeForced(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	c := dial(t, servers(t))
	q := open(t, c, queue.Kazoo)
	big := make([]byte, queue.MaxBytes+1)
	if _, err := q.Push(t.Context(), [][]byte{big}, queue.PushOptions{}); !errors.Is(err, queue.ErrTooLong) || !errors.Is(err, ops.ErrTooLarge) {
		t.Error(err)
	}
	push(t, q, queue.PushOptions{Force: true}, string(big))
	if _, err := q.Push(t.Context(), [][]byte{make([]byte, ops.MaxRequest)}, queue.PushOptions{Force: true}); !errors.Is(err, queue.ErrTooLong) {
		t.Error(err)
	}
	for n := 1; n < queue.MaxEntries; {
		batch := numbered(min(2000, queue.MaxEntries-n))
		push(t, q, queue.PushOptions{}, batch...)
		n += len(batch)
	}
	if _, err := q.Push(t.Context(), [][]byte{nil}, queue.PushOptions{}); !errors.Is(err, queue.ErrFull) {
		t.Error(err)
	}
	push(t, q, queue.PushOptions{Force: true}, "one more")
	if i := next(t, q.NewConsumer()); len(i.Data) != len(big) {
		t.Errorf("%d bytes", len(i.Data))
	}
}

func TestEveryLayoutKeepsTheBytesOfItems(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	c := dial(t, servers(t))
	for _, name := range queue.Layouts() {
		q, err := queue.Open(c, queue.Place{Path: "/" + name, Layout: queue.Layout(name)})
		if err != nil {
			t.Fatal(err)
		}
		push(t, q, queue.PushOptions{}, "", "b\n\x00\xff")
		k := q.NewConsumer()
		if got := done(t, next(t, k)); got != "" {
			t.Errorf("%s: %q", name, got)
		}
		if err := next(t, k).Bury(t.Context(), "no use"); err != nil {
			t.Fatal(name, err)
		}
		isEmpty(t, k)
		letters, err := q.Letters(t.Context(), nil)
		if err != nil || len(letters) != 1 || letters[0].Reason != "no use" || string(q.Data(letters[0])) != "b\n\x00\xff" {
			t.Fatalf("%s: %+v %v", name, letters, err)
		}
		if err := q.Revive(t.Context(), letters[0]); err != nil {
			t.Fatal(name, err)
		}
		if i := next(t, k); i.Try != 1 || done(t, i) != "b\n\x00\xff" {
			t.Errorf("%s: %+v", name, i)
		}
		isEmpty(t, k)
		if left := children(t, c, "/"+name+"-zooctl/taken"); len(left) > 0 {
			t.Errorf("%s: left: %v", name, left)
		}
	}
}

func TestOptionsThatALayoutLacksAreRefusedBeforeAnyWrite(t *testing.T) {
	t.Parallel()
	c := dial(t, servers(t))
	for l, o := range map[queue.Layout]queue.PushOptions{
		queue.Plain:        {Prioritized: true},
		queue.KazooQueue:   {Delay: time.Second},
		queue.Kazoo:        {Prioritized: true, Priority: 1000},
		queue.CuratorDelay: {Prioritized: true},
		queue.Curator:      {Prioritized: true, ID: "x"},
	} {
		if _, err := open(t, c, l).Push(t.Context(), [][]byte{nil}, o); !errors.Is(err, queue.ErrOptions) {
			t.Errorf("%s %+v: %v", l, o, err)
		}
	}
	if _, err := queue.Open(c, queue.Place{Path: "/q", Layout: "kafka"}); !errors.Is(err, queue.ErrOptions) {
		t.Error(err)
	}
	if left := children(t, c, "/q"); len(left) > 0 {
		t.Errorf("written: %v", left)
	}
}

func TestItemsThatShareAZnodeAreTakenOneByOne(t *testing.T) {
	t.Parallel()
	c := dial(t, servers(t))
	q := open(t, c, queue.Curator)
	two := "\x00\x01\x00\x01\x01\x00\x00\x00\x01a\x01\x00\x00\x00\x01b\x02"
	if _, err := c.Create(t.Context(), "/q/queue-", []byte(two), ops.CreateOptions{Parents: true, Sequential: true}); err != nil {
		t.Fatal(err)
	}
	k := q.NewConsumer()
	if a, b := done(t, next(t, k)), done(t, next(t, k)); a != "a" || b != "b" {
		t.Errorf("%q %q", a, b)
	}
	isEmpty(t, k)
}

// The list of names is longer than the requests that servers accept, which breaks other clients.
func TestQueueWithALongListOfNamesWorks(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	c := dial(t, servers(t))
	q := open(t, c, queue.Kazoo)
	const n = 40_000 // more than 1 MB of names
	for range n / 8000 {
		push(t, q, queue.PushOptions{Force: true}, make([]string, 8000)...)
	}
	k := q.NewConsumer()
	for range 3 {
		done(t, next(t, k))
	}
	if got, err := q.Count(t.Context()); err != nil || got.Items != n-3 {
		t.Errorf("%+v %v", got, err)
	}
}

func TestCountIncludesDelayedItems(t *testing.T) {
	t.Parallel()
	for _, layout := range []queue.Layout{queue.Kazoo, queue.CuratorDelay} {
		q := open(t, dial(t, servers(t)), layout)
		push(t, q, queue.PushOptions{}, "retried", "taken", "waiting")
		push(t, q, queue.PushOptions{Delay: time.Hour}, "later")
		k := q.NewConsumer()
		if err := next(t, k).Retry(t.Context(), time.Hour); err != nil {
			t.Fatal(err)
		}
		next(t, k)
		if n, err := q.Count(t.Context()); err != nil || n != (queue.Counts{Items: 4, Taken: 1, Delayed: 2}) {
			t.Errorf("%s: %+v, %v", layout, n, err)
		}
	}
}
