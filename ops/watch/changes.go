package watch

import (
	"context"
	"iter"

	"github.com/zooctl/zooctl/ops"
)

// Changes watches opts.Paths and yields each change until ctx is done or the caller stops iterating. It opens
// its own session and replaces it if it is lost. A [Gap] event then indicates that changes may have been
// missed.
//
// Check each event's Kind before using its Data. A Gap has no data, and no value follows it unless the value has
// changed. Set opts.Values to receive values, and opts.Initial to receive the existing znodes first.
//
// The sequence stops after an error, which is either the cause of ctx or an error from [Open] or
// [Watcher.Next].
func Changes(ctx context.Context, cfg ops.Config, opts Options) iter.Seq2[Event, error] {
	return func(yield func(Event, error) bool) {
		err := yieldChanges(ctx, Dialer(cfg), opts, yield)
		if err == nil {
			return
		}
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		yield(Event{}, err)
	}
}

// yieldChanges passes events to yield. It returns nil once yield returns false.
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
			// Stop in the middle of a batch, because cancellation may mean that the caller has lost a lock and must not
			// act.
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if !yield(e, nil) {
				return nil
			}
		}
	}
}
