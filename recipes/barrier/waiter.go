package barrier

import (
	"cmp"

	"github.com/zooctl/zooctl/ops"
)

// Waiter waits at a gate or a latch, and can continue with another session. It remembers which znode it has seen,
// and so notices what has happened while it had no server.
type Waiter struct {
	Path string

	created int64 // the transaction that created the znode; 0 until the waiter has seen one
}

// isAnother reports whether a znode has replaced the one that the waiter saw first.
func (w *Waiter) isAnother(stat ops.Stat) bool {
	w.created = cmp.Or(w.created, stat.Czxid)
	return stat.Czxid != w.created
}
