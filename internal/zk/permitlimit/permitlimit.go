// Package permitlimit lets a command stop a semaphore request from changing the stored number of permits.
// The request makes the check next to its compare-and-set, so concurrent clients cannot slip past it.
package permitlimit

import "context"

type rejectKey struct{}

// Protect returns a context under which a request fails with the result of reject, instead of replacing a
// stored number of permits.
func Protect(ctx context.Context, reject func(stored int) error) context.Context {
	return context.WithValue(ctx, rejectKey{}, reject)
}

// CheckChange returns an error if ctx forbids replacing stored, which is 0 for a new semaphore.
func CheckChange(ctx context.Context, stored int) error {
	if reject, ok := ctx.Value(rejectKey{}).(func(int) error); ok && stored > 0 {
		return reject(stored)
	}
	return nil
}
