// Package nowait marks work that must not wait for other clients, as under -w 0. A context that has ended would
// not do: it also stops the requests of the one check.
package nowait

import "context"

type key struct{}

// With returns a context under which a wait fails with reason, where it would otherwise block.
func With(ctx context.Context, reason error) context.Context {
	return context.WithValue(ctx, key{}, reason)
}

// Reason returns the error given to [With], or nil if work under ctx may wait.
func Reason(ctx context.Context) error {
	reason, _ := ctx.Value(key{}).(error)
	return reason
}
