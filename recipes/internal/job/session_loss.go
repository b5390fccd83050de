package job

import (
	"context"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
)

// AwaitSessionLoss blocks until the worker needs a new session, and returns the reason. It returns nil when ctx is
// done.
//
// The reason is [lease.ErrSilent] if the client has been disconnected for a whole session timeout. This check
// is needed because servers restored from an older state reject the client forever without reporting that its
// session has expired.
func AwaitSessionLoss(ctx context.Context, c *ops.Conn) error {
	for {
		changed := c.Changed()
		var disconnectTimeout <-chan time.Time
		if !c.Connected() {
			disconnectTimeout = time.After(c.SessionTimeout())
		}
		select {
		case <-changed:
		case <-disconnectTimeout:
			return lease.ErrSilent
		case <-c.Lost():
			return c.Err()
		case <-ctx.Done():
			return nil
		}
	}
}
