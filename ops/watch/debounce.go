package watch

import (
	"context"
	"slices"
	"time"
)

// debouncer buffers events until there has been no change for Options.Settle.
type debouncer struct {
	events        []Event
	lenAfterMerge int // len(events) after the last merge
	firstEventAt  time.Time
	releaseAt     time.Time
}

// holdEvents adds events to the debounce buffer and restarts the quiet period, unless Limits.Only filters out
// all of them. Options.Pause, if set, caps the total delay.
func (w *Watcher) holdEvents(events []Event) {
	s := &w.debounce
	if len(s.events) == 0 {
		*s = debouncer{firstEventAt: time.Now()}
	}
	if slices.ContainsFunc(events, w.limits.wants) {
		s.releaseAt = time.Now().Add(w.opts.Settle)
	}

	s.events = concat(s.events, events)
	if len(s.events) > 2*s.lenAfterMerge+64 {
		s.events = Merge(s.events)
		s.lenAfterMerge = len(s.events)
	}

	if latest := s.firstEventAt.Add(w.opts.Pause); w.opts.Pause > 0 && s.releaseAt.After(latest) {
		s.releaseAt = latest
	}
}

// releaseHeld empties the debounce buffer and returns its events, merged.
func (w *Watcher) releaseHeld() []Event {
	held := w.debounce.events
	w.debounce.events = nil
	return Merge(held)
}

// awaitQuiet waits for the quiet period to pass and then returns true. It returns false as soon as there are
// more changes to read.
func (w *Watcher) awaitQuiet(ctx context.Context) bool {
	if w.tail == nil || time.Now().After(w.debounce.releaseAt) {
		return true // do not hold events during a reconnect, which may take arbitrarily long
	}
	if w.batch != nil {
		return false
	}
	timed, cancel := context.WithDeadline(ctx, w.debounce.releaseAt)
	defer cancel()
	return w.tail.Wait(timed) != nil && ctx.Err() == nil
}

// Merge drops events that a later event for the same znode supersedes. It preserves the order and marks the
// superseding events as Coalesced. It works in place and returns a subslice of events.
func Merge(events []Event) []Event {
	type key struct {
		path string
		kind Kind
	}

	newest := make(map[key]int, len(events)) // index in events
	kept := len(events)                      // events[kept:] is the result so far
	for _, e := range slices.Backward(events) {
		at, outdated := newest[key{e.Path, Deleted}]
		if !outdated {
			at, outdated = newest[key{e.Path, e.Kind}]
		}

		if !outdated {
			kept--
			newest[key{e.Path, e.Kind}], events[kept] = kept, e
			continue
		}

		next := &events[at]
		next.Coalesced = e.Kind != Gap
		if e.Kind == next.Kind && e.Kind != Deleted {
			next.Before, next.After = e.Before, e.After
			next.Added, next.Removed = mergeChildNames(e.Added, next.Removed, next.Added), mergeChildNames(e.Removed, next.Added, next.Removed)
		}
	}
	return slices.Delete(events, 0, kept)
}

// mergeChildNames returns the sorted names that are in newer, or in older but not in undone.
func mergeChildNames(older, undone, newer []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(setDifference(toSet(older), toSet(undone)), newer))))
}
