package watch

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// The watcher reads changed znodes with several requests, so a subtree can be deleted after a child is read but
// before its parent is read.
func TestStaleReadDoesNotAddDeletedChildBackToWatcherCache(t *testing.T) {
	t.Parallel()
	ctx, servers := t.Context(), clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)
	must.Get(c.Create(ctx, "/t/parent/child", nil, ops.CreateOptions{Parents: true}))(t)

	dial := func(context.Context, int64) (*ops.Conn, error) { return testzk.Dial(t, servers), nil }
	w, err := Open(ctx, dial, Options{Paths: []string{"/t"}, Recursive: true})
	require.NoError(t, err)
	defer w.Close()

	child, err := w.appendReads(ctx, nil, []string{"/t/parent/child"}, false)
	require.NoError(t, err)
	must.Get(c.Remove(ctx, "/t/parent", ops.RemoveOptions{Recursive: true}))(t)
	parent, err := w.appendReads(ctx, nil, []string{"/t/parent"}, false)
	require.NoError(t, err)

	d := w.newReconciler()
	d.compareAll(slices.Concat(child, parent))

	var got []string
	for _, e := range d.events {
		got = append(got, fmt.Sprint(e.Kind, " ", e.Path))
	}
	assert.Equal(t, []string{"deleted /t/parent/child", "deleted /t/parent"}, got, "events from compareAll")
}
