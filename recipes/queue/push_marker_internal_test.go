package queue

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func takeMarker(ctx context.Context, q *Queue) (*marker, error) {
	markers, err := q.sharedMarkers(ctx)
	if err != nil {
		return nil, err
	}
	return markers.take(ctx, q.conn.SessionID)
}

// TestPushWaitsOnlyIfAllMarkersAreInUse takes markers as pushes in flight would, each through its own Queue value.
func TestPushWaitsOnlyIfAllMarkersAreInUse(t *testing.T) {
	t.Parallel()
	c := testzk.Dial(t, clustertest.Start(t, 1))
	open := func() *Queue { return must.Get(Open(c, Place{Path: "/q"}))(t) }
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	for range maxMarkers - 1 {
		must.Get(takeMarker(ctx, open()))(t)
	}
	_, err := open().Push(ctx, [][]byte{nil}, PushOptions{})
	require.NoError(t, err, "Push with one free marker")

	last := must.Get(takeMarker(ctx, open()))(t)
	short, cancelShort := context.WithTimeout(ctx, time.Millisecond)
	defer cancelShort()
	_, err = takeMarker(short, open())
	require.ErrorIs(t, err, context.DeadlineExceeded, "takeMarker without a free marker")

	// The next push must not rely on the marker that the previous one has created.
	require.NoError(t, c.Delete(ctx, open().markerPath(last), ops.Any))
	open().freeMarker(ctx, last)
	_, err = open().Push(ctx, [][]byte{nil}, PushOptions{})
	require.NoError(t, err, "Push after its marker was deleted")
	assert.Len(t, clustertest.Children(t, c, "/q/entries"), 2, "items")
}

// TestLaterPushKeepsTheProofOfAnUnansweredOne lets the server apply two pushes before either reads its marker back.
// If they shared a marker, the first would find the second one's push ID there, and add its item again.
func TestLaterPushKeepsTheProofOfAnUnansweredOne(t *testing.T) {
	t.Parallel()
	server := testzk.First(clustertest.Start(t, 1))
	direct := testzk.Dial(t, server)
	proxy := wiretest.NewProxy(t, server)
	c := testzk.Dial(t, proxy.Addr)

	q := must.Get(Open(c, Place{Path: "/q"}))(t)
	_, err := q.Push(t.Context(), [][]byte{nil}, PushOptions{})
	require.NoError(t, err, "Push to the new queue")

	// Use a second marker too, so that neither of the following pushes has to create one.
	first := must.Get(takeMarker(t.Context(), q))(t)
	_, err = q.Push(t.Context(), [][]byte{nil}, PushOptions{})
	require.NoError(t, err, "Push while the first marker is in use")
	q.freeMarker(t.Context(), first)

	// No reply arrives from here on, so the pushes must not read first. With an explicit ACL, they read none to inherit.
	create := ops.CreateOptions{Sequential: true, ACL: wire.WorldACL()}
	proxy.Mute()

	var pushing sync.WaitGroup
	for _, items := range []int{3, 4} {
		pushing.Go(func() {
			addItem := []wire.MultiOp{ops.CreateOp(q.entryPath("entry-100-"), nil, create)}
			_, err := q.pushOnce(t.Context(), addItem, "")
			assert.NoError(t, err, "pushOnce")
		})
		testwait.Until(t, "the push is applied", func() bool { return len(clustertest.Children(t, direct, "/q/entries")) == items })
	}

	proxy.Sever()
	pushing.Wait()
	assert.Len(t, clustertest.Children(t, direct, "/q/entries"), 4, "items after four pushes")
}
