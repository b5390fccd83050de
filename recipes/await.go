package recipes

import (
	"context"

	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/internal/nowait"
	"github.com/zooctl/zooctl/ops"
)

// WithText returns an error that matches kind with errors.Is and has another text. The texts of [ErrBusy] and
// [ErrWaited] are about locks; other recipes need their own.
//
// Deprecated: plumbing of zooctl. It keeps working.
func WithText(kind error, format string, args ...any) error {
	return errtext.New(kind, format, args...)
}

// Because is the old name of [WithText].
//
// Deprecated: use WithText.
func Because(kind error, format string, args ...any) error { return WithText(kind, format, args...) }

// ShouldRetry reports whether a loop that reads the state before it writes should continue after err: there is time
// left, and either no server can be reached or the connection was lost during a write.
//
// Deprecated: plumbing of zooctl. It keeps working.
func ShouldRetry(ctx context.Context, err error) bool {
	return ctx.Err() == nil && ops.Unanswered(err)
}

// Await calls look until it returns there. In between it waits for the change that look watches, and passes it
// to the next call; if there is none, it calls look again at once. It waits for a server that cannot be
// reached. With try, it fails with [ErrBusy] instead of waiting for a change. Other errors are those of look,
// or the cause of ctx.
//
// Deprecated: plumbing of zooctl. It keeps working.
func Await(ctx context.Context, try bool, look func(context.Context, ops.Event) (there bool, change <-chan ops.Event, err error)) error {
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
		case nowait.Reason(ctx) != nil && len(change) == 0:
			return nowait.Reason(ctx)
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
