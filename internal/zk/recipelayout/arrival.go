package recipelayout

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
)

// Each process at a barrier names its znode with a UUID, because other libraries expect one. It is a
// version 8 (application-defined) UUID of the form RRRRRRRR-RRRR-8NNN-8NNN-IIIIIIIIIIII, where R is random, N
// is the barrier size that the process expects, and I is a hash of its ID. Listing the children is therefore
// enough to decide which processes can form a round.

// NewBarrierGUID returns a UUID in the above format for a process that expects a barrier of size n. If id is "", the
// last group is random.
func NewBarrierGUID(n int, id string) string {
	random := NewID()
	identity := random[24:]
	if id != "" {
		sum := sha256.Sum256([]byte(id))
		identity = fmt.Sprintf("%x", sum[:6])
	}
	return fmt.Sprintf("%s-8%03x-8%03x-%s", random[:13], n>>12, n&0xfff, identity)
}

// Arrival is the znode of a process that waits at a barrier.
type Arrival struct {
	Name  string
	Order int64 // arrival order: the sequence number in a meeting, the czxid in a double barrier
}

// BarrierSize returns the barrier size that the process expects, or 0 if its name does not encode one.
func (a Arrival) BarrierSize() int {
	if len(a.Name) < GUIDLength || a.Name[13:15] != "-8" || a.Name[18:20] != "-8" {
		return 0
	}
	n, _ := strconv.ParseUint(a.Name[15:18]+a.Name[20:23], 16, 24) // 0 if the name has a different format
	return int(n)
}

// IsForeign reports whether the process uses another library, such as Curator or kazoo. Such clients assume that
// every process that arrived before the barrier opened has been admitted.
func (a Arrival) IsForeign() bool { return a.BarrierSize() == 0 }

// acceptsSize reports whether the process can take part in a barrier of size n.
func (a Arrival) acceptsSize(n int) bool { return a.BarrierSize() == 0 || a.BarrierSize() == n }

// guid returns the name without a sequence number.
func (a Arrival) guid() string { return a.Name[:min(len(a.Name), GUIDLength)] }

// identity returns a key that is equal for all processes with the same ID.
func (a Arrival) identity() string {
	if a.BarrierSize() == 0 {
		return a.guid()
	}
	return a.guid()[24:]
}

// SortArrivals sorts arrivals into arrival order.
func SortArrivals(all []Arrival) {
	slices.SortFunc(all, func(a, b Arrival) int { return cmp.Compare(a.Order, b.Order) })
}

// DoubleBarrierSize returns the size of a double barrier, which the first arrival that expects a size decides. It
// returns 0 if all arrivals use other libraries.
func DoubleBarrierSize(sorted []Arrival) int {
	for _, a := range sorted {
		if !a.IsForeign() {
			return a.BarrierSize()
		}
	}
	return 0
}

// CountableArrivals returns the arrivals that count towards a barrier of size n. The input must be in arrival order.
// If several processes share an ID, only the last counts, since it replaces the others. If one process has
// several znodes, only the first counts; the duplicates come from a request that was applied after its
// connection was lost.
func CountableArrivals(sorted []Arrival, n int) []Arrival {
	counted := make(map[string]Arrival, len(sorted))
	for _, a := range sorted {
		if a.acceptsSize(n) && counted[a.identity()].guid() != a.guid() {
			counted[a.identity()] = a
		}
	}
	return slices.DeleteFunc(slices.Clone(sorted), func(a Arrival) bool { return counted[a.identity()] != a })
}
