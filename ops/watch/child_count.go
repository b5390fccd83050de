package watch

import (
	"maps"
	"slices"
	"time"
)

// A recursive watch derives its Children events from the events of the children, but a Created or Changed event has the
// servers' count. No later event corrects that count for a child that is short-lived, unreadable or a hidden placeholder.
// The Watcher therefore remembers each reported count that the cache does not explain, and polls that znode until a
// read agrees with the cache.

// recordCounts updates w.miscounted with the numbers of children that events report.
func (w *Watcher) recordCounts(events []Event) {
	for _, e := range events {
		hasCount := e.Kind == Created || e.Kind == Changed || e.Kind == Children
		z, exists := w.Get(e.Path)
		if !hasCount || !exists {
			continue
		}

		if e.Stat.NumChildren == z.Stat.NumChildren {
			delete(w.miscounted, e.Path)
		} else {
			w.miscounted[e.Path] = e.Stat.NumChildren
		}
	}
}

// correctCounts returns a Children event for each znode whose last reported count has proved outdated.
func (w *Watcher) correctCounts() (events []Event) {
	for _, path := range slices.Sorted(maps.Keys(w.miscounted)) {
		z, isReadable := w.Get(path)
		n := w.nodes[path]
		switch {
		case !isReadable:
		case z.Stat.NumChildren == w.miscounted[path]:
			delete(w.miscounted, path)
		case int(n.stat.NumChildren) == len(n.cachedChildren):
			delete(w.miscounted, path)
			events = append(events, Event{Time: time.Now(), Kind: Children, Path: path, Zxid: z.Stat.Pzxid, Stat: z.Stat, Data: z.Data, Coalesced: true})
		}
	}
	return events
}
