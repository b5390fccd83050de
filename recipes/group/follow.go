package group

import (
	"context"
	"iter"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// Change reports that a member has joined, left, or changed its data.
type Change struct {
	Time time.Time
	Kind watch.Kind // [watch.Created], [watch.Deleted] or [watch.Changed]
	Entry
}

// watchOptions returns the options for a watch on the members of the group at path.
func watchOptions(path string) watch.Options {
	return watch.Options{Paths: []string{path}, Recursive: true, Values: true, NoRotation: true, HidePlaceholders: true}
}

// Follow yields the current members of the group at path and then every change. When ctx is done, it yields
// the cause of ctx as a final error. It survives connection loss and session expiry, and then yields the net
// changes, so a member that joined and left in between is not reported. onMessage receives a message for the
// user when the servers become unreachable and when they are back.
//
// Follow closes every connection that dial returns, so dial must open a new one. It must not return a Conn that the
// program uses elsewhere.
func Follow(ctx context.Context, dial watch.Dial, path string, onMessage func(string)) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		opts := watchOptions(path)
		opts.Initial = true
		opts.OnMessage = onMessage
		w, err := watch.Open(ctx, dial, opts)
		if err != nil {
			yield(Change{}, err)
			return
		}
		defer w.Close()

		for events, err := range w.Follow(ctx, watch.Limits{}) {
			if err != nil {
				yield(Change{}, err)
				return
			}

			for _, e := range events {
				if e.Kind == watch.Denied {
					yield(Change{}, &ops.Error{Op: "watch", Path: e.Path, Err: ops.ErrNoAuth})
					return
				}
				if e.Kind == watch.Gap || ops.Parent(e.Path) != path || e.Path == path {
					continue
				}

				c := Change{Time: e.Time, Kind: e.Kind, ID: ops.Base(e.Path), Data: e.Data, Since: e.Stat.Created()}
				if !yield(c, nil) {
					return
				}
			}
		}
	}
}
