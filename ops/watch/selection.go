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

// selection chooses the znodes of a watch. Servers know no patterns, so a watch with patterns is a recursive one
// of the znodes above them, which reads only what can lead to a match.
type selection struct {
	targets   []target // nil without patterns
	names     []string // of the targets, for State
	recursive bool     // as the caller has asked
	ignored   []*pattern.Path
	noKeepers bool
}

// target is a path or a pattern.
type target struct {
	top   string         // the part without special characters
	parts []pattern.Name // below top
}

// newSelection also changes opts to what the servers must watch.
func newSelection(opts *Options) (selection, error) {
	s := selection{recursive: opts.Recursive}
	s.noKeepers = opts.HideKeepers && !recipelayout.NamesKeeper(slices.Concat(opts.Paths, opts.Patterns)...)
	for _, text := range opts.Ignore {
		p, err := pattern.Subtrees(text)
		if err != nil {
			return s, err
		}
		s.ignored = append(s.ignored, p)
	}
	if len(opts.Patterns) == 0 {
		return s, nil
	}
	for _, path := range opts.Paths {
		s.targets = append(s.targets, target{top: path})
	}
	for _, text := range opts.Patterns {
		p, err := pattern.ParsePath(text)
		if err != nil {
			return s, err
		}
		t := target{top: "/", parts: p.Parts}
		for len(t.parts) > 0 {
			name, isLiteral := t.parts[0].Literal()
			if !isLiteral {
				break
			}
			t.top, t.parts = ops.Join(t.top, name), t.parts[1:]
		}
		s.targets = append(s.targets, t)
	}
	s.names = slices.Concat(opts.Paths, opts.Patterns)
	if opts.Recursive {
		s.names = append(s.names, "-r")
	}
	opts.Paths, opts.Recursive = nil, true
	for _, t := range s.targets {
		opts.Paths = append(opts.Paths, t.top)
	}
	for _, text := range opts.Patterns { // "[::1]:8080" may be a name; it lies below the top of its pattern
		s.targets = append(s.targets, target{top: text})
	}
	return s, nil
}

// relation is where a path lies with regard to a target. Several can hold.
type relation struct{ above, matches, child, below bool }

func (t target) relation(path string) (r relation) {
	if !zpath.Within(path, t.top) {
		return relation{above: zpath.Within(t.top, path)}
	}
	// at[i] says that the names so far can match the first i parts.
	at := make([]bool, len(t.parts)+1)
	at[0] = true
	for name := range strings.FieldsFuncSeq(path[len(t.top):], func(c rune) bool { return c == '/' }) {
		r.child = at[len(t.parts)]
		r.below = r.below || r.child
		next := make([]bool, len(at))
		for i, part := range t.parts {
			switch {
			case !at[i]:
			case part.AnyLevels():
				next[i], next[i+1] = true, true
				at[i+1] = at[i+1] || i+1 < len(t.parts) // it may stand for no level, except at the end
			case part.Match(name):
				next[i+1] = true
			}
		}
		at = next
	}
	r.matches, r.above = at[len(t.parts)], slices.Contains(at[:len(t.parts)], true)
	return r
}

func (s *selection) hasTarget(path string, fits func(relation) bool) bool {
	return s.targets == nil || slices.ContainsFunc(s.targets, func(t target) bool { return fits(t.relation(path)) })
}

// tracks reports whether the watcher must know a znode.
func (s *selection) tracks(path string) bool {
	return s.hasTarget(path, func(r relation) bool { return r.above || r.matches || r.child || (r.below && s.recursive) })
}

func (s *selection) ignores(path string) bool {
	return (s.noKeepers && recipelayout.IsKeeper(path)) || slices.ContainsFunc(s.ignored, func(p *pattern.Path) bool { return p.Covers(path) })
}

// reports reports whether the caller has asked for an event. A znode that may not be read may hide matches.
func (s *selection) reports(e Event) bool {
	return e.Kind == Gap || (!s.ignores(e.Path) && s.hasTarget(e.Path, func(r relation) bool {
		return r.matches || (r.below && s.recursive) || (r.above && e.Kind == Denied)
	}))
}

// reports reports whether a watch with these options has events for a path.
func (o Options) reports(path string) bool {
	s, _ := newSelection(&o) // Open refuses a malformed pattern
	if s.targets == nil {
		for _, top := range o.Paths {
			s.targets = append(s.targets, target{top: top})
		}
	}
	return strings.HasPrefix(path, "/") && s.reports(Event{Path: path})
}

// selected returns the events that the caller has asked for.
func (w *Watcher) selected(events []Event) []Event {
	s := &w.selection
	for i, e := range events {
		if w.countsHiddenKeeper(e.Path, e.Stat) {
			events[i].Stat.NumChildren--
		}
	}
	if w.opts.Recursive && (w.opts.Children || !s.recursive) {
		events = append(events, w.childrenEvents(events)...)
	}
	kept := events[:0]
	for _, e := range events {
		names := len(e.Added) + len(e.Removed)
		isIgnored := func(name string) bool { return s.ignores(ops.Join(e.Path, name)) }
		e.Added, e.Removed = slices.DeleteFunc(e.Added, isIgnored), slices.DeleteFunc(e.Removed, isIgnored)
		if s.reports(e) && (names == 0 || len(e.Added)+len(e.Removed) > 0) {
			kept = append(kept, e)
		}
	}
	return kept
}

// countsHiddenKeeper reports whether a Stat that the servers have sent for path counts a keeper that is to be hidden.
func (w *Watcher) countsHiddenKeeper(path string, stat ops.Stat) bool {
	n := w.nodes[path]
	switch {
	case !w.selection.noKeepers || n == nil || stat.NumChildren == 0:
		return false
	case n.names[recipelayout.Keeper]:
		return w.nodes[ops.Join(path, recipelayout.Keeper)].stat.Czxid <= stat.Pzxid
	}
	return n.listed[recipelayout.Keeper]
}

// childrenEvents returns the events that a watch of the parents would have for created and deleted znodes.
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
		c.Time, c.Kind, c.Path, c.Stat, c.Data = time.Now(), Children, parent.Path, parent.Stat, parent.Data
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
