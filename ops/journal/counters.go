package journal

import (
	"slices"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// carryCounters preserves sequence counters and versions when a move is undone, so that numbers issued since
// the move are not reused.
//
// Undoing a move deletes the copy and recreates the source. Both subtrees are listed in the same order,
// but the copy may be preceded by parents that the move created. The function therefore pairs deletions with
// creations from the end, and copies the counters within each pair. If the command was not a move, an
// accidental pairing only skips some numbers.
//
// created lists the znodes that the command deleted, including those that another client has recreated.
func carryCounters(steps []Step, created []Change) {
	var deleted []Step
	children := make(map[string][]string)
	for _, s := range slices.Backward(steps) {
		if s.desired == nil {
			deleted = append(deleted, s)
			children[ops.Parent(s.Path)] = append(children[ops.Parent(s.Path)], ops.Base(s.Path))
		}
	}
	for i := range min(len(created), len(deleted)) {
		from, to := deleted[i], created[len(created)-1-i].Old
		if !from.current.hasSameData(to) {
			return
		}
		used := backup.CountersOf(from.Path, ops.Found{Data: from.current.Data, Stat: from.current.stat, Children: children[from.Path]})
		to.counters.Sequence = max(to.counters.Sequence, used.Sequence)
		to.counters.Version = max(to.counters.Version, used.Version)
	}
}

// deletions returns the changes that deleted a znode, parents before children.
func deletions(changes []Change) []Change {
	return slices.DeleteFunc(sortedChanges(changes), func(c Change) bool { return c.Old == nil || c.New != nil })
}
