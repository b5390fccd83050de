package queue

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// TestPushWaitsOnlyIfAllMarkersAreInUse takes markers as pushes in flight would, each through its own Queue value.
func TestPushWaitsOnlyIfAllMarkersAreInUse(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	open := func() *Queue { return must.Get(Open(c, Place{Path: "/q"}))(t) }
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	for range maxMarkers - 1 {
		must.Get(open().takeMarker(ctx))(t)
	}
	_, err := open().Push(ctx, [][]byte{nil}, PushOptions{})
	require.NoError(t, err, "Push with one free marker")

	last := must.Get(open().takeMarker(ctx))(t)
	short, cancelShort := context.WithTimeout(ctx, time.Millisecond)
	defer cancelShort()
	_, err = open().takeMarker(short)
	require.ErrorIs(t, err, context.DeadlineExceeded, "takeMarker without a free marker")

	// The next push must not rely on the marker that the previous one has created.
	require.NoError(t, c.Delete(ctx, open().markerPath(last), ops.Any))
	last.free()
	_, err = open().Push(ctx, [][]byte{nil}, PushOptions{})
	require.NoError(t, err, "Push after its marker was deleted")
	assert.Len(t, clustertest.Children(t, c, "/q/entries"), 2, "items")
}
