package await

import "context"

type neverKey struct{}

// Never returns a context under which a wait fails with reason, where it would otherwise block, as under -w 0.
// A context that has ended would not do: it also stops the requests of the one check.
func Never(ctx context.Context, reason error) context.Context {
	return context.WithValue(ctx, neverKey{}, reason)
}

// Refusal returns the error given to [Never], or nil if work under ctx may wait.
func Refusal(ctx context.Context) error {
	reason, _ := ctx.Value(neverKey{}).(error)
	return reason
}
