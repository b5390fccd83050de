package recipes

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// serverClock estimates the offset between the local clock and the server clock from a lock znode's creation
// time.
type serverClock struct {
	createdAt time.Time // local time when the create request returned; ctime may be read much later
	ctime     int64     // the znode's creation time on the server; 0 if not yet known
}

// offset returns the servers' clock minus the local one, or 0 if that is not known.
func (k serverClock) offset() time.Duration {
	if k.ctime == 0 {
		return 0
	}
	return time.UnixMilli(k.ctime).Sub(k.createdAt)
}

// serverNow estimates the current time on the server clock. Call readClock first if the result will be
// stored.
func (h *Held) serverNow() time.Time { return time.Now().Add(h.clock.offset()) }

// readClock fetches the lock znode's creation time, unless it is already known.
func (h *Held) readClock(ctx context.Context) error {
	if h.clock.ctime != 0 {
		return nil
	}
	stat, err := retry(ctx, func() (ops.Stat, error) { return h.conn.Stat(ctx, h.Node()) })
	if errors.Is(err, ops.ErrNoNode) {
		return nil // the lease reports the deletion
	}
	h.clock.ctime = stat.Ctime
	return err
}
