package watch

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// Limits are the conditions for the end of a watch. The zero value is no limit.
type Limits struct {
	Count int           // after this number of events; gaps do not count
	Until *Condition    // after the first event that fulfils it
	For   time.Duration // after this time; it is an error if there is another limit
}

// Follow yields the results of Next until the limits are reached or Next fails. Later events are left for the
// next call, or for a Watcher that continues from State.
func (w *Watcher) Follow(ctx context.Context, limits Limits) iter.Seq2[[]Event, error] {
	return func(yield func([]Event, error) bool) {
		timed, cancel := ops.Within(ctx, limits.For, context.DeadlineExceeded)
		defer cancel()
		for told := 0; ; {
			events, err := w.Next(timed)
			switch {
			case err == nil:
			case ctx.Err() != nil:
				yield(nil, context.Cause(ctx))
				return
			case !errors.Is(timed.Err(), context.DeadlineExceeded):
				yield(nil, err)
				return
			case limits.Count > 0 || limits.Until != nil:
				yield(nil, ErrNotYet)
				return
			default:
				return
			}
			n, enough := limits.cut(events, &told)
			w.first = events[n:]
			if !yield(events[:n], nil) || enough {
				return
			}
		}
	}
}

// cut returns the number of events within the limits, and whether the limits are reached.
func (l Limits) cut(events []Event, told *int) (n int, enough bool) {
	for i, e := range events {
		if e.Kind == Gap {
			continue
		}
		*told++
		if *told == l.Count || (l.Until != nil && l.Until.Of(e)) {
			return i + 1, true
		}
	}
	return len(events), false
}
