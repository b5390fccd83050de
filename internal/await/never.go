package await

import "context"

type neverKey struct{}

// NonBlocking returns a context in which an operation fails with reason instead of blocking, as --wait 0
// requires. An expired context would not work, because it would also cancel the requests that check whether
// waiting is necessary.
func Never(ctx context.Context, reason error) context.Context {
	return context.WithValue(ctx, neverKey{}, reason)
}

// WouldBlockError returns the error given to [NonBlocking], or nil if ctx allows waiting.
func Refusal(ctx context.Context) error {
	reason, _ := ctx.Value(neverKey{}).(error)
	return reason
}
