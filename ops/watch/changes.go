package watch

import (
	"context"
	"iter"

	"github.com/zooctl/zooctl/ops"
)

// Changes follows the znodes of opts.Paths and yields each change, until ctx ends or the caller leaves the loop.
// It has a session of its own, and opens another when that is lost; an event of the kind [Gap] then says that
// changes may be missing.
//
// An error is the last thing that it yields: the cause of ctx, or an error of [Open] or [Watcher.Next].
func Changes(ctx context.Context, cfg ops.Config, opts Options) iter.Seq2[Event, error] {
	dial := func(ctx context.Context, seen int64) (*ops.Conn, error) {
		cfg := cfg
		cfg.Seen = seen
		return ops.Dial(ctx, cfg)
	}
	return func(yield func(Event, error) bool) {
		err := yieldChanges(ctx, dial, opts, yield)
		if err == nil {
			return
		}
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		yield(Event{}, err)
	}
}

// yieldChanges returns nil when yield wants no more.
func yieldChanges(ctx context.Context, dial Dial, opts Options, yield func(Event, error) bool) error {
	w, err := Open(ctx, dial, opts)
	if err != nil {
		return err
	}
	defer w.Close()
	for {
		events, err := w.Next(ctx)
		if err != nil {
			return err
		}
		for _, e := range events {
			if ctx.Err() != nil { // the caller may have lost the lock under which it acts on events
				return ctx.Err()
			}
			if !yield(e, nil) {
				return nil
			}
		}
	}
}
