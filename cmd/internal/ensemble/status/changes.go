package status

import (
	"reflect"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// Changes computes the differences between successive reports.
type Changes struct{ last map[candidate]Recipe }

// Next returns the recipes that differ from the previous report, sorted by path. A recipe that has
// disappeared gets the state Gone, or Unknown if an unreadable znode could be hiding it.
func (c *Changes) Next(r *Report) []Recipe {
	unread := make(map[string]bool)
	for _, e := range r.Unread {
		unread[e.Path] = true
	}

	next := make(map[candidate]Recipe)
	for _, j := range r.Jobs {
		next[j.key()] = j
	}

	var changed []Recipe
	for p := range c.last {
		switch _, found := next[p]; {
		case found:
		case mayBeUnreadable(p.path, unread):
			next[p] = Recipe{Path: p.path, Kind: p.kind, State: Unknown}
		default:
			changed = append(changed, Recipe{Path: p.path, Kind: p.kind, State: Gone})
		}
	}

	for p, j := range next {
		if !reflect.DeepEqual(j, c.last[p]) {
			changed = append(changed, j)
		}
	}

	c.last = next
	slices.SortFunc(changed, byPathAndKind)
	return changed
}

// mayBeUnreadable reports whether the znodes of a recipe at path may be among those that cannot be read.
func mayBeUnreadable(path string, unread map[string]bool) bool {
	if slices.ContainsFunc(recipelayout.Siblings(path), func(p string) bool { return unread[p] }) {
		return true
	}
	for path != "/" && !unread[path] {
		path = ops.Parent(path)
	}
	return unread[path]
}
