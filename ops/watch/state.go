package watch

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// ErrState means that a State does not match the Options.
var ErrState = errors.New("the saved state does not match this watch")

// State is a checkpoint from which a new Watcher can resume; see Options.State. It can be encoded as JSON.
type State struct {
	Paths     []string  `json:"paths"`
	Patterns  []string  `json:"patterns,omitempty"` // the original paths and patterns, if the watch uses patterns
	Recursive bool      `json:"recursive"`
	Values    bool      `json:"values"`
	Zxid      int64     `json:"zxid"`
	Time      time.Time `json:"time"`
	Znodes    []Memory  `json:"znodes"`
	Rest      []Event   `json:"rest,omitempty"` // events that Next has not returned yet

	// Source lets the caller record where the znodes come from, such as a connection string.
	Source string `json:"source,omitempty"`
}

// Memory is the saved state of one znode in a [State]. If the znode has never been readable, Stat has only a
// Version of -1.
type Memory struct {
	Path  string   `json:"path"`
	Stat  ops.Stat `json:"stat"`
	Data  []byte   `json:"data,omitempty"`
	Names []string `json:"names,omitempty"` // child names, for a non-recursive watch
}

// neverRead is the Stat in the Memory of a znode that has never been readable. A built-in znode can have a zero Stat.
var neverRead = ops.Stat{Version: -1}

// State returns a checkpoint of the Watcher. A Watcher that resumes from it does not repeat events that Next
// has already returned.
func (w *Watcher) State() *State {
	w.addInitialEvents()
	s := &State{Paths: w.opts.Paths, Recursive: w.opts.Recursive, Values: w.opts.Values, Zxid: w.reportedUpTo.Zxid, Time: w.reportedUpTo.Time}
	s.Patterns, s.Rest = w.selection.targetTexts, slices.Concat(w.queued, w.debounce.events)
	if s.Patterns != nil {
		s.Paths = w.selection.stateRoots // callers compare these with the paths in a saved file
	}

	for _, p := range slices.Sorted(maps.Keys(w.nodes)) {
		n := w.nodes[p]
		m := Memory{Path: p, Stat: n.stat, Data: n.data}
		if !n.everRead {
			m.Stat = neverRead
		}
		if !w.opts.Recursive {
			m.Names = slices.Sorted(maps.Keys(n.listedChildren))
		}
		s.Znodes = append(s.Znodes, m)
	}
	return s
}

func (w *Watcher) restore(s *State) error {
	if !w.selectsSame(s) || s.Recursive != w.opts.Recursive || s.Values != w.opts.Values || s.Zxid <= 0 {
		return ErrState
	}

	// The state may come from a run in which the patterns had no anchor, and therefore matched more znodes.
	isWider := slices.ContainsFunc(w.opts.Patterns, func(text string) bool { return text != pattern.Plain(text) })
	for _, m := range s.Znodes {
		if isWider && !w.caches(m.Path) {
			continue
		}

		w.restoreAncestors(m.Path)
		n := w.ensureCached(m.Path)
		if m.Stat == neverRead {
			continue
		}

		n.everRead = true
		n.stat, n.data = m.Stat, m.Data
		n.listedChildren = toSet(m.Names)
	}

	w.queued = s.Rest
	if isWider {
		w.queued = slices.DeleteFunc(slices.Clone(s.Rest), func(e Event) bool { return !w.selection.includes(e) })
	}

	w.loaded = true
	w.reportedUpTo = ops.Mark{Zxid: s.Zxid, Time: s.Time}
	return nil
}

// restoreAncestors caches the ancestors of path that were never readable, which the State of an older release omits.
func (w *Watcher) restoreAncestors(path string) {
	if parent := ops.Parent(path); w.lacksParent(path) && w.caches(parent) {
		w.restoreAncestors(parent)
		w.ensureCached(parent)
	}
}

// selectsSame reports whether s was saved by a Watcher with the same paths and patterns.
func (w *Watcher) selectsSame(s *State) bool {
	if len(s.Patterns) == 0 {
		return len(w.selection.targetTexts) == 0 && slices.Equal(s.Paths, w.opts.Paths)
	}

	// A path below an anchor means the same as a literal and as a pattern, but that choice affects s.Paths and the order.
	saved := slices.Sorted(slices.Values(s.Patterns))
	return slices.Equal(saved, slices.Sorted(slices.Values(w.selection.targetTexts)))
}

// caches reports whether a recursive Watcher keeps the znode at path in its cache.
func (w *Watcher) caches(path string) bool {
	isWatched := slices.ContainsFunc(w.opts.Paths, func(root string) bool { return zpath.Within(path, root) })
	return isWatched && w.selection.tracks(path)
}
