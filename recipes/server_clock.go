package recipes

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// serverClock estimates the server's time from a lock znode's creation time. It measures elapsed time on
// monotonic clocks, so a step of the local wall clock has no effect.
type serverClock struct {
	createdAt time.Time     // local time when the create request returned; ctime may be read much later
	uptime    time.Duration // ops.MonotonicNow at createdAt; unlike Go's monotonic clock, it includes sleep
	ctime     int64         // the znode's creation time on the server; 0 if not yet known
}

// at converts a local time to the server's time, if that is known.
func (c serverClock) at(local time.Time) time.Time {
	if c.ctime == 0 {
		return local
	}
	return time.UnixMilli(c.ctime).Add(local.Sub(c.createdAt))
}

func (h *Held) currentClock() serverClock {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.clock
}

// serverNow estimates the current time on the server clock. Call readClock first if the result will be
// stored.
func (h *Held) serverNow() time.Time {
	clock := h.currentClock()
	if clock.ctime == 0 {
		return time.Now()
	}
	return time.UnixMilli(clock.ctime).Add(ops.MonotonicNow() - clock.uptime)
}

// readClock fetches the lock znode's creation time, unless it is already known.
func (h *Held) readClock(ctx context.Context) error {
	if h.currentClock().ctime != 0 {
		return nil
	}
	stat, err := retry(ctx, func() (ops.Stat, error) { return h.conn.Stat(ctx, h.Node()) })
	if errors.Is(err, ops.ErrNoNode) {
		return nil // the lease reports the deletion
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	h.clock.ctime = max(h.clock.ctime, stat.Ctime)
	return err
}
