package watch

import (
	"errors"
	"maps"
	"slices"
	"time"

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

// Memory is the saved state of one znode in a [State].
type Memory struct {
	Path  string   `json:"path"`
	Stat  ops.Stat `json:"stat"`
	Data  []byte   `json:"data,omitempty"`
	Names []string `json:"names,omitempty"` // child names, for a non-recursive watch
}

// State returns a checkpoint of the Watcher. A Watcher that resumes from it does not repeat events that Next
// has already returned.
func (w *Watcher) State() *State {
	w.addInitialEvents()
	s := &State{Paths: w.opts.Paths, Recursive: w.opts.Recursive, Values: w.opts.Values, Zxid: w.reportedUpTo.Zxid, Time: w.reportedUpTo.Time}
	s.Patterns, s.Rest = w.selection.targetTexts, slices.Concat(w.queued, w.debounce.events)
	for _, p := range slices.Sorted(maps.Keys(w.nodes)) {
		n := w.nodes[p]
		if !n.everRead {
			continue
		}
		m := Memory{Path: p, Stat: n.stat, Data: n.data}
		if !w.opts.Recursive {
			m.Names = slices.Sorted(maps.Keys(n.listedChildren))
		}
		s.Znodes = append(s.Znodes, m)
	}
	return s
}

func (w *Watcher) restore(s *State) error {
	if !slices.Equal(s.Paths, w.opts.Paths) || !slices.Equal(s.Patterns, w.selection.targetTexts) || s.Recursive != w.opts.Recursive || s.Values != w.opts.Values || s.Zxid <= 0 {
		return ErrState
	}
	for _, m := range s.Znodes {
		w.addToCache(m.Path, &cacheEntry{everRead: true, stat: m.Stat, data: m.Data, listedChildren: toSet(m.Names)})
	}
	w.loaded = true
	w.reportedUpTo = ops.Mark{Zxid: s.Zxid, Time: s.Time}
	w.queued = s.Rest
	return nil
}
