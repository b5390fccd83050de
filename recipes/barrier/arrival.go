package barrier

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// The znode of a process is named by a UUID, since other libraries and the status expect one. It has version 8,
// which leaves its content to the application: RRRRRRRR-RRRR-8NNN-8NNN-IIIIIIIIIIII has random digits, the number of
// members that the process waits for, and a hash of its id. So one list of names tells who may meet whom.

// newGUID returns a name for a process that waits for n members. id may be "".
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
	order int64 // its sequence number or its czxid
}

// size returns the number of members that the process waits for, or 0 if its name does not tell.
func (a arrival) size() int {
	if len(a.name) < recipelayout.GUIDLength || a.name[13:15] != "-8" || a.name[18:20] != "-8" {
		return 0
	}
	n, _ := strconv.ParseUint(a.name[15:18]+a.name[20:23], 16, 24) // 0 for another name
	return int(n)
}

// admitsAll reports whether the process is of an earlier release or another library. Those take every process that
// has arrived before the opening for a member of their round.
func (a arrival) admitsAll() bool { return a.size() == 0 }

// fits reports whether the process can be one of n members.
func (a arrival) fits(n int) bool { return a.size() == 0 || a.size() == n }

// guid returns the name without a sequence number.
func (a arrival) guid() string { return a.name[:min(len(a.name), recipelayout.GUIDLength)] }

// identity is the same for all processes with one id.
func (a arrival) identity() string {
	if a.size() == 0 {
		return a.guid()
	}
	return a.guid()[24:]
}

func byOrder(a, b arrival) int { return cmp.Compare(a.order, b.order) }

// countable returns the sorted arrivals that count in a barrier of n. Of the processes with one id the last one
// counts, since it has replaced the others. Of the znodes of one process the first counts: the others come from a
// request that was applied after its connection was lost.
func countable(sorted []arrival, n int) []arrival {
	counted := make(map[string]arrival, len(sorted))
	for _, a := range sorted {
		if a.fits(n) && counted[a.identity()].guid() != a.guid() {
			counted[a.identity()] = a
		}
	}
	return slices.DeleteFunc(slices.Clone(sorted), func(a arrival) bool { return counted[a.identity()] != a })
}

// admit returns the operations that let in round, the first of the sorted arrivals that count. They fail if one of
// these has left. They delete the other znodes up to the last of them, whose processes would think that they are in.
func admit(path string, sorted, round []arrival) (txn []wire.MultiOp) {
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

func errOtherSize(path string, theirs, own int) error {
	return errOther(path, "others wait there until %d have come, not %d", theirs, own)
}
