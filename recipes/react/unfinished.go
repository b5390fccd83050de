package react

import (
	"slices"

	"github.com/zooctl/zooctl/ops/watch"
)

// maxDeleted limits the deleted znodes among unfinished changes. A command that never succeeds, such as a service
// under Restart, would collect them without end.
const maxDeleted = 10_000

// begin returns the changes for the next run, and records them as unfinished.
func (r *reaction) begin(events []watch.Event) []watch.Event {
	if r.OnUnfinished != nil {
		r.unfinished = joined(r.unfinished, events)
		r.OnUnfinished(r.unfinished)
	}
	if r.Carry && r.replaced != nil {
		events = joined(r.replaced, events)
	}
	r.replaced = nil
	return events
}

// finish records that the command has succeeded. It has then seen a newer state of these znodes than any earlier run.
func (r *reaction) finish(events []watch.Event) {
	if r.OnUnfinished == nil {
		return
	}
	done := make(map[string]bool)  // paths
	names := make(map[string]bool) // paths of children
	for _, e := range events {
		done[e.Path] = done[e.Path] || e.Kind != watch.Children
		names[e.Path+"/"] = names[e.Path+"/"] || e.Kind == watch.Deleted || e.Kind == watch.Children
		for _, name := range slices.Concat(e.Added, e.Removed) {
			names[e.Path+"/"+name] = true
		}
	}
	var left []watch.Event
	for _, e := range r.unfinished {
		isDone := func(name string) bool { return names[e.Path+"/"+name] }
		e.Added, e.Removed = slices.DeleteFunc(slices.Clone(e.Added), isDone), slices.DeleteFunc(slices.Clone(e.Removed), isDone)
		if (e.Kind == watch.Children && (len(e.Added)+len(e.Removed) > 0 || !isDone(""))) || (e.Kind != watch.Children && !done[e.Path]) {
			left = append(left, e)
		}
	}
	if onlyGaps(left) {
		left = nil
	}
	r.unfinished = left
	r.OnUnfinished(left)
}

// joined merges the changes of two runs. A gap stands for the oldest deletions beyond maxDeleted.
func joined(older, newer []watch.Event) []watch.Event {
	excess := -maxDeleted
	for _, e := range older {
		if e.Kind == watch.Deleted {
			excess++
		}
	}
	var all []watch.Event
	for _, e := range older {
		if e.Kind == watch.Deleted && excess > 0 {
			excess--
			e = watch.Event{Time: e.Time, Kind: watch.Gap, Zxid: e.Zxid}
		}
		all = append(all, e)
	}
	return watch.Merge(append(all, newer...))
}
