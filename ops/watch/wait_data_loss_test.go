package watch_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

func TestWaitFailsOnlyIfLostZnodesSatisfyIt(t *testing.T) {
	testkind.Embedded(t, "needs new ensembles with low zxids")
	t.Parallel()

	when := func(text string) []watch.Condition { return []watch.Condition{must.Get(watch.ParseCondition(text))(t)} }
	allReady := watch.WaitOptions{Patterns: []string{"/s/*"}, All: when("value=ready")}

	for name, c := range map[string]struct {
		opts          watch.WaitOptions
		before, after string // the znodes; those after the loss are ready
		want          error
	}{
		"every match returns":   {allReady, "/s /s/a /s/b", "/s /s/a /s/b", nil},
		"a match stays missing": {allReady, "/s /s/a /s/b", "/s /s/a", ops.ErrDataLost},
		"new children register": {watch.WaitOptions{Paths: []string{"/s"}, All: when("children=2")}, "/s /s/a", "/s /s/b /s/c", nil},
		"children stay missing": {watch.WaitOptions{Paths: []string{"/s"}, All: when("children=0")}, "/s /s/a", "/s", ops.ErrDataLost},
		"the znode is gone":     {watch.WaitOptions{Paths: []string{"/s"}, Gone: true}, "/s", "/other", ops.ErrDataLost},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
			defer cancel()
			server := clustertest.Start(t, 1)

			create := func(paths, value string) {
				var txn []ops.Op
				for path := range strings.FieldsSeq(paths) {
					txn = append(txn, ops.CreateOp(path, []byte(value), ops.CreateOptions{}))
				}
				must.Get(dial(t, server).Multi(ctx, txn))(t)
			}

			for conn, i := dial(t, server), 0; i < 30; i++ {
				must.Get(conn.Set(ctx, "/", nil, ops.Any))(t)
			}
			create(c.before, "starting")

			connect := func(context.Context, int64) (*ops.Conn, error) { return dial(t, server), nil }
			w := must.Get(watch.Open(ctx, connect, watch.Options{
				Paths: c.opts.Paths, Patterns: c.opts.Patterns, Values: true,
				OnEmpty: func(context.Context, *ops.Conn, bool) error { // the watcher has read the empty ensemble
					create(c.after, "ready")
					return nil
				},
			}))(t)
			defer w.Close()

			w.Close() // the next session goes to the new ensemble
			server = clustertest.Start(t, 1)
			assert.ErrorIs(t, watch.WaitOn(ctx, w, c.opts), c.want, "result of the wait")
		})
	}
}

func TestWaitDoesNotFailForALostZnodeWhoseReturnItHasYetToProcess(t *testing.T) {
	testkind.Embedded(t, "needs new ensembles with low zxids")
	testkind.Slow(t)
	t.Parallel()

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	server := clustertest.Start(t, 1)

	create := func(path, value string) {
		must.Get(dial(t, server).Create(ctx, path, []byte(value), ops.CreateOptions{Parents: true}))(t)
	}
	for conn, i := dial(t, server), 0; i < 30; i++ {
		must.Get(conn.Set(ctx, "/", nil, ops.Any))(t)
	}
	create("/s/a", "starting")
	create("/s/b", "starting")

	opts := watch.WaitOptions{
		Patterns: []string{"/s/*"},
		All:      []watch.Condition{must.Get(watch.ParseCondition("value=ready"))(t)},
		Stable:   2 * time.Second,
	}

	// The second znode returns while the wait is held up until it has to decide.
	var once sync.Once
	opts.OnUnmet = func(condition string) {
		if condition == "" {
			once.Do(func() {
				create("/s/b", "ready")
				time.Sleep(opts.Stable)
			})
		}
	}

	connect := func(context.Context, int64) (*ops.Conn, error) { return dial(t, server), nil }
	w := must.Get(watch.Open(ctx, connect, watch.Options{
		Patterns: opts.Patterns, Values: true,
		OnEmpty: func(context.Context, *ops.Conn, bool) error {
			create("/s/a", "ready")
			return nil
		},
	}))(t)
	defer w.Close()

	w.Close() // the next session goes to the new ensemble
	server = clustertest.Start(t, 1)
	assert.NoError(t, watch.WaitOn(ctx, w, opts), "result of the wait")
}
