package ops

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// RetryPause is the delay before the first retry of a failed request. The delay doubles with each retry, up
// to a limit.
const RetryPause = await.MinBackoff

// maxUnansweredAttempts limits the attempts of [Retry] that reach a server but get no result.
const maxUnansweredAttempts = 12

// Retry calls f until it succeeds, with jittered exponential backoff from 20 ms to half a second. It gives up
// and returns the last error when ctx is done or retryable returns false; [Transient] is the usual choice for
// retryable. It also gives up after 12 attempts that lost the connection or found the server overloaded,
// because f may be the cause. Attempts that reach no server do not count.
//
// f must be idempotent. For a write, f should first check whether the previous attempt was applied.
func Retry(ctx context.Context, retryable func(error) bool, f func() error) error {
	var pause await.Backoff
	failed := 0
	for {
		err := f()
		if errors.Is(err, ErrOutcomeUnknown) || errors.Is(err, errTooManyDisconnects) || errors.Is(err, ErrOverloaded) {
			failed++
		}
		if err == nil || !retryable(err) || failed == maxUnansweredAttempts || !await.Sleep(ctx, pause.Next()) {
			return err
		}
	}
}

// withGracePeriod returns a context that is cancelled d later than ctx. It lets an in-flight write finish, so
// that the outcome is known even if the user interrupts the program.
func withGracePeriod(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	later, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(d, cancel) })
	return later, func() {
		stop()
		cancel()
	}
}
