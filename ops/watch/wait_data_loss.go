package watch

import (
	"context"
	"maps"
	"slices"

	"github.com/zooctl/zooctl/ops"
)

// lostZnodes holds the paths that have been missing since a data loss, and whose absence could satisfy a wait.
// If a znode matters only to a count of children, its value is that count before the loss. Otherwise it is 0.
type lostZnodes map[string]int32

// addRelevant adds the cached znodes whose absence could satisfy the conditions.
func (l lostZnodes) addRelevant(w *Watcher, o WaitOptions) {
	limitsChildren := slices.ContainsFunc(o.All, func(c Condition) bool { return c.field == "children" && c.op != ">" && c.op != ">=" })
	for z := range w.All() {
		if !w.selection.includes(Event{Path: z.Path}) {
			continue
		}
		if o.Gone || (len(o.Patterns) > 0 && len(o.All) > 0) {
			l[z.Path] = 0
		}
		if n := w.nodes[z.Path]; limitsChildren && z.Stat.NumChildren > 0 {
			for _, name := range slices.AppendSeq(slices.Collect(maps.Keys(n.listedChildren)), maps.Keys(n.cachedChildren)) {
				l[ops.Join(z.Path, name)] = z.Stat.NumChildren
			}
		}
	}
}

// dropExisting removes the znodes that have survived the loss or have returned.
func (l lostZnodes) dropExisting(w *Watcher) {
	for path := range l {
		parent := w.nodes[ops.Parent(path)]
		if w.nodes[path] != nil || (parent != nil && parent.listedChildren[ops.Base(path)]) || w.selection.ignores(path) {
			delete(l, path)
		}
	}
}

// check fails if a lost znode may be the reason why the conditions hold. New children make up for lost ones,
// because services often register again under other names.
func (l lostZnodes) check(w *Watcher) error {
	for path, countBefore := range l {
		if parent, _ := w.Get(ops.Parent(path)); countBefore == 0 || parent.Stat.NumChildren < countBefore {
			return ops.ErrDataLost
		}
	}
	return nil
}

// isReturning reports whether a lost znode exists again, although its event has not been processed. The events of one
// transaction can arrive in separate batches.
func (l lostZnodes) isReturning(ctx context.Context, w *Watcher) bool {
	if w.conn == nil {
		return false
	}

	found, err := w.conn.ReadAll(ctx, slices.Collect(maps.Keys(l)), ops.Want{Stat: true})
	return err == nil && slices.ContainsFunc(found, func(f ops.Found) bool { return f.Err == nil })
}
