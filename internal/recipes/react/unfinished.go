package react

import (
	"slices"

	"github.com/zooctl/zooctl/ops/watch"
)

// maxDeleteEvents limits the number of deletion events that are carried over as unfinished, that is, not yet
// handled by a successful run. They would otherwise accumulate forever if the command never succeeds, as with
// a long-running service under Restart.
const maxDeleteEvents = 10_000

// beginRun returns the events to pass to the next run: the new events and, with Options.Carry, those of the
// run that it replaces. It reports them to OnUnfinished, together with any earlier unfinished events.
func (r *runState) beginRun(events []watch.Event) []watch.Event {
	next, isOnlyUnfinished := events, len(r.unfinished) == 0
	if r.Carry && r.interruptedEvents != nil {
		next, isOnlyUnfinished = mergeEvents(r.interruptedEvents, events), isSameSlice(r.interruptedEvents, r.unfinished)
	}
	r.interruptedEvents = nil

	if r.OnUnfinished == nil {
		return next
	}

	if isOnlyUnfinished {
		r.unfinished = next // share the slice to save memory: the first run has an event for every znode
	} else {
		r.unfinished = mergeEvents(r.unfinished, events)
	}
	r.OnUnfinished(r.unfinished)
	return next
}

func isSameSlice(a, b []watch.Event) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// markHandled removes events from the unfinished changes after the command has succeeded for them. Earlier
// unfinished changes to the same znodes are removed too, since the command has seen their newer state.
func (r *runState) markHandled(events []watch.Event) {
	if r.OnUnfinished == nil {
		return
	}
	var remaining []watch.Event
	if !isSameSlice(r.unfinished, events) {
		remaining = withoutSuperseded(r.unfinished, events)
	}
	r.unfinished = remaining
	r.OnUnfinished(remaining)
}

// withoutSuperseded returns the unfinished changes that events do not supersede.
func withoutSuperseded(unfinished, events []watch.Event) []watch.Event {
	done := make(map[string]bool) // true for the paths with an event other than a child list change

	// The names map holds the paths of added or removed children, and PATH+"/" if PATH was deleted or its child list
	// changed.
	names := make(map[string]bool)

	for _, e := range events {
		done[e.Path] = done[e.Path] || e.Kind != watch.Children
		if e.Kind == watch.Deleted || e.Kind == watch.Children {
			names[e.Path+"/"] = true
		}
		for _, name := range slices.Concat(e.Added, e.Removed) {
			names[e.Path+"/"+name] = true
		}
	}

	remaining := make([]watch.Event, 0, len(unfinished))
	for _, e := range unfinished {
		isDone := func(name string) bool { return names[e.Path+"/"+name] }
		e.Added, e.Removed = slices.DeleteFunc(slices.Clone(e.Added), isDone), slices.DeleteFunc(slices.Clone(e.Removed), isDone)
		if (e.Kind == watch.Children && (len(e.Added)+len(e.Removed) > 0 || !isDone(""))) || (e.Kind != watch.Children && !done[e.Path]) {
			remaining = append(remaining, e)
		}
	}

	if len(remaining) == 0 || onlyGaps(remaining) {
		return nil
	}
	return remaining
}

// mergeEvents merges the changes of two runs. The oldest deletions beyond maxDeleteEvents are replaced by a Gap
// event.
func mergeEvents(older, newer []watch.Event) []watch.Event {
	excess := -maxDeleteEvents
	for _, e := range older {
		if e.Kind == watch.Deleted {
			excess++
		}
	}

	all := make([]watch.Event, 0, len(older)+len(newer))
	for _, e := range older {
		if e.Kind == watch.Deleted && excess > 0 {
			excess--
			e = watch.Event{Time: e.Time, Kind: watch.Gap, Zxid: e.Zxid}
		}
		all = append(all, e)
	}
	return watch.Merge(append(all, newer...))
}
