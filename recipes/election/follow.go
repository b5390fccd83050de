package election

import (
	"context"
	"iter"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes"
)

// Follow yields the leader at path, at once and after every change, and nil when there is none. It may skip a
// leader whose successor is already known, but never the last one. It continues after the loss of a server or
// a session, with a new session from dial. tell, which may be nil, gets a line for the user when no server
// answers, and when one answers again. Follow ends with an error or with ctx.
func Follow(ctx context.Context, dial watch.Dial, path string, onMessage func(line string)) iter.Seq2[*Leader, error] {
	return func(yield func(*Leader, error) bool) {
		w, err := watch.Open(ctx, caughtUp(dial, path), watch.Options{Paths: []string{path}, Recursive: true, Values: true, OnMessage: onMessage})
		if err != nil {
			yield(nil, err)
			return
		}
		defer w.Close()
		var last *Leader
		for first := true; ; first = false {
			l, err := leader(w, path)
			if err != nil {
				yield(nil, err)
				return
			}
			if (first || !same(l, last)) && !yield(l, nil) {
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

// caughtUp syncs each new session first: its server may lag behind, and would return a former leader.
func caughtUp(dial watch.Dial, path string) watch.Dial {
	return func(ctx context.Context, seen int64) (*ops.Conn, error) {
		c, err := dial(ctx, seen)
		if err != nil {
			return nil, err
		}
		if err := c.Sync(ctx, path); err != nil {
			_ = c.Close() // the caller dials again
			return nil, err
		}
		return c, nil
	}
}

// leader returns the first candidate among the known children of path.
func leader(w *watch.Watcher, path string) (*Leader, error) {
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
	z, _ := w.Get(ops.Join(path, names[0])) // w has listed it
	return newLeader(z.Path, z.Data, z.Stat), nil
}

func same(a, b *Leader) bool { return a == b || (a != nil && b != nil && *a == *b) }
