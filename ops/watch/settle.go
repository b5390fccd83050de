package watch

import (
	"context"
	"slices"
	"time"
)

// settling holds events until there is quiet.
type settling struct {
	events  []Event
	merged  int // their number after the last merge
	began   time.Time
	quietAt time.Time
}

// hold adds events. Those of unwanted kinds do not put off the report.
func (w *Watcher) hold(events []Event) {
	s := &w.settling
	if len(s.events) == 0 {
		*s = settling{began: time.Now()}
	}
	if slices.ContainsFunc(events, w.limits.wants) {
		s.quietAt = time.Now().Add(w.opts.Settle)
	}
	if s.events = concat(s.events, events); len(s.events) > 2*s.merged+64 {
		s.events = Merge(s.events)
		s.merged = len(s.events)
	}
	if latest := s.began.Add(w.opts.Pause); w.opts.Pause > 0 && s.quietAt.After(latest) {
		s.quietAt = latest
	}
}

func (w *Watcher) releaseHeld() []Event {
	held := w.settling.events
	w.settling.events = nil
	return Merge(held)
}

// awaitQuiet reports whether the held events are due. It returns false as soon as more can be read.
func (w *Watcher) awaitQuiet(ctx context.Context) bool {
	if w.tail == nil || time.Now().After(w.settling.quietAt) {
		return true // the search for a server may take any time
	}
	if w.batch != nil {
		return false
	}
	timed, cancel := context.WithDeadline(ctx, w.settling.quietAt)
	defer cancel()
	return w.tail.Wait(timed) != nil && ctx.Err() == nil
}

// Merge returns events without those that a later one outdates, so that few remain of each znode. The order stays,
// and what replaces others is marked Coalesced. It overwrites events, and returns a part of it.
func Merge(events []Event) []Event {
	type key struct {
		path string
		kind Kind
	}
	newest := make(map[key]int, len(events)) // index in events
	kept := len(events)                      // those from here on stay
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
			next.Added, next.Removed = union(e.Added, next.Removed, next.Added), union(e.Removed, next.Added, next.Removed)
		}
	}
	return slices.Delete(events, 0, kept)
}

// union returns the sorted names in newer, and those in older that are not undone.
func union(older, undone, newer []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(without(set(older), set(undone)), newer))))
}
