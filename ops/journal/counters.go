package journal

import (
	"slices"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// carryCounters lets znodes that move back keep the numbers that clients have drawn since the move. Both
// subtrees have the same order, and only new parents precede them, so it pairs the steps from the end. A chance
// pair of another command only skips numbers.
func carryCounters(steps []Step) {
	var created, deleted []Step
	children := make(map[string][]string)
	for _, s := range slices.Backward(steps) {
		switch {
		case s.now == nil:
			created = append(created, s)
		case s.want == nil:
			deleted = append(deleted, s)
			children[ops.Parent(s.Path)] = append(children[ops.Parent(s.Path)], ops.Base(s.Path))
		}
	}
	for i := range min(len(created), len(deleted)) {
		from, to := deleted[i], created[i].want
		if !from.now.hasDataOf(to) {
			return
		}
		used := backup.CountersOf(from.Path, ops.Found{Data: from.now.Data, Stat: from.now.stat, Children: children[from.Path]})
		to.counters.Sequence = max(to.counters.Sequence, used.Sequence)
		to.counters.Version = max(to.counters.Version, used.Version)
	}
}
