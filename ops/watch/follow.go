package watch

import (
	"context"
	"errors"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// Limits determines when [Watcher.Follow] stops. The zero value means never.
type Limits struct {
	Count int           // stop after this many events, not counting Gap events
	Until *Condition    // stop after the first matching event
	For   time.Duration // stop after this time; fails with ErrNotYet if Count or Until is set and was not reached

	// Only, if set, restricts which events are yielded and counted. Until is still tested against all events.
	Only *Kinds
	// A value sent on Wake makes Follow yield an empty batch, so that the caller can do other work on the
	// Watcher's goroutine.
	Wake <-chan struct{}
}

// Kinds is a set of event kinds.
type Kinds []Kind

func (l Limits) wants(e Event) bool { return l.Only == nil || slices.Contains(*l.Only, e.Kind) }

func (l Limits) matchesUntil(e Event) bool {
	return l.Until != nil && (e.Kind != Gap || l.Until.mentionsKind(Gap)) && l.Until.Of(e)
}

// Follow yields the results of Next until the limits are reached or Next fails. Later events are left for the
// next call, or for a Watcher that continues from State.
func (w *Watcher) Follow(ctx context.Context, limits Limits) iter.Seq2[[]Event, error] {
	return func(yield func([]Event, error) bool) {
		timed, cancel := await.WithOptionalTimeout(ctx, limits.For, context.DeadlineExceeded)
		defer cancel()

		w.limits = limits
		w.opts.Children = w.opts.Children || limits.NeedsChildren()
		for counted := 0; ; {
			events, err := w.nextOrWake(timed, limits.Wake)
			switch {
			case err == nil:
			case ctx.Err() != nil:
				yield(nil, context.Cause(ctx))
				return
			case !errors.Is(timed.Err(), context.DeadlineExceeded):
				yield(nil, err)
				return
			case len(w.debounce.events) > 0:
				events = w.releaseHeld()
			case limits.Count > 0 || limits.Until != nil:
				yield(nil, ErrNotYet)
				return
			default:
				return
			}

			n, enough := limits.applyTo(events, &counted)
			if n < len(events) { // an empty subslice would keep the whole batch in memory
				w.queued = events[n:]
			}
			wanted := slices.DeleteFunc(events[:n:n], func(e Event) bool { return !limits.wants(e) })
			if ((len(wanted) > 0 || n == 0) && !yield(wanted, nil)) || enough {
				return
			}
		}
	}
}

// NeedsChildren reports whether the limits depend on [Children] events, which a recursive watch must enable
// with Options.Children.
func (l Limits) NeedsChildren() bool {
	return (l.Only != nil && slices.Contains(*l.Only, Children)) || (l.Until != nil && (l.Until.field == "children" || l.Until.mentionsKind(Children)))
}

// nextOrWake is like Next, but returns early with no events when it receives from wake.
func (w *Watcher) nextOrWake(ctx context.Context, wake <-chan struct{}) ([]Event, error) {
	if wake == nil {
		return w.Next(ctx)
	}

	awake, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	wg.Go(func() {
		select {
		case <-wake:
			cancel()
		case <-awake.Done():
		}
	})

	events, err := w.Next(awake)
	if err != nil && awake.Err() != nil && ctx.Err() == nil {
		return nil, nil
	}
	return events, err
}

// applyTo returns how many leading events are within the limits, and whether a limit has been reached. It
// updates counted, the running total for l.Count.
func (l Limits) applyTo(events []Event, counted *int) (n int, enough bool) {
	for i, e := range events {
		counts := e.Kind != Gap && l.wants(e)
		if counts {
			*counted++
		}
		if l.matchesUntil(e) || (counts && *counted == l.Count) {
			return i + 1, true
		}
	}
	return len(events), false
}
