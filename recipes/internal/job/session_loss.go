package job

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
)

// StopOnSessionLoss calls stop with the reason once the worker needs a new session. It returns without doing so
// when ctx is done.
//
// If the servers have been unreachable for a session timeout, it then closes the session. Restarted servers would
// otherwise revive the session, along with the znodes of a worker that is gone. zooctl's commands close their
// sessions themselves.
func StopOnSessionLoss(ctx context.Context, c *ops.Conn, stop func(why error)) {
	why := awaitSessionLoss(ctx, c)
	if why == nil {
		return
	}

	stop(why)
	if errors.Is(why, lease.ErrSilent) && !session.IsOwnedByProgram(ctx) {
		_ = c.Close() // the session expires even if this fails
	}
}

// awaitSessionLoss blocks until the worker needs a new session, and returns the reason. It returns nil when ctx is
// done.
//
// The reason is [lease.ErrSilent] if the client has been disconnected for a whole session timeout. This check
// is needed because servers restored from an older state reject the client forever without reporting that its
// session has expired.
func awaitSessionLoss(ctx context.Context, c *ops.Conn) error {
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
