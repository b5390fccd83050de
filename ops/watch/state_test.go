package watch_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// TestWatchResumesFromStateFile stops a watcher partway through a batch of events, and resumes from its saved
// state.
func TestWatchResumesFromStateFile(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	for _, p := range []string{"/app", "/app/a", "/app/b", "/app/c"} {
		must.Get(c.Create(ctx, p, []byte("1"), ops.CreateOptions{}))(t)
	}
	catchUp(t, servers)

	name := filepath.Join(t.TempDir(), "state")
	opts := watch.Options{Paths: []string{"/app"}, Recursive: true, Values: true, Initial: true}
	run := func(count int) (got []string) {
		t.Helper()
		f, state, err := watch.OpenFile(name)
		require.NoError(t, err)
		defer f.Close()

		_, _, err = watch.OpenFile(name)
		assert.ErrorIs(t, err, watch.ErrInUse, "OpenFile, a second watch on the file")

		opts.State = state
		s := open(t, servers, opts)
		for events, err := range s.Follow(s.ctx, watch.Limits{Count: count}) {
			require.NoError(t, err)
			for _, e := range events {
				if e.Kind != watch.Gap {
					got = append(got, describe(e)+" "+string(e.Before))
				}
			}
		}

		require.NoError(t, f.Save(s.State()))
		return got
	}

	expect := func(got []string, want ...string) {
		t.Helper()
		require.Equal(t, want, got, "events from Follow")
	}

	expect(run(3), "created /app synthetic ", "created /app/a synthetic ", "created /app/b synthetic ")

	must.Get(c.Set(ctx, "/app/a", []byte("2"), ops.Any))(t)
	require.NoError(t, c.Delete(ctx, "/app/b", ops.Any))
	catchUp(t, servers)
	expect(run(3), "created /app/c synthetic ", "deleted /app/b synthetic 1", "changed /app/a synthetic 1")

	left, _ := os.ReadDir(filepath.Dir(name))
	assert.Len(t, left, 1, "files in the state directory")

	opts.Recursive = false
	f, state, err := watch.OpenFile(name)
	require.NoError(t, err)
	defer f.Close()
	opts.State = state
	_, err = watch.Open(ctx, nil, opts)
	assert.ErrorIs(t, err, watch.ErrState, "Open, the state of another watch")
}
