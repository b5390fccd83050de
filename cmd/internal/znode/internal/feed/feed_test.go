package feed

import (
	"context"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// A watch begins with one event for each existing znode. If the InitialIsApplied option is set, the Batches iterator
// yields those events without passing them to the Apply callback.
func TestWatchCallbackCanBeSkippedForPreexistingZnodes(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	create := func(path string) {
		must.Get(conn.Create(t.Context(), path, nil, ops.CreateOptions{}))(t)
	}
	create("/a")

	dial := func(context.Context, int64) (*ops.Conn, error) { return testzk.Dial(t, servers), nil }
	w, err := watch.Open(t.Context(), dial, watch.Options{Paths: []string{"/a"}, Recursive: true, Initial: true})
	require.NoError(t, err)
	defer w.Close()

	var applied, yielded []string
	f := Feed{Watcher: w, Limits: watch.Limits{Count: 2}, InitialIsApplied: true, Apply: func(events []watch.Event) error {
		applied = append(applied, events[0].Path)
		return nil
	}}
	for events, err := range f.Batches(t.Context()) {
		require.NoError(t, err)
		if yielded = append(yielded, events[0].Path); len(yielded) == 1 {
			create("/a/b")
		}
	}

	assert.Equal(t, []string{"/a", "/a/b"}, yielded, "paths yielded by Batches")
	assert.Equal(t, []string{"/a/b"}, applied, "paths passed to Apply")
}
