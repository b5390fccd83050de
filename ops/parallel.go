package ops

import (
	"context"

	"golang.org/x/sync/errgroup"
)

// parallelCalls is the maximum number of concurrent calls in Parallel.
const parallelCalls = 64

// Parallel calls f for 0 to n-1 concurrently, and returns the first error.
//
// Deprecated: plumbing of zooctl. Use errgroup.
func Parallel(ctx context.Context, n int, f func(ctx context.Context, i int) error) error {
	g, running := errgroup.WithContext(ctx)
	g.SetLimit(parallelCalls)
	for i := range n {
		g.Go(func() error {
			if running.Err() != nil {
				return context.Cause(running)
			}
			return f(running, i)
		})
	}
	if g.Wait() != nil {
		return context.Cause(running) // the first error, or the cause of ctx if that came before
	}
	return context.Cause(ctx)
}
