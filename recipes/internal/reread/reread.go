// Package reread implements the wait loop shared by the recipes: read the state and set a watch, then reread
// it when the watch fires.
package reread

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
)

// ErrBusy is returned when a non-blocking call would have to wait. Package recipes re-exports it.
var ErrBusy = errors.New("another client holds the lock")

// ShouldRetry reports whether a read-then-write loop should start over after err. It should if ctx is not
// done and either no server is reachable or the connection was lost during a write.
func ShouldRetry(ctx context.Context, err error) bool {
	return ctx.Err() == nil && ops.Unanswered(err)
}

// ForOneSessionTimeout returns a retry policy that accepts the same errors as retryable, until one session
// timeout from now. After that the session has probably expired. Use it only for requests that are safe to repeat.
func ForOneSessionTimeout(c *ops.Conn, retryable func(error) bool) func(error) bool {
	began := time.Now()
	return func(err error) bool { return retryable(err) && time.Since(began) < c.SessionTimeout() }
}

// Until calls check until it reports done. Between calls it waits for an event on the channel that check
// returned, and passes the event to the next call. If the channel is nil, it calls check again immediately.
// It retries while no server is reachable. If try is set, it fails with [ErrBusy] instead of waiting for an
// event. Any other error comes from check or the watch, or from ctx.
func Until(ctx context.Context, try bool, check func(context.Context, ops.Event) (done bool, change <-chan ops.Event, err error)) error {
	var last ops.Event
	for {
		done, change, err := check(ctx, last)
		switch {
		case done:
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case ShouldRetry(ctx, err):
			last = ops.Event{}
			continue
		case err != nil:
			return err
		case change == nil:
			last = ops.Event{}
			continue
		case try:
			return ErrBusy
		case await.WouldBlockError(ctx) != nil && len(change) == 0:
			return await.WouldBlockError(ctx)
		}

		select {
		case last = <-change:
			if last.Err != nil {
				return last.Err
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
