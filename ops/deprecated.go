package ops

import (
	"context"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// ErrAlive is the old name of [ErrRecreated].
//
// Deprecated: use ErrRecreated.
var ErrAlive = ErrRecreated

// DoubtAfter is the old name of [Conn.SuspectAfter].
//
// Deprecated: use SuspectAfter.
func (c *Conn) DoubtAfter() time.Duration { return c.SuspectAfter() }

// Word is the old name of [FourLetterWord].
//
// Deprecated: use FourLetterWord.
func Word(ctx context.Context, server string, secure *TLS, word string) (string, error) {
	return FourLetterWord(ctx, server, secure, word)
}

// Ticket is the old name of [SessionHandle].
//
// Deprecated: use SessionHandle.
type Ticket = SessionHandle

// Ticket is the old name of [Conn.SessionHandle].
//
// Deprecated: use SessionHandle.
func (c *Conn) Ticket() SessionHandle { return c.SessionHandle() }

// Awake is the old name of [MonotonicNow].
//
// Deprecated: use MonotonicNow.
func Awake() time.Duration { return MonotonicNow() }

// ErrNotTold is the old name of [ErrClientsUnavailable].
//
// Deprecated: use ErrClientsUnavailable.
var ErrNotTold = ErrClientsUnavailable

// Pause waits for d, or until ctx is done. It returns false if ctx is done.
//
// Deprecated: select on a [time.Timer] and ctx.
func Pause(ctx context.Context, d time.Duration) bool { return await.Sleep(ctx, d) }

// Within returns a context that is cancelled with the cause why after limit. A limit of 0 means no timeout.
//
// Deprecated: use [context.WithTimeoutCause].
func Within(ctx context.Context, limit time.Duration, why error) (context.Context, context.CancelFunc) {
	return await.WithOptionalTimeout(ctx, limit, why)
}

// Parallel calls f for 0 to n-1 concurrently, and returns the first error.
//
// Deprecated: use errgroup.
func Parallel(ctx context.Context, n int, f func(ctx context.Context, i int) error) error {
	if err := await.ForEach(ctx, n, f); err != nil {
		return err
	}
	return context.Cause(ctx)
}
