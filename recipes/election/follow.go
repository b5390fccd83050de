package election

import (
	"context"
	"iter"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes"
)

// Follow yields the current leader at path and then each new leader, or nil when there is none. It may skip a
// leader that has already been replaced, but never the latest one. It survives connection loss and session
// expiry, using dial to open a new session. onMessage, if not nil, receives a message for the user when the
// servers become unreachable and when they are back. The sequence stops after an error or when ctx is done.
//
// Follow closes every connection that dial returns, so dial must open a new one. It must not return a Conn that the
// program uses elsewhere.
func Follow(ctx context.Context, dial watch.Dial, path string, onMessage func(line string)) iter.Seq2[*Leader, error] {
	return func(yield func(*Leader, error) bool) {
		w, err := watch.Open(ctx, withSync(dial, path), watch.Options{Paths: []string{path}, Recursive: true, Values: true, OnMessage: onMessage})
		if err != nil {
			yield(nil, err)
			return
		}
		defer w.Close()

		var last *Leader
		for first := true; ; first = false {
			l, err := cachedLeader(w, path)
			if err != nil {
				yield(nil, err)
				return
			}

			if (first || !sameLeader(l, last)) && !yield(l, nil) {
				return
			}
			last = l

			if _, err := w.Next(ctx); err != nil {
				if ctx.Err() == nil {
					yield(nil, err)
				}
				return
			}
		}
	}
}

// withSync wraps dial to sync each new session, because a lagging server could return a stale leader.
func withSync(dial watch.Dial, path string) watch.Dial {
	return func(ctx context.Context, seen int64) (*ops.Conn, error) {
		c, err := dial(ctx, seen)
		if err != nil {
			return nil, err
		}
		if err := c.Sync(ctx, path); err != nil {
			_ = c.Close() // the session is not returned, so close it here
			return nil, err
		}
		return c, nil
	}
}

// cachedLeader returns the leader at path according to w's cached znodes, or nil if there are no candidates.
func cachedLeader(w *watch.Watcher, path string) (*Leader, error) {
	var names []string
	for z := range w.All() {
		if z.Path != path && ops.Parent(z.Path) == path {
			names = append(names, ops.Base(z.Path))
		}
	}

	names, err := recipes.InLine(path, names)
	if err != nil || len(names) == 0 {
		return nil, err
	}
	z, _ := w.Get(ops.Join(path, names[0])) // always found, because the name came from w.All
	return newLeader(z.Path, z.Data, z.Stat), nil
}

func sameLeader(a, b *Leader) bool { return a == b || (a != nil && b != nil && *a == *b) }
