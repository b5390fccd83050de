// Package reread has the loop in which every recipe waits: read the state with a watch, and again after a change.
package reread

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
)

// ErrBusy is the answer to a client that did not want to wait. Package recipes exports it.
var ErrBusy = errors.New("another client holds the lock")

// ShouldRetry reports whether a loop that reads the state before it writes should continue after err: there is time
// left, and either no server can be reached or the connection was lost during a write.
func ShouldRetry(ctx context.Context, err error) bool {
	return ctx.Err() == nil && ops.Unanswered(err)
}

// Until calls look until it returns there. In between it waits for the change that look watches, and passes it
// to the next call; if there is none, it calls look again at once. It waits for a server that cannot be
// reached. With try, it fails with [ErrBusy] instead of waiting for a change. Other errors are those of look,
// or the cause of ctx.
func Until(ctx context.Context, try bool, look func(context.Context, ops.Event) (there bool, change <-chan ops.Event, err error)) error {
	var last ops.Event
	for {
		there, change, err := look(ctx, last)
		switch {
		case there:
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
		case await.Refusal(ctx) != nil && len(change) == 0:
			return await.Refusal(ctx)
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
