package watch

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// selection decides which znodes a Watcher tracks and reports. Servers cannot watch globs, so a pattern
// becomes a recursive watch on its literal prefix. Only znodes that could lead to a match are read.
type selection struct {
	targets          []target // nil if the watch has no glob patterns
	targetTexts      []string // source text of the targets, for State
	stateRoots       []string // the targets' literal prefixes without regard to anchors, for State
	recursive        bool     // the caller's original Options.Recursive
	ignored          []*pattern.Path
	hidePlaceholders bool
}

// target is one path or glob pattern that the caller wants to watch.
type target struct {
	prefix string         // literal prefix
	parts  []pattern.Name // pattern components after the prefix
}

// newSelection builds the selection for opts, and rewrites opts to describe the watches to set on the
// servers.
func newSelection(opts *Options) (selection, error) {
	s := selection{recursive: opts.Recursive}
	s.hidePlaceholders = opts.HidePlaceholders && !recipelayout.MentionsPlaceholder(slices.Concat(opts.Paths, opts.Patterns)...)

	for _, text := range opts.Ignore {
		p, err := pattern.ParseSubtrees(text)
		if err != nil {
			return s, err
		}
		s.ignored = append(s.ignored, p)
	}

	if len(opts.Patterns) == 0 {
		return s, nil
	}

	for _, path := range opts.Paths {
		s.targets = append(s.targets, target{prefix: path})
	}
	for _, text := range opts.Patterns {
		p, err := pattern.ParsePath(text)
		if err != nil {
			return s, err
		}

		t := target{prefix: "/", parts: p.Parts}
		for len(t.parts) > 0 {
			name, isLiteral := t.parts[0].Literal()
			if !isLiteral {
				break
			}
			t.prefix, t.parts = ops.Join(t.prefix, name), t.parts[1:]
		}
		s.targets = append(s.targets, t)
	}

	s.targetTexts = slices.Concat(opts.Paths, pattern.PlainAll(opts.Patterns))
	if opts.Recursive {
		s.targetTexts = append(s.targetTexts, "-r")
	}

	roots := slices.Clone(opts.Paths)
	for _, text := range opts.Patterns {
		roots = append(roots, pattern.Root(pattern.Plain(text)))
	}
	s.stateRoots = zpath.Outermost(roots)

	opts.Paths, opts.Recursive = nil, true
	for _, t := range s.targets {
		opts.Paths = append(opts.Paths, t.prefix)
	}

	// A pattern may also be a literal path, as with "[::1]:8080". The watch on the pattern's prefix covers that path.
	for _, text := range opts.Patterns {
		s.targets = append(s.targets, target{prefix: pattern.Plain(text)})
	}
	return s, nil
}

// relation describes whether a path is an ancestor of a possible match, a match, or a match's child or
// descendant. Several fields may be true.
type relation struct{ isAncestor, matches, isChild, isDescendant bool }

func (t target) relation(path string) (r relation) {
	if !zpath.Within(path, t.prefix) {
		return relation{isAncestor: zpath.Within(t.prefix, path)}
	}

	// at[i] is true if the components so far can match the first i parts of the pattern.
	at := make([]bool, len(t.parts)+1)
	at[0] = true
	for name := range strings.FieldsFuncSeq(path[len(t.prefix):], func(c rune) bool { return c == '/' }) {
		r.isChild = at[len(t.parts)]
		r.isDescendant = r.isDescendant || r.isChild
		next := make([]bool, len(at))
		for i, part := range t.parts {
			switch {
			case !at[i]:
			case part.AnyLevels():
				next[i], next[i+1] = true, true
				at[i+1] = at[i+1] || i+1 < len(t.parts) // "**" may match zero levels, except at the end
			case part.Match(name):
				next[i+1] = true
			}
		}
		at = next
	}

	r.matches, r.isAncestor = at[len(t.parts)], slices.Contains(at[:len(t.parts)], true)
	return r
}

func (s *selection) hasTarget(path string, fits func(relation) bool) bool {
	return s.targets == nil || slices.ContainsFunc(s.targets, func(t target) bool { return fits(t.relation(path)) })
}

// tracks reports whether the Watcher must cache the znode at path.
func (s *selection) tracks(path string) bool {
	return s.hasTarget(path, func(r relation) bool {
		return r.isAncestor || r.matches || r.isChild || (r.isDescendant && s.recursive)
	})
}

