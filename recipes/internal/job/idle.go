package job

import (
	"context"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
)

// WatchIdle returns the reason when the worker needs a new session, or nil when ctx ends.
//
// The reason is [lease.ErrSilent] if the session has had no server for its timeout. Servers that
// were restored from an older state refuse it for ever, and never say that it has expired.
func WatchIdle(ctx context.Context, c *ops.Conn) error {
	for {
		changed := c.Changed()
		var late <-chan time.Time
		if !c.Connected() {
			late = time.After(c.SessionTimeout())
		}
		select {
		case <-changed:
		case <-late:
			return lease.ErrSilent
		case <-c.Lost():
			return c.Err()
		case <-ctx.Done():
			return nil
		}
	}
}
