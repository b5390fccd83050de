package barrier

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// Each process names its znode with a UUID, because other libraries and zooctl status expect one. It is a
// version 8 (application-defined) UUID of the form RRRRRRRR-RRRR-8NNN-8NNN-IIIIIIIIIIII, where R is random, N
// is the barrier size that the process expects, and I is a hash of its ID. Listing the children is therefore
// enough to decide which processes can form a round.

// newGUID returns a UUID in the above format for a process that expects a barrier of size n. If id is "", the
// last group is random.
func newGUID(n int, id string) string {
	random := recipelayout.NewID()
	identity := random[24:]
	if id != "" {
		sum := sha256.Sum256([]byte(id))
		identity = fmt.Sprintf("%x", sum[:6])
	}
	return fmt.Sprintf("%s-8%03x-8%03x-%s", random[:13], n>>12, n&0xfff, identity)
}

// arrival is the znode of a waiting process.
type arrival struct {
	name  string
	order int64 // arrival order: the sequence number in a Meeting, the czxid in a double barrier
}

// barrierSize returns the barrier size that the process expects, or 0 if its name does not encode one.
func (a arrival) barrierSize() int {
	if len(a.name) < recipelayout.GUIDLength || a.name[13:15] != "-8" || a.name[18:20] != "-8" {
		return 0
	}
	n, _ := strconv.ParseUint(a.name[15:18]+a.name[20:23], 16, 24) // 0 if the name has a different format
	return int(n)
}

// isForeign reports whether the process uses another library, such as Curator or kazoo. Such clients assume that
// every process that arrived before the barrier opened has been admitted.
func (a arrival) isForeign() bool { return a.barrierSize() == 0 }

// acceptsSize reports whether the process can take part in a barrier of size n.
func (a arrival) acceptsSize(n int) bool { return a.barrierSize() == 0 || a.barrierSize() == n }

// guid returns the name without a sequence number.
func (a arrival) guid() string { return a.name[:min(len(a.name), recipelayout.GUIDLength)] }

// identity returns a key that is equal for all processes with the same ID.
func (a arrival) identity() string {
	if a.barrierSize() == 0 {
		return a.guid()
	}
	return a.guid()[24:]
}

func byOrder(a, b arrival) int { return cmp.Compare(a.order, b.order) }

// countable returns the arrivals that count towards a barrier of size n. The input must be in arrival order.
// If several processes share an ID, only the last counts, since it replaces the others. If one process has
// several znodes, only the first counts; the duplicates come from a request that was applied after its
// connection was lost.
func countable(sorted []arrival, n int) []arrival {
	counted := make(map[string]arrival, len(sorted))
	for _, a := range sorted {
		if a.acceptsSize(n) && counted[a.identity()].guid() != a.guid() {
			counted[a.identity()] = a
		}
	}
	return slices.DeleteFunc(slices.Clone(sorted), func(a arrival) bool { return counted[a.identity()] != a })
}

// admitOps returns the operations that admit a group of processes through the barrier. sorted lists all
// arrivals in order, and round lists those to admit. The operations fail if a process in round has left. They
// also delete the other znodes that precede the last member of round, whose owners would otherwise conclude
// that they were admitted.
func admitOps(path string, sorted, round []arrival) (txn []wire.MultiOp) {
	for _, a := range sorted {
		switch {
		case len(round) == 0:
			return txn
		case a == round[0]:
			txn, round = append(txn, ops.CheckOp(ops.Join(path, a.name), ops.Any)), round[1:]
		default:
			txn = append(txn, ops.DeleteOp(ops.Join(path, a.name), ops.Any))
		}
	}
	return txn
}

func errSizeMismatch(path string, theirs, own int) error {
	return pathConflictError(path, "other processes are waiting with a barrier size of %d, not %d", theirs, own)
}
