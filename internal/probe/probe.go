// Package probe runs periodic health checks and decides what their results mean. [Repeat] produces the results.
// [Liveness] uses them to judge a running job, and [Readiness] to judge a worker's host.
package probe

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

const (
	// DefaultInterval is the default time between the starts of two checks.
	DefaultInterval = 10 * time.Second

	// minTimeout keeps a short interval from failing the checks on a busy host.
	minTimeout = 10 * time.Second

	// stopWait is how long a canceled check can delay the return of Repeat.
	stopWait = 2 * time.Second
)

// ErrNotRun means that a check has no result, for example because the process limit kept it from starting.
var ErrNotRun = errors.New("cannot run the check")

// Interval returns every, or [DefaultInterval] if every is not positive.
func Interval(every time.Duration) time.Duration {
	if every <= 0 {
		return DefaultInterval
	}
	return every
}

// Timeout returns the time that one check may take.
func Timeout(every time.Duration) time.Duration { return max(every, minTimeout) }

// Repeat calls check at once and then at intervals of every, until ctx is done. It calls report with each result,
// on the caller's goroutine. The time that report takes delays the next check.
//
// A check on a dead mount or GPU can hang in the kernel, where no signal ends it. A check therefore fails at its
// timeout even if it has not returned, and its late result is discarded. Checks never overlap, so it fails again
// after each further timeout.
func Repeat(ctx context.Context, check func(context.Context) error, every time.Duration, report func(error)) {
	every = Interval(every)
	timeout := Timeout(every)
	errSlow := fmt.Errorf("the check took longer than %v", timeout)

	for ctx.Err() == nil {
		began := time.Now()
		limited, cancel := context.WithTimeoutCause(ctx, timeout, errSlow)
		call := start(limited, check)

		select {
		case <-call.done:
		case <-limited.Done():
		}
		result := call.resultOr(errSlow)
		cancel()

		pause := every - time.Since(began)
		if ctx.Err() == nil {
			report(result)
		}

		for !call.awaitReturn(ctx, timeout) {
			if ctx.Err() != nil {
				call.awaitReturn(context.WithoutCancel(ctx), stopWait)
				return
			}
			report(errSlow)
		}
		await.Sleep(ctx, pause)
	}
}

// checkCall is one call of a check.
type checkCall struct {
	done   chan struct{} // closed when the check has returned and the other fields are set
	result error
	isLate bool // the check returned after its context was done
}

func start(ctx context.Context, check func(context.Context) error) *checkCall {
	c := &checkCall{done: make(chan struct{})}
	go func() { // exits when the check returns
		defer close(c.done)
		c.result = check(ctx)
		c.isLate = ctx.Err() != nil
	}()
	return c
}

// resultOr returns the result of a check that has returned in time, and otherwise errSlow.
func (c *checkCall) resultOr(errSlow error) error {
	if !c.hasReturned() || c.isLate {
		return errSlow
	}
	return c.result
}

func (c *checkCall) hasReturned() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

// awaitReturn waits at most limit for the check to return, and reports whether it has.
func (c *checkCall) awaitReturn(ctx context.Context, limit time.Duration) bool {
	select {
	case <-c.done:
	case <-ctx.Done():
	case <-time.After(limit):
	}
	return c.hasReturned()
}
