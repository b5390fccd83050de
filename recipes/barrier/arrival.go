package barrier

import (
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// admitOps returns the operations that admit a group of processes through the barrier. sorted lists all
// arrivals in order, and round lists those to admit. The operations fail if a process in round has left. They
// also delete the other znodes that precede the last member of round, whose owners would otherwise conclude
// that they were admitted.
func admitOps(path string, sorted, round []recipelayout.Arrival) (txn []wire.MultiOp) {
	for _, a := range sorted {
		switch {
		case len(round) == 0:
			return txn
		case a == round[0]:
			txn, round = append(txn, ops.CheckOp(ops.Join(path, a.Name), ops.Any)), round[1:]
		default:
			txn = append(txn, ops.DeleteOp(ops.Join(path, a.Name), ops.Any))
		}
	}
	return txn
}

func errSizeMismatch(path string, theirs, own int) error {
	return pathConflictError(path, "other processes are waiting with a barrier size of %d, not %d", theirs, own)
}
