package recipes

import (
	"context"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// ErrWaited is the old name of [ErrWaitTimeout].
//
// Deprecated: use ErrWaitTimeout.
var ErrWaited = ErrWaitTimeout

// Again is the old name of [ShouldRetry].
//
// Deprecated: see [ShouldRetry].
func Again(ctx context.Context, err error) bool { return reread.ShouldRetry(ctx, err) }

// Queue is the old name of [Contenders].
//
// Deprecated: use Contenders.
func Queue(ctx context.Context, c *ops.Conn, path string) ([]Queued, error) {
	return Contenders(ctx, c, path)
}

// WithText returns an error that has the formatted message and matches kind with errors.Is.
//
// Deprecated: use fmt.Errorf with %w, or an error type of your own.
func WithText(kind error, format string, args ...any) error {
	return errtext.New(kind, format, args...)
}

// Because is the old name of [WithText].
//
// Deprecated: see [WithText].
func Because(kind error, format string, args ...any) error { return errtext.New(kind, format, args...) }

// ShouldRetry reports whether a read-then-write loop should start over after err. It should if ctx is not
// done and either no server is reachable or the connection was lost during a write.
//
// Deprecated: use [ops.Unanswered].
func ShouldRetry(ctx context.Context, err error) bool { return reread.ShouldRetry(ctx, err) }

// Await calls look until its first result is true. Between calls it waits for an event on the channel that
// look returned, and passes the event to the next call. If the channel is nil, it calls look again
// immediately. It retries while no server is reachable. If try is set, it fails with [ErrBusy] instead of
// waiting for an event. Any other error comes from look or is the cause of ctx.
//
// Deprecated: use package ops/watch.
func Await(ctx context.Context, try bool, look func(context.Context, ops.Event) (there bool, change <-chan ops.Event, err error)) error {
	return reread.Until(ctx, try, look)
}

// NewID returns a random UUID, version 4 of RFC 9562.
//
// Deprecated: use a library for UUIDs.
func NewID() string { return recipelayout.NewID() }

// Short explains why a session timeout is too short for a lock, or returns "". wanted is the requested
// timeout, or 0, and granted is the negotiated timeout.
//
// Deprecated: compare [ops.Conn.SessionTimeout] with the timeout that you requested.
func Short(wanted, granted time.Duration) string { return session.TimeoutWarning(wanted, granted) }
