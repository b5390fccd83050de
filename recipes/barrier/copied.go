package barrier

import (
	"context"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// nextSequence returns the number of a znode's next sequential child. Cversion counts creations and deletions.
func nextSequence(stat ops.Stat) int64 { return int64(uint32(stat.Cversion+stat.NumChildren) / 2) }

// rewind repairs a meeting whose value admits sequence numbers that its znode has not issued yet. Such a value was
// copied without the sequence counter, and would let every new process pass alone. The new value admits none of
// the waiting processes. The caller must reread the state.
func (m *Meeting) rewind(ctx context.Context, c *ops.Conn, n int, parent ops.Stat) error {
	waiting, err := m.readWaiters(ctx, c, -1)
	if err != nil {
		return err
	}

	first := nextSequence(parent)
	if len(waiting) > 0 {
		first = min(first, waiting[0].Order)
	}

	if _, err = c.Set(ctx, m.path, recipelayout.FormatMeeting(n, first-1), parent.Version); isConflict(err) {
		return nil
	}
	return err
}
