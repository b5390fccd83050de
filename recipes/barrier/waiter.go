package barrier

import (
	"cmp"

	"github.com/zooctl/zooctl/internal/zk/rollback"
	"github.com/zooctl/zooctl/ops"
)

// Waiter waits at a gate or a latch and can resume on a new session. It remembers the znode's czxid, so it
// can detect that the znode was deleted and recreated while the client was disconnected.
type Waiter struct {
	Path string

	czxid    int64 // 0 until the waiter has seen the znode
	rollback rollback.Detector
}

// wasRecreated reports whether stat belongs to a different znode than the one the waiter saw first.
func (w *Waiter) wasRecreated(stat ops.Stat) bool {
	w.czxid = cmp.Or(w.czxid, stat.Czxid)
	return stat.Czxid != w.czxid
}
