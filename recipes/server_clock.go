package recipes

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// serverClock relates the local clock to that of the servers, by the creation of a lock's znode.
type serverClock struct {
	createdAt time.Time // when the create request ended; an outage may come before the read of its time
	ctime     int64     // of the znode; 0 if the reply did not have it
}

// offset returns the servers' clock minus the local one, or 0 if that is not known.
func (k serverClock) offset() time.Duration {
	if k.ctime == 0 {
		return 0
	}
	return time.UnixMilli(k.ctime).Sub(k.createdAt)
}

// serverNow returns the time of the servers' clock. A record needs readClock first.
func (h *Held) serverNow() time.Time { return time.Now().Add(h.clock.offset()) }

// readClock reads the servers' time unless it is known.
func (h *Held) readClock(ctx context.Context) error {
	if h.clock.ctime != 0 {
		return nil
	}
	stat, err := retry(ctx, func() (ops.Stat, error) { return h.c.Stat(ctx, h.Node()) })
	if errors.Is(err, ops.ErrNoNode) {
		return nil // the lease reports that
	}
	h.clock.ctime = stat.Ctime
	return err
}
