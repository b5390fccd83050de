package queue

import (
	"golang.org/x/sync/errgroup"
)

// maxInFlight is the maximum number of concurrent requests.
const maxInFlight = 64

// forEachConcurrently calls f for every element, maxInFlight at a time, and returns the first error. Unlike
// await.ForEach, it continues after an error, so that a failure to release one item does not leave the other
// items claimed.
func forEachConcurrently[T any](all []T, f func(i int, one *T) error) error {
	var g errgroup.Group
	g.SetLimit(maxInFlight)
	for i := range all {
		g.Go(func() error { return f(i, &all[i]) })
	}
	return g.Wait()
}
