package ops

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/zooctl/zooctl/internal/errtext"
)

// backoff yields pauses that double from RetryPause to lastPause.
type backoff struct{ last time.Duration }

func (b *backoff) next() time.Duration {
	b.last = min(max(2*b.last, RetryPause), lastPause)
	return jitter(b.last)
}

// jitter lengthens d by up to a quarter, so that clients that have failed together do not return together.
func jitter(d time.Duration) time.Duration { return d + rand.N(d/4+1) }

// maxCuts is the number of connections that one request may cost.
const maxCuts = 5

var errCutOften = errtext.New(ErrConnLost, "the connection was lost %d times at this request; nothing was written", maxCuts)

// attempts limits the repetitions of one request.
type attempts struct {
	backoff
	cuts int
	busy time.Time // of the first busyError
}

// mayRepeat reports whether it is safe and useful to send a request again that has failed with err.
func mayRepeat(err error) bool {
	_, busy := errors.AsType[busyError](err)
	return busy || lostConnection(err)
}

func lostConnection(err error) bool { return errors.Is(err, errCut) || errors.Is(err, errUnsent) }

// wait returns nil when a request that has failed with err may be sent again. Otherwise it returns the error
// for the caller.
func (a *attempts) wait(ctx context.Context, c *Conn, err error) error {
	if !mayRepeat(err) {
		return err
	}
	if err := c.Err(); err != nil {
		return err
	}
	busy, ok := errors.AsType[busyError](err)
	if !ok {
		a.cuts++
		if a.cuts >= maxCuts {
			return errCutOften
		}
		return nil // reconnects paces the next connection
	}
	if a.busy.IsZero() {
		a.busy = time.Now()
	} else if time.Since(a.busy) >= c.cfg.ConnectTimeout {
		return fmt.Errorf("%w: %w", ErrOverloaded, codeError(busy.code))
	}
	Pause(ctx, a.next())
	return ctx.Err()
}

// repeat calls try with the present connection, and again while its error and the limits allow that.
func (c *Conn) repeat(ctx context.Context, try func(*zkTransport) error) error {
	var tries attempts
	for {
		s, err := c.await(ctx)
		if err != nil {
			return err
		}
		if err = try(s); err == nil {
			return nil
		}
		if err := tries.wait(ctx, c, err); err != nil {
			return err
		}
	}
}
