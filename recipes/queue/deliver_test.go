package queue_test

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/recipes/queue"
)

// deliver takes items until there are none, and returns those that it got before f failed.
func deliver(t *testing.T, k *queue.Consumer, most int, f func(item string) error) (got []string, err error) {
	t.Helper()
	err = k.Deliver(t.Context(), next(t, k), most, func(i *queue.Item) error {
		err := f(string(i.Data))
		if err == nil {
			got = append(got, string(i.Data))
		}
		return err
	})
	return got, err
}

func accept(string) error { return nil }

// To take and delete items one by one needs two transactions for each.
func TestManyItemsAreTakenInFewTransactions(t *testing.T) {
	t.Parallel()
	c := dial(t, servers(t))
	q := open(t, c, queue.Kazoo)
	const n = 1000
	push(t, q, queue.PushOptions{}, numbered(n)...)
	before := c.Seen()
	got, err := deliver(t, q.NewConsumer(), 0, accept)
	if err != nil || !slices.Equal(got, numbered(n)) {
		t.Errorf("%d items, or not in their order: %v", len(got), err)
	}
	transactions := c.Seen() - before
	t.Logf("%d transactions for %d items", transactions, n)
	if transactions > n/4 {
		t.Errorf("%d transactions for %d items", transactions, n)
	}
	if left := children(t, c, "/q/entries"); len(left) > 0 {
		t.Errorf("%d items are left", len(left))
	}
}

// Batches save the most where a transaction takes long, so only the reader's time may keep them small.
func TestSlowServerDoesNotKeepBatchesSmall(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	server := clustertest.First(servers(t))
	const n = 63 // six batches, each twice as large as the last
	push(t, open(t, dial(t, server), queue.Kazoo), queue.PushOptions{}, numbered(n)...)
	var transactions atomic.Int32
	proxy := faultproxy.New(t, server, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpMulti {
			transactions.Add(1)
			time.Sleep(120 * time.Millisecond) // longer than a batch may take
		}
		return faultproxy.Fate{}
	}})
	got, err := deliver(t, open(t, dial(t, proxy.Addr), queue.Kazoo).NewConsumer(), 0, accept)
	if err != nil || !slices.Equal(got, numbered(n)) {
		t.Errorf("%d items, or not in their order: %v", len(got), err)
	}
	if transactions.Load() > n {
		t.Errorf("%d transactions for %d items", transactions.Load(), n)
	}
}

func TestItemsThatWereNotDeliveredStayInTheQueue(t *testing.T) {
	t.Parallel()
	c := dial(t, servers(t))
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, numbered(60)...)
	full := errors.New("no space left")
	got, err := deliver(t, q.NewConsumer(), 0, func(item string) error {
		if item == "00020" {
			return full
		}
		return nil
	})
	if !errors.Is(err, full) || !slices.Equal(got, numbered(20)) {
		t.Errorf("%d items: %v", len(got), err)
	}
	k := q.NewConsumer()
	if got, err := deliver(t, k, 25, accept); err != nil || !slices.Equal(got, numbered(45)[20:]) {
		t.Errorf("the next 25: %v %v", got, err)
	}
	if i := next(t, k); string(i.Data) != "00045" || i.Try != 1 {
		t.Errorf("after that: %s, try %d", i.Data, i.Try)
	}
}

// A batch that takes too long is cut short, so that others can take the rest of it.
func TestSlowReaderGetsTheItemsInTheirOrder(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	c := dial(t, servers(t))
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, numbered(100)...)
	claimedAt := func(name string) int64 {
		stat, _, err := c.Exists(t.Context(), "/q/taken/"+name)
		if err != nil {
			t.Fatal(err)
		}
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
			time.Sleep(150 * time.Millisecond) // longer than a batch may take
		case last != "" && !checked:
			checked = true
			if claimedAt(last) == claimed {
				t.Errorf("%s stayed claimed after its batch took too long", last)
			}
		}
		return nil
	})
	if !checked {
		t.Error("no batch had more than one item")
	}
	if err != nil || !slices.Equal(got, numbered(100)) {
		t.Errorf("%d items: %v %v", len(got), got, err)
	}
}

func TestConsumersThatTakeBatchesShareNoItem(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := servers(t)
	push(t, open(t, dial(t, s), queue.Kazoo), queue.PushOptions{}, numbered(600)...)
	var (
		wg  sync.WaitGroup
		mu  sync.Mutex
		all []string
	)
	for range 4 {
		k := open(t, dial(t, s), queue.Kazoo).NewConsumer()
		wg.Go(func() {
			i, err := k.TryNext(t.Context())
			if errors.Is(err, queue.ErrEmpty) {
				return // the others were faster
			}
			if err == nil {
				err = k.Deliver(t.Context(), i, 0, func(i *queue.Item) error {
					mu.Lock()
					defer mu.Unlock()
					all = append(all, string(i.Data))
					return nil
				})
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	slices.Sort(all)
	if !slices.Equal(all, numbered(600)) {
		t.Errorf("%d items, %d different: %s", len(all), len(slices.Compact(slices.Clone(all))), strings.Join(all[:min(len(all), 10)], " "))
	}
}

func TestDeliverReportsAnEntryThatCannotBeSetAside(t *testing.T) {
	t.Parallel()
	server := clustertest.First(servers(t))
	c := dial(t, server)
	push(t, open(t, c, queue.Curator), queue.PushOptions{}, "a", "b", "damaged")
	if _, err := c.Set(t.Context(), "/q/"+slices.Max(children(t, c, "/q")), []byte("?"), ops.Any); err != nil {
		t.Fatal(err)
	}
	p := faultproxy.New(t, server, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if slices.ContainsFunc(r.Ops, func(op wire.MultiOp) bool { return strings.HasSuffix(op.Create.Path, "/letter-") }) {
			return faultproxy.Fate{Code: wire.CodeNoAuth}
		}
		return faultproxy.Fate{}
	}})
	got, err := deliver(t, open(t, dial(t, p.Addr), queue.Curator).NewConsumer(), 0, accept)
	if !errors.Is(err, ops.ErrNoAuth) || !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("got %q, %v; want both good items and ErrNoAuth", got, err)
	}
}