func (s *selection) ignores(path string) bool {
	return (s.hidePlaceholders && recipelayout.IsPlaceholder(path)) || slices.ContainsFunc(s.ignored, func(p *pattern.Path) bool { return p.Covers(path) })
}

// includes reports whether the caller wants event e. Denied events for ancestors are included, because an
// unreadable znode may hide matches.
func (s *selection) includes(e Event) bool {
	return e.Kind == Gap || (!s.ignores(e.Path) && s.hasTarget(e.Path, func(r relation) bool {
		return r.matches || (r.isDescendant && s.recursive) || (r.isAncestor && e.Kind == Denied)
	}))
}

// includes reports whether a watch with these options can produce events for path.
func (o Options) includes(path string) bool {
	s, _ := newSelection(&o) // a malformed pattern is reported by Open
	if s.targets == nil {
		for _, top := range o.Paths {
			s.targets = append(s.targets, target{prefix: top})
		}
	}
	return strings.HasPrefix(path, "/") && s.includes(Event{Path: path})
}

// filterEvents returns the events that the caller asked for. It also adds derived Children events, and
// removes ignored children from the events' name lists.
func (w *Watcher) filterEvents(events []Event) []Event {
	for i, e := range events {
		if w.countsHiddenPlaceholder(e.Path, e.Stat) {
			events[i].Stat.NumChildren--
		}
	}

	derivesChildren := w.opts.Recursive && (w.opts.Children || !w.selection.recursive)
	if !derivesChildren {
		return w.selection.filter(events)
	}

	// Only an event that the caller receives can correct a count.
	events = w.selection.filter(append(events, w.childrenEvents(events)...))
	w.recordCounts(events)
	return append(events, w.correctCounts()...)
}

// filter returns the included events, without the names of ignored children. It reuses the slice.
func (s *selection) filter(events []Event) []Event {
	kept := events[:0]
	for _, e := range events {
		names := len(e.Added) + len(e.Removed)
		isIgnored := func(name string) bool { return s.ignores(ops.Join(e.Path, name)) }
		e.Added, e.Removed = slices.DeleteFunc(e.Added, isIgnored), slices.DeleteFunc(e.Removed, isIgnored)
		if s.includes(e) && (names == 0 || len(e.Added)+len(e.Removed) > 0) {
			kept = append(kept, e)
		}
	}
	return kept
}

// countsHiddenPlaceholder reports whether stat.NumChildren includes a [recipelayout.Placeholder] znode that
// Options.HidePlaceholders should hide.
func (w *Watcher) countsHiddenPlaceholder(path string, stat ops.Stat) bool {
	n := w.nodes[path]
	switch {
	case !w.selection.hidePlaceholders || n == nil || stat.NumChildren == 0:
		return false
	case n.cachedChildren[recipelayout.Placeholder]:
		return w.nodes[ops.Join(path, recipelayout.Placeholder)].stat.Czxid <= stat.Pzxid
	}
	return n.listedChildren[recipelayout.Placeholder]
}

// childrenEvents derives the parents' Children events from Created and Deleted events.
func (w *Watcher) childrenEvents(events []Event) (all []Event) {
	created := make(map[string]bool)
	parents := make(map[string]Event)
	for _, e := range events {
		if e.Kind != Created && e.Kind != Deleted {
			continue
		}
		created[e.Path] = e.Kind == Created
		parent, exists := w.Get(ops.Parent(e.Path))
		if !exists || e.Path == "/" {
			continue
		}

		c := parents[parent.Path]
		c.Time = time.Now()
		c.Kind = Children
		c.Path = parent.Path
		c.Stat = parent.Stat
		c.Data = parent.Data
		c.Zxid, c.Synthetic = max(c.Zxid, e.Zxid), e.Synthetic
		if e.Kind == Created {
			c.Added = append(c.Added, ops.Base(e.Path))
		} else {
			c.Removed = append(c.Removed, ops.Base(e.Path))
		}
		parents[parent.Path] = c
	}

	for _, path := range slices.Sorted(maps.Keys(parents)) {
		if !created[path] {
			all = append(all, parents[path])
		}
	}
	return all
}
