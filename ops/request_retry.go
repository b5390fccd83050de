package ops

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// RetryPause is the pause before the first repetition of a failed request. Each further pause is twice as
// long, up to a limit.
const RetryPause = await.FirstPause

// maxFailedAtServer limits the calls of [Retry] that reach a server and get no answer from it.
const maxFailedAtServer = 12

// Retry calls f until it succeeds, and returns its last error. It pauses in between, with jitter, for 20 ms at
// first and half a second at most. It stops when ctx ends, or when again returns false for the error;
// [Transient] is the usual choice for again. It also stops after 12 calls that have cost a connection or found
// the server overloaded, because f may be the cause. Calls that reach no server do not count.
//
// f must be safe to repeat. A write is, if f first checks whether the previous attempt was applied.
func Retry(ctx context.Context, retryable func(error) bool, f func() error) error {
	var pause await.Backoff
	failed := 0
	for {
		err := f()
		if errors.Is(err, ErrOutcomeUnknown) || errors.Is(err, errCutOften) || errors.Is(err, ErrOverloaded) {
			failed++
		}
		if err == nil || !retryable(err) || failed == maxFailedAtServer || !await.Pause(ctx, pause.Next()) {
			return err
		}
	}
}

// withGracePeriod returns a context that ends d after ctx. It lets a pending write finish, so that its outcome is known
// when the user interrupts the program.
func withGracePeriod(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	later, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(d, cancel) })
	return later, func() {
		stop()
		cancel()
	}
}
