package queue

import (
	"errors"

	"golang.org/x/sync/errgroup"

	"github.com/zooctl/zooctl/ops"
)

// maxInFlight is the maximum number of concurrent requests.
const maxInFlight = 64

// forEachConcurrently calls f for every element, maxInFlight at a time, and returns the first error. Unlike
// await.ForEach, it continues after an error, so that a failure to release one item does not leave the other
// items claimed. An unknown outcome takes precedence over other errors, because they imply that nothing was
// written.
func forEachConcurrently[T any](all []T, f func(i int, one *T) error) error {
	var g errgroup.Group
	g.SetLimit(maxInFlight)
	errs := make([]error, len(all))
	for i := range all {
		g.Go(func() error {
			errs[i] = f(i, &all[i])
			return errs[i]
		})
	}

	first := g.Wait()
	for _, err := range errs {
		if errors.Is(err, ops.ErrOutcomeUnknown) {
			return err
		}
	}
	return first
}
