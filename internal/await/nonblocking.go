package await

import "context"

type nonBlockingKey struct{}

// NonBlocking returns a context that makes an operation, such as acquiring a lock, fail with reason instead
// of blocking. It implements the flag --wait 0. An expired context would not work, because it would also
// cancel the requests that check whether waiting is necessary.
func NonBlocking(ctx context.Context, reason error) context.Context {
	return context.WithValue(ctx, nonBlockingKey{}, reason)
}

// WouldBlockError returns the error given to [NonBlocking], or nil if ctx allows waiting.
func WouldBlockError(ctx context.Context) error {
	reason, _ := ctx.Value(nonBlockingKey{}).(error)
	return reason
}
