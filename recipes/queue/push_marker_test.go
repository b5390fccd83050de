package queue_test

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/queue"
)

// isPush reports whether r adds an item to /q.
func isPush(r faultproxy.Request) bool {
	return slices.ContainsFunc(r.Ops, func(op wire.MultiOp) bool { return strings.HasPrefix(op.Create.Path, "/q/entries/") })
}

// TestPushToEstablishedQueueSendsFewRequests also checks that a new Queue value reuses the marker.
func TestPushToEstablishedQueueSendsFewRequests(t *testing.T) {
	t.Parallel()
	server := testzk.First(clustertest.Start(t, 1))
	push(t, openQueue(t, dial(t, server), queue.Kazoo), queue.PushOptions{}, "first")

	p := wiretest.NewProxy(t, server)
	c := dial(t, p.Addr)
	reused := openQueue(t, c, queue.Kazoo)
	p.Counts()

	for n, q := range []*queue.Queue{reused, reused, openQueue(t, c, queue.Kazoo)} {
		push(t, q, queue.PushOptions{}, "item")

		got := p.Counts()
		delete(got, wire.OpGetACL) // their number depends on the age of the cached ACL
		assert.LessOrEqual(t, got[wire.OpExists], 1, "capacity checks of push %d", n)
		delete(got, wire.OpExists) // a push that closely follows another skips the check
		assert.Equal(t, wiretest.Counts{wire.OpMulti: 1}, got, "requests of push %d", n)
	}
	assert.Len(t, must.Get(c.Ephemerals(t.Context()))(t), 1, "markers after sequential pushes")
}

// TestOverlappingPushesAddEachItemOnceDespiteLostReplies cuts the connection while many pushes are in flight, so that
// some have been applied and others have not.
func TestOverlappingPushesAddEachItemOnceDespiteLostReplies(t *testing.T) {
	t.Parallel()
	server := testzk.First(clustertest.Start(t, 1))
	direct := dial(t, server)

	// In a new queue the first transactions fail anyway, so losing their replies would prove nothing.
	existing := openQueue(t, direct, queue.Kazoo)
	push(t, existing, queue.PushOptions{}, "first")
	complete(t, claimNext(t, existing.NewConsumer()))

	var sent atomic.Int32
	p := faultproxy.New(t, server, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if !isPush(r) {
			return faultproxy.Fate{}
		}
		n := sent.Add(1)
		return faultproxy.Fate{CutReply: n == 10 || n == 90, Cut: n == 60}
	}})
	c := dial(t, p.Addr)

	want := numberedItems(100)
	var pushing sync.WaitGroup
	for _, item := range want {
		q := openQueue(t, c, queue.Kazoo)
		pushing.Go(func() {
			_, err := q.Push(t.Context(), [][]byte{[]byte(item)}, queue.PushOptions{})
			assert.NoError(t, err, "Push(%s)", item)
		})
	}
	pushing.Wait()

	var got []string
	for _, name := range children(t, direct, "/q/entries") {
		data, _, err := direct.Get(t.Context(), "/q/entries/"+name)
		require.NoError(t, err, "Get")
		got = append(got, string(data))
	}
	assert.ElementsMatch(t, want, got, "items in the queue")
	testwait.Until(t, "the surplus markers are deleted", func() bool { return len(must.Get(c.Ephemerals(t.Context()))(t)) <= 16 })
}
