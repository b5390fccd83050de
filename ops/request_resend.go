package ops

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
)

// maxDisconnects is the number of connection losses after which a request is no longer retried.
const maxDisconnects = 5

var errTooManyDisconnects = errtext.New(ErrConnLost, "the connection was lost %d times during this request; nothing was written", maxDisconnects)

// retryBudget limits the retries of one request.
type retryBudget struct {
	backoff     await.Backoff
	disconnects int
	busySince   time.Time // time of the first busyError
}

// isRetryable reports whether it is safe and useful to resend a request that failed with err.
func isRetryable(err error) bool {
	_, busy := errors.AsType[busyError](err)
	return busy || isConnectionLoss(err)
}

func isConnectionLoss(err error) bool {
	return errors.Is(err, errDisconnected) || errors.Is(err, errUnsent)
}

// wait backs off if necessary and returns nil if a request that failed with err may be retried. Otherwise it
// returns the error to report.
func (b *retryBudget) wait(ctx context.Context, c *Conn, err error) error {
	if !isRetryable(err) {
		return err
	}
	if err := c.Err(); err != nil {
		return err
	}

	busy, ok := errors.AsType[busyError](err)
	if !ok {
		b.disconnects++
		if b.disconnects >= maxDisconnects {
			return errTooManyDisconnects
		}
		return nil // no backoff is needed: reconnectLimiter already delays the next connection
	}

	if b.busySince.IsZero() {
		b.busySince = time.Now()
	} else if time.Since(b.busySince) >= c.cfg.ConnectTimeout {
		return fmt.Errorf("%w: %w", ErrOverloaded, codeError(busy.code))
	}

	await.Sleep(ctx, b.backoff.Next())
	return ctx.Err()
}

// withRetry calls try with the current connection, and retries within the limits of a retryBudget.
func (c *Conn) withRetry(ctx context.Context, try func(*zkTransport) error) error {
	var retries retryBudget
	for {
		s, err := c.awaitTransport(ctx)
		if err != nil {
			return err
		}
		if err = try(s); err == nil {
			return nil
		}
		if err := retries.wait(ctx, c, err); err != nil {
			return err
		}
	}
}
